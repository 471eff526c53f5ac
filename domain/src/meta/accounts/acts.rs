//! Approval requests. One operator's request waits for another operator's approval. If there is no other operator, it
//! takes effect after a day, during which everyone can see it.

use super::attributes::Attribute;
use super::deed::Deed;
use super::people::{account, is_claimed, is_known, joined, set_role};
use super::rows::{Account, Board};
use super::{Checked, Cx, audit, credentials, directory, two_person};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::{ALONE_US, MAX_OPEN_ACTS, MAX_OPERATORS};
use crate::meta::{book, homes, people as revocations, rescue};
use crate::rules::rule_id::RuleId;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The state of an approval request. The numbers match `hansard.v1.ActState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ActState {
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
pub struct Act {
    pub state: ActState,
    /// The change that is made on approval.
    pub deed: Deed,
    pub asked_by: PersonId,
    /// When the request was made, in microseconds UTC.
    pub asked_us: i64,
    /// When the request is approved automatically, in microseconds UTC, or 0 if it needs a second user.
    pub alone_us: i64,
    /// The user who approved or rejected the request, or `PersonId::SYSTEM` if it was decided automatically.
    pub ended_by: PersonId,
    /// When the request was decided, in microseconds UTC, or 0 while it is open.
    pub ended_us: i64,
}

pub(super) fn board(stage: &Stage<'_>) -> Result<Board, ReadFailed> {
    let row = stage.get(Table::Board, keys::SINGLE)?;
    Ok(row.map_or_else(Board::default, |row| expect_intact(Board::decode(&row), Table::Board)))
}

/// Checks that the limits allow one more open approval request and one more operator.
pub(super) fn have_room(stage: &Stage<'_>) -> Checked {
    let board = board(stage)?;
    let room = board.open.len() < MAX_OPEN_ACTS && board.operators.len() < MAX_OPERATORS;
    Ok(if room { Ok(()) } else { Err(Refusal::TooMany) })
}

pub(super) fn put_board(stage: &mut Stage<'_>, board: &Board) {
    stage.put(Table::Board, keys::SINGLE, Some(board.encode()));
}

/// Validates and creates an approval request.
pub(super) fn ask(cx: &mut Cx<'_, '_>, asked_by: PersonId, deed: Deed) -> Checked {
    if let Some((person, role, holds)) = deed.role() {
        if !is_known(cx.stage, person)? {
            return Ok(Err(Refusal::PersonUnknown));
        }
        let known = account(cx.stage, person)?.attributes;
        // A user can also be an operator through a claim from the company's identity provider.
        let is_held = known.has(role) || role == Attribute::Operator && is_claimed(&known, cx.time_us);
        if is_held == holds && known.has(role) == holds {
            return Ok(Err(Refusal::InvalidAction));
        }
        if holds && known.has(Attribute::Inactive) {
            return Ok(Err(Refusal::PersonInactive));
        }
    } else if let Deed::ResetPassword(person) = deed {
        if let Err(refusal) = credentials::check_guest(cx, person)? {
            return Ok(Err(refusal));
        }
    } else if let Deed::EndTokens(_) = deed {
        // This request is only created implicitly, by an attempt to revoke the tokens.
        return Ok(Err(Refusal::InvalidAction));
    } else if deed.is_of_directory() {
        if let Err(refusal) = directory::check_asks(cx, deed)? {
            return Ok(Err(refusal));
        }
    } else if let Deed::PutUpBook { version } = deed {
        if !book::can_be_put_up(cx.stage, version)? {
            return Ok(Err(Refusal::InvalidAction));
        }
    } else if let Deed::Rescue { site, gone } = deed {
        if let Err(refusal) = rescue::check(cx, site, gone) {
            return Ok(Err(refusal));
        }
    } else if let Deed::SetOffice(plan) = &deed {
        if let Err(refusal) = homes::check(cx.view, plan) {
            return Ok(Err(refusal));
        }
    } else if let Deed::BelieveTime { time_us } = deed {
        // The trusted cluster time must not run ahead of the clocks.
        if !(1..=cx.time_us).contains(&time_us) {
            return Ok(Err(Refusal::InvalidAction));
        }
    } else if let Err(refusal) = audit::check(cx, &deed)? {
        return Ok(Err(refusal));
    }
    let actor = std::mem::replace(&mut cx.actor, asked_by);
    let entered = enter(cx, deed);
    cx.actor = actor;
    if let Err(refusal) = entered? {
        return Ok(Err(refusal));
    }
    if deed.is_noted() {
        audit::note(cx, Kind::ActAsked);
    }
    match deed {
        Deed::LockOut(person) => directory::sign_out(cx, person),
        _ => Ok(Ok(())),
    }
}

/// Returns the user on whose behalf an account acts: a bot's owner, or the account into which it was merged. This
/// prevents bots and merged accounts from counting as a second approver.
pub(in crate::meta) fn voice(stage: &Stage<'_>, person: PersonId) -> Result<PersonId, ReadFailed> {
    voice_by(&|person| account(stage, person), person)
}

/// Like `principal`, but reads from committed rows.
pub fn voice_of<R: Rows>(rows: &R, person: PersonId) -> Result<PersonId, R::Error> {
    let account = |person: PersonId| {
        let row = rows.get(Table::Account, person.as_bytes())?;
        Ok(row.map_or_else(Account::default, |row| expect_intact(Account::decode(&row), Table::Account)))
    };
    voice_by(&account, person)
}

fn voice_by<E>(account: &impl Fn(PersonId) -> Result<Account, E>, person: PersonId) -> Result<PersonId, E> {
    let person = joined(account, person)?;
    match account(person)?.attributes.id(Attribute::Owner) {
        Some(owner) => joined(account, owner),
        None => Ok(person),
    }
}

/// Stores an already validated approval request, with the actor as its requester.
pub(in crate::meta) fn enter(cx: &mut Cx<'_, '_>, deed: Deed) -> Checked {
    let asked_by = cx.actor;
    let mut board = board(cx.stage)?;
    if board.open.len() >= MAX_OPEN_ACTS {
        return Ok(Err(Refusal::TooMany));
    }
    // These requests are created by a refused attempt, so retries must not create duplicates.
    let by_tries = deed.is_of_directory() || matches!(deed, Deed::ResetPassword(_) | Deed::EndTokens(_));
    if by_tries && is_asked(cx, &board, &deed)? {
        return Ok(Err(Refusal::SecondPerson));
    }
    // A user who would lose their role or access does not count as a possible approver.
    let loser = match deed {
        Deed::SetOperator { person, operator: false } | Deed::EndTokens(person) | Deed::LockOut(person) => Some(person),
        _ => None,
    };
    // Compliance changes always need a second user. So does a forced failover, which gives up part of the audit log.
    let mut second = deed.is_of_record() || matches!(deed, Deed::Rescue { .. });
    let asker = voice(cx.stage, asked_by)?;
    // Use the trusted time, so that a fast clock cannot expire another operator's role claim.
    let surely_us = audit::surely(cx.stage, cx.time_us)?;
    for other in board.operators.iter().filter(|other| Some(**other) != loser) {
        let known = account(cx.stage, *other)?.attributes;
        let operates = known.has(Attribute::Operator) || is_claimed(&known, surely_us);
        second |= operates && !known.has(Attribute::Inactive) && voice(cx.stage, *other)? != asker;
    }
    board.last_act += 1;
    board.open.push(board.last_act);
    let act = Act {
        state: ActState::Open,
        deed,
        asked_by,
        asked_us: cx.time_us,
        alone_us: if second { 0 } else { audit::at_least(cx.stage, cx.time_us)? + ALONE_US },
        ended_by: PersonId::SYSTEM,
        ended_us: 0,
    };
    cx.stage.put(Table::Act, &board.last_act.to_be_bytes(), Some(act.encode()));
    put_board(cx.stage, &board);
    Ok(Ok(()))
}

/// Whether the actor already has an open request for the same change.
fn is_asked(cx: &Cx<'_, '_>, board: &Board, deed: &Deed) -> Result<bool, ReadFailed> {
    for number in &board.open {
        let row = cx.stage.get(Table::Act, &number.to_be_bytes())?;
        let act = row.map(|row| expect_intact(Act::decode(&row), Table::Act));
        if act.is_some_and(|act| act.deed == *deed && act.asked_by == cx.actor) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Approves or rejects a request. The system approves a request when its waiting day is over, and rejects it after a
/// restore.
pub(super) fn end(cx: &mut Cx<'_, '_>, number: u64, yes: bool) -> Checked {
    // Check the role first, so that other users cannot learn which requests exist.
    if cx.rule == RuleId::OfficersKeepRecords.number()
        && !account(cx.stage, cx.actor)?.attributes.has(Attribute::Officer)
    {
        return Ok(Err(Refusal::NotOperator));
    }
    let row = cx.stage.get(Table::Act, &number.to_be_bytes())?;
    let Some(act) = row.map(|row| expect_intact(Act::decode(&row), Table::Act)) else {
        return Ok(Err(Refusal::ActUnknown));
    };
    if act.state != ActState::Open {
        return Ok(Err(Refusal::ActEnded));
    }
    let alone = cx.actor == PersonId::SYSTEM;
    // A restore may reject a request before its waiting day is over. Nodes do not apply the restore's commands; they
    // only receive the resulting rows.
    let restores = !yes && cx.rule == RuleId::OperatorsRestore.number();
    if alone && !restores && (act.alone_us == 0 || act.alone_us > cx.time_us) {
        return Ok(Err(Refusal::OwnAct));
    }
    if yes && !alone && voice(cx.stage, cx.actor)? == voice(cx.stage, act.asked_by)? {
        return Ok(Err(Refusal::OwnAct));
    }
    if !act.deed.is_of_record() && cx.rule == RuleId::OfficersKeepRecords.number() {
        return Ok(Err(Refusal::NotOperator));
    }
    if let Err(refusal) = two_person::check_decides(cx, &act, yes)? {
        return Ok(Err(refusal));
    }
    let counts = !yes || two_person::still_counts(cx, &act)?;
    if !counts && !alone {
        return Ok(Err(Refusal::AskerGone));
    }
    // If the requester has lost their role, the automatic approval becomes a rejection.
    let yes = yes && counts;
    let settled = match (act.deed.role(), act.deed) {
        (Some((person, role, holds)), _) if yes => give(cx, person, role, holds)?,
        (_, Deed::PutUpBook { version }) if yes => book::put_up(cx, version)?,
        (_, Deed::Rescue { site, gone }) if yes => rescue::fence(cx, site, gone, act.asked_by)?,
        (_, Deed::SetOffice(plan)) if yes => {
            let time_us = audit::at_least(cx.stage, cx.time_us)?;
            homes::set(cx.stage, cx.view, &plan, time_us)
        }
        (_, Deed::BelieveTime { time_us }) if yes => {
            audit::believe(cx.stage, time_us)?;
            Ok(())
        }
        (_, Deed::EndTokens(person)) if yes => revocations::revoke(cx.stage, cx.view, person, 0, cx.time_us)?,
        (_, Deed::LockOut(person)) if yes => directory::lock_out(cx, person)?,
        (_, Deed::ChangeSignIns(of)) if yes => {
            directory::open_sign_ins(cx, of)?;
            Ok(())
        }
        (_, deed) if deed.is_of_record() => audit::settle(cx, &deed, yes)?,
        _ => Ok(()),
    };
    if settled.is_err() {
        return Ok(settled);
    }
    let state = if yes { ActState::Done } else { ActState::Refused };
    close(cx, number, Act { state, ended_by: cx.actor, ended_us: cx.time_us, ..act })?;
    if act.deed.is_noted() {
        audit::note(cx, if yes { Kind::ActConfirmed } else { Kind::ActRefused });
    }
    Ok(Ok(()))
}

/// Stores a decided request and removes it from the list of open requests.
pub(super) fn close(cx: &mut Cx<'_, '_>, number: u64, ended: Act) -> Result<(), ReadFailed> {
    let mut board = board(cx.stage)?;
    board.open.retain(|open| *open != number);
    put_board(cx.stage, &board);
    cx.stage.put(Table::Act, &number.to_be_bytes(), Some(ended.encode()));
    Ok(())
}

/// Grants or revokes a role.
fn give(cx: &mut Cx<'_, '_>, person: PersonId, role: Attribute, holds: bool) -> Checked {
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
        return ask(cx, by, Deed::SetOperator { person, operator: true });
    }
    give(cx, person, Attribute::Operator, true)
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
        let (now_us, mut still) = (audit::surely(cx.stage, cx.time_us)?, Vec::new());
        for known in board.operators {
            let attributes = account(cx.stage, known)?.attributes;
            if attributes.has(Attribute::Operator) || is_claimed(&attributes, now_us) {
                still.push(known);
            }
        }
        board.operators = still;
    }
    if list_operator(&mut board, person, true).is_ok() {
        put_board(cx.stage, &board);
    }
    Ok(())
}

fn list_operator(board: &mut Board, person: PersonId, operator: bool) -> Result<(), Refusal> {
    board.operators.retain(|known| *known != person);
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
    board.operators.retain(|known| *known != from && *known != to);
    board.operators.push(to);
    board.operators.sort_unstable();
    put_board(stage, &board);
    Ok(())
}
