//! Stores and looks up approval requests, and lists the operators who can decide them.

use super::clock;
use super::users::{account, is_operator, principal};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_OPEN_APPROVALS, MAX_OPERATORS, MAX_PAGE, SOLO_APPROVAL_US};
use crate::lookup::listing::Listing;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::{ApprovalAction, ApprovalRequest, ApprovalState, Board};
use crate::meta::model::attributes::Attribute;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

pub(in crate::meta) fn board(stage: &Stage<'_>) -> Result<Board, ReadFailed> {
    let row = stage.get(Table::Board, keys::SINGLE)?;
    Ok(row.map_or_else(Board::default, |row| expect_intact(Board::decode(&row), Table::Board)))
}

/// Checks that the limits allow one more open approval request and one more operator.
pub(in crate::meta) fn check_capacity(stage: &Stage<'_>) -> Checked {
    let board = board(stage)?;
    let has_capacity = board.open.len() < MAX_OPEN_APPROVALS && board.operators.len() < MAX_OPERATORS;
    Ok(if has_capacity { Ok(()) } else { Err(Refusal::TooMany) })
}

pub(in crate::meta) fn put_board(stage: &mut Stage<'_>, board: &Board) {
    stage.put(Table::Board, keys::SINGLE, Some(board.encode()));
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
    let mut needs_approver = action.is_compliance()
        || matches!(action, ApprovalAction::Failover { .. } | ApprovalAction::DeclareLost { .. });
    let requester = principal(cx.stage, requested_by)?;
    // Use the trusted time, so that a fast clock cannot expire another operator's role claim.
    let trusted_us = clock::at_most_trusted(cx.stage, cx.time_us)?;
    for other in board.operators.iter().filter(|other| Some(**other) != excluded) {
        let attributes = account(cx.stage, *other)?.attributes;
        needs_approver |= is_operator(&attributes, trusted_us)
            && !attributes.has(Attribute::Inactive)
            && principal(cx.stage, *other)? != requester;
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
            clock::at_least_trusted(cx.stage, cx.time_us)? + SOLO_APPROVAL_US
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

/// Stores a decided request and removes it from the list of open requests.
pub(in crate::meta) fn close(cx: &mut Cx<'_, '_>, number: u64, decided: ApprovalRequest) -> Result<(), ReadFailed> {
    let mut board = board(cx.stage)?;
    board.open.retain(|open| *open != number);
    put_board(cx.stage, &board);
    cx.stage.put(Table::Act, &number.to_be_bytes(), Some(decided.encode()));
    Ok(())
}

/// Lists a user whom the company's identity provider declares an operator, so that other operators' requests need a
/// second approval.
pub(in crate::meta) fn list_claimed(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let mut board = board(cx.stage)?;
    if board.operators.contains(&person) {
        return Ok(());
    }
    if board.operators.len() >= MAX_OPERATORS {
        // Operator claims expire, so make room by dropping users who are no longer operators.
        let (now_us, mut remaining) = (clock::at_most_trusted(cx.stage, cx.time_us)?, Vec::new());
        for listed in board.operators {
            let attributes = account(cx.stage, listed)?.attributes;
            if is_operator(&attributes, now_us) {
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

pub(in crate::meta) fn list_operator(board: &mut Board, person: PersonId, operator: bool) -> Result<(), Refusal> {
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
pub(in crate::meta) fn rename_operator(stage: &mut Stage<'_>, from: PersonId, to: PersonId) -> Result<(), ReadFailed> {
    let mut board = board(stage)?;
    board.operators.retain(|listed| *listed != from && *listed != to);
    board.operators.push(to);
    board.operators.sort_unstable();
    put_board(stage, &board);
    Ok(())
}

pub fn approval_request<R: Rows>(rows: &R, number: u64) -> Result<Option<ApprovalRequest>, R::Error> {
    Ok(rows.get(Table::Act, &number.to_be_bytes())?.map(|row| expect_intact(ApprovalRequest::decode(&row), Table::Act)))
}

/// Returns the number of the approval request made at this time, in microseconds UTC. A binary search works because
/// request times increase with their numbers.
pub fn approval_requested_at<R: Rows>(rows: &R, requested_us: i64) -> Result<Option<u64>, R::Error> {
    let Some(row) = rows.get(Table::Board, keys::SINGLE)? else { return Ok(None) };
    let (mut low, mut high) = (1, expect_intact(Board::decode(&row), Table::Board).last_request + 1);
    while low < high {
        let middle = low + (high - low) / 2;
        let Some(found) = approval_request(rows, middle)? else { return Ok(None) };
        match found.requested_us.cmp(&requested_us) {
            std::cmp::Ordering::Equal => return Ok(Some(middle)),
            std::cmp::Ordering::Less => low = middle + 1,
            std::cmp::Ordering::Greater => high = middle,
        }
    }
    Ok(None)
}

/// Returns up to `limit` approval requests with numbers below `before`, the newest first. 0 starts at the newest.
pub fn approval_requests<R: Rows>(
    rows: &R,
    before: u64,
    limit: usize,
) -> Result<Listing<(u64, ApprovalRequest)>, R::Error> {
    let end = if before == 0 { u64::MAX } else { before };
    let limit = limit.clamp(1, MAX_PAGE);
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Act, &[], &end.to_be_bytes(), true, &mut |key, value| {
        listing.more = listing.items.len() == limit;
        if !listing.more {
            let number = u64::from_be_bytes(key.try_into().expect("keys of this table are numbers"));
            listing.items.push((number, expect_intact(ApprovalRequest::decode(value), Table::Act)));
        }
        !listing.more
    })?;
    Ok(listing)
}

/// Returns all open approval requests, the newest first.
pub fn open_approval_requests<R: Rows>(rows: &R) -> Result<Vec<(u64, ApprovalRequest)>, R::Error> {
    let Some(row) = rows.get(Table::Board, keys::SINGLE)? else { return Ok(Vec::new()) };
    let mut open = Vec::new();
    for number in expect_intact(Board::decode(&row), Table::Board).open.into_iter().rev() {
        open.extend(approval_request(rows, number)?.map(|act| (number, act)));
    }
    Ok(open)
}
