//! The keys of [`Table::TimeIndex`], which finds the rooms that hold a user's newest list items.
//!
//! A key is the number of the source table, a user, a time and a room. Items for all members of a room are stored once,
//! under the system user. The index only selects rooms: readers get the items and the permissions from other tables.

use crate::base::ids::{PersonId, RoomId};
use crate::store::rows::{Rows, Table};

/// The key of the row that tracks the build of the index. Without that row, the index is not maintained. Its value is
/// the table number and key at which the build continues, or empty once the index is complete.
pub(crate) const PROGRESS: &[u8] = &[0];

/// A position in a list: a time in microseconds UTC, and a room.
pub(crate) type Position = (i64, RoomId);

pub(crate) fn prefix(source: Table, user: PersonId) -> Vec<u8> {
    [&[source as u8][..], user.as_bytes()].concat()
}

pub(crate) fn key(source: Table, user: PersonId, (time_us, room): Position) -> [u8; 41] {
    let mut key = [source as u8; 41];
    key[1..17].copy_from_slice(user.as_bytes());
    key[17..25].copy_from_slice(&time_us.max(0).to_be_bytes());
    key[25..].copy_from_slice(room.as_bytes());
    key
}

pub(crate) fn position(key: &[u8]) -> Option<Position> {
    let (rest, room) = key.split_last_chunk()?;
    Some((i64::from_be_bytes(*rest.last_chunk()?), RoomId::from_bytes(*room)))
}

/// Whether the time index covers all of the shard's data.
pub fn is_time_index_complete<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(rows.get(Table::TimeIndex, PROGRESS)?.is_some_and(|progress| progress.is_empty()))
}
