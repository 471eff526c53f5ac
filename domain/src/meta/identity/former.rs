//! Keeps the groups and zones that users have left, so that rules about the past can use the facts of that time.

use crate::base::ids::{GroupId, PersonId};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::crypto::envelope::Body;
use crate::level::WITHDRAWN_ACCESS;
use crate::limits::MAX_EXTENT_IDS;
use crate::meta::command::account::AccountAction;
use crate::meta::context::Cx;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::encoding::{decode, encode};
use crate::meta::model::policy::Policy;
use crate::meta::model::policy::segments::{Segments, Zone};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::users::account;
use crate::model::field::{Field, coded};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

/// How many earlier entries each command searches after an upgrade. That takes tens of milliseconds.
const BACKFILL_STEP: u64 = 2_048;

coded! {
    /// A group or zone that a user has left.
    struct Former {
        /// The group, or `None` for a zone.
        group: Option<GroupId>,
        zone: u16,
        /// When the user last left it, in microseconds UTC.
        until_us: i64,
        /// The user was already deactivated. The group still counts for the policy, until they are reactivated.
        is_retained: bool,
    }
}

impl Former {
    pub(in crate::meta) fn segments(&self, policy: &Policy) -> Segments {
        let zone = || Zone::from_number(self.zone.into()).map_or(Segments::NONE, Segments::zone);
        self.group.map_or_else(zone, |group| policy.of_group(group))
    }
}

pub(in crate::meta) fn of<R: Rows>(rows: &R, person: PersonId) -> Result<Vec<Former>, R::Error> {
    Ok(stored(rows.get(Table::Keeping, &key(row_kind::FORMER, person.as_bytes()))?))
}

/// When a user last left a group, in microseconds UTC.
pub fn left_group_us<R: Rows>(rows: &R, person: PersonId, group: GroupId) -> Result<Option<i64>, R::Error> {
    Ok(of(rows, person)?.into_iter().find(|former| former.group == Some(group)).map(|former| former.until_us))
}

/// When an active user last left a group to which a rule applies, in microseconds UTC, or 0.
pub fn last_exemption_us<R: Rows>(rows: &R) -> Result<i64, R::Error> {
    Ok(stored(rows.get(Table::Keeping, &key(row_kind::LAST_EXEMPTION, &[0; 16]))?))
}

pub(super) fn record_group(cx: &mut Cx<'_, '_>, person: PersonId, group: GroupId) -> Result<(), ReadFailed> {
    // The cluster's level counts, because a command of the previous level can be applied after the backfill has begun.
    if cx.view.level() < WITHDRAWN_ACCESS {
        return Ok(());
    }
    let is_retained = account(cx.stage, person)?.attributes.has(Attribute::Inactive);
    if !is_retained && !cx.view.policy.rules_for(cx.view.policy.of_group(group)).is_empty() {
        cx.stage.put(Table::Keeping, &key(row_kind::LAST_EXEMPTION, &[0; 16]), Some(encode(&cx.time_us)));
    }
    add(cx, person, Former { group: Some(group), zone: 0, until_us: cx.time_us, is_retained })
}

pub(super) fn record_zone(cx: &mut Cx<'_, '_>, person: PersonId, before: &Attributes) -> Result<(), ReadFailed> {
    let zone = before.number(Attribute::Zone).and_then(Zone::from_number).unwrap_or_default() as u16;
    add(cx, person, Former { group: None, zone, until_us: cx.time_us, is_retained: false })
}

/// Ends the groups that a user retained while they were deactivated.
pub(super) fn release_groups(cx: &mut Cx<'_, '_>, person: PersonId) -> Result<(), ReadFailed> {
    let all: Vec<Former> = stored(cx.stage.get(Table::Keeping, &key(row_kind::FORMER, person.as_bytes()))?);
    all.into_iter()
        .filter(|former| former.is_retained)
        .try_for_each(|former| add(cx, person, Former { is_retained: false, ..former }))
}

/// Schedules the search of the existing audit log, when the cluster reaches the feature level.
pub(in crate::meta) fn start_backfill(cx: &mut Cx<'_, '_>) {
    put_remaining(cx, (0, cx.stage.warm.head.size));
}

/// Whether part of the earlier audit log has yet to be searched. Every change to `meta` searches one more part.
pub fn is_backfill_pending<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(rows.get(Table::Keeping, &key(row_kind::FORMER_BACKFILL, &[0; 16]))?.is_some())
}

/// Searches the next part of the earlier audit log for users who left groups.
pub(in crate::meta) fn backfill(cx: &mut Cx<'_, '_>) -> Result<(), ReadFailed> {
    let (start, end): (u64, u64) = stored(cx.stage.get(Table::Keeping, &key(row_kind::FORMER_BACKFILL, &[0; 16]))?);
    let mut next = start;
    while next < end.min(start + BACKFILL_STEP) {
        // The entries of the current batch cannot be read yet.
        let Some((header, body)) = cx.stage.inline_entry(next)? else { break };
        if let (Kind::GroupMembersChanged, Body::Kept { content, .. }) = (header.kind, body)
            && let Ok(AccountAction::ChangeMembers { group, remove, .. }) =
                AccountAction::from_content(header.kind, &content.open())
        {
            for person in remove {
                add(cx, person, Former { group: Some(group), until_us: header.time_us, ..Former::default() })?;
            }
        }
        next += 1;
    }
    if next > start {
        put_remaining(cx, (next, end));
    }
    Ok(())
}

fn put_remaining(cx: &mut Cx<'_, '_>, range: (u64, u64)) {
    cx.stage.put(
        Table::Keeping,
        &key(row_kind::FORMER_BACKFILL, &[0; 16]),
        (range.0 < range.1).then(|| encode(&range)),
    );
}

fn add(cx: &mut Cx<'_, '_>, person: PersonId, new: Former) -> Result<(), ReadFailed> {
    let key = key(row_kind::FORMER, person.as_bytes());
    let mut all: Vec<Former> = stored(cx.stage.get(Table::Keeping, &key)?);
    match all.iter_mut().find(|known| (known.group, known.zone) == (new.group, new.zone)) {
        Some(known) if known.until_us > new.until_us => return Ok(()),
        Some(known) => *known = new,
        None => all.push(new),
    }
    if all.len() > MAX_EXTENT_IDS {
        // Joining and leaving many groups must not erase one that matters.
        all.remove(all.iter().position(|former| former.segments(&cx.view.policy).is_empty()).unwrap_or(0));
    }
    cx.stage.put(Table::Keeping, &key, Some(encode(&all)));
    Ok(())
}

fn stored<T: Field + Default>(row: Option<impl AsRef<[u8]>>) -> T {
    row.map_or_else(T::default, |row| expect_intact(decode(row.as_ref()), Table::Keeping))
}
