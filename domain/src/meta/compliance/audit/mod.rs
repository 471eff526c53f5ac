//! Cases, auditors' scopes, legal holds, retention, and the notice that messages are recorded.
//!
//! Every audited access is authorised here, by a command that writes an entry. So no data is shown without a trace.

pub(super) mod cases;
mod collections;
mod events;
mod min_retention;
mod own_scopes;
mod read;
pub(super) mod retention;
#[cfg(test)]
mod tests;

pub use crate::meta::command::audit::AuditAction;
pub use crate::meta::model::audit::{
    Acceptance, Case, Collected, Collection, EarlyErasure, Grant, Hold, LeftGroup, MessageAt, MinRetention, Notice,
    RetentionTarget, Scope, ScopeState, TrustedTime,
};
pub use crate::meta::model::extent::{Extent, ResolvedExtent, in_scope};
pub use crate::meta::rows::audit::scope;
pub use crate::meta::rows::bots::{transferred_bots, with_owners};
pub use crate::meta::rows::clock::trusted_time;
pub use crate::meta::rows::emoji_periods::emoji_period;
pub use cases::may_access;
pub use events::AuditEvent;
pub use min_retention::{decode_min_retention, early_erasure_cutoff_us, left_group, min_retention_rules};
pub use own_scopes::{OpenScopes, open_scope_extents};
pub use read::{
    ListKind, Listing, RecordFilter, case_of, collection, has_scope_covering, holds, is_officer, list, may_count,
    newest_notice, resolve_scope, retention, scopes,
};

pub(crate) use crate::meta::rows::audit::{count_erasure, holds_row, put_expired, put_holds_row};
pub(crate) use crate::meta::rows::audit_keys::marks_key;
pub(crate) use read::{erasures, expired, holds_revision};

use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::limits::MAX_REASON_BYTES;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::Attribute;
use crate::meta::rows::audit::index_event;
use crate::meta::rows::users::account;
use crate::rules::rule_id::RuleId;
use crate::store::dyn_rows::ReadFailed;
use cases::hold_covers_actor;
use retention::check_erasure;

/// Applies a compliance action. A refused action changes nothing.
pub(in crate::meta) fn apply(cx: &mut Cx<'_, '_>, action: &AuditAction) -> Checked {
    // Operators and records officers need no scope to access data that their role lets them see.
    let by_role = matches!(action, AuditAction::Access { .. }) && cx.rule != RuleId::AuditorsAccess.number();
    let needs_no_role = !by_role
        && matches!(
            action,
            AuditAction::Access { .. }
                | AuditAction::Export { .. }
                | AuditAction::SaveCollection { .. }
                | AuditAction::Collect { .. }
                | AuditAction::AcceptNotice { .. }
        );
    if !needs_no_role && !manages_compliance(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    let done = match action {
        AuditAction::SaveCase { number, title, closed } => cases::save(cx, number, title, *closed),
        AuditAction::RequestScope { scope, case, auditor, extent, ends_us, grant } => {
            cases::request_scope(cx, *scope, case, *auditor, extent, *ends_us, *grant)
        }
        AuditAction::EndScope { scope } => cases::end(cx, *scope),
        AuditAction::Access { reason, .. } if by_role => {
            Ok(if reason.len() > MAX_REASON_BYTES { Err(Refusal::TextTooLong) } else { Ok(()) })
        }
        AuditAction::Access { case, reason, .. } => cases::authorize_access(cx, case, reason, Grant::Reviews),
        AuditAction::Export { case, reason, direct, .. } => {
            cases::authorize_access(cx, case, reason, if *direct { Grant::DirectExports } else { Grant::Reading })
        }
        AuditAction::PlaceHold { hold, case, reason, extent } => retention::place_hold(cx, *hold, case, reason, extent),
        AuditAction::SetRetention { target, rule } => retention::request_retention(cx, *target, *rule),
        AuditAction::SetMinRetention { target, minimum } => min_retention::set(cx, *target, *minimum),
        AuditAction::RequestErasure { case, ground, room, person, details } => {
            min_retention::request_early_erasure(cx, (case, ground), *room, *person, details)
        }
        AuditAction::RecordErasure { case, ground, .. } => check_erasure(cx, case, ground),
        AuditAction::PublishNotice { text, address, programs_until_us } => {
            retention::publish(cx, text, address, *programs_until_us)
        }
        AuditAction::AcceptNotice { version } => retention::accept(cx, *version),
        AuditAction::SaveCollection { case, name, note } => collections::save(cx, case, name, note),
        AuditAction::Collect { case, name, messages, remove, note, tags } => {
            let annotation = (note.as_str(), tags.as_slice());
            collections::collect(cx, (case, name), messages, (!remove).then_some(annotation))
        }
    }?;
    if done.is_ok() {
        index_event(cx, action.kind());
    }
    Ok(done)
}

/// Whether the actor may manage compliance: as an operator, according to the permit, or as a records officer, according
/// to the account.
pub(super) fn manages_compliance(cx: &Cx<'_, '_>) -> Result<bool, ReadFailed> {
    let is_operator =
        [RuleId::OperatorsOperate, RuleId::ClusterKeepsItself].iter().any(|rule| rule.number() == cx.rule);
    Ok(is_operator || account(cx.stage, cx.actor)?.attributes.has(Attribute::Officer))
}

/// Checks that the actor may request approval for this compliance change.
pub(super) fn check(cx: &mut Cx<'_, '_>, action: &ApprovalAction) -> Checked {
    if !manages_compliance(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    match action {
        ApprovalAction::LiftHold(hold) if cx.level >= TWO_PERSON_RULE && hold_covers_actor(cx, *hold)? => {
            Ok(Err(Refusal::AboutYou))
        }
        ApprovalAction::LiftHold(hold) => retention::check_lift(cx, *hold),
        // Scopes and shorter retention are requested through their own actions, which validate them.
        _ => Ok(Err(Refusal::InvalidAction)),
    }
}

/// Applies the approval or rejection of a compliance change.
pub(super) fn settle(cx: &mut Cx<'_, '_>, action: &ApprovalAction, approve: bool) -> Checked {
    if !manages_compliance(cx)? {
        return Ok(Err(Refusal::NotOfficer));
    }
    match *action {
        ApprovalAction::GrantScope(scope) => cases::settle(cx, scope, approve),
        ApprovalAction::LiftHold(hold) if approve => retention::lift(cx, hold),
        ApprovalAction::ShortenRetention { target, rule } if approve => {
            retention::set(cx.stage, target, rule);
            Ok(Ok(()))
        }
        ApprovalAction::SetMinRetention { target, minimum } if approve => {
            min_retention::settle_rule(cx, target, minimum)
        }
        ApprovalAction::EraseEarly(erasure) => min_retention::settle_erasure(cx, erasure, approve),
        _ => Ok(Ok(())),
    }
}
