//! The permission rules of rooms. They are checked twice: by the policy layer before a proposal, and again by `apply`,
//! whose result is final.

use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{ADDED_SHARDS, FIRST, IMPORT_REPAIRS, REJOIN_CONSENT, TWO_PERSON_RULE, WITHDRAWN_ACCESS};
use crate::model::import::Provenance;
use crate::model::member::Member;
use crate::model::room::{Role, Room, Visibility};
use crate::proposal::command::Action;
use crate::rules::meeting::Meeting;
use crate::rules::{branch, group_link, hook, import, room_settings};

pub use crate::rules::facts::{Facts, LoadedFacts, Target};
pub use crate::rules::rule_id::RuleId;

/// Checks whether `actor` may perform `action` now, and returns the rule that allows it.
pub fn authorize(actor: PersonId, action: &Action, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    if action.level() > facts.level.max(FIRST) {
        return Err(Refusal::LevelTooLow);
    }
    match *action {
        Action::Claim { .. } | Action::ClaimSlot { .. } | Action::ReuseRoom { .. } => Ok(RuleId::PeopleClaim),
        Action::Defer { .. } | Action::PassOn { .. } | Action::NoteRevokedPosted { .. } => {
            Ok(RuleId::ClusterKeepsItself)
        }
        Action::Refused { .. } => Ok(RuleId::RefusalsAreRecorded),
        Action::RaiseLevel { .. }
        | Action::SetPolicy { .. }
        | Action::FollowHolds { .. }
        | Action::ForgetMarks {}
        | Action::BuildEntryIndex {}
        | Action::BuildTimeIndex {} => Ok(RuleId::ClusterKeepsItself),
        Action::OfficeIsolated { .. }
        | Action::OfficeBack { .. }
        | Action::NoteLease { .. }
        | Action::ChangeArchive {}
        | Action::ClaimReminder { .. }
        | Action::Remind { .. }
        | Action::EndReminding { .. }
        | Action::SettleScheduled { .. } => {
            (actor == PersonId::SYSTEM).then_some(RuleId::ClusterKeepsItself).ok_or(Refusal::NotAllowed)
        }
        Action::ClaimHook { .. } | Action::SettleHook { .. } => {
            (actor == PersonId::SYSTEM).then_some(RuleId::WorkersDeliver).ok_or(Refusal::NotAllowed)
        }
        Action::WithdrawItems { .. } | Action::WithdrawRoom { .. } if actor != PersonId::SYSTEM => {
            Err(Refusal::NotAllowed)
        }
        Action::WithdrawItems { .. } | Action::WithdrawRoom { .. } => {
            facts.room.map(|_| RuleId::ClusterKeepsItself).ok_or(Refusal::RoomUnknown)
        }
        Action::Erase { .. } => facts.room.map(|_| RuleId::OfficersErase).ok_or(Refusal::RoomUnknown),
        Action::OpenProfile { room } | Action::LogProfile { room } if room != RoomId::of_profile(actor) => {
            Err(Refusal::NotAllowed)
        }
        Action::OpenProfile { .. } => Ok(RuleId::PeopleKeepAccounts),
        Action::LogProfile { .. } => facts.room.map(|_| RuleId::PeopleKeepAccounts).ok_or(Refusal::RoomUnknown),
        Action::Expire { .. } | Action::Restate { .. } => {
            facts.room.map(|_| RuleId::RetentionEnds).ok_or(Refusal::RoomUnknown)
        }
        Action::EraseUnposted { .. } if actor == PersonId::SYSTEM => Ok(RuleId::RetentionEnds),
        Action::EraseEntry { .. } | Action::EraseUnposted { .. } => Ok(RuleId::OfficersErase),
        Action::MoveCursor { .. } | Action::EndCursor { .. } => Ok(RuleId::WorkersMark),
        Action::JudgeFile { .. } | Action::ReleaseFile { .. } => match (facts.room, facts.target) {
            (None, _) => Err(Refusal::RoomUnknown),
            (Some(_), Some(target)) if target.kind.is_message() => match action {
                Action::ReleaseFile { .. } => Ok(RuleId::OfficersRelease),
                _ => Ok(RuleId::ScannersJudge),
            },
            (Some(_), _) => Err(Refusal::TargetUnknown),
        },
        Action::RecordPreviews { .. } | Action::SendLinks { .. } if actor != PersonId::SYSTEM => {
            Err(Refusal::NotAllowed)
        }
        Action::RecordPreviews { .. } | Action::SendLinks { .. }
            if facts.target.is_some_and(|it| it.kind.is_message()) =>
        {
            Ok(RuleId::WorkersPreviewLinks)
        }
        Action::RecordPreviews { .. } | Action::SendLinks { .. } => Err(Refusal::TargetUnknown),
        Action::Review { .. } => Ok(RuleId::ReviewersDecide),
        // Only the restore procedure issues these, while the cluster is down.
        Action::Restore {} | Action::Resume { .. } if actor != PersonId::SYSTEM => Err(Refusal::NotAllowed),
        Action::Restore {} => Ok(RuleId::OperatorsRestore),
        Action::Resume { kept, seq, .. } => match facts.room {
            Some(room) if room.head == kept && seq > kept => Ok(RuleId::OperatorsRestore),
            Some(_) => Err(Refusal::InvalidAction),
            None => Err(Refusal::RoomUnknown),
        },
        Action::CreateRoom { room, peer: Some(peer), .. }
            if !room.suits_direct(actor, peer, facts.level >= ADDED_SHARDS) =>
        {
            Err(Refusal::RouterTooOld)
        }
        Action::CreateRoom { visibility, peer, .. } => create(actor, visibility, peer, facts),
        Action::Join { .. } => join(actor, facts),
        Action::MarkRead { .. }
        | Action::MarkUnread { .. }
        | Action::MarkRepliesRead { .. }
        | Action::MarkMentionRead { .. }
        | Action::FollowThread { stop: true, .. } => read(facts).map(|()| RuleId::MembersMark),
        Action::FollowThread { target, .. } => {
            read(facts)?;
            seen_message(facts.actor.ok_or(Refusal::RoomUnknown)?, target, facts).map(|_| RuleId::MembersMark)
        }
        Action::SetNotify { .. } => read(facts).map(|()| RuleId::MembersSetNotify),
        Action::Save { target, .. } => {
            read(facts)?;
            message(facts.actor.ok_or(Refusal::RoomUnknown)?, target, facts).map(|_| RuleId::MembersMark)
        }
        // Former members can still remove saved messages and drafts, and cancel scheduled messages.
        Action::Unsave { .. } | Action::ClearDraft { .. } if facts.actor.is_some() => Ok(RuleId::MembersMark),
        Action::Unsave { .. } | Action::ClearDraft { .. } => read(facts).map(|()| RuleId::MembersMark),
        Action::CancelScheduled { .. } if facts.actor.is_some() => Ok(RuleId::AuthorsCancel),
        Action::CancelScheduled { .. } => read(facts).map(|()| RuleId::AuthorsCancel),
        Action::Leave { .. } if facts.level >= REJOIN_CONSENT => leave_or_hide(facts),
        Action::CreateBranch { .. } => branch::create(facts.room),
        Action::JoinBranch { .. } => branch::join(facts.room, facts.actor).and_then(|rule| by_policy(rule, facts)),
        Action::LinkBranch { .. } | Action::RejoinBranch { .. } if actor != PersonId::SYSTEM => {
            Err(Refusal::NotAllowed)
        }
        Action::LinkBranch { .. } => branch::link(facts.room),
        Action::RejoinBranch { .. } => branch::rejoin(facts.room),
        Action::Remove { .. } | Action::SetRole { .. } | Action::Close { .. } if follows_origin(actor, facts) => {
            branch::follow(action, facts.room, facts.subject)
        }
        Action::AddByGroup { .. } => {
            group_link::follow(actor, action, facts.room, facts.subject).and_then(|rule| by_policy(rule, facts))
        }
        Action::RemoveByGroup { .. } => group_link::follow(actor, action, facts.room, facts.subject),
        Action::Close { .. } => operate(facts).map(|_| RuleId::OperatorsOperate),
        Action::NameOwner { person, .. } => name_owner(actor, person, facts),
        Action::Remove { .. } if actor == PersonId::SYSTEM => remove_by_policy(facts),
        Action::RedactMessage { .. } if facts.redacts => redact_sent(facts),
        _ if action.is_import() && !facts.operator => Err(Refusal::NotOperator),
        _ if action.is_import() => {
            import::check(actor, action, facts.room, facts.actor).map(|()| RuleId::of_import(action))
        }
        _ => as_member(actor, action, facts),
    }
}

/// Authorises the actions that require current membership of the room.
fn as_member(actor: PersonId, action: &Action, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let (room, member) = membership(facts)?;
    match *action {
        _ if room.settings.archived && !room_settings::allowed_in_archive(action) => Err(Refusal::RoomArchived),
        Action::SendMessage { .. }
        | Action::Schedule { target: 0, .. }
        | Action::ScheduleWithFiles { target: 0, .. }
        | Action::ScheduleWithToken { target: 0, .. } => room_settings::post(room, member),
        Action::SaveDraft { target: 0, .. } => room_settings::post(room, member).map(|_| RuleId::MembersDraft),
        Action::SaveDraft { target, .. } => seen_message(member, target, facts).map(|_| RuleId::MembersDraft),
        Action::JoinCall { target, .. } => message(member, target, facts).map(|_| RuleId::MembersJoinCalls),
        Action::AskAcknowledgement { .. } | Action::RemindNow { .. } if member.role == Role::Guest => {
            Err(Refusal::NotAllowed)
        }
        Action::AskAcknowledgement { target, .. } | Action::RemindNow { target, .. } => {
            edit(actor, member, target, facts).map(|_| RuleId::AuthorsAsk)
        }
        Action::Acknowledge { target, .. } => match message(member, target, facts)?.author == actor {
            true => Err(Refusal::NotAsked),
            false => Ok(RuleId::MembersAcknowledge),
        },
        Action::Reply { target, .. }
        | Action::Schedule { target, .. }
        | Action::ScheduleWithToken { target, .. }
        | Action::ScheduleWithFiles { target, .. } => seen_message(member, target, facts).map(|_| RuleId::MembersSpeak),
        Action::Pin { target, .. } | Action::Unpin { target, .. } => pin(member, target, facts),
        Action::EditMessage { target, .. } if facts.level >= WITHDRAWN_ACCESS && is_top_level(facts) => {
            edit(actor, member, target, facts).and_then(|rule| room_settings::post(room, member).map(|_| rule))
        }
        Action::EditMessage { target, .. } | Action::RemovePreviews { target, .. } => {
            edit(actor, member, target, facts)
        }
        Action::RedactMessage { target, .. } => redact(actor, member, target, facts),
        Action::React { target, .. } | Action::Unreact { target, .. } => {
            message(member, target, facts).map(|_| RuleId::MembersReact)
        }
        _ if room.visibility == Visibility::Direct => Err(Refusal::DirectRoom),
        Action::Invite { .. } | Action::SetRole { .. } if room.origin.is_some() => Err(Refusal::BranchRoom),
        Action::Leave { .. } => leave(room, member),
        Action::Invite { person, role, .. } => invite(room, member, person, role, facts),
        Action::Remove { person, .. } => remove(actor, member, person, facts.subject),
        Action::SetRole { role, .. } => set_role(room, member, role, facts.subject),
        Action::LinkGroup { .. } | Action::UnlinkGroup { .. } => {
            group_link::change(action, room, member, facts.operator)
        }
        Action::SetTopic { .. } => owner(member, RuleId::OwnersSetTopic),
        Action::AddHook { .. } | Action::RotateHook { .. } | Action::ResumeHook { .. } | Action::RevokeHook { .. } => {
            hook::manage(action, room, member, facts.subject)
        }
        _ => room_settings::change(action, room, member),
    }
}

/// Whether the cluster is mirroring a change from a branch's origin, as opposed to enforcing the policy.
fn follows_origin(actor: PersonId, facts: &Facts<'_>) -> bool {
    let is_branch = facts.room.is_some_and(|room| room.origin.is_some());
    actor == PersonId::SYSTEM && is_branch && facts.meeting != Meeting::Never
}

/// Returns the room and the actor's current membership, or a refusal that reveals only what the actor may know.
fn membership<'a>(facts: &Facts<'a>) -> Result<(&'a Room, &'a Member), Refusal> {
    let room = facts.room.ok_or(Refusal::RoomUnknown)?;
    let member = facts.actor.filter(|m| m.is_current());
    match member {
        Some(_) if room.closed => Err(Refusal::ClosedForGood),
        Some(_) if !room.open => Err(Refusal::RoomClosed),
        Some(member) => Ok((room, member)),
        None => Err(deny_non_member(room, facts)),
    }
}

/// Returns the refusal for a non-member. A room that the policy hides from the actor appears not to exist.
fn deny_non_member(room: &Room, facts: &Facts<'_>) -> Refusal {
    // Since `TWO_PERSON_RULE`, a room that only requires an approved contact is not hidden.
    let hidden = match facts.meeting {
        Meeting::Ask => facts.level < TWO_PERSON_RULE,
        meeting => meeting.bars(),
    };
    // The former author of an imported channel has a membership row, but has never seen the room.
    let knows_room = facts.actor.is_some_and(|member| member.was_admitted() || room.visibility == Visibility::Direct);
    if hidden && !knows_room { Refusal::RoomUnknown } else { non_member_refusal(room, facts.actor) }
}

/// Applies the policy's verdict on the users that the action would bring together, and returns the rule to record.
fn by_policy(rule: RuleId, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let is_shared = facts.room.is_some_and(|room| room.settings.shared_from.is_some());
    match facts.meeting {
        // Under a policy, history is shared only if the proposer's verdict says so, because its check may predate the
        // sharing.
        Meeting::FromStart if is_shared => Ok(RuleId::ReadsSharedHistory),
        Meeting::Free if is_shared && facts.policy == 0 => Ok(RuleId::ReadsSharedHistory),
        Meeting::Free | Meeting::FromStart => Ok(rule),
        Meeting::Contact => Ok(RuleId::ContactsTalk),
        Meeting::FromNow => Ok(RuleId::SeenFromNow),
        Meeting::Ask => Err(Refusal::ContactNeeded),
        Meeting::Never => Err(Refusal::KeptApart),
    }
}

/// Returns the refusal for a non-member, according to the room's visibility.
pub(crate) fn non_member_refusal(room: &Room, actor: Option<&Member>) -> Refusal {
    match room.visibility {
        Visibility::Public if actor.is_some_and(|m| m.removed) => Refusal::Removed,
        Visibility::Public => Refusal::NotMember,
        // Only the policy can end the membership of a DM.
        Visibility::Direct if actor.is_some() => Refusal::KeptApart,
        Visibility::Private | Visibility::Direct | Visibility::Group => Refusal::RoomUnknown,
    }
}

fn create(
    actor: PersonId,
    visibility: Visibility,
    peer: Option<PersonId>,
    facts: &Facts<'_>,
) -> Result<RuleId, Refusal> {
    let direct = visibility == Visibility::Direct;
    if direct != peer.is_some() || peer == Some(actor) || peer == Some(PersonId::SYSTEM) {
        return Err(Refusal::InvalidAction);
    }
    match facts.room {
        // The peer created the DM first. Creating it again changes nothing.
        Some(room) if direct && room.pair.is_some() && room.peer(actor) == peer => {
            by_policy(RuleId::AnyoneOpensDirect, facts)
        }
        Some(_) => Err(Refusal::RoomExists),
        None if direct => by_policy(RuleId::AnyoneOpensDirect, facts),
        None => Ok(RuleId::AnyoneCreates),
    }
}

fn join(actor: PersonId, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let room = facts.room.ok_or(Refusal::RoomUnknown)?;
    if let Some(member) = facts.actor.filter(|m| m.is_current()) {
        return if member.hidden { Ok(RuleId::MembersHide) } else { Err(Refusal::AlreadyMember) };
    }
    let invited = facts.actor.is_some_and(|m| m.invited.is_some());
    // The other messenger let everyone read its archived public channels.
    let is_open_archive = facts.level >= IMPORT_REPAIRS && facts.provenance == Provenance::Imported;
    match if invited { Refusal::NotMember } else { deny_non_member(room, facts) } {
        _ if facts.provenance == Provenance::Withdrawn => Err(Refusal::RoomUnknown),
        Refusal::NotMember if room.closed => Err(Refusal::ClosedForGood),
        Refusal::NotMember if !room.open => Err(Refusal::RoomClosed),
        // A user who joins an empty room becomes its owner, and can unarchive it.
        Refusal::NotMember if room.settings.archived && room.members > 0 && !is_open_archive => {
            Err(Refusal::RoomArchived)
        }
        Refusal::NotMember if actor == PersonId::SYSTEM => Err(Refusal::NotAllowed),
        Refusal::NotMember if invited => room_settings::has_space(room).and(by_policy(RuleId::InvitedReturn, facts)),
        Refusal::NotMember => room_settings::has_space(room).and(by_policy(RuleId::AnyoneJoinsPublic, facts)),
        // An owner cannot readmit a user whom an information barrier separates from other members.
        Refusal::Removed if facts.level >= TWO_PERSON_RULE && facts.meeting == Meeting::Never => {
            Err(Refusal::KeptApart)
        }
        refusal => Err(refusal),
    }
}

/// Returns the target if it is a message that the member may see. A deleted message counts, since it keeps its thread.
fn seen_message(member: &Member, target: u64, facts: &Facts<'_>) -> Result<Target, Refusal> {
    let found = facts.target.filter(|t| t.kind.is_message() && member.sees(target));
    found.ok_or(Refusal::TargetUnknown)
}

fn message(member: &Member, target: u64, facts: &Facts<'_>) -> Result<Target, Refusal> {
    let found = seen_message(member, target, facts)?;
    if found.redacted { Err(Refusal::TargetRedacted) } else { Ok(found) }
}

fn is_top_level(facts: &Facts<'_>) -> bool {
    facts.target.is_some_and(|target| target.kind == Kind::Message)
}

/// Pins affect all members, so guests may not change them.
fn pin(member: &Member, target: u64, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    message(member, target, facts)?;
    if member.role == Role::Guest { Err(Refusal::NotAllowed) } else { Ok(RuleId::MembersPin) }
}

fn edit(actor: PersonId, member: &Member, target: u64, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let target = message(member, target, facts)?;
    if target.author == actor { Ok(RuleId::AuthorsEdit) } else { Err(Refusal::NotAllowed) }
}

fn redact(actor: PersonId, member: &Member, target: u64, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let target = message(member, target, facts)?;
    if target.author == actor {
        return Ok(RuleId::AuthorsRedact);
    }
    owner(member, RuleId::OwnersRedact)
}

/// Authorises an operator's deletion of a message. The operator need not be a member, and the room may be closed.
fn redact_sent(facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let room = facts.room.ok_or(Refusal::RoomUnknown)?;
    match facts.target.filter(|target| target.kind.is_message()) {
        _ if !room.open => Err(Refusal::RoomClosed),
        None => Err(Refusal::TargetUnknown),
        Some(target) if target.redacted => Err(Refusal::TargetRedacted),
        Some(_) => Ok(RuleId::OperatorsRedact),
    }
}

fn owner(member: &Member, rule: RuleId) -> Result<RuleId, Refusal> {
    if member.role == Role::Owner { Ok(rule) } else { Err(Refusal::NotAllowed) }
}

fn leave(room: &Room, member: &Member) -> Result<RuleId, Refusal> {
    // A branch needs no owner of its own, because the origin's owners can join it.
    let last = member.role == Role::Owner && room.owners == 1 && room.members > 1 && room.origin.is_none();
    if last { Err(Refusal::LastOwner) } else { Ok(RuleId::MembersLeave) }
}

/// Authorises leaving a room. A DM or a closed room is hidden instead, even if it is already hidden.
fn leave_or_hide(facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let stays = |room: &&Room| room.closed || room.visibility == Visibility::Direct;
    // A DM that the policy has ended remains readable, so a former member can hide it.
    let direct = facts.room.is_some_and(|room| room.visibility == Visibility::Direct);
    match facts.room.filter(stays).zip(facts.actor.filter(|m| direct || m.is_current())) {
        Some(_) => Ok(RuleId::MembersHide),
        None => membership(facts).and_then(|(room, member)| leave(room, member)),
    }
}

/// Checks that the actor is a current member. A permanently closed room can still be read.
fn read(facts: &Facts<'_>) -> Result<(), Refusal> {
    match membership(facts) {
        Ok(_) | Err(Refusal::ClosedForGood) => Ok(()),
        Err(refusal) => Err(refusal),
    }
}

/// Returns the room for an operator's action. The operator need not be a member.
fn operate<'a>(facts: &Facts<'a>) -> Result<&'a Room, Refusal> {
    match facts.room {
        _ if !facts.operator => Err(Refusal::NotOperator),
        None => Err(Refusal::RoomUnknown),
        Some(room) if room.closed => Err(Refusal::ClosedForGood),
        Some(room) if !room.open => Err(Refusal::RoomClosed),
        Some(room) => Ok(room),
    }
}

fn name_owner(actor: PersonId, person: PersonId, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let room = operate(facts)?;
    if room.visibility == Visibility::Direct {
        return Err(Refusal::DirectRoom);
    }
    if room.origin.is_some() {
        return Err(Refusal::BranchRoom);
    }
    current(facts.subject)?;
    // An operator may not take over a room that still has owners.
    let takes_over = facts.level >= TWO_PERSON_RULE && person == actor && room.owners > 0;
    if takes_over { Err(Refusal::AboutYou) } else { Ok(RuleId::OperatorsOperate) }
}

fn invite(room: &Room, member: &Member, person: PersonId, role: Role, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let subject = facts.subject;
    if person == PersonId::SYSTEM {
        return Err(Refusal::InvalidAction);
    }
    let rule = match member.role {
        Role::Owner => RuleId::OwnersInvite,
        // Only an owner can invite a user who was removed.
        Role::Member if role != Role::Owner && !subject.is_some_and(|s| s.removed) => RuleId::MembersInvite,
        Role::Member | Role::Guest => return Err(Refusal::NotAllowed),
    };
    if subject.is_some_and(Member::is_current) {
        return Err(Refusal::AlreadyMember);
    }
    if subject.is_some_and(|s| s.invited.is_some()) {
        return Err(Refusal::AlreadyInvited);
    }
    room_settings::has_space(room).and(by_policy(rule, facts))
}

fn remove(actor: PersonId, member: &Member, person: PersonId, subject: Option<&Member>) -> Result<RuleId, Refusal> {
    owner(member, RuleId::OwnersRemove)?;
    if person == actor {
        // Owners must leave instead of removing themselves. Unlike removal, leaving allows a return.
        return Err(Refusal::InvalidAction);
    }
    // Removing an invited user withdraws the invitation.
    if subject.is_none_or(|s| s.invited.is_none()) {
        current(subject)?;
    }
    Ok(RuleId::OwnersRemove)
}

/// Authorises the cluster to remove a user whom the policy separates from other members.
fn remove_by_policy(facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    match facts.room {
        _ if facts.meeting != Meeting::Never => Err(Refusal::NotAllowed),
        None => Err(Refusal::RoomUnknown),
        Some(room) if room.closed => Err(Refusal::ClosedForGood),
        Some(room) if !room.open => Err(Refusal::RoomClosed),
        Some(_) => current(facts.subject).map(|_| RuleId::PolicySeparates),
    }
}

fn set_role(room: &Room, member: &Member, role: Role, subject: Option<&Member>) -> Result<RuleId, Refusal> {
    owner(member, RuleId::OwnersSetRoles)?;
    let subject = current(subject)?;
    let last = subject.role == Role::Owner && role != Role::Owner && room.owners == 1;
    if last { Err(Refusal::LastOwner) } else { Ok(RuleId::OwnersSetRoles) }
}

fn current(subject: Option<&Member>) -> Result<&Member, Refusal> {
    subject.filter(|s| s.is_current()).ok_or(Refusal::PersonNotMember)
}
