//! A room as an auditor sees it: the entries that the scopes cover, either as members saw them at a given time or as
//! originally written.

mod authored;
mod by_seq;
mod head;
mod later_readers;

use std::collections::BTreeMap;

use bytes::Bytes;

pub use authored::{Authored, EntryPosition, authored};
pub use by_seq::{any_direct, covers_room, is_own_case, recorded, written};
pub use later_readers::{LaterReader, later_readers};

use self::head::{MAX_SEARCHED_ENTRIES, head_at, newest_of};
use super::current::apply_edit;
use super::imported;
use super::rooms::{RoomView, group_of, name_at};
use crate::audit_log::event::{ContentState, EventRow};
use crate::audit_log::selector::Selector;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Body;
use crate::level::REJOIN_CONSENT;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::entry_index;
use crate::lookup::events;
use crate::meta::compliance::audit::{ResolvedExtent, in_scope};
use crate::model::content::Content;
use crate::model::entry::{Entry, Gap, GapReason};
use crate::model::room::{Role, Room};
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of rows that one read visits. The next read continues from there.
const MAX_VISITED_ROWS: usize = 20_000;

/// The approximate number of entries that a binary search for a date in a conversation reads.
const BINARY_SEARCH_READS: usize = 20;

/// The extents that apply to a room, each with the parts of the room that its users could see.
pub type Views = Vec<(Vec<VisibleRanges>, ResolvedExtent)>;

/// Returns the views that `extents` have of a room. The result is empty if none of them applies to the room.
pub fn views<R: Rows>(rows: &R, room: RoomId, extents: &[ResolvedExtent]) -> Result<Views, R::Error> {
    let mut found = Vec::new();
    let origin = super::branches::origin_for(rows, room, extents)?;
    let names_people = extents.iter().any(|extent| extent.people.is_some());
    let import = if names_people { imported::room(rows, room)?.filter(|import| import.last_seq > 0) } else { None };
    let pair = if import.is_some() { super::room(rows, room)?.and_then(|state| state.pair) } else { None };
    for extent in extents.iter().filter(|extent| extent.has_room(room) || extent.has_room(origin)) {
        let Some(people) = &extent.people else {
            found.push((vec![VisibleRanges::all()], extent.clone()));
            continue;
        };
        let mut sights = Vec::new();
        for person in people {
            let sight = super::member(rows, room, *person)?.as_ref().map(VisibleRanges::from);
            sights.extend(sight.filter(|sight| !sight.intervals().is_empty()));
            let span = match import {
                // Both users received all of an imported DM, even if they have no access to it now.
                Some(import) if pair.is_some_and(|pair| pair.contains(person)) => Some((1, import.last_seq)),
                Some(_) => imported::author_span(rows, room, *person)?,
                None => None,
            };
            sights.extend(span.map(VisibleRanges::author_span));
            if import.is_some() {
                sights.extend(imported::revoked(rows, room, *person)?.as_ref().map(VisibleRanges::from));
            }
        }
        if !sights.is_empty() {
            found.push((sights, extent.clone()));
        }
    }
    Ok(found)
}

/// Returns whether a view covers the room from the seq `from` up to the present, and therefore its current state.
pub(super) fn covers_present(views: &Views, from: u64) -> bool {
    views.iter().any(|(sights, extent)| {
        extent.until_us == i64::MAX && sights.iter().any(|sight| sight.covers_all(from, u64::MAX))
    })
}

pub type AuditedEntry = (Entry, ContentState);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ConversationRequest {
    /// Only entries above this seq are returned.
    pub after: u64,
    /// Selects the newest entries below this seq. If 0, selects the oldest entries above `after`.
    pub before: u64,
    pub limit: usize,
    /// The time as of which the conversation is shown, in microseconds UTC.
    pub at_us: i64,
    /// Whether to return the original contents, even if they were edited or redacted.
    pub as_written: bool,
}

/// A page of a conversation. Its entries and gaps together cover every seq in `from..=to`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ConversationPage {
    /// The entries and their content states, by ascending seq.
    pub entries: Vec<AuditedEntry>,
    /// The gaps, by ascending seq.
    pub gaps: Vec<Gap>,
    /// The first seq that the page covers, or 0 if the page is empty.
    pub from: u64,
    pub to: u64,
    /// The newest in-scope seq at the requested time, or 0 if there is none.
    pub head: u64,
    /// The seq that determines the members at the requested time. It is below `head` if history from before that time
    /// was imported afterwards.
    pub members_seq: u64,
}

impl ConversationPage {
    /// Adds a gap, merging it with the previous one if they are adjacent and have the same reason.
    fn skip(&mut self, from: u64, to: u64, reason: GapReason) {
        match self.gaps.last_mut().filter(|gap| (gap.to + 1, gap.reason) == (from, reason)) {
            Some(gap) => gap.to = to,
            None => self.gaps.push(Gap { from, to, reason }),
        }
    }
}

/// Returns a page of a conversation, with gaps for the entries that are out of scope. Refuses with `OutOfScope` if the
/// room is missing or no extent applies to it.
pub fn conversation<R: Rows>(
    rows: &R,
    room: RoomId,
    extents: &[ResolvedExtent],
    request: &ConversationRequest,
) -> Result<Result<ConversationPage, Refusal>, R::Error> {
    let Some(state) = super::room(rows, room)? else { return Ok(Err(Refusal::OutOfScope)) };
    let views = views(rows, room, extents)?;
    if views.is_empty() {
        return Ok(Err(Refusal::OutOfScope));
    }
    // Report the newest in-scope seq as the head, since the number of later entries is out of scope too.
    let recorded = head_at(rows, room, state.head, request.at_us)?;
    let head = newest_of(rows, room, (recorded, request.at_us), &views)?.0.unwrap_or(0);
    let backwards = request.before > 0;
    let last = if backwards { head.min(request.before - 1) } else { head };
    let mut page =
        ConversationPage { head, members_seq: head.min(recorded), to: request.after, ..ConversationPage::default() };
    let reader = ScopedReader { rows, room, views: &views, at_us: request.at_us, as_written: request.as_written };
    let (mut left, mut bytes_left) = (request.limit.clamp(1, MAX_PAGE), MAX_PAGE_BYTES as i64);
    let mut seen = Vec::new();
    if request.after < last {
        events::visit(rows, room, (request.after + 1, last), backwards, &mut |seq, row| {
            // Imported entries outside the scope's dates can lie anywhere below the head, so they do not fill the page.
            if row.is_imported() && !reader.covers(seq, &row) {
                seen.push((seq, None));
                return seen.len() < MAX_VISITED_ROWS;
            }
            left -= 1;
            if let Body::Kept { content, .. } = &row.body {
                bytes_left -= content.bytes.len() as i64;
            }
            seen.push((seq, Some(row)));
            left > 0 && bytes_left > 0
        })?;
    }
    if backwards {
        seen.reverse();
    }
    if let (Some((first, _)), Some((latest, _))) = (seen.first(), seen.last()) {
        (page.from, page.to) = if backwards { (*first, last) } else { (request.after + 1, *latest) };
    }
    // The next expected seq. Any seqs that are skipped were lost in a restore.
    let mut next = page.from;
    for (seq, row) in seen {
        if next < seq {
            page.skip(next, seq - 1, GapReason::Lost);
        }
        next = seq + 1;
        match row.map_or(Ok(Err(GapReason::Withheld)), |row| reader.show(seq, &row))? {
            Ok(entry) => page.entries.push(entry),
            Err(reason) => page.skip(seq, seq, reason),
        }
    }
    if page.from > 0 && next <= page.to {
        page.skip(next, page.to, GapReason::Lost);
    }
    Ok(Ok(page))
}

struct ScopedReader<'a, R> {
    rows: &'a R,
    room: RoomId,
    views: &'a Views,
    at_us: i64,
    as_written: bool,
}

impl<R: Rows> ScopedReader<'_, R> {
    fn covers(&self, seq: u64, row: &EventRow) -> bool {
        row.original_time_us() <= self.at_us && in_scope(self.views, seq, row)
    }

    fn show(&self, seq: u64, row: &EventRow) -> Result<Result<AuditedEntry, GapReason>, R::Error> {
        if !self.covers(seq, row) {
            return Ok(Err(GapReason::Withheld));
        }
        if let Some(reason) = row.state.gap() {
            return Ok(Err(reason));
        }
        let change = match (row.kind, row.target) {
            (Kind::Edit | Kind::LinkPreview, Some(target)) => match events::event(self.rows, self.room, target)? {
                // An edit's state depends only on whether its message was hidden, not on later edits.
                Some(message) => self.change(target, &message)?.filter(|(_, change)| change.kind != Kind::Edit),
                None => None,
            },
            _ => self.change(seq, row)?,
        };
        let mut entry = Entry { changed_by: 0, ..row.unconcealed(seq, true) };
        let own = stored_content(row);
        let (content, state) = match change {
            None => (own, ContentState::Shown),
            Some((by, change)) => {
                entry.changed_by = by;
                match (change.kind, self.as_written) {
                    (Kind::Edit, false) if row.is_imported() && row.kind.is_message() => {
                        (apply_edit(&own, stored_content(&change)), ContentState::Edited)
                    }
                    (Kind::Edit, false) => (stored_content(&change), ContentState::Edited),
                    (Kind::Edit, true) => (own, ContentState::Edited),
                    (_, true) => (own, ContentState::Redacted),
                    (_, false) => (Bytes::new(), ContentState::Redacted),
                }
            }
        };
        entry.content = content;
        Ok(Ok((entry, state)))
    }

    /// Returns the latest in-scope change to a message, with its seq.
    fn change(&self, seq: u64, row: &EventRow) -> Result<Option<(u64, EventRow)>, R::Error> {
        if !row.kind.is_message() || row.changed_by == 0 {
            return Ok(None);
        }
        let newest = events::event(self.rows, self.room, row.changed_by)?.filter(|by| self.covers(row.changed_by, by));
        if let Some(newest) = newest {
            return Ok(Some((row.changed_by, newest)));
        }
        let versions = versions(self.rows, self.room, seq, row)?;
        Ok(versions.into_iter().skip(1).rfind(|(seq, change)| self.covers(*seq, change)))
    }
}

/// Returns a row's content even if it is redacted, or nothing if it is erased.
fn stored_content(row: &EventRow) -> Bytes {
    match &row.body {
        Body::Kept { content, .. } => content.open(),
        Body::Erased(_) => Bytes::new(),
    }
}

/// Returns a message, its edits and its redaction, by ascending seq: at most 1,000 rows.
pub fn versions<R: Rows>(rows: &R, room: RoomId, seq: u64, row: &EventRow) -> Result<Vec<(u64, EventRow)>, R::Error> {
    let mut found = vec![(seq, row.clone())];
    if row.changed_by > seq {
        entry_index::visit(
            rows,
            room,
            Selector::Changes(room, seq),
            (seq + 1, row.changed_by),
            false,
            &mut |at, change| {
                if change.target == Some(seq) && matches!(change.kind, Kind::Edit | Kind::Redaction) {
                    found.push((at, change));
                }
                found.len() < MAX_PAGE
            },
        )?;
    }
    Ok(found)
}

/// Returns the in-scope versions of a message.
pub fn shown_versions<R: Rows>(
    rows: &R,
    room: RoomId,
    extents: &[ResolvedExtent],
    seq: u64,
) -> Result<Result<Vec<AuditedEntry>, Refusal>, R::Error> {
    let views = views(rows, room, extents)?;
    let Some(row) = events::event(rows, room, seq)?.filter(|row| row.kind.is_written() && in_scope(&views, seq, row))
    else {
        return Ok(Err(if views.is_empty() { Refusal::OutOfScope } else { Refusal::TargetUnknown }));
    };
    let reader = ScopedReader { rows, room, views: &views, at_us: i64::MAX, as_written: true };
    let mut found = Vec::new();
    for (seq, row) in versions(rows, room, seq, &row)? {
        found.extend(reader.show(seq, &row)?.ok());
    }
    Ok(Ok(found))
}

/// A room's membership, reconstructed by replaying its entries in order.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Presence {
    /// Each user's last role, and whether they are currently a member.
    people: BTreeMap<PersonId, (Role, bool)>,
    /// The seq of the last replayed entry.
    pub replayed_seq: u64,
}

impl Presence {
    /// Returns the members as of the last replayed entry.
    pub fn members(&self) -> impl Iterator<Item = (PersonId, Role)> {
        self.people.iter().filter(|(_, (_, inside))| *inside).map(|(person, (role, _))| (*person, *role))
    }

    /// Replays the next entries up to the seq `to`, but at most `MAX_VISITED_ROWS` of them.
    pub fn replay<R: Rows>(&mut self, rows: &R, room: RoomId, to: u64) -> Result<(), R::Error> {
        let mut left = MAX_VISITED_ROWS;
        entry_index::visit(
            rows,
            room,
            Selector::Membership(room),
            (self.replayed_seq + 1, to),
            false,
            &mut |seq, row| {
                self.apply_entry(&row);
                self.replayed_seq = seq;
                left -= 1;
                left > 0
            },
        )?;
        if left > 0 {
            self.replayed_seq = to;
        }
        Ok(())
    }

    fn apply_entry(&mut self, row: &EventRow) {
        let role = row.role.unwrap_or(Role::Member);
        let mut set = |person: PersonId, role: Role, inside: bool| self.people.insert(person, (role, inside));
        match (row.kind, row.person) {
            // An import creates a room without a role if it cannot admit any user.
            (Kind::RoomCreated, _) if row.is_imported() && row.role.is_none() => {}
            // An entry that reopens a DM names the peer, as does the one that creates it.
            (Kind::RoomCreated | Kind::Joined, peer) => {
                set(row.actor, role, true);
                peer.map(|peer| set(peer, role, true));
            }
            (Kind::Renamed, _) if row.role.is_some() => {
                set(row.actor, role, true);
            }
            // This entry names a former author, who never was a member here and can be invited like anybody else.
            (Kind::Left, _) if row.is_imported() => {}
            (Kind::Left, _) => {
                set(row.actor, Role::Guest, false);
            }
            (Kind::Removed, Some(person)) => {
                // If the user is not a member, this entry only withdrew their invitation.
                if let Some((_, inside)) = self.people.get_mut(&person).filter(|(_, inside)| *inside) {
                    *inside = false;
                    self.people.remove(&person);
                }
            }
            (Kind::Invited, Some(person)) => {
                // A user who left voluntarily is only invited, not re-added.
                let left = row.level >= REJOIN_CONSENT && self.people.get(&person).is_some_and(|(_, inside)| !inside);
                if !left {
                    self.people.insert(person, (role, true));
                }
            }
            (Kind::Role, Some(person)) => {
                set(person, role, true);
            }
            (Kind::OwnerNamed, Some(person)) => {
                set(person, Role::Owner, true);
            }
            _ => {}
        }
    }
}

/// A room that is in scope, and its two users if it is a DM.
pub type RoomInScope = (RoomView, Option<[PersonId; 2]>);

/// Returns up to `limit` rooms of this shard above `after` that have in-scope entries, scanning a bounded number of
/// rooms. Also returns the next cursor if there may be more.
pub fn rooms<R: Rows>(
    rows: &R,
    extents: &[ResolvedExtent],
    after: Option<RoomId>,
    limit: usize,
) -> Result<(Vec<RoomInScope>, Option<RoomId>), R::Error> {
    let rows_of_room = |extent: &ResolvedExtent| match &extent.people {
        Some(people) => 1 + people.len(),
        None if extent.until_us == i64::MAX => 1,
        None => BINARY_SEARCH_READS,
    };
    let each: usize = extents.iter().map(rows_of_room).sum();
    let (max_rooms, limit) = ((MAX_VISITED_ROWS / each.max(1)).max(1), limit.clamp(1, MAX_PAGE));
    let from = after.map_or_else(Vec::new, |after| keys::after(after.as_bytes()));
    let (mut scanned, mut more) = (Vec::new(), false);
    rows.scan(Table::Room, &from, &[0xff; 17], false, &mut |key, value| {
        more = scanned.len() == max_rooms;
        if !more {
            let id = RoomId::from_bytes(key.try_into().expect("keys of this table are rooms"));
            scanned.push((id, expect_intact(Room::decode(value), Table::Room)));
        }
        !more
    })?;
    let (mut found, mut last, mut searched) = (Vec::new(), after, 0);
    for (id, room) in scanned {
        if found.len() == limit || searched >= MAX_SEARCHED_ENTRIES {
            more = true;
            break;
        }
        last = Some(id);
        let views = views(rows, id, extents)?;
        let (head, cost) = newest_of(rows, id, (room.head, i64::MAX), &views)?;
        searched += cost;
        if let Some(head) = head {
            // The current member count is shown only if the scope extends to the present.
            let members = if covers_present(&views, head) { room.members } else { 0 };
            found.push((view(rows, id, &Room { head, members, ..room.clone() })?, room.pair));
        }
    }
    Ok((found, last.filter(|_| more)))
}

fn view<R: Rows>(rows: &R, id: RoomId, room: &Room) -> Result<RoomView, R::Error> {
    Ok(RoomView {
        room: id,
        name: name_at(rows, id, room, room.head)?,
        // The topic may have been set at a time that is out of scope.
        topic: String::new(),
        visibility: room.visibility.for_clients(),
        group: group_of(rows, id, room, room.members > 0)?,
        archived: false,
        history_shared: false,
        posting_restricted: false,
        awaits_message: false,
        joined_by_import: false,
        is_open_archive: false,
        abandoned: false,
        head: room.head,
        created_us: room.created_us,
        members: room.members,
        role: None,
        peer: None,
        hidden: false,
        invited: None,
        closed: room.closed,
        notify: None,
        origin: room.origin.map(|origin| origin.room),
    })
}

/// Returns when an entry's text was written. An imported message has only its last text, which may be from an edit.
pub(super) fn text_time_us(row: &EventRow) -> i64 {
    let claim = if row.is_imported() { super::labels::content(row).claim() } else { None };
    claim.and_then(|claim| claim.edited_us).unwrap_or(i64::MIN).max(row.original_time_us())
}

/// Returns whether a legal hold protects an entry. `views` are the holds' views. A hold's keywords may match any
/// version of a message.
pub fn is_held<R: Rows>(rows: &R, room: RoomId, views: &Views, seq: u64, row: &EventRow) -> Result<bool, R::Error> {
    for (sights, extent) in views {
        let own = extent.people.as_ref().is_some_and(|people| people.contains(&row.actor));
        let applies = |sight: &&VisibleRanges| row.is_imported() || !sight.is_author_span();
        let seen = || sights.iter().filter(applies).any(|sight| sight.withholds(seq, None).is_none());
        let in_time = extent.has_time(row.original_time_us()) || extent.has_time(text_time_us(row));
        if !in_time || !(own || seen()) {
            continue;
        }
        if extent.words.is_empty() {
            return Ok(true);
        }
        let (root, message) = match row.target.filter(|_| row.kind == Kind::Edit) {
            Some(target) => (target, events::event(rows, room, target)?),
            None => (seq, None),
        };
        let has_word =
            |row: &EventRow| Content::decode(&stored_content(row)).is_ok_and(|content| extent.has_word_in(&content));
        let versions = versions(rows, room, root, message.as_ref().unwrap_or(row))?;
        if versions.iter().any(|(_, row)| has_word(row)) {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod import_tests;
#[cfg(test)]
mod tests;
