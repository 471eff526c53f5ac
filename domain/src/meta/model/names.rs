//! How names are compared and searched. Replicas of all releases must agree on it, so case is folded only for letters
//! whose mapping will never change, and a library's tables are used only for those.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};

use super::attributes::{Attribute, Attributes};

/// The number of leading bytes of a word that are indexed. Longer words are distinguished by reading the accounts.
pub(in crate::meta) const WORD_BYTES: usize = 16;
/// The maximum number of indexed words per account.
const MAX_WORDS: usize = 16;
/// All letters below this code point (Latin, Greek, Cyrillic) are assigned, so their case mappings are stable.
const STABLE_CASE_LIMIT: char = '\u{530}';
/// The combining diacritical marks.
const MARKS: std::ops::RangeInclusive<char> = '\u{300}'..='\u{36f}';

/// Maps accented letters and ligatures to the ASCII that users type for them.
const ASCII_FOLDS: [(&str, &str); 23] = [
    ("àáâãäåāăą", "a"),
    ("çćĉċč", "c"),
    ("ďđð", "d"),
    ("èéêëēĕėęě", "e"),
    ("ĝğġģ", "g"),
    ("ĥħ", "h"),
    ("ìíîïĩīĭįı", "i"),
    ("ĵ", "j"),
    ("ķ", "k"),
    ("ĺļľŀł", "l"),
    ("ñńņňŋ", "n"),
    ("òóôõöøōŏő", "o"),
    ("ŕŗř", "r"),
    ("śŝşšș", "s"),
    ("ţťŧț", "t"),
    ("ùúûüũūŭůűų", "u"),
    ("ŵ", "w"),
    ("ýÿŷ", "y"),
    ("źżž", "z"),
    ("ß", "ss"),
    ("æ", "ae"),
    ("œ", "oe"),
    ("þ", "th"),
];

/// The kinds of values that must be unique in a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::meta) enum Unique {
    UserName = 1,
    ExternalId = 2,
    GroupName = 3,
    GroupExternalId = 4,
    Session = 5,
}

impl Unique {
    /// Returns the key of the row that maps this value to its owner.
    pub(in crate::meta) fn key(self, text: &str) -> [u8; 32] {
        let mut hash = Sha256::new();
        hash.update([self as u8]);
        match self {
            Self::UserName | Self::GroupName => hash.update(fold_case(text)),
            Self::ExternalId | Self::GroupExternalId | Self::Session => hash.update(text),
        }
        hash.finalize().into()
    }
}

/// Converts the letters that have a stable case mapping to lower case.
fn fold_case(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter < STABLE_CASE_LIMIT {
            true => out.extend(letter.to_lowercase()),
            false => out.push(letter),
        }
    }
    out
}

/// Splits a text into lower-case words without diacritics.
pub(in crate::meta) fn words(text: &str) -> impl Iterator<Item = String> {
    let mut plain = String::with_capacity(text.len());
    for letter in fold_case(text).chars().filter(|letter| !MARKS.contains(letter)) {
        match ASCII_FOLDS.iter().find(|(letters, _)| !letter.is_ascii() && letters.contains(letter)) {
            Some((_, typed)) => plain.push_str(typed),
            None => plain.push(letter),
        }
    }
    let is_separator = |letter: char| letter.is_ascii() && !letter.is_ascii_alphanumeric();
    plain.split(is_separator).filter(|word| !word.is_empty()).map(str::to_owned).collect::<Vec<_>>().into_iter()
}

/// Returns the words under which an account or group is indexed.
pub(in crate::meta) fn words_of(account: &Attributes) -> BTreeSet<String> {
    let texts = [Attribute::Name, Attribute::UserName, Attribute::Email].map(|attribute| account.text(attribute));
    texts.into_iter().flat_map(words).take(MAX_WORDS).collect()
}

/// Returns a word's index key prefix: the word, truncated or zero-padded.
pub(in crate::meta) fn word_key(word: &str) -> [u8; WORD_BYTES] {
    let mut key = [0; WORD_BYTES];
    let len = word.len().min(WORD_BYTES);
    key[..len].copy_from_slice(&word.as_bytes()[..len]);
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_words_ignore_case_diacritics_and_punctuation() {
        let found = |text| words(text).collect::<Vec<_>>();
        assert_eq!(found("Jörg Müller-Weiß"), ["jorg", "muller", "weiss"]);
        assert_eq!(found("Zoe\u{308} O'Brien <zoe@example.com>"), ["zoe", "o", "brien", "zoe", "example", "com"]);
        assert_eq!(found("Ελένη ИВАН 田中"), ["ελένη", "иван", "田中"]);
        assert_eq!(found(" . "), [""; 0]);
    }

    // Promise one-person-one-account: User names, ignoring case, and directory ids are unique.
    #[test]
    fn user_name_uniqueness_ignores_case_but_not_diacritics() {
        let key = |text| Unique::UserName.key(text);
        assert_eq!(key("Jörg@Example.COM"), key("jÖrg@example.com"));
        assert_ne!(key("jörg"), key("jorg"));
        assert_ne!(Unique::ExternalId.key("A"), Unique::ExternalId.key("a"));
        assert_ne!(Unique::UserName.key("a"), Unique::GroupName.key("a"));
    }
}
