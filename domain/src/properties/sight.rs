//! Checks that a user sees the same entries of a room, whichever read path they use.

use std::collections::{BTreeMap, HashMap};

use proptest::prelude::*;

use super::{PEOPLE, ROOMS, any_commands, quarter_of_cases, some_room, someone};
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::model::entry::{Entry, Gap};
use crate::model::visible_ranges::VisibleRanges;
use crate::proposal::batch::Batch;
use crate::read::{
    HistoryRequest, Page, RoomFilter, feed, history, list_rooms, members, membership, room_view, unread,
};
use crate::shard::Shard;
use crate::store::rows::MemRows;
use crate::testkit::SHARD;

/// The entry that a user received for each seq, or `None` for a gap.
type Received = BTreeMap<u64, Option<Entry>>;

/// Merges a page into the received entries. Earlier values win, as a client keeps what it has shown.
fn merge_page(received: &mut Received, page: Page) {
    let gaps = page.gaps.into_iter().flat_map(|Gap { from, to, .. }| from..=to).map(|seq| (seq, None));
    let entries = page.entries.into_iter().map(|entry| (entry.seq, Some(entry)));
    for (seq, entry) in gaps.chain(entries) {
        received.entry(seq).or_insert(entry);
    }
}

fn page(rows: &MemRows, person: PersonId, room: RoomId, after: u64) -> Option<Page> {
    let request = HistoryRequest { after, before: 0, limit: 1_000, limit_bytes: 1 << 20, from_now: false };
    let Ok(page) = history(rows, person, room, &request);
    page.ok()
}

/// Returns the seq and kind of each received entry. Contents are not compared, since they may have been hidden after
/// live delivery.
fn shown(received: &Received) -> Vec<(u64, Kind)> {
    received.iter().filter_map(|(seq, entry)| Some((*seq, entry.as_ref()?.kind))).collect()
}

/// A user who follows a room as routers do: first a page of history, then live events.
#[derive(Default)]
struct Follower {
    received: Received,
    /// The entries that the user may see, or `None` while the follow is not live.
    sight: Option<VisibleRanges>,
}

impl Follower {
    fn begin(&mut self, rows: &MemRows, person: PersonId, room: RoomId) {
        let after = self.received.keys().last().copied().unwrap_or(0);
        let Some(page) = page(rows, person, room, after) else { return };
        self.sight = (!page.ended).then(|| page.sight.clone());
        merge_page(&mut self.received, page);
    }

    fn receive(&mut self, person: PersonId, entry: &Entry) {
        let Some(sight) = &self.sight else { return };
        let ends = (entry.kind == Kind::Left && entry.actor == person)
            || (entry.kind == Kind::Removed && entry.person == Some(person));
        self.received.entry(entry.seq).or_insert_with(|| sight.show(entry.clone()).ok());
        if ends {
            self.sight = None;
        }
    }
}

fn check(rows: &MemRows, person: PersonId, id: RoomId, follower: &Follower) -> Result<(), TestCaseError> {
    let Some(full_page) = page(rows, person, id, 0) else {
        prop_assert!(follower.received.is_empty(), "a user without access receives no events");
        return Ok(());
    };
    let head = full_page.head;
    for entry in &full_page.entries {
        prop_assert!(entry.seq <= head && entry.changed_by <= head, "no entry reveals later activity: {:?}", entry);
    }
    let Ok(Some(member)) = membership(rows, id, person) else { panic!("only current or former members get a page") };
    let Ok(stored) = feed(rows, id, 0, 1_000, 1 << 20);
    let sight = VisibleRanges::from(&member);
    let replayed: Vec<Entry> = stored.into_iter().filter_map(|entry| sight.show(entry).ok()).collect();
    prop_assert_eq!(&replayed, &full_page.entries, "a replay matches the page");
    let mut paged = Received::new();
    merge_page(&mut paged, full_page);
    prop_assert_eq!(shown(&follower.received), shown(&paged), "live events match the page");

    let Ok(view) = room_view(rows, person, id);
    let Ok(listed) = members(rows, person, id, None, 1_000);
    let Ok(counts) = unread(rows, person, &[id]);
    let Ok(joined) = list_rooms(rows, person, RoomFilter::Joined, None, 1_000);
    let (present, shown) = (member.is_current(), member.is_current() && !member.hidden);
    prop_assert_eq!((listed.is_ok(), counts.len()), (present, usize::from(shown)));
    prop_assert_eq!(joined.items.iter().any(|view| view.room == id), shown);
    let Ok(invited) = list_rooms(rows, person, RoomFilter::Invited, None, 1_000);
    prop_assert_eq!(invited.items.iter().any(|view| view.room == id), !present && member.invited.is_some());
    if shown {
        prop_assert_eq!((view.as_ref().map(|view| view.head), counts[0].head), (Ok(head), head));
    }
    if member.removed {
        let visible = view.map_or((head, 0), |view| (view.head, view.members));
        prop_assert_eq!(visible, (head, 0), "a removed member sees no later activity");
    }
    Ok(())
}

proptest! {
    #![proptest_config(quarter_of_cases())]

    // Promise members-only.
    #[test]
    fn all_read_paths_show_a_user_the_same_entries(commands in any_commands(), size in 1usize..20) {
        let mut rows = MemRows::default();
        let Ok(mut shard) = Shard::load(SHARD, &rows);
        let mut followers: HashMap<(PersonId, RoomId), Follower> = HashMap::new();
        for batch in commands.chunks(size) {
            let batch = Batch { commands: batch.to_vec() };
            let Ok(applied) = shard.apply(&rows, &[&batch]);
            rows.commit(&applied.changes);
            for event in applied.updates.events(&[batch]) {
                for person in (0..PEOPLE).map(someone) {
                    followers.entry((person, event.room)).or_default().receive(person, &event.entry);
                }
            }
            for ((person, room), follower) in &mut followers {
                if follower.sight.is_none() {
                    follower.begin(&rows, *person, *room);
                }
            }
        }
        for id in (0..ROOMS).map(some_room) {
            for person in (0..PEOPLE).map(someone) {
                if let Some(follower) = followers.get(&(person, id)) {
                    check(&rows, person, id, follower)?;
                }
            }
        }
    }
}
