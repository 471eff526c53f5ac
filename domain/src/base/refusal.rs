//! Reasons for refusing a request: stable numbers and names, and the class that decides a client's error code.

/// The class of a refusal, which the API layers map to a status code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RefusalKind {
    /// The item does not exist, or the caller may not know that it does.
    NotFound,
    PermissionDenied,
    /// The request is not possible in the current state.
    FailedPrecondition,
    /// The request is invalid in any state.
    InvalidArgument,
    AlreadyExists,
    ResourceExhausted,
    /// The request had no effect, and should be retried.
    Aborted,
}

macro_rules! refusals {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $reason:literal, $kind:ident, $say:literal;)*) => {
        /// The reason why a command had no effect.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
        #[repr(u16)]
        pub enum Refusal {
            $($(#[$doc])* #[error($say)] $name = $number,)*
        }

        impl Refusal {
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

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

            pub const fn kind(self) -> RefusalKind {
                match self {
                    $(Self::$name => RefusalKind::$kind,)*
                }
            }
        }
    };
}

refusals! {
    /// Missing and inaccessible rooms get the same refusal, so that a caller cannot probe for rooms.
    RoomUnknown = 1, "ROOM_UNKNOWN", NotFound, "the room does not exist, or you do not have access to it";
    /// The room is public, but the caller is not a member.
    NotMember = 2, "NOT_MEMBER", PermissionDenied, "you are not a member of this room: join it first";
    NotAllowed = 3, "NOT_ALLOWED", PermissionDenied, "your role in this room does not allow this";
    /// The room temporarily accepts no changes.
    RoomClosed = 4, "ROOM_CLOSED", FailedPrecondition, "the room is closed";
    Removed = 5, "REMOVED", PermissionDenied, "you were removed from this room: ask an owner to invite you again";
    AlreadyMember = 6, "ALREADY_MEMBER", AlreadyExists, "the user is already a member";
    RequestReused = 7, "REQUEST_REUSED", AlreadyExists, "this request id was already used for a different request: generate a new id";
    TargetUnknown = 8, "TARGET_UNKNOWN", NotFound, "the message does not exist, or you do not have access to it";
    TargetRedacted = 9, "TARGET_REDACTED", FailedPrecondition, "the message has been deleted";
    LastOwner = 10, "LAST_OWNER", FailedPrecondition, "the room would have no owner: make another member an owner first";
    TooManyMembers = 11, "TOO_MANY_MEMBERS", ResourceExhausted, "the room has reached its member limit";
    PersonNotMember = 12, "PERSON_NOT_MEMBER", FailedPrecondition, "the user is not a member of this room";
    RoomExists = 13, "ROOM_EXISTS", AlreadyExists, "a room with this id already exists";
    DirectRoom = 14, "DIRECT_ROOM", FailedPrecondition, "this is not possible in a direct message, which always has the same two members";
    InvalidAction = 15, "INVALID_ACTION", InvalidArgument, "the request has an invalid combination of fields";
    InvalidContent = 16, "INVALID_CONTENT", InvalidArgument, "the content is missing, empty, or not valid for this request";
    TextTooLong = 17, "TEXT_TOO_LONG", InvalidArgument, "the text is too long";
    /// The policy or other state changed after the command was authorised. The caller should retry.
    PolicyChanged = 18, "POLICY_CHANGED", Aborted, "the policy changed during the request: try again";
    NotOperator = 19, "NOT_OPERATOR", PermissionDenied, "this requires a token with the operator role";
    /// A user exceeded the rate limit on refusals or requests.
    RateLimited = 20, "RATE_LIMITED", ResourceExhausted, "too many requests: slow down";
    LevelTooLow = 30, "LEVEL_TOO_LOW", FailedPrecondition, "this feature is unavailable until all nodes are upgraded: see `hansard cluster status`";
    HasReacted = 31, "HAS_REACTED", AlreadyExists, "you have already added this reaction";
    HasNotReacted = 32, "HAS_NOT_REACTED", FailedPrecondition, "you have not added this reaction";
    TooManyReactions = 33, "TOO_MANY_REACTIONS", ResourceExhausted, "the message has reached its limit of different reactions: use an existing one";
    AlreadyInvited = 34, "ALREADY_INVITED", AlreadyExists, "the user left this room and has already been invited back: only they can choose to rejoin";
    ClosedForGood = 35, "CLOSED_FOR_GOOD", FailedPrecondition, "an operator has permanently closed this room: it is read-only";
    TooManyToday = 36, "TOO_MANY_TODAY", ResourceExhausted, "you have reached the daily limit on new rooms, invitations, new users or messages held for review: try again after midnight UTC";
    IsPinned = 37, "IS_PINNED", AlreadyExists, "the message is already pinned";
    NotPinned = 38, "NOT_PINNED", FailedPrecondition, "the message is not pinned";
    TooManyPins = 39, "TOO_MANY_PINS", ResourceExhausted, "the room has reached its limit of 100 pinned messages: unpin one first";
    KeptApart = 45, "KEPT_APART", PermissionDenied, "company policy does not allow you to message this user, or a member of this room: call PolicyService.ExplainPolicy for details";
    ContactNeeded = 46, "CONTACT_NEEDED", PermissionDenied, "company policy requires an approved contact: request one with PolicyService.AskContact";
    WrongZone = 47, "WRONG_ZONE", PermissionDenied, "this router is for internal users only: sign in at the address that you were given";
    GroupInBook = 48, "GROUP_IN_BOOK", FailedPrecondition, "the active policy refers to this group: remove the group from the policy first";
    NoBook = 49, "NO_BOOK", FailedPrecondition, "no policy is active, so all users can message each other: propose one with `hansard policy propose`";
    ContactUnknown = 50, "CONTACT_UNKNOWN", NotFound, "no such contact or pending contact request";
    NotApprover = 51, "NOT_APPROVER", PermissionDenied, "only operators and the approvers named in the policy can do this";
    NotOfficer = 53, "NOT_RECORDS_OFFICER", PermissionDenied, "only records officers can do this: two operators can appoint one with `hansard audit officer add`";
    CaseUnknown = 54, "CASE_UNKNOWN", NotFound, "you are not assigned to an open case with this number: see `hansard audit case list`";
    OutOfScope = 55, "OUT_OF_SCOPE", PermissionDenied, "your scopes in this case do not cover this: ask a records officer for another scope";
    ScopeEnded = 56, "SCOPE_ENDED", PermissionDenied, "your scope in this case has ended: ask a records officer for a new scope";
    LookUnexplained = 57, "LOOK_UNEXPLAINED", InvalidArgument, "audited access requires a case number and a reason";
    Held = 58, "HELD", FailedPrecondition, "this content is under a legal hold: lift the hold, with a second user's approval, before erasing it";
    HoldUnknown = 59, "HOLD_UNKNOWN", NotFound, "the legal hold does not exist or has been lifted: see `hansard audit hold list`";
    ScopeUnknown = 60, "SCOPE_UNKNOWN", NotFound, "the scope does not exist or has ended: see `hansard audit scope list`";
    KeptByLaw = 61, "KEPT_BY_LAW", FailedPrecondition, "a legal minimum retention period applies: it can be extended, but not shortened or removed";
    AlreadyFounded = 64, "ALREADY_FOUNDED", FailedPrecondition, "the cluster is already bootstrapped";
    NotFounded = 65, "NOT_FOUNDED", FailedPrecondition, "the cluster is not bootstrapped yet: wait for the initial nodes to connect to each other";
    NodeUnknown = 66, "NODE_UNKNOWN", NotFound, "no such node: see `hansard cluster status`";
    NodeRetired = 67, "NODE_RETIRED", FailedPrecondition, "the node was decommissioned, and its id cannot be reused: start it with an empty data directory";
    NodeState = 68, "NODE_STATE", FailedPrecondition, "the node's state does not allow this: see `hansard cluster status`";
    NodeInUse = 69, "NODE_IN_USE", FailedPrecondition, "the node still holds replicas";
    NodeNameTaken = 70, "NODE_NAME_TAKEN", AlreadyExists, "another node already has this name: choose a unique name";
    ShardUnknown = 71, "SHARD_UNKNOWN", NotFound, "no such shard: see `hansard cluster status`";
    StaleEpoch = 72, "STALE_EPOCH", Aborted, "the shard placement has changed: reload it and try again";
    PersonUnknown = 73, "PERSON_UNKNOWN", NotFound, "no such user";
    TooMany = 74, "TOO_MANY", ResourceExhausted, "the cluster has reached its limit for items of this kind";
    LastNode = 75, "LAST_NODE", FailedPrecondition, "this would leave the cluster without an active node";
    LevelOld = 76, "POLICY_OLD", FailedPrecondition, "the cluster is already at this feature level or a higher one";
    PersonInactive = 80, "PERSON_INACTIVE", PermissionDenied, "the account is deactivated or suspended: an operator or the company directory can reactivate it";
    RevisionStale = 81, "REVISION_STALE", FailedPrecondition, "this item has changed since you read it: reload it and try again";
    NameTaken = 82, "NAME_TAKEN", AlreadyExists, "this name or id is already in use";
    AccountExists = 83, "ACCOUNT_EXISTS", AlreadyExists, "the user already has an account";
    CredentialUnknown = 84, "CREDENTIAL_UNKNOWN", NotFound, "the token, invitation or session does not exist or is no longer valid";
    TooManyCredentials = 85, "TOO_MANY_CREDENTIALS", ResourceExhausted, "the limit of 100 tokens, passkeys and sessions per user has been reached: revoke unused ones";
    IsOperator = 86, "IS_OPERATOR", FailedPrecondition, "the user is an operator, a records officer or an auditor: first remove the role, which requires a second approval, or end the auditor's scopes";
    Managed = 87, "MANAGED", FailedPrecondition, "this is managed by the company directory: change it there";
    GroupUnknown = 88, "GROUP_UNKNOWN", NotFound, "no such group";
    GroupInUse = 89, "GROUP_IN_USE", FailedPrecondition, "the group still has members";
    ActUnknown = 90, "ACT_UNKNOWN", NotFound, "no such approval request";
    ActEnded = 91, "ACT_ENDED", FailedPrecondition, "the approval request has already taken effect or been refused";
    OwnAct = 92, "OWN_ACT", FailedPrecondition, "you cannot approve your own request: ask another operator, or wait for its one-day delay if it has one";
    OwnScope = 97, "OWN_SCOPE", FailedPrecondition, "an auditor cannot request or approve their own scope";
    NoticeChanged = 98, "NOTICE_CHANGED", FailedPrecondition, "the notice has changed: read the current version";
    NoticeNotAccepted = 99, "NOTICE_NOT_ACCEPTED", PermissionDenied, "conversations here are recorded: read and accept the notice first";
    KeyNotSigned = 100, "KEY_NOT_SIGNED", FailedPrecondition, "the node's new signing key must be signed with its current key";
    Confirm = 104, "CONFIRM", FailedPrecondition, "a content rule requires you to confirm this message: to send it anyway, set `confirmed` and use a new request id";
    HeldForReview = 105, "HELD_FOR_REVIEW", FailedPrecondition, "the message is held for review and will be posted if a reviewer releases it: do not send it again";
    ContentRefused = 106, "CONTENT_REFUSED", PermissionDenied, "company policy does not allow this content";
    ReviewUnknown = 107, "REVIEW_UNKNOWN", NotFound, "the review item does not exist, or your scopes in this case do not cover it";
    ReviewDecided = 108, "REVIEW_DECIDED", FailedPrecondition, "this item has already been reviewed: list the decided items to see the reviewer";
    SendingStopped = 118, "SENDING_STOPPED", PermissionDenied, "the spam throttle blocked this message because your account sent the same content to many users within minutes: if that was intended, ask an operator to release your account";
    SendingSlowed = 119, "SENDING_SLOWED", PermissionDenied, "the spam throttle has limited your account to a few conversations: ask an operator to release your account";
    NotStopped = 120, "NOT_STOPPED", FailedPrecondition, "the spam throttle is not blocking this user: see `hansard operator stopped`";
    NotCreator = 190, "NOT_CREATOR", PermissionDenied, "only the creator or an operator can change this group or emoji";
    EmojiUnknown = 191, "EMOJI_UNKNOWN", NotFound, "no custom emoji has this name";
    InsideOnly = 192, "INSIDE_ONLY", PermissionDenied, "custom groups and emoji are available to internal users only";
    TooManyGroups = 193, "TOO_MANY_GROUPS", ResourceExhausted, "the limit on custom groups (20 per user, 2,000 in total) has been reached: delete an unused group";
    GroupFull = 194, "GROUP_FULL", ResourceExhausted, "a custom group can have at most 256 members: use a group from the company directory instead";
    TooManyEmoji = 195, "TOO_MANY_EMOJI", ResourceExhausted, "the limit on custom emoji (100 per user, 2,000 in total) has been reached: remove an unused emoji";
    TooManyChanges = 196, "TOO_MANY_CHANGES", ResourceExhausted, "you have reached the daily limit of 200 changes to avatars, groups and emoji: send a new request after midnight UTC";
    NoPushWorker = 200, "NO_PUSH_WORKER", FailedPrecondition, "push notifications are not set up: ask an operator to run `hansard worker push`";
    BrowsersOnly = 201, "BROWSERS_ONLY", FailedPrecondition, "push notifications require a browser session: sign in to the web client instead of using a token";
    PushServiceRefused = 202, "PUSH_SERVICE_REFUSED", FailedPrecondition, "the endpoint is not an https URL of an allowed push service: ask an operator to add its host to `push_hosts`";
    NotSubscribed = 203, "NOT_SUBSCRIBED", FailedPrecondition, "none of your browsers is subscribed to push notifications: turn on notifications in one";
    CollectionUnknown = 122, "COLLECTION_UNKNOWN", NotFound, "no such collection in this case: see `hansard audit collection list`";
    /// The room's shard is unreachable, and no local replica may serve the request instead.
    OutOfReach = 160, "OUT_OF_REACH", FailedPrecondition, "the room's home office is unreachable, and this office has no usable replica: try again when the connection is restored";
    HomeReachable = 161, "HOME_REACHABLE", FailedPrecondition, "the room is reachable, so it does not need a branch: post in the room itself";
    /// A branch must be stored in a shard whose home is the branch's office.
    NoHomeShard = 162, "NO_HOME_SHARD", FailedPrecondition, "this office cannot host a branch because it is not the home office of any shard: see `hansard cluster offices`";
    /// A branch has the members and roles of its origin, and cannot have branches itself.
    BranchRoom = 163, "BRANCH_ROOM", FailedPrecondition, "a branch inherits its members and roles from the original room: make this change there";
    RoomArchived = 170, "ROOM_ARCHIVED", FailedPrecondition, "the room is archived and read-only: an owner can unarchive it";
    GroupTalkFull = 171, "GROUP_TALK_FULL", FailedPrecondition, "a group DM can have at most seven members: convert it to a room by naming it";
    NothingToChange = 172, "NOTHING_TO_CHANGE", FailedPrecondition, "nothing to change: the room is already in this state";
    NotScheduled = 173, "NOT_SCHEDULED", NotFound, "no such scheduled message: it may already have been sent";
    TooManyScheduled = 174, "TOO_MANY_SCHEDULED", ResourceExhausted, "you have reached the limit of 50 scheduled messages in this room, including refused ones: cancel one first";
    DraftChanged = 230, "DRAFT_CHANGED", FailedPrecondition, "another device has changed this draft: list the drafts, and save again with the current seq";
    TooManyDrafts = 231, "TOO_MANY_DRAFTS", ResourceExhausted, "you have reached the limit of 50 drafts in this room, or of 2,000 saved drafts today: clear a draft, or try again after midnight UTC";
    DraftsOff = 232, "DRAFTS_OFF", PermissionDenied, "company policy does not allow drafts on the server: keep the draft on the device";
    NotAsked = 175, "NOT_ASKED", FailedPrecondition, "this message does not require your confirmation";
    HasAcknowledged = 176, "HAS_ACKNOWLEDGED", FailedPrecondition, "you have already confirmed this message";
    /// A message must not change once its readers are asked to confirm it.
    TextFixed = 177, "TEXT_FIXED", FailedPrecondition, "a message that requests confirmation cannot be edited: send a new message";
    ScheduleErased = 178, "SCHEDULE_ERASED", FailedPrecondition, "the text was erased, or its retention period ended, before the scheduled time: write the message again";
    /// The message may have been scheduled by an attacker who held the revoked token.
    ScheduleRevoked = 179, "SCHEDULE_REVOKED", FailedPrecondition, "the session or token that scheduled this message was revoked: if you wrote it, schedule it again";
    ScheduleUnconfirmed = 204, "SCHEDULE_UNCONFIRMED", FailedPrecondition, "this message may have been sent or cancelled before the room's home office was lost: confirm it if you still want to send it";
    /// Confirmation requests are limited because each one causes e-mails.
    TooManyAsked = 180, "TOO_MANY_ASKED", ResourceExhausted, "you have reached the daily limit of 50 confirmation requests: try again tomorrow";
    OnlyOwnersPost = 181, "ONLY_OWNERS_POST", PermissionDenied, "only owners can post in this room: reply in a thread, or ask an owner";
    /// Reminders are rate-limited because each one causes e-mails.
    RemindedLately = 182, "REMINDED_LATELY", FailedPrecondition, "a reminder for this message was sent within the last hour: try again later";
    NoCall = 183, "NO_CALL", FailedPrecondition, "this message is not a call";
    /// A call cannot be edited, because the audit log must show which link its participants received.
    CallFixed = 184, "CALL_FIXED", FailedPrecondition, "a call cannot be edited: delete it and start a new call";
    /// The routers' settings forbid the call.
    CallBarred = 185, "CALL_BARRED", FailedPrecondition, "your company does not allow this call: contact an operator";
    FileUnknown = 110, "FILE_UNKNOWN", NotFound, "the file does not exist, or you do not have access to it";
    FileWaits = 111, "FILE_WAITS", FailedPrecondition, "the file is waiting for a virus scan: try again later";
    FileInfected = 112, "FILE_INFECTED", FailedPrecondition, "the file is blocked because the virus scanner detected a threat";
    FileUnscannable = 113, "FILE_UNSCANNABLE", FailedPrecondition, "the file is blocked because it cannot be scanned for viruses: send it without a password, or in smaller parts";
    AboutYou = 130, "ABOUT_YOU", PermissionDenied, "this request concerns you, so another operator or records officer must decide it";
    SecondPerson = 131, "SECOND_PERSON", FailedPrecondition, "approval by a second operator is required and has been requested (see `hansard operator acts`): try again after it is approved";
    AskerGone = 132, "ASKER_GONE", FailedPrecondition, "the requester is no longer an operator or records officer: refuse the request, and submit a new one if it is still needed";
    OwnerGone = 133, "OWNER_GONE", PermissionDenied, "this bot's owner is deactivated, so the bot can only post in its rooms: ask an operator to assign a new owner with `hansard people owner`";
    LongAgo = 134, "LONG_AGO", PermissionDenied, "an operator can list a user's activity for the last day only: older activity requires a case and an approved scope that names the user (`hansard audit scope give`)";
    OfficeAnswers = 155, "OFFICE_ANSWERS", FailedPrecondition, "most of this office's nodes are reachable, so it cannot be failed over: decommission the lost nodes instead";
    NothingToRescue = 156, "NOTHING_TO_RESCUE", FailedPrecondition, "this site has no nodes, or its failover is already in progress: see `hansard cluster status`";
    TooLittleOutside = 157, "TOO_LITTLE_OUTSIDE", FailedPrecondition, "cannot fail over because most of meta's voters would be lost or, below feature level 5, because a shard has no off-site replica, for example because it is confined to this office: bring the nodes back, restore a backup or recover the cluster";
    ShardNotLost = 249, "SHARD_NOT_LOST", FailedPrecondition, "a shard can be declared lost only if it has no quorum without its decommissioned nodes, and none of those responds: start its nodes, or first run `hansard cluster decommission` for each that is permanently lost";
    NoNodeAtSites = 250, "NO_NODE_AT_SITES", FailedPrecondition, "the shard is confined to sites that have no active node: add a node there, or use --unconfine to let the shard restart at any site";
    /// Waiting for the lease cannot make this failover safe.
    NoLease = 158, "NO_LEASE", FailedPrecondition, "no lease can stop a shard that has most of its voters, but not its home office, at this site: verify that the site is permanently down, then use --gone";
    TooManySaved = 135, "TOO_MANY_SAVED", ResourceExhausted, "you have reached the limit of 200 saved messages in this room: remove one first";
    TooFewNodes = 140, "TOO_FEW_NODES", FailedPrecondition, "too few active nodes: an office needs one (two for shards of the form `near`, three for `inside`), and its shards need one more at another site; see `hansard cluster status`";
    TooFewShards = 141, "TOO_FEW_SHARDS", FailedPrecondition, "at least one shard must remain company-wide, without a home office: request fewer shards, or take some from another office (`hansard cluster offices`)";
    OfficeUnknown = 142, "OFFICE_UNKNOWN", NotFound, "the office is not configured or has no shards: see `hansard cluster offices` and `hansard cluster office set`";
    /// The DM's id was derived by a router of an earlier release, which does not know about offices.
    RouterTooOld = 143, "ROUTER_TOO_OLD", FailedPrecondition, "this router's release does not support offices: use another router, and ask an operator to upgrade this one";
    TooManyShards = 144, "TOO_MANY_SHARDS", ResourceExhausted, "a cluster can have at most 1,024 shards, and 256 voters per active node: add fewer shards, or add nodes first";
    LastOpenShard = 145, "LAST_OPEN_SHARD", FailedPrecondition, "this is the last unconfined shard that accepts new rooms, or the last confined one of a site: first add another with `hansard cluster shards add`";
    OutsideConfinement = 146, "OUTSIDE_CONFINEMENT", FailedPrecondition, "a confined shard cannot have a replica outside its sites: choose a node at one of them, and do not change the site of a node that holds such a replica";
    TooFewNodesAtSites = 147, "TOO_FEW_NODES_AT_SITES", FailedPrecondition, "a confined shard needs an active node at each of its sites, and three in total: check the site names with `hansard cluster status`, or add nodes there";
    /// The request would store content of a confined room at another site.
    RoomConfined = 148, "ROOM_CONFINED", FailedPrecondition, "this room's content must stay at certain sites, and this request would store it elsewhere: send to the room itself when it is reachable";
    OfficeInUse = 149, "OFFICE_IN_USE", FailedPrecondition, "the office still has nodes: decommission them, and wait until `hansard cluster status` shows them as decommissioned";
    SiteInUse = 150, "SITE_IN_USE", FailedPrecondition, "this site is the shard's home or its only site, or has one of its voters: first add another site, change the home, and move the voters or decommission their nodes";
    NothingToCancel = 151, "NOTHING_TO_CANCEL", FailedPrecondition, "no added shard is still forming: to keep new rooms out of an open shard, set its weight to 0";
    NotConfined = 152, "NOT_CONFINED", FailedPrecondition, "the shard is not confined, or not to this site: see `hansard cluster status`; only a shard that was added as confined has a list of sites";
    /// Also the refusal for a wrong secret, so that a caller cannot probe for webhooks.
    HookUnknown = 210, "HOOK_UNKNOWN", NotFound, "the webhook does not exist or has been revoked: see `hansard hook list`";
    TooManyHooks = 211, "TOO_MANY_HOOKS", ResourceExhausted, "the room has reached its limit of 20 webhooks and slash commands: revoke one first";
    CommandTaken = 212, "COMMAND_TAKEN", AlreadyExists, "the room already has a slash command with this word: choose another word, or revoke that command";
    HookTargetNotAllowed = 213, "HOOK_TARGET_NOT_ALLOWED", PermissionDenied, "the policy does not allow webhooks to this URL's host, port or scheme: ask an operator to add it to `[[webhook_targets]]`";
    BadHookCommand = 214, "BAD_HOOK_COMMAND", InvalidArgument, "a command word starts with one of a-z, and has at most 32 of the characters a-z, 0-9, `-` and `_`";
    BadHookUrl = 215, "BAD_HOOK_URL", InvalidArgument, "the URL must be an http or https URL of at most 2,048 ASCII characters, without a user name, password or fragment";
    FileBarred = 114, "FILE_BARRED", PermissionDenied, "company policy does not allow you to send this file to this room";
    NotImported = 233, "NOT_IMPORTED", FailedPrecondition, "this import has not prepared the room: call ImportService.ImportRoom first, and use the room that it returns";
    RoomInUse = 234, "ROOM_IN_USE", FailedPrecondition, "users have posted in this room, so an import can no longer add members or archive it: ask an owner of the room";
    ImportUnknown = 237, "IMPORT_UNKNOWN", NotFound, "the import does not exist: see `hansard import list`";
    ImportNotApproved = 238, "IMPORT_NOT_APPROVED", FailedPrecondition, "the import is not approved for you: a second operator must approve it, and only the operator who requested it can run it (see `hansard import list`)";
    ImportEnded = 239, "IMPORT_ENDED", FailedPrecondition, "the import is finished or cancelled, or its approval has expired: request a new one with `hansard import request`";
    ImportedAccount = 240, "IMPORTED_ACCOUNT", FailedPrecondition, "this account only names an author of imported history, and cannot be changed or used to sign in: invite the user instead";
    NotSponsor = 251, "NOT_SPONSOR", PermissionDenied, "company policy does not allow you to invite guests, or this guest has another sponsor: ask an operator";
    GuestEndInvalid = 252, "GUEST_END_INVALID", InvalidArgument, "a guest's account must expire in the future, and within the number of days that company policy allows";
    AlreadyAccepted = 253, "ALREADY_ACCEPTED", FailedPrecondition, "this user has already accepted the invitation: they can sign in, or reset their password";
    MailedRecently = 254, "MAILED_RECENTLY", FailedPrecondition, "an e-mail to this user was requested less than five minutes ago: wait, and then send it again";
    TooManyFollowers = 255, "TOO_MANY_FOLLOWERS", ResourceExhausted, "the thread has reached its limit of 1,000 followers";
    /// The request needs archived history, which has not been fetched or recalled.
    HistoryUnavailable = 261, "HISTORY_UNAVAILABLE", ResourceExhausted, "older history is temporarily unavailable: try again later";
}

impl Refusal {
    /// Returns the number used in all formats.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// Whether this refusal is the permanent outcome of its request id. Other refusals are not stored, so the same
    /// request can be retried.
    pub const fn is_final(self) -> bool {
        !matches!(self.kind(), RefusalKind::Aborted)
            && !matches!(
                self,
                Self::RoomClosed
                    | Self::RequestReused
                    | Self::NotFounded
                    | Self::LevelTooLow
                    | Self::TooManyToday
                    | Self::HistoryUnavailable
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
