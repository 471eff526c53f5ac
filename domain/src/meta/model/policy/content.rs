//! The policy's content rules: the patterns, the users to whom they apply, the action on a match, and the sampling for
//! review.
//!
//! This module only defines the data. The leader scans texts before it proposes, so replicas never have to agree on a
//! match.

use super::segments::Segments;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_RULE_NAME_BYTES, MAX_RULE_NOTE_BYTES, MAX_RULE_TERM_BYTES, MAX_RULE_TERMS};

/// The action for a message that matches a content rule. If several rules match, the strictest action applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
#[repr(u8)]
pub enum ContentAction {
    /// Delivers the message and flags it for reviewers.
    #[default]
    Log = 1,
    /// Warns the sender and asks for confirmation.
    Ask = 2,
    /// Holds the message until a reviewer has seen it.
    Hold = 3,
    Refuse = 4,
}

impl ContentAction {
    pub const ALL: [Self; 4] = [Self::Log, Self::Ask, Self::Hold, Self::Refuse];

    /// Returns the action's name in policy files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Ask => "ask",
            Self::Hold => "hold",
            Self::Refuse => "refuse",
        }
    }
}

/// A rule that matches the text of messages.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ContentRule {
    /// The name shown to reviewers and in the audit log.
    pub name: String,
    /// The names of the number detectors to apply, such as `card`.
    pub numbers: Vec<String>,
    /// Words and phrases to match.
    pub words: Vec<String>,
    /// Regular expressions to match.
    pub patterns: Vec<String>,
    /// If not empty, the rule matches only texts that also contain one of these words.
    pub near: Vec<String>,
    /// The number of matches needed to trigger the rule.
    pub min_matches: u32,
    /// The rule applies when a user on one side writes and a user on the other side can read.
    pub between: [Segments; 2],
    pub action: ContentAction,
    /// The message shown to the sender. It may be empty.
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
            min_matches: 1,
            between: [Segments::EVERYBODY; 2],
            action: ContentAction::Log,
            note: String::new(),
        }
    }
}

impl ContentRule {
    /// Whether the rule applies to messages from `writer` that `readers` can read.
    pub fn is_between(&self, writer: Segments, readers: Segments) -> bool {
        Segments::are_between(self.between, writer, readers)
    }

    fn lists(&self) -> [&Vec<String>; 4] {
        [&self.numbers, &self.words, &self.patterns, &self.near]
    }

    pub(super) fn is_valid(&self) -> bool {
        let has_matcher = !(self.numbers.is_empty() && self.words.is_empty() && self.patterns.is_empty());
        let fits = |list: &&Vec<String>| {
            list.len() <= MAX_RULE_TERMS && list.iter().all(|item| (1..=MAX_RULE_TERM_BYTES).contains(&item.len()))
        };
        has_matcher && self.min_matches > 0 && self.lists().iter().all(fits)
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_u8(self.action as u8);
        self.between.iter().for_each(|side| side.encode_to(out));
        out.put_varint(u64::from(self.min_matches));
        out.put_blob(self.name.as_bytes());
        out.put_blob(self.note.as_bytes());
        for list in self.lists() {
            out.put_varint(list.len() as u64);
            list.iter().for_each(|item| out.put_blob(item.as_bytes()));
        }
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        let number = r.u8()?;
        let action = ContentAction::ALL.into_iter().find(|action| *action as u8 == number).ok_or(r.malformed())?;
        let between = [Segments::decode_from(r)?, Segments::decode_from(r)?];
        let min_matches = u32::try_from(r.varint()?).map_err(|_| r.malformed())?;
        let (name, note) = (r.text(MAX_RULE_NAME_BYTES)?.to_owned(), r.text(MAX_RULE_NOTE_BYTES)?.to_owned());
        let mut list = || -> Result<Vec<String>, CodecError> {
            let count = r.count(MAX_RULE_TERMS)?;
            (0..count).map(|_| r.text(MAX_RULE_TERM_BYTES).map(str::to_owned)).collect()
        };
        let (numbers, words, patterns, near) = (list()?, list()?, list()?, list()?);
        Ok(Self { name, numbers, words, patterns, near, min_matches, between, action, note })
    }
}

/// The share of some users' messages that is sampled for review, regardless of content.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReviewShare {
    /// The users whose messages are sampled.
    pub senders: Segments,
    /// The approximate percentage of messages that are sampled.
    pub percent: u8,
}

impl ReviewShare {
    pub(super) fn is_valid(&self) -> bool {
        (1..=100).contains(&self.percent)
    }

    pub(super) fn encode_to(&self, out: &mut Vec<u8>) {
        self.senders.encode_to(out);
        out.put_u8(self.percent);
    }

    pub(super) fn decode_from(r: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self { senders: Segments::decode_from(r)?, percent: r.u8()? })
    }
}
