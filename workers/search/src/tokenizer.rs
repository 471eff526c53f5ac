//! Splits texts into search terms: words, regardless of case and accents; pairs of letters in scripts that have no
//! spaces between words; and single symbols such as emoji.

use std::borrow::Cow;
use std::ops::Range;

use tantivy::tokenizer::{Token, TokenStream, Tokenizer};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// The version of the tokenizer's rules. An index that was built with another version is rebuilt.
pub(crate) const VERSION: u32 = 4;

/// The number of letters of a word that are indexed, which fits the longest hashes that users paste. A longer word is
/// matched by this prefix.
const MAX_WORD_LETTERS: usize = 64;

/// The kind of a search term.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Form {
    /// A word in a script that uses spaces, or a symbol.
    Word,
    /// Two adjacent letters in a script without spaces.
    Pair,
    /// The last letter after a run of pairs. This makes every letter the start of a term, so that it can be found by
    /// itself.
    Last,
    /// A single letter of a script without spaces, with no such letter next to it.
    Single,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Spaced,
    Unspaced,
    Symbol,
    Separator,
}

/// An iterator over the search terms of a text.
pub(crate) struct WordIter<'a> {
    text: &'a str,
    at: usize,
    held: Option<PendingLetter>,
}

/// One letter of a script without spaces, which is held until the next one is known.
struct PendingLetter {
    letter: String,
    bytes: Range<usize>,
    is_first: bool,
}

impl<'a> WordIter<'a> {
    pub(crate) fn of(text: &'a str) -> Self {
        Self { text, at: 0, held: None }
    }

    /// Writes the next term into `word`, and returns its kind and its byte range in the text.
    pub(crate) fn next(&mut self, word: &mut String) -> Option<(Form, Range<usize>)> {
        word.clear();
        while let Some((class, letter)) = self.letter() {
            if class != Class::Unspaced && self.held.is_some() {
                break;
            }
            self.at = letter.end;
            match class {
                Class::Separator => {}
                Class::Symbol => {
                    fold(&self.text[letter.clone()], word);
                    return Some((Form::Word, letter));
                }
                Class::Spaced => return Some((Form::Word, letter.start..self.rest_of_word(letter, word))),
                Class::Unspaced => {
                    let mut folded = String::new();
                    fold(&self.text[letter.clone()], &mut folded);
                    let before = self.held.take();
                    let is_first = before.is_none();
                    if let Some(before) = &before {
                        word.push_str(&before.letter);
                        word.push_str(&folded);
                    }
                    let to = letter.end;
                    self.held = Some(PendingLetter { letter: folded, bytes: letter, is_first });
                    if let Some(before) = before {
                        return Some((Form::Pair, before.bytes.start..to));
                    }
                }
            }
        }
        let last = self.held.take()?;
        word.push_str(&last.letter);
        Some((if last.is_first { Form::Single } else { Form::Last }, last.bytes))
    }

    /// Appends the letters of the word that starts at `first`, and returns the word's end offset.
    fn rest_of_word(&mut self, first: Range<usize>, word: &mut String) -> usize {
        fold(&self.text[first], word);
        let mut letters = 1;
        while let Some((Class::Spaced, letter)) = self.letter() {
            self.at = letter.end;
            if letters < MAX_WORD_LETTERS {
                fold(&self.text[letter], word);
            }
            letters += 1;
        }
        let suffix = symbol_suffix(&self.text[..self.at], &self.text[self.at..]);
        word.push_str(suffix);
        self.at += suffix.len();
        self.at
    }

    /// Returns the class and byte range of the next letter, including its combining marks.
    fn letter(&self) -> Option<(Class, Range<usize>)> {
        let mut letters = self.text[self.at..].char_indices();
        let (_, base) = letters.next()?;
        let end = if base.is_ascii() && self.text.as_bytes().get(self.at + 1).is_none_or(u8::is_ascii) {
            self.at + 1
        } else {
            letters.find(|(_, c)| !is_mark(*c)).map_or(self.text.len(), |(at, _)| self.at + at)
        };
        Some((class(base), self.at..end))
    }
}

/// Returns the symbols at the start of `rest` that belong to the word at the end of `before`, as in `C++` and `C#`.
fn symbol_suffix(before: &str, rest: &str) -> &'static str {
    match rest.as_bytes() {
        _ if !before.ends_with(|c: char| c.is_ascii_alphabetic()) => "",
        [b'+', b'+', ..] => "++",
        [b'#', ..] if !rest[1..].starts_with(char::is_alphanumeric) => "#",
        _ => "",
    }
}

/// Returns the text as users type it without special characters: with umlauts spelt out, and without the symbols that
/// end a word. It is indexed too, so that `Mueller` finds "Müller", and `C` finds "C++".
pub(crate) fn plain_spelling(text: &str) -> Cow<'_, str> {
    if text.is_ascii() && !text.contains(['+', '#']) {
        return Cow::Borrowed(text);
    }
    let mut plain = String::with_capacity(text.len());
    for c in text.nfc() {
        match c {
            'ä' | 'Ä' => plain.push_str("ae"),
            'ö' | 'Ö' => plain.push_str("oe"),
            'ü' | 'Ü' => plain.push_str("ue"),
            '+' | '#' => plain.push(' '),
            c => plain.push(c),
        }
    }
    Cow::Owned(plain)
}

fn class(c: char) -> Class {
    match c {
        _ if c.is_ascii() => {
            if c.is_ascii_alphanumeric() {
                Class::Spaced
            } else {
                Class::Separator
            }
        }
        // Thai, Lao, Myanmar, Khmer, Hangul, kana, bopomofo and Han letters, including half-width forms.
        '\u{e00}'..='\u{eff}'
        | '\u{1000}'..='\u{109f}'
        | '\u{1100}'..='\u{11ff}'
        | '\u{1780}'..='\u{17ff}'
        | '\u{3005}'..='\u{3007}'
        | '\u{3040}'..='\u{31ff}'
        | '\u{3400}'..='\u{4dbf}'
        | '\u{4e00}'..='\u{9fff}'
        | '\u{ac00}'..='\u{d7ff}'
        | '\u{f900}'..='\u{faff}'
        | '\u{ff66}'..='\u{ffdc}'
        | '\u{20000}'..='\u{3ffff}'
            if c.is_alphanumeric() =>
        {
            Class::Unspaced
        }
        _ if c.is_alphanumeric() => Class::Spaced,
        // Arrows, clocks and stars are outside the blocks that hold most emoji.
        '\u{2190}'..='\u{21ff}'
        | '\u{2300}'..='\u{23ff}'
        | '\u{25a0}'..='\u{27bf}'
        | '\u{2b00}'..='\u{2bff}'
        | '\u{1f000}'..='\u{1faff}' => Class::Symbol,
        _ => Class::Separator,
    }
}

/// Returns whether `c` belongs to the preceding letter: a combining mark, a skin tone, a zero-width joiner or a soft
/// hyphen.
fn is_mark(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200d}' | '\u{ff9e}' | '\u{ff9f}' | '\u{1f3fb}'..='\u{1f3ff}') || is_combining_mark(c)
}

/// Returns whether `c` is a mark that users often omit, such as an accent or a Hebrew or Arabic vowel.
fn is_optional_mark(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{300}'..='\u{36f}' | '\u{591}'..='\u{5c7}' | '\u{640}' | '\u{64b}'..='\u{65f}' | '\u{670}' | '\u{200d}'
        | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}')
}

/// Appends the normalised form of `letter` to `word`.
fn fold(letter: &str, word: &mut String) {
    if let [byte] = letter.as_bytes() {
        word.push(byte.to_ascii_lowercase().into());
        return;
    }
    let mut folded = String::new();
    for c in
        letter.nfkd().filter(|c| !is_optional_mark(*c)).flat_map(char::to_lowercase).filter(|c| !is_optional_mark(*c))
    {
        match c {
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' => folded.push('d'),
            // The capital of the Turkish ı is I, whose lowercase form in other languages is i.
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            c => folded.push(c),
        }
    }
    word.extend(folded.nfc());
}

/// One term of a search phrase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Part {
    /// The term's position, relative to the phrase's first term.
    pub(crate) offset: usize,
    pub(crate) word: String,
    /// Whether the term matches any word that starts with it.
    pub(crate) is_prefix: bool,
}

impl Part {
    fn matches(&self, word: &str) -> bool {
        if self.is_prefix { word.starts_with(&self.word) } else { word == self.word }
    }
}

/// Splits a phrase into terms. The result is empty if the phrase has no letters. A trailing `*` makes the last term a
/// prefix.
pub(crate) fn parts(phrase: &str) -> Vec<Part> {
    let (mut words, mut word, mut parts, mut offset) = (WordIter::of(phrase), String::new(), Vec::new(), 0);
    while let Some((form, _)) = words.next(&mut word) {
        // Skip the last letter of a run, because the run may be longer in the searched text.
        if form != Form::Last {
            parts.push(Part { offset, word: word.clone(), is_prefix: form == Form::Single });
        }
        offset += 1;
    }
    let count = parts.len();
    for (at, part) in parts.iter_mut().enumerate() {
        part.is_prefix = at + 1 == count && (part.is_prefix || phrase.trim_end().ends_with('*'));
    }
    parts
}

/// Whether two texts yield the same search terms.
pub(crate) fn have_same_words(left: &str, right: &str) -> bool {
    let (mut left, mut right) = (WordIter::of(left), WordIter::of(right));
    let (mut left_word, mut right_word) = (String::new(), String::new());
    loop {
        match (left.next(&mut left_word), right.next(&mut right_word)) {
            (None, None) => return true,
            (Some(_), Some(_)) if left_word == right_word => {}
            _ => return false,
        }
    }
}

/// Returns the byte ranges in `text` that match any of the phrases. The ranges are sorted and do not overlap.
pub(crate) fn match_ranges(text: &str, phrases: &[Vec<Part>]) -> Vec<Range<usize>> {
    let (mut words, mut word, mut all) = (WordIter::of(text), String::new(), Vec::new());
    while let Some((_, bytes)) = words.next(&mut word) {
        let mut plain = String::new();
        WordIter::of(&plain_spelling(&text[bytes.clone()])).next(&mut plain);
        all.push(([word.clone(), plain], bytes));
    }
    let mut found: Vec<Range<usize>> = Vec::new();
    for parts in phrases.iter().filter(|parts| !parts.is_empty()) {
        for at in 0..all.len() {
            let matches = |part: &Part| {
                all.get(at + part.offset).is_some_and(|(words, _)| words.iter().any(|word| part.matches(word)))
            };
            if parts.iter().all(matches) {
                let last = at + parts[parts.len() - 1].offset;
                found.push(all[at].1.start..all[last].1.end);
            }
        }
    }
    found.sort_unstable_by_key(|range| (range.start, range.end));
    let mut merged: Vec<Range<usize>> = Vec::with_capacity(found.len());
    for range in found {
        match merged.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => merged.push(range),
        }
    }
    merged
}

/// Adapts [`WordIter`] to tantivy's tokenizer interface.
#[derive(Clone, Default)]
pub(crate) struct WordTokenizer {
    token: Token,
}

pub(crate) struct WordStream<'a> {
    words: WordIter<'a>,
    token: &'a mut Token,
}

impl Tokenizer for WordTokenizer {
    type TokenStream<'a> = WordStream<'a>;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> WordStream<'a> {
        self.token.reset();
        WordStream { words: WordIter::of(text), token: &mut self.token }
    }
}

impl TokenStream for WordStream<'_> {
    fn advance(&mut self) -> bool {
        let Some((_, bytes)) = self.words.next(&mut self.token.text) else { return false };
        self.token.position = self.token.position.wrapping_add(1);
        (self.token.offset_from, self.token.offset_to) = (bytes.start, bytes.end);
        true
    }

    fn token(&self) -> &Token {
        self.token
    }

    fn token_mut(&mut self) -> &mut Token {
        self.token
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> String {
        let (mut words, mut word, mut all) = (WordIter::of(text), String::new(), Vec::new());
        while let Some((_, bytes)) = words.next(&mut word) {
            assert!(text.get(bytes).is_some_and(|found| !found.is_empty()), "{text:?}");
            all.push(word.clone());
        }
        all.join(" ")
    }

    #[test]
    fn texts_in_all_scripts_give_normalised_terms() {
        for (text, expected) in [
            ("Deploy FAILED, again!", "deploy failed again"),
            ("Café cafe\u{301} Øre Łódź Straße", "cafe cafe ore lodz strasse"),
            ("don't l’heure", "don t l heure"),
            ("https://ci.example.com/job/17?x=y_z#top", "https ci example com job 17 x y z top"),
            ("v1.2.3-rc1 ＡＢＣ ½", "v1 2 3 rc1 abc 1⁄2"),
            ("Привет, ёлка ΣΊΣΥΦΟΣ", "привет елка σισυφοσ"),
            ("مُحَمَّد שָׁלוֹם", "محمد שלום"),
            ("हिन्दी में", "हिन्दी में"),
            ("東京都", "東京 京都 都"),
            ("私はガラスを食べられます。", "私は はガ ガラ ラス スを を食 食べ べら られ れま ます す"),
            ("ｶﾞﾗｽ", "ガラ ラス ス"),
            ("회의를 3시에", "회의 의를 를 3 시에 에"),
            ("ประชุม", "ปร ระ ะชุ ชุม ม"),
            ("第3回 git", "第 3 回 git"),
            ("ship it 🚀🎉 👍🏽 ❤️", "ship it 🚀 🎉 👍 ❤"),
            ("so\u{ad}ft", "soft"),
            ("C++ C# c 1+1 issue#7", "c++ c# c 1 1 issue 7"),
            ("", ""),
            (" -- ?! \u{301}", ""),
        ] {
            assert_eq!(words(text), expected, "{text:?}");
        }
        assert_eq!(words(&"a".repeat(10_000)), "a".repeat(MAX_WORD_LETTERS));
    }

    fn marked(text: &str, phrases: &[&str]) -> String {
        let phrases: Vec<_> = phrases.iter().map(|phrase| parts(phrase)).collect();
        let (mut shown, mut at) = (String::new(), 0);
        for range in match_ranges(text, &phrases) {
            shown += &format!("{}[{}]", &text[at..range.start], &text[range.clone()]);
            at = range.end;
        }
        shown + &text[at..]
    }

    #[test]
    fn match_ranges_cover_the_matched_words() {
        for (text, wanted, shown) in [
            ("The deploy failed. Deploy again", &["deploy"][..], "The [deploy] failed. [Deploy] again"),
            ("redeploy now, deploys", &["deploy*"], "redeploy now, [deploys]"),
            ("not to be, or to be", &["to be"], "not [to be], or [to be]"),
            ("I don't. Don, T-shirt", &["don't"], "I [don't]. [Don, T]-shirt"),
            ("東京都で会議", &["京都", "会"], "東[京都]で[会議]"),
            ("東京 tower", &["東京 tower"], "[東京 tower]"),
            ("Ein schönes Café", &["CAFE", "schon*"], "Ein [schönes] [Café]"),
            ("Müller writes C++, not C", &["mueller", "c++"], "[Müller] writes [C++], not C"),
            ("nothing", &["", "??", "no"], "nothing"),
        ] {
            assert_eq!(marked(text, wanted), shown);
        }
    }
}
