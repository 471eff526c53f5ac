//! Tells whether a decision depends on the message that an action refers to. That message may be archived, and a user
//! who may not see it must not make a node fetch it.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::model::member::Member;
use crate::proposal::command::Action;
use crate::rules::authorize::{Facts, authorize};

/// Whether the actor's membership lets the rules consider the action's target. `redacts` is as in [`Facts`].
pub(crate) fn may_reach_target(action: &Action, actor: Option<&Member>, redacts: bool) -> bool {
    match action {
        Action::JudgeFile { .. }
        | Action::ReleaseFile { .. }
        | Action::RecordPreviews { .. }
        | Action::SendLinks { .. } => true,
        Action::RedactMessage { .. } if redacts => true,
        _ => action.target().zip(actor).is_some_and(|(seq, member)| member.sees(seq)),
    }
}

/// Whether the decision can change if the target is added to `facts`, which has none.
pub(crate) fn needs_target(actor: PersonId, action: &Action, facts: &Facts<'_>) -> bool {
    may_reach_target(action, facts.actor, facts.redacts)
        && authorize(actor, action, facts) == Err(Refusal::TargetUnknown)
}
