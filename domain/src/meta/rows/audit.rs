//! Shared access to the compliance rows: holds, scopes, accepted notices and the index of audit events.

use super::audit_keys::{acceptance_key, expired_key, key, row_kind};
use super::clock::at_most_trusted;
use super::encoding::get;
use super::{audit_keys, users};
use crate::base::ids::{GroupId, HoldId, PersonId, RoomId, ScopeId};
use crate::base::kind::Kind;
use crate::meta::context::Cx;
use crate::meta::model::audit::{Acceptance, Hold, LeftGroup, MinRetention, Scope, ScopeState};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::model::extent::Extent;
use crate::model::field::Field;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the revision of the holds and the number of active holds. In a room shard, the revision is the one that the
/// shard enforces, and the number is unused.
pub(crate) fn holds_row(stage: &Stage<'_>) -> Result<(u64, u64), ReadFailed> {
    Ok(get(stage, Table::Keeping, &key(row_kind::HOLDS, &[0; 16]))?.unwrap_or_default())
}

pub(crate) fn put_holds_row(stage: &mut Stage<'_>, revision: u64, count: u64) {
    stage.put(Table::Keeping, &key(row_kind::HOLDS, &[0; 16]), Some(encode(&(revision, count))));
}

/// Increments the shard's count of erasures.
pub(crate) fn count_erasure(stage: &mut Stage<'_>) -> Result<(), ReadFailed> {
    let key = key(row_kind::ERASURES, &[0; 16]);
    let count: u64 = get(stage, Table::Keeping, &key)?.unwrap_or_default();
    stage.put(Table::Keeping, &key, Some(encode(&(count + 1))));
    Ok(())
}

/// Records that retention has nothing left to erase in a room up to `seq`, so that later scans skip that range.
pub(crate) fn put_expired(stage: &mut Stage<'_>, room: RoomId, seq: u64, with_labels: bool) {
    stage.put(Table::Keeping, &expired_key(room, with_labels), Some(encode(&seq)));
}

pub(in crate::meta) fn active_hold(stage: &Stage<'_>, id: HoldId) -> Result<Option<Hold>, ReadFailed> {
    Ok(get::<Hold>(stage, Table::Hold, id.as_bytes())?.filter(|hold| hold.lifted_us == 0))
}

/// Returns the active holds, including those in uncommitted changes.
fn active_holds(stage: &Stage<'_>) -> Result<Vec<(HoldId, Extent)>, ReadFailed> {
    let mut ids: Vec<HoldId> = stage.changed(Table::Hold).filter_map(|key| HoldId::from_slice(key).ok()).collect();
    stage.rows.scan(Table::Hold, &[], &keys::end_of(&[]), false, &mut |key, _| {
        ids.extend(HoldId::from_slice(key));
        true
    })?;
    let mut found = Vec::new();
    for id in ids {
        found.extend(active_hold(stage, id)?.map(|hold| (id, hold.extent)));
    }
    Ok(found)
}

/// Whether an active legal hold covers this user by name or group, or is not limited by user, room or word.
pub(in crate::meta) fn holds_person(stage: &Stage<'_>, person: PersonId) -> Result<bool, ReadFailed> {
    for (id, Extent { people, groups, rooms, words, .. }) in active_holds(stage)? {
        let is_general = people.is_empty() && groups.is_empty() && rooms.is_empty() && words.is_empty();
        if is_general || people.contains(&person) || (!groups.is_empty() && is_held_member(stage, id, person)?) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn held_member_key(hold: HoldId, person: PersonId) -> Vec<u8> {
    [&key(row_kind::HELD_MEMBER, hold.as_bytes())[..], person.as_bytes()].concat()
}

/// Whether a user has been in one of a hold's groups while the hold was in force.
pub(in crate::meta) fn is_held_member(stage: &Stage<'_>, hold: HoldId, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(stage.get(Table::Keeping, &held_member_key(hold, person))?.is_some())
}

/// Puts a group's member under a hold. This is never undone: otherwise the directory could lift a hold without
/// approval.
pub(in crate::meta) fn hold_member(stage: &mut Stage<'_>, hold: HoldId, person: PersonId) {
    stage.put(Table::Keeping, &held_member_key(hold, person), Some(encode(&true)));
}

/// Extends the holds on a group to its new members. The new revision invalidates erasures that were decided before.
pub(in crate::meta) fn hold_new_members(
    stage: &mut Stage<'_>,
    group: GroupId,
    people: &[PersonId],
) -> Result<(), ReadFailed> {
    let (revision, count) = holds_row(stage)?;
    if count == 0 {
        return Ok(());
    }
    for (hold, _) in active_holds(stage)?.into_iter().filter(|(_, extent)| extent.groups.contains(&group)) {
        for person in people {
            if !is_held_member(stage, hold, *person)? {
                hold_member(stage, hold, *person);
                put_holds_row(stage, revision + 1, count);
            }
        }
    }
    Ok(())
}

/// Returns the users whom a hold covers through its groups.
pub(in crate::meta) fn held_members<R: Rows>(rows: &R, hold: HoldId) -> Result<Vec<PersonId>, R::Error> {
    let (prefix, mut found) = (key(row_kind::HELD_MEMBER, hold.as_bytes()), Vec::new());
    rows.scan(Table::Keeping, &prefix, &keys::end_of(&prefix), false, &mut |pair, _| {
        found.extend(PersonId::from_slice(&pair[prefix.len()..]));
        true
    })?;
    Ok(found)
}

/// Returns the pending and active scopes of a user and their bots.
pub(in crate::meta) fn open_scopes(cx: &Cx<'_, '_>, principal: PersonId) -> Result<Vec<ScopeId>, ReadFailed> {
    let listed =
        get::<Vec<ScopeId>>(cx.stage, Table::Keeping, &audit_keys::key(row_kind::AUDITOR, principal.as_bytes()))?;
    let (now_us, mut open) = (at_most_trusted(cx.stage, cx.time_us)?, Vec::new());
    for id in listed.unwrap_or_default() {
        let scope = get::<Scope>(cx.stage, Table::Scope, id.as_bytes())?;
        let is_open = |scope: &Scope| scope.state != ScopeState::Ended && now_us < scope.ends_us;
        open.extend(scope.filter(is_open).map(|_| id));
    }
    Ok(open)
}

/// Whether a user or one of their bots has a pending or active scope.
pub(in crate::meta) fn is_auditor(cx: &Cx<'_, '_>, person: PersonId) -> Result<bool, ReadFailed> {
    Ok(!open_scopes(cx, users::principal(cx.stage, person)?)?.is_empty())
}

/// Records that a user left a group, so that the group's minimum retention still covers their earlier messages.
pub(in crate::meta) fn record_group_exit(
    cx: &mut Cx<'_, '_>,
    group: GroupId,
    person: PersonId,
) -> Result<(), ReadFailed> {
    let rule: Option<MinRetention> =
        get(cx.stage, Table::Keeping, &key(row_kind::GROUP_MIN_RETENTION, group.as_bytes()))?;
    if let Some(minimum) = rule {
        let key = key(row_kind::LEFT_GROUP, person.as_bytes());
        let before: Option<LeftGroup> = get(cx.stage, Table::Keeping, &key)?;
        let minimum = before.map_or(minimum, |before| before.minimum.strictest(minimum));
        cx.stage.put(Table::Keeping, &key, Some(encode(&LeftGroup { until_us: cx.time_us, minimum })));
    }
    Ok(())
}

pub fn scope<R: Rows>(rows: &R, id: ScopeId) -> Result<Option<Scope>, R::Error> {
    Ok(rows.get(Table::Scope, id.as_bytes())?.map(|row| expect_intact(decode(&row), Table::Scope)))
}

pub(in crate::meta) fn hold<R: Rows>(rows: &R, id: HoldId) -> Result<Option<Hold>, R::Error> {
    Ok(rows.get(Table::Hold, id.as_bytes())?.map(|row| expect_intact(decode(&row), Table::Hold)))
}

/// Returns the version of the newest notice that a user has accepted, or 0 if there is none.
pub(in crate::meta) fn accepted<R: Rows>(rows: &R, person: PersonId) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &acceptance_key(person))?;
    Ok(row.map_or(0, |row| expect_intact(decode::<Acceptance>(&row), Table::Keeping).version))
}

/// Indexes the current command's entry, which is the next in the audit log, as an audit event of this kind.
pub(in crate::meta) fn index_event(cx: &mut Cx<'_, '_>, kind: Kind) {
    let index = cx.stage.warm.head.size;
    let mut row = Vec::new();
    kind.number().put(&mut row);
    cx.stage.put(Table::Audited, &index.to_be_bytes(), Some(row));
}
