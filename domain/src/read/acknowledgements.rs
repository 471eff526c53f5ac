//! Reads requests for read confirmations, and the users who have confirmed.

use super::audit::{covers_present, views};
use super::{Scan, current, newest_first};
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::Listing;
use crate::meta::compliance::audit::{ResolvedExtent, in_scope};
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::room::{Role, Room};
use crate::model::row::Row;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

pub use crate::model::acknowledgement::{AckRequest, Acknowledgement};

/// How many of a room's newest requests are searched for those that a user has not confirmed.
const MAX_SCANNED_REQUESTS: usize = 100;

/// A confirmation request as a member sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RequestView {
    pub room: RoomId,
    /// The room's newest seq.
    pub head: u64,
    /// The message, with its latest edit applied.
    pub entry: Entry,
    pub request: AckRequest,
    /// The member's own confirmation, if any.
    pub own: Option<Acknowledgement>,
}

/// A user who was asked to confirm a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Recipient {
    pub person: PersonId,
    /// When confirmation was first requested, microseconds UTC.
    pub asked_us: i64,
    pub confirmation: Option<Acknowledgement>,
    /// The seq and time of the entry that ended the membership of a user who had not confirmed.
    pub left: Option<(u64, i64)>,
    /// Whether the user was deactivated without having confirmed. The caller sets this from `meta`.
    pub deactivated: bool,
}

pub type RecipientPage = Scan<Recipient, PersonId>;

/// Returns a room's confirmation requests for messages below the seq `before`, newest first.
pub fn requests<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    before: Option<u64>,
    limit: usize,
) -> Result<Result<Scan<RequestView, u64>, Refusal>, R::Error> {
    let (state, member) = match super::require_member(rows, room, person)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let (sight, limit) = (VisibleRanges::from(&member), limit.clamp(1, MAX_PAGE));
    let found = newest(rows, room, &sight, before.unwrap_or(u64::MAX), limit)?;
    let mut page = Scan { items: Vec::new(), next: found.get(limit - 1).map(|(seq, _)| *seq) };
    for (seq, request) in found {
        let Some(entry) = current::readable(rows, room, &sight, seq)? else { continue };
        page.items.push(RequestView {
            room,
            head: state.head,
            entry,
            request,
            own: confirmation(rows, room, seq, person)?,
        });
    }
    Ok(Ok(page))
}

/// Returns the requests in this shard that a user has yet to confirm, newest first, starting after the cursor `before`.
pub fn unacknowledged<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<RequestView>, R::Error> {
    let load = |room, head, sight: &VisibleRanges, seq, request| {
        let entry = current::readable(rows, room, sight, seq)?.filter(|entry| entry.actor != person);
        Ok(entry.map(|entry| (entry.content.len(), RequestView { room, head, entry, request, own: None })))
    };
    unconfirmed(rows, person, (before, limit), load)
}

/// Lists the requests that a user has not confirmed. `load` gets a request's room, its head, what the user sees of it,
/// and the message's seq. It returns an item with its size in bytes, or skips the request.
pub(super) fn unconfirmed<R: Rows, T>(
    rows: &R,
    person: PersonId,
    page: (Option<(i64, RoomId)>, usize),
    load: impl Fn(RoomId, u64, &VisibleRanges, u64, AckRequest) -> Result<Option<(usize, T)>, R::Error>,
) -> Result<Listing<T>, R::Error> {
    // Every sync reads this list, and most shards and rooms have no requests.
    if !has_requests(rows, &[])? {
        return Ok(Listing { items: Vec::new(), more: false });
    }
    let of_room = |room: RoomId| {
        let mut open = Vec::new();
        if !has_requests(rows, room.as_bytes())? {
            return Ok(open);
        }
        let inside = super::require_member(rows, room, person)?.ok().filter(|(state, _)| accepts_confirmations(state));
        let Some((state, member)) = inside else { return Ok(open) };
        let sight = VisibleRanges::from(&member);
        for (seq, request) in newest(rows, room, &sight, u64::MAX, MAX_SCANNED_REQUESTS)? {
            if confirmation(rows, room, seq, person)?.is_none() {
                let requested_us = request.requested_us;
                open.extend(load(room, state.head, &sight, seq, request)?.map(|item| (requested_us, item)));
            }
        }
        Ok(open)
    };
    let sources = newest_first::Sources {
        rooms: Table::PersonRoom,
        personal: &[],
        room_wide: &[Table::AckRequest],
        exact_times: true,
    };
    newest_first::page(rows, (sources, person), page, of_room, |_, (bytes, item)| Ok(Some((item, bytes))))
}

/// Lists the users who have and have not confirmed a message. Only its author and the room's owners may do so.
pub fn recipients<R: Rows>(
    rows: &R,
    person: PersonId,
    (room, seq): (RoomId, u64),
    after: Option<PersonId>,
    limit: usize,
) -> Result<Result<RecipientPage, Refusal>, R::Error> {
    let (_, member) = match super::require_member(rows, room, person)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Err(refusal)),
    };
    Ok(match current::readable(rows, room, &VisibleRanges::from(&member), seq)? {
        None => Err(Refusal::TargetUnknown),
        Some(entry) if entry.actor != person && member.role != Role::Owner => Err(Refusal::NotAllowed),
        Some(_) if request(rows, room, seq)?.is_none() => Err(Refusal::NotAsked),
        Some(entry) => Ok(scan_recipients(rows, (room, seq), entry.actor, after, limit)?),
    })
}

/// The recipients that an auditor may see, and the deadline if the entry that set it is in scope.
pub type AuditedRecipients = (RecipientPage, Option<i64>);

/// Returns the confirmations whose entries are in scope. A missing confirmation is shown only if the scopes cover the
/// room up to the present, or up to the end of that user's membership.
pub fn audited<R: Rows>(
    rows: &R,
    extents: &[ResolvedExtent],
    (room, seq): (RoomId, u64),
    after: Option<PersonId>,
    limit: usize,
) -> Result<Result<AuditedRecipients, Refusal>, R::Error> {
    let views = views(rows, room, extents)?;
    let shown = |seq| Ok(super::event(rows, room, seq)?.filter(|row| in_scope(&views, seq, row)));
    let Some(message) = shown(seq)? else {
        return Ok(Err(if views.is_empty() { Refusal::OutOfScope } else { Refusal::TargetUnknown }));
    };
    let in_time = |request: &AckRequest| views.iter().any(|(_, extent)| extent.has_time(request.requested_us));
    let Some(request) = request(rows, room, seq)?.filter(in_time) else { return Ok(Err(Refusal::NotAsked)) };
    let (all, mut items) = (scan_recipients(rows, (room, seq), message.actor, after, limit)?, Vec::new());
    let covers_until = |(last, time_us): (u64, i64)| {
        views.iter().any(|(sights, extent)| {
            extent.has_time(request.requested_us)
                && extent.has_time(time_us)
                && sights.iter().any(|sight| sight.covers_all(seq, last))
        })
    };
    for recipient in all.items {
        let is_shown = match recipient.confirmation {
            Some(confirmation) => shown(confirmation.seq)?.is_some(),
            None => covers_present(&views, seq) || recipient.left.is_some_and(covers_until),
        };
        items.extend(is_shown.then_some(recipient));
    }
    Ok(Ok((Scan { items, next: all.next }, shown(request.requested_seq)?.map(|_| request.due_us))))
}

/// Returns the current members who have not confirmed a message, or none if it can no longer be confirmed.
pub fn to_remind<R: Rows>(
    rows: &R,
    (room, seq): (RoomId, u64),
    after: Option<PersonId>,
    limit: usize,
) -> Result<RecipientPage, R::Error> {
    let is_open = super::room(rows, room)?.as_ref().is_some_and(accepts_confirmations);
    let message = super::event(rows, room, seq)?.filter(|row| is_open && !row.state.is_hidden());
    let Some(message) = message else { return Ok(Scan::default()) };
    let mut page = scan_recipients(rows, (room, seq), message.actor, after, limit)?;
    page.items.retain(|recipient| recipient.confirmation.is_none() && recipient.left.is_none());
    Ok(page)
}

/// Scans the next `limit` current or former members. Returns those who have confirmed the message, and those who can
/// see it and have been members at any time since the request.
fn scan_recipients<R: Rows>(
    rows: &R,
    (room, seq): (RoomId, u64),
    author: PersonId,
    after: Option<PersonId>,
    limit: usize,
) -> Result<RecipientPage, R::Error> {
    let Some(AckRequest { requested_us: asked_us, .. }) = request(rows, room, seq)? else { return Ok(Scan::default()) };
    let after = after.as_ref().map(PersonId::as_bytes);
    let ever = super::ids_after(rows, Table::Member, room.as_bytes(), after, limit.clamp(1, MAX_PAGE))?;
    let next = ever.items.last().filter(|_| ever.more).copied().map(PersonId::from_bytes);
    let mut items = Vec::new();
    for person in ever.items.into_iter().map(PersonId::from_bytes).filter(|person| *person != author) {
        let confirmation = confirmation(rows, room, seq, person)?;
        let mut left = None;
        if confirmation.is_none() {
            let Some(member) = super::member(rows, room, person)?.filter(|member| member.sees(seq)) else { continue };
            if let Some(last) = member.intervals.last().and_then(|interval| interval.to) {
                let Some(end) = super::event(rows, room, last)?.filter(|end| end.time_us > asked_us) else { continue };
                left = Some((last, end.time_us));
            }
        }
        items.push(Recipient { person, asked_us, confirmation, left, deactivated: false });
    }
    Ok(Scan { items, next })
}

fn accepts_confirmations(room: &Room) -> bool {
    !room.closed && !room.settings.archived
}

/// Returns the newest confirmation requests for messages that `sight` covers, below the seq `before`.
fn newest<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    before: u64,
    limit: usize,
) -> Result<Vec<(u64, AckRequest)>, R::Error> {
    let mut found = Vec::new();
    for seen in sight.intervals().iter().rev().filter(|seen| seen.from < before) {
        let end = seen.to.map_or(before, |to| before.min(to + 1));
        rows.scan(Table::AckRequest, &keys::event(room, seen.from), &keys::event(room, end), true, &mut |key, row| {
            found.push((keys::last_seq(key), expect_intact(AckRequest::decode(row), Table::AckRequest)));
            found.len() < limit
        })?;
    }
    found.truncate(limit);
    Ok(found)
}

/// Whether any request's key starts with `prefix`.
fn has_requests<R: Rows>(rows: &R, prefix: &[u8]) -> Result<bool, R::Error> {
    let mut found = false;
    rows.scan(Table::AckRequest, prefix, &keys::end_of(prefix), false, &mut |_, _| {
        found = true;
        false
    })?;
    Ok(found)
}

fn request<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<AckRequest>, R::Error> {
    Ok(AckRequest::stored(Table::AckRequest, rows.get(Table::AckRequest, &keys::event(room, seq))?))
}

/// Returns the seq of the newest message that the user has not confirmed, and whose confirmation was requested at a seq
/// in `first..=last`.
pub(super) fn unconfirmed_in_range<R: Rows>(
    rows: &R,
    room: RoomId,
    (person, member): (PersonId, &Member),
    (first, last): (u64, u64),
) -> Result<Option<u64>, R::Error> {
    for (seq, request) in newest(rows, room, &VisibleRanges::from(member), u64::MAX, MAX_SCANNED_REQUESTS)? {
        if (first..=last).contains(&request.requested_seq) && confirmation(rows, room, seq, person)?.is_none() {
            return Ok(Some(seq));
        }
    }
    Ok(None)
}

fn confirmation<R: Rows>(
    rows: &R,
    room: RoomId,
    seq: u64,
    person: PersonId,
) -> Result<Option<Acknowledgement>, R::Error> {
    let row = rows.get(Table::Acknowledgement, &keys::acknowledgement(room, seq, person))?;
    Ok(Acknowledgement::stored(Table::Acknowledgement, row).filter(Acknowledgement::is_given))
}
