//! Versions of a user's personal lists. A room list carries them, so they need no archived page.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

use super::acknowledgements::{self, AckRequest};
use super::{current, drafts, saved, scheduled};
use crate::base::ids::{PersonId, RoomId};
use crate::limits::MAX_PAGE;
use crate::lookup::pages;
use crate::model::entry::Entry;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::merged::Local;
use crate::store::pages::PageKind;
use crate::store::rows::Rows;

/// Hashes the first page of the user's saved, scheduled and unacknowledged messages and drafts, by room. No message
/// text is hashed. Another release may compute other hashes, which only makes clients read the lists once more.
pub fn list_versions<R: Rows>(rows: &R, user: PersonId) -> Result<BTreeMap<RoomId, Vec<u64>>, R::Error> {
    let mut versions: BTreeMap<RoomId, Vec<u64>> = BTreeMap::new();
    let mut add = |list: usize, room: RoomId, item: &dyn Debug, entry: Option<&Entry>| {
        let entry = entry.map(|entry| (entry.seq, entry.changed_by, entry.content.is_empty(), &entry.files));
        let of_room = versions.entry(room).or_insert_with(|| vec![0; 3]);
        of_room.resize(of_room.len().max(list + 1), 0);
        let (version, mut hasher) = (&mut of_room[list], DefaultHasher::new());
        format!("{version} {room} {item:?} {entry:?}").hash(&mut hasher);
        *version = hasher.finish();
    };
    // The hash of an archived message's page stands for the message, because it changes whenever the message does.
    let local = Local(rows);
    let page_hash = |room, seq| {
        Ok(pages::next(rows, PageKind::Room(room), seq)?.filter(|page| page.first <= seq).map(|page| page.hash))
    };
    for item in saved::saved(&local, user, None, MAX_PAGE)?.items {
        let (bookmark, page) = (item.bookmark, page_hash(item.room, item.bookmark.seq)?);
        add(0, item.room, &(bookmark.saved_us, bookmark.remind_us, page), item.entry.as_ref());
    }
    for item in scheduled::scheduled(rows, user, None, MAX_PAGE)?.items {
        add(1, item.room, &item.schedule, item.entry.as_ref());
    }
    let load = |room, _, sight: &VisibleRanges, seq, request: AckRequest| {
        let entry = current::readable(&local, room, sight, seq)?.filter(|entry| entry.actor != user);
        let (page, bytes) = (page_hash(room, seq)?, entry.as_ref().map_or(0, |entry| entry.content.len()));
        Ok((entry.is_some() || page.is_some()).then_some((bytes, (room, (request.requested_seq, page), entry))))
    };
    for (room, item, entry) in acknowledgements::unconfirmed(rows, user, (None, MAX_PAGE), load)?.items {
        add(2, room, &item, entry.as_ref());
    }
    for item in drafts::drafts(rows, user, None, MAX_PAGE)?.items {
        add(3, item.room, &item.current, None);
    }
    Ok(versions)
}
