//! The numbered rules that audit log entries cite as the reason why an action was allowed or refused.

use crate::base::refusal::Refusal;
use crate::proposal::command::Action;

/// The rule that allows or refuses an action. Its number is stored in the audit log.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[repr(u16)]
pub enum RuleId {
    /// Any user may create a room.
    AnyoneCreates = 1,
    /// Any user may open a DM with any other user.
    AnyoneOpensDirect = 2,
    /// Members may post.
    MembersSpeak = 3,
    AuthorsEdit = 4,
    /// Authors may delete their messages.
    AuthorsRedact = 5,
    /// Owners may delete any message.
    OwnersRedact = 6,
    /// Any user who was not removed may join a public room.
    AnyoneJoinsPublic = 7,
    MembersLeave = 8,
    /// Members may invite users as members or guests.
    MembersInvite = 9,
    /// Owners may invite any user, with any role.
    OwnersInvite = 10,
    OwnersRemove = 11,
    OwnersSetRoles = 12,
    OwnersSetTopic = 13,
    /// Members may set their read marks and other personal marks.
    MembersMark = 14,
    /// Users may reserve request ids.
    PeopleClaim = 15,
    RefusalsAreRecorded = 16,
    /// Operators may administer the cluster, and rooms without reading them.
    OperatorsOperate = 17,
    /// The cluster performs its own maintenance.
    ClusterKeepsItself = 18,
    /// Members may react to messages that they can see.
    MembersReact = 19,
    /// Members may hide and unhide DMs and closed rooms.
    MembersHide = 20,
    /// A user who left may rejoin by invitation.
    InvitedReturn = 21,
    /// Members may pin messages that they can see.
    MembersPin = 22,
    MembersSetNotify = 23,
    /// Approved contacts may communicate where the policy requires an approval.
    ContactsTalk = 25,
    /// The policy separates the users, or a bot's owner has lost access to the room.
    PolicySeparates = 26,
    /// The policy requires an approved contact. Appears only in refusals.
    ContactRequired = 27,
    /// Members of an unreachable room may continue in a branch, which other members may join later.
    MembersBranch = 160,
    /// A branch is linked to its origin, and has no members or roles that the origin does not have.
    BranchFollowsOrigin = 161,
    /// Owners may rename and archive a room, make it private, and share its history.
    OwnersChangeRoom = 170,
    /// Any member of a group DM may name it.
    MembersNameTalk = 171,
    /// A user joins a private room, and may read its shared history.
    ReadsSharedHistory = 172,
    /// Authors may request read confirmations for their messages.
    AuthorsAsk = 173,
    /// Members may confirm messages that they can see.
    MembersAcknowledge = 174,
    /// Authors may cancel their scheduled messages.
    AuthorsCancel = 175,
    /// Members may join calls that they can see.
    MembersJoinCalls = 176,
    /// Members may save drafts where they may post.
    MembersDraft = 177,
    /// Owners may add, rotate, resume and revoke a room's webhooks.
    OwnersManageHooks = 180,
    /// Workers may deliver a room's events to the webhook targets that the policy allows.
    WorkersDeliver = 181,
    /// The policy does not allow a webhook's target. Appears only in refusals.
    HookTargetIsBarred = 182,
    /// Workers may record the previews of links to the hosts that the policy allows.
    WorkersPreviewLinks = 248,
    /// An operator may import history with a second operator's approval. Such an entry is a claim: Hansard did not see
    /// its actor do anything.
    OperatorsImport = 249,
    /// `meta`: records officers may manage cases, scopes, legal holds and retention.
    OfficersKeepRecords = 30,
    /// `meta`: auditors may access the data within their scopes.
    AuditorsAccess = 31,
    /// `meta`: users may accept the notice that conversations are recorded, for themselves and their bots.
    PeopleAccept = 32,
    /// Records officers may erase content for legal reasons.
    OfficersErase = 33,
    /// Content is erased when its retention period ends.
    RetentionEnds = 34,
    /// `meta`: users may manage their own accounts and those of their bots.
    PeopleKeepAccounts = 40,
    /// `meta`: the company's directory may manage users.
    DirectoryKeepsPeople = 41,
    /// `meta`: an invited user may accept the invitation.
    InvitedEnter = 42,
    /// `meta`: the approvers named in the policy may approve contacts.
    ApproversDecide = 43,
    /// A user whom the policy allows to invite guests manages their own guests.
    SponsorsInvite = 44,
    /// The cluster adds the members of a group to the rooms that follow it.
    GroupsAdmit = 45,
    /// The cluster removes a user who has left the group that a private room follows.
    GroupsRemove = 46,
    /// Two operators may restore the cluster.
    OperatorsRestore = 47,
    /// Workers may store their positions in the audit log.
    WorkersMark = 48,
    /// Virus scanners may record verdicts on files.
    ScannersJudge = 49,
    /// A content rule matched, but allows the text.
    ContentPasses = 50,
    /// A content rule requires the author's confirmation. Appears only in refusals.
    ContentWarns = 51,
    /// A content rule holds the text for review. Appears only in refusals.
    ContentIsHeld = 52,
    /// A content rule forbids the text. Appears only in refusals.
    ContentIsRefused = 53,
    /// Reviewers may decide the items in the review queue.
    ReviewersDecide = 54,
    /// Records officers may release files that cannot be scanned.
    OfficersRelease = 60,
    /// The policy forbids such files in the room. Appears only in refusals.
    FilesAreBarred = 61,
    /// The spam throttle blocks content that an account suddenly sends to many users. Appears only in refusals.
    ThrottleBlocks = 116,
    /// The spam throttle limits a blocked account to a few conversations. Appears only in refusals.
    ThrottleLimits = 117,
    /// Operators may delete the messages of a user whom they suspend.
    OperatorsRedact = 118,
    /// A joining user sees only new messages, because the policy withholds the earlier history.
    SeenFromNow = 130,
}

/// A flag in a command's rule: if the command is refused, the proposer has counted that, and it gets no entry.
pub const COUNTED_REFUSAL: u16 = 1 << 15;

impl RuleId {
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// Returns the rule that an import action cites. Only the start of an import is the actor's own doing.
    pub const fn of_import(action: &Action) -> Self {
        if matches!(action, Action::BeginImport { .. }) { Self::OperatorsOperate } else { Self::OperatorsImport }
    }

    /// The refusal that a command's rule stands for, if any. The proposer has checked things that replicas cannot, so
    /// the command is refused even though the rules of rooms would allow it.
    pub(crate) const fn refuses(number: u16) -> Option<Refusal> {
        match number {
            number if number == Self::FilesAreBarred as u16 => Some(Refusal::FileBarred),
            number if number == Self::HookTargetIsBarred as u16 => Some(Refusal::HookTargetNotAllowed),
            number if number == Self::ThrottleBlocks as u16 => Some(Refusal::SendingStopped),
            number if number == Self::ThrottleLimits as u16 => Some(Refusal::SendingSlowed),
            _ => None,
        }
    }
}
