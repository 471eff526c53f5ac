//! Reads for search: which rooms a user may read, and messages as that user sees them now.

use super::current;
use crate::base::ids::{PersonId, RoomId};
use crate::lookup::listing::Listing;
use crate::model::entry::Entry;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::rows::{Rows, Table};

/// A room, and the parts of it that a user may read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoomSight {
    pub room: RoomId,
    pub sight: VisibleRanges,
}

/// Returns the parts of rooms in this shard that a user may read. With `wanted`, covers those rooms, even if the user
/// has left or hidden them. Otherwise covers up to `limit` rooms above `after` from the user's room list.
pub fn sights<R: Rows>(
    rows: &R,
    person: PersonId,
    wanted: Option<&[RoomId]>,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<RoomSight>, R::Error> {
    let ids = match wanted {
        Some(wanted) => Listing { items: wanted.to_vec(), more: false },
        None => {
            let after = after.as_ref().map(RoomId::as_bytes);
            let listed = super::ids_after(rows, Table::PersonRoom, person.as_bytes(), after, limit)?;
            Listing { items: listed.items.into_iter().map(RoomId::from_bytes).collect(), more: listed.more }
        }
    };
    let mut items = Vec::with_capacity(ids.items.len());
    for room in ids.items {
        let member = super::member(rows, room, person)?;
        items.extend(member.map(|member| RoomSight { room, sight: VisibleRanges::from(&member) }));
    }
    Ok(Listing { items, more: ids.more })
}

/// Returns the `wanted` messages that a user may see, with their latest edits applied.
pub fn messages<R: Rows>(
    rows: &R,
    person: PersonId,
    wanted: &[(RoomId, u64)],
) -> Result<Vec<(RoomId, Entry)>, R::Error> {
    let mut shown = Vec::with_capacity(wanted.len());
    for (room, seq) in wanted {
        let Some(member) = super::member(rows, *room, person)? else { continue };
        let entry = current::message(rows, *room, &VisibleRanges::from(&member), *seq)?;
        shown.extend(entry.filter(|entry| !entry.content.is_empty()).map(|entry| (*room, entry)));
    }
    Ok(shown)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn seen(world: &World, person: PersonId) -> Vec<(u64, u64, String)> {
        let wanted: Vec<_> = (1..=9).map(|seq| (ROOM, seq)).collect();
        let Ok(found) = messages(&world.rows, person, &wanted);
        let text = |entry: &Entry| Content::decode(&entry.content).unwrap().text.unwrap_or_default();
        found.iter().map(|(_, entry)| (entry.seq, entry.changed_by, text(entry))).collect()
    }

    // Promise search-is-safe.
    #[test]
    fn search_reads_only_visible_messages_with_edits_applied() {
        let mut world = World::with_room(Visibility::Private);
        assert_eq!((world.say(ANN, "before"), world.say(ANN, "gone")), (Ok(2), Ok(3)));
        let invite = Action::Invite { room: ROOM, person: BOB, role: Role::Member };
        assert_eq!((world.act(ANN, invite), world.say(ANN, "one")), (Ok(4), Ok(5)));
        let edit = Action::EditMessage { room: ROOM, target: 5 };
        assert_eq!(world.run(ANN, edit, &Content::text("uno")), Ok(6));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(7));
        let text = |seq, by, text: &str| (seq, by, text.to_owned());
        assert_eq!(seen(&world, ANN), [text(2, 0, "before"), text(5, 6, "uno")]);
        assert_eq!(seen(&world, BOB), [text(5, 6, "uno")]);
        assert_eq!(seen(&world, CID), []);

        let rooms = |person, wanted: Option<&[RoomId]>| {
            let Ok(listed) = sights(&world.rows, person, wanted, None, 10);
            listed.items.iter().map(|of| (of.room, of.sight.intervals()[0].from)).collect::<Vec<_>>()
        };
        assert_eq!((rooms(ANN, None), rooms(BOB, None)), (vec![(ROOM, 1)], vec![(ROOM, 4)]));
        assert_eq!((rooms(BOB, Some(&[ROOM])), rooms(CID, Some(&[ROOM]))), (vec![(ROOM, 4)], vec![]));
    }
}
