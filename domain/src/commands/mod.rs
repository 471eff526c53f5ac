//! The effect of each command once it is allowed, with one file per command.

use crate::audit_log::event::{ContentState, EventRow};
use crate::audit_log::record::Header;
use crate::base::bug::{self, Bug};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Body, Commitment, Envelope, Salt};
use crate::dedup::Fingerprint;
use crate::level::{COMMITMENTS_ONLY, GOVERNED_CONTENT};
use crate::model::content::Content;
use crate::model::file::FileStates;
use crate::model::room::{Role, Visibility};
use crate::model::timer::Timer;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

mod acknowledge;
mod adopt_policy;
pub(crate) mod archive;
mod branch;
mod call;
mod claim;
mod close;
mod create_room;
mod cursor;
mod defer;
mod draft;
mod edit;
mod erase;
pub(crate) mod erase_contents;
mod file_verdict;
mod forget_marks;
mod group_link;
mod hide;
mod hook;
pub(crate) mod import;
mod inbox;
mod invite;
mod join;
mod lease;
mod leave;
mod level;
mod link_preview;
mod mark_read;
mod mention;
mod notify;
mod pin;
mod profile;
mod react;
mod redact;
pub(crate) mod refused;
mod remove;
mod reply;
mod restore;
pub(crate) mod review;
mod role;
mod room_settings;
mod save;
mod schedule;
mod send;
pub(crate) mod time_index;
mod topic;

/// A command that passed authorisation, with the id of the rule that allowed it.
pub(crate) struct Allowed<'a> {
    pub(crate) command: &'a Command,
    pub(crate) rule: u16,
}

impl Allowed<'_> {
    /// The outcome of a command that makes no entry.
    fn committed(&self, seq: u64, repeated: bool) -> Outcome {
        Outcome::Committed { seq, time_us: self.command.stamp_us, repeated }
    }

    /// Returns the draft of an entry with a new name or topic. It points to the replaced entry, which can then expire.
    fn replacing(&self, seq: u64) -> Draft {
        Draft { target: (self.command.level >= GOVERNED_CONTENT).then_some(seq), ..Draft::default() }
    }

    /// Returns the due time in the command's content, but no earlier than the command's timestamp.
    fn due_us(&self) -> i64 {
        let due_us = Content::decode(&self.command.content.open()).ok().and_then(|content| content.due_us());
        due_us.unwrap_or(0).max(self.command.stamp_us).max(1)
    }
}

pub(crate) enum Done {
    /// The command took effect. The fingerprint is stored with the outcome to recognise retries.
    New(Outcome, Fingerprint),
    /// The command needs no deduplication row, because it changed nothing or is idempotent.
    Already(Outcome),
    /// The command was refused for a reason that authorisation does not check.
    Refused(Refusal),
}

/// The kind-specific fields of a new room entry.
#[derive(Default)]
pub(crate) struct Draft {
    person: Option<PersonId>,
    target: Option<u64>,
    role: Option<Role>,
    visibility: Option<Visibility>,
}

/// The loaded room and members that a room command refers to.
#[derive(Clone, Copy)]
pub(crate) struct Loaded {
    pub(crate) room: RoomAt,
    pub(crate) actor: MemberAt,
    /// The other user whom the command affects, such as the invitee.
    pub(crate) subject: Option<MemberAt>,
}

/// Applies an allowed command. `loaded` is `None` for commands outside rooms.
pub(crate) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, loaded: Option<Loaded>) -> Result<Done, ReadFailed> {
    let Some(Loaded { room, actor, subject }) = loaded else { return apply_outside(stage, allowed) };
    match (allowed.command.action, subject) {
        (Action::SendMessage { .. }, _) => send::apply(stage, allowed, room),
        (Action::Reply { target, .. }, _) => reply::apply(stage, allowed, room, target),
        (Action::CreateRoom { visibility, .. }, peer) => {
            create_room::apply(stage, allowed, room, (actor, peer), visibility)
        }
        (Action::CreateBranch { origin, since, role, .. }, _) => {
            branch::create(stage, allowed, (room, actor), (origin, since), role)
        }
        (Action::JoinBranch { role, from_start, .. }, _) => {
            Ok(branch::join(stage, allowed, (room, actor), role, from_start))
        }
        (Action::LinkBranch { .. }, _) => Ok(branch::link(stage, allowed, room)),
        (Action::RejoinBranch { .. }, _) => Ok(branch::rejoin(stage, allowed, room)),
        (Action::EditMessage { target, .. }, _) => edit::apply(stage, allowed, room, target),
        (Action::RedactMessage { target, .. }, _) => redact::apply(stage, allowed, room, target),
        (Action::React { target, .. }, _) => react::add(stage, allowed, room, target),
        (Action::Unreact { target, .. }, _) => react::remove(stage, allowed, room, target),
        (Action::Pin { target, .. }, _) => pin::add(stage, allowed, room, target),
        (Action::Unpin { target, .. }, _) => pin::remove(stage, allowed, room, target),
        (Action::Join { .. }, _) => join::apply(stage, allowed, room, actor),
        (Action::Leave { .. }, _) => Ok(leave::apply(stage, allowed, room, actor)),
        (Action::Invite { role, .. }, Some(subject)) => invite::apply(stage, allowed, room, subject, role),
        (Action::Remove { .. }, Some(subject)) => Ok(remove::apply(stage, allowed, room, subject)),
        (Action::SetRole { role, .. }, Some(subject)) => Ok(role::apply(stage, allowed, room, subject, role)),
        (Action::Close { .. }, _) => Ok(close::apply(stage, allowed, room)),
        (Action::NameOwner { .. }, Some(subject)) => Ok(role::name_owner(stage, allowed, room, subject)),
        (Action::OpenProfile { .. }, _) => Ok(profile::open(stage, allowed, room, actor)),
        (Action::LogProfile { .. }, _) => Ok(add_entry(stage, allowed, Kind::Message, room, Draft::default())),
        (Action::Restate { person, .. }, _) => topic::restate(stage, allowed, room, person),
        (Action::SetTopic { .. }, _) => Ok(topic::apply(stage, allowed, room)),
        (Action::Rename { .. }, _) => Ok(room_settings::rename(stage, allowed, room, actor)),
        (Action::Archive { .. }, _) => Ok(room_settings::archive(stage, allowed, room, true)),
        (Action::Unarchive { .. }, _) => Ok(room_settings::archive(stage, allowed, room, false)),
        (Action::MakePrivate { .. }, _) => Ok(room_settings::make_private(stage, allowed, room)),
        (Action::ShareHistory { .. }, _) => room_settings::share_history(stage, allowed, room, actor),
        (Action::UnshareHistory { .. }, _) => Ok(room_settings::unshare_history(stage, allowed, room)),
        (Action::RestrictPosting { .. }, _) => Ok(room_settings::restrict_posting(stage, allowed, room, true)),
        (Action::OpenPosting { .. }, _) => Ok(room_settings::restrict_posting(stage, allowed, room, false)),
        (Action::LinkGroup { .. }, _) => group_link::link(stage, allowed, room),
        (Action::UnlinkGroup { .. }, _) => group_link::unlink(stage, allowed, room),
        (
            Action::AddByGroup { link_seq, synced_us, .. } | Action::RemoveByGroup { link_seq, synced_us, .. },
            Some(subject),
        ) => group_link::follow(stage, allowed, (room, subject), (link_seq, synced_us)),
        (Action::JoinCall { target, .. }, _) => call::join(stage, allowed, room, target),
        (Action::RemindNow { target, .. }, _) => acknowledge::remind_now(stage, allowed, room, target),
        (Action::AskAcknowledgement { target, .. }, _) => {
            acknowledge::request_confirmation(stage, allowed, room, target)
        }
        (Action::Acknowledge { target, .. }, _) => acknowledge::confirm(stage, allowed, room, target),
        (Action::Remind { target, .. }, _) => acknowledge::remind(stage, allowed, room, target),
        (Action::EndReminding { target, any_reminded, .. }, _) => {
            acknowledge::end_reminding(stage, allowed, room, target, any_reminded)
        }
        (
            Action::Schedule { target, .. }
            | Action::ScheduleWithToken { target, .. }
            | Action::ScheduleWithFiles { target, .. },
            _,
        ) => schedule::add(stage, allowed, room, target),
        (Action::CancelScheduled { seq, .. }, _) => schedule::cancel(stage, allowed, room, seq),
        (Action::SettleScheduled { person, seq, refusal, .. }, _) => {
            schedule::settle(stage, allowed, (person, room), seq, refusal)
        }
        (Action::SaveDraft { target, replaces, .. }, _) => draft::save(stage, allowed, room, target, replaces),
        (Action::ClearDraft { thread, replaces, .. }, _) => draft::clear(stage, allowed, room, thread, replaces),
        (Action::MarkRepliesRead { root, seq, .. }, _) => inbox::mark_read(stage, allowed, room, root, seq),
        (Action::MarkMentionRead { seq, .. }, _) => mention::mark_read(stage, allowed, room, seq),
        (Action::FollowThread { target, stop, .. }, _) => inbox::follow(stage, allowed, room, target, stop),
        (Action::MarkUnread { seq, .. }, _) => Ok(mark_read::unread(stage, allowed, room, seq)),
        (Action::Erase { holds, changed, .. } | Action::Expire { holds, changed, .. }, _) => {
            erase::apply(stage, allowed, room, (holds, changed))
        }
        (Action::WithdrawItems { .. }, _) => import::withdrawal::items(stage, allowed, room),
        (Action::WithdrawRoom { .. }, _) => import::withdrawal::room(stage, allowed, room),
        (Action::JudgeFile { target, .. }, _) => file_verdict::apply(stage, allowed, room, target),
        (Action::SendLinks { target, version, policy, .. }, _) => {
            link_preview::send(stage, allowed, room, (target, version), policy)
        }
        (Action::RecordPreviews { target, version, .. }, _) => link_preview::add(stage, allowed, room, target, version),
        (Action::RemovePreviews { target, .. }, _) => link_preview::remove(stage, allowed, room, target),
        (Action::Review { item, rejected, .. }, _) => review::decide(stage, allowed, item, rejected),
        (Action::ReleaseFile { target, .. }, _) => file_verdict::release(stage, allowed, room, target),
        (Action::MarkRead { seq, .. }, _) => mark_read::apply(stage, allowed, room, seq),
        (Action::SetNotify { notify, .. }, _) => Ok(notify::apply(stage, allowed, (room, actor), notify)),
        (Action::Save { target, remind_us, .. }, _) => save::add(stage, allowed, room, target, remind_us),
        (Action::Unsave { seq, .. }, _) => save::remove(stage, allowed, room, seq),
        (Action::ClaimReminder { person, seq, end, .. }, _) => save::claim(stage, allowed, (person, room), seq, end),
        (Action::Resume { kept, seq, .. }, _) => Ok(restore::resume(stage, allowed, room, kept, seq)),
        (Action::AddHook { person, secret, allow_mentions, .. }, _) => {
            hook::add(stage, allowed, (room, person), secret, allow_mentions)
        }
        (Action::RotateHook { person, secret, .. }, _) => hook::rotate(stage, allowed, (room, person), secret),
        (Action::ResumeHook { person, skip, .. }, _) => hook::resume(stage, allowed, (room, person), skip),
        (Action::RevokeHook { person, .. }, _) => hook::revoke(stage, allowed, (room, person)),
        (Action::ClaimHook { .. }, Some(bot)) => hook::delivery::claim(stage, allowed, room, bot),
        (Action::SettleHook { person, .. }, _) => hook::delivery::settle(stage, allowed, (room, person)),
        (action, _) => unreachable!("{action:?} has no room or no affected user"),
    }
}

fn apply_outside(stage: &mut Stage<'_>, allowed: &Allowed<'_>) -> Result<Done, ReadFailed> {
    match allowed.command.action {
        Action::Claim { method } => claim::apply(stage, allowed, method),
        Action::ClaimSlot { slot } => claim::with_slot(stage, allowed, slot),
        Action::ReuseRoom { .. } => Ok(claim::reuse_room(allowed)),
        Action::Defer { .. } => defer::enqueue(stage, allowed),
        Action::PassOn { index } => defer::mark_forwarded(stage, allowed, index),
        Action::NoteRevokedPosted { person } => Ok(defer::record_revoked_sender(stage, allowed, person)),
        Action::Refused { .. } => Ok(refused::apply(stage, allowed)),
        Action::RaiseLevel { level } => Ok(level::apply(stage, allowed, level)),
        Action::SetPolicy { version } => Ok(adopt_policy::apply(stage, allowed, version)),
        Action::MoveCursor { of, index } => cursor::advance(stage, allowed, of, index),
        Action::EndCursor { of } => cursor::end(stage, allowed, of),
        Action::Restore {} => Ok(restore::apply(stage, allowed)),
        Action::ForgetMarks {} => forget_marks::apply(stage, allowed),
        Action::BuildTimeIndex {} => time_index::build(stage, allowed),
        Action::BuildEntryIndex {} => stage.build_entry_index().map(|()| Done::Already(allowed.committed(0, false))),
        Action::FollowHolds { revision } => erase::adopt_holds(stage, allowed, revision),
        Action::OfficeIsolated { since_us, revision } => lease::mark_isolated(stage, allowed, since_us, revision),
        Action::OfficeBack { revision } => lease::mark_reconnected(stage, allowed, revision),
        Action::NoteLease { contact_us, lease_s, revision } => {
            lease::record_contact(stage, allowed, contact_us, lease_s, revision)
        }
        Action::EraseEntry { index, holds } => erase::entry(stage, allowed, index, holds),
        Action::EraseUnposted { holds } => erase::unsent(stage, allowed, holds),
        action => unreachable!("{action:?} is a room action"),
    }
}

/// Adds an entry to a room: assigns the next seq, appends the Merkle leaf, and emits an event for followers.
fn add_entry(stage: &mut Stage<'_>, allowed: &Allowed<'_>, kind: Kind, at: RoomAt, draft: Draft) -> Done {
    let command = allowed.command;
    let body = (command.salt, command.content.clone(), stage.commitment(command));
    let (seq, time_us) = add_entry_with(stage, allowed, kind, at, draft, body);
    Done::New(Outcome::Committed { seq, time_us, repeated: false }, Fingerprint::Event)
}

/// Like [`add_entry`], with a salt, content and commitment that may differ from the command's. Returns the entry's seq
/// and time.
#[inline]
fn add_entry_with(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    kind: Kind,
    at: RoomAt,
    draft: Draft,
    (salt, content, commitment): (Salt, Envelope, Commitment),
) -> (u64, i64) {
    let Command { request, actor, stamp_us, level, .. } = allowed.command;
    let time_us = stage.warm.head.next_time(*stamp_us);
    let index = stage.warm.head.size;
    let room = stage.room_mut(at);
    room.head = if bug::is(Bug::RoomsShareSequence) { index + 1 } else { room.head + 1 };
    // Imported messages are never unread.
    room.messages += u64::from(kind.is_message() && allowed.rule != RuleId::OperatorsImport.number());
    let (seq, messages) = (room.head, room.messages);
    let row = EventRow {
        index,
        time_us,
        kind,
        actor: *actor,
        request: *request,
        level: *level,
        rule: allowed.rule,
        person: draft.person,
        target: draft.target,
        role: draft.role,
        visibility: draft.visibility,
        messages,
        changed_by: 0,
        state: ContentState::Shown,
        files: FileStates::default(),
        body: Body::Kept { salt, content },
    };
    stage.add_event(at, seq, &row, &commitment);
    (seq, time_us)
}

/// Adds an entry that is in no room, with its content. `fill` completes the header.
fn add_shard_entry(
    stage: &mut Stage<'_>,
    command: &Command,
    kind: Kind,
    fill: impl FnOnce(&mut Header),
) -> (i64, Commitment) {
    let header = header(stage, command, kind, fill);
    let commitment = stage.commitment(command);
    stage.record(&header, &commitment, &command.salt, &command.content);
    (header.time_us, commitment)
}

/// Adds an entry that is in no room. From feature level 2, only the commitment of its content is stored, because
/// content that is not shown anywhere could not be erased later.
fn add_withheld(
    stage: &mut Stage<'_>,
    command: &Command,
    kind: Kind,
    fill: impl FnOnce(&mut Header),
) -> (i64, Commitment) {
    if command.level < COMMITMENTS_ONLY {
        return add_shard_entry(stage, command, kind, fill);
    }
    let header = header(stage, command, kind, fill);
    let commitment = stage.commitment(command);
    stage.record_withheld(&header, &commitment);
    (header.time_us, commitment)
}

/// Adds an entry in addition to the command's own. It gets a derived salt, because its content outlives the command's.
fn add_extra_entry(
    stage: &mut Stage<'_>,
    command: &Command,
    kind: Kind,
    content: &Content,
    fill: impl FnOnce(&mut Header),
) -> Header {
    let (header, salt) = (header(stage, command, kind, fill), command.salt.derive());
    let content = Envelope::clear(content.encode());
    stage.record(&header, &salt.commit(&content.bytes), &salt, &content);
    header
}

fn header(stage: &Stage<'_>, command: &Command, kind: Kind, fill: impl FnOnce(&mut Header)) -> Header {
    let time_us = stage.warm.head.next_time(command.stamp_us);
    let index = stage.warm.head.size;
    let mut header = Header::new(stage.shard, index, time_us, kind, command.actor, command.request);
    header.level = command.level;
    fill(&mut header);
    header
}

/// Adds a room to a user's room list, or removes it.
fn list(stage: &mut Stage<'_>, member: MemberAt, room: RoomAt, listed: bool) {
    stage.put(Table::PersonRoom, &keys::person_room(member.person(), room.id()), listed.then(|| vec![1]));
    if !listed || time_index::is_always_notified(stage, member, room) {
        time_index::update_membership(stage, member, room, listed);
    }
}

fn set_timer(stage: &mut Stage<'_>, timer: Timer, is_set: bool) {
    stage.put(Table::Timer, &timer.key(), is_set.then(|| vec![1]));
}
