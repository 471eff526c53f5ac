//! Cases, their auditors' scopes, and the authorisation of each audited access.

use bytes::Bytes;

use crate::base::ids::{HoldId, PersonId, ScopeId};
use crate::base::refusal::Refusal;
use crate::level::TWO_PERSON_RULE;
use crate::limits::{MAX_CASE_BYTES, MAX_CASE_SCOPES, MAX_REASON_BYTES, MAX_TITLE_BYTES, SCOPE_LIFE_US};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::audit::{Case, Grant, Hold, Scope, ScopeState};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::model::extent::Extent;
use crate::meta::rows::audit::{is_held_member, open_scopes};
use crate::meta::rows::audit_keys::row_kind;
use crate::meta::rows::encoding::get;
use crate::meta::rows::users::is_known;
use crate::meta::rows::{approvals, audit_keys, users};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns a case's key: its number, zero-padded so that cases sort by number. Returns `None` for an invalid number.
pub(super) fn key(number: &str) -> Option<[u8; MAX_CASE_BYTES]> {
    let is_valid_line = !number.trim().is_empty() && !number.chars().any(char::is_control);
    let mut key = [0; MAX_CASE_BYTES];
    key.get_mut(..number.len()).filter(|_| is_valid_line)?.copy_from_slice(number.as_bytes());
    Some(key)
}

fn case(stage: &Stage<'_>, number: &str) -> Result<Option<Case>, ReadFailed> {
    match key(number) {
        Some(key) => get(stage, Table::Case, &key),
        None => Ok(None),
    }
}

pub(super) fn check_open(stage: &Stage<'_>, number: &str) -> Checked {
    let open = case(stage, number)?.is_some_and(|case| case.closed_us == 0);
    Ok(if open { Ok(()) } else { Err(Refusal::CaseUnknown) })
}

fn put(stage: &mut Stage<'_>, case: &Case) {
    let key = key(&case.number).expect("set at creation");
    stage.put(Table::Case, &key, Some(encode(case)));
}

pub(super) fn save(cx: &mut Cx<'_, '_>, number: &str, title: &str, closed: bool) -> Checked {
    let is_valid_line =
        title.len() <= MAX_TITLE_BYTES && !title.trim().is_empty() && !title.chars().any(char::is_control);
    if key(number).is_none() || !is_valid_line {
        return Ok(Err(Refusal::InvalidContent));
    }
    let opened = || Case { number: number.to_owned(), opened_by: cx.actor, opened_us: cx.time_us, ..Case::default() };
    let before = case(cx.stage, number)?.unwrap_or_else(opened);
    let closed_us = match closed {
        true if before.closed_us == 0 => cx.time_us,
        true => before.closed_us,
        false => 0,
    };
    if closed {
        for id in before.scopes.iter().filter(|_| cx.level >= TWO_PERSON_RULE) {
            let scope = get::<Scope>(cx.stage, Table::Scope, id.as_bytes())?;
            let open = scope.is_some_and(|scope| scope.state != ScopeState::Ended && cx.time_us < scope.ends_us);
            if open && scope_covers_actor(cx, *id, false)? {
                return Ok(Err(Refusal::AboutYou));
            }
        }
        // Scopes end with their case, so that reopening the case does not restore access.
        for id in &before.scopes {
            if let Some(scope) = get::<Scope>(cx.stage, Table::Scope, id.as_bytes())? {
                cx.stage.put(Table::Scope, id.as_bytes(), Some(encode(&Scope { state: ScopeState::Ended, ..scope })));
            }
        }
    }
    put(cx.stage, &Case { title: title.to_owned(), closed_us, ..before });
    Ok(Ok(()))
}

pub(super) fn request_scope(
    cx: &mut Cx<'_, '_>,
    id: ScopeId,
    number: &str,
    auditor: PersonId,
    extent: &Extent,
    ends_us: i64,
    grant: Grant,
) -> Checked {
    if !extent.is_valid(false) || !(cx.time_us..=cx.time_us + SCOPE_LIFE_US).contains(&ends_us) {
        return Ok(Err(Refusal::InvalidContent));
    }
    // Statistics must cover all users, because statistics on a few users would identify them.
    let is_narrow = extent.people.len() + extent.groups.len() + extent.rooms.len() > 0;
    if grant == Grant::Statistics && is_narrow {
        return Ok(Err(Refusal::InvalidContent));
    }
    let principal = users::principal(cx.stage, auditor)?;
    if principal == users::principal(cx.stage, cx.actor)? {
        return Ok(Err(Refusal::OwnScope));
    }
    if !is_known(cx.stage, auditor)? {
        return Ok(Err(Refusal::PersonUnknown));
    }
    let Some(mut case) = case(cx.stage, number)?.filter(|case| case.closed_us == 0) else {
        return Ok(Err(Refusal::CaseUnknown));
    };
    let mut auditor_scopes = open_scopes(cx, principal)?;
    if case.scopes.len() >= MAX_CASE_SCOPES || auditor_scopes.len() >= MAX_CASE_SCOPES {
        return Ok(Err(Refusal::TooMany));
    }
    if let Err(refusal) = approvals::submit(cx, ApprovalAction::GrantScope(id))? {
        return Ok(Err(refusal));
    }
    auditor_scopes.push(id);
    cx.stage.put(
        Table::Keeping,
        &audit_keys::key(row_kind::AUDITOR, principal.as_bytes()),
        Some(encode(&auditor_scopes)),
    );
    case.scopes.push(id);
    put(cx.stage, &case);
    let scope = Scope {
        case: case.number,
        auditor,
        extent: extent.clone(),
        ends_us,
        grant,
        state: ScopeState::Pending,
        requested_by: cx.actor,
        requested_us: cx.time_us,
    };
    cx.stage.put(Table::Scope, id.as_bytes(), Some(encode(&scope)));
    Ok(Ok(()))
}

/// Whether a scope covers the actor, who then must not decide on it. Two exceptions apply: the actor may approve a
/// scope that covers them only through a group, and the requester may always withdraw a scope.
pub(in crate::meta::compliance) fn scope_covers_actor(
    cx: &Cx<'_, '_>,
    id: ScopeId,
    is_approving: bool,
) -> Result<bool, ReadFailed> {
    let Some(scope) = get::<Scope>(cx.stage, Table::Scope, id.as_bytes())? else { return Ok(false) };
    Ok(!users::is_actor(cx, scope.requested_by)? && names_actor(cx, &scope.extent, !is_approving)?)
}

/// Whether a legal hold covers the actor, by name or through a group.
pub(in crate::meta::compliance) fn hold_covers_actor(cx: &Cx<'_, '_>, id: HoldId) -> Result<bool, ReadFailed> {
    for person in [cx.actor, users::principal(cx.stage, cx.actor)?] {
        if is_held_member(cx.stage, id, person)? {
            return Ok(true);
        }
    }
    match get::<Hold>(cx.stage, Table::Hold, id.as_bytes())? {
        Some(hold) => names_actor(cx, &hold.extent, true),
        None => Ok(false),
    }
}

fn names_actor(cx: &Cx<'_, '_>, extent: &Extent, by_group: bool) -> Result<bool, ReadFailed> {
    for person in &extent.people {
        if users::is_actor(cx, *person)? {
            return Ok(true);
        }
    }
    let own = [cx.actor, users::principal(cx.stage, cx.actor)?];
    for group in extent.groups.iter().filter(|_| by_group) {
        for person in &own {
            if cx.stage.get(Table::GroupMember, &keys::pair(group.as_bytes(), person.as_bytes()))?.is_some() {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Applies the approval or rejection of a scope.
pub(super) fn settle(cx: &mut Cx<'_, '_>, id: ScopeId, approve: bool) -> Checked {
    let pending =
        get::<Scope>(cx.stage, Table::Scope, id.as_bytes())?.filter(|scope| scope.state == ScopeState::Pending);
    let Some(scope) = pending else {
        // The scope was ended in the meantime, so a rejection has nothing left to do.
        return Ok(if approve { Err(Refusal::ScopeUnknown) } else { Ok(()) });
    };
    if approve {
        if users::principal(cx.stage, scope.auditor)? == users::principal(cx.stage, cx.actor)? {
            return Ok(Err(Refusal::OwnScope));
        }
        let Some(mut case) = case(cx.stage, &scope.case)?.filter(|case| case.closed_us == 0) else {
            return Ok(Err(Refusal::CaseUnknown));
        };
        if !case.people.contains(&scope.auditor) {
            case.people.push(scope.auditor);
            put(cx.stage, &case);
        }
    }
    let state = if approve { ScopeState::Granted } else { ScopeState::Ended };
    cx.stage.put(Table::Scope, id.as_bytes(), Some(encode(&Scope { state, ..scope })));
    Ok(Ok(()))
}

pub(super) fn end(cx: &mut Cx<'_, '_>, id: ScopeId) -> Checked {
    let existing =
        get::<Scope>(cx.stage, Table::Scope, id.as_bytes())?.filter(|scope| scope.state != ScopeState::Ended);
    let Some(scope) = existing else { return Ok(Err(Refusal::ScopeUnknown)) };
    if cx.level >= TWO_PERSON_RULE && scope_covers_actor(cx, id, false)? {
        return Ok(Err(Refusal::AboutYou));
    }
    cx.stage.put(Table::Scope, id.as_bytes(), Some(encode(&Scope { state: ScopeState::Ended, ..scope })));
    Ok(Ok(()))
}

/// Checks that the actor gives a reason and has an active scope in this case that includes the `required` grant.
pub(super) fn authorize_access(cx: &mut Cx<'_, '_>, number: &str, reason: &str, required: Grant) -> Checked {
    check_access(|table, key| cx.stage.get(table, key), cx.actor, (number, reason), required, cx.time_us)
}

/// Checks against committed rows whether an auditor has access. Callers use this to avoid writing the same refusal to
/// the audit log again.
pub fn may_access<R: Rows>(
    rows: &R,
    auditor: PersonId,
    case: &str,
    reason: &str,
    now_us: i64,
) -> Result<Result<(), Refusal>, R::Error> {
    check_access(|table, key| rows.get(table, key), auditor, (case, reason), Grant::Reviews, now_us)
}

fn check_access<E>(
    get: impl Fn(Table, &[u8]) -> Result<Option<Bytes>, E>,
    auditor: PersonId,
    (number, reason): (&str, &str),
    required: Grant,
    now_us: i64,
) -> Result<Result<(), Refusal>, E> {
    if number.trim().is_empty() || reason.trim().is_empty() {
        return Ok(Err(Refusal::LookUnexplained));
    }
    if reason.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    check_active_scope(get, auditor, number, required, now_us)
}

/// Checks that the actor has an active scope in this case that allows reading.
pub(super) fn check_can_read(cx: &mut Cx<'_, '_>, number: &str) -> Checked {
    check_active_scope(|table, key| cx.stage.get(table, key), cx.actor, number, Grant::Reading, cx.time_us)
}

fn check_active_scope<E>(
    get: impl Fn(Table, &[u8]) -> Result<Option<Bytes>, E>,
    auditor: PersonId,
    number: &str,
    required: Grant,
    now_us: i64,
) -> Result<Result<(), Refusal>, E> {
    let row = match key(number) {
        Some(key) => get(Table::Case, &key)?,
        None => None,
    };
    let case = row.map(|row| expect_intact(decode::<Case>(&row), Table::Case));
    let Some(case) = case.filter(|case| case.closed_us == 0 && case.people.contains(&auditor)) else {
        return Ok(Err(Refusal::CaseUnknown));
    };
    let (mut has_scope, mut has_grant) = (false, false);
    for id in case.scopes {
        let Some(row) = get(Table::Scope, id.as_bytes())? else { continue };
        let scope: Scope = expect_intact(decode(&row), Table::Scope);
        let is_active = scope.auditor == auditor && scope.is_in_force(now_us);
        has_scope |= is_active;
        has_grant |= is_active && scope.grant.includes(required);
    }
    Ok(match (has_scope, has_grant) {
        (false, _) => Err(Refusal::ScopeEnded),
        (true, false) => Err(Refusal::OutOfScope),
        (true, true) => Ok(()),
    })
}
