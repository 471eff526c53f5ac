//! Summarises the unread messages of a user who is away: counts and rooms, but no texts.

use super::{Unread, room_view, unread};
use crate::base::ids::{PersonId, RoomId};
use crate::limits::MAX_PAGE;
use crate::lookup::{events, mark, pages};
use crate::model::room::Notify;
use crate::store::merged::Local;
use crate::store::pages::PageKind;
use crate::store::rows::{Rows, Table};

/// The maximum number of a user's rooms that are scanned per shard.
const MAX_ROOMS: usize = 10_000;

/// A summary of a user's unread messages in one shard.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct UnreadSummary {
    /// When the user last read anything in this shard, in microseconds UTC. 0 if never, or only before feature level 2.
    pub read_us: i64,
    /// The time of the oldest unread entry in `rooms`, in microseconds UTC, or 0 if there is none.
    pub oldest_us: i64,
    /// The rooms with unread messages that the user wants to be notified of.
    pub rooms: Vec<UnreadRoom>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnreadRoom {
    pub room: RoomId,
    /// The room's name, which is empty for a DM.
    pub name: String,
    /// In a group DM: the other members.
    pub group: Option<Vec<PersonId>>,
    pub peer: Option<PersonId>,
    pub messages: u64,
    /// How many of the unread messages mention the user.
    pub mentions: u64,
}

/// Summarises a user's unread messages in this shard, according to their notification settings.
pub fn unread_summary<R: Rows>(rows: &R, person: PersonId) -> Result<UnreadSummary, R::Error> {
    let (mut found, mut after, mut scanned) = (UnreadSummary::default(), None, 0);
    while scanned < MAX_ROOMS {
        let page = super::ids_after(rows, Table::PersonRoom, person.as_bytes(), after.as_ref(), MAX_PAGE)?;
        after = page.items.last().copied();
        scanned += page.items.len();
        let rooms: Vec<_> = page.items.into_iter().map(RoomId::from_bytes).collect();
        for counts in unread(rows, person, &rooms)? {
            found.read_us = found.read_us.max(mark::read(rows, person, counts.room)?.time_us);
            found.add(rows, person, &counts)?;
        }
        if !page.more {
            break;
        }
    }
    Ok(found)
}

impl UnreadSummary {
    fn add<R: Rows>(&mut self, rows: &R, person: PersonId, counts: &Unread) -> Result<(), R::Error> {
        let (mentions, room) = (counts.mentions.len() as u64, counts.room);
        if counts.messages + mentions == 0 {
            return Ok(());
        }
        let (Ok(view), Some(member)) = (room_view(rows, person, room)?, super::member(rows, room, person)?) else {
            return Ok(());
        };
        let messages = match view.notify {
            Some(Notify::Nothing) => 0,
            Some(Notify::Mentions) => mentions,
            _ => counts.messages.max(mentions),
        };
        if messages == 0 {
            return Ok(());
        }
        let (mut since_us, first) = (0, member.since.max(counts.read + 1));
        let page = pages::next(rows, PageKind::Room(room), first)?;
        events::visit(&Local(rows), room, (first, page.map_or(u64::MAX, |page| page.first)), false, &mut |_, row| {
            since_us = row.time_us;
            false
        })?;
        if let (0, Some(page)) = (since_us, page) {
            since_us = page.first_us;
        }
        if self.oldest_us == 0 || (since_us != 0 && since_us < self.oldest_us) {
            self.oldest_us = since_us;
        }
        self.rooms.push(UnreadRoom { room, name: view.name, group: view.group, peer: view.peer, messages, mentions });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, ROOM, World};

    #[test]
    fn summary_lists_unmuted_unread_rooms_and_last_read_time() {
        let mut world = World::with_bob(Role::Member);
        world.say(ANN, "one").unwrap();
        assert_eq!(world.run_at(2, BOB, Action::MarkRead { room: ROOM, seq: 3 }, &Content::default()), Ok(3));
        let Ok(none) = unread_summary(&world.rows, BOB);
        assert!(none.rooms.is_empty() && none.oldest_us == 0 && none.read_us > 0, "{none:?}");
        world.say(ANN, "two").unwrap();
        world.say(ANN, "three").unwrap();
        let Ok(some) = unread_summary(&world.rows, BOB);
        let room =
            UnreadRoom { room: ROOM, name: "room".to_owned(), group: None, peer: None, messages: 2, mentions: 0 };
        assert_eq!((some.read_us, some.rooms), (none.read_us, vec![room]));
        assert_eq!(some.oldest_us, world.entry(BOB, 4).time_us);
        let mute = Action::SetNotify { room: ROOM, notify: Some(Notify::Nothing) };
        assert!(world.run_at(2, BOB, mute, &Content::default()).is_ok());
        let Ok(muted) = unread_summary(&world.rows, BOB);
        assert!(muted.rooms.is_empty(), "{muted:?}");
    }
}
