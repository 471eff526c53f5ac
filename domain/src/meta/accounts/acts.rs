//! Approval requests. One operator's request waits for another operator's approval. If there is no other operator, it
//! takes effect after a day, during which everyone can see it.

use super::attributes::Attribute;
use super::change::ApprovalAction;
use super::people::{account, follow_merges, has_operator_claim, is_known, set_role};
use super::rows::{Account, Board};
use super::{Checked, Cx, audit, credentials, directory, two_person};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_OPEN_APPROVALS, MAX_OPERATORS, SOLO_APPROVAL_US};
use crate::meta::{book, homes, people as revocations, rescue};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The state of an approval request. The numbers match `hansard.v1.ActState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ApprovalState {
    /// The request awaits a decision.
    Open = 1,
    /// The request has taken effect.
    Done = 2,
    /// The request was rejected.
    Refused = 3,
    /// The request was approved, and the one-time permission that it granted has been used. Clients see this as `Done`.
    Used = 4,
}

/// A sensitive change that needs a second user's approval.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ApprovalRequest {
    pub state: ApprovalState,
    /// The change that is made on approval.
    pub action: ApprovalAction,
    pub requested_by: PersonId,
    /// When the request was made, in microseconds UTC.
    pub requested_us: i64,
    /// When the request is approved automatically, in microseconds UTC, or 0 if it needs a second user.
    pub auto_approve_us: i64,
    /// The user who approved or rejected the request, or `PersonId::SYSTEM` if it was decided automatically.
    pub decided_by: PersonId,
    /// When the request was decided, in microseconds UTC, or 0 while it is open.
    pub decided_us: i64,
}

pub(super) fn board(stage: &Stage<'_>) -> Result<Board, ReadFailed> {
    let row = stage.get(Table::Board, keys::SINGLE)?;
    Ok(row.map_or_else(Board::default, |row| expect_intact(Board::decode(&row), Table::Board)))
}

/// Checks that the limits allow one more open approval request and one more operator.
pub(super) fn check_capacity(stage: &Stage<'_>) -> Checked {
    let board = board(stage)?;
    let has_capacity = board.open.len() < MAX_OPEN_APPROVALS && board.operators.len() < MAX_OPERATORS;
    Ok(if has_capacity { Ok(()) } else { Err(Refusal::TooMany) })
}

pub(super) fn put_board(stage: &mut Stage<'_>, board: &Board) {
    stage.put(Table::Board, keys::SINGLE, Some(board.encode()));
}

/// Validates and creates an approval request.
pub(super) fn request(cx: &mut Cx<'_, '_>, requested_by: PersonId, action: ApprovalAction) -> Checked {
    if let Some((person, role, holds)) = action.role() {
        if !is_known(cx.stage, person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
        let attributes = account(cx.stage, person)?.attributes;
        // A user can also be an operator through a claim from the company's identity provider.
        let is_held =
            attributes.has(role) || role == Attribute::Operator && has_operator_claim(&attributes, cx.time_us);
        if is_held == holds && attributes.has(role) == holds {
            return Ok(Err(Refusal::InvalidAction));
        }
        if holds && attributes.has(Attribute::Inactive) {
            return Ok(Err(Refusal::PersonInactive));
        }
    } else if let ApprovalAction::ResetPassword(person) = action {
        if let Err(refusal) = credentials::check_can_reset(cx, person)? {
            return Ok(Err(refusal));
        }
    } else if let ApprovalAction::EndTokens(_) = action {
        // This request is only created implicitly, by an attempt to revoke the tokens.
        return Ok(Err(Refusal::InvalidAction));
    } else if action.is_from_directory() {
        if let Err(refusal) = directory::check_request(cx, action)? {
            return Ok(Err(refusal));
        }
    } else if let ApprovalAction::ActivatePolicy { version } = action {
        if !book::can_activate(cx.stage, version)? {
            return Ok(Err(Refusal::InvalidAction));
        }
    } else if let ApprovalAction::Failover { site, destroyed: gone } = action {
        if let Err(refusal) = rescue::check(cx, site, gone) {
            return Ok(Err(refusal));
        }
    } else if let ApprovalAction::SetOffice(plan) = &action {
        if let Err(refusal) = homes::check(cx.view, plan) {
            return Ok(Err(refusal));
        }
    } else if let ApprovalAction::TrustClocks { time_us } = action {
        // The trusted cluster time must not run ahead of the clocks.
        if !(1..=cx.time_us).contains(&time_us) {
            return Ok(Err(Refusal::InvalidAction));
        }
    } else if let Err(refusal) = audit::check(cx, &action)? {
        return Ok(Err(refusal));
    }
    let actor = std::mem::replace(&mut cx.actor, requested_by);
    let submitted = submit(cx, action);
    cx.actor = actor;
    if let Err(refusal) = submitted? {
        return Ok(Err(refusal));
    }
    if action.is_audit_event() {
        audit::index_event(cx, Kind::ActAsked);
    }
    match action {
        ApprovalAction::LockOut(person) => directory::sign_out(cx, person),
        _ => Ok(Ok(())),
    }
}

/// Returns the user on whose behalf an account acts: a bot's owner, or the account into which it was merged. This
/// prevents bots and merged accounts from counting as a second approver.
pub(in crate::meta) fn principal(stage: &Stage<'_>, person: PersonId) -> Result<PersonId, ReadFailed> {
    resolve_principal(&|person| account(stage, person), person)
}

/// Like `principal`, but reads from committed rows.
pub fn principal_of<R: Rows>(rows: &R, person: PersonId) -> Result<PersonId, R::Error> {
    let account = |person: PersonId| {
        let row = rows.get(Table::Account, person.as_bytes())?;
        Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
    };
    resolve_principal(&account, person)
}

fn resolve_principal<E>(account: &impl Fn(PersonId) -> Result<Account, E>, person: PersonId) -> Result<PersonId, E> {
    let person = follow_merges(account, person)?;
    match account(person)?.attributes.id(Attribute::Owner) {
        Some(owner) => follow_merges(account, owner),
        None => Ok(person),
    }
}

/// Stores an already validated approval request, with the actor as its requester.
pub(in crate::meta) fn submit(cx: &mut Cx<'_, '_>, action: ApprovalAction) -> Checked {
    let requested_by = cx.actor;
    let mut board = board(cx.stage)?;
    if board.open.len() >= MAX_OPEN_APPROVALS {
        return Ok(Err(Refusal::TooMany));
    }
    // These requests are created by a refused attempt, so retries must not create duplicates.
    let is_implicit =
        action.is_from_directory() || matches!(action, ApprovalAction::ResetPassword(_) | ApprovalAction::EndTokens(_));
    if is_implicit && is_pending(cx, &board, &action)? {
        return Ok(Err(Refusal::SecondPerson));
    }
    // A user who would lose their role or access does not count as a possible approver.
    let excluded = match action {
        ApprovalAction::SetOperator { person, operator: false }
        | ApprovalAction::EndTokens(person)
        | ApprovalAction::LockOut(person) => Some(person),
        _ => None,
    };
    // Compliance changes always need a second user. So does a forced failover, which gives up part of the audit log.
    let mut needs_approver = action.is_compliance() || matches!(action, ApprovalAction::Failover { .. });
    let requester = principal(cx.stage, requested_by)?;
    // Use the trusted time, so that a fast clock cannot expire another operator's role claim.
    let trusted_us = audit::at_most_trusted(cx.stage, cx.time_us)?;
    for other in board.operators.iter().filter(|other| Some(**other) != excluded) {
        let attributes = account(cx.stage, *other)?.attributes;
        let is_operator = attributes.has(Attribute::Operator) || has_operator_claim(&attributes, trusted_us);
        needs_approver |=
            is_operator && !attributes.has(Attribute::Inactive) && principal(cx.stage, *other)? != requester;
    }
    board.last_request += 1;
    board.open.push(board.last_request);
    let request = ApprovalRequest {
        state: ApprovalState::Open,
        action,
        requested_by,
        requested_us: cx.time_us,
        auto_approve_us: if needs_approver {
            0
        } else {
            audit::at_least_trusted(cx.stage, cx.time_us)? + SOLO_APPROVAL_US
        },
        decided_by: PersonId::SYSTEM,
        decided_us: 0,
    };
    cx.stage.put(Table::Act, &board.last_request.to_be_bytes(), Some(request.encode()));
    put_board(cx.stage, &board);
    Ok(Ok(()))
}

/// Whether the actor already has an open request for the same change.
fn is_pending(cx: &Cx<'_, '_>, board: &Board, action: &ApprovalAction) -> Result<bool, ReadFailed> {
    for number in &board.open {
        let row = cx.stage.get(Table::Act, &number.to_be_bytes())?;
        let request = row.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act));
        if request.is_some_and(|request| request.action == *action && request.requested_by == cx.actor) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Approves or rejects a request. The system approves a request when its waiting day is over, and rejects it after a
/// restore.
pub(super) fn decide(cx: &mut Cx<'_, '_>, number: u64, approve: bool) -> Checked {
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
    if let Err(refusal) = two_person::check_can_decide(cx, &request, approve)? {
        return Ok(Err(refusal));
    }
    let is_valid = !approve || two_person::requester_is_entitled(cx, &request)?;
    if !is_valid && !is_automatic {
        return Ok(Err(Refusal::AskerGone));
    }
    // If the requester has lost their role, the automatic approval becomes a rejection.
    let approve = approve && is_valid;
    let settled = match (request.action.role(), request.action) {
        (Some((person, role, holds)), _) if approve => apply_role(cx, person, role, holds)?,
        (_, ApprovalAction::ActivatePolicy { version }) if approve => book::activate(cx, version)?,
        (_, ApprovalAction::Failover { site, destroyed: gone }) if approve => {
            rescue::fence(cx, site, gone, request.requested_by)?
        }
        (_, ApprovalAction::SetOffice(plan)) if approve => {
            let time_us = audit::at_least_trusted(cx.stage, cx.time_us)?;
            homes::set(cx.stage, cx.view, &plan, time_us)
        }
        (_, ApprovalAction::TrustClocks { time_us }) if approve => {
            audit::trust_time(cx.stage, time_us)?;
            Ok(())
        }
        (_, ApprovalAction::EndTokens(person)) if approve => {
            revocations::revoke(cx.stage, cx.view, person, 0, cx.time_us)?
        }
        (_, ApprovalAction::LockOut(person)) if approve => directory::lock_out(cx, person)?,
        (_, ApprovalAction::ChangeSignIns(of)) if approve => {
            directory::open_sign_ins(cx, of)?;
            Ok(())
        }
        (_, action) if action.is_compliance() => audit::settle(cx, &action, approve)?,
        _ => Ok(()),
    };
    if settled.is_err() {
        return Ok(settled);
    }
    let state = if approve { ApprovalState::Done } else { ApprovalState::Refused };
    close(cx, number, ApprovalRequest { state, decided_by: cx.actor, decided_us: cx.time_us, ..request })?;
    if request.action.is_audit_event() {
        audit::index_event(cx, if approve { Kind::ActConfirmed } else { Kind::ActRefused });
    }
    Ok(Ok(()))
}

/// Stores a decided request and removes it from the list of open requests.
pub(super) fn close(cx: &mut Cx<'_, '_>, number: u64, decided: ApprovalRequest) -> Result<(), ReadFailed> {
    let mut board = board(cx.stage)?;
    board.open.retain(|open| *open != number);
    put_board(cx.stage, &board);
    cx.stage.put(Table::Act, &number.to_be_bytes(), Some(decided.encode()));
    Ok(())
}

/// Grants or revokes a role.
fn apply_role(cx: &mut Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Checked {
    if role == Attribute::Operator {
        let mut board = board(cx.stage)?;
        if let Err(refusal) = list_operator(&mut board, person, holds) {
            return Ok(Err(refusal));
        }
        put_board(cx.stage, &board);
    }
    set_role(cx, person, role, holds)?;
    Ok(Ok(()))
}

/// Handles the acceptance of an operator invitation. An invitation created on a node's machine grants the role
/// directly. Any other invitation creates an approval request on behalf of the inviter.
pub(super) fn invited_operator(cx: &mut Cx<'_, '_>, by: PersonId, person: PersonId) -> Checked {
    if by != PersonId::SYSTEM {
        return request(cx, by, ApprovalAction::SetOperator { person, operator: true });
    }
    apply_role(cx, person, Attribute::Operator, true)
}

/// Lists a user whom the company's identity provider declares an operator, so that other operators' requests need a
/// second approval.
pub(super) fn list_claimed(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let mut board = board(cx.stage)?;
    if board.operators.contains(&person) {
        return Ok(());
    }
    if board.operators.len() >= MAX_OPERATORS {
        // Role claims expire, so make room by dropping users who are no longer operators.
        let (now_us, mut remaining) = (audit::at_most_trusted(cx.stage, cx.time_us)?, Vec::new());
        for listed in board.operators {
            let attributes = account(cx.stage, listed)?.attributes;
            if attributes.has(Attribute::Operator) || has_operator_claim(&attributes, now_us) {
                remaining.push(listed);
            }
        }
        board.operators = remaining;
    }
    if list_operator(&mut board, person, true).is_ok() {
        put_board(cx.stage, &board);
    }
    Ok(())
}

fn list_operator(board: &mut Board, person: PersonId, operator: bool) -> Result<(), Refusal> {
    board.operators.retain(|listed| *listed != person);
    if operator {
        if board.operators.len() >= MAX_OPERATORS {
            return Err(Refusal::TooMany);
        }
        board.operators.push(person);
        board.operators.sort_unstable();
    }
    Ok(())
}

/// Transfers the operator role when two accounts are merged.
pub(super) fn rename_operator(stage: &mut Stage<'_>, from: PersonId, to: PersonId) -> Result<(), ReadFailed> {
    let mut board = board(stage)?;
    board.operators.retain(|listed| *listed != from && *listed != to);
    board.operators.push(to);
    board.operators.sort_unstable();
    put_board(stage, &board);
    Ok(())
}
