//! Looks up and lists cases, scopes, holds, retention and the notice.

use std::ops::Range;

use bytes::Bytes;

use super::cases::key;
use super::collections::{collected_key, collection_key};
use super::events::AuditEvent;
use crate::base::ids::{CollectionId, GroupId, HoldId, PersonId, RoomId};
use crate::base::kind::Kind;
use crate::limits::{MAX_EXTENT_PEOPLE, MAX_PAGE};
use crate::meta::command::audit::AuditAction;
use crate::meta::identity::groups::Added;
use crate::meta::identity::read::members_of;
use crate::meta::model::attributes::Attribute;
use crate::meta::model::audit::{Case, Collection, Grant, Hold, Notice, RetentionTarget, Scope};
use crate::meta::model::encoding::decode;
use crate::meta::model::extent::{Extent, ResolvedExtent};
use crate::meta::rows::audit::{held_members, scope};
use crate::meta::rows::audit_keys;
use crate::meta::rows::audit_keys::{notice_key, row_kind};
use crate::meta::rows::bots::{with_bots, with_owners};
use crate::meta::rows::users::{account_of, principal_of};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of rows scanned for one page, so that a page takes only milliseconds with any filter.
const MAX_SCANNED_ROWS: usize = 4 * MAX_PAGE;

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum ListKind {
    /// [`Case`]s, by number.
    Cases = 1,
    /// [`Scope`]s, by id.
    Scopes = 2,
    /// [`Hold`]s, by id.
    Holds = 3,
    /// Retention periods in seconds, by [`RetentionTarget`].
    Retention = 4,
    /// [`Notice`]s, the newest first.
    Notices = 5,
    /// [`super::Acceptance`]s, by user.
    Acceptances = 6,
    /// [`AuditEvent`]s, the newest first.
    AuditEvents = 7,
    /// [`Collection`]s, by id.
    Collections = 8,
    /// The [`Collected`](super::Collected) messages of the collection with the filter's id, by room and seq.
    Collected = 9,
    /// [`MinRetention`](super::MinRetention) rules, by [`RetentionTarget`].
    MinRetention = 10,
}

impl ListKind {
    pub const fn from_number(number: u8) -> Option<Self> {
        Some(match number {
            1 => Self::Cases,
            2 => Self::Scopes,
            3 => Self::Holds,
            4 => Self::Retention,
            5 => Self::Notices,
            6 => Self::Acceptances,
            7 => Self::AuditEvents,
            8 => Self::Collections,
            9 => Self::Collected,
            10 => Self::MinRetention,
            _ => return None,
        })
    }

    /// Returns the list's table, its start and end keys, and whether it is scanned in reverse.
    const fn key_range(self) -> (Table, &'static [u8], &'static [u8], bool) {
        match self {
            Self::Cases => (Table::Case, &[], &[0xff], false),
            Self::Scopes => (Table::Scope, &[], &[0xff; 17], false),
            Self::Holds => (Table::Hold, &[], &[0xff; 17], false),
            Self::Retention => (Table::Keeping, &[row_kind::EVERYTHING], &[row_kind::NOTICE], false),
            Self::Notices => (Table::Keeping, &[row_kind::NOTICE], &[row_kind::ACCEPTANCE], true),
            Self::Acceptances => (Table::Keeping, &[row_kind::ACCEPTANCE], &[row_kind::ACCEPTANCE + 1], false),
            Self::AuditEvents => (Table::Audited, &[], &[0xff; 9], true),
            Self::Collections => (Table::Keeping, &[row_kind::COLLECTION], &[row_kind::COLLECTED], false),
            Self::Collected => (Table::Keeping, &[row_kind::COLLECTED], &[row_kind::COLLECTED + 1], false),
            Self::MinRetention => (Table::Keeping, &[row_kind::ROOM_MIN_RETENTION], &[row_kind::LEFT_GROUP], false),
        }
    }

    /// Returns the key prefix of the row with this id, or of the messages of the collection with this id.
    fn key_prefix(self, id: &[u8]) -> Vec<u8> {
        match (self, CollectionId::from_slice(id)) {
            (Self::Collections, Ok(id)) => collection_key(id).to_vec(),
            (Self::Collected, Ok(id)) => collected_key(id).to_vec(),
            _ => id.to_vec(),
        }
    }
}

/// A filter for compliance lists. An unset field matches every row.
#[derive(Clone, Debug, Default)]
pub struct RecordFilter {
    /// The case number.
    pub case: String,
    /// Matches a scope's auditor, an auditor of a case, or the actor of an audit event.
    pub person: Option<PersonId>,
    /// Limits collections to cases in which `person` has an active scope at this time, in microseconds UTC.
    pub in_force_us: Option<i64>,
    /// The entry kind of an audit event.
    pub kind: Option<Kind>,
    /// The key of a single row, or the id of a collection.
    pub id: Vec<u8>,
}

/// A page of key-value pairs, and the cursor for the next page. The cursor is empty after the last page.
pub type Listing = (Vec<(Vec<u8>, Vec<u8>)>, Vec<u8>);

/// Returns a page of rows. `after` is the last key that the previous page scanned.
pub fn list<R: Rows>(
    rows: &R,
    listed: ListKind,
    filter: &RecordFilter,
    after: &[u8],
    limit: usize,
) -> Result<Listing, R::Error> {
    let (table, first, end, newest_first) = listed.key_range();
    let (from, to) = match (after.is_empty(), newest_first) {
        (true, _) => (first.to_vec(), end.to_vec()),
        // Clamp the client's cursor, so that it cannot reach rows of another list.
        (false, false) => (keys::after(after).max(first.to_vec()), end.to_vec()),
        (false, true) => (first.to_vec(), after.to_vec()),
    };
    let (from, to) = match filter.id.is_empty() {
        true => (from, to),
        false => {
            let own = listed.key_prefix(&filter.id);
            let end = if listed == ListKind::Collected { keys::end_of(&own) } else { keys::after(&own) };
            (from.max(own), to.min(end))
        }
    };
    let (limit, mut scanned, mut more) = (limit.clamp(1, MAX_PAGE), Vec::new(), false);
    rows.scan(table, &from, &to, newest_first, &mut |key, value| {
        more = scanned.len() == MAX_SCANNED_ROWS;
        if !more {
            scanned.push((key.to_vec(), value.to_vec()));
        }
        !more
    })?;
    let (mut found, mut last) = (Vec::new(), Vec::new());
    for (key, value) in scanned {
        if found.len() == limit {
            more = true;
            break;
        }
        last.clone_from(&key);
        found.extend(filter_row(rows, listed, filter, &key, value)?.map(|value| (key, value)));
    }
    Ok((found, if more { last } else { Vec::new() }))
}

/// Returns the row in its response encoding, or `None` if it does not match the filter.
fn filter_row<R: Rows>(
    rows: &R,
    listed: ListKind,
    filter: &RecordFilter,
    key: &[u8],
    value: Vec<u8>,
) -> Result<Option<Vec<u8>>, R::Error> {
    let of_case = |case: &str| filter.case.is_empty() || filter.case == case;
    let of = |person: PersonId| filter.person.is_none_or(|wanted| wanted == person);
    let fits = match listed {
        ListKind::Cases => {
            let case: Case = expect_intact(decode(&value), Table::Case);
            of_case(&case.number) && filter.person.is_none_or(|wanted| case.people.contains(&wanted))
        }
        ListKind::Scopes => {
            let scope: Scope = expect_intact(decode(&value), Table::Scope);
            of_case(&scope.case) && of(scope.auditor)
        }
        ListKind::Holds => of_case(&expect_intact(decode::<Hold>(&value), Table::Hold).case),
        ListKind::Retention
        | ListKind::Notices
        | ListKind::Acceptances
        | ListKind::Collected
        | ListKind::MinRetention => true,
        ListKind::Collections => {
            let case = expect_intact(decode::<Collection>(&value), Table::Keeping).case;
            of_case(&case)
                && match (filter.person, filter.in_force_us) {
                    (Some(person), Some(now_us)) => !scopes(rows, person, &case, now_us, Grant::Reading)?.is_empty(),
                    (Some(person), None) => case_of(rows, &case)?.is_some_and(|case| case.people.contains(&person)),
                    (None, _) => true,
                }
        }
        ListKind::AuditEvents => {
            let index = u64::from_be_bytes(key.try_into().expect("keys of this table are indexes"));
            let Some(event) = AuditEvent::at(rows, index)? else { return Ok(None) };
            let header = &event.entry.header;
            let fits =
                of(header.actor) && filter.kind.is_none_or(|wanted| wanted == header.kind) && of_case(&event.case);
            return Ok(fits.then(|| event.encode()));
        }
    };
    Ok(fits.then_some(value))
}

pub fn is_officer<R: Rows>(rows: &R, person: PersonId) -> Result<bool, R::Error> {
    Ok(account_of(rows, person)?.attributes.has(Attribute::Officer))
}

pub fn case_of<R: Rows>(rows: &R, number: &str) -> Result<Option<Case>, R::Error> {
    let Some(key) = key(number) else { return Ok(None) };
    Ok(rows.get(Table::Case, &key)?.map(|row| expect_intact(decode(&row), Table::Case)))
}

pub fn collection<R: Rows>(rows: &R, id: CollectionId) -> Result<Option<Collection>, R::Error> {
    Ok(rows.get(Table::Keeping, &collection_key(id))?.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// Returns an auditor's active scopes in a case that include the `required` grant.
pub fn scopes<R: Rows>(
    rows: &R,
    auditor: PersonId,
    case: &str,
    now_us: i64,
    required: Grant,
) -> Result<Vec<Scope>, R::Error> {
    let mut found = Vec::new();
    for id in case_of(rows, case)?.map_or_else(Vec::new, |case| case.scopes) {
        let is_theirs = |scope: &Scope| scope.auditor == auditor && scope.is_in_force(now_us);
        found.extend(scope(rows, id)?.filter(|scope| is_theirs(scope) && scope.grant.includes(required)));
    }
    Ok(found)
}

/// Whether the case has an active statistics scope that covers this period. A day of tolerance at each end allows for
/// time zones.
pub fn may_count<R: Rows>(rows: &R, case: &str, time_us: Range<i64>, now_us: i64) -> Result<bool, R::Error> {
    for id in case_of(rows, case)?.map_or_else(Vec::new, |case| case.scopes) {
        let allows = |scope: Scope| {
            let Extent { from_us, until_us, .. } = scope.extent;
            let is_covered = from_us <= time_us.start + DAY_US && (until_us == 0 || time_us.end <= until_us + DAY_US);
            is_covered && scope.grant == Grant::Statistics && scope.is_in_force(now_us)
        };
        if scope(rows, id)?.is_some_and(allows) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether an auditor has an active scope that names the user and allows reading.
pub fn has_scope_covering<R: Rows>(
    rows: &R,
    auditor: PersonId,
    person: PersonId,
    now_us: i64,
) -> Result<bool, R::Error> {
    let own = RecordFilter { person: Some(auditor), ..RecordFilter::default() };
    let (ids, mut after) = (with_owners(rows, person)?, Vec::new());
    loop {
        let (found, next) = list(rows, ListKind::Scopes, &own, &after, MAX_PAGE)?;
        let scopes = found.into_iter().map(|(_, row)| expect_intact(decode::<Scope>(&row), Table::Scope));
        let mut scopes = scopes.filter(|scope| scope.is_in_force(now_us) && scope.grant.includes(Grant::Reading));
        let is_about = scopes.any(|scope| ids.iter().any(|id| scope.extent.people.contains(id)));
        if is_about || next.is_empty() {
            return Ok(is_about);
        }
        after = next;
    }
}

/// Resolves a scope's extent, or returns `None` if its groups have too many members. Members whom the auditor added
/// after the scope was requested are excluded, so that auditors cannot widen their own scope.
pub fn resolve_scope<R: Rows>(rows: &R, scope: &Scope) -> Result<Option<ResolvedExtent>, R::Error> {
    let (extent, auditor) = (&scope.extent, principal_of(rows, scope.auditor)?);
    let added_by_auditor = |group: &GroupId, member: &PersonId| -> Result<bool, R::Error> {
        let row = rows.get(Table::GroupMember, &keys::pair(group.as_bytes(), member.as_bytes()))?;
        let added = row.and_then(|row| expect_intact(Added::decode(&row), Table::GroupMember));
        Ok(added.is_some_and(|added| added.by == auditor && added.time_us >= scope.requested_us))
    };
    let mut members = Vec::new();
    for group in &extent.groups {
        let mut after = None;
        loop {
            let page = members_of(rows, *group, after.as_ref(), MAX_PAGE)?;
            after = page.items.last().copied();
            for member in page.items.into_iter().map(PersonId::from_bytes) {
                if !added_by_auditor(group, &member)? {
                    members.push(member);
                }
            }
            if members.len() > MAX_EXTENT_PEOPLE {
                return Ok(None);
            }
            if !page.more {
                break;
            }
        }
    }
    // Bots do not count towards the limit, or a user could disable a scope by creating them.
    with_bots(rows, ResolvedExtent::new(extent, members)).map(Some)
}

/// Returns the revision of the legal holds that a room shard enforces. In `meta`, returns the current revision.
pub(crate) fn holds_revision<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &audit_keys::key(row_kind::HOLDS, &[0; 16]))?;
    Ok(row.map_or(0, |row| expect_intact(decode::<(u64, u64)>(&row), Table::Keeping).0))
}

/// Returns the row in which a room shard counts its erasures.
pub(crate) fn erasures<R: Rows>(rows: &R) -> Result<Option<Bytes>, R::Error> {
    rows.get(Table::Keeping, &audit_keys::key(row_kind::ERASURES, &[0; 16]))
}

/// Returns the seq up to which retention has nothing left to erase in a room.
pub(crate) fn expired<R: Rows>(rows: &R, room: RoomId, with_labels: bool) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &audit_keys::expired_key(room, with_labels))?;
    Ok(row.map_or(0, |row| expect_intact(decode(&row), Table::Keeping)))
}

/// Returns the revision of the legal holds, and the extents of all active holds.
pub fn holds<R: Rows>(rows: &R) -> Result<(u64, Vec<ResolvedExtent>), R::Error> {
    // Read the revision first, because `rows` may advance meanwhile. A decision made without a hold must not carry a
    // revision that includes that hold.
    let revision = holds_revision(rows)?;
    let mut found = Vec::new();
    rows.scan(Table::Hold, &[], &[0xff; 17], false, &mut |id, value| {
        let hold: Hold = expect_intact(decode(value), Table::Hold);
        if hold.lifted_us == 0 {
            found.push((HoldId::from_slice(id).expect("keys of this table are ids"), hold.extent));
        }
        true
    })?;
    let resolve = |(id, extent): (HoldId, Extent)| {
        let members = if extent.groups.is_empty() { Vec::new() } else { held_members(rows, id)? };
        with_bots(rows, ResolvedExtent::new(&extent, members))
    };
    Ok((revision, found.into_iter().map(resolve).collect::<Result<_, _>>()?))
}

/// Returns all retention periods in seconds, where 0 means forever.
pub fn retention<R: Rows>(rows: &R) -> Result<Vec<(RetentionTarget, u64)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &[row_kind::EVERYTHING], &[row_kind::NOTICE], false, &mut |key, value| {
        found.push((target_of_key(key), expect_intact(decode(value), Table::Keeping)));
        true
    })?;
    Ok(found)
}

fn target_of_key(key: &[u8]) -> RetentionTarget {
    let id = *key.last_chunk().expect("keys of this table end with an id");
    match key[0] {
        row_kind::ROOM => RetentionTarget::Room(RoomId::from_bytes(id)),
        row_kind::GROUP => RetentionTarget::Group(GroupId::from_bytes(id)),
        _ => RetentionTarget::Everything,
    }
}

impl RetentionTarget {
    /// Decodes a row of [`ListKind::Retention`] into its target and its period in seconds.
    pub fn read(key: &[u8], row: &[u8]) -> Option<(Self, u64)> {
        (key.len() == 17).then(|| target_of_key(key)).zip(decode(row).ok())
    }
}

/// Returns the version and content of the current notice that conversations are recorded.
pub fn newest_notice<R: Rows>(rows: &R) -> Result<Option<(u64, Notice)>, R::Error> {
    let mut found = None;
    rows.scan(Table::Keeping, &notice_key(0), &[row_kind::ACCEPTANCE], true, &mut |key, value| {
        let version = u64::from_be_bytes(*key.last_chunk().expect("these end with a version"));
        found = Some((version, expect_intact(decode(value), Table::Keeping)));
        false
    })?;
    Ok(found)
}

impl AuditAction {
    /// Decodes an action from the content of its audit log entry.
    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, crate::base::wire::CodecError> {
        let mut r = crate::base::wire::Reader::new(content, "compliance entry");
        let action = Self::read(kind, &mut r)?;
        r.end()?;
        Ok(action)
    }
}
