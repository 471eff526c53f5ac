//! Finds the messages of a profile history whose values other users still see. Retention keeps those.

use std::collections::BTreeMap;

use super::labels::profile_owner;
use crate::base::ids::{RoomId, ShardId};
use crate::base::kind::Kind;
use crate::dedup::DedupRow;
use crate::lookup::{events, leaf::at_time, record::record_size};
use crate::meta::compliance::profile_erasure::{ProfileEntry, is_profile_kind};
use crate::meta::identity::social::history_request;
use crate::model::content::Content;
use crate::proposal::outcome::Outcome;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The published changes in a profile history.
pub struct ProfileChanges<'a, R> {
    meta: &'a R,
    /// The time of each change's entry in `meta`, by the time of its message. Times are unique within an audit log.
    times: BTreeMap<i64, i64>,
}

impl<'a, R: Rows> ProfileChanges<'a, R> {
    /// Reads the changes above the seq `after`. A room that is not a profile history has none.
    pub fn load(rows: &R, meta: &'a R, room: RoomId, after: u64) -> Result<Self, R::Error> {
        let (mut requests, mut times) = (BTreeMap::new(), BTreeMap::new());
        let Some(author) = profile_owner(rows, room)? else { return Ok(Self { meta, times }) };
        meta.scan(Table::Dedup, author.as_bytes(), &keys::end_of(author.as_bytes()), false, &mut |key, row| {
            let row = expect_intact(DedupRow::decode(&row.to_vec().into()), Table::Dedup);
            if let Outcome::Committed { time_us, .. } = row.outcome
                && Kind::from_number(row.action).is_some_and(is_profile_kind)
            {
                requests.insert(history_request(keys::last_request(key), &Content::default()), time_us);
            }
            true
        })?;
        events::visit(rows, room, (after + 1, u64::MAX), false, &mut |_, row| {
            times.extend(requests.get(&row.request).map(|published_us| (row.time_us, *published_us)));
            true
        })?;
        Ok(Self { meta, times })
    }

    /// Whether other users still see a value from the message that was written at `time_us`.
    pub fn is_in_use(&self, time_us: i64, now_us: i64) -> Result<bool, R::Error> {
        let Some(published_us) = self.times.get(&time_us) else { return Ok(false) };
        let leaf = at_time(self.meta, ShardId::META, record_size(self.meta)?, *published_us)?;
        let entry = leaf.and_then(|leaf| ProfileEntry::of(&leaf.header, &leaf.body));
        entry.map_or(Ok(false), |entry| entry.is_in_use(self.meta, now_us))
    }
}
