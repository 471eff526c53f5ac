//! The actions of a room shard. One table defines them all; `docs/integrate/extending.md` says how to add one.

mod codec;
mod numbers;
mod takes;

use self::numbers::{
    BUILD_TIME_INDEX, CLAIM_REMINDER, FOLLOW_THREAD, MARK_MENTION_READ, MARK_REPLIES_READ, MARK_UNREAD, NOTE_LEASE,
    REMIND, REMIND_NOW, REUSE_ROOM, SAVE, UNSAVE,
};
pub use self::numbers::{FORGET_MARKS, MARK_READ, SET_NOTIFY};
use self::takes::{
    DUE, EDITED, ERASED, EXPIRED, LOSS, MAYBE_REASON, MESSAGE, NAME, NAME_AND_BRANCH, NAME_AND_ORIGIN, NAME_AND_TOPIC,
    NAME_OR_TOPIC, NEW_NAME, NOTHING, PROFILE_CHANGE, REACTION, REASON, SCHEDULED, TOPIC, UNSAID, VERDICT,
};
use crate::base::ids::{PersonId, RoomId, ShardId, TokenHash};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::model::content::{Takes, Value};
use crate::model::field::Field;
use crate::model::room::{Notify, Role, Visibility};
use crate::proposal::action_table::{about, actions, entry, number};

actions! {
    /// Creates a room; direct rooms name the other person.
    CreateRoom(room) {
        /// Who may find and enter it.
        visibility: Visibility,
        /// Direct: the other person.
        peer: Option<PersonId>,
    } makes RoomCreated, takes if matches!(visibility, Visibility::Direct | Visibility::Group) { NOTHING } else { NAME_AND_TOPIC },
        since if matches!(visibility, Visibility::Group) { 3 } else { 1 };

    /// Says something.
    SendMessage(room) {} makes Message, takes MESSAGE, since 1;

    /// Says something in reply to a message. What replies to a reply is in the same thread.
    Reply(room) {
        /// The message's seq.
        target: u64,
    } makes Reply, takes MESSAGE, since 2;

    /// Puts a new text in the place of an own message.
    EditMessage(room) {
        /// The message's seq.
        target: u64,
    } makes Edit, takes EDITED, since 1;

    /// Hides a message.
    RedactMessage(room) {
        /// The message's seq.
        target: u64,
    } makes Redaction, takes MAYBE_REASON, since 1;

    /// Reacts to a message.
    React(room) {
        /// The message's seq.
        target: u64,
    } makes Reaction, takes REACTION, since 2;

    /// Takes one's own reaction to a message away.
    Unreact(room) {
        /// The message's seq.
        target: u64,
    } makes ReactionEnded, takes REACTION, since 2;

    /// Pins a message to the room, for everybody in it.
    Pin(room) {
        /// The message's seq.
        target: u64,
    } makes Pinned, takes NOTHING, since 2;

    /// Takes a pin away.
    Unpin(room) {
        /// The message's seq.
        target: u64,
    } makes Unpinned, takes NOTHING, since 2;

    /// Enters a public room, or comes back into one by an invitation; or wants a room to be shown that was hidden by
    /// leaving it.
    Join(room) {} makes Joined, takes NOTHING, since 1;

    /// Leaves a room. One that stays the person's, as it is direct or closed, is hidden and muted.
    Leave(room) {} makes Left, takes NOTHING, since 1;

    /// Makes somebody a member; who left by their own wish is asked to come back.
    Invite(room) {
        /// Whom.
        person: PersonId,
        /// As what.
        role: Role,
    } makes Invited, takes NOTHING, since 1;

    /// Removes a member.
    Remove(room) {
        /// Whom.
        person: PersonId,
    } makes Removed, takes MAYBE_REASON, since 1;

    /// Changes a member's role.
    SetRole(room) {
        /// Whose.
        person: PersonId,
        /// To what.
        role: Role,
    } makes Role, takes NOTHING, since 1;

    /// Changes the topic.
    SetTopic(room) {} makes Topic, takes TOPIC, since 1;

    /// Gives a room another name, or a group talk its first.
    Rename(room) {} makes Renamed, takes NEW_NAME, since 3;

    /// Archives a room.
    Archive(room) {} makes Archived, takes NOTHING, since 3;

    /// Brings an archived room back.
    Unarchive(room) {} makes Unarchived, takes NOTHING, since 3;

    /// Makes a public room private, for good.
    MakePrivate(room) {} makes MadePrivate, takes NOTHING, since 3;

    /// Lets new members of a private room read as far back as the actor does.
    ShareHistory(room) {} makes HistoryShared, takes NOTHING, since 3;

    /// Ends that.
    UnshareHistory(room) {} makes HistoryUnshared, takes NOTHING, since 3;

    /// Lets only owners post. The others still reply in threads.
    RestrictPosting(room) {} makes PostingRestricted, takes NOTHING, since 3;

    /// Lets all members post again.
    OpenPosting(room) {} makes PostingOpened, takes NOTHING, since 3;

    /// Goes to the call that a message has started.
    JoinCall(room) {
        /// The message's seq.
        target: u64,
    } makes CallJoined, takes NOTHING, since 3;

    /// Asks the readers of an own message to confirm it.
    AskAcknowledgement(room) {
        /// The message's seq.
        target: u64,
    } makes AcknowledgementAsked, takes DUE, since 3;

    /// Confirms a message.
    Acknowledge(room) {
        /// The message's seq.
        target: u64,
    } makes Acknowledged, takes NOTHING, since 3;

    /// Reminds those whom the command mentions to confirm a message. A large room takes several of these.
    Remind(room) {
        /// The message's seq.
        target: u64,
    } makes nothing as REMIND, takes NOTHING, since 3;

    /// Ends a round of such reminders.
    EndReminding(room) {
        /// The message's seq.
        target: u64,
        /// Whether anybody was reminded. If not, no entry is made.
        anybody: bool,
    } makes AcknowledgementReminded, takes NOTHING, since 3;

    /// Writes a message that the shard's leader is to send later.
    Schedule(room) {
        /// The seq of the message that it is to reply to; 0 for none.
        target: u64,
    } makes Scheduled, takes SCHEDULED, since 3;

    /// Like [`Action::Schedule`], but revoking the token stops the message.
    ScheduleWithToken(room) {
        /// The seq of the message to reply to; 0 for none.
        target: u64,
        /// The caller's token. It is not compared when the request is repeated.
        token: TokenHash,
    } makes ScheduledWithToken, takes SCHEDULED, since 4;

    /// Takes an own scheduled message back.
    CancelScheduled(room) {
        /// The seq of its entry.
        seq: u64,
    } makes ScheduleCancelled, takes NOTHING, since 3;

    /// Notes what has come of a scheduled message. An entry is made only if it was not sent.
    SettleScheduled(room) {
        /// Its author.
        person: PersonId,
        /// The seq of its entry.
        seq: u64,
        /// The number of the refusal that the leader has met; 0 for none.
        refusal: u16,
    } makes ScheduleFailed, takes MAYBE_REASON, since 3;

    /// Marks a room as unread, for the actor alone. Replicated, but no record entry.
    MarkUnread(room) {
        /// From here on; 0 clears the mark.
        seq: u64,
    } makes nothing as MARK_UNREAD, takes NOTHING, since 3;

    /// Marks replies in the actor's inbox as read. Replicated, but no record entry.
    MarkRepliesRead(room) {
        /// The message that began their thread; 0 for all threads.
        root: u64,
        /// Up to here.
        seq: u64,
    } makes nothing as MARK_REPLIES_READ, takes NOTHING, since 3;

    /// Marks a mention of the actor as read, ahead of the read mark. Replicated, but no record entry.
    MarkMentionRead(room) {
        /// The message's seq.
        seq: u64,
    } makes nothing as MARK_MENTION_READ, takes NOTHING, since 3;

    /// Brings a thread's replies into the actor's inbox. Replicated, but no record entry.
    FollowThread(room) {
        /// The message that began it.
        target: u64,
        /// Takes them out instead.
        stop: bool,
    } makes nothing as FOLLOW_THREAD, takes NOTHING, since 3;

    /// Makes the reminder to confirm an own message due at once. The entry follows when people have been reminded.
    RemindNow(room) {
        /// The message's seq.
        target: u64,
    } makes nothing as REMIND_NOW, takes NOTHING, since 3;

    /// Closes a room for good, by an operator.
    Close(room) {} makes Closed, takes MAYBE_REASON, since 2;

    /// Makes a member an owner, by an operator.
    NameOwner(room) {
        /// Whom.
        person: PersonId,
    } makes OwnerNamed, takes MAYBE_REASON, since 2;

    /// Opens a branch of a room that is out of reach. The proposer has found the actor among that room's members.
    CreateBranch(room) {
        /// The room that it branches from.
        origin: RoomId,
        /// The newest seq of it that the office has.
        since: u64,
        /// The actor's role there.
        role: Role,
    } makes BranchCreated, takes NAME_AND_ORIGIN, since 3;

    /// Enters a branch. The proposer has found the actor among the members of its origin.
    JoinBranch(room) {
        /// The actor's role there.
        role: Role,
        /// The actor sees in the origin what was said when the branch began, and so sees all of the branch.
        from_start: bool,
    } makes BranchJoined, takes NOTHING, since 3;

    /// Tells a room of a branch of it.
    LinkBranch(room) {} makes BranchLinked, takes NAME_AND_BRANCH, since 3;

    /// Notes in a branch that its origin has been reached.
    RejoinBranch(room) {} makes BranchRejoined, takes NOTHING, since 3;

    /// Moves the actor's read mark; never back. Replicated, but no record entry.
    MarkRead(room) {
        /// All up to here is read.
        seq: u64,
    } makes nothing as MARK_READ, takes NOTHING, since 1;

    /// Says of what in the room the actor wants to be notified. Replicated, but no record entry.
    SetNotify(room) {
        /// None: as if it had never been said.
        notify: Option<Notify>,
    } makes nothing as SET_NOTIFY, takes NOTHING, since 2;

    /// Keeps a message for later, for the actor alone. Replicated, but no record entry.
    Save(room) {
        /// The message's seq.
        target: u64,
        /// When to be reminded, microseconds UTC; 0 for never.
        remind_us: i64,
    } makes nothing as SAVE, takes NOTHING, since 3;

    /// Takes a message off the actor's saved ones.
    Unsave(room) {
        /// The message's seq.
        seq: u64,
    } makes nothing as UNSAVE, takes NOTHING, since 3;

    /// A worker is about to send a reminder that is due, which no other may send for a while.
    ClaimReminder(room) {
        /// Whose it is.
        person: PersonId,
        /// The message's seq.
        seq: u64,
        /// The worker is done with the reminder that it has claimed.
        end: bool,
    } makes nothing as CLAIM_REMINDER, takes NOTHING, since 3;

    /// Forgets by which requests something was marked as read before [`LIGHT_MARKS`](crate::level::LIGHT_MARKS), a part
    /// at a time.
    ForgetMarks {} makes nothing as FORGET_MARKS, takes NOTHING, since 3;

    /// Adds a part of the existing data to the time index.
    BuildTimeIndex {} makes nothing as BUILD_TIME_INDEX, takes NOTHING, since 4;

    /// Takes a request id in the person's own scope.
    Claim {
        /// What the id is used for.
        method: u16,
    } makes Claimed, takes Takes::ANYTHING, since 1;

    /// Takes a request id for a new room, as [`Action::Claim`] does, and keeps the room's slot with the first answer.
    ClaimSlot {
        /// Where the room begins. It is not compared when the request is repeated.
        slot: u16,
    } makes SlotClaimed, takes Takes::ANYTHING, since 3;
    /// Binds a request id to an existing group DM, so that a retry does not create another one.
    ReuseRoom {
        /// The group DM.
        existing: RoomId,
    } makes nothing as REUSE_ROOM, takes Takes::ANYTHING, since 4;
    /// Keeps a command for `meta`, which is its content, while the office is cut off.
    Defer {
        /// The kind of entry that it is to make there.
        kind: u16,
        /// The rule that permitted it.
        rule: u16,
        /// Whom it is about.
        holder: Option<PersonId>,
        /// Their epoch.
        epoch: u64,
        /// What they signed in by.
        standing: u64,
    } makes Deferred, takes Takes::only(&[Value::Text], &[]), since 3;

    /// Lets go of a deferred command, which `meta` has answered.
    PassOn {
        /// The index of its entry.
        index: u64,
    } makes PassedOn, takes NOTHING, since 3;

    /// Notes that somebody was revoked while the office was cut off, and spoke in this shard in that time.
    NoteRevokedSpoke {
        /// Who.
        person: PersonId,
    } makes RevokedSpoke, takes NOTHING, since 3;

    /// Records refusals that a proposer or a router has counted.
    Refused {
        /// The room that it was about, if one.
        room: Option<RoomId>,
        /// The refusal's number.
        reason: u16,
        /// How many.
        count: u64,
        /// The first, microseconds UTC.
        first_us: i64,
        /// The last, microseconds UTC.
        last_us: i64,
    } makes Refused, takes NOTHING, since 1;

    /// The shard goes on at a higher feature level: a barrier for replicas that cannot serve it.
    RaiseLevel {
        /// The level.
        level: u64,
    } makes LevelRaised, takes NOTHING, since 2;

    /// The shard goes on by another version of the rule book: a barrier for what was judged by the one before.
    TakeBook {
        /// The version.
        version: u64,
    } makes BookTaken, takes NOTHING, since 2;

    /// Says how far a worker has come with a record. The worker is the actor.
    MoveCursor {
        /// Whose record it is.
        of: ShardId,
        /// The first entry that it has not done.
        index: u64,
    } makes CursorBegun, takes NAME, since 2;

    /// Forgets a worker's cursor: the worker is to come no more.
    EndCursor {
        /// Whose record it followed.
        of: ShardId,
    } makes CursorEnded, takes NAME, since 2;

    /// Erases contents for good, on a legal ground.
    Erase(room) {
        /// The revision of the holds that were looked at; if others are heeded by now, nothing is erased.
        holds: u64,
        /// The seq of the newest change of these messages that was looked at; if one was changed since, nothing is
        /// erased.
        changed: u64,
    } makes Erased, takes ERASED, since 2;

    /// Erases contents for good whose time is over.
    Expire(room) {
        /// As of [`Action::Erase`].
        holds: u64,
        /// Likewise.
        changed: u64,
    } makes Expired, takes EXPIRED, since 2;

    /// Erases texts for good that were held and never said: rejected, or judged by nobody. On a legal ground, or as
    /// their time is over.
    EraseUnsaid {
        /// As of [`Action::Erase`].
        holds: u64,
    } makes UnsaidErased, takes UNSAID, since 2;

    /// Says what a scanner has found in a file of a message. The worker is the actor.
    JudgeFile(room) {
        /// The message's seq.
        target: u64,
    } makes FileJudged, takes VERDICT, since 2;

    /// A reviewer rejects something that is held, or has seen what was let pass.
    Review(room) {
        /// Its number in the shard's queue.
        item: u64,
        /// It was held, and stays unsaid.
        rejected: bool,
    } makes Reviewed, takes MAYBE_REASON, since 2;

    /// Releases a file that no scanner can look into, so that people can open it.
    ReleaseFile(room) {
        /// The message's seq.
        target: u64,
    } makes FileReleased, takes VERDICT, since 2;

    /// The shard heeds these holds from now on: whoever has looked at earlier ones only erases nothing any more.
    FollowHolds {
        /// Their revision.
        revision: u64,
    } makes HoldsFollowed, takes NOTHING, since 2;

    /// The shard's home office gets no answer from outside, and goes on alone. Its reason says which, and why.
    OfficeAlone {
        /// Since when, microseconds UTC.
        since_us: i64,
        /// The revision of `meta` that it goes by.
        revision: u64,
    } makes OfficeAlone, takes REASON, since 3;

    /// The shard's home office is not alone any more.
    OfficeBack {
        /// The revision of `meta` that it goes by now.
        revision: u64,
    } makes OfficeBack, takes NOTHING, since 3;

    /// Tells later leaders how the shard's lease stands. Replicated, but no record entry.
    NoteLease {
        /// When the leader asked `meta` for the last time that was answered, microseconds UTC.
        heard_us: i64,
        /// For how long the lease runs from then on, in seconds; 0 if the shard has none any more.
        alone_s: u64,
        /// The revision of `meta` by which that is so.
        revision: u64,
    } makes nothing as NOTE_LEASE, takes NOTHING, since 3;

    /// The record goes on after a restore: see [`crate::restored::Statement`], which is its reason.
    Restore {} makes Restored, takes REASON, since 2;

    /// A room goes on after a restore, at a seq beyond all that may have been given out since.
    Resume(room) {
        /// The newest seq that is left.
        kept: u64,
        /// The seq that it goes on with.
        seq: u64,
    } makes RoomRestored, takes LOSS, since 2;

    /// Creates the actor's profile history, unless it exists.
    OpenProfile(room) {} makes ProfileOpened, takes NAME, since 4;

    /// Adds a change to the actor's profile history.
    LogProfile(room) {} makes ProfileLogged, takes PROFILE_CHANGE, since 4;

    /// Repeats the name or the topic with which a room was created.
    Restate(room) {
        /// Its author.
        person: PersonId,
    } makes Restated, takes NAME_OR_TOPIC, since 4;

    /// Erases the text that a refusal or a claim of feature level 1 has stored.
    EraseEntry {
        /// Its index in the audit log.
        index: u64,
        /// As of [`Action::Erase`].
        holds: u64,
    } makes EntryErased, takes REASON, since 4;
}

#[cfg(test)]
mod tests;
