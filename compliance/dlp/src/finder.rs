//! Compiles the criteria of all rules once, and matches them together against a text.

use std::collections::BTreeSet;

use aho_corasick::{AhoCorasick, MatchKind};
use regex::bytes::{Regex, RegexBuilder, RegexSet, RegexSetBuilder};

use crate::fold::fold;
use crate::latin::to_latin;
use crate::numbers::{Number, count_digits};

pub const MAX_PATTERN_BYTES: usize = 1_000;
/// The size limits of one compiled pattern and of the combined set, in bytes. A larger pattern is refused within
/// milliseconds.
const PATTERN_SIZE_LIMIT: usize = 1 << 20;
const SET_SIZE_LIMIT: usize = 10 << 20;
const NEST_LIMIT: u32 = 50;

/// The match criteria of one content rule.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Criteria {
    pub numbers: Vec<Number>,
    /// Words and phrases, matched case-insensitively. A trailing `*` makes a word a prefix.
    pub words: Vec<String>,
    /// Regular expressions, matched case-insensitively.
    pub patterns: Vec<String>,
    /// If not empty, the rule matches only if the text also contains one of these words.
    pub near: Vec<String>,
    /// The number of matches required. 0 is treated as 1.
    pub min_matches: usize,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct CriteriaError(String);

/// The criteria of all rules, compiled for matching.
#[derive(Debug)]
pub struct Finder {
    rules: Vec<Rule>,
    /// The kinds of numbers that at least one rule detects.
    numbers: Vec<Number>,
    words: Option<AhoCorasick>,
    /// The rule and options of each word in `words`, by pattern index.
    listed: Vec<ListedWord>,
    patterns: RegexSet,
    /// For each pattern, its rule, and a separately compiled regex if the rule counts matches.
    counted: Vec<(usize, Option<Regex>)>,
}

#[derive(Debug)]
struct Rule {
    numbers: Vec<Number>,
    near: bool,
    min_matches: usize,
}

#[derive(Debug)]
struct ListedWord {
    rule: usize,
    /// Whether the word is a prefix, which further letters may follow.
    is_prefix: bool,
    near: bool,
}

#[derive(Clone, Copy, Default)]
struct RuleMatches {
    count: usize,
    near: bool,
}

/// Fails if the pattern is not a valid ASCII regular expression, matches every text, or is too long or too expensive.
/// The error suggests a fix.
pub fn check_pattern(pattern: &str) -> Result<(), CriteriaError> {
    compile(pattern).map(drop)
}

fn compile(pattern: &str) -> Result<Regex, CriteriaError> {
    let invalid = |why: &str| Err(CriteriaError(why.to_owned()));
    if pattern.is_empty() || pattern.len() > MAX_PATTERN_BYTES {
        return invalid("a pattern must be 1 to 1000 bytes long: split a longer one into several");
    }
    if !pattern.is_ascii() {
        return invalid("patterns support only ASCII: put words with other characters in `words`");
    }
    if enables_unicode(pattern) {
        return invalid("patterns support only ASCII: remove the flag u");
    }
    let built = RegexBuilder::new(pattern)
        .unicode(false)
        .case_insensitive(true)
        .size_limit(PATTERN_SIZE_LIMIT)
        .nest_limit(NEST_LIMIT)
        .build();
    let pattern = built.map_err(|error| match error {
        regex::Error::CompiledTooBig(_) => {
            CriteriaError("this pattern is too complex: use fewer repetitions".to_owned())
        }
        // The last line describes the error; the earlier lines show its position.
        error => CriteriaError(error.to_string().lines().last().unwrap_or_default().trim().replacen("error: ", "", 1)),
    })?;
    if pattern.is_match(b"") {
        invalid("this pattern matches every text: make it require at least one character")
    } else {
        Ok(pattern)
    }
}

/// Whether a group enables Unicode mode, which makes matching a thousand times slower on a text with one non-ASCII
/// letter.
fn enables_unicode(pattern: &str) -> bool {
    pattern.split("(?").skip(1).any(|rest| {
        let flags = rest.split([':', ')']).next().unwrap_or_default();
        let on = flags.split('-').next().unwrap_or_default();
        on.bytes().all(|flag| flag.is_ascii_alphabetic()) && on.contains('u')
    })
}

impl Finder {
    /// Compiles the criteria of all rules.
    ///
    /// # Errors
    /// Fails on the first invalid word or pattern, or if the combined rules are too complex.
    pub fn new(criteria: &[Criteria]) -> Result<Self, CriteriaError> {
        let (mut rules, mut texts, mut listed) = (Vec::new(), Vec::new(), Vec::new());
        let (mut patterns, mut counted) = (Vec::new(), Vec::new());
        for (rule, of) in criteria.iter().enumerate() {
            let words = of.words.iter().map(|word| (word, false)).chain(of.near.iter().map(|word| (word, true)));
            let mut spellings = BTreeSet::new();
            for (word, near) in words {
                let (word, is_prefix) = word.trim().strip_suffix('*').map_or((word.trim(), false), |word| (word, true));
                if word.is_empty() {
                    return Err(CriteriaError("a word is empty".to_owned()));
                }
                spellings.insert((fold(word).into_owned(), is_prefix, near));
                // File and room names often join the words of a phrase with hyphens.
                let parts: Vec<&str> = word.split_whitespace().collect();
                if parts.len() > 1 {
                    spellings.extend([" ", "-"].map(|gap| (fold(&parts.join(gap)).into_owned(), is_prefix, near)));
                }
            }
            for (text, is_prefix, near) in spellings {
                texts.push(text);
                listed.push(ListedWord { rule, is_prefix, near });
            }
            for pattern in &of.patterns {
                let regex = compile(pattern)?;
                patterns.push(pattern);
                counted.push((rule, (of.min_matches > 1).then_some(regex)));
            }
            let (numbers, near, times) = (of.numbers.clone(), !of.near.is_empty(), of.min_matches.max(1));
            rules.push(Rule { numbers, near, min_matches: times });
        }
        let build =
            |error: &dyn std::fmt::Display| CriteriaError(format!("the combined rules are too complex: {error}"));
        let words = match texts.is_empty() {
            true => None,
            false => {
                let words = AhoCorasick::builder().match_kind(MatchKind::Standard).build(&texts);
                Some(words.map_err(|error| build(&error))?)
            }
        };
        let patterns = RegexSetBuilder::new(patterns)
            .unicode(false)
            .case_insensitive(true)
            .size_limit(SET_SIZE_LIMIT)
            .dfa_size_limit(SET_SIZE_LIMIT)
            .nest_limit(NEST_LIMIT)
            .build()
            .map_err(|error| build(&error))?;
        let numbers = Number::ALL.into_iter().filter(|kind| rules.iter().any(|rule| rule.numbers.contains(kind)));
        Ok(Self { numbers: numbers.collect(), rules, words, listed, patterns, counted })
    }

    /// Returns the indexes of the rules that match `text`.
    pub fn find(&self, text: &str) -> Vec<usize> {
        let mut found = self.find_folded(&fold(text));
        if let Some(latin) = to_latin(text) {
            found.extend(self.find_folded(&fold(&latin)));
            found.sort_unstable();
            found.dedup();
        }
        found
    }

    fn find_folded(&self, text: &[u8]) -> Vec<usize> {
        let mut found = Vec::new();
        // Allocate lazily, since most texts have no match.
        let mut add_matches = |rule: usize, times: usize, near: bool| {
            if found.is_empty() {
                found = vec![RuleMatches::default(); self.rules.len()];
            }
            found[rule].count += times;
            found[rule].near |= near;
        };
        let digits = count_digits(text);
        for kind in self.numbers.iter().filter(|kind| digits >= kind.min_digits()) {
            let times = kind.count(text);
            if times > 0 {
                let rules = self.rules.iter().enumerate().filter(|(_, rule)| rule.numbers.contains(kind));
                rules.for_each(|(rule, _)| add_matches(rule, times, false));
            }
        }
        for place in self.words.iter().flat_map(|words| words.find_overlapping_iter(text)) {
            let word = &self.listed[place.pattern().as_usize()];
            if !continues_word(&text[..place.start()], true)
                && (word.is_prefix || !continues_word(&text[place.end()..], false))
            {
                add_matches(word.rule, usize::from(!word.near), word.near);
            }
        }
        if self.patterns.is_match(text) {
            for place in self.patterns.matches(text) {
                let (rule, regex) = &self.counted[place];
                let times =
                    regex.as_ref().map_or(1, |regex| regex.find_iter(text).take(self.rules[*rule].min_matches).count());
                add_matches(*rule, times, false);
            }
        }
        let is_enough =
            |(rule, found): (&Rule, &RuleMatches)| found.count >= rule.min_matches && (found.near || !rule.near);
        let places = self.rules.iter().zip(&found).enumerate();
        places.filter(|(_, of)| is_enough(*of)).map(|(place, _)| place).collect()
    }
}

/// Whether the character next to a match belongs to a word. `text` is the text before the match if `before` is set, and
/// otherwise the text after it.
fn continues_word(text: &[u8], before: bool) -> bool {
    let near = if before { &text[text.len().saturating_sub(4)..] } else { &text[..text.len().min(4)] };
    // The four-byte window may split a character, but never the adjacent one.
    let mut letters = near.utf8_chunks().flat_map(|chunk| chunk.valid().chars());
    let letter = if before { letters.last() } else { letters.next() };
    letter.is_some_and(|letter| (letter.is_alphabetic() && !is_unspaced(letter)) || matches!(letter, '0'..='9' | '_'))
}

/// Whether a character is Thai, Lao, Japanese or Chinese. These scripts have no spaces, so a word can end anywhere.
fn is_unspaced(letter: char) -> bool {
    matches!(letter, '\u{e00}'..='\u{eff}' | '\u{3040}'..='\u{30ff}' | '\u{3400}'..='\u{9fff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(words: &[&str]) -> Criteria {
        Criteria { words: words.iter().map(|word| (*word).to_owned()).collect(), ..Criteria::default() }
    }

    fn patterns(patterns: &[&str]) -> Criteria {
        Criteria { patterns: patterns.iter().map(|pattern| (*pattern).to_owned()).collect(), ..Criteria::default() }
    }

    #[test]
    fn each_rule_matches_only_its_own_criteria() {
        let cards = Criteria { numbers: vec![Number::Card], ..Criteria::default() };
        let finder = Finder::new(&[
            cards.clone(),
            words(&["Project Falcon", "KÜNDIG*"]),
            patterns(&[r"\bPRJ-\d{4}\b"]),
            Criteria { near: vec!["visa".into()], ..cards.clone() },
            Criteria { min_matches: 2, ..cards },
            Criteria { min_matches: 2, ..patterns(&[r"\bPRJ-\d{4}\b"]) },
        ]);
        let finder = finder.expect("rules");
        for (text, found) in [
            ("lunch at noon?", &[][..]),
            ("my card: 4111 1111 1111 1111", &[0]),
            ("my VISA: 4111 1111 1111 1111", &[0, 3]),
            ("4111 1111 1111 1111 and 4012888888881881", &[0, 4]),
            ("about project falcon", &[1]),
            ("about project falcons, unkündbar", &[]),
            ("die Kündigungen", &[1]),
            ("see prj-2044, PRJ-20445", &[2]),
            ("see prj-2044, PRJ-2045", &[2, 5]),
            ("é prj-2044 é", &[2]),
        ] {
            assert_eq!(finder.find(text), found, "{text}");
        }
        assert!(Finder::new(&[]).expect("no rules").find("4111 1111 1111 1111").is_empty());
    }

    // Promise content-is-screened-first: Matching a rule's pattern takes bounded time, and a pattern that could take
    // longer is refused.
    #[test]
    fn expensive_or_invalid_patterns_are_refused_with_advice() {
        for (pattern, why) in [
            (r"(\w{1,200}){1,200}", "fewer repetitions"),
            ("((a{0,100}){0,100}){0,100}b", "fewer repetitions"),
            ("straße", "`words`"),
            (r"(?u:\w)x", "flag u"),
            ("a*", "every text"),
            ("(a", "unclosed group"),
            (r"(?=a)b", "look-around"),
            ("", "1 to 1000 bytes"),
        ] {
            let error = check_pattern(pattern).expect_err(pattern).to_string();
            assert!(error.contains(why), "{pattern}: {error}");
        }
        for good in ["(a+)+$", r"(?i)key=\S{20}", r"(?P<unit>x)y", r"(x+x+)+y"] {
            assert_eq!(check_pattern(good), Ok(()), "{good}");
        }
        assert!(Finder::new(&[words(&["fine", " "])]).is_err());
    }

    #[test]
    fn other_spellings_match_but_other_words_do_not() {
        let listed = words(&["falcon", "project  heron", "can't lose", "schön", "cop"]);
        let finder = Finder::new(&[Criteria { numbers: Number::ALL.to_vec(), ..listed }]).expect("rules");
        for text in [
            "fálcon™",
            "fa\u{301}lcon",
            "f\u{430}lcon",
            "FALCO\u{39d}",
            "𝐟𝐚𝐥𝐜𝐨𝐧",
            "ꜰᴀʟᴄᴏɴ",
            "falcon¹",
            "关于falcon的",
            "project heron",
            "project-heron.pdf",
            "can\u{2019}t lose",
            "scho\u{308}n",
            "4111.1111.1111.1111",
            "30569309025904",
            "536-22-1234",
        ] {
            assert_eq!(finder.find(text), [0], "{text:?}");
        }
        for text in ["fálconry", "schon", "a \u{441}\u{43e}\u{440}", "project - heron", "project, heron"] {
            assert!(finder.find(text).is_empty(), "{text:?}");
        }
        let twice =
            Finder::new(&[Criteria { min_matches: 2, ..words(&["project heron", "project-heron"]) }]).expect("rules");
        assert!(twice.find("é project-heron").is_empty());
    }
}
