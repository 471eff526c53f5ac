//! The only interface between the rules and storage: tables of bytes, ordered by key.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Bound, Deref};

use bytes::Bytes;

use crate::base::wire::CodecError;

macro_rules! tables {
    ($($(#[$doc:meta])* $name:ident = $number:literal),* $(,)?) => {
        /// A table of a shard. The numbers are part of the storage keys.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u8)]
        pub enum Table {
            $($(#[$doc])* $name = $number,)*
        }

        impl Table {
            /// Every table, in the order of their numbers.
            pub const ALL: &'static [Table] = &[$(Table::$name),*];
        }
    };
}

impl Table {
    /// Whether the table's rows hold only ids, numbers and hashes, so that an encrypting store leaves them unencrypted.
    /// All other tables are encrypted.
    pub const fn is_metadata_only(self) -> bool {
        matches!(
            self,
            Self::Head
                | Self::Room
                | Self::Member
                | Self::PersonRoom
                | Self::Leaves
                | Self::Subtree
                | Self::ReadMark
                | Self::PublicRoom
                | Self::Made
                | Self::Invitation
                | Self::Subject
                | Self::Shard
                | Self::Slot
                | Self::Epoch
                | Self::Cluster
                | Self::OfficeState
                | Self::Cut
                | Self::Thread
                | Self::Reply
                | Self::Mentioned
                | Self::Mentions
                | Self::Pins
                | Self::Unique
                | Self::PersonWord
                | Self::GroupMember
                | Self::PersonGroup
                | Self::PersonContact
                | Self::ContactEnd
                | Self::ContentKey
                | Self::Quarantine
                | Self::LinkPreview
                | Self::HookDelivery
                | Self::EntryIndex
                | Self::Branch
                | Self::NewestBranch
                | Self::Saved
                | Self::Reminder
                | Self::TimeIndex
                | Self::Imported
        )
    }
}

tables! {
    /// One row: the audit log's size, Merkle frontier and latest time.
    Head = 0,
    /// room -> its state.
    Room = 1,
    /// room, user -> membership.
    Member = 2,
    /// user, room -> nothing: the rooms of a user.
    PersonRoom = 3,
    /// room, last seq -> a block of entries and their contents, added by one batch.
    Event = 4,
    /// last index -> a block of audit log entries, each inline or a pointer into a room.
    Record = 5,
    /// user, scope, last request id -> a block of request outcomes. In `meta`, one request per row.
    Dedup = 6,
    /// index / 256 -> 256 leaf hashes.
    Leaves = 7,
    /// user, room -> read mark.
    ReadMark = 8,
    /// room -> nothing: the public rooms.
    PublicRoom = 9,
    /// room, message seq -> the reactions and their counts.
    Reaction = 10,
    /// room, user, message seq -> the user's reactions.
    Reacted = 11,
    /// user, room -> nothing: the rooms that the user has left and is invited to rejoin.
    Invitation = 12,
    /// user -> a day, and the user's quota counts for that day.
    Made = 13,
    /// meta: user -> issuer, subject, epoch.
    Person = 16,
    /// meta: hash of issuer and subject -> user.
    Subject = 17,
    /// meta: node -> name, site, address, state.
    Node = 18,
    /// meta: shard -> ordinal, voters, epoch.
    Shard = 19,
    /// meta: one row: the slot table.
    Slot = 20,
    // 21 is reserved. It was meant for moved rooms.
    /// meta: hash of a token's id -> token's id, expiry.
    Revoked = 22,
    /// meta: user -> token epoch, unless it is 0.
    Epoch = 23,
    /// meta: one row: cluster, feature level, revision.
    Cluster = 24,
    /// room, message seq -> the number of replies, and the latest ones.
    Thread = 32,
    /// room, message seq, reply seq -> whether the reply is deleted.
    Reply = 33,
    /// user, room -> the newest messages that mention the user. The system user's rows hold room-wide mentions.
    Mentioned = 34,
    /// room, message seq -> the mentioned users.
    Mentions = 35,
    /// room -> its pinned messages.
    Pins = 36,
    /// meta: user -> revision, attributes.
    Account = 40,
    /// meta: hash of a user name, a group name, or the company directory's id for either -> the user or group.
    Unique = 41,
    /// meta: word prefix, user -> nothing: the index for searching users.
    PersonWord = 42,
    /// meta: user, kind -> revision, text.
    Notes = 43,
    /// meta: credential -> kind, user, time, attributes.
    Credential = 44,
    /// meta: user -> the user's credentials.
    Keyring = 45,
    /// meta: group -> revision, member count, attributes.
    Group = 46,
    /// meta: group, user -> nothing.
    GroupMember = 47,
    /// meta: user, group -> nothing.
    PersonGroup = 48,
    /// meta: number -> an approval request.
    Act = 49,
    /// meta: one row: the operators and the pending approval requests.
    Board = 50,
    /// meta: version -> a policy; 0 -> the active version. A room shard has only row 0, with the version that it
    /// enforces.
    Book = 51,
    /// meta: two users -> the period for which they are an approved contact.
    Contact = 52,
    /// meta: number -> a contact request.
    ContactAsk = 53,
    /// meta: case number -> the case's subject and assigned users.
    Case = 54,
    /// meta: scope -> the data that its auditor may read.
    Scope = 55,
    /// worker, shard -> the worker's position in the shard's audit log.
    Cursor = 56,
    /// meta: legal hold -> the content that it protects.
    Hold = 57,
    /// meta: entry index -> the entry's kind: the index of audit events.
    Audited = 58,
    /// meta: retention periods, notices and their acceptances. A room shard also has a row for the legal holds that it
    /// enforces.
    Keeping = 59,
    /// Used only by an encrypting store: room, last seq of an `Event` row, number -> the keys of that row's contents.
    ContentKey = 60,
    /// height, index -> the hash of a complete subtree of the Merkle tree, at every eighth height above the leaves.
    Subtree = 63,
    /// meta: word prefix, group -> nothing: the index for searching groups.
    GroupWord = 65,
    /// whether decided, number -> a review queue item.
    Review = 66,
    /// room, message seq, file position -> the seq of the verdict that blocks the file.
    Quarantine = 70,
    /// meta: user, user -> nothing: a user's current contacts.
    PersonContact = 80,
    /// meta: time, two users -> nothing: the expiry times of current contacts.
    ContactEnd = 81,
    /// meta: user -> the content that the spam throttle has blocked for the user.
    Stopped = 82,
    /// user, room -> the user's saved messages.
    Saved = 83,
    /// time at which a worker may next send the reminder, user, room, message seq -> the time that the user chose.
    Reminder = 84,
    /// meta: site -> the settings of the office at that site.
    Office = 85,
    /// One row, in a shard with a home office: its lease and its latest network partition.
    OfficeState = 88,
    /// index of an `office_alone` entry -> the start of the isolation, and the position of its `office_back` entry.
    Cut = 89,
    /// entry index -> a command that is queued for `meta` because the office is isolated.
    Deferred = 91,
    /// One row: the number of commands that are queued for `meta`.
    DeferredHead = 92,
    /// meta: site -> its latest forced failover.
    Rescue = 94,
    /// meta: shard -> the replica that it resumed from in its latest forced failover.
    RescuedShard = 95,
    /// whether rejoined with its origin, branch -> nothing: the branches in this shard.
    Branch = 97,
    /// room -> its newest branch in this shard.
    NewestBranch = 98,
    /// user, room -> the first seq that the user has marked as unread.
    UnreadMark = 100,
    /// user, room -> the newest replies in the user's threads.
    Replied = 101,
    /// room, message seq -> the followers of its thread.
    Participants = 102,
    /// time, task, room, seq -> a marker: the tasks that the leader must run at that time.
    Timer = 103,
    /// user, room -> the user's scheduled messages, pending or refused.
    Scheduled = 104,
    /// room, message seq -> the confirmation deadline and the number of confirmations.
    AckRequest = 106,
    /// room, message seq, user -> when the user confirmed the message, or was reminded to.
    Acknowledgement = 107,
    /// user -> a day, and the number of the user's confirmation requests on that day.
    AckQuota = 108,
    /// user, room -> the threads that the user follows.
    Followed = 109,
    /// user, room -> the mentions that the user has individually marked as read.
    MentionsRead = 116,
    /// meta: user -> avatar.
    Face = 110,
    /// meta: custom group -> name, creator, members.
    CustomGroup = 111,
    /// meta: hash of a custom group's name -> the group.
    CustomGroupName = 112,
    /// meta: hash of a custom emoji's name -> name, creator, digest.
    Emoji = 113,
    /// meta: hash of a custom emoji's name -> its picture.
    EmojiPicture = 114,
    /// meta: user -> the number of the user's custom groups and emoji, and of the user's changes on one day.
    Usage = 115,
    /// meta: the push worker's public key, and the push services that it posts to.
    PushSender = 120,
    /// meta: user -> the user's push subscriptions.
    PushSubscriptions = 121,
    /// meta: user -> the browsers that the user has unsubscribed, and the results of test notifications.
    PushHistory = 146,
    /// room, seq of a pending scheduled message -> hash of the id of the token that scheduled it.
    ScheduleToken = 130,
    /// meta: hash of a revoked token's id -> nothing. Unlike a row of `Revoked`, it stays after the token expires.
    EverRevoked = 131,
    /// source table, user, time, room -> nothing: the times of a user's mentions, saved messages and similar items. One
    /// more row tracks the initial build.
    TimeIndex = 135,
    /// meta: shard -> the number of its forced failovers, and whether it is still waiting for voters.
    RescueCount = 136,
    /// meta: shard -> its home office from before a restore, until that takes effect again.
    PendingHome = 157,
    /// whether outbound, room, webhook -> its definition, its secret and its delivery state.
    Hook = 140,
    /// index of a `scheduled` entry -> the ids of the files that it keeps, until they are sent, moved or erased.
    ScheduledFiles = 141,
    /// user, room -> the user's current drafts in the room and its threads.
    Drafts = 142,
    /// user, room, thread, seq -> a marker: the versions of drafts whose text is not erased.
    DraftVersion = 143,
    /// room, message seq -> the seqs of its link previews, and of their removal.
    LinkPreview = 144,
    /// user -> a day, and the number of drafts that the user saved on that day.
    DraftQuota = 147,
    /// kind of row, two ids -> what imports have added to rooms: their items, authors and files.
    Imported = 148,
    /// meta: approval request number -> an import: its manifest, approval and result.
    Import = 149,
    /// room, seq, index -> a marker: the `hook_sent` entries that list an entry of a room.
    HookDelivery = 165,
    /// selector, index or seq -> a marker: the entries of a kind, room, user or file. One more row tracks the build.
    EntryIndex = 166,
    /// kind, room, last seq or index -> the location, key and hash of a range of archived rows.
    Page = 170,
    /// hash of a name -> an object in the backup store that holds pages.
    Object = 171,
}

/// A read-only view of the committed rows. If a shard can have archived rows, `get` and `scan` must fail when they
/// reach one that is not available; see [`Merged`](crate::archive::Merged).
pub trait Rows {
    /// A read failure, from which the caller cannot recover.
    type Error: std::error::Error + Send + Sync + 'static;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error>;

    /// Visits the rows in `from..to`, in ascending order, or descending if `reverse`. Stops when `visit` returns false.
    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), Self::Error>;

    /// Like [`Rows::get`], but treats archived rows as absent.
    fn get_local(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error> {
        self.get(table, key)
    }

    /// Like [`Rows::scan`], but skips archived rows.
    fn scan_local(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        self.scan(table, from, to, reverse, visit)
    }
}

/// A row's key. It is stored inline, because keys are short and every changed row needs one.
#[derive(Clone, Copy)]
pub struct Key {
    len: u8,
    bytes: [u8; MAX_KEY_BYTES],
}

/// The size of the longest key: a user, a scope and a request id.
pub const MAX_KEY_BYTES: usize = 48;

impl Key {
    /// Copies a key. Panics if it is longer than [`MAX_KEY_BYTES`].
    #[inline]
    pub fn new(key: &[u8]) -> Self {
        let mut bytes = [0; MAX_KEY_BYTES];
        bytes[..key.len()].copy_from_slice(key);
        Self { len: key.len() as u8, bytes }
    }
}

impl Deref for Key {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.bytes[..usize::from(self.len)]
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for Key {}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// A row's new value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    pub table: Table,
    pub key: Key,
    /// `None` deletes the row. The values of one commit may share a buffer.
    pub value: Option<Bytes>,
}

/// Rows in memory, for tests and models. Read them through [`Merged`](crate::archive::Merged) if any are archived.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct MemRows {
    rows: BTreeMap<(Table, Vec<u8>), Bytes>,
}

impl MemRows {
    pub fn commit(&mut self, changes: &[Change]) {
        for change in changes {
            let key = (change.table, change.key.to_vec());
            match &change.value {
                Some(value) => self.rows.insert(key, Bytes::copy_from_slice(value)),
                None => self.rows.remove(&key),
            };
        }
    }

    pub fn len(&self) -> usize {
        self.rows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// All rows, in order.
    pub fn iter(&self) -> impl Iterator<Item = (Table, &[u8], &Bytes)> {
        self.rows.iter().map(|((table, key), value)| (*table, &key[..], value))
    }
}

impl Rows for MemRows {
    type Error = !;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, !> {
        Ok(self.rows.get(&(table, key.to_vec())).cloned())
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), !> {
        if from >= to {
            return Ok(());
        }
        let range = (Bound::Included((table, from.to_vec())), Bound::Excluded((table, to.to_vec())));
        let mut range = self.rows.range(range);
        while let Some(((_, key), value)) = if reverse { range.next_back() } else { range.next() } {
            if !visit(key, value) {
                break;
            }
        }
        Ok(())
    }
}

/// Unwraps a decoded row. Damage that got past storage's checksums cannot be repaired here, and continuing would make
/// this replica diverge from the others, so it panics.
pub(crate) fn expect_intact<T>(decoded: Result<T, CodecError>, table: Table) -> T {
    decoded.unwrap_or_else(|error| {
        panic!("a row of table {table:?} is corrupt ({error}): wipe this node and let it rejoin")
    })
}
