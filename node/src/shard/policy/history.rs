//! Decides whether the policy lets a user who joins a room read its earlier messages.

use std::collections::BTreeMap;

use hansard_domain::meta::compliance::policy::{Policy, Zone};
use hansard_domain::read::branches::governed_as;
use hansard_domain::{PersonId, RoomId, read};
use hansard_storage::{ShardRows, StoreError};

use super::rules::Rules;

/// Whether a user who joins a public room now may read its history. They may if the policy would have let them read all
/// of it when it was written, or if they only lack contacts and their approval for the room includes its history.
pub(in crate::shard) fn may_read_history(
    rules: &Rules,
    rows: &ShardRows,
    (policy, term, room): (&Policy, u64, RoomId),
    person: PersonId,
    now_us: i64,
) -> Result<bool, StoreError> {
    let (own, scope) = (rules.segments_of(&[person])?[0], (policy, governed_as(rows, room)?));
    if own.has(Zone::Outside) && !rules.is_approved_for_history(scope.1, person, now_us)? {
        return Ok(false);
    }
    let mut moved = BTreeMap::new();
    let is_readable = rules.rosters.with(rows, (term, room), |roster| {
        for members in [&mut roster.current, &mut roster.former] {
            if !members.is_readable_by(rules, scope, person, now_us)? {
                return Ok(false);
            }
            moved.extend(members.formerly_barred(rules, scope, person, now_us)?);
        }
        Ok(true)
    })?;
    Ok(is_readable && !read::members::was_any_present(rows, room, &moved)?)
}

/// Like [`may_read_history`], for a private room, which must also share its history. A user from whom the policy
/// withholds any files may not read it, because their presence would have kept those files out.
pub(super) fn may_read_shared_history(
    rules: &Rules,
    rows: &ShardRows,
    (policy, term, room): (&Policy, u64, RoomId),
    person: PersonId,
    now_us: i64,
) -> Result<bool, StoreError> {
    let is_shared = read::room_state(rows, room)?.is_some_and(|state| state.settings.shared_from.is_some());
    Ok(is_shared
        && !has_file_restrictions(rules, policy, person)?
        && may_read_history(rules, rows, (policy, term, room), person, now_us)?)
}

/// Whether the policy withholds any files from a user.
pub(super) fn has_file_restrictions(rules: &Rules, policy: &Policy, person: PersonId) -> Result<bool, StoreError> {
    let own = rules.segments_of(&[person])?[0];
    Ok(policy.spec().files.iter().any(|rule| rule.to.intersects(own)))
}
