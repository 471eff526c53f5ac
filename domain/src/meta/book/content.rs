//! The rule book's content rules: what to look for and between whom, what happens to a match, and how much reviewers
//! see.
//!
//! Here they are only data. The leader searches texts before it proposes, so replicas never have to agree on a match.

use super::segments::Segments;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_RULE_NAME_BYTES, MAX_RULE_NOTE_BYTES, MAX_SOUGHT, MAX_SOUGHT_BYTES};

/// What happens with a text in which something was found. Of several rules the strongest answer counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
#[repr(u8)]
pub enum ContentAction {
    /// It passes, and reviewers can see it.
    #[default]
    Log = 1,
    /// The writer is asked whether it is meant so.
    Ask = 2,
    /// A reviewer looks at it before others do.
    Hold = 3,
    /// It does not pass.
    Refuse = 4,
}

impl ContentAction {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Log, Self::Ask, Self::Hold, Self::Refuse];

    /// As books name it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Ask => "ask",
            Self::Hold => "hold",
            Self::Refuse => "refuse",
        }
    }
}

/// A rule about texts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ContentRule {
    /// Its name, for reviewers and the record.
    pub name: String,
    /// Kinds of numbers, by their names.
    pub numbers: Vec<String>,
    /// Words and phrases.
    pub words: Vec<String>,
    /// Regular expressions.
    pub patterns: Vec<String>,
    /// It counts only where one of these words stands in the text as well; if there are any.
    pub near: Vec<String>,
    /// How many finds it takes.
    pub times: u32,
    /// What people on one side write where somebody of the other side reads it.
    pub between: [Segments; 2],
    /// What happens then.
    pub answer: ContentAction,
    /// What the writer is told; may be empty.
    pub note: String,
}

impl Default for ContentRule {
    fn default() -> Self {
        Self {
            name: String::new(),
            numbers: Vec::new(),
            words: Vec::new(),
            patterns: Vec::new(),
            near: Vec::new(),
            times: 1,
            between: [Segments::EVERYBODY; 2],
            answer: ContentAction::Log,
            note: String::new(),
        }
    }
}

impl ContentRule {
    /// Whether it speaks of what `writer` writes and `readers` read.
    pub fn is_between(&self, writer: Segments, readers: Segments) -> bool {
        Segments::are_between(self.between, writer, readers)
    }

    fn lists(&self) -> [&Vec<String>; 4] {
        [&self.numbers, &self.words, &self.patterns, &self.near]
    }

    pub(super) fn makes_sense(&self) -> bool {
        let looks = !(self.numbers.is_empty() && self.words.is_empty() && self.patterns.is_empty());
        let fits = |list: &&Vec<String>| {
            list.len() <= MAX_SOUGHT && list.iter().all(|one| (1..=MAX_SOUGHT_BYTES).contains(&one.len()))
        };
        looks && self.times > 0 && self.lists().iter().all(fits)
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_u8(self.answer as u8);
        self.between.iter().for_each(|side| side.encode_to(out));
        out.put_varint(u64::from(self.times));
        out.put_blob(self.name.as_bytes());
        out.put_blob(self.note.as_bytes());
        for list in self.lists() {
            out.put_varint(list.len() as u64);
            list.iter().for_each(|one| out.put_blob(one.as_bytes()));
        }
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let number = r.u8()?;
        let answer = ContentAction::ALL.into_iter().find(|answer| *answer as u8 == number).ok_or(r.malformed())?;
        let between = [Segments::decode_from(r)?, Segments::decode_from(r)?];
        let times = u32::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let (name, note) = (r.text(MAX_RULE_NAME_BYTES)?.to_owned(), r.text(MAX_RULE_NOTE_BYTES)?.to_owned());
        let mut list = || -> Result<Vec<String>, CodecError> {
            let count = r.count(MAX_SOUGHT)?;
            (0..count).map(|_| r.text(MAX_SOUGHT_BYTES).map(str::to_owned)).collect()
        };
        let (numbers, words, patterns, near) = (list()?, list()?, list()?, list()?);
        Ok(Self { name, numbers, words, patterns, near, times, between, answer, note })
    }
}

/// How much of what some people write reviewers are to look at, whatever it says.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Share {
    /// Who writes it.
    pub of: Segments,
    /// Of a hundred messages so many, about.
    pub percent: u8,
}

impl Share {
    pub(super) fn makes_sense(&self) -> bool {
        (1..=100).contains(&self.percent)
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        self.of.encode_to(out);
        out.put_u8(self.percent);
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { of: Segments::decode_from(r)?, percent: r.u8()? })
    }
}
