//! The rules of rooms: who may do what. They are checked twice: by policy before a proposal, and again by apply, whose
//! result is final.

use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::level::{FIRST, OWN_WISH, SECOND_PEOPLE};
use crate::model::member::Member;
use crate::model::room::{Role, Room, Visibility};
use crate::proposal::command::Action;
use crate::rules::meeting::Meeting;
use crate::rules::{branch, room_settings};

pub use crate::rules::rule_id::RuleId;

/// A message that an action is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Target {
    /// Who said it.
    pub author: PersonId,
    /// What it is; only messages can be changed.
    pub kind: Kind,
    /// Whether it is redacted.
    pub redacted: bool,
}

/// What the rules ask about, borrowed.
#[derive(Clone, Copy, Default, Debug)]
pub struct Facts<'a> {
    /// The feature level in force; 0 counts as the first.
    pub level: u64,
    /// The actor's token has the role "operator".
    pub operator: bool,
    /// The action's room, if there is one.
    pub room: Option<&'a Room>,
    /// The actor's membership, past or present.
    pub actor: Option<&'a Member>,
    /// The membership of the person whom the action is about.
    pub subject: Option<&'a Member>,
    /// The entry that the action is about.
    pub target: Option<Target>,
    /// What the rule book says of those whom the action would bring together.
    pub meeting: Meeting,
    /// The version of the rule book that says so; 0 without one.
    pub book: u64,
    /// An operator redacts what somebody has sent: nobody can ask for that in a room.
    pub redacts: bool,
}

/// What the rules ask about, owned: see [`crate::read::facts`].
#[derive(Clone, Default, Debug)]
pub struct LoadedFacts {
    /// See [`Facts::room`].
    pub room: Option<Room>,
    /// See [`Facts::actor`].
    pub actor: Option<Member>,
    /// See [`Facts::subject`].
    pub subject: Option<Member>,
    /// See [`Facts::target`].
    pub target: Option<Target>,
}

impl LoadedFacts {
    /// The facts, borrowed; at the first feature level, unless the caller says another.
    pub fn facts(&self) -> Facts<'_> {
        Facts {
            level: FIRST,
            operator: false,
            room: self.room.as_ref(),
            actor: self.actor.as_ref(),
            subject: self.subject.as_ref(),
            target: self.target,
            ..Facts::default()
        }
    }
}

/// Whether `actor` may do this now.
pub fn authorize(actor: PersonId, action: &Action, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    if action.level() > facts.level.max(FIRST) {
        return Err(Refusal::LevelTooLow);
    }
    match *action {
        Action::Claim { .. } | Action::ClaimSlot { .. } | Action::ReuseRoom { .. } => Ok(RuleId::PeopleClaim),
        Action::Defer { .. } | Action::PassOn { .. } | Action::NoteRevokedSpoke { .. } => {
            Ok(RuleId::ClusterKeepsItself)
        }
        Action::Refused { .. } => Ok(RuleId::RefusalsAreRecorded),
        Action::RaiseLevel { .. }
        | Action::TakeBook { .. }
        | Action::FollowHolds { .. }
        | Action::ForgetMarks {}
        | Action::BuildTimeIndex {} => Ok(RuleId::ClusterKeepsItself),
        Action::OfficeAlone { .. }
        | Action::OfficeBack { .. }
        | Action::NoteLease { .. }
        | Action::ClaimReminder { .. }
        | Action::Remind { .. }
        | Action::EndReminding { .. }
        | Action::SettleScheduled { .. } => {
            (actor == PersonId::SYSTEM).then_some(RuleId::ClusterKeepsItself).ok_or(Refusal::NotAllowed)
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
        Action::EraseUnsaid { .. } if actor == PersonId::SYSTEM => Ok(RuleId::RetentionEnds),
        Action::EraseEntry { .. } | Action::EraseUnsaid { .. } => Ok(RuleId::OfficersErase),
        Action::MoveCursor { .. } | Action::EndCursor { .. } => Ok(RuleId::WorkersMark),
        Action::JudgeFile { .. } | Action::ReleaseFile { .. } => match (facts.room, facts.target) {
            (None, _) => Err(Refusal::RoomUnknown),
            (Some(_), Some(target)) if target.kind.is_message() => match action {
                Action::ReleaseFile { .. } => Ok(RuleId::OfficersRelease),
                _ => Ok(RuleId::ScannersJudge),
            },
            (Some(_), _) => Err(Refusal::TargetUnknown),
        },
        Action::Review { .. } => Ok(RuleId::ReviewersDecide),
        // While the cluster is down, by who restores it.
        Action::Restore {} | Action::Resume { .. } if actor != PersonId::SYSTEM => Err(Refusal::NotAllowed),
        Action::Restore {} => Ok(RuleId::OperatorsRestore),
        Action::Resume { kept, seq, .. } => match facts.room {
            Some(room) if room.head == kept && seq > kept => Ok(RuleId::OperatorsRestore),
            Some(_) => Err(Refusal::InvalidAction),
            None => Err(Refusal::RoomUnknown),
        },
        Action::CreateRoom { room, peer: Some(peer), .. }
            if actor.direct_slot(peer).is_some_and(|slot| slot != room.slot()) =>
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
            said(facts.actor.ok_or(Refusal::RoomUnknown)?, target, facts).map(|_| RuleId::MembersMark)
        }
        Action::SetNotify { .. } => read(facts).map(|()| RuleId::MembersSetNotify),
        Action::Save { target, .. } => {
            read(facts)?;
            message(facts.actor.ok_or(Refusal::RoomUnknown)?, target, facts).map(|_| RuleId::MembersMark)
        }
        // Those who have left a room can still clear their list of it.
        Action::Unsave { .. } if facts.actor.is_some() => Ok(RuleId::MembersMark),
        Action::Unsave { .. } => read(facts).map(|()| RuleId::MembersMark),
        Action::CancelScheduled { .. } if facts.actor.is_some() => Ok(RuleId::AuthorsCancel),
        Action::CancelScheduled { .. } => read(facts).map(|()| RuleId::AuthorsCancel),
        Action::Leave { .. } if facts.level >= OWN_WISH => leave_by_own_wish(facts),
        Action::CreateBranch { .. } => branch::create(facts.room),
        Action::JoinBranch { .. } => branch::join(facts.room, facts.actor).and_then(|rule| met(rule, facts)),
        Action::LinkBranch { .. } | Action::RejoinBranch { .. } if actor != PersonId::SYSTEM => {
            Err(Refusal::NotAllowed)
        }
        Action::LinkBranch { .. } => branch::link(facts.room),
        Action::RejoinBranch { .. } => branch::rejoin(facts.room),
        Action::Remove { .. } | Action::SetRole { .. } | Action::Close { .. } if follows_origin(actor, facts) => {
            branch::follow(action, facts.room, facts.subject)
        }
        Action::Close { .. } => operate(facts).map(|_| RuleId::OperatorsOperate),
        Action::NameOwner { person, .. } => name_owner(actor, person, facts),
        Action::Remove { .. } if actor == PersonId::SYSTEM => part(facts),
        Action::RedactMessage { .. } if facts.redacts => redact_sent(facts),
        _ => as_member(actor, action, facts),
    }
}

/// What only a room's present members do.
fn as_member(actor: PersonId, action: &Action, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let (room, member) = inside(facts)?;
    match *action {
        _ if room.settings.archived && !room_settings::passes_archive(action) => Err(Refusal::RoomArchived),
        Action::SendMessage { .. }
        | Action::Schedule { target: 0, .. }
        | Action::ScheduleWithToken { target: 0, .. } => room_settings::post(room, member),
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
        Action::Reply { target, .. } | Action::Schedule { target, .. } | Action::ScheduleWithToken { target, .. } => {
            said(member, target, facts).map(|_| RuleId::MembersSpeak)
        }
        Action::Pin { target, .. } | Action::Unpin { target, .. } => pin(member, target, facts),
        Action::EditMessage { target, .. } => edit(actor, member, target, facts),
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
        Action::SetTopic { .. } => owner(member, RuleId::OwnersSetTopic),
        _ => room_settings::change(action, room, member),
    }
}

/// Whether the cluster acts in a branch for its origin's sake, and not for the rule book's.
fn follows_origin(actor: PersonId, facts: &Facts<'_>) -> bool {
    let is_branch = facts.room.is_some_and(|room| room.origin.is_some());
    actor == PersonId::SYSTEM && is_branch && facts.meeting != Meeting::Never
}

/// The room and the actor's present membership; else the refusal that tells no more than the actor may know.
fn inside<'a>(facts: &Facts<'a>) -> Result<(&'a Room, &'a Member), Refusal> {
    let room = facts.room.ok_or(Refusal::RoomUnknown)?;
    let member = facts.actor.filter(|m| m.is_current());
    match member {
        Some(_) if room.closed => Err(Refusal::ClosedForGood),
        Some(_) if !room.open => Err(Refusal::RoomClosed),
        Some(member) => Ok((room, member)),
        None => Err(turned_away(room, facts)),
    }
}

/// What a stranger is told: of a room that the rule book keeps from them no more than of none.
fn turned_away(room: &Room, facts: &Facts<'_>) -> Refusal {
    // A room that only asks for an approval is found.
    let hidden = match facts.meeting {
        Meeting::Ask => facts.level < SECOND_PEOPLE,
        meeting => meeting.bars(),
    };
    match facts.actor {
        None if hidden => Refusal::RoomUnknown,
        actor => outside(room, actor),
    }
}

/// Whether the rule book lets those meet whom the action would bring together; by which rule they do.
fn met(rule: RuleId, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let is_shared = facts.room.is_some_and(|room| room.settings.shared_from.is_some());
    match facts.meeting {
        // Under a book the proposer must have said so: it may have judged before the history was shared.
        Meeting::FromStart if is_shared => Ok(RuleId::ReadsSharedHistory),
        Meeting::Free if is_shared && facts.book == 0 => Ok(RuleId::ReadsSharedHistory),
        Meeting::Free | Meeting::FromStart => Ok(rule),
        Meeting::Contact => Ok(RuleId::ContactsTalk),
        Meeting::FromNow => Ok(RuleId::SeenFromNow),
        Meeting::Ask => Err(Refusal::ContactNeeded),
        Meeting::Never => Err(Refusal::KeptApart),
    }
}

/// What somebody who is not a member is told about a room.
pub(crate) fn outside(room: &Room, actor: Option<&Member>) -> Refusal {
    match room.visibility {
        Visibility::Public if actor.is_some_and(|m| m.removed) => Refusal::Removed,
        Visibility::Public => Refusal::NotMember,
        // Only the rule book ends a direct talk.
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
        // The other of the two was first: the room is there, and creating it again changes nothing.
        Some(room) if direct && room.pair.is_some() && room.peer(actor) == peer => {
            met(RuleId::AnyoneOpensDirect, facts)
        }
        Some(_) => Err(Refusal::RoomExists),
        None if direct => met(RuleId::AnyoneOpensDirect, facts),
        None => Ok(RuleId::AnyoneCreates),
    }
}

fn join(actor: PersonId, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let room = facts.room.ok_or(Refusal::RoomUnknown)?;
    if let Some(member) = facts.actor.filter(|m| m.is_current()) {
        return if member.hidden { Ok(RuleId::MembersHide) } else { Err(Refusal::AlreadyMember) };
    }
    let invited = facts.actor.is_some_and(|m| m.invited.is_some());
    match if invited { Refusal::NotMember } else { turned_away(room, facts) } {
        Refusal::NotMember if room.closed => Err(Refusal::ClosedForGood),
        Refusal::NotMember if !room.open => Err(Refusal::RoomClosed),
        // Whoever enters an empty room owns it, and can bring it back.
        Refusal::NotMember if room.settings.archived && room.members > 0 => Err(Refusal::RoomArchived),
        Refusal::NotMember if actor == PersonId::SYSTEM => Err(Refusal::NotAllowed),
        Refusal::NotMember if invited => room_settings::has_seat(room).and(met(RuleId::InvitedReturn, facts)),
        Refusal::NotMember => room_settings::has_seat(room).and(met(RuleId::AnyoneJoinsPublic, facts)),
        // No owner can bring back whom a wall has parted from others in the room.
        Refusal::Removed if facts.level >= SECOND_PEOPLE && facts.meeting == Meeting::Never => Err(Refusal::KeptApart),
        refusal => Err(refusal),
    }
}

/// A message that the member sees, be it redacted or not: it keeps its thread.
fn said(member: &Member, target: u64, facts: &Facts<'_>) -> Result<Target, Refusal> {
    let found = facts.target.filter(|t| t.kind.is_message() && member.sees(target));
    found.ok_or(Refusal::TargetUnknown)
}

fn message(member: &Member, target: u64, facts: &Facts<'_>) -> Result<Target, Refusal> {
    let found = said(member, target, facts)?;
    if found.redacted { Err(Refusal::TargetRedacted) } else { Ok(found) }
}

/// Pins are for everybody in the room, so guests leave them alone.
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

/// An operator need not be in the room, which may be closed by now.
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
    // A branch needs no owner of its own: those of its origin can come in.
    let last = member.role == Role::Owner && room.owners == 1 && room.members > 1 && room.origin.is_none();
    if last { Err(Refusal::LastOwner) } else { Ok(RuleId::MembersLeave) }
}

/// Nobody is kept in a room: what stays the person's is hidden. What is hidden already can be hidden again.
fn leave_by_own_wish(facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let stays = |room: &&Room| room.closed || room.visibility == Visibility::Direct;
    // A direct talk that the rule book has ended stays to be read.
    let direct = facts.room.is_some_and(|room| room.visibility == Visibility::Direct);
    match facts.room.filter(stays).zip(facts.actor.filter(|m| direct || m.is_current())) {
        Some(_) => Ok(RuleId::MembersHide),
        None => inside(facts).and_then(|(room, member)| leave(room, member)),
    }
}

/// A closed room is still read.
fn read(facts: &Facts<'_>) -> Result<(), Refusal> {
    match inside(facts) {
        Ok(_) | Err(Refusal::ClosedForGood) => Ok(()),
        Err(refusal) => Err(refusal),
    }
}

/// The room, for an operator, who need not be in it.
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
    // Nobody takes a room from its owners by operating the cluster.
    let takes = facts.level >= SECOND_PEOPLE && person == actor && room.owners > 0;
    if takes { Err(Refusal::AboutYou) } else { Ok(RuleId::OperatorsOperate) }
}

fn invite(room: &Room, member: &Member, person: PersonId, role: Role, facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    let subject = facts.subject;
    if person == PersonId::SYSTEM {
        return Err(Refusal::InvalidAction);
    }
    let rule = match member.role {
        Role::Owner => RuleId::OwnersInvite,
        // What an owner has undone, only an owner brings back.
        Role::Member if role != Role::Owner && !subject.is_some_and(|s| s.removed) => RuleId::MembersInvite,
        Role::Member | Role::Guest => return Err(Refusal::NotAllowed),
    };
    if subject.is_some_and(Member::is_current) {
        return Err(Refusal::AlreadyMember);
    }
    if subject.is_some_and(|s| s.invited.is_some()) {
        return Err(Refusal::AlreadyInvited);
    }
    room_settings::has_seat(room).and(met(rule, facts))
}

fn remove(actor: PersonId, member: &Member, person: PersonId, subject: Option<&Member>) -> Result<RuleId, Refusal> {
    owner(member, RuleId::OwnersRemove)?;
    if person == actor {
        // Leaving is another thing: who leaves may come back.
        return Err(Refusal::InvalidAction);
    }
    // An invitation can be taken back.
    if subject.is_none_or(|s| s.invited.is_none()) {
        current(subject)?;
    }
    Ok(RuleId::OwnersRemove)
}

/// The cluster removes whom the rule book keeps apart from others in the room.
fn part(facts: &Facts<'_>) -> Result<RuleId, Refusal> {
    match facts.room {
        _ if facts.meeting != Meeting::Never => Err(Refusal::NotAllowed),
        None => Err(Refusal::RoomUnknown),
        Some(room) if room.closed => Err(Refusal::ClosedForGood),
        Some(room) if !room.open => Err(Refusal::RoomClosed),
        Some(_) => current(facts.subject).map(|_| RuleId::BookParts),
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
