//! The actions of a room shard. One table defines them all; `docs/contribute/add-a-method.md` says how to add one.
//!
//! A row gives an action's fields, the kind of entry that it `makes`, the content that it `takes` (see `takes.rs`), its
//! `checks` (see `checks.rs`) and its feature level. An action without a kind of its own has a number from 256 upwards.

pub mod checks;
mod codec;
mod import;
mod takes;

use crate::base::ids::{PersonId, RequestId, RoomId, ShardId, TokenHash};
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::model::content::Takes;
use crate::model::field::Field;
use crate::model::hook::{FailureCode, HookSecret};
use crate::model::room::{Notify, Role, Visibility};
use crate::proposal::action_table::{about, actions, entry, number};

/// The number of [`Action::MarkRead`], and the lowest number of an action that has no entry kind of its own.
pub const MARK_READ: u16 = 256;

actions! {
    CreateRoom(room) {
        visibility: Visibility,
        /// The other user of a DM.
        peer: Option<PersonId>,
    } makes RoomCreated, takes new_room(visibility), checks NEW_ROOM,
        since if matches!(visibility, Visibility::Group) { 3 } else { 1 };

    SendMessage(room) {} makes Message, takes MESSAGE, checks MESSAGE, since 1;

    /// Posts a reply to a message. A reply to a reply joins the same thread.
    Reply(room) { target: u64, } makes Reply, takes MESSAGE, checks REPLY, since 2;

    /// Replaces the text of the actor's own message.
    EditMessage(room) { target: u64, } makes Edit, takes EDITED, checks EDIT, since 1;

    /// Deletes a message, which hides it from members.
    RedactMessage(room) { target: u64, } makes Redaction, takes MAYBE_REASON, checks SHORT_TEXT, since 1;

    React(room) { target: u64, } makes Reaction, takes REACTION, checks SHORT_TEXT, since 2;

    /// Removes the actor's reaction from a message.
    Unreact(room) { target: u64, } makes ReactionEnded, takes REACTION, checks BASIC, since 2;

    /// Pins a message for all members of the room.
    Pin(room) { target: u64, } makes Pinned, takes NOTHING, checks BASIC, since 2;

    Unpin(room) { target: u64, } makes Unpinned, takes NOTHING, checks BASIC, since 2;

    /// Joins a public room, rejoins a room by invitation, or unhides a room that `Leave` has hidden.
    Join(room) {} makes Joined, takes NOTHING, checks MEMBERSHIP, since 1;

    /// Leaves a room. A DM or a closed room is hidden and muted instead.
    Leave(room) {} makes Left, takes NOTHING, checks LEAVE, since 1;

    /// Adds a user to the room. A user who left voluntarily is only invited to rejoin.
    Invite(room) { person: PersonId, role: Role, } makes Invited, takes NOTHING, checks INVITE, since 1;

    Remove(room) { person: PersonId, } makes Removed, takes MAYBE_REASON, checks REMOVE, since 1;

    SetRole(room) { person: PersonId, role: Role, } makes Role, takes NOTHING, checks MEMBERSHIP, since 1;

    SetTopic(room) {} makes Topic, takes TOPIC, checks LABEL, since 1;

    /// Renames a room, or gives a group DM its first name.
    Rename(room) {} makes Renamed, takes NEW_NAME, checks LABEL, since 3;

    Archive(room) {} makes Archived, takes NOTHING, checks BASIC, since 3;

    Unarchive(room) {} makes Unarchived, takes NOTHING, checks BASIC, since 3;

    /// Makes a public room private, permanently.
    MakePrivate(room) {} makes MadePrivate, takes NOTHING, checks MEMBERSHIP, since 3;

    /// Lets new members of a private room read as far back as the actor does.
    ShareHistory(room) {} makes HistoryShared, takes NOTHING, checks BASIC, since 3;

    /// Stops sharing the room's history with new members.
    UnshareHistory(room) {} makes HistoryUnshared, takes NOTHING, checks BASIC, since 3;

    /// Allows only owners to post. Other members can still reply in threads.
    RestrictPosting(room) {} makes PostingRestricted, takes NOTHING, checks BASIC, since 3;

    /// Lets all members post again.
    OpenPosting(room) {} makes PostingOpened, takes NOTHING, checks BASIC, since 3;
    /// Makes the room's members follow a group. The content's reason is a [`crate::Audience`].
    LinkGroup(room) {} makes GroupLinked, takes REASON, checks BASIC, since 5;
    UnlinkGroup(room) {} makes GroupUnlinked, takes NOTHING, checks BASIC, since 5;
    /// Adds a member of the room's group. `link_seq` and `synced_us` are those of a [`crate::GroupLink`].
    AddByGroup(room) { person: PersonId, link_seq: u64, synced_us: i64, }
        makes nothing as 362, takes NOTHING, checks INTERNAL, since 5;
    RemoveByGroup(room) { person: PersonId, link_seq: u64, synced_us: i64, }
        makes nothing as 363, takes REASON, checks INTERNAL, since 5;

    /// Joins the call that a message started.
    JoinCall(room) { target: u64, } makes CallJoined, takes NOTHING, checks BASIC, since 3;

    /// Requests read confirmations for the actor's own message.
    AskAcknowledgement(room) { target: u64, } makes AcknowledgementAsked, takes DUE, checks BASIC, since 3;

    /// Confirms that the actor has read a message.
    Acknowledge(room) { target: u64, } makes Acknowledged, takes NOTHING, checks BASIC, since 3;

    /// Reminds the users in the command's `mentioned` to confirm a message. A large room needs several such commands.
    Remind(room) { target: u64, } makes nothing as 271, takes NOTHING, checks INTERNAL, since 3;

    /// Ends a round of `Remind` commands.
    EndReminding(room) {
        target: u64,
        /// Whether any user was reminded. If not, no entry is added.
        any_reminded: bool,
    } makes AcknowledgementReminded, takes NOTHING, checks INTERNAL, since 3;

    /// Schedules a message for the shard's leader to send later, as a reply to `target` unless that is 0.
    Schedule(room) { target: u64, } makes Scheduled, takes SCHEDULED, checks SCHEDULED, since 3;

    /// Like [`Action::Schedule`], but revoking the token stops the message. Retries do not compare the token.
    ScheduleWithToken(room) { target: u64, token: TokenHash, }
        makes ScheduledWithToken, takes SCHEDULED, checks SCHEDULED, since 4;

    /// Schedules a message with attachments. Unless `source` is 0, the `scheduled` entry at that seq gives up its own.
    ScheduleWithFiles(room) { target: u64, source: u64, token: Option<TokenHash>, }
        makes ScheduledWithFiles, takes SCHEDULED_FILES, checks SCHEDULED_FILES, since 4;

    /// Cancels the actor's own scheduled message.
    CancelScheduled(room) {
        /// The seq of the `scheduled` entry.
        seq: u64,
    } makes ScheduleCancelled, takes NOTHING, checks BASIC, since 3;

    /// Records the result of sending a scheduled message. Adds an entry only if it was not sent.
    SettleScheduled(room) {
        /// The message's author.
        person: PersonId,
        /// The seq of the `scheduled` entry.
        seq: u64,
        /// The number of the `Refusal` that the leader got; 0 for none.
        refusal: u16,
    } makes ScheduleFailed, takes MAYBE_REASON, checks INTERNAL, since 3;

    /// Replaces the actor's draft at seq `replaces` in the thread `target`. 0 means no draft, and no thread.
    SaveDraft(room) { target: u64, replaces: u64, } makes Draft, takes TEXT, checks DRAFT, since 4;

    /// Clears the actor's draft at seq `replaces`. Replicated, but adds no audit log entry.
    ClearDraft(room) { thread: u64, replaces: u64, } makes nothing as 341, takes NOTHING, checks BASIC, since 4;

    /// Marks a room as unread for the actor. Replicated, but adds no audit log entry.
    MarkUnread(room) {
        /// The first unread seq; 0 clears the mark.
        seq: u64,
    } makes nothing as 270, takes NOTHING, checks BASIC, since 3;

    /// Marks replies in the actor's inbox as read. Replicated, but adds no audit log entry.
    MarkRepliesRead(room) {
        /// The seq of the thread's first message; 0 for all threads.
        root: u64,
        /// The last seq to mark as read.
        seq: u64,
    } makes nothing as 272, takes NOTHING, checks BASIC, since 3;

    /// Marks a mention of the actor as read, ahead of the read mark. Replicated, but adds no audit log entry.
    MarkMentionRead(room) { seq: u64, } makes nothing as 275, takes NOTHING, checks BASIC, since 3;

    /// Adds a thread's replies to the actor's inbox. Replicated, but adds no audit log entry.
    FollowThread(room) {
        /// The seq of the thread's first message.
        target: u64,
        /// Unfollows the thread instead.
        stop: bool,
    } makes nothing as 273, takes NOTHING, checks BASIC, since 3;

    /// Makes the confirmation reminder for the actor's own message due now. `EndReminding` adds the entry.
    RemindNow(room) { target: u64, } makes nothing as 274, takes NOTHING, checks BASIC, since 3;

    /// Closes a room permanently. For operators.
    Close(room) {} makes Closed, takes MAYBE_REASON, checks BASIC, since 2;

    /// Makes a member an owner. For operators.
    NameOwner(room) { person: PersonId, } makes OwnerNamed, takes MAYBE_REASON, checks BASIC, since 2;

    /// Creates a branch of an unreachable room. The proposer has checked that the actor is a member of that room.
    CreateBranch(room) {
        /// The unreachable room.
        origin: RoomId,
        /// The origin's newest seq that the office has.
        since: u64,
        /// The actor's role in the origin.
        role: Role,
    } makes BranchCreated, takes NAME_AND_ORIGIN, checks INTERNAL, since 3;

    /// Joins a branch. The proposer has checked that the actor is a member of its origin.
    JoinBranch(room) {
        /// The actor's role in the origin.
        role: Role,
        /// Whether the actor can see the origin as of the branch's start, and so may see the entire branch.
        from_start: bool,
    } makes BranchJoined, takes NOTHING, checks INTERNAL, since 3;

    /// Adds a link in a room to one of its branches.
    LinkBranch(room) {} makes BranchLinked, takes NAME_AND_BRANCH, checks INTERNAL, since 3;

    /// Records in a branch that its origin is reachable again.
    RejoinBranch(room) {} makes BranchRejoined, takes NOTHING, checks INTERNAL, since 3;

    /// Advances the actor's read mark, which never moves back. Replicated, but adds no audit log entry.
    MarkRead(room) {
        /// The last seq that was read.
        seq: u64,
    } makes nothing as MARK_READ, takes NOTHING, checks READ_MARK, since 1;

    /// Changes the actor's notification setting for the room. Replicated, but adds no audit log entry.
    SetNotify(room) {
        /// `None` clears the setting.
        notify: Option<Notify>,
    } makes nothing as 257, takes NOTHING, checks BASIC, since 2;

    /// Adds a message to the actor's saved messages. Replicated, but adds no audit log entry.
    Save(room) {
        target: u64,
        /// The reminder time in microseconds UTC; 0 for none.
        remind_us: i64,
    } makes nothing as 259, takes NOTHING, checks BASIC, since 3;

    /// Removes a message from the actor's saved messages.
    Unsave(room) { seq: u64, } makes nothing as 260, takes NOTHING, checks BASIC, since 3;

    /// Reserves a due reminder for a worker, so that no other worker sends it for a while.
    ClaimReminder(room) {
        /// The user to remind.
        person: PersonId,
        seq: u64,
        /// Whether the worker has finished with the reminder that it reserved.
        end: bool,
    } makes nothing as 261, takes NOTHING, checks BASIC, since 3;

    /// Deletes, in steps, the deduplication rows of read marks from before [`LIGHT_MARKS`](crate::level::LIGHT_MARKS).
    ForgetMarks {} makes nothing as 258, takes NOTHING, checks INTERNAL, since 3;

    /// Runs one step of adding the shard's existing data to the time index.
    BuildTimeIndex {} makes nothing as 285, takes NOTHING, checks INTERNAL, since 4;

    /// Runs one step of adding the shard's existing entries to the entry index.
    BuildEntryIndex {} makes nothing as 361, takes NOTHING, checks INTERNAL, since 5;
    /// Archives or recalls old rows. The content is an encoded [`crate::archive::ArchiveChange`].
    ChangeArchive {} makes nothing as 380, takes NOTHING, checks INTERNAL, since 5;
    /// Reserves a request id in the user's own request scope.
    Claim {
        /// The purpose for which the id is reserved.
        method: u16,
    } makes Claimed, takes ANYTHING, checks BASIC, since 1;

    /// Like [`Action::Claim`] for a new room, but also stores the room's slot in the outcome.
    ClaimSlot {
        /// The new room's slot. It is not compared when the request is repeated.
        slot: u16,
    } makes SlotClaimed, takes ANYTHING, checks BASIC, since 3;
    /// Binds a request id to an existing group DM, so that a retry does not create another one.
    ReuseRoom {
        /// The group DM.
        existing: RoomId,
    } makes nothing as 320, takes ANYTHING, checks BASIC, since 4;
    /// Queues a command for `meta` while the office is isolated. The content is the command.
    Defer {
        /// The kind of entry that the command will add in `meta`.
        kind: u16,
        /// The rule that permitted the command.
        rule: u16,
        /// The user that the command concerns.
        holder: Option<PersonId>,
        /// The user's token epoch.
        epoch: u64,
        /// A fingerprint of the user's last revocation, passwords and passkeys.
        standing: u64,
    } makes Deferred, takes TEXT, checks INTERNAL, since 3;

    /// Removes a deferred command after `meta` has responded to it.
    PassOn {
        /// The index of the `deferred` entry.
        index: u64,
    } makes PassedOn, takes NOTHING, checks INTERNAL, since 3;

    /// Records that a user was revoked while the office was isolated, and posted in this shard during that time.
    NoteRevokedPosted { person: PersonId, } makes RevokedSpoke, takes NOTHING, checks INTERNAL, since 3;

    /// Records refusals that a proposer or a router has counted.
    Refused {
        /// The room that the refused requests concerned, if any.
        room: Option<RoomId>,
        /// The number of the `Refusal`.
        reason: u16,
        count: u64,
        /// The time of the first refusal, in microseconds UTC.
        first_us: i64,
        /// The time of the last refusal, in microseconds UTC.
        last_us: i64,
    } makes Refused, takes NOTHING, checks BASIC, since 1;

    /// Raises the shard's feature level. Replicas that do not support the level stop at this command.
    RaiseLevel { level: u64, } makes LevelRaised, takes NOTHING, checks INTERNAL, since 2;

    /// Switches the shard to another policy version. Commands that were checked against an earlier version are refused
    /// afterwards.
    SetPolicy { version: u64, } makes BookTaken, takes NOTHING, checks INTERNAL, since 2;

    /// Stores a worker's position in an audit log. The worker is the actor.
    MoveCursor {
        /// The shard whose audit log the worker reads.
        of: ShardId,
        /// The index of the first unprocessed entry.
        index: u64,
    } makes CursorBegun, takes NAME, checks INTERNAL, since 2;

    /// Deletes the cursor of a worker that will not return.
    EndCursor {
        /// The shard whose audit log the worker read.
        of: ShardId,
    } makes CursorEnded, takes NAME, checks INTERNAL, since 2;

    /// Permanently erases content for a legal reason.
    Erase(room) {
        /// The revision of the legal holds that were checked. If the shard has another by now, nothing is erased.
        holds: u64,
        /// The seq of the newest checked change to these messages. If any changed later, nothing is erased.
        changed: u64,
    } makes Erased, takes ERASED, checks INTERNAL, since 2;

    /// Permanently erases content whose retention period has ended.
    Expire(room) {
        /// See [`Action::Erase`].
        holds: u64,
        /// See [`Action::Erase`].
        changed: u64,
    } makes Expired, takes EXPIRED, checks INTERNAL, since 2;

    /// Permanently erases held texts that were rejected or never reviewed, for a legal reason or for retention.
    EraseUnposted {
        /// See [`Action::Erase`].
        holds: u64,
    } makes UnsaidErased, takes UNPOSTED, checks INTERNAL, since 2;

    /// Records a virus scanner's verdict on a message's file. The worker is the actor.
    JudgeFile(room) { target: u64, } makes FileJudged, takes VERDICT, checks INTERNAL, since 2;

    /// Records that links are about to be fetched. `policy` is the version that allowed them.
    SendLinks(room) { target: u64, version: u64, policy: u64, } makes LinksSent, takes LINKS, checks INTERNAL, since 5;

    /// Records the previews of a message's links. `version` is the seq of the message or edit that had the links.
    RecordPreviews(room) { target: u64, version: u64, } makes LinkPreview, takes PREVIEWS, checks INTERNAL, since 4;

    /// Removes the link previews of the actor's own message, and prevents further ones.
    RemovePreviews(room) { target: u64, } makes LinkPreviewRemoved, takes NOTHING, checks BASIC, since 4;

    /// Rejects a held text, or marks a posted text as seen by a reviewer.
    Review(room) {
        /// The item's number in the shard's review queue.
        item: u64,
        /// Whether the text was held and is rejected.
        rejected: bool,
    } makes Reviewed, takes MAYBE_REASON, checks INTERNAL, since 2;

    /// Releases a file that cannot be scanned, so that users can open it.
    ReleaseFile(room) { target: u64, } makes FileReleased, takes VERDICT, checks INTERNAL, since 2;

    /// Switches the shard to a revision of the legal holds. Erasures checked against an earlier one are refused.
    FollowHolds { revision: u64, } makes HoldsFollowed, takes NOTHING, checks INTERNAL, since 2;

    /// Records that the shard's home office is isolated. The content's reason names the office and the cause.
    OfficeIsolated {
        /// The start of the isolation, in microseconds UTC.
        since_us: i64,
        /// The revision of `meta` that the office uses.
        revision: u64,
    } makes OfficeAlone, takes REASON, checks INTERNAL, since 3;

    /// Records that the shard's home office is no longer isolated.
    OfficeBack {
        /// The revision of `meta` that the office now uses.
        revision: u64,
    } makes OfficeBack, takes NOTHING, checks INTERNAL, since 3;

    /// Stores the state of the shard's lease for later leaders. Replicated, but adds no audit log entry.
    NoteLease {
        /// When the leader sent its last successful request to `meta`, in microseconds UTC.
        contact_us: i64,
        /// The lease's length from that time, in seconds; 0 if the shard no longer has a lease.
        lease_s: u64,
        /// The revision of `meta` that these terms come from.
        revision: u64,
    } makes nothing as 264, takes NOTHING, checks INTERNAL, since 3;

    /// Continues the audit log after a restore. The content's reason is a [`crate::restored::Statement`].
    Restore {} makes Restored, takes REASON, checks INTERNAL, since 2;

    /// Continues a room after a restore, at a seq above all that may have been assigned before.
    Resume(room) {
        /// The newest surviving seq.
        kept: u64,
        /// The seq at which the room continues.
        seq: u64,
    } makes RoomRestored, takes LOSS, checks INTERNAL, since 2;

    /// Creates the actor's profile history, unless it exists.
    OpenProfile(room) {} makes ProfileOpened, takes NAME, checks INTERNAL, since 4;

    /// Adds a change to the actor's profile history.
    LogProfile(room) {} makes ProfileLogged, takes PROFILE_CHANGE, checks PROFILE_CHANGE, since 4;

    /// Copies the name or topic with which a room was created into a new entry, so that the room's first entry can
    /// expire.
    Restate(room) {
        /// The original author.
        person: PersonId,
    } makes Restated, takes NAME_OR_TOPIC, checks INTERNAL, since 4;

    /// Erases the text that a refusal or a claim of feature level 1 has stored.
    EraseEntry {
        /// The entry's index in the audit log.
        index: u64,
        /// See [`Action::Erase`].
        holds: u64,
    } makes EntryErased, takes REASON, checks INTERNAL, since 4;

    /// Adds a webhook. In all webhook actions, `person` is the webhook's id, which is that of its bot.
    AddHook(room) {
        person: PersonId, secret: HookSecret, allow_mentions: bool,
    } makes HookAdded, takes NEW_HOOK, checks NEW_HOOK, since 4;

    RotateHook(room) { person: PersonId, secret: HookSecret, }
        makes HookRotated, takes NOTHING, checks HOOK_SECRET, since 4;

    /// Ends a webhook's pause or backoff. `skip` drops its undelivered events.
    ResumeHook(room) { person: PersonId, skip: bool, } makes HookResumed, takes NOTHING, checks BASIC, since 4;

    RevokeHook(room) { person: PersonId, } makes HookRemoved, takes NOTHING, checks BASIC, since 4;

    /// Leases a webhook's next events to a worker. The outcome's seq is `through`, or 0 if the claim is not granted.
    ClaimHook(room) {
        person: PersonId,
        worker: RequestId,
        /// The cursor that the proposer read.
        after: u64,
        /// The last seq that the proposer examined.
        through: u64,
        /// The policy version that the proposer applied.
        policy: u64,
    } makes HookSent, takes HOOK_EVENTS, checks INTERNAL, since 4;

    /// Ends a worker's lease on a webhook, and moves its cursor to `delivered`.
    SettleHook(room) {
        person: PersonId,
        worker: RequestId,
        delivered: u64,
        failure: Option<FailureCode>,
        /// The HTTP status of the failed delivery, or 0.
        status: u16,
        retry_after_ms: u64,
    } makes nothing as 330, takes NOTHING, checks INTERNAL, since 4;

    /// Creates a room for imported history, or marks an existing DM. Without a `role`, no user becomes a member.
    ImportRoom(room) { visibility: Visibility, peer: Option<PersonId>, role: Option<Role>, }
        makes nothing as 346, takes imported_room(visibility), checks INTERNAL, since 4;

    /// Records that the actor runs an import in the room. It precedes that import's members and items.
    BeginImport(room) {} makes Imported, takes CLAIM, checks INTERNAL, since 4;

    /// Adds the actor as a member or, without a `role`, as a former author who gets no access.
    ImportMember(room) { role: Option<Role>, } makes nothing as 347, takes CLAIM, checks INTERNAL, since 4;

    /// Imports a message, or a reply. An item's id is its command's request id, by which other items refer to it.
    ImportMessage(room) { parent: Option<RequestId>, }
        makes nothing as 348, takes IMPORTED_MESSAGE, checks INTERNAL, since 4;

    /// Replaces the text of an imported message with that from a later export.
    ImportEdit(room) { item: RequestId, } makes nothing as 349, takes IMPORTED_EDIT, checks INTERNAL, since 4;

    ImportReaction(room) { item: RequestId, } makes nothing as 350, takes IMPORTED_REACTION, checks INTERNAL, since 4;

    ImportPin(room) { item: RequestId, } makes nothing as 351, takes CLAIM, checks INTERNAL, since 4;

    ImportTopic(room) {} makes nothing as 360, takes IMPORTED_TOPIC, checks INTERNAL, since 5;

    ImportArchive(room) {} makes nothing as 352, takes CLAIM, checks INTERNAL, since 4;
    /// Adds the actor to a room that may be in use. Unless `reads_all` is set, they do not see what users have written.
    ImportLateMember(room) { role: Role, reads_all: bool, } makes nothing as 364, takes CLAIM, checks INTERNAL, since 5;
    ImportRemoval(room) {} makes nothing as 365, takes CLAIM, checks INTERNAL, since 5;
    /// Deletes an imported message. If it `is_moved` to another room, a later import may add it again.
    ImportDeletion(room) { item: RequestId, is_moved: bool, } makes nothing as 366, takes CLAIM, checks INTERNAL, since 5;
    /// Makes a public room private that has neither members nor users' messages.
    ImportPrivate(room) {} makes nothing as 367, takes CLAIM, checks INTERNAL, since 5;
    /// Lets a later import add the items at these seqs again.
    WithdrawItems(room) {} makes nothing as 368, takes SEQS, checks INTERNAL, since 5;
    /// Takes an imported room without users' messages off all lists, until the next import.
    WithdrawRoom(room) {} makes nothing as 369, takes NOTHING, checks INTERNAL, since 5;
}

#[cfg(test)]
mod tests;
