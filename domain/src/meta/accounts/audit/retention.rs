//! Legal holds, retention, erasures on request, and the recording notice.
//!
//! A key in [`Table::Keeping`] consists of the row kind (1 byte) and an id (16 bytes). The keys of collected messages
//! are longer: see `collections`.

use super::cases::{check_open, get};
use super::rows::{Acceptance, Hold, Notice, encode};
use super::{Extent, RetentionTarget};
use crate::base::ids::{HoldId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::{MAX_HOLDS, MAX_ISSUER_BYTES, MAX_NOTES_BYTES, MAX_REASON_BYTES};
use crate::meta::accounts::{ApprovalAction, Checked, Cx, acts};
use crate::meta::view::NoticeHead;
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// The row kinds, each of which is the first byte of a key.
pub(crate) mod row_kind {
    /// A single row. In `meta`: the revision of the holds and the number of active holds. In a room shard: the revision
    /// that the shard enforces.
    pub(crate) const HOLDS: u8 = 0;
    pub(crate) const EVERYTHING: u8 = 1;
    pub(crate) const ROOM: u8 = 2;
    pub(crate) const GROUP: u8 = 3;
    /// Recording notices, keyed by version.
    pub(crate) const NOTICE: u8 = 4;
    /// Acceptances of the notice, keyed by user.
    pub(crate) const ACCEPTANCE: u8 = 5;
    /// A single row: the number of collections.
    pub(crate) const COLLECTIONS: u8 = 6;
    /// Keyed by collection id.
    pub(crate) const COLLECTION: u8 = 7;
    /// Collected messages, keyed by collection, room and seq.
    pub(crate) const COLLECTED: u8 = 8;
    /// A single row in each room shard: the number of erasures in that shard.
    pub(crate) const ERASURES: u8 = 9;
    /// Keyed by user: their scopes that were still open when their latest scope was requested.
    pub(crate) const AUDITOR: u8 = 10;
    /// A single row in each room shard: how far the request ids of read marks have been purged.
    pub(crate) const MARKS: u8 = 17;
    /// A single row: the trusted cluster time.
    pub(crate) const TIME: u8 = 11;
    /// In room shards, keyed by room: the seq up to which no content is left for retention to erase.
    pub(crate) const EXPIRED: u8 = 12;
    /// Replaces `EXPIRED` at feature level 4, because earlier scans skipped room names and topics.
    pub(crate) const EXPIRED_WITH_LABELS: u8 = 18;
    /// Minimum retention periods, keyed by room and by group.
    pub(crate) const ROOM_MIN_RETENTION: u8 = 13;
    pub(crate) const GROUP_MIN_RETENTION: u8 = 14;
    /// Keyed by user: the minimum retention of messages written in groups that the user has left.
    pub(crate) const LEFT_GROUP: u8 = 15;
    /// Early erasure requests, keyed by an id derived from the content to erase.
    pub(crate) const EARLY_ERASURE: u8 = 16;
    /// The bot index in both directions: from a current or former owner to the bot, and from the bot to the owner.
    pub(crate) const OWNED_BOT: u8 = 24;
    pub(crate) const BOT_OWNER: u8 = 25;
    /// Keyed by a hash of an emoji's creator, name and picture: the period in which the emoji was available.
    pub(crate) const EMOJI_PERIOD: u8 = 26;
}

pub(crate) fn key(row_kind: u8, id: &[u8; 16]) -> [u8; 17] {
    let mut key = [row_kind; 17];
    key[1..].copy_from_slice(id);
    key
}

/// Returns the key of the row that records how far the request ids of read marks have been purged.
pub(crate) fn marks_key() -> [u8; 17] {
    key(row_kind::MARKS, &[0; 16])
}

pub(super) fn expired_key(room: RoomId, with_labels: bool) -> [u8; 17] {
    key(if with_labels { row_kind::EXPIRED_WITH_LABELS } else { row_kind::EXPIRED }, room.as_bytes())
}

pub(super) fn retention_key(target: RetentionTarget) -> [u8; 17] {
    match target {
        RetentionTarget::Everything => key(row_kind::EVERYTHING, &[0; 16]),
        RetentionTarget::Room(room) => key(row_kind::ROOM, room.as_bytes()),
        RetentionTarget::Group(group) => key(row_kind::GROUP, group.as_bytes()),
    }
}

pub(super) fn notice_key(version: u64) -> [u8; 17] {
    let mut id = [0; 16];
    id[8..].copy_from_slice(&version.to_be_bytes());
    key(row_kind::NOTICE, &id)
}

pub(super) fn acceptance_key(person: PersonId) -> [u8; 17] {
    key(row_kind::ACCEPTANCE, person.as_bytes())
}

/// Returns the revision of the holds and the number of active holds. In a room shard, the revision is the one that the
/// shard enforces, and the number is unused.
pub(crate) fn holds_row(stage: &Stage<'_>) -> Result<(u64, u64), ReadFailed> {
    Ok(get(stage, Table::Keeping, &key(row_kind::HOLDS, &[0; 16]))?.unwrap_or_default())
}

pub(crate) fn put_holds_row(stage: &mut Stage<'_>, revision: u64, count: u64) {
    stage.put(Table::Keeping, &key(row_kind::HOLDS, &[0; 16]), Some(encode(&(revision, count))));
}

/// Increments a room shard's count of erasures.
pub(crate) fn count_erasure(stage: &mut Stage<'_>) -> Result<(), ReadFailed> {
    let key = key(row_kind::ERASURES, &[0; 16]);
    let count: u64 = get(stage, Table::Keeping, &key)?.unwrap_or_default();
    stage.put(Table::Keeping, &key, Some(encode(&(count + 1))));
    Ok(())
}

/// Records that retention has nothing left to erase in a room up to `seq`, so that later scans skip that range.
pub(crate) fn put_expired(stage: &mut Stage<'_>, room: RoomId, seq: u64, with_labels: bool) {
    stage.put(Table::Keeping, &expired_key(room, with_labels), Some(encode(&seq)));
}

pub(super) fn check_reason(reason: &str) -> Result<(), Refusal> {
    match reason.trim().is_empty() {
        true => Err(Refusal::LookUnexplained),
        false if reason.len() > MAX_REASON_BYTES => Err(Refusal::TextTooLong),
        false => Ok(()),
    }
}

pub(super) fn place_hold(cx: &mut Cx<'_, '_>, id: HoldId, case: &str, reason: &str, extent: &Extent) -> Checked {
    if let Err(refusal) = check_reason(reason).and(check_open(cx.stage, case)?) {
        return Ok(Err(refusal));
    }
    if !extent.is_valid(true) {
        return Ok(Err(Refusal::InvalidContent));
    }
    let (revision, count) = holds_row(cx.stage)?;
    if count >= MAX_HOLDS as u64 {
        return Ok(Err(Refusal::TooMany));
    }
    let row = Hold {
        case: case.to_owned(),
        reason: reason.to_owned(),
        extent: extent.clone(),
        placed_by: cx.actor,
        placed_us: cx.time_us,
        lifted_us: 0,
    };
    cx.stage.put(Table::Hold, id.as_bytes(), Some(encode(&row)));
    put_holds_row(cx.stage, revision + 1, count + 1);
    Ok(Ok(()))
}

fn active_hold(stage: &Stage<'_>, id: HoldId) -> Result<Option<Hold>, ReadFailed> {
    Ok(get::<Hold>(stage, Table::Hold, id.as_bytes())?.filter(|hold| hold.lifted_us == 0))
}

/// Whether an active hold names this user, or is not limited by user, room or word.
pub(in crate::meta::accounts) fn holds_person(stage: &Stage<'_>, person: PersonId) -> Result<bool, ReadFailed> {
    let mut ids: Vec<HoldId> = stage.changed(Table::Hold).filter_map(|key| HoldId::from_slice(key).ok()).collect();
    stage.rows.scan(Table::Hold, &[], &keys::end_of(&[]), false, &mut |key, _| {
        ids.extend(HoldId::from_slice(key));
        true
    })?;
    for id in ids {
        let Some(Hold { extent: Extent { people, rooms, words, .. }, .. }) = active_hold(stage, id)? else { continue };
        if people.contains(&person) || (people.is_empty() && rooms.is_empty() && words.is_empty()) {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) fn check_lift(cx: &mut Cx<'_, '_>, id: HoldId) -> Checked {
    Ok(active_hold(cx.stage, id)?.map(drop).ok_or(Refusal::HoldUnknown))
}

pub(super) fn lift(cx: &mut Cx<'_, '_>, id: HoldId) -> Checked {
    let Some(hold) = active_hold(cx.stage, id)? else { return Ok(Err(Refusal::HoldUnknown)) };
    let lifted = Hold { lifted_us: cx.time_us, ..hold };
    cx.stage.put(Table::Hold, id.as_bytes(), Some(encode(&lifted)));
    let (revision, count) = holds_row(cx.stage)?;
    put_holds_row(cx.stage, revision + 1, count.saturating_sub(1));
    Ok(Ok(()))
}

/// Sets a retention rule immediately if it cannot shorten retention. Otherwise creates an approval request.
pub(super) fn request_retention(cx: &mut Cx<'_, '_>, target: RetentionTarget, rule: Option<u64>) -> Checked {
    let before = get::<u64>(cx.stage, Table::Keeping, &retention_key(target))?;
    let longer = match (before, rule) {
        // 0 means forever, which never shortens retention.
        (_, Some(0)) => true,
        // Adding or removing a rule may replace a longer one, and any finite period is shorter than forever.
        (None, _) | (_, None) | (Some(0), _) => before == rule,
        (Some(before), Some(rule)) => rule >= before,
    };
    match longer {
        true => set(cx.stage, target, rule),
        false => return acts::submit(cx, ApprovalAction::ShortenRetention { target, rule }),
    }
    Ok(Ok(()))
}

pub(super) fn set(stage: &mut Stage<'_>, target: RetentionTarget, rule: Option<u64>) {
    stage.put(Table::Keeping, &retention_key(target), rule.map(|seconds| encode(&seconds)));
}

/// Checks that an erasure states a legal basis, and that its case, if any, is open. The room's shard checks the holds.
pub(in crate::meta::accounts) fn check_erasure(cx: &mut Cx<'_, '_>, case: &str, ground: &str) -> Checked {
    if !case.is_empty()
        && let Err(refusal) = check_open(cx.stage, case)?
    {
        return Ok(Err(refusal));
    }
    Ok(check_reason(ground))
}

pub(super) fn publish(cx: &mut Cx<'_, '_>, text: &str, address: &str, programs_until_us: i64) -> Checked {
    let url = address.starts_with("https://") || address.starts_with("http://");
    let plain = address.len() <= MAX_ISSUER_BYTES && !address.chars().any(|c| c.is_control() || c.is_whitespace());
    if text.trim().is_empty() || text.len() > MAX_NOTES_BYTES || !url || !plain {
        return Ok(Err(Refusal::InvalidContent));
    }
    let version = cx.view.notice.as_ref().map_or(0, |notice| notice.version) + 1;
    let notice = Notice {
        text: text.to_owned(),
        address: address.to_owned(),
        published_by: cx.actor,
        published_us: cx.time_us,
        programs_until_us,
    };
    cx.stage.put(Table::Keeping, &notice_key(version), Some(encode(&notice)));
    cx.view.notice = Some(NoticeHead::of(version, &notice));
    // The publisher accepts the notice implicitly.
    accept(cx, version)
}

pub(super) fn accept(cx: &mut Cx<'_, '_>, version: u64) -> Checked {
    if cx.view.notice.as_ref().is_none_or(|notice| notice.version != version) {
        return Ok(Err(Refusal::NoticeChanged));
    }
    let accepted = Acceptance { version, time_us: cx.time_us };
    cx.stage.put(Table::Keeping, &acceptance_key(cx.actor), Some(encode(&accepted)));
    Ok(Ok(()))
}
