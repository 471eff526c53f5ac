//! The review queue of a shard.

use bytes::Bytes;

use super::retention::{Erasable, MinRetentionState};
use super::rooms;
use crate::base::ids::{PersonId, RoomId};
use crate::crypto::envelope::Body;
use crate::limits::{ENTRY_BASE, MAX_PAGE};
use crate::lookup::events;
use crate::lookup::listing::Listing;
use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::content::Content;
use crate::proposal::review::ReviewItem;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of rows that one read scans.
const MAX_SCANNED_ROWS: usize = 5_000;
/// The maximum number of withheld texts that an erasure lists per room and reason. The list must fit into an audit
/// event.
const MAX_LISTED: usize = 32;

/// A review item and its number.
pub type Reviewed = (u64, ReviewItem);

/// Lists pending items (oldest first) or decided items (newest first), up to `limit` that match `wanted`. `after` is 0
/// for the first page, and otherwise the cursor that the previous page returned.
pub fn reviews<R: Rows>(
    rows: &R,
    decided: bool,
    after: u64,
    limit: usize,
    mut wanted: impl FnMut(&ReviewItem) -> bool,
) -> Result<(Vec<Reviewed>, Option<u64>), R::Error> {
    let (first, end) = (keys::review(decided, 0), keys::review(decided, u64::MAX));
    let (from, to) = match (decided, after) {
        (false, after) => (keys::after(&keys::review(false, after)), end),
        (true, 0) => (first.to_vec(), end),
        (true, after) => (first.to_vec(), keys::review(true, after)),
    };
    let (limit, mut scanned, mut last) = (limit.clamp(1, MAX_PAGE), 0, 0);
    let mut listing = Listing { items: Vec::new(), more: false };
    rows.scan(Table::Review, &from, &to, decided, &mut |key, value| {
        listing.more = listing.items.len() == limit || scanned == MAX_SCANNED_ROWS;
        if !listing.more {
            (scanned, last) = (scanned + 1, keys::last_seq(key));
            let item = expect_intact(ReviewItem::decode(value), Table::Review);
            listing.items.extend(Some((last, item)).filter(|(_, item)| wanted(item)));
        }
        !listing.more
    })?;
    Ok((listing.items, listing.more.then_some(last)))
}

/// Returns a review item by its number, whether pending or decided.
pub fn review<R: Rows>(rows: &R, number: u64) -> Result<Option<ReviewItem>, R::Error> {
    for decided in [false, true] {
        if let Some(row) = rows.get(Table::Review, &keys::review(decided, number))? {
            return Ok(Some(expect_intact(ReviewItem::decode(&row), Table::Review)));
        }
    }
    Ok(None)
}

/// A cursor over the whole queue, as `(decided, after)`. Pending items come before decided ones.
pub type QueueCursor = (bool, u64);

/// Returns a page of the held and never sent texts that match `wanted`, and the next cursor.
pub fn unsent_texts<R: Rows>(
    rows: &R,
    (decided, after): QueueCursor,
    limit: usize,
    mut wanted: impl FnMut(&ReviewItem) -> bool,
) -> Result<(Vec<Reviewed>, Option<QueueCursor>), R::Error> {
    let (found, next) = reviews(rows, decided, after, limit, |item| !item.held.is_empty() && wanted(item))?;
    Ok((found, next.map(|next| (decided, next)).or((!decided).then_some((true, 0)))))
}

/// Visits a user's texts that were held for review and never posted, whether pending or rejected.
fn visit_withheld<R: Rows>(
    rows: &R,
    person: PersonId,
    mut visit: impl FnMut(u64, &ReviewItem) -> Result<(), R::Error>,
) -> Result<(), R::Error> {
    let mut place = Some((false, 0));
    while let Some(at) = place {
        let (page, next) = unsent_texts(rows, at, MAX_PAGE, |item| item.writer == person)?;
        page.iter().try_for_each(|(number, item)| visit(*number, item))?;
        place = next;
    }
    Ok(())
}

/// Returns the next room above `after` for which a user wrote a text that was held for review and never posted. The
/// room does not exist if its creation was held.
pub fn next_withheld_room<R: Rows>(
    rows: &R,
    person: PersonId,
    after: Option<RoomId>,
) -> Result<Option<RoomId>, R::Error> {
    let mut next: Option<RoomId> = None;
    visit_withheld(rows, person, |_, item| {
        next = item.action.place().filter(|room| Some(*room) > after).into_iter().chain(next).min();
        Ok(())
    })?;
    Ok(next)
}

/// Adds to `found` a user's held and never posted texts in a room, if a legal hold or a minimum retention period
/// protects them.
pub fn list_protected<R: Rows>(
    rows: &R,
    (room, person): (RoomId, PersonId),
    holds: &[ResolvedExtent],
    mut min_retention: impl FnMut(PersonId, i64) -> MinRetentionState,
    found: &mut Erasable,
) -> Result<(), R::Error> {
    visit_withheld(rows, person, |number, item| {
        if item.action.place() != Some(room) {
            return Ok(());
        }
        let list = match min_retention(person, item.written_us) {
            _ if is_in_extents(rows, holds, item)? => &mut found.held,
            MinRetentionState::NeedsApproval => &mut found.early,
            MinRetentionState::Locked => &mut found.locked,
            MinRetentionState::Ended => return Ok(()),
        };
        if list.iter().filter(|listed| **listed >= ENTRY_BASE).count() < MAX_LISTED {
            list.push(ENTRY_BASE + number);
        }
        Ok(())
    })
}

/// Returns whether an extent covers a review item by its author, room and time, and by the keywords of a held text.
/// Only the author has seen such a text, so other members do not count.
pub fn is_in_extents<R: Rows>(rows: &R, extents: &[ResolvedExtent], item: &ReviewItem) -> Result<bool, R::Error> {
    let Some(room) = item.action.place() else { return Ok(false) };
    let origin = super::branches::origin_for(rows, room, extents)?;
    let content = || Content::decode(&item.held).unwrap_or_default();
    Ok(extents.iter().any(|extent| {
        let writer = extent.people.as_ref().is_none_or(|people| people.contains(&item.writer));
        let words = extent.words.is_empty() || extent.has_word_in(&content());
        writer && (extent.has_room(room) || extent.has_room(origin)) && extent.has_time(item.written_us) && words
    }))
}

/// Returns where a review item was sent: the room's name, or the peer of a DM. For a held room creation, these come
/// from the item itself.
pub fn destination<R: Rows>(rows: &R, item: &ReviewItem) -> Result<(String, Option<PersonId>), R::Error> {
    let place = item.action.place();
    let room = place.map(|id| super::room(rows, id)).transpose()?.flatten();
    Ok(match place.zip(room) {
        Some((id, room)) => {
            let view = rooms::view(rows, item.writer, id, &room, None)?;
            (view.name, view.peer)
        }
        None => (Content::decode(&item.held).unwrap_or_default().name.unwrap_or_default(), item.action.person()),
    })
}

/// Returns a review item's content as an encoded [`crate::Content`], or `None` if it is erased.
pub fn reviewed_content<R: Rows>(rows: &R, item: &ReviewItem) -> Result<Option<Bytes>, R::Error> {
    let Some(room) = item.action.place().filter(|_| item.seq > 0) else {
        return Ok(Some(item.held.clone()).filter(|held| !held.is_empty()));
    };
    let row = events::event(rows, room, item.seq)?;
    Ok(row.and_then(|row| match row.body {
        Body::Kept { content, .. } => Some(content.open()),
        Body::Erased(_) => None,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::room::Visibility;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::review::Review;
    use crate::rules::rule_id::RuleId;
    use crate::testkit::{ANN, BOB, ROOM, World, command, named};

    // Promise erased-is-gone.
    #[test]
    fn erasure_finds_a_withheld_room_and_reports_why_it_is_kept() {
        let mut world = World::empty();
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None };
        let (rule, review) = (RuleId::ContentIsHeld.number(), Some(Box::new(Review::Found("projects".into()))));
        world.apply(vec![Command { level: 2, rule, review, ..command(90, BOB, create, &named("falcon")) }]);
        let next = |person, after| next_withheld_room(&world.rows, person, after).unwrap();
        assert_eq!([next(BOB, None), next(BOB, Some(ROOM)), next(ANN, None)], [Some(ROOM), None, None]);

        let kept = |holds: &[ResolvedExtent], min_retention: MinRetentionState| {
            let mut found = Erasable::default();
            list_protected(&world.rows, (ROOM, BOB), holds, |_, _| min_retention, &mut found).unwrap();
            [found.held.len(), found.early.len(), found.locked.len()]
        };
        let hold = ResolvedExtent { people: Some(vec![BOB]), until_us: i64::MAX, ..ResolvedExtent::default() };
        assert_eq!(kept(&[hold], MinRetentionState::NeedsApproval), [1, 0, 0]);
        assert_eq!(kept(&[], MinRetentionState::NeedsApproval), [0, 1, 0]);
        assert_eq!(kept(&[], MinRetentionState::Locked), [0, 0, 1]);
        assert_eq!(kept(&[], MinRetentionState::Ended), [0, 0, 0]);
    }
}
