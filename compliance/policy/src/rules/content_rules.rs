//! The `[[content]]` and `[[review]]` sections of a policy file: rules about message texts.

use std::fmt::Write;

use hansard_dlp::{Number, check_pattern};
use hansard_domain::meta::compliance::policy::{ContentAction, ContentRule, ReviewShare, Segments};
use serde::Deserialize;
use toml::Spanned;

use super::format::{list, quoted};
use super::text::{Draft, Name, TextError};

/// A `[[content]]` section. If `between` or `and` is omitted, that side of the rule matches all users.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Texts {
    name: Name,
    #[serde(default)]
    numbers: Vec<Name>,
    #[serde(default)]
    words: Vec<Name>,
    #[serde(default)]
    patterns: Vec<Name>,
    #[serde(default)]
    near: Vec<Name>,
    #[serde(default = "once")]
    times: u32,
    #[serde(default)]
    between: Option<Vec<Name>>,
    #[serde(default)]
    and: Option<Vec<Name>>,
    #[serde(default)]
    answer: Reply,
    #[serde(default)]
    note: String,
}

fn once() -> u32 {
    1
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(try_from = "String")]
enum Reply {
    #[default]
    Log,
    Ask,
    Hold,
    Refuse,
}

impl TryFrom<String> for Reply {
    type Error = String;

    fn try_from(word: String) -> Result<Self, String> {
        match word.to_lowercase().as_str() {
            "log" => Ok(Self::Log),
            "ask" => Ok(Self::Ask),
            "hold" => Ok(Self::Hold),
            "refuse" => Ok(Self::Refuse),
            _ => Err(format!("invalid answer {word:?}: expected `log`, `ask`, `hold` or `refuse`")),
        }
    }
}

impl From<Reply> for ContentAction {
    fn from(reply: Reply) -> Self {
        match reply {
            Reply::Log => Self::Log,
            Reply::Ask => Self::Ask,
            Reply::Hold => Self::Hold,
            Reply::Refuse => Self::Refuse,
        }
    }
}

/// A `[[review]]` section: the percentage of a segment's or zone's messages that is sampled for review.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reviews {
    group: Name,
    share: Spanned<i64>,
}

impl Draft {
    /// Converts a `[[content]]` section into a rule, validating its words, patterns and number kinds.
    pub(super) fn content_rule(&self, texts: &Texts) -> Result<ContentRule, TextError> {
        let plain = |list: &[Name]| list.iter().map(|one| one.get_ref().clone()).collect::<Vec<_>>();
        if texts.numbers.is_empty() && texts.words.is_empty() && texts.patterns.is_empty() {
            return Err(self.invalid_name(&texts.name, "a content rule needs `numbers`, `words` or `patterns`"));
        }
        if let Some(unknown) =
            texts.numbers.iter().find(|name| Number::from_name(&name.get_ref().to_lowercase()).is_none())
        {
            return Err(self.invalid_name(unknown, "unknown number type: expected card, iban or us_ssn"));
        }
        if let Some(empty) =
            texts.words.iter().chain(&texts.near).find(|word| word.get_ref().trim_matches([' ', '*']).is_empty())
        {
            return Err(self.invalid_name(empty, "a word must not be empty"));
        }
        for pattern in &texts.patterns {
            check_pattern(pattern.get_ref()).map_err(|error| self.invalid_name(pattern, &error.to_string()))?;
        }
        let side =
            |names: &Option<Vec<Name>>| match names {
                Some(names) if names.is_empty() => Err(self
                    .invalid_name(&texts.name, "`between` and `and` must not be empty; omit them to match all users")),
                Some(names) => self.side(names),
                None => Ok(Segments::EVERYBODY),
            };
        Ok(ContentRule {
            name: texts.name.get_ref().clone(),
            numbers: texts.numbers.iter().map(|name| name.get_ref().to_lowercase()).collect(),
            words: plain(&texts.words),
            patterns: plain(&texts.patterns),
            near: plain(&texts.near),
            min_matches: texts.times,
            between: [side(&texts.between)?, side(&texts.and)?],
            action: texts.answer.into(),
            note: texts.note.clone(),
        })
    }

    pub(super) fn share(&self, Reviews { group, share }: &Reviews) -> Result<ReviewShare, TextError> {
        let percent = u8::try_from(*share.get_ref()).ok().filter(|percent| (1..=100).contains(percent));
        let percent =
            percent.ok_or_else(|| self.error_at(share.span().start, "`share` must be a percentage from 1 to 100"))?;
        Ok(ReviewShare { senders: self.side(std::slice::from_ref(group))?, percent })
    }
}

/// Formats a rule as a `[[content]]` section. `names` formats one side of the rule.
pub(super) fn rule(rule: &ContentRule, names: impl Fn(Segments) -> String) -> String {
    let [one, other] = rule.between.map(names);
    let mut out = format!("\n[[content]]\nname = {}\nbetween = {one}\nand = {other}", quoted(&rule.name));
    let mut line = |text: std::fmt::Arguments<'_>| write!(out, "\n{text}").expect("writing to a string cannot fail");
    let lists =
        [("numbers", &rule.numbers), ("words", &rule.words), ("patterns", &rule.patterns), ("near", &rule.near)];
    for (key, found) in lists.into_iter().filter(|(_, found)| !found.is_empty()) {
        line(format_args!("{key} = {}", list(found.iter())));
    }
    if rule.min_matches > 1 {
        line(format_args!("times = {}", rule.min_matches));
    }
    line(format_args!("answer = {}", quoted(rule.action.name())));
    if !rule.note.is_empty() {
        line(format_args!("note = {}", quoted(&rule.note)));
    }
    out
}

/// Formats a review share as a `[[review]]` section. Each share applies to one group.
pub(super) fn share(share: &ReviewShare, names: impl Fn(Segments) -> String) -> String {
    let group = names(share.senders);
    format!("\n[[review]]\ngroup = {}\nshare = {}", group.trim_matches(['[', ']']), share.percent)
}
