//! Reasons for refusing a request: stable numbers and names, and the class that decides a client's error code.

/// The class of a refusal; the edges map it to a status code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RefusalKind {
    /// There is no such thing, as far as the caller may know.
    NotFound,
    /// The caller may not.
    PermissionDenied,
    /// Not in this state.
    FailedPrecondition,
    /// Never, in this form.
    InvalidArgument,
    /// It is there already.
    AlreadyExists,
    /// A bound is reached.
    ResourceExhausted,
    /// Nothing was done; ask again.
    Aborted,
}

macro_rules! refusals {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $reason:literal, $kind:ident, $say:literal;)*) => {
        /// Why a command has no effect.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
        #[repr(u16)]
        pub enum Refusal {
            $($(#[$doc])* #[error($say)] $name = $number,)*
        }

        impl Refusal {
            /// All refusals.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The refusal with this number.
            pub const fn from_number(number: u16) -> Option<Self> {
                match number {
                    $($number => Some(Self::$name),)*
                    _ => None,
                }
            }

            /// The reason as clients see it (`ErrorInfo.reason`).
            pub const fn reason(self) -> &'static str {
                match self {
                    $(Self::$name => $reason,)*
                }
            }

            /// Its class.
            pub const fn kind(self) -> RefusalKind {
                match self {
                    $(Self::$name => RefusalKind::$kind,)*
                }
            }
        }
    };
}

refusals! {
    /// No such room, or none that the caller may know of: one answer for both, so that nothing can be probed.
    RoomUnknown = 1, "ROOM_UNKNOWN", NotFound, "there is no such room, or it is not open to you";
    /// The room is public, and the caller is not in it.
    NotMember = 2, "NOT_MEMBER", PermissionDenied, "you are not a member of this room: join it first";
    /// The caller's role does not allow it.
    NotAllowed = 3, "NOT_ALLOWED", PermissionDenied, "your role in this room does not allow this";
    /// The room takes nothing at present.
    RoomClosed = 4, "ROOM_CLOSED", FailedPrecondition, "the room is closed";
    /// The caller was removed from the room.
    Removed = 5, "REMOVED", PermissionDenied, "you were removed from this room: an owner can invite you again";
    /// The person is a member already.
    AlreadyMember = 6, "ALREADY_MEMBER", AlreadyExists, "the person is a member already";
    /// The request id was used for something else.
    RequestReused = 7, "REQUEST_REUSED", AlreadyExists, "this request id was used for another request: draw a new one";
    /// No such message, or none that the caller sees.
    TargetUnknown = 8, "TARGET_UNKNOWN", NotFound, "there is no message at this seq that you can see";
    /// The message is redacted.
    TargetRedacted = 9, "TARGET_REDACTED", FailedPrecondition, "the message is redacted";
    /// The room would be left without an owner.
    LastOwner = 10, "LAST_OWNER", FailedPrecondition, "the room's last owner: make somebody else an owner first";
    /// The room is full.
    TooManyMembers = 11, "TOO_MANY_MEMBERS", ResourceExhausted, "the room has as many members as a room can have";
    /// The person whom the action is about is not a member.
    PersonNotMember = 12, "PERSON_NOT_MEMBER", FailedPrecondition, "the person is not a member of this room";
    /// There is a room with this id.
    RoomExists = 13, "ROOM_EXISTS", AlreadyExists, "there is a room with this id already";
    /// Direct rooms have two people, for good.
    DirectRoom = 14, "DIRECT_ROOM", FailedPrecondition, "a direct room has two people for good: this is for other rooms";
    /// Fields that do not go together.
    InvalidAction = 15, "INVALID_ACTION", InvalidArgument, "the request's fields do not fit together";
    /// Content that the action does not take, or not in this form.
    InvalidContent = 16, "INVALID_CONTENT", InvalidArgument, "the content is missing, empty, or not for this request";
    /// Text over its bound.
    TextTooLong = 17, "TEXT_TOO_LONG", InvalidArgument, "the text is longer than its bound";
    /// Reserved for rules that are data: they have changed since the permit; ask again.
    PolicyChanged = 18, "POLICY_CHANGED", Aborted, "the policy has changed meanwhile: try again";
    /// Only operators may.
    NotOperator = 19, "NOT_OPERATOR", PermissionDenied, "this asks for a token with the role operator";
    /// Bounds on refusals or requests of one person.
    RateLimited = 20, "RATE_LIMITED", ResourceExhausted, "too many requests: slow down";
    /// The feature level in force does not have it.
    LevelTooLow = 30, "LEVEL_TOO_LOW", FailedPrecondition, "the cluster does not do this before all its nodes are upgraded: see `hansard cluster status`";
    /// The person has reacted with this already.
    HasReacted = 31, "HAS_REACTED", AlreadyExists, "you have reacted to this message with this already";
    /// The person has not reacted with this.
    HasNotReacted = 32, "HAS_NOT_REACTED", FailedPrecondition, "you have not reacted to this message with this";
    /// The message has as many kinds of reactions as a message can have.
    TooManyReactions = 33, "TOO_MANY_REACTIONS", ResourceExhausted, "the message has as many different reactions as a message can have: take one of those";
    /// The person left by their own wish, and is asked to come back.
    AlreadyInvited = 34, "ALREADY_INVITED", AlreadyExists, "the person has left this room and is invited to come back: they join if they wish to";
    /// An operator closed the room.
    ClosedForGood = 35, "CLOSED_FOR_GOOD", FailedPrecondition, "an operator has closed this room for good: its members can read it, and it takes nothing more";
    /// The person has made as many rooms, invitations or people today as one may.
    TooManyToday = 36, "TOO_MANY_TODAY", ResourceExhausted, "you have made as many rooms, invitations or people today as one person may, or as many messages wait for a reviewer: go on after midnight UTC";
    /// The message is pinned.
    IsPinned = 37, "IS_PINNED", AlreadyExists, "the message is pinned already";
    /// The message is not pinned.
    NotPinned = 38, "NOT_PINNED", FailedPrecondition, "the message is not pinned";
    /// The room has as many pins as a room can have.
    TooManyPins = 39, "TOO_MANY_PINS", ResourceExhausted, "the room has 100 pinned messages: take a pin away first";
    /// The rule book keeps these people apart.
    KeptApart = 45, "KEPT_APART", PermissionDenied, "your company's rules keep you apart from this person, or from somebody in this room: PolicyService.ExplainPolicy says whom to ask";
    /// The rule book asks for an approved contact.
    ContactNeeded = 46, "CONTACT_NEEDED", PermissionDenied, "your company's rules ask for an approved contact: ask for one with PolicyService.AskContact";
    /// People from outside sign in elsewhere.
    WrongZone = 47, "WRONG_ZONE", PermissionDenied, "this router is for the company's own people: sign in at the address that you were given";
    /// meta: the book names the group.
    GroupInBook = 48, "GROUP_IN_BOOK", FailedPrecondition, "the rule book names this group: put up a book without it first";
    /// meta: without a book there is nothing to ask for.
    NoBook = 49, "NO_BOOK", FailedPrecondition, "there is no rule book, so everybody may talk to everybody: put one up with `hansard policy propose`";
    /// meta: no such contact or question.
    ContactUnknown = 50, "CONTACT_UNKNOWN", NotFound, "there is no such contact, or nobody waits for an answer";
    /// meta: others approve contacts.
    NotApprover = 51, "NOT_APPROVER", PermissionDenied, "this is for operators, and for those whom the rule book names as approvers";
    /// meta: only records officers may.
    NotOfficer = 53, "NOT_RECORDS_OFFICER", PermissionDenied, "this is for records officers: two operators make one by `hansard audit officer add`";
    /// meta: no such case, or none that the caller works on.
    CaseUnknown = 54, "CASE_UNKNOWN", NotFound, "there is no open case with this number that you work on: see `hansard audit case list`";
    /// meta: no scope of the auditor's shows it.
    OutOfScope = 55, "OUT_OF_SCOPE", PermissionDenied, "no scope of yours in this case shows this: a records officer can ask for another one";
    /// meta: the auditor's scopes in the case are over.
    ScopeEnded = 56, "SCOPE_ENDED", PermissionDenied, "your scope in this case has ended: a records officer can ask for another one";
    /// meta: a look says for which case it is, and why.
    LookUnexplained = 57, "LOOK_UNEXPLAINED", InvalidArgument, "a look needs the number of its case and a reason";
    /// A hold keeps it.
    Held = 58, "HELD", FailedPrecondition, "a hold keeps this: it can be erased once two people have lifted the hold";
    /// meta: no such hold, or it was lifted.
    HoldUnknown = 59, "HOLD_UNKNOWN", NotFound, "there is no such hold, or it was lifted: see `hansard audit hold list`";
    /// meta: no such scope, or it has ended.
    ScopeUnknown = 60, "SCOPE_UNKNOWN", NotFound, "there is no such scope, or it has ended: see `hansard audit scope list`";
    /// meta: a least time that the law asks for.
    KeptByLaw = 61, "KEPT_BY_LAW", FailedPrecondition, "this must be kept by law: its time can be made longer, and neither shorter nor taken away";
    /// meta: there is a cluster already.
    AlreadyFounded = 64, "ALREADY_FOUNDED", FailedPrecondition, "the cluster is founded already";
    /// meta: there is no cluster yet.
    NotFounded = 65, "NOT_FOUNDED", FailedPrecondition, "the cluster is not founded yet: wait for its nodes to find each other";
    /// meta: no such node.
    NodeUnknown = 66, "NODE_UNKNOWN", NotFound, "there is no such node: see `hansard cluster status`";
    /// meta: the node is gone for good.
    NodeRetired = 67, "NODE_RETIRED", FailedPrecondition, "the node was decommissioned, and its id is never used again: give it an empty data directory";
    /// meta: the node is not in a state for this.
    NodeState = 68, "NODE_STATE", FailedPrecondition, "the node's state does not allow this: see `hansard cluster status`";
    /// meta: the node still has replicas.
    NodeInUse = 69, "NODE_IN_USE", FailedPrecondition, "the node still holds replicas";
    /// meta: another node has this name.
    NodeNameTaken = 70, "NODE_NAME_TAKEN", AlreadyExists, "another node has this name: names are unique in a cluster";
    /// meta: no such shard.
    ShardUnknown = 71, "SHARD_UNKNOWN", NotFound, "there is no such shard: see `hansard cluster status`";
    /// meta: the placement has changed meanwhile.
    StaleEpoch = 72, "STALE_EPOCH", Aborted, "the placement has changed meanwhile: read it again";
    /// meta: no such person.
    PersonUnknown = 73, "PERSON_UNKNOWN", NotFound, "there is no such person";
    /// meta: a bound of the cluster's state is reached.
    TooMany = 74, "TOO_MANY", ResourceExhausted, "the cluster can remember no more of these";
    /// meta: the last active node.
    LastNode = 75, "LAST_NODE", FailedPrecondition, "no active node would be left";
    /// meta: feature levels only rise.
    LevelOld = 76, "POLICY_OLD", FailedPrecondition, "this feature level or a higher one is in force";
    /// meta: the person has left the company, or is locked out.
    PersonInactive = 80, "PERSON_INACTIVE", PermissionDenied, "the person has left the company, or is locked out: an operator or the company's directory can let them in again";
    /// meta: somebody else has changed it since it was read.
    RevisionStale = 81, "REVISION_STALE", FailedPrecondition, "somebody has changed this since you read it: read it again";
    /// meta: names and ids are unique.
    NameTaken = 82, "NAME_TAKEN", AlreadyExists, "somebody else has this name or id already";
    /// meta: the person has an account.
    AccountExists = 83, "ACCOUNT_EXISTS", AlreadyExists, "the person has an account already";
    /// meta: no such credential, or none that the caller may know of.
    CredentialUnknown = 84, "CREDENTIAL_UNKNOWN", NotFound, "there is no such token, invitation or session, or it has ended";
    /// meta: a person's credentials are bounded.
    TooManyCredentials = 85, "TOO_MANY_CREDENTIALS", ResourceExhausted, "a person can have 100 tokens, passkeys and sessions: end some that are not used";
    /// meta: operators are protected from single operators.
    IsOperator = 86, "IS_OPERATOR", FailedPrecondition, "the person is an operator, a records officer or an auditor: have the role taken first, which asks for two people, or the scopes ended";
    /// meta: the company's directory keeps it.
    Managed = 87, "MANAGED", FailedPrecondition, "the company's directory says this: have it changed there";
    /// meta: no such group.
    GroupUnknown = 88, "GROUP_UNKNOWN", NotFound, "there is no such group";
    /// meta: a group still has members.
    GroupInUse = 89, "GROUP_IN_USE", FailedPrecondition, "the group still has members";
    /// meta: no such act.
    ActUnknown = 90, "ACT_UNKNOWN", NotFound, "there is no such act";
    /// meta: the act took effect, or was refused.
    ActEnded = 91, "ACT_ENDED", FailedPrecondition, "this was done or refused already";
    /// meta: nobody is the second person of their own act.
    OwnAct = 92, "OWN_ACT", FailedPrecondition, "you asked for this yourself: another operator must say yes, or its day must pass";
    /// meta: nobody gives themselves a scope.
    OwnScope = 97, "OWN_SCOPE", FailedPrecondition, "who asks for a scope, or says yes to it, can't be its auditor";
    /// meta: there is a newer notice.
    NoticeChanged = 98, "NOTICE_CHANGED", FailedPrecondition, "this is not the notice that is in force: read it again";
    /// The person has not accepted the notice.
    NoticeNotAccepted = 99, "NOTICE_NOT_ACCEPTED", PermissionDenied, "talks here are recorded: read the notice and accept it first";
    /// meta: a node's next key must be signed with the one before.
    KeyNotSigned = 100, "KEY_NOT_SIGNED", FailedPrecondition, "the node has a key already, and the new one is not signed with it";
    /// A content rule asks whether it is meant so.
    Confirm = 104, "CONFIRM", FailedPrecondition, "your company asks you to look at this again before others see it: if it is meant so, send it with a new request id and `confirmed`";
    /// A content rule has it looked at first.
    HeldForReview = 105, "HELD_FOR_REVIEW", FailedPrecondition, "a reviewer looks at this before others see it: once it is released it comes by itself, so do not send it again";
    /// A content rule forbids it.
    ContentRefused = 106, "CONTENT_REFUSED", PermissionDenied, "your company's rules do not let this pass";
    /// Nothing that waits for a reviewer, or nothing that the caller's scopes show.
    ReviewUnknown = 107, "REVIEW_UNKNOWN", NotFound, "there is nothing with this id in the review queue that a scope of yours in this case shows";
    /// Somebody was first.
    ReviewDecided = 108, "REVIEW_DECIDED", FailedPrecondition, "a reviewer has decided about this already: list what was decided to see who";
    /// One account has sent the same to many talks within minutes.
    SendingStopped = 118, "SENDING_STOPPED", PermissionDenied, "this went from your account to many people within minutes, as it does when an account is stolen, so it goes no further: if you mean it, ask an operator to let it go on";
    /// Something was stopped, and the account has spoken in as many talks since as it may.
    SendingSlowed = 119, "SENDING_SLOWED", PermissionDenied, "something that your account sent to many people was stopped, and until an operator has looked at it you can write in a few talks only: ask one to let you go on";
    /// meta: the brake holds nothing of this person's.
    NotStopped = 120, "NOT_STOPPED", FailedPrecondition, "nothing that this person sends is stopped: see `hansard operator stopped`";
    /// meta: the custom group or emoji is somebody else's.
    NotCreator = 190, "NOT_CREATOR", PermissionDenied, "somebody else made this: ask them, or an operator";
    /// meta: no custom emoji has this name.
    EmojiUnknown = 191, "EMOJI_UNKNOWN", NotFound, "there is no custom emoji of this name";
    /// meta: people from outside have no custom groups or emoji.
    InsideOnly = 192, "INSIDE_ONLY", PermissionDenied, "custom groups and emoji are for the company's own people";
    /// meta: the limit of custom groups is reached.
    TooManyGroups = 193, "TOO_MANY_GROUPS", ResourceExhausted, "a person can have made 20 groups, and all together 2,000: end one that is not used";
    /// meta: the custom group has as many members as it can.
    GroupFull = 194, "GROUP_FULL", ResourceExhausted, "a custom group can have 256 members: ask for a larger one in the company's directory";
    /// meta: the limit of custom emoji is reached.
    TooManyEmoji = 195, "TOO_MANY_EMOJI", ResourceExhausted, "a person can have added 100 emoji, and all together 2,000: remove one that is not used";
    /// meta: the daily limit of changes to faces, custom groups and emoji is reached.
    TooManyChanges = 196, "TOO_MANY_CHANGES", ResourceExhausted, "you have made 200 changes to pictures, groups and emoji today: ask anew after midnight UTC";
    /// meta: no push worker has published its key.
    NoPushWorker = 200, "NO_PUSH_WORKER", FailedPrecondition, "push is not set up here: ask the operators to run `hansard worker push`";
    /// meta: a subscription belongs to a browser's sign-in.
    BrowsersOnly = 201, "BROWSERS_ONLY", FailedPrecondition, "only a browser that is signed in gets pushes: sign in on the page, without a token";
    /// meta: the endpoint is not on the allow-list.
    PushServiceRefused = 202, "PUSH_SERVICE_REFUSED", FailedPrecondition, "the endpoint is no https address at an allowed push service: ask the operators to add its host to `push_hosts`";
    /// meta: there is nowhere to send a test.
    NotSubscribed = 203, "NOT_SUBSCRIBED", FailedPrecondition, "none of your browsers gets pushes: switch notifications on in one";
    /// meta: no such collection in the case.
    CollectionUnknown = 122, "COLLECTION_UNKNOWN", NotFound, "there is no such collection in this case: see `hansard audit collection list`";
    /// The room's shard can't be reached, and no replica nearby may answer for it.
    OutOfReach = 160, "OUT_OF_REACH", FailedPrecondition, "the room's home can't be reached, and this office has no copy of it that it may show you: try again when the line is back";
    /// Branches are for rooms that are out of reach.
    HomeReachable = 161, "HOME_REACHABLE", FailedPrecondition, "the room can be reached, so it needs no branch: talk in the room itself";
    /// A branch lies in a shard of its office.
    NoHomeShard = 162, "NO_HOME_SHARD", FailedPrecondition, "no shard is at home in this office, so it can't keep a branch: see `hansard cluster offices`";
    /// A branch has the members and roles of its origin, and no branches.
    BranchRoom = 163, "BRANCH_ROOM", FailedPrecondition, "this is a branch, whose members and roles follow the room that it branches from: do this there";
    /// An owner has archived the room.
    RoomArchived = 170, "ROOM_ARCHIVED", FailedPrecondition, "this room is archived: it can be read, and an owner can bring it back";
    /// A group talk has its seven people.
    GroupTalkFull = 171, "GROUP_TALK_FULL", FailedPrecondition, "a group talk has at most seven people: give it a name, which makes it a room";
    /// The room is as the command would leave it.
    NothingToChange = 172, "NOTHING_TO_CHANGE", FailedPrecondition, "the room is like that already";
    /// No such message waits.
    NotScheduled = 173, "NOT_SCHEDULED", NotFound, "you have no such scheduled message: it may have been sent by now";
    /// The list of scheduled messages is full.
    TooManyScheduled = 174, "TOO_MANY_SCHEDULED", ResourceExhausted, "you have 50 scheduled or refused messages in this room: cancel one first";
    /// The message asks nothing of this person.
    NotAsked = 175, "NOT_ASKED", FailedPrecondition, "this message does not ask you to confirm it";
    /// A message is confirmed once.
    HasAcknowledged = 176, "HAS_ACKNOWLEDGED", FailedPrecondition, "you have confirmed this message already";
    /// What people confirm must stay as it is.
    TextFixed = 177, "TEXT_FIXED", FailedPrecondition, "people were asked to confirm this message, so it can't be edited: send a new one";
    /// A scheduled text is gone.
    ScheduleErased = 178, "SCHEDULE_ERASED", FailedPrecondition, "the text was erased, or its retention ended, before it was to be sent: write it again";
    /// Whoever had a revoked token may have scheduled it.
    ScheduleRevoked = 179, "SCHEDULE_REVOKED", FailedPrecondition, "your sign-ins were ended after this was scheduled: if you wrote it, schedule it again";
    /// The lost office may have sent or cancelled it.
    ScheduleUnconfirmed = 204, "SCHEDULE_UNCONFIRMED", FailedPrecondition, "the room's office was lost, and this message may have been sent or cancelled there: confirm it if you still want to send it";
    /// Each request for confirmations leads to e-mails, so they are bounded.
    TooManyAsked = 180, "TOO_MANY_ASKED", ResourceExhausted, "you have asked for confirmations 50 times today: ask again tomorrow";
    /// An owner has restricted posting.
    OnlyOwnersPost = 181, "ONLY_OWNERS_POST", PermissionDenied, "only owners post in this room: reply in a thread, or ask an owner";
    /// Reminders lead to e-mails, so they are spaced.
    RemindedLately = 182, "REMINDED_LATELY", FailedPrecondition, "people were reminded of this message within the last hour: give them some time";
    /// The message has started no call.
    NoCall = 183, "NO_CALL", FailedPrecondition, "this message has started no call";
    /// The record must show where those went who joined.
    CallFixed = 184, "CALL_FIXED", FailedPrecondition, "a call can't be edited: delete it, and start another";
    /// The routers' settings forbid the call.
    CallBarred = 185, "CALL_BARRED", FailedPrecondition, "the company does not allow this call: ask an operator";
    /// No such file, or none that the caller may know of.
    FileUnknown = 110, "FILE_UNKNOWN", NotFound, "there is no such file, or it is not open to you";
    /// No scanner has said anything of the file yet.
    FileWaits = 111, "FILE_WAITS", FailedPrecondition, "the file waits for the virus scanner: try again in a while";
    /// Something was found in the file.
    FileInfected = 112, "FILE_INFECTED", FailedPrecondition, "the virus scanner has found something in this file: nobody can open it";
    /// No scanner can look at all of the file.
    FileUnscannable = 113, "FILE_UNSCANNABLE", FailedPrecondition, "the virus scanner can't look into this file, so nobody can open it: send it without a password, or in parts";
    /// meta: nobody decides about themselves.
    AboutYou = 130, "ABOUT_YOU", PermissionDenied, "this is about you, so another operator or records officer has to decide it";
    /// meta: one operator alone can't do it.
    SecondPerson = 131, "SECOND_PERSON", FailedPrecondition, "this takes a second operator's yes, which was asked for: see `hansard operator acts`. Once it is there, ask again";
    /// meta: who asked has no say any more.
    AskerGone = 132, "ASKER_GONE", FailedPrecondition, "who asked for this is no operator or records officer any more: refuse it, and ask for it yourself if it is still wanted";
    /// A bot reads nothing once its owner has left.
    OwnerGone = 133, "OWNER_GONE", PermissionDenied, "the owner of this bot has left: it can go on posting, and reads nothing until an operator gives it another owner by `hansard people owner`";
    /// What somebody has sent long ago is for auditors.
    LongAgo = 134, "LONG_AGO", PermissionDenied, "one operator sees where somebody has sent something within the last day: for more have a scope given that names the person, which takes a case and a second person (`hansard audit scope give`)";
    /// meta: an office that lives is not rescued.
    OfficeAnswers = 155, "OFFICE_ANSWERS", FailedPrecondition, "most of this office's nodes answer, so it is not lost: decommission those that are";
    /// meta: no such office, or not in this state.
    NothingToRescue = 156, "NOTHING_TO_RESCUE", FailedPrecondition, "no node is at this site, or it is being rescued already: see `hansard cluster status`";
    /// meta: the cluster can't go on without the office.
    TooLittleOutside = 157, "TOO_LITTLE_OUTSIDE", FailedPrecondition, "most voters of meta are in this office, or a shard has no copy outside it: recover the cluster, or restore a backup";
    /// meta: no wait makes a rescue safe.
    NoLease = 158, "NO_LEASE", FailedPrecondition, "a shard has its majority at this site without being at home there, so no lease stops it: make sure that the site is gone, and say so with --gone";
    /// The person has saved as many messages of the room as anybody can.
    TooManySaved = 135, "TOO_MANY_SAVED", ResourceExhausted, "you have saved 200 messages of this room: take one off your list first";
    /// meta: a site lacks the nodes for what is asked of it.
    TooFewNodes = 140, "TOO_FEW_NODES", FailedPrecondition, "an office needs an active node at its site, two for shards of the form near and three for inside, and shards need one more at another site: see `hansard cluster status`";
    /// meta: one shard is for the whole company.
    TooFewShards = 141, "TOO_FEW_SHARDS", FailedPrecondition, "one shard must stay without a home, for the whole company: ask for fewer, or take some from another office (`hansard cluster offices`)";
    /// No office of this name has shards.
    OfficeUnknown = 142, "OFFICE_UNKNOWN", NotFound, "no office of this name has shards: see `hansard cluster offices`";
    /// A router of an earlier release has derived the id of a direct room.
    RouterTooOld = 143, "ROUTER_TOO_OLD", FailedPrecondition, "this router runs a release that knows no offices: use another one, and have this one upgraded";
    /// The rule book keeps such files out of the room.
    FileBarred = 114, "FILE_BARRED", PermissionDenied, "your company's rules don't let you send this file to this room";
}

impl Refusal {
    /// Its number in every format.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// The answer to this request id for good; others are not remembered, so that the same request may be tried again.
    pub const fn is_final(self) -> bool {
        !matches!(self.kind(), RefusalKind::Aborted)
            && !matches!(
                self,
                Self::RoomClosed | Self::RequestReused | Self::NotFounded | Self::LevelTooLow | Self::TooManyToday
            )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_reasons_are_unique() {
        for (at, refusal) in Refusal::ALL.iter().enumerate() {
            assert_eq!(Refusal::from_number(refusal.number()), Some(*refusal));
            assert!(Refusal::ALL[..at].iter().all(|r| r.reason() != refusal.reason()), "{refusal:?}");
            assert!(refusal.reason().bytes().all(|b| b.is_ascii_uppercase() || b == b'_'), "{refusal:?}");
        }
    }
}
