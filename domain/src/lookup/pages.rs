//! Looks up archived pages and their objects. These rows are always local.

use crate::base::ids::RoomId;
use crate::store::keys;
use crate::store::page_outline::Counted;
use crate::store::pages::{Object, ObjectId, Page, PageId, PageKind};
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns a live page and the object that holds it, or `None` if the page has been recalled.
pub fn locate<R: Rows>(rows: &R, id: PageId) -> Result<Option<(Page, Object)>, R::Error> {
    let Some(page) = page(rows, id)? else { return Ok(None) };
    Ok(object(rows, page.object)?.map(|object| (page, object)))
}

pub(crate) fn page<R: Rows>(rows: &R, id: PageId) -> Result<Option<Page>, R::Error> {
    let key = id.encode();
    Ok(rows.get(Table::Page, &key)?.map(|row| expect_intact(Page::decode(&key, &row), Table::Page)))
}

pub fn object<R: Rows>(rows: &R, id: ObjectId) -> Result<Option<Object>, R::Error> {
    Ok(rows.get(Table::Object, &id.0)?.map(|row| expect_intact(Object::decode(&id.0, &row), Table::Object)))
}

/// Returns up to `limit` live pages above `after`, in ascending order of id.
pub fn pages<R: Rows>(rows: &R, after: Option<PageId>, limit: usize) -> Result<Vec<Page>, R::Error> {
    let (from, mut found) = (after.map_or_else(Vec::new, |after| keys::after(&after.encode())), Vec::new());
    rows.scan(Table::Page, &from, &keys::end_of(&[]), false, &mut |key, value| {
        found.push(expect_intact(Page::decode(key, value), Table::Page));
        found.len() < limit
    })?;
    found.truncate(limit);
    Ok(found)
}

/// Returns up to `limit` objects above `after`, in ascending order of id.
pub fn objects<R: Rows>(rows: &R, after: Option<ObjectId>, limit: usize) -> Result<Vec<Object>, R::Error> {
    let (from, mut found) = (after.map_or_else(Vec::new, |after| keys::after(&after.0)), Vec::new());
    rows.scan(Table::Object, &from, &keys::end_of(&[]), false, &mut |key, value| {
        found.push(expect_intact(Object::decode(key, value), Table::Object));
        found.len() < limit
    })?;
    found.truncate(limit);
    Ok(found)
}

/// Returns the first page of a kind that ends at or after the number `from`.
pub(crate) fn next<R: Rows>(rows: &R, kind: PageKind, from: u64) -> Result<Option<Page>, R::Error> {
    let (from, to) = (PageId { kind, last: from }.encode(), keys::after(&PageId { kind, last: u64::MAX }.encode()));
    let mut found = None;
    rows.scan(Table::Page, &from, &to, false, &mut |key, value| {
        found = Some(expect_intact(Page::decode(key, value), Table::Page));
        false
    })?;
    Ok(found)
}

/// Returns a room's first page that ends at or after the seq `from`, with the outline of its entries.
pub(crate) fn next_outline<R: Rows>(
    rows: &R,
    room: RoomId,
    from: u64,
) -> Result<Option<(Page, Vec<Counted>)>, R::Error> {
    let (key, mut found) = (|last| PageId { kind: PageKind::Room(room), last }.encode(), None);
    rows.scan(Table::Page, &key(from), &key(u64::MAX), false, &mut |key, value| {
        found = Some(expect_intact(Page::decode_with_outline(key, value), Table::Page));
        false
    })?;
    Ok(found)
}

/// Whether an entry is deleted, erased or missing. This needs no page.
pub(crate) fn is_hidden<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<bool, R::Error> {
    Ok(match next_outline(rows, room, seq)?.filter(|(page, _)| page.first <= seq) {
        Some((page, outline)) => outline[(seq - page.first) as usize].is_hidden(),
        None => super::events::event(rows, room, seq)?.is_none_or(|row| row.state.is_hidden()),
    })
}

/// Returns a room's last page that ends below `seq`.
pub(crate) fn before<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<Page>, R::Error> {
    let (key, mut found) = (|last| PageId { kind: PageKind::Room(room), last }.encode(), None);
    rows.scan(Table::Page, &key(0), &key(seq), true, &mut |key, value| {
        found = Some(expect_intact(Page::decode(key, value), Table::Page));
        false
    })?;
    Ok(found)
}

/// Returns the seq after a room's last page that is entirely older than `since_us`, or 1 if there is none.
pub(crate) fn start_since<R: Rows>(rows: &R, room: RoomId, since_us: i64) -> Result<u64, R::Error> {
    let (key, mut start) = (|last| PageId { kind: PageKind::Room(room), last }.encode(), None);
    rows.scan(Table::Page, &key(0), &key(u64::MAX), true, &mut |key, value| {
        let page = expect_intact(Page::decode(key, value), Table::Page);
        start = (page.last_us < since_us).then_some(page.id.last + 1);
        start.is_none()
    })?;
    Ok(start.unwrap_or(1))
}

/// Returns a room's first page in `from..=to` in which everything was written after `until_us`.
pub(crate) fn first_written_after<R: Rows>(
    rows: &R,
    room: RoomId,
    (from, to): (u64, u64),
    until_us: i64,
) -> Result<Option<Page>, R::Error> {
    let (key, mut found) = (|last| PageId { kind: PageKind::Room(room), last }.encode(), None);
    rows.scan(Table::Page, &key(from), &key(u64::MAX), false, &mut |key, value| {
        let page = expect_intact(Page::decode(key, value), Table::Page);
        found = Some(page).filter(|page| page.first <= to && page.written_us > until_us);
        found.is_none() && page.id.last < to
    })?;
    Ok(found)
}
