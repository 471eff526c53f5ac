//! Looks up and lists cases, scopes, holds, retention and the notice.

use super::action::{AuditAction, RetentionTarget};
use super::bots::{with_bots, with_owners};
use super::cases::key;
use super::collections::{Collection, collected_key, collection_key};
use super::deeds::RecordDeed;
use super::extent::{Extent, Reach};
use super::keeping::{self, acceptance_key, notice_key, what};
use super::rows::{Acceptance, Case, Grant, Hold, Notice, Scope, decode};
use std::ops::Range;

use bytes::Bytes;

use crate::base::ids::{CollectionId, GroupId, HoldId, PersonId, RoomId, ScopeId};
use crate::base::kind::Kind;
use crate::limits::{MAX_EXTENT_PEOPLE, MAX_PAGE};
use crate::meta::accounts::groups::Added;
use crate::meta::accounts::{Account, Attribute, members_of, voice_of};
use crate::model::field::Field;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Rows that one page looks at: it ends in milliseconds, whatever is wanted.
const LOOKED_AT: usize = 4 * MAX_PAGE;

const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// What can be listed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Listed {
    /// [`Case`]s, by number.
    Cases = 1,
    /// [`Scope`]s, by id.
    Scopes = 2,
    /// [`Hold`]s, by id.
    Holds = 3,
    /// Seconds for which contents are kept, by [`RetentionTarget`].
    Retention = 4,
    /// [`Notice`]s, the newest first.
    Notices = 5,
    /// [`Acceptance`]s, by person.
    Acceptances = 6,
    /// What was done with the record, the newest first: [`RecordDeed`]s.
    Deeds = 7,
    /// [`Collection`]s, by id.
    Collections = 8,
    /// What is in the collection with the id that is wanted, by room and seq: [`Collected`](super::Collected)s.
    Collected = 9,
    /// For how long contents must be kept: [`LeastTime`](super::LeastTime)s, by [`RetentionTarget`].
    LeastTimes = 10,
}

impl Listed {
    /// The one with this number.
    pub const fn from_number(number: u8) -> Option<Self> {
        Some(match number {
            1 => Self::Cases,
            2 => Self::Scopes,
            3 => Self::Holds,
            4 => Self::Retention,
            5 => Self::Notices,
            6 => Self::Acceptances,
            7 => Self::Deeds,
            8 => Self::Collections,
            9 => Self::Collected,
            10 => Self::LeastTimes,
            _ => return None,
        })
    }

    /// Its table, what its keys begin with, and whether the last ones come first.
    const fn place(self) -> (Table, &'static [u8], &'static [u8], bool) {
        match self {
            Self::Cases => (Table::Case, &[], &[0xff], false),
            Self::Scopes => (Table::Scope, &[], &[0xff; 17], false),
            Self::Holds => (Table::Hold, &[], &[0xff; 17], false),
            Self::Retention => (Table::Keeping, &[what::EVERYTHING], &[what::NOTICE], false),
            Self::Notices => (Table::Keeping, &[what::NOTICE], &[what::ACCEPTANCE], true),
            Self::Acceptances => (Table::Keeping, &[what::ACCEPTANCE], &[what::ACCEPTANCE + 1], false),
            Self::Deeds => (Table::Audited, &[], &[0xff; 9], true),
            Self::Collections => (Table::Keeping, &[what::COLLECTION], &[what::COLLECTED], false),
            Self::Collected => (Table::Keeping, &[what::COLLECTED], &[what::COLLECTED + 1], false),
            Self::LeastTimes => (Table::Keeping, &[what::LEAST_OF_ROOM], &[what::LEFT_GROUP], false),
        }
    }

    /// What the keys begin with of what has this id, or is in it.
    fn begin_with(self, id: &[u8]) -> Vec<u8> {
        match (self, CollectionId::from_slice(id)) {
            (Self::Collections, Ok(id)) => collection_key(id).to_vec(),
            (Self::Collected, Ok(id)) => collected_key(id).to_vec(),
            _ => id.to_vec(),
        }
    }
}

/// Which of them. What is not said is any.
#[derive(Clone, Debug, Default)]
pub struct RecordFilter {
    /// Of the case with this number.
    pub case: String,
    /// Of this person: the auditor, who works on a case, who did it.
    pub person: Option<PersonId>,
    /// Collections only of cases in which the person has a scope in force at this time, microseconds UTC.
    pub in_force_us: Option<i64>,
    /// Entries of this kind.
    pub kind: Option<Kind>,
    /// The one with this key.
    pub id: Vec<u8>,
}

/// Rows by key, and where the next page goes on; empty after the last.
pub type Listing = (Vec<(Vec<u8>, Vec<u8>)>, Vec<u8>);

/// A page of rows. `after`: the last key that the page before has looked at.
pub fn list<R: Rows>(
    rows: &R,
    listed: Listed,
    filter: &RecordFilter,
    after: &[u8],
    limit: usize,
) -> Result<Listing, R::Error> {
    let (table, first, end, newest_first) = listed.place();
    let (from, to) = match (after.is_empty(), newest_first) {
        (true, _) => (first.to_vec(), end.to_vec()),
        // Whatever a client says, it is shown nothing but this list.
        (false, false) => (keys::after(after).max(first.to_vec()), end.to_vec()),
        (false, true) => (first.to_vec(), after.to_vec()),
    };
    let (from, to) = match filter.id.is_empty() {
        true => (from, to),
        false => {
            let own = listed.begin_with(&filter.id);
            let end = if listed == Listed::Collected { keys::end_of(&own) } else { keys::after(&own) };
            (from.max(own), to.min(end))
        }
    };
    let (limit, mut looked, mut more) = (limit.clamp(1, MAX_PAGE), Vec::new(), false);
    rows.scan(table, &from, &to, newest_first, &mut |key, value| {
        more = looked.len() == LOOKED_AT;
        if !more {
            looked.push((key.to_vec(), value.to_vec()));
        }
        !more
    })?;
    let (mut found, mut last) = (Vec::new(), Vec::new());
    for (key, value) in looked {
        if found.len() == limit {
            more = true;
            break;
        }
        last.clone_from(&key);
        found.extend(fitting(rows, listed, filter, &key, value)?.map(|value| (key, value)));
    }
    Ok((found, if more { last } else { Vec::new() }))
}

/// The row as it is told, if it is wanted.
fn fitting<R: Rows>(
    rows: &R,
    listed: Listed,
    filter: &RecordFilter,
    key: &[u8],
    value: Vec<u8>,
) -> Result<Option<Vec<u8>>, R::Error> {
    let of_case = |case: &str| filter.case.is_empty() || filter.case == case;
    let of = |person: PersonId| filter.person.is_none_or(|wanted| wanted == person);
    let fits = match listed {
        Listed::Cases => {
            let case: Case = expect_intact(decode(&value), Table::Case);
            of_case(&case.number) && filter.person.is_none_or(|wanted| case.people.contains(&wanted))
        }
        Listed::Scopes => {
            let scope: Scope = expect_intact(decode(&value), Table::Scope);
            of_case(&scope.case) && of(scope.auditor)
        }
        Listed::Holds => of_case(&expect_intact(decode::<Hold>(&value), Table::Hold).case),
        Listed::Retention | Listed::Notices | Listed::Acceptances | Listed::Collected | Listed::LeastTimes => true,
        Listed::Collections => {
            let case = expect_intact(decode::<Collection>(&value), Table::Keeping).case;
            of_case(&case)
                && match (filter.person, filter.in_force_us) {
                    (Some(person), Some(now_us)) => !scopes(rows, person, &case, now_us, Grant::Reading)?.is_empty(),
                    (Some(person), None) => case_of(rows, &case)?.is_some_and(|case| case.people.contains(&person)),
                    (None, _) => true,
                }
        }
        Listed::Deeds => {
            let index = u64::from_be_bytes(key.try_into().expect("keys of this table are indexes"));
            let Some(deed) = RecordDeed::at(rows, index)? else { return Ok(None) };
            let header = &deed.entry.header;
            let fits =
                of(header.actor) && filter.kind.is_none_or(|wanted| wanted == header.kind) && of_case(&deed.case);
            return Ok(fits.then(|| deed.encode()));
        }
    };
    Ok(fits.then_some(value))
}

/// Whether a person is a records officer.
pub fn is_officer<R: Rows>(rows: &R, person: PersonId) -> Result<bool, R::Error> {
    let row = rows.get(Table::Account, person.as_bytes())?;
    Ok(row.is_some_and(|row| expect_intact(Account::decode(&row), Table::Account).attributes.has(Attribute::Officer)))
}

/// The case with this number.
pub fn case_of<R: Rows>(rows: &R, number: &str) -> Result<Option<Case>, R::Error> {
    let Some(key) = key(number) else { return Ok(None) };
    Ok(rows.get(Table::Case, &key)?.map(|row| expect_intact(decode(&row), Table::Case)))
}

/// The collection with this id.
pub fn collection<R: Rows>(rows: &R, id: CollectionId) -> Result<Option<Collection>, R::Error> {
    Ok(rows.get(Table::Keeping, &collection_key(id))?.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// The scope with this id.
pub fn scope<R: Rows>(rows: &R, id: ScopeId) -> Result<Option<Scope>, R::Error> {
    Ok(rows.get(Table::Scope, id.as_bytes())?.map(|row| expect_intact(decode(&row), Table::Scope)))
}

/// The hold with this id.
pub(super) fn hold<R: Rows>(rows: &R, id: HoldId) -> Result<Option<Hold>, R::Error> {
    Ok(rows.get(Table::Hold, id.as_bytes())?.map(|row| expect_intact(decode(&row), Table::Hold)))
}

/// An auditor's scopes in a case that are in force, and good for what is `wanted`.
pub fn scopes<R: Rows>(
    rows: &R,
    auditor: PersonId,
    case: &str,
    now_us: i64,
    wanted: Grant,
) -> Result<Vec<Scope>, R::Error> {
    let mut found = Vec::new();
    for id in case_of(rows, case)?.map_or_else(Vec::new, |case| case.scopes) {
        let is_theirs = |scope: &Scope| scope.auditor == auditor && scope.is_in_force(now_us);
        found.extend(scope(rows, id)?.filter(|scope| is_theirs(scope) && scope.grant.includes(wanted)));
    }
    Ok(found)
}

/// Whether two people have let it be counted, for a case, how much was said within this time. Days begin where people
/// are: one more or less is let pass.
pub fn may_count<R: Rows>(rows: &R, case: &str, time_us: Range<i64>, now_us: i64) -> Result<bool, R::Error> {
    for id in case_of(rows, case)?.map_or_else(Vec::new, |case| case.scopes) {
        let lets = |scope: Scope| {
            let Extent { from_us, until_us, .. } = scope.extent;
            let is_covered = from_us <= time_us.start + DAY_US && (until_us == 0 || time_us.end <= until_us + DAY_US);
            is_covered && scope.grant == Grant::Figures && scope.is_in_force(now_us)
        };
        if scope(rows, id)?.is_some_and(lets) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether an auditor has a scope in force that names a person, and by which one reads.
pub fn scope_about<R: Rows>(rows: &R, auditor: PersonId, person: PersonId, now_us: i64) -> Result<bool, R::Error> {
    let own = RecordFilter { person: Some(auditor), ..RecordFilter::default() };
    let (ids, mut after) = (with_owners(rows, person)?, Vec::new());
    loop {
        let (found, next) = list(rows, Listed::Scopes, &own, &after, MAX_PAGE)?;
        let scopes = found.into_iter().map(|(_, row)| expect_intact(decode::<Scope>(&row), Table::Scope));
        let mut scopes = scopes.filter(|scope| scope.is_in_force(now_us) && scope.grant.includes(Grant::Reading));
        let is_about = scopes.any(|scope| ids.iter().any(|id| scope.extent.people.contains(id)));
        if is_about || next.is_empty() {
            return Ok(is_about);
        }
        after = next;
    }
}

/// What a scope shows, with the members of its groups; none if they are more than can be looked for. Whom its auditor
/// has brought into a group since the scope was asked for is not among them: nobody widens their own scope.
pub fn reach<R: Rows>(rows: &R, scope: &Scope) -> Result<Option<Reach>, R::Error> {
    let (extent, auditor) = (&scope.extent, voice_of(rows, scope.auditor)?);
    let own = |group: &GroupId, member: &PersonId| -> Result<bool, R::Error> {
        let row = rows.get(Table::GroupMember, &keys::pair(group.as_bytes(), member.as_bytes()))?;
        let added = row.and_then(|row| expect_intact(Added::decode(&row), Table::GroupMember));
        Ok(added.is_some_and(|added| added.by == auditor && added.time_us >= scope.asked_us))
    };
    let mut members = Vec::new();
    for group in &extent.groups {
        let mut after = None;
        loop {
            let page = members_of(rows, *group, after.as_ref(), MAX_PAGE)?;
            after = page.items.last().copied();
            for member in page.items.into_iter().map(PersonId::from_bytes) {
                if !own(group, &member)? {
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
    with_bots(rows, Reach::new(extent, members)).map(Some)
}

/// The revision of the holds that a shard heeds; in meta: of those that are in force.
pub(crate) fn heeded<R: Rows>(rows: &R) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &keeping::key(what::HOLDS, &[0; 16]))?;
    Ok(row.map_or(0, |row| expect_intact(decode::<(u64, u64)>(&row), Table::Keeping).0))
}

/// The row of a shard of rooms that counts what was erased there.
pub(crate) fn erasures<R: Rows>(rows: &R) -> Result<Option<Bytes>, R::Error> {
    rows.get(Table::Keeping, &keeping::key(what::ERASURES, &[0; 16]))
}

/// Up to which seq of a room nothing is left whose time could end.
pub(crate) fn expired<R: Rows>(rows: &R, room: RoomId, with_labels: bool) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &keeping::expired_key(room, with_labels))?;
    Ok(row.map_or(0, |row| expect_intact(decode(&row), Table::Keeping)))
}

/// All holds that are in force, and their revision.
pub fn holds<R: Rows>(rows: &R) -> Result<(u64, Vec<Reach>), R::Error> {
    // Before the holds: `rows` may go on meanwhile, and what is judged without a hold must not bear a revision that has
    // it.
    let revision = heeded(rows)?;
    let mut found = Vec::new();
    rows.scan(Table::Hold, &[], &[0xff; 17], false, &mut |_, value| {
        let hold: Hold = expect_intact(decode(value), Table::Hold);
        if hold.lifted_us == 0 {
            found.push(Reach::new(&hold.extent, Vec::new()));
        }
        true
    })?;
    Ok((revision, found.into_iter().map(|hold| with_bots(rows, hold)).collect::<Result<_, _>>()?))
}

/// For how long contents are kept, seconds; 0: for ever.
pub fn retention<R: Rows>(rows: &R) -> Result<Vec<(RetentionTarget, u64)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &[what::EVERYTHING], &[what::NOTICE], false, &mut |key, value| {
        found.push((kept_of(key), expect_intact(decode(value), Table::Keeping)));
        true
    })?;
    Ok(found)
}

fn kept_of(key: &[u8]) -> RetentionTarget {
    let id = *key.last_chunk().expect("keys of this table end with an id");
    match key[0] {
        what::ROOM => RetentionTarget::Room(RoomId::from_bytes(id)),
        what::GROUP => RetentionTarget::Group(GroupId::from_bytes(id)),
        _ => RetentionTarget::Everything,
    }
}

impl RetentionTarget {
    /// What a row of [`Listed::Retention`] is for, by its key, and for how many seconds.
    pub fn read(key: &[u8], row: &[u8]) -> Option<(Self, u64)> {
        (key.len() == 17).then(|| kept_of(key)).zip(decode(row).ok())
    }
}

/// The notice that is in force, and its version.
pub fn newest_notice<R: Rows>(rows: &R) -> Result<Option<(u64, Notice)>, R::Error> {
    let mut found = None;
    rows.scan(Table::Keeping, &notice_key(0), &[what::ACCEPTANCE], true, &mut |key, value| {
        let version = u64::from_be_bytes(*key.last_chunk().expect("these end with a version"));
        found = Some((version, expect_intact(decode(value), Table::Keeping)));
        false
    })?;
    Ok(found)
}

/// The newest notice that a person has accepted; 0 if none.
pub(in crate::meta) fn accepted<R: Rows>(rows: &R, person: PersonId) -> Result<u64, R::Error> {
    let row = rows.get(Table::Keeping, &acceptance_key(person))?;
    Ok(row.map_or(0, |row| expect_intact(decode::<Acceptance>(&row), Table::Keeping).version))
}

impl AuditAction {
    /// Reads what the record keeps of one.
    ///
    /// # Errors
    /// When it is none.
    pub fn from_content(kind: Kind, content: &[u8]) -> Result<Self, crate::base::wire::CodecError> {
        let mut r = crate::base::wire::Reader::new(content, "compliance entry");
        let action = Self::read(kind, &mut r)?;
        r.end()?;
        Ok(action)
    }
}

impl Field for (u64, u64) {
    const EXAMPLE: Self = (1, 2);

    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn read(r: &mut crate::base::wire::Reader<'_>) -> Result<Self, crate::base::wire::CodecError> {
        Ok((u64::read(r)?, u64::read(r)?))
    }
}
