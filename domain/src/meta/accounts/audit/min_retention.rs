//! Minimum retention for the content of a room, or for the messages of a group's members. An earlier erasure needs a
//! second user's approval or, where the law demands it, is refused until the time has passed. There is no global
//! minimum, since most laws do not allow making all content unerasable.

use super::RetentionTarget;
use super::cases::{check_open, get};
use super::keeping::{holds_row, key, put_holds_row, reasoned, what};
use super::rows::{ScopeState, decode, encode};
use crate::base::ids::{ErasureId, GroupId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader};
use crate::meta::accounts::{Checked, Cx, Deed, acts};
use crate::model::field::{Field, coded};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    /// A minimum retention period.
    struct LeastTime {
        seconds: u64,
        /// If set, the content cannot be erased early, and the rule cannot be relaxed or removed.
        strict: bool,
    }

    /// The minimum retention that still applies to messages that a user wrote before leaving a group.
    struct LeftGroup {
        /// When the user left the group, in microseconds UTC.
        until_us: i64,
        least: LeastTime,
    }

    /// A request to erase content before its minimum retention ends.
    struct EarlyErasure {
        /// The case number, or empty if there is no case.
        case: String,
        /// The legal basis for the erasure.
        ground: String,
        room: RoomId,
        /// The author, if the erasure is limited to one user.
        person: Option<PersonId>,
        /// The selected seqs, as text.
        what: String,
        state: ScopeState,
        asked_by: PersonId,
        /// When the erasure was requested, in microseconds UTC. Later messages are not covered.
        asked_us: i64,
    }
}

impl Copy for LeastTime {}

impl LeastTime {
    /// Returns the weakest rule that satisfies both rules.
    fn and(self, other: Self) -> Self {
        Self { seconds: self.seconds.max(other.seconds), strict: self.strict || other.strict }
    }
}

fn least_key(of: RetentionTarget) -> Option<[u8; 17]> {
    match of {
        RetentionTarget::Everything => None,
        RetentionTarget::Room(room) => Some(key(what::LEAST_OF_ROOM, room.as_bytes())),
        RetentionTarget::Group(group) => Some(key(what::LEAST_OF_GROUP, group.as_bytes())),
    }
}

/// Sets a rule immediately if it is not strict and does not shorten the period. Otherwise creates an approval request.
pub(super) fn set(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    match judge(cx, of, least)? {
        Ok(true) => put(cx, of, least),
        Ok(false) => acts::enter(cx, Deed::SetLeast { of, least }),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// Applies an approved rule. Validates it again, because the current rule may have changed since the request.
pub(super) fn settle_rule(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    match judge(cx, of, least)? {
        Ok(_) => put(cx, of, least),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// Validates a new rule, and returns whether it can be set without approval.
fn judge(cx: &Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Result<Result<bool, Refusal>, ReadFailed> {
    let Some(key) = least_key(of).filter(|_| least.is_none_or(|least| least.seconds > 0)) else {
        return Ok(Err(Refusal::InvalidAction));
    };
    let before: Option<LeastTime> = get(cx.stage, Table::Keeping, &key)?;
    let kept = |before: LeastTime| least.is_some_and(|least| least.seconds >= before.seconds);
    let is_strict = least.is_some_and(|least| least.strict);
    if before.is_some_and(|before| before.strict && !(is_strict && kept(before))) {
        return Ok(Err(Refusal::KeptByLaw));
    }
    Ok(Ok(!is_strict && before.is_none_or(kept)))
}

fn put(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    let key = least_key(of).expect("validated earlier");
    cx.stage.put(Table::Keeping, &key, least.map(|least| encode(&least)));
    // Raise the revision, as for a hold. A shard that has seen the new revision refuses erasures based on the old
    // rules.
    let (revision, count) = holds_row(cx.stage)?;
    put_holds_row(cx.stage, revision + 1, count);
    Ok(Ok(()))
}

/// Records that a user left a group, so that the group's minimum retention still covers their earlier messages.
pub(in crate::meta::accounts) fn left(cx: &mut Cx<'_, '_>, group: GroupId, person: PersonId) -> Result<(), ReadFailed> {
    let rule: Option<LeastTime> = get(cx.stage, Table::Keeping, &key(what::LEAST_OF_GROUP, group.as_bytes()))?;
    if let Some(least) = rule {
        let key = key(what::LEFT_GROUP, person.as_bytes());
        let before: Option<LeftGroup> = get(cx.stage, Table::Keeping, &key)?;
        let least = before.map_or(least, |before| before.least.and(least));
        cx.stage.put(Table::Keeping, &key, Some(encode(&LeftGroup { until_us: cx.time_us, least })));
    }
    Ok(())
}

/// Requests an early erasure, unless the same request is already pending.
pub(super) fn ask(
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
    if let Err(refusal) = reasoned(ground) {
        return Ok(Err(refusal));
    }
    let id = ErasureId::derive(room, person, what);
    let before: Option<EarlyErasure> = get(cx.stage, Table::Keeping, &erasure_key(id))?;
    if before.is_some_and(|before| before.state == ScopeState::Asked) {
        return Ok(Ok(()));
    }
    if let Err(refusal) = acts::enter(cx, Deed::EraseEarly(id))? {
        return Ok(Err(refusal));
    }
    let asked = EarlyErasure {
        case: case.to_owned(),
        ground: ground.to_owned(),
        room,
        person,
        what: what.to_owned(),
        state: ScopeState::Asked,
        asked_by: cx.actor,
        asked_us: cx.time_us,
    };
    cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&asked)));
    Ok(Ok(()))
}

/// Applies the approval or rejection of an early erasure.
pub(super) fn settle_erasure(cx: &mut Cx<'_, '_>, id: ErasureId, yes: bool) -> Checked {
    if let Some(asked) = get::<EarlyErasure>(cx.stage, Table::Keeping, &erasure_key(id))? {
        let state = if yes { ScopeState::Given } else { ScopeState::Ended };
        cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&EarlyErasure { state, ..asked })));
    }
    Ok(Ok(()))
}

fn erasure_key(id: ErasureId) -> [u8; 17] {
    key(what::EARLY_ERASURE, id.as_bytes())
}

/// Returns all minimum retention rules, starting with the rules for rooms.
pub fn least_times<R: Rows>(rows: &R) -> Result<Vec<(RetentionTarget, LeastTime)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &[what::LEAST_OF_ROOM], &[what::LEFT_GROUP], false, &mut |key, value| {
        found.extend(read_least(key, value));
        true
    })?;
    Ok(found)
}

/// Decodes a minimum retention rule from its key and row.
pub fn read_least(key: &[u8], row: &[u8]) -> Option<(RetentionTarget, LeastTime)> {
    let id = *key.get(1..)?.first_chunk()?;
    let of = match key[0] {
        what::LEAST_OF_ROOM => RetentionTarget::Room(RoomId::from_bytes(id)),
        what::LEAST_OF_GROUP => RetentionTarget::Group(GroupId::from_bytes(id)),
        _ => return None,
    };
    Some((of, decode(row).ok()?))
}

/// Returns the minimum retention, if any, for messages that a user wrote in groups that they have left.
pub fn left_group<R: Rows>(rows: &R, person: PersonId) -> Result<Option<LeftGroup>, R::Error> {
    let row = rows.get(Table::Keeping, &key(what::LEFT_GROUP, person.as_bytes()))?;
    Ok(row.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// Returns the time up to which the early erasure of this content is approved, in microseconds UTC, or 0 if it is not
/// approved.
pub fn erased_early<R: Rows>(rows: &R, room: RoomId, person: Option<PersonId>, what: &str) -> Result<i64, R::Error> {
    let row = rows.get(Table::Keeping, &erasure_key(ErasureId::derive(room, person, what)))?;
    let found: Option<EarlyErasure> = row.map(|row| expect_intact(decode(&row), Table::Keeping));
    Ok(found.filter(|found| found.state == ScopeState::Given).map_or(0, |found| found.asked_us))
}
