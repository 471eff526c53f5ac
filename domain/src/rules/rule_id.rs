//! The numbered rules that record entries name as the reason why something was allowed or refused.

use crate::base::refusal::Refusal;

/// The rule that allows something; its number is part of the record.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[repr(u16)]
pub enum RuleId {
    /// Everybody creates rooms.
    AnyoneCreates = 1,
    /// Everybody opens a direct room with everybody.
    AnyoneOpensDirect = 2,
    /// Members speak.
    MembersSpeak = 3,
    /// Authors edit their messages.
    AuthorsEdit = 4,
    /// Authors redact their messages.
    AuthorsRedact = 5,
    /// Owners redact any message.
    OwnersRedact = 6,
    /// Everybody who was not removed enters public rooms.
    AnyoneJoinsPublic = 7,
    /// Members leave.
    MembersLeave = 8,
    /// Members invite members and guests.
    MembersInvite = 9,
    /// Owners invite everybody, as anything.
    OwnersInvite = 10,
    /// Owners remove.
    OwnersRemove = 11,
    /// Owners set roles.
    OwnersSetRoles = 12,
    /// Owners set the topic.
    OwnersSetTopic = 13,
    /// Members mark what they have read.
    MembersMark = 14,
    /// People take request ids.
    PeopleClaim = 15,
    /// Refusals are recorded.
    RefusalsAreRecorded = 16,
    /// Operators operate: the cluster, and rooms without reading them.
    OperatorsOperate = 17,
    /// meta: the cluster keeps itself.
    ClusterKeepsItself = 18,
    /// Members react to what they see.
    MembersReact = 19,
    /// Members hide rooms that stay theirs, and have them shown again.
    MembersHide = 20,
    /// Who left comes back by an invitation.
    InvitedReturn = 21,
    /// Members pin what they see.
    MembersPin = 22,
    /// Members say of what they want to be notified.
    MembersSetNotify = 23,
    /// Approved contacts talk, though a rule asks for somebody's yes.
    ContactsTalk = 25,
    /// The rule book parts people.
    BookParts = 26,
    /// The rule book asks for somebody's yes: only refusals name it.
    ContactsAreAsked = 27,
    /// Members of a room that is out of reach talk on in a branch of it, and the others may join them later.
    MembersBranch = 160,
    /// A branch is linked to its origin, and has no members or roles that the origin does not have.
    BranchFollowsOrigin = 161,
    /// Owners rename and archive a room, make it private, and share its history.
    OwnersChangeRoom = 170,
    /// Each member of a group talk may name it.
    MembersNameTalk = 171,
    /// Somebody comes into a private room, and may read the history that it shares.
    ReadsSharedHistory = 172,
    /// Authors ask for their messages to be confirmed.
    AuthorsAsk = 173,
    /// Members confirm what they see.
    MembersAcknowledge = 174,
    /// Authors take back what they have scheduled.
    AuthorsCancel = 175,
    /// Members join the calls that they see.
    MembersJoinCalls = 176,
    /// meta: records officers keep cases, scopes, holds and retention.
    OfficersKeepRecords = 30,
    /// meta: auditors look at what their scopes show.
    AuditorsLook = 31,
    /// meta: people accept the notice, for themselves and their bots.
    PeopleAccept = 32,
    /// Records officers erase on legal grounds.
    OfficersErase = 33,
    /// What is older than its time is erased.
    RetentionEnds = 34,
    /// meta: people keep their own accounts, and those of their bots.
    PeopleKeepAccounts = 40,
    /// meta: the company's directory says who is there.
    DirectoryKeepsPeople = 41,
    /// meta: who is invited comes in.
    InvitedEnter = 42,
    /// meta: whom the rule book names approves contacts.
    ApproversDecide = 43,
    /// Two operators have the cluster restored.
    OperatorsRestore = 47,
    /// Workers say how far they have come with the record.
    WorkersMark = 48,
    /// Scanners say what is in files.
    ScannersJudge = 49,
    /// A content rule has found something, and lets it pass.
    ContentPasses = 50,
    /// A content rule asks whoever wrote it: only refusals name it.
    ContentIsAsked = 51,
    /// A content rule has it looked at first: only refusals name it.
    ContentIsHeld = 52,
    /// A content rule forbids it: only refusals name it.
    ContentIsRefused = 53,
    /// Reviewers decide about what waits for them.
    ReviewersDecide = 54,
    /// Records officers release files that no scanner can look into.
    OfficersRelease = 60,
    /// The rule book keeps such files out of the room: only refusals name it.
    FilesAreBarred = 61,
    /// What one account suddenly sends to many goes no further: only refusals name it.
    BrakeStops = 116,
    /// Whose messages were stopped speaks in few talks: only refusals name it.
    BrakeSlows = 117,
    /// Operators redact what somebody has sent whom they cut off.
    OperatorsRedact = 118,
    /// Whoever comes in sees what is said from now on: the rule book keeps from them what was said before.
    SeenFromNow = 130,
}

impl RuleId {
    /// Its number in the record.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// The refusal that a command's rule stands for, if any. The proposer has checked things that replicas cannot, so
    /// the command is refused even though the rules of rooms would allow it.
    pub(crate) const fn refuses(number: u16) -> Option<Refusal> {
        match number {
            number if number == Self::FilesAreBarred as u16 => Some(Refusal::FileBarred),
            number if number == Self::BrakeStops as u16 => Some(Refusal::SendingStopped),
            number if number == Self::BrakeSlows as u16 => Some(Refusal::SendingSlowed),
            _ => None,
        }
    }
}
