//! Finds the members of a room whom the policy excludes.

use hansard_domain::meta::compliance::policy::{Policy, Segments};
use hansard_domain::{PersonId, RoomId, read};
use hansard_policy::rules::{RoomMember, members_to_evict};
use hansard_storage::{ShardRows, StoreError};

/// Returns the members that must leave a room under `policy`; in a DM, both or neither. `segments_of` returns users'
/// segments, and `may_communicate` checks a pair of users.
pub(crate) fn excluded_members(
    rows: &ShardRows,
    policy: &Policy,
    room: RoomId,
    segments_of: impl FnOnce(&[PersonId]) -> Result<Vec<Segments>, StoreError>,
    mut may_communicate: impl FnMut([PersonId; 2]) -> Result<bool, StoreError>,
) -> Result<Vec<PersonId>, StoreError> {
    let Some(state) = read::room_state(rows, room)?.filter(|state| state.open && !state.closed) else {
        return Ok(Vec::new());
    };
    let members = read::current_members(rows, room)?;
    let people: Vec<PersonId> = members.iter().map(|member| member.person).collect();
    if let Some(pair) = state.pair {
        return Ok(if people.is_empty() || may_communicate(pair)? { Vec::new() } else { people });
    }
    if people.len() < 2 || policy.is_common(state.origin.map_or(room, |origin| origin.room)) {
        return Ok(Vec::new());
    }
    let present = members.iter().zip(segments_of(&people)?);
    let present = present.map(|(member, segments)| RoomMember {
        person: member.person,
        role: member.role,
        since: member.since,
        segments,
    });
    members_to_evict(policy, present.collect(), may_communicate)
}
