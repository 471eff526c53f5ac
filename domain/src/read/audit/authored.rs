//! Lists what one user wrote in a period, as far as an auditor's scopes cover it.

use super::head::head_at;
use super::{MAX_VISITED_ROWS, ScopedReader, views};
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::ids_after;
use crate::lookup::{entry_index, events};
use crate::meta::compliance::audit::ResolvedExtent;
use crate::read::imported;
use crate::store::rows::{Rows, Table};

/// How many visited rows a room counts as, for its lookups.
const ROWS_PER_ROOM: usize = 20;

/// A user, and a period in microseconds UTC whose end is excluded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Authored {
    pub person: PersonId,
    pub from_us: i64,
    pub until_us: i64,
}

/// A room, and a seq in it.
pub type EntryPosition = (RoomId, u64);

impl Authored {
    fn includes(&self, row: &EventRow) -> bool {
        let has_text = row.kind.is_erasable() && row.kind != Kind::LinkPreview;
        has_text && row.actor == self.person && (self.from_us..self.until_us).contains(&row.original_time_us())
    }
}

/// Returns up to `limit` entries that follow `after`, and the position at which the next page continues. An edit or a
/// deletion is listed only if its message is not, because a message is exported with all its versions.
pub fn authored<R: Rows>(
    rows: &R,
    extents: &[ResolvedExtent],
    wanted: Authored,
    after: Option<EntryPosition>,
    limit: usize,
) -> Result<(Vec<EntryPosition>, Option<EntryPosition>), R::Error> {
    let (mut found, mut visited, limit) = (Vec::new(), 0, limit.clamp(1, MAX_PAGE));
    let mut next = if after.is_some() { after } else { next_room(rows, wanted.person, None)? };
    while let Some((room, last_seq)) = next.filter(|_| found.len() < limit && visited < MAX_VISITED_ROWS) {
        visited += ROWS_PER_ROOM;
        let (views, mut candidates, mut stopped) = (views(rows, room, extents)?, Vec::new(), None);
        if let Some(state) = crate::read::room(rows, room)?.filter(|_| !views.is_empty()) {
            // Imported entries are not ordered by their original times.
            let is_ordered = imported::room(rows, room)?.is_none();
            let earlier =
                if is_ordered { head_at(rows, room, state.head, wanted.from_us.saturating_sub(1))? } else { 0 };
            entry_index::visit_user(
                rows,
                room,
                wanted.person,
                last_seq.max(earlier).saturating_add(1),
                &mut |seq, row| {
                    if is_ordered && row.time_us >= wanted.until_us {
                        return false;
                    }
                    visited += 1;
                    candidates.extend(wanted.includes(&row).then_some((seq, row)));
                    stopped =
                        (found.len() + candidates.len() >= limit || visited >= MAX_VISITED_ROWS).then_some((room, seq));
                    stopped.is_none()
                },
            )?;
        }
        let reader = ScopedReader { rows, room, views: &views, at_us: i64::MAX, as_written: true };
        for (seq, row) in candidates {
            let is_version = match row.target.filter(|_| matches!(row.kind, Kind::Edit | Kind::Redaction)) {
                Some(target) => events::event(rows, room, target)?
                    .is_some_and(|it| wanted.includes(&it) && reader.covers(target, &it)),
                None => false,
            };
            found.extend((!is_version && reader.show(seq, &row)?.is_ok()).then_some((room, seq)));
        }
        next = if stopped.is_some() { stopped } else { next_room(rows, wanted.person, Some(room))? };
    }
    Ok((found, next))
}

/// Returns the start of the next room in which the user may have written.
fn next_room<R: Rows>(rows: &R, person: PersonId, after: Option<RoomId>) -> Result<Option<EntryPosition>, R::Error> {
    let room = match entry_index::is_entry_index_complete(rows)? {
        true => entry_index::next_room(rows, person, after)?,
        false => ids_after(rows, Table::Room, &[], after.as_ref().map(RoomId::as_bytes), 1)?
            .items
            .pop()
            .map(RoomId::from_bytes),
    };
    Ok(room.map(|room| (room, 0)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::level::ENTRY_INDEX;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, named};
    use crate::{Action, Content, Role, Visibility};

    const OTHER: RoomId = RoomId::from_bytes([0x20; 16]);
    const BY_BOB: Authored = Authored { person: BOB, from_us: 0, until_us: i64::MAX };

    fn everything() -> ResolvedExtent {
        ResolvedExtent { until_us: i64::MAX, ..ResolvedExtent::default() }
    }

    /// Returns a shard without the entry index, and one with it. Bob has written 3 and 5 in `ROOM`, edited 3 at 6, and
    /// deleted 5 at 7. Cid joined at 8, Bob wrote 9, and then 3 in `OTHER`.
    fn worlds() -> [World; 2] {
        [ENTRY_INDEX - 1, ENTRY_INDEX].map(|level| {
            let mut world = World::empty();
            let create =
                |room| (ANN, Action::CreateRoom { room, visibility: Visibility::Private, peer: None }, named("r"));
            let invite = |room, person| (ANN, Action::Invite { room, person, role: Role::Member }, Content::default());
            let say = |room, author| (author, Action::SendMessage { room }, Content::text("sell"));
            for (actor, action, content) in [
                create(ROOM),
                invite(ROOM, BOB),
                say(ROOM, BOB),
                say(ROOM, ANN),
                (BOB, Action::Reply { room: ROOM, target: 4 }, Content::text("now")),
                (BOB, Action::EditMessage { room: ROOM, target: 3 }, Content::text("buy")),
                (BOB, Action::RedactMessage { room: ROOM, target: 5 }, Content::default()),
                invite(ROOM, CID),
                say(ROOM, BOB),
                create(OTHER),
                invite(OTHER, BOB),
                say(OTHER, BOB),
            ] {
                world.run_at(level, actor, action, &content).unwrap();
            }
            assert_eq!(entry_index::is_entry_index_complete(&world.rows), Ok(level == ENTRY_INDEX));
            world
        })
    }

    fn list(world: &World, extents: &[ResolvedExtent], wanted: Authored) -> Vec<EntryPosition> {
        let Ok((found, next)) = authored(&world.rows, extents, wanted, None, MAX_PAGE);
        assert_eq!(next, None);
        found
    }

    #[test]
    fn each_message_is_listed_once_even_if_it_was_edited_or_deleted() {
        for world in worlds() {
            assert_eq!(list(&world, &[everything()], BY_BOB), [(ROOM, 3), (ROOM, 5), (ROOM, 9), (OTHER, 3)]);
            assert_eq!(list(&world, &[everything()], Authored { person: CID, ..BY_BOB }), []);
        }
    }

    #[test]
    fn period_includes_its_start_and_changes_to_earlier_messages() {
        for world in worlds() {
            let time = |seq| world.entry(ANN, seq).time_us;
            let between = |from, until| {
                list(&world, &[everything()], Authored { from_us: time(from), until_us: time(until), ..BY_BOB })
            };
            assert_eq!(between(3, 5), [(ROOM, 3)]);
            assert_eq!(between(5, 9), [(ROOM, 5), (ROOM, 6)]);
            assert_eq!(between(7, 9), [(ROOM, 7)]);
        }
    }

    // Promise audits-are-scoped.
    #[test]
    fn nothing_outside_the_scope_is_listed() {
        for world in worlds() {
            let within = |extent| list(&world, &[extent], BY_BOB);
            let time = |seq| world.entry(ANN, seq).time_us;
            assert_eq!(list(&world, &[], BY_BOB), []);
            assert_eq!(within(ResolvedExtent { rooms: vec![OTHER], ..everything() }), [(OTHER, 3)]);
            assert_eq!(within(ResolvedExtent { people: Some(vec![CID]), ..everything() }), [(ROOM, 9)]);
            assert_eq!(within(ResolvedExtent { until_us: time(5), ..everything() }), [(ROOM, 3)]);
            let late = ResolvedExtent { from_us: time(9), ..everything() };
            assert_eq!(within(late), [(ROOM, 9), (OTHER, 3)]);
        }
    }

    #[test]
    fn pages_of_any_size_yield_the_whole_list() {
        for world in worlds() {
            let all = list(&world, &[everything()], BY_BOB);
            for limit in 0..=all.len() {
                let (mut found, mut after) = (Vec::new(), None);
                for _ in 0..=all.len() {
                    let Ok((page, next)) = authored(&world.rows, &[everything()], BY_BOB, after, limit);
                    assert!(page.len() <= limit.max(1));
                    found.extend(page);
                    after = next;
                    if after.is_none() {
                        break;
                    }
                }
                assert_eq!((&found, after), (&all, None), "{limit}");
            }
            let beyond = authored(&world.rows, &[everything()], BY_BOB, Some((ROOM, u64::MAX)), 9);
            assert_eq!(beyond, Ok((vec![(OTHER, 3)], None)));
        }
    }

    #[test]
    fn read_that_has_visited_too_many_rows_continues_on_the_next_page() {
        let mut world = World::with_bob(Role::Member);
        for _ in 0..MAX_VISITED_ROWS {
            world.say(ANN, "filler").unwrap();
        }
        let seq = world.say(BOB, "sell").unwrap();
        let Ok((first, next)) = authored(&world.rows, &[everything()], BY_BOB, None, 9);
        assert_eq!((first, next.is_some()), (vec![], true));
        assert_eq!(authored(&world.rows, &[everything()], BY_BOB, next, 9), Ok((vec![(ROOM, seq)], None)));
    }
}
