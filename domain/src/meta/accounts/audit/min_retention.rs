//! Minimum retention ("least times") for the contents of a room, or for what a group writes. An earlier erasure needs
//! two people or, where the law demands it, is refused until the time has passed. There is no minimum for everything at
//! once, since most laws do not allow making all contents unerasable.

use super::RetentionTarget;
use super::cases::{check_open, get};
use super::keeping::{holds_row, key, put_holds_row, reasoned, what};
use super::rows::{ScopeState, decode, encode};
use crate::base::ids::{ErasureId, GroupId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader};
use crate::meta::accounts::{Checked, Cx, Deed, acts};
use crate::model::field::{Field, coded};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    /// For how long something must be kept.
    struct LeastTime {
        /// Seconds.
        seconds: u64,
        /// Nobody may erase it before, nor take the rule back.
        strict: bool,
    }

    /// What somebody who has left a group wrote while they were in it.
    struct LeftGroup {
        /// Until then, microseconds UTC.
        until_us: i64,
        /// For how long that must be kept.
        least: LeastTime,
    }

    /// An erasure before its time.
    struct EarlyErasure {
        /// The number of the case; empty if there is none.
        case: String,
        /// The legal ground.
        ground: String,
        /// Where.
        room: RoomId,
        /// Whose messages, if a person is named.
        person: Option<PersonId>,
        /// The seqs that are named, in words.
        what: String,
        /// How it stands.
        state: ScopeState,
        /// Who asked for it.
        asked_by: PersonId,
        /// When, microseconds UTC: what is written later is not meant.
        asked_us: i64,
    }
}

impl Copy for LeastTime {}

impl LeastTime {
    /// What both ask for.
    fn and(self, other: Self) -> Self {
        Self { seconds: self.seconds.max(other.seconds), strict: self.strict || other.strict }
    }
}

fn least_key(of: RetentionTarget) -> Option<[u8; 17]> {
    match of {
        RetentionTarget::Everything => None,
        RetentionTarget::Room(room) => Some(key(what::LEAST_OF_ROOM, room.as_bytes())),
        RetentionTarget::Group(group) => Some(key(what::LEAST_OF_GROUP, group.as_bytes())),
    }
}

/// Sets a rule at once if more is kept by it and it can be taken back; else a second person is asked.
pub(super) fn set(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    match judge(cx, of, least)? {
        Ok(true) => put(cx, of, least),
        Ok(false) => acts::enter(cx, Deed::SetLeast { of, least }),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// The second person says yes. The rule may have become another one meanwhile.
pub(super) fn settle_rule(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    match judge(cx, of, least)? {
        Ok(_) => put(cx, of, least),
        Err(refusal) => Ok(Err(refusal)),
    }
}

/// Whether one person is enough for a rule.
fn judge(cx: &Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Result<Result<bool, Refusal>, ReadFailed> {
    let Some(key) = least_key(of).filter(|_| least.is_none_or(|least| least.seconds > 0)) else {
        return Ok(Err(Refusal::InvalidAction));
    };
    let before: Option<LeastTime> = get(cx.stage, Table::Keeping, &key)?;
    let kept = |before: LeastTime| least.is_some_and(|least| least.seconds >= before.seconds);
    let is_strict = least.is_some_and(|least| least.strict);
    if before.is_some_and(|before| before.strict && !(is_strict && kept(before))) {
        return Ok(Err(Refusal::KeptByLaw));
    }
    Ok(Ok(!is_strict && before.is_none_or(kept)))
}

fn put(cx: &mut Cx<'_, '_>, of: RetentionTarget, least: Option<LeastTime>) -> Checked {
    let key = least_key(of).expect("validated earlier");
    cx.stage.put(Table::Keeping, &key, least.map(|least| encode(&least)));
    // As for a hold: no shard erases anything by earlier rules once it has heard of this.
    let (revision, count) = holds_row(cx.stage)?;
    put_holds_row(cx.stage, revision + 1, count);
    Ok(Ok(()))
}

/// Somebody leaves a group: what they wrote in it must be kept as before.
pub(in crate::meta::accounts) fn left(cx: &mut Cx<'_, '_>, group: GroupId, person: PersonId) -> Result<(), ReadFailed> {
    let rule: Option<LeastTime> = get(cx.stage, Table::Keeping, &key(what::LEAST_OF_GROUP, group.as_bytes()))?;
    if let Some(least) = rule {
        let key = key(what::LEFT_GROUP, person.as_bytes());
        let before: Option<LeftGroup> = get(cx.stage, Table::Keeping, &key)?;
        let least = before.map_or(least, |before| before.least.and(least));
        cx.stage.put(Table::Keeping, &key, Some(encode(&LeftGroup { until_us: cx.time_us, least })));
    }
    Ok(())
}

/// Asks for an erasure before its time, unless that waits already.
pub(super) fn ask(
    cx: &mut Cx<'_, '_>,
    (case, ground): (&str, &str),
    room: RoomId,
    person: Option<PersonId>,
    what: &str,
) -> Checked {
    if !case.is_empty()
        && let Err(refusal) = check_open(cx.stage, case)?
    {
        return Ok(Err(refusal));
    }
    if let Err(refusal) = reasoned(ground) {
        return Ok(Err(refusal));
    }
    let id = ErasureId::derive(room, person, what);
    let before: Option<EarlyErasure> = get(cx.stage, Table::Keeping, &erasure_key(id))?;
    if before.is_some_and(|before| before.state == ScopeState::Asked) {
        return Ok(Ok(()));
    }
    if let Err(refusal) = acts::enter(cx, Deed::EraseEarly(id))? {
        return Ok(Err(refusal));
    }
    let asked = EarlyErasure {
        case: case.to_owned(),
        ground: ground.to_owned(),
        room,
        person,
        what: what.to_owned(),
        state: ScopeState::Asked,
        asked_by: cx.actor,
        asked_us: cx.time_us,
    };
    cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&asked)));
    Ok(Ok(()))
}

/// The second person says yes to an erasure, or somebody no.
pub(super) fn settle_erasure(cx: &mut Cx<'_, '_>, id: ErasureId, yes: bool) -> Checked {
    if let Some(asked) = get::<EarlyErasure>(cx.stage, Table::Keeping, &erasure_key(id))? {
        let state = if yes { ScopeState::Given } else { ScopeState::Ended };
        cx.stage.put(Table::Keeping, &erasure_key(id), Some(encode(&EarlyErasure { state, ..asked })));
    }
    Ok(Ok(()))
}

fn erasure_key(id: ErasureId) -> [u8; 17] {
    key(what::EARLY_ERASURE, id.as_bytes())
}

/// All least times, those of rooms first.
pub fn least_times<R: Rows>(rows: &R) -> Result<Vec<(RetentionTarget, LeastTime)>, R::Error> {
    let mut found = Vec::new();
    rows.scan(Table::Keeping, &[what::LEAST_OF_ROOM], &[what::LEFT_GROUP], false, &mut |key, value| {
        found.extend(read_least(key, value));
        true
    })?;
    Ok(found)
}

/// A rule by its row.
pub fn read_least(key: &[u8], row: &[u8]) -> Option<(RetentionTarget, LeastTime)> {
    let id = *key.get(1..)?.first_chunk()?;
    let of = match key[0] {
        what::LEAST_OF_ROOM => RetentionTarget::Room(RoomId::from_bytes(id)),
        what::LEAST_OF_GROUP => RetentionTarget::Group(GroupId::from_bytes(id)),
        _ => return None,
    };
    Some((of, decode(row).ok()?))
}

/// What somebody wrote in groups that they have left, if that must be kept.
pub fn left_group<R: Rows>(rows: &R, person: PersonId) -> Result<Option<LeftGroup>, R::Error> {
    let row = rows.get(Table::Keeping, &key(what::LEFT_GROUP, person.as_bytes()))?;
    Ok(row.map(|row| expect_intact(decode(&row), Table::Keeping)))
}

/// Up to when two people have let somebody erase this before its time, microseconds UTC; 0 if they have not.
pub fn erased_early<R: Rows>(rows: &R, room: RoomId, person: Option<PersonId>, what: &str) -> Result<i64, R::Error> {
    let row = rows.get(Table::Keeping, &erasure_key(ErasureId::derive(room, person, what)))?;
    let found: Option<EarlyErasure> = row.map(|row| expect_intact(decode(&row), Table::Keeping));
    Ok(found.filter(|found| found.state == ScopeState::Given).map_or(0, |found| found.asked_us))
}
