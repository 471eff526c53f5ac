//! The keys of the table that holds retention rules, notices, collections and the trusted cluster time.

use crate::base::ids::{PersonId, RoomId};
use crate::meta::model::audit::RetentionTarget;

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
    /// Keyed by auditor: their scopes that were still open when their latest scope was requested.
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
    /// Keyed by hold and user: those who have been in one of the hold's groups while it was in force.
    pub(crate) const HELD_MEMBER: u8 = 35;
    /// Keyed by a hash of an emoji's creator, name and picture: the period in which the emoji was available.
    pub(crate) const EMOJI_PERIOD: u8 = 26;
    /// A single row: the numbers of the imports that may still be open.
    pub(crate) const OPEN_IMPORTS: u8 = 27;
    /// Keyed by user: the groups and zones that they have left.
    pub(crate) const FORMER: u8 = 28;
    /// A single row: the part of the audit log that has yet to be searched for former groups.
    pub(crate) const FORMER_BACKFILL: u8 = 29;
    /// A single row: when an active user last left a group to which a rule applies.
    pub(crate) const LAST_EXEMPTION: u8 = 30;
    /// Keyed by user: when they were last deactivated.
    pub(crate) const DEACTIVATED: u8 = 31;
    /// Keyed by inviter and user: who has accepted whose invitation.
    pub(crate) const INVITED: u8 = 32;
    /// Keyed by user: the time of a request for an e-mailed link that has not been created yet.
    pub(crate) const LINK_REQUEST: u8 = 33;
    /// Keyed by time and request number: the approved requests to add a user to a room.
    pub(crate) const ADMISSION: u8 = 34;
    // 36 is the row of `crate::model::group_link`.
    /// Keyed by the id of a user's locked account, which need not exist: the accounts that imports have matched them to.
    pub(crate) const IMPORTED_USER: u8 = 37;
    /// Keyed by the number of an import: when its withdrawal was approved.
    pub(crate) const WITHDRAWN_IMPORT: u8 = 38;
    // 40 is the row of `crate::read::expiring_requests`.
}

pub(crate) fn key(row_kind: u8, id: &[u8; 16]) -> [u8; 17] {
    let mut key = [row_kind; 17];
    key[1..].copy_from_slice(id);
    key
}

pub(crate) fn marks_key() -> [u8; 17] {
    key(row_kind::MARKS, &[0; 16])
}

pub(in crate::meta) fn expired_key(room: RoomId, with_labels: bool) -> [u8; 17] {
    key(if with_labels { row_kind::EXPIRED_WITH_LABELS } else { row_kind::EXPIRED }, room.as_bytes())
}

pub(in crate::meta) fn retention_key(target: RetentionTarget) -> [u8; 17] {
    match target {
        RetentionTarget::Everything => key(row_kind::EVERYTHING, &[0; 16]),
        RetentionTarget::Room(room) => key(row_kind::ROOM, room.as_bytes()),
        RetentionTarget::Group(group) => key(row_kind::GROUP, group.as_bytes()),
    }
}

pub(in crate::meta) fn notice_key(version: u64) -> [u8; 17] {
    let mut id = [0; 16];
    id[8..].copy_from_slice(&version.to_be_bytes());
    key(row_kind::NOTICE, &id)
}

pub(in crate::meta) fn acceptance_key(person: PersonId) -> [u8; 17] {
    key(row_kind::ACCEPTANCE, person.as_bytes())
}
