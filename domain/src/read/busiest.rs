//! Finds the users and the rooms with the most entries since a given time. Returns only counts, for operators who are
//! tracing a flood.

use std::collections::HashMap;
use std::hash::Hash;

use super::last_us;
use crate::base::ids::{PersonId, RoomId, ShardId};
use crate::crypto::envelope::Body;
use crate::limits::MAX_PAGE_BYTES;
use crate::lookup::leaf::first_since;
use crate::lookup::record::{record, record_size};
use crate::model::room::Visibility;
use crate::store::rows::Rows;

/// The maximum number of entries to read: about one second of a flood, or a day on most shards.
const MAX_SAMPLED_ENTRIES: u64 = if cfg!(test) { 1_024 } else { 16_384 };
/// The number of consecutive entries in each sample.
const SAMPLE_LEN: u64 = 128;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Written {
    pub messages: u64,
    /// The number of other room entries, such as edits and reactions.
    pub others: u64,
    /// The total size of the entries' contents.
    pub bytes: u64,
}

impl Written {
    pub const fn entries(&self) -> u64 {
        self.messages + self.others
    }

    fn add(&mut self, other: &Self) {
        self.messages += other.messages;
        self.others += other.others;
        self.bytes += other.bytes;
    }

    /// Extrapolates from a sample of `seen` entries to `all` entries.
    fn scaled(&self, all: u64, seen: u64) -> Self {
        let scaled = |number: u64| {
            u64::try_from(u128::from(number) * u128::from(all) / u128::from(seen.max(1))).unwrap_or(u64::MAX)
        };
        Self { messages: scaled(self.messages), others: scaled(self.others), bytes: scaled(self.bytes) }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Busiest<K> {
    /// The users or rooms and their counts, most active first.
    pub ranked: Vec<(K, Written)>,
    /// Whether the counts are extrapolated from evenly spread samples, because there were too many entries.
    pub is_estimate: bool,
}

/// Returns the `limit` users with the most room entries in a shard's audit log since `since_us`.
pub fn busiest<R: Rows>(rows: &R, shard: ShardId, since_us: i64, limit: usize) -> Result<Busiest<PersonId>, R::Error> {
    let (people, is_estimate) = count(rows, shard, since_us, |person, _| person)?;
    Ok(Busiest { ranked: rank(people, limit), is_estimate })
}

/// Returns the `limit` rooms in which users have written the most since `since_us`. All DMs count as the one room
/// `None`, because a DM's id is derived from its two users, and so reveals them.
pub fn busiest_rooms<R: Rows>(
    rows: &R,
    shard: ShardId,
    since_us: i64,
    limit: usize,
) -> Result<Busiest<Option<RoomId>>, R::Error> {
    let (counted, is_estimate) = count(rows, shard, since_us, |_, room| room)?;
    let mut rooms: HashMap<_, Written> = HashMap::new();
    for (id, written) in counted {
        // A refusal can name a room that does not exist.
        if let Some(room) = super::room(rows, id)? {
            rooms.entry((room.visibility != Visibility::Direct).then_some(id)).or_default().add(&written);
        }
    }
    Ok(Busiest { ranked: rank(rooms, limit), is_estimate })
}

fn rank<K: Copy + Ord>(counts: HashMap<K, Written>, limit: usize) -> Vec<(K, Written)> {
    let mut ranked = Vec::from_iter(counts);
    ranked.sort_unstable_by_key(|(key, written)| (u64::MAX - written.entries(), *key));
    ranked.truncate(limit);
    ranked
}

/// Counts users' room entries by `key`. Also returns whether the counts are estimates.
fn count<R: Rows, K: Eq + Hash>(
    rows: &R,
    shard: ShardId,
    since_us: i64,
    key: impl Fn(PersonId, RoomId) -> K,
) -> Result<(HashMap<K, Written>, bool), R::Error> {
    let size = record_size(rows)?;
    let first = match last_us(rows)? < since_us {
        true => size,
        false => first_since(rows, shard, size, since_us)?,
    };
    let (all, is_estimate) = (size - first, size - first > MAX_SAMPLED_ENTRIES);
    let stride = all / (MAX_SAMPLED_ENTRIES / SAMPLE_LEN);
    let (mut counts, mut seen, mut at): (HashMap<K, Written>, _, _) = (HashMap::new(), 0, first);
    while at < size {
        let entries = record(rows, shard, at, SAMPLE_LEN as usize, MAX_PAGE_BYTES)?;
        let read = entries.len() as u64;
        seen += read;
        for entry in entries {
            let header = &entry.header;
            let Some(room) = header.room.filter(|_| header.actor != PersonId::SYSTEM) else { continue };
            let written = counts.entry(key(header.actor, room)).or_default();
            match header.kind.is_message() {
                true => written.messages += 1,
                false => written.others += 1,
            }
            if let Body::Kept { content, .. } = &entry.body {
                written.bytes += content.bytes.len() as u64;
            }
        }
        at += if is_estimate { stride } else { read.max(1) };
    }
    Ok((counts.into_iter().map(|(key, written)| (key, written.scaled(all, seen))).collect(), is_estimate))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    fn found(world: &World, since_us: i64, limit: usize) -> Busiest<PersonId> {
        let Ok(found) = busiest(&world.rows, SHARD, since_us, limit);
        found
    }

    #[test]
    fn users_are_ranked_by_entries_since_the_given_time() {
        let mut world = World::with_bob(Role::Member);
        for _ in 0..5 {
            world.say(ANN, "before").unwrap();
        }
        let since_us = world.shard.last_us() + 1;
        assert_eq!(found(&world, since_us, 10), Busiest::default(), "no messages since then");
        for _ in 0..3 {
            world.say(BOB, "hello").unwrap();
        }
        let seq = world.say(ANN, "hello").unwrap();
        let edit = Action::EditMessage { room: ROOM, target: seq };
        world.run(ANN, edit, &Content::text("hello again")).unwrap();
        let result = found(&world, since_us, 10);
        let numbers: Vec<_> = result.ranked.iter().map(|(author, it)| (*author, it.messages, it.others)).collect();
        assert_eq!((numbers, result.is_estimate), (vec![(BOB, 3, 0), (ANN, 1, 1)], false));
        assert!(result.ranked.iter().all(|(_, written)| written.bytes > 0));
        assert_eq!(found(&world, since_us, 1).ranked, result.ranked[..1]);
        assert_eq!(found(&world, 0, 1).ranked[0].0, ANN);
    }

    // Promise throttle-stops-spam.
    #[test]
    fn counts_of_a_flood_are_estimated_from_samples() {
        let mut world = World::with_bob(Role::Member);
        let send = Action::SendMessage { room: ROOM };
        let (batches, each) = (4, 1_000);
        for batch in 0..batches {
            // Every fourth message is Ann's.
            let author = |number: u64| if number.is_multiple_of(4) { ANN } else { BOB };
            let one =
                |number: u64| command(1_000_000 + batch * each + number, author(number), send, &Content::text("flood"));
            world.apply((0..each).map(one).collect());
        }
        let result = found(&world, 0, 10);
        assert!(result.is_estimate);
        let [(BOB, bob), (ANN, ann)] = result.ranked[..] else { panic!("{result:?}") };
        let is_close = |number: u64, wanted: u64| number.abs_diff(wanted) < wanted / 50;
        let all = batches * each;
        assert!(is_close(bob.messages, all / 4 * 3) && is_close(ann.messages, all / 4), "{result:?}");
    }
}
