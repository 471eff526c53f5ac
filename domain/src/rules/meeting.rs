//! The policy's verdict on the users that an action would bring together.

use crate::rules::rule_id::RuleId;

/// Whether users may communicate. The proposer evaluates the policy, and replicas derive the verdict from the command's
/// rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum Meeting {
    /// Allowed. This is always the verdict without a policy.
    #[default]
    Free = 1,
    /// Allowed, because the users are an approved contact.
    Contact = 2,
    /// Allowed only after an approval.
    Ask = 3,
    /// Forbidden.
    Never = 4,
    /// Allowed, but the joining user may not see the room's earlier history. Since feature level 3.
    FromNow = 5,
    /// Allowed, and the joining user may read a private room's shared history. Since feature level 3.
    FromStart = 6,
}

impl Meeting {
    /// Whether communication is forbidden, or still needs an approval.
    pub const fn bars(self) -> bool {
        matches!(self, Self::Ask | Self::Never)
    }

    /// Returns the rule with which a command carries this verdict. `Free` needs none.
    pub const fn rule(self) -> Option<RuleId> {
        match self {
            Self::Free => None,
            Self::Contact => Some(RuleId::ContactsTalk),
            Self::Ask => Some(RuleId::ContactRequired),
            Self::Never => Some(RuleId::PolicySeparates),
            Self::FromNow => Some(RuleId::SeenFromNow),
            Self::FromStart => Some(RuleId::ReadsSharedHistory),
        }
    }

    pub(crate) fn from_rule(number: u16) -> Self {
        let verdict =
            [Self::Contact, Self::Ask, Self::Never, Self::FromNow, Self::FromStart].into_iter().find(|meeting| {
                let rule = meeting.rule();
                rule.is_some_and(|rule| rule.number() == number)
            });
        verdict.unwrap_or_default()
    }
}
