//! Approval requests. One operator's request waits for another operator's approval. If there is no other operator, it
//! takes effect after a day, during which everyone can see it.

pub use crate::meta::model::approval::{ApprovalAction, ApprovalRequest, ApprovalState};
pub use crate::meta::rows::approvals::{
    approval_request, approval_requested_at, approval_requests, open_approval_requests,
};

use super::audit::cases;
use super::{audit, imports, policy};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::meta::cluster::{failover, lost_shards, offices, shard_sites};
use crate::meta::context::{Checked, Cx};
use crate::meta::identity::roles::apply_role;
use crate::meta::identity::{directory_token, revocation, roles};
use crate::meta::model::attributes::Attribute;
use crate::meta::rows;
use crate::meta::rows::approvals::{close, submit};
use crate::meta::rows::clock;
use crate::meta::rows::users::{account, is_actor, principal};
use crate::rules::rule_id::RuleId;
use crate::store::rows::{Table, expect_intact};

/// Validates and creates an approval request. A request to lock a user out also signs them out immediately.
pub(in crate::meta) fn request(cx: &mut Cx<'_, '_>, action: ApprovalAction) -> Checked {
    if let Err(refusal) = check_request(cx, action)? {
        return Ok(Err(refusal));
    }
    if let Err(refusal) = submit(cx, action)? {
        return Ok(Err(refusal));
    }
    if action.is_audit_event() {
        rows::audit::index_event(cx, Kind::ActAsked);
    }
    match action {
        ApprovalAction::LockOut(person) => directory_token::sign_out(cx, person),
        _ => Ok(Ok(())),
    }
}

/// Checks that a change may be requested now.
fn check_request(cx: &mut Cx<'_, '_>, action: ApprovalAction) -> Checked {
    let require = |is_valid: bool| if is_valid { Ok(()) } else { Err(Refusal::InvalidAction) };
    Ok(match action {
        ApprovalAction::SetOperator { person, operator } => {
            roles::check_change(cx, person, Attribute::Operator, operator)?
        }
        ApprovalAction::SetOfficer { person, officer } => roles::check_change(cx, person, Attribute::Officer, officer)?,
        ApprovalAction::ResetPassword(person) => roles::check_can_reset(cx, person)?,
        // These requests are only created implicitly, by an attempt to revoke the tokens or together with the import.
        ApprovalAction::EndTokens(_) | ApprovalAction::Import(_) => Err(Refusal::InvalidAction),
        ApprovalAction::WithdrawImport(import) => imports::check_withdrawal(cx, import)?,
        ApprovalAction::LockOut(_) | ApprovalAction::ChangeSignIns(_) => directory_token::check_request(cx, action)?,
        ApprovalAction::ActivatePolicy { version } => require(policy::can_activate(cx.stage, version)?),
        ApprovalAction::DeclareLost { ordinal, unconfine } => lost_shards::check(cx, ordinal, unconfine),
        ApprovalAction::Failover { site, destroyed } => failover::check(cx, site, destroyed),
        ApprovalAction::SetOffice(plan) => offices::check(cx.view, &plan),
        ApprovalAction::SetShard { ordinal, change } => shard_sites::changed(cx.view, ordinal, change).map(drop),
        ApprovalAction::RemoveOffice(site) => offices::check_removal(cx.view, site.as_str()),
        // The trusted cluster time must not run ahead of the clocks.
        ApprovalAction::TrustClocks { time_us } => require((1..=cx.time_us).contains(&time_us)),
        ApprovalAction::GrantScope(_)
        | ApprovalAction::LiftHold(_)
        | ApprovalAction::ShortenRetention { .. }
        | ApprovalAction::SetMinRetention { .. }
        | ApprovalAction::EraseEarly(_) => audit::check(cx, &action)?,
    })
}

/// Approves or rejects a request. The system approves a request when its waiting day is over, and rejects it after a
/// restore.
pub(in crate::meta) fn decide(cx: &mut Cx<'_, '_>, number: u64, approve: bool) -> Checked {
    // Check the role first, so that other users cannot learn which requests exist.
    if cx.rule == RuleId::OfficersKeepRecords.number()
        && !account(cx.stage, cx.actor)?.attributes.has(Attribute::Officer)
    {
        return Ok(Err(Refusal::NotOperator));
    }
    let row = cx.stage.get(Table::Act, &number.to_be_bytes())?;
    let Some(request) = row.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act)) else {
        return Ok(Err(Refusal::ActUnknown));
    };
    if request.state != ApprovalState::Open {
        return Ok(Err(Refusal::ActEnded));
    }
    let is_automatic = cx.actor == PersonId::SYSTEM;
    // A restore may reject a request before its waiting day is over. Nodes do not apply the restore's commands; they
    // only receive the resulting rows.
    let restores = !approve && cx.rule == RuleId::OperatorsRestore.number();
    if is_automatic && !restores && (request.auto_approve_us == 0 || request.auto_approve_us > cx.time_us) {
        return Ok(Err(Refusal::OwnAct));
    }
    if approve && !is_automatic && principal(cx.stage, cx.actor)? == principal(cx.stage, request.requested_by)? {
        return Ok(Err(Refusal::OwnAct));
    }
    if !request.action.is_compliance() && cx.rule == RuleId::OfficersKeepRecords.number() {
        return Ok(Err(Refusal::NotOperator));
    }
    if let Err(refusal) = check_can_decide(cx, &request, approve)? {
        return Ok(Err(refusal));
    }
    let is_valid = !approve || roles::requester_is_entitled(cx, &request)?;
    if !is_valid && !is_automatic {
        return Ok(Err(Refusal::AskerGone));
    }
    // If the requester has lost their role, the automatic approval becomes a rejection.
    let approve = approve && is_valid;
    let settled = settle(cx, &request, approve)?;
    if settled.is_err() {
        return Ok(settled);
    }
    let state = if approve { ApprovalState::Done } else { ApprovalState::Refused };
    close(cx, number, ApprovalRequest { state, decided_by: cx.actor, decided_us: cx.time_us, ..request })?;
    if request.action.is_audit_event() {
        rows::audit::index_event(cx, if approve { Kind::ActConfirmed } else { Kind::ActRefused });
    }
    Ok(Ok(()))
}

/// Makes the change of an approved request, or cleans up after a rejected one.
fn settle(cx: &mut Cx<'_, '_>, request: &ApprovalRequest, approve: bool) -> Checked {
    Ok(match request.action {
        ApprovalAction::Import(import) => imports::settle(cx, import, approve)?,
        ApprovalAction::GrantScope(_)
        | ApprovalAction::LiftHold(_)
        | ApprovalAction::ShortenRetention { .. }
        | ApprovalAction::SetMinRetention { .. }
        | ApprovalAction::EraseEarly(_) => audit::settle(cx, &request.action, approve)?,
        _ if !approve => Ok(()),
        ApprovalAction::WithdrawImport(import) => imports::withdraw(cx, import)?,
        ApprovalAction::SetOperator { person, operator } => apply_role(cx, person, Attribute::Operator, operator)?,
        ApprovalAction::SetOfficer { person, officer } => apply_role(cx, person, Attribute::Officer, officer)?,
        ApprovalAction::ActivatePolicy { version } => policy::activate(cx, version)?,
        ApprovalAction::DeclareLost { ordinal, unconfine } => {
            lost_shards::declare(cx, ordinal, unconfine, request.requested_by)
        }
        ApprovalAction::Failover { site, destroyed } => failover::fence(cx, site, destroyed, request.requested_by)?,
        ApprovalAction::SetOffice(plan) => {
            let time_us = clock::at_least_trusted(cx.stage, cx.time_us)?;
            offices::set(cx.stage, cx.view, &plan, time_us)
        }
        ApprovalAction::SetShard { ordinal, change } => shard_sites::set(cx.stage, cx.view, ordinal, change),
        ApprovalAction::RemoveOffice(site) => offices::remove(cx.stage, cx.view, site.as_str()),
        ApprovalAction::TrustClocks { time_us } => {
            clock::trust_time(cx.stage, time_us)?;
            Ok(())
        }
        ApprovalAction::EndTokens(person) => revocation::revoke(cx.stage, cx.view, person, 0, cx.time_us)?,
        ApprovalAction::LockOut(person) => directory_token::lock_out(cx, person)?,
        ApprovalAction::ChangeSignIns(of) => {
            directory_token::open_sign_ins(cx, of)?;
            Ok(())
        }
        // The requester uses the approval later, to create the reset link.
        ApprovalAction::ResetPassword(_) => Ok(()),
    })
}

/// Refuses a decision on a request that concerns the actor, such as the loss of their own role. The requester may
/// always withdraw it.
fn check_can_decide(cx: &Cx<'_, '_>, request: &ApprovalRequest, approve: bool) -> Checked {
    let applies = cx.level >= TWO_PERSON_RULE && cx.actor != PersonId::SYSTEM;
    if !applies || principal(cx.stage, cx.actor)? == principal(cx.stage, request.requested_by)? {
        return Ok(Ok(()));
    }
    let concerns_actor = match request.action {
        // A user may approve the loss of their own role, but may not reject it.
        ApprovalAction::SetOperator { person, operator: false }
        | ApprovalAction::SetOfficer { person, officer: false }
            if !approve =>
        {
            is_actor(cx, person)?
        }
        ApprovalAction::EndTokens(person) | ApprovalAction::LockOut(person) if !approve => is_actor(cx, person)?,
        ApprovalAction::GrantScope(scope) => cases::scope_covers_actor(cx, scope, approve)?,
        ApprovalAction::LiftHold(hold) if approve => cases::hold_covers_actor(cx, hold)?,
        _ => false,
    };
    Ok(if concerns_actor { Err(Refusal::AboutYou) } else { Ok(()) })
}
