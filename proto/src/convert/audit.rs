//! Converts audit data into the messages that auditors, records officers and operators receive.
//!
//! The functions that take the key and value of a `meta` row return `None` if the row cannot be decoded.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use hansard_domain::meta::compliance::audit::{
    Acceptance, Case, Collection, Extent, Grant, Hold, Notice, RetentionTarget, Scope, decode_min_retention,
};
use hansard_domain::meta::compliance::throttle::{MASS_DEACTIVATION, SendBlock};
use hansard_domain::{Content, ContentState, File, HoldId, PersonId, ReviewItem, ScopeId};

pub use super::audit_event::audit_event;
use super::{clamped_timestamp, optional_timestamp, person_text};
use crate::v1;

/// A function that converts the key and value of a `meta` row into an API message.
pub type RowConverter<T> = fn(&[u8], &[u8]) -> Option<T>;

pub fn case(_key: &[u8], row: &[u8]) -> Option<v1::Case> {
    let case = Case::decode(row).ok()?;
    Some(v1::Case {
        number: case.number,
        title: case.title,
        people: case.people.iter().map(ToString::to_string).collect(),
        opened_by: person_text(case.opened_by),
        opened: optional_timestamp(case.opened_us),
        closed: optional_timestamp(case.closed_us),
    })
}

pub fn scope(key: &[u8], row: &[u8]) -> Option<v1::AuditScope> {
    let scope = Scope::decode(row).ok()?;
    Some(v1::AuditScope {
        id: ScopeId::from_slice(key).ok()?.to_string(),
        case: scope.case,
        auditor: scope.auditor.to_string(),
        extent: Some(extent(&scope.extent)),
        ends: optional_timestamp(scope.ends_us),
        state: scope.state as i32,
        asked_by: scope.requested_by.to_string(),
        asked: optional_timestamp(scope.requested_us),
        exports_direct: scope.grant == Grant::DirectExports,
        reviews_alone: scope.grant == Grant::Reviews,
        figures_alone: scope.grant == Grant::Statistics,
    })
}

pub fn hold(key: &[u8], row: &[u8]) -> Option<v1::Hold> {
    let hold = Hold::decode(row).ok()?;
    Some(v1::Hold {
        id: HoldId::from_slice(key).ok()?.to_string(),
        case: hold.case,
        reason: hold.reason,
        extent: Some(extent(&hold.extent)),
        placed_by: person_text(hold.placed_by),
        placed: optional_timestamp(hold.placed_us),
        lifted: optional_timestamp(hold.lifted_us),
    })
}

fn extent(extent: &Extent) -> v1::Extent {
    v1::Extent {
        people: extent.people.iter().map(ToString::to_string).collect(),
        groups: extent.groups.iter().map(ToString::to_string).collect(),
        rooms: extent.rooms.iter().map(ToString::to_string).collect(),
        from: optional_timestamp(extent.from_us),
        until: optional_timestamp(extent.until_us),
        words: extent.words.clone(),
    }
}

pub fn collection(_key: &[u8], row: &[u8]) -> Option<v1::Collection> {
    let Collection { case, name, note, created_by: made_by, created_us: made_us, messages } =
        Collection::decode(row).ok()?;
    Some(v1::Collection { case, name, note, messages, made_by: made_by.to_string(), made: optional_timestamp(made_us) })
}

/// Converts one version of the recording notice that users must accept.
pub fn notice(key: &[u8], row: &[u8]) -> Option<v1::Notice> {
    let notice = Notice::decode(row).ok()?;
    Some(v1::Notice {
        version: u64::from_be_bytes(*key.last_chunk()?),
        text: notice.text,
        address: notice.address,
        published_by: notice.published_by.to_string(),
        published: optional_timestamp(notice.published_us),
        programs_until: optional_timestamp(notice.programs_until_us),
    })
}

pub fn acceptance(key: &[u8], row: &[u8]) -> Option<v1::Acceptance> {
    let (person, accepted) = (PersonId::from_slice(key.get(1..)?).ok()?, Acceptance::decode(row).ok()?);
    Some(v1::Acceptance {
        person: person.to_string(),
        version: accepted.version,
        time: optional_timestamp(accepted.time_us),
    })
}

/// Converts a retention rule, which is the maximum time for which content is kept.
pub fn retention(key: &[u8], row: &[u8]) -> Option<v1::Retention> {
    let (of, seconds) = RetentionTarget::read(key, row)?;
    let of = match of {
        RetentionTarget::Everything => v1::retention::Of::Everything(true),
        RetentionTarget::Room(room) => v1::retention::Of::Room(room.to_string()),
        RetentionTarget::Group(group) => v1::retention::Of::Group(group.to_string()),
    };
    Some(v1::Retention { of: Some(of), keep: retention_period(seconds) })
}

pub fn min_retention(key: &[u8], row: &[u8]) -> Option<v1::LeastTime> {
    let (of, minimum) = decode_min_retention(key, row)?;
    let of = match of {
        RetentionTarget::Room(room) => Some(v1::least_time::Of::Room(room.to_string())),
        RetentionTarget::Group(group) => Some(v1::least_time::Of::Group(group.to_string())),
        RetentionTarget::Everything => None,
    };
    Some(v1::LeastTime { of, keep: retention_period(minimum.seconds), strict: minimum.strict })
}

/// Converts a retention period. 0 seconds, which means for ever, becomes `None`.
pub fn retention_period(seconds: u64) -> Option<prost_types::Duration> {
    let seconds = i64::try_from(seconds).ok().filter(|seconds| *seconds > 0)?;
    Some(prost_types::Duration { seconds, nanos: 0 })
}

pub fn blocked_sender(person: PersonId, stop: &SendBlock) -> v1::StoppedSending {
    v1::StoppedSending {
        person: person_text(person),
        since: Some(clamped_timestamp(stop.since_us)),
        until: Some(clamped_timestamp(stop.ends_us())),
        leavers: stop.fingerprint == MASS_DEACTIVATION,
        host: stop.host.clone(),
        talks: stop.conversations,
    }
}

/// Converts an entry for an auditor. `state` is the number of a [`ContentState`].
pub fn conversation_entry(event: v1::Event, state: u32) -> v1::TalkEntry {
    let state = match state {
        number if number == ContentState::Edited as u32 => v1::ContentState::Edited,
        number if number == ContentState::Redacted as u32 => v1::ContentState::Redacted,
        _ => v1::ContentState::Shown,
    };
    v1::TalkEntry { event: Some(event), state: state.into() }
}

/// Converts a quarantined file. `position` is the file's position in `message`. The file's state comes from
/// `verdict_event`.
pub fn quarantined(position: u32, file: v1::File, message: v1::Event, verdict_event: v1::Event) -> v1::QuarantinedFile {
    // The verdict may have been erased in the meantime.
    let verdict = verdict_event.file_verdict.unwrap_or_default();
    v1::QuarantinedFile {
        room: message.room,
        seq: message.seq,
        file: position,
        what: Some(v1::File { state: verdict.state, ..file }),
        sender: message.sender,
        sent: message.time,
        verdict: Some(verdict),
        judged: verdict_event.time,
    }
}

pub fn file(file: File, state: v1::FileState) -> v1::File {
    let File { name, bytes, media_type, sha256, .. } = file;
    v1::File { name, bytes, media_type, sha256: HEXLOWER.encode(&sha256), state: state.into() }
}

/// An item of the review queue, with the context that a reviewer needs to decide on it.
#[derive(Debug)]
pub struct QueuedReview {
    /// The item's number in the shard's queue.
    pub number: u64,
    pub item: ReviewItem,
    /// The encoded content under review. Empty if it has been erased.
    pub content: Bytes,
    /// Empty for a DM.
    pub room_name: String,
    /// The other participant of a DM.
    pub peer: Option<PersonId>,
}

/// Converts an item of the review queue. Returns `None` if its content cannot be decoded.
pub fn review(QueuedReview { number, item, content, room_name, peer }: QueuedReview) -> Option<v1::ReviewItem> {
    let content = Content::decode(&content).ok()?;
    let room = item.action.place().unwrap_or_default();
    // Files of a message that has already been posted get their verdict in its room.
    let state = if item.seq == 0 { v1::FileState::Waiting } else { v1::FileState::Unspecified };
    let files = content.attached().into_iter().map(|attached| file(attached, state)).collect();
    let text = [content.text, content.name, content.reason, content.reaction].into_iter().flatten().next();
    let decided = item.decided;
    Some(v1::ReviewItem {
        id: format!("{room}.{number}"),
        reason: item.reason as i32,
        rules: item.rules.lines().map(str::to_owned).collect(),
        room: room.to_string(),
        writer: item.writer.to_string(),
        written: Some(clamped_timestamp(item.written_us)),
        kind: item.action.kind().map_or("", |kind| kind.name()).to_owned(),
        seq: item.seq,
        target_seq: item.action.target().unwrap_or(0),
        text: text.unwrap_or_default(),
        topic: content.topic.unwrap_or_default(),
        decision: decided.as_ref().map_or(0, |decided| decided.decision as i32),
        decided_by: decided.as_ref().map(|decided| decided.by.to_string()).unwrap_or_default(),
        decided: decided.as_ref().map(|decided| clamped_timestamp(decided.time_us)),
        note: decided.map(|decided| decided.note).unwrap_or_default(),
        files,
        room_name,
        peer: peer.map(person_text).unwrap_or_default(),
    })
}
