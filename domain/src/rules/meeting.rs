//! The rule book's verdict on the people whom an action would bring together.

use crate::rules::rule_id::RuleId;

/// Whether people may meet. The proposer looks it up in the rule book; replicas go by the rule that the command names.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum Meeting {
    /// They may; so it is without a book.
    #[default]
    Free = 1,
    /// They may, as an approved contact.
    Contact = 2,
    /// They may once somebody has approved it.
    Ask = 3,
    /// They may not.
    Never = 4,
    /// They may, and what was said in the room before is not for whoever comes in. Since the third feature level.
    FromNow = 5,
    /// They may, and whoever comes in may read the history that a private room shares. Likewise.
    FromStart = 6,
}

impl Meeting {
    /// Whether they may not, or not yet.
    pub const fn bars(self) -> bool {
        matches!(self, Self::Ask | Self::Never)
    }

    /// The rule by which a command says it; none where there is nothing to say.
    pub const fn rule(self) -> Option<RuleId> {
        match self {
            Self::Free => None,
            Self::Contact => Some(RuleId::ContactsTalk),
            Self::Ask => Some(RuleId::ContactsAreAsked),
            Self::Never => Some(RuleId::BookParts),
            Self::FromNow => Some(RuleId::SeenFromNow),
            Self::FromStart => Some(RuleId::ReadsSharedHistory),
        }
    }

    /// What a command says by the number of its rule.
    pub(crate) fn of_rule(number: u16) -> Self {
        let said =
            [Self::Contact, Self::Ask, Self::Never, Self::FromNow, Self::FromStart].into_iter().find(|meeting| {
                let rule = meeting.rule();
                rule.is_some_and(|rule| rule.number() == number)
            });
        said.unwrap_or_default()
    }
}
