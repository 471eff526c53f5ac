//! Minimum retention for the content of a room, or for the messages of a group's members. An earlier erasure needs a
//! second user's approval or, where the law demands it, is refused until the time has passed. There is no global
//! minimum, since most laws do not allow making all content unerasable.

use super::cases::check_open;
use super::retention::check_reason;
use crate::base::ids::{ErasureId, GroupId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::meta::context::{Checked, Cx};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::audit::{EarlyErasure, LeftGroup, MinRetention, RetentionTarget, ScopeState};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::rows::approvals;
use crate::meta::rows::audit::{holds_row, put_holds_row};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::encoding::get;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

fn rule_key(target: RetentionTarget) -> Option<[u8; 17]> {
    match target {
        RetentionTarget::Everything => None,
        RetentionTarget::Room(room) => Some(key(row_kind::ROOM_MIN_RETENTION, room.as_bytes())),
        RetentionTarget::Group(group) => Some(key(row_kind::GROUP_MIN_RETENTION, group.as_bytes())),
    }
}

/// Sets a rule immediately if it is not strict and does not shorten the period. Otherwise creates an approval request.
pub(super) fn set(cx: &mut Cx<'_, '_>, target: RetentionTarget, minimum: Option<MinRetention>) -> Checked {
    match check_rule(cx, target, minimum)? {
        Ok(true) => put(cx, target, minimum),
        Ok(false) => approvals::submit(cx, ApprovalAction::SetMinRetention { target, minimum }),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// Applies an approved rule. Validates it again, because the current rule may have changed since the request.
pub(super) fn settle_rule(cx: &mut Cx<'_, '_>, target: RetentionTarget, minimum: Option<MinRetention>) -> Checked {
    match check_rule(cx, target, minimum)? {
        Ok(_) => put(cx, target, minimum),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// Validates a new rule, and returns whether it can be set without approval.
fn check_rule(
    cx: &Cx<'_, '_>,
    target: RetentionTarget,
    minimum: Option<MinRetention>,
) -> Result<Result<bool, Refusal>, ReadFailed> {
    let Some(key) = rule_key(target).filter(|_| minimum.is_none_or(|minimum| minimum.seconds > 0)) else {
        return Ok(Err(Refusal::InvalidAction));
    };
    let before: Option<MinRetention> = get(cx.stage, Table::Keeping, &key)?;
    let is_not_shorter = |before: MinRetention| minimum.is_some_and(|minimum| minimum.seconds >= before.seconds);
    let is_strict = minimum.is_some_and(|minimum| minimum.strict);
    if before.is_some_and(|before| before.strict && !(is_strict && is_not_shorter(before))) {
        return Ok(Err(Refusal::KeptByLaw));
    }
    Ok(Ok(!is_strict && before.is_none_or(is_not_shorter)))
}

fn put(cx: &mut Cx<'_, '_>, target: RetentionTarget, minimum: Option<MinRetention>) -> Checked {
    let key = rule_key(target).expect("validated earlier");
    cx.stage.put(Table::Keeping, &key, minimum.map(|minimum| encode(&minimum)));
    // Raise the revision, as for a hold. A shard that has seen the new revision refuses erasures based on the old
    // rules.
    let (revision, count) = holds_row(cx.stage)?;
    put_holds_row(cx.stage, revision + 1, count);
    Ok(Ok(()))
}

/// Requests an early erasure, unless the same request is already pending.
pub(super) fn request_early_erasure(
    cx: &mut Cx<'_, '_>,
    (case, ground): (&str, &str),
    room: RoomId,
    person: Option<PersonId>,
    what: &str,
) -> Checked {
    if !case.is_empty()
        && let Err(refusal) = check_open(cx.stage, case)?
    {
        return Ok(Err(refusal));
    }
    if let Err(refusal) = check_reason(ground) {
        return Ok(Err(refusal));
    }
    let id = ErasureId::derive(room, person, what);
    let before: Option<EarlyErasure> = get(cx.stage, Table::Keeping, &erasure_key(id))?;
    if before.is_some_and(|before| before.state == ScopeState::Pending) {
        return Ok(Ok(()));
    }
    if let Err(refusal) = approvals::submit(cx, ApprovalAction::EraseEarly(id))? {
        return Ok(Err(refusal));
    }
    let request = EarlyErasure {
        case: case.to_owned(),
        ground: ground.to_owned(),
        room,
        person,
        seqs: what.to_owned(),
        state: ScopeState::Pending,
        requested_by: cx.actor,
        requested_us: cx.time_us,
    };
    cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&request)));
    Ok(Ok(()))
}

/// Applies the approval or rejection of an early erasure.
pub(super) fn settle_erasure(cx: &mut Cx<'_, '_>, id: ErasureId, approve: bool) -> Checked {
    if let Some(request) = get::<EarlyErasure>(cx.stage, Table::Keeping, &erasure_key(id))? {
        let state = if approve { ScopeState::Granted } else { ScopeState::Ended };
        cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&EarlyErasure { state, ..request })));
    }
    Ok(Ok(()))
}

fn erasure_key(id: ErasureId) -> [u8; 17] {
    key(row_kind::EARLY_ERASURE, id.as_bytes())
}

/// Returns all minimum retention rules, starting with the rules for rooms.
pub fn min_retention_rules<R: Rows>(rows: &R) -> Result<Vec<(RetentionTarget, MinRetention)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &[row_kind::ROOM_MIN_RETENTION], &[row_kind::LEFT_GROUP], false, &mut |key, value| {
        found.extend(decode_min_retention(key, value));
        true
    })?;
    Ok(found)
}

pub fn decode_min_retention(key: &[u8], row: &[u8]) -> Option<(RetentionTarget, MinRetention)> {
    let id = *key.get(1..)?.first_chunk()?;
    let target = match key[0] {
        row_kind::ROOM_MIN_RETENTION => RetentionTarget::Room(RoomId::from_bytes(id)),
        row_kind::GROUP_MIN_RETENTION => RetentionTarget::Group(GroupId::from_bytes(id)),
        _ => return None,
    };
    Some((target, decode(row).ok()?))
}

/// Returns the minimum retention, if any, for messages that a user wrote in groups that they have left.
pub fn left_group<R: Rows>(rows: &R, person: PersonId) -> Result<Option<LeftGroup>, R::Error> {
    let row = rows.get(Table::Keeping, &key(row_kind::LEFT_GROUP, person.as_bytes()))?;
    Ok(row.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// Returns the time up to which the early erasure of this content is approved, in microseconds UTC, or 0 if it is not
/// approved.
pub fn early_erasure_cutoff_us<R: Rows>(
    rows: &R,
    room: RoomId,
    person: Option<PersonId>,
    what: &str,
) -> Result<i64, R::Error> {
    let row = rows.get(Table::Keeping, &erasure_key(ErasureId::derive(room, person, what)))?;
    let found: Option<EarlyErasure> = row.map(|row| expect_intact(decode(&row), Table::Keeping));
    Ok(found.filter(|found| found.state == ScopeState::Granted).map_or(0, |found| found.requested_us))
}
