//! Compliance: cases, auditors' scopes, legal holds, retention, and the notice that messages are recorded.
//!
//! Every audited access is authorised here, by a command that writes an entry. So no data is shown without a trace.

mod action;
pub(in crate::meta) mod bots;
mod cases;
mod collections;
mod deeds;
mod emoji_periods;
mod extent;
mod keeping;
mod min_retention;
mod own_scopes;
mod read;
mod rows;
#[cfg(test)]
mod tests;
mod time;

pub use action::{AuditAction, RetentionTarget};
pub use bots::with_owners;
pub use cases::may_look;
pub use collections::{Collected, Collection, MessageAt};
pub use deeds::RecordDeed;
pub use emoji_periods::emoji_period;
pub use extent::{Extent, Reach, in_scope};
pub use min_retention::{EarlyErasure, LeastTime, LeftGroup, erased_early, least_times, left_group, read_least};
pub use own_scopes::{LookedFor, looked_for};
pub use read::{
    Listed, Listing, RecordFilter, case_of, collection, holds, is_officer, list, may_count, newest_notice, reach,
    retention, scope, scope_about, scopes,
};
pub use rows::{Acceptance, Case, Grant, Hold, Notice, Scope, ScopeState};
pub use time::{BelievedTime, believed};

pub(super) use action::wanted;
pub(super) use cases::{get, holds_of_actor, is_about_actor, is_auditor};
pub(super) use deeds::note;
pub(super) use emoji_periods::record_emoji;
pub(super) use keeping::{check_erasure, holds_person};
pub(crate) use keeping::{count_erasure, holds_row, marks_key, put_expired, put_holds_row};
pub(super) use min_retention::left;
pub(in crate::meta) use read::accepted;
pub(crate) use read::{erasures, expired, heeded};
pub(super) use rows::{decode, encode, row};
pub(super) use time::believe;
pub(in crate::meta) use time::{at_least, note as note_time, surely};

use super::people::account;
use super::{Attribute, Checked, Cx, Deed};
use crate::base::refusal::Refusal;
use crate::level::SECOND_PEOPLE;
use crate::limits::MAX_REASON_BYTES;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;

/// Applies a compliance action. A refused action changes nothing.
pub(super) fn apply(cx: &mut Cx<'_, '_>, action: &AuditAction) -> Checked {
    // A user needs no scope to access data that their role shows.
    let by_role = matches!(action, AuditAction::Look { .. }) && cx.rule != RuleId::AuditorsLook.number();
    let looks = !by_role
        && matches!(
            action,
            AuditAction::Look { .. }
                | AuditAction::Export { .. }
                | AuditAction::SaveCollection { .. }
                | AuditAction::Collect { .. }
                | AuditAction::AcceptNotice { .. }
        );
    if !looks && !keeps_records(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    let done = match action {
        AuditAction::SaveCase { number, title, closed } => cases::save(cx, number, title, *closed),
        AuditAction::AskScope { scope, case, auditor, extent, ends_us, grant } => {
            cases::ask(cx, *scope, case, *auditor, extent, *ends_us, *grant)
        }
        AuditAction::EndScope { scope } => cases::end(cx, *scope),
        AuditAction::Look { reason, .. } if by_role => {
            Ok(if reason.len() > MAX_REASON_BYTES { Err(Refusal::TextTooLong) } else { Ok(()) })
        }
        AuditAction::Look { case, reason, .. } => cases::look(cx, case, reason, Grant::Reviews),
        AuditAction::Export { case, reason, direct, .. } => {
            cases::look(cx, case, reason, if *direct { Grant::DirectExports } else { Grant::Reading })
        }
        AuditAction::PlaceHold { hold, case, reason, extent } => keeping::hold(cx, *hold, case, reason, extent),
        AuditAction::SetRetention { of, rule } => keeping::retain(cx, *of, *rule),
        AuditAction::SetLeast { of, least } => min_retention::set(cx, *of, *least),
        AuditAction::AskErasure { case, ground, room, person, what } => {
            min_retention::ask(cx, (case, ground), *room, *person, what)
        }
        AuditAction::NoteErasure { case, ground, .. } => check_erasure(cx, case, ground),
        AuditAction::PublishNotice { text, address, programs_until_us } => {
            keeping::publish(cx, text, address, *programs_until_us)
        }
        AuditAction::AcceptNotice { version } => keeping::accept(cx, *version),
        AuditAction::SaveCollection { case, name, note } => collections::save(cx, case, name, note),
        AuditAction::Collect { case, name, messages, out, note, tags } => {
            let said = (note.as_str(), tags.as_slice());
            collections::collect(cx, (case, name), messages, (!out).then_some(said))
        }
    }?;
    if done.is_ok() {
        note(cx, action.kind());
    }
    Ok(done)
}

/// Whether the actor may manage compliance: as an operator, according to the permit, or as a records officer, according
/// to the account.
pub(super) fn keeps_records(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    let operates = [RuleId::OperatorsOperate, RuleId::ClusterKeepsItself].iter().any(|rule| rule.number() == cx.rule);
    Ok(operates || account(cx.stage, cx.actor)?.attributes.has(Attribute::Officer))
}

/// Checks that the actor may request approval for this compliance change.
pub(super) fn check(cx: &mut Cx<'_, '_>, deed: &Deed) -> Checked {
    if !keeps_records(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    match deed {
        Deed::LiftHold(hold) if cx.level >= SECOND_PEOPLE && holds_of_actor(cx, *hold)? => Ok(Err(Refusal::AboutYou)),
        Deed::LiftHold(hold) => keeping::check_lift(cx, *hold),
        // Scopes and shorter retention are requested through their own actions, which validate them.
        _ => Ok(Err(Refusal::InvalidAction)),
    }
}

/// Applies the approval or rejection of a compliance change.
pub(super) fn settle(cx: &mut Cx<'_, '_>, deed: &Deed, yes: bool) -> Checked {
    if !keeps_records(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    match *deed {
        Deed::GiveScope(scope) => cases::settle(cx, scope, yes),
        Deed::LiftHold(hold) if yes => keeping::lift(cx, hold),
        Deed::KeepLess { of, rule } if yes => {
            keeping::set(cx.stage, of, rule);
            Ok(Ok(()))
        }
        Deed::SetLeast { of, least } if yes => min_retention::settle_rule(cx, of, least),
        Deed::EraseEarly(erasure) => min_retention::settle_erasure(cx, erasure, yes),
        _ => Ok(Ok(())),
    }
}
