//! The only seam between the rules and storage: tables of bytes in key order.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt;
use std::ops::{Bound, Deref};

use bytes::Bytes;

use crate::base::wire::CodecError;

macro_rules! tables {
    ($($(#[$doc:meta])* $name:ident = $number:literal),* $(,)?) => {
        /// A table of a shard. The numbers are part of storage's keys.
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
    /// Whether rows hold nothing but ids, numbers and hashes, so that a store that seals texts leaves them as they are.
    /// Whatever is not named here is sealed.
    pub const fn is_bare(self) -> bool {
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
                | Self::Moved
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
                | Self::Branch
                | Self::NewestBranch
                | Self::Saved
                | Self::Reminder
                | Self::TimeIndex
        )
    }
}

tables! {
    /// One row: the record's size, frontier and last time.
    Head = 0,
    /// room -> its state.
    Room = 1,
    /// room, person -> membership.
    Member = 2,
    /// person, room -> nothing: the rooms of a person.
    PersonRoom = 3,
    /// room, seq of the last of them -> entries and their contents, committed by one batch.
    Event = 4,
    /// index of the last of them -> where record entries are, or all of them.
    Record = 5,
    /// person, scope, last of the requests -> their first answers; in meta one request each.
    Dedup = 6,
    /// index / 256 -> 256 leaf hashes.
    Leaves = 7,
    /// person, room -> read mark.
    ReadMark = 8,
    /// room -> nothing: the public rooms.
    PublicRoom = 9,
    /// room, seq of a message -> what was reacted with, and how often.
    Reaction = 10,
    /// room, person, seq of a message -> what the person reacted with.
    Reacted = 11,
    /// person, room -> nothing: the rooms that the person has left and is invited to come back to.
    Invitation = 12,
    /// person -> a day, and what the person made on it.
    Made = 13,
    /// meta: person -> issuer, subject, epoch.
    Person = 16,
    /// meta: hash of issuer and subject -> person.
    Subject = 17,
    /// meta: node -> name, site, address, state.
    Node = 18,
    /// meta: shard -> ordinal, voters, epoch.
    Shard = 19,
    /// meta: one row: the slot table.
    Slot = 20,
    /// meta: room -> shard, epoch.
    Moved = 21,
    /// meta: hash of a token's id -> token's id, expiry.
    Revoked = 22,
    /// meta: person -> epoch, for those whose epoch is not 0.
    Epoch = 23,
    /// meta: one row: cluster, feature level, revision.
    Cluster = 24,
    /// room, seq of a message -> how many replies there are, and the newest.
    Thread = 32,
    /// room, seq of a message, seq of a reply to it -> whether it is redacted.
    Reply = 33,
    /// person, room -> the newest messages that mention the person; of the system: that mention everybody.
    Mentioned = 34,
    /// room, seq of a message -> whom it mentions.
    Mentions = 35,
    /// room -> its pinned messages.
    Pins = 36,
    /// meta: person -> revision, and what is known of them.
    Account = 40,
    /// meta: hash of a user name, a group's name, or what the company's directory calls either -> whose it is.
    Unique = 41,
    /// meta: the beginning of a word, person -> nothing: by what people are found.
    PersonWord = 42,
    /// meta: person, kind -> revision, text.
    Notes = 43,
    /// meta: credential -> kind, person, time, what is known of it.
    Credential = 44,
    /// meta: person -> the person's credentials.
    Keyring = 45,
    /// meta: group -> revision, count of members, what is known of it.
    Group = 46,
    /// meta: group, person -> nothing.
    GroupMember = 47,
    /// meta: person, group -> nothing.
    PersonGroup = 48,
    /// meta: number -> an act of two people.
    Act = 49,
    /// meta: one row: operators, acts that wait.
    Board = 50,
    /// meta: version -> a rule book; 0 -> which one is in force. In a shard of rooms the latter alone: by which one it
    /// goes.
    Book = 51,
    /// meta: two people -> since and until when they are an approved contact.
    Contact = 52,
    /// meta: number -> who asks for a contact.
    ContactAsk = 53,
    /// meta: a case's number -> what it is about, who works on it.
    Case = 54,
    /// meta: scope -> what its auditor may read.
    Scope = 55,
    /// worker, shard -> how far the worker has come with the shard's record.
    Cursor = 56,
    /// meta: hold -> what must be kept.
    Hold = 57,
    /// meta: index of an entry -> its kind: what was done with the record.
    Audited = 58,
    /// meta: how long contents are kept, notices, who accepted them. One row also in the others: which holds are
    /// heeded.
    Keeping = 59,
    /// Of no rule: room, seq of the last of an `Event` row, number -> the keys of its contents, where a store seals
    /// them.
    ContentKey = 60,
    /// height, index -> the hash of a complete subtree of the record's tree, at each eighth height above the leaves.
    Subtree = 63,
    /// meta: the beginning of a word, group -> nothing: by what groups are found.
    GroupWord = 65,
    /// whether it is decided, number -> what reviewers look at.
    Review = 66,
    /// room, seq of a message, a file's place in it -> the seq of the verdict by which nobody can open it.
    Quarantine = 70,
    /// meta: person, person -> nothing: the contacts of a person that last.
    PersonContact = 80,
    /// meta: time, two people -> nothing: when contacts that last are to end.
    ContactEnd = 81,
    /// meta: person -> what the brake has stopped of theirs.
    Stopped = 82,
    /// person, room -> the messages that the person keeps for later.
    Saved = 83,
    /// time, person, room, seq of a message -> the time that was chosen: when a worker may next send a reminder.
    Reminder = 84,
    /// meta: site -> what the company has set for the office there.
    Office = 85,
    /// One row, in a shard with a home: its lease, and its newest cut.
    OfficeState = 88,
    /// index of an `office_alone` -> since when the office was alone, and where its `office_back` is.
    Cut = 89,
    /// index of its entry -> a command that waits for `meta`, as the office is cut off.
    Deferred = 91,
    /// One row: how many such commands wait.
    DeferredHead = 92,
    /// meta: site -> its newest rescue.
    Rescue = 94,
    /// meta: shard -> the copy that it went on from at its newest rescue.
    RescuedShard = 95,
    /// whether it has rejoined its origin, branch -> nothing: the branches in this shard.
    Branch = 97,
    /// room -> its newest branch in this shard.
    NewestBranch = 98,
    /// person, room -> the seq from which on the person has marked the room as unread.
    UnreadMark = 100,
    /// person, room -> the newest replies in the person's threads.
    Replied = 101,
    /// room, seq of a message -> who follows its thread.
    Participants = 102,
    /// time, room, seq -> what the leader has to do then.
    Timer = 103,
    /// person, room -> the person's messages that are to be sent later, or were refused then.
    Scheduled = 104,
    /// room, seq of a message -> until when it is to be confirmed, and how many have.
    AckRequest = 106,
    /// room, seq of a message, person -> when the person confirmed it, or was reminded to.
    Acknowledgement = 107,
    /// person -> a day, and how often the person asked for confirmations on it.
    AckQuota = 108,
    /// person, room -> the threads that the person follows.
    Followed = 109,
    /// person, room -> the mentions that the person has read one by one.
    MentionsRead = 116,
    /// meta: person -> their picture.
    Face = 110,
    /// meta: custom group -> name, creator, members.
    CustomGroup = 111,
    /// meta: hash of a custom group's name -> the group.
    CustomGroupName = 112,
    /// meta: hash of a custom emoji's name -> name, creator, digest.
    Emoji = 113,
    /// meta: hash of a custom emoji's name -> its picture.
    EmojiPicture = 114,
    /// meta: person -> how many custom groups and emoji are theirs, and their changes of a day.
    Usage = 115,
    /// meta: the push worker's public key, and the push services that it posts to.
    PushSender = 120,
    /// meta: person -> their browsers that get pushes.
    PushSubscriptions = 121,
    /// room, seq of a pending scheduled message -> hash of the id of the token that scheduled it.
    ScheduleToken = 130,
    /// meta: hash of a revoked token's id -> nothing. Unlike a row of `Revoked`, it stays after the token expires.
    EverRevoked = 131,
    /// source table, user, time, room -> nothing: the items of users' lists. One more row tracks the initial build.
    TimeIndex = 135,
    /// meta: shard -> how often it was rescued, and whether it still waits for voters.
    RescueCount = 136,
}

/// Rows as they were after the last change that was committed.
pub trait Rows {
    /// Why rows can't be read; the caller can only stop.
    type Error: std::error::Error + Send + Sync + 'static;

    /// The row with this key.
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error>;

    /// Rows from `from` (included) to `to` (excluded), ascending, or descending if `reverse`; stops when `visit` says
    /// false.
    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), Self::Error>;
}

/// A row's key, in place: keys are short, and there is one for each row that changes.
#[derive(Clone, Copy)]
pub struct Key {
    len: u8,
    bytes: [u8; MAX_KEY_BYTES],
}

/// Bytes of the longest key: a person, a scope and a request.
pub const MAX_KEY_BYTES: usize = 48;

impl Key {
    /// The key with these bytes, at most [`MAX_KEY_BYTES`].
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
    /// The table.
    pub table: Table,
    /// The key.
    pub key: Key,
    /// The value; none deletes the row. The values of a commit may share memory.
    pub value: Option<Bytes>,
}

/// Rows in memory, for tests and models.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct MemRows {
    rows: BTreeMap<(Table, Vec<u8>), Bytes>,
}

impl MemRows {
    /// Makes the changes.
    pub fn commit(&mut self, changes: &[Change]) {
        for change in changes {
            let key = (change.table, change.key.to_vec());
            match &change.value {
                Some(value) => self.rows.insert(key, Bytes::copy_from_slice(value)),
                None => self.rows.remove(&key),
            };
        }
    }

    /// How many rows there are.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// All rows, in order.
    pub fn iter(&self) -> impl Iterator<Item = (Table, &[u8], &Bytes)> {
        self.rows.iter().map(|((table, key), value)| (*table, &key[..], value))
    }
}

impl Rows for MemRows {
    type Error = Infallible;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Infallible> {
        Ok(self.rows.get(&(table, key.to_vec())).cloned())
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), Infallible> {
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
