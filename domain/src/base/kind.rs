//! The kinds of audit log entries. Their numbers are part of the stored formats, so they never change and are never
//! reused.

macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $text:literal;)*) => {
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u16)]
        pub enum Kind {
            $($(#[$doc])* $name = $number,)*
        }

        impl Kind {
            /// All kinds, including the reserved ones.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            pub const fn from_number(number: u16) -> Option<Self> {
                match number {
                    $($number => Some(Self::$name),)*
                    _ => None,
                }
            }

            /// The name that clients see.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)*
                }
            }
        }
    };
}

kinds! {
    /// A room was created. This entry always has seq 1.
    RoomCreated = 1, "room_created";
    Message = 2, "message";
    Edit = 3, "edit";
    /// A message was deleted, which hides it from members.
    Redaction = 4, "redaction";
    Joined = 5, "joined";
    Left = 6, "left";
    /// A user was added to the room.
    Invited = 7, "invited";
    Removed = 8, "removed";
    /// A member's role changed.
    Role = 9, "role";
    /// The room's topic changed.
    Topic = 10, "topic";
    /// Reserved: the room is moving, and accepts no more changes in this shard.
    RoomClosed = 11, "room_closed";
    /// Reserved: a moved room continues in this shard.
    RoomOpened = 12, "room_opened";
    HoldPlaced = 13, "hold_placed";
    /// Reserved: a legal hold was lifted. Lifting a hold is recorded as an approval request instead.
    HoldLifted = 14, "hold_lifted";
    /// A user accepted the notice that conversations are recorded.
    NoticeAccepted = 15, "notice_accepted";
    /// Reserved: a standalone file. Files are attached to messages instead.
    File = 16, "file";
    /// A user reacted to a message.
    Reaction = 17, "reaction";
    /// Reserved: a message starts a thread.
    ThreadParent = 18, "thread_parent";
    /// Content was erased for the stated legal reason.
    Erased = 19, "erased";
    RetentionSet = 20, "retention_set";
    /// A user removed a reaction.
    ReactionEnded = 21, "reaction_ended";
    /// An operator permanently closed the room.
    Closed = 22, "closed";
    /// An operator made a member an owner.
    OwnerNamed = 23, "owner_named";
    /// A reply to a message was sent. Clients see it as an ordinary message.
    Reply = 24, "message";
    Pinned = 25, "pinned";
    Unpinned = 26, "unpinned";
    /// A room was renamed. A group DM thereby becomes a private room that the actor owns.
    Renamed = 170, "renamed";
    /// A room was archived, and accepts no more messages.
    Archived = 171, "archived";
    /// An archived room accepts messages again.
    Unarchived = 172, "unarchived";
    /// A public room was made private.
    MadePrivate = 173, "made_private";
    /// New members of a private room can read its history from the target seq onwards.
    HistoryShared = 174, "history_shared";
    /// New members can no longer read the earlier history.
    HistoryUnshared = 175, "history_unshared";
    /// A read confirmation was requested for a message.
    AcknowledgementAsked = 176, "acknowledgement_asked";
    /// A user confirmed that they have read a message.
    Acknowledged = 177, "acknowledged";
    /// The users who have not confirmed a message were reminded.
    AcknowledgementReminded = 178, "acknowledgement_reminded";
    /// A message was scheduled to be sent later.
    Scheduled = 179, "scheduled";
    /// The author cancelled a scheduled message.
    ScheduleCancelled = 180, "schedule_cancelled";
    /// A scheduled message was refused when it was due.
    ScheduleFailed = 181, "schedule_failed";
    /// Only the room's owners may post from now on.
    PostingRestricted = 182, "posting_restricted";
    /// All members of the room may post again.
    PostingOpened = 183, "posting_opened";
    /// A user was given the link to the call that the target message started.
    CallJoined = 184, "call_joined";
    /// The room's members follow a group from now on.
    GroupLinked = 185, "group_linked";
    /// The room's members no longer follow a group.
    GroupUnlinked = 186, "group_unlinked";
    /// A version of a draft was saved for its author's other devices. It is not a message, and is never sent.
    Draft = 246, "draft";
    /// Only an action's kind: a user creates a branch of an unreachable room. It is logged as `room_created`.
    BranchCreated = 160, "branch_created";
    /// Only an action's kind: a member of the origin room joins its branch. It is logged as `joined`.
    BranchJoined = 161, "branch_joined";
    /// Links a room to a branch that an office used while it could not reach the room.
    BranchLinked = 162, "branch_linked";
    /// The origin of this branch is reachable again.
    BranchRejoined = 163, "branch_rejoined";
    /// A request id was reserved in a user's own request scope.
    Claimed = 32, "claimed";
    /// One or more requests were refused.
    Refused = 33, "refused";
    /// Reserved: a user signed in. A browser session is recorded as a credential instead.
    SessionOpened = 34, "session_opened";
    /// Reserved: a session ended.
    SessionClosed = 35, "session_closed";
    /// An auditor accessed data.
    AuditorRead = 36, "auditor_read";
    Export = 37, "export";
    /// A content rule matched a user's text.
    ContentFound = 40, "content_found";
    /// A message was sampled for review.
    ReviewDrawn = 41, "review_drawn";
    /// A reviewer released or rejected an item, or marked it as seen.
    Reviewed = 42, "reviewed";
    /// A virus scanner gave its verdict on a file.
    FileJudged = 47, "file_judged";
    /// A records officer released a file that cannot be scanned.
    FileReleased = 50, "file_released";
    /// The cluster was bootstrapped.
    ClusterFounded = 64, "cluster_founded";
    /// A user was assigned an id.
    PersonEnrolled = 65, "person_enrolled";
    TokenRevoked = 66, "token_revoked";
    /// All tokens of a user were revoked.
    PersonRevoked = 67, "person_revoked";
    /// A node was seen for the first time, or has a new address.
    NodeRegistered = 68, "node_registered";
    /// A node became active, and gets its share of the shards.
    NodeActivated = 69, "node_activated";
    /// A node began to hand over its shards.
    NodeDecommissioning = 70, "node_decommissioning";
    /// A node was permanently removed.
    NodeRetired = 71, "node_retired";
    /// A shard has new voters.
    PlacementSet = 72, "placement_set";
    /// Reserved: no release has moved a room to another shard.
    RoomMoved = 73, "room_moved";
    /// A new feature level is in force.
    LevelRaised = 74, "level_raised";
    AccountCreated = 75, "account_created";
    /// An account's attributes were set or removed.
    AccountChanged = 76, "account_changed";
    /// An identity provider's subject was linked to an existing user.
    SubjectLinked = 77, "subject_linked";
    /// A note was stored with an account.
    NotesKept = 78, "notes_kept";
    CredentialCreated = 79, "credential_created";
    /// A credential is no longer valid.
    CredentialEnded = 80, "credential_ended";
    /// A credential was used to sign in, for the first time that day.
    CredentialUsed = 81, "credential_used";
    InvitationAccepted = 82, "invitation_accepted";
    GroupCreated = 83, "group_created";
    /// A group's attributes were set or removed.
    GroupChanged = 84, "group_changed";
    GroupMembersChanged = 85, "group_members_changed";
    /// A group was deleted.
    GroupEnded = 86, "group_ended";
    /// An approval request was created.
    ActAsked = 87, "act_asked";
    /// An approval request was approved by a second user, or took effect after a day without one.
    ActConfirmed = 88, "act_confirmed";
    /// An approval request was rejected.
    ActRefused = 89, "act_refused";
    BookProposed = 90, "book_proposed";
    /// The shard switched to another version of the policy.
    BookTaken = 91, "book_taken";
    /// A user requested a contact.
    ContactAsked = 92, "contact_asked";
    ContactAllowed = 93, "contact_allowed";
    /// A contact request was rejected.
    ContactRefused = 94, "contact_refused";
    ContactEnded = 95, "contact_ended";
    /// A worker started to follow an audit log.
    CursorBegun = 96, "cursor_begun";
    /// A worker stopped following an audit log.
    CursorEnded = 97, "cursor_ended";
    /// A case was opened, renamed or closed.
    CaseSaved = 100, "case_saved";
    /// An audit scope was requested for an auditor.
    ScopeAsked = 101, "scope_asked";
    /// An audit scope was ended.
    ScopeEnded = 102, "scope_ended";
    /// A notice that conversations are recorded came into force.
    NoticePublished = 103, "notice_published";
    /// Content was erased because its retention period ended.
    Expired = 104, "expired";
    /// The shard enforces the given legal holds from now on.
    HoldsFollowed = 105, "holds_followed";
    /// Texts were erased that had been held for review and never posted.
    UnsaidErased = 106, "unsaid_erased";
    /// A node registered its first or a new key for signing checkpoints.
    NodeKeySet = 111, "node_key_set";
    /// The audit log continues here after a restore. Any entries that originally followed the previous entry are lost.
    Restored = 113, "restored";
    /// A room continues here after a restore. Any entries between the previous seq and this one are lost.
    RoomRestored = 114, "room_restored";
    /// The spam throttle blocked content that a user suddenly sent to many conversations.
    SendingStopped = 116, "sending_stopped";
    /// An operator released a user from the spam throttle.
    SendingReleased = 117, "sending_released";
    /// Existing contacts were indexed by user.
    ContactsIndexed = 118, "contacts_indexed";
    /// A password reset link was sent to the user's own e-mail address.
    ResetMailed = 131, "reset_mailed";
    /// An e-mail with an invitation or a password reset link was requested.
    LinkRequested = 132, "link_requested";
    /// A link was created that activates an invited account, or resets a guest's password.
    LinkCreated = 133, "link_created";
    /// A sponsor extended or ended a guest's account.
    GuestEndSet = 134, "guest_end_set";
    FaceSet = 190, "face_set";
    /// The user or an operator removed an avatar.
    FaceRemoved = 191, "face_removed";
    /// A records officer erased a user's avatar, if there was one.
    FaceErased = 192, "face_erased";
    CustomGroupCreated = 193, "custom_group_created";
    CustomGroupRenamed = 194, "custom_group_renamed";
    CustomGroupMembersChanged = 195, "custom_group_members_changed";
    /// A custom group was deleted.
    CustomGroupEnded = 196, "custom_group_ended";
    EmojiAdded = 197, "emoji_added";
    EmojiRemoved = 198, "emoji_removed";
    /// Only an action's kind: a user's profile history begins. It is logged as `room_created`.
    ProfileOpened = 210, "profile_opened";
    /// Only an action's kind: a change is added to a profile history. It is logged as `message`.
    ProfileLogged = 211, "profile_logged";
    /// The content of the target, an entry of `meta` that changed a profile, was erased or has expired.
    ProfileErased = 212, "profile_erased";
    /// A room's name or topic is repeated, so that the entry that first set it can expire. Its entry is `renamed` or
    /// `topic`.
    Restated = 213, "restated";
    /// The content of the target, a refusal or a claim of feature level 1, was erased.
    EntryErased = 214, "entry_erased";
    /// A message is scheduled with a token that can be revoked. Its entry is `scheduled`.
    ScheduledWithToken = 230, "scheduled_with_token";
    /// A message is scheduled with attachments. Its entry is `scheduled`.
    ScheduledWithFiles = 245, "scheduled_with_files";
    /// The push worker's key or its list of push services changed.
    PushSenderSet = 200, "push_sender_set";
    PushSubscribed = 201, "push_subscribed";
    /// A user unsubscribed a browser from push notifications.
    PushUnsubscribed = 202, "push_unsubscribed";
    /// A push service reported a subscription as expired.
    PushExpired = 203, "push_expired";
    /// A user requested a test push notification.
    PushTested = 204, "push_tested";
    /// The push worker reported how a push service responded to a test notification.
    PushTestReported = 252, "push_test_reported";
    /// A user was approved for a room, regardless of its other members.
    RoomAllowed = 130, "room_allowed";
    /// An isolated office accepted a revocation or a browser session, and queued it for `meta`.
    Deferred = 150, "deferred";
    /// `meta` has responded to a command that an isolated office had queued for it.
    PassedOn = 151, "passed_on";
    /// A user who was revoked while the office was isolated posted in this shard during that time.
    RevokedSpoke = 152, "revoked_spoke";
    /// An auditor created a collection of messages, or changed its description.
    CollectionSaved = 120, "collection_saved";
    /// An auditor added messages to a collection, or removed them.
    Collected = 121, "collected";
    /// An action only, without an entry: the cluster recorded its trusted time.
    TimeNoted = 122, "time_noted";
    /// A minimum retention period was set.
    LeastSet = 123, "least_set";
    /// An erasure was requested for content that must still be retained.
    ErasureAsked = 124, "erasure_asked";
    /// The waiting period of an office's forced failover ended.
    RescueBegun = 155, "rescue_begun";
    /// A shard of a lost office resumed from an off-site replica.
    ShardRescued = 156, "shard_rescued";
    /// An operator specified where a shard's leader or voters must be.
    PlacementOrdered = 125, "placement_ordered";
    /// A shard has new voters or new observers.
    ReplicasSet = 140, "replicas_set";
    /// A request id was reserved for a new room, together with the slot chosen for the room.
    SlotClaimed = 141, "slot_claimed";
    /// The shard's home office became isolated, and continues by itself.
    OfficeAlone = 145, "office_alone";
    /// The shard's home office is no longer isolated.
    OfficeBack = 146, "office_back";
    /// An operator added shards, which are forming until they open.
    ShardsAdded = 142, "shards_added";
    /// A forming shard got its voters, and a new id.
    ShardPlaced = 143, "shard_placed";
    /// An added shard got its ordinal, and accepts rooms from now on.
    ShardOpened = 144, "shard_opened";
    /// A restore or a recovery replaced a shard with an empty one, because its operators gave the shard up.
    ShardGivenUp = 257, "shard_given_up";
    /// An operator changed a shard's share of new rooms and users.
    ShardWeightSet = 147, "shard_weight_set";
    /// An operator cancelled the addition of the shards that were still forming.
    ShardsCancelled = 148, "shards_cancelled";
    /// An owner added a webhook or a slash command.
    HookAdded = 240, "hook_added";
    /// An owner replaced a webhook's secret.
    HookRotated = 241, "hook_rotated";
    /// An owner resumed a webhook. If there is a target, the undelivered events after that seq were skipped.
    HookResumed = 242, "hook_resumed";
    /// An owner revoked the webhook that the target added.
    HookRemoved = 243, "hook_removed";
    /// Events of a room were released for delivery to a webhook's receiver, or were withheld from it.
    HookSent = 244, "hook_sent";
    /// Links in the target, a message or an edit, were released to be fetched. The entry's user is their author.
    LinksSent = 235, "links_sent";
    /// The pages that a message links to were fetched. The entry's user is the message's author.
    LinkPreview = 248, "link_preview";
    /// The author removed a message's link previews.
    LinkPreviewRemoved = 249, "link_preview_removed";
    /// An operator began to add the history from another messenger's export to a room.
    Imported = 215, "imported";
    /// An operator requested the import of another messenger's export.
    ImportRequested = 216, "import_requested";
    /// An import was reported as complete, or was cancelled.
    ImportEnded = 217, "import_ended";
    /// An import created a locked account for an author who has no account.
    AccountImported = 218, "account_imported";
    /// An import assigned a user of the other messenger to an account, or to none.
    UserMatched = 219, "user_matched";
}

impl Kind {
    /// Returns the number used in all formats.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// Whether this is a sent message, including a reply.
    pub const fn is_message(self) -> bool {
        matches!(self, Self::Message | Self::Reply)
    }

    /// Whether this is a sent or scheduled message, or a draft.
    pub const fn is_written(self) -> bool {
        self.is_message() || matches!(self, Self::Scheduled | Self::Draft)
    }

    /// Whether entries of this kind appear only in the audit log. The room's members see a gap.
    pub const fn is_concealed(self) -> bool {
        matches!(self, Self::Scheduled | Self::ScheduleCancelled | Self::ScheduleFailed | Self::Draft)
    }

    /// Whether the target of an entry of this kind is the thread that the entry belongs to.
    pub const fn is_in_thread(self) -> bool {
        matches!(self, Self::Reply | Self::Scheduled | Self::Draft)
    }

    /// Whether entries of this kind are too common to be indexed by their kind.
    pub(crate) const fn is_frequent(self) -> bool {
        self.is_message() || matches!(self, Self::Reaction | Self::ReactionEnded | Self::Draft)
    }

    /// Whether the content of an entry of this kind is hidden, expires and is erased together with its target message.
    pub const fn is_part_of_target(self) -> bool {
        matches!(self, Self::Edit | Self::LinkPreview)
    }

    /// Whether an entry of this kind holds a room's name or topic.
    pub const fn is_label(self) -> bool {
        matches!(self, Self::RoomCreated | Self::Renamed | Self::Topic | Self::BranchLinked)
    }

    /// Whether the content of a room's entry of this kind can be erased.
    pub const fn is_erasable(self) -> bool {
        self.is_label()
            || matches!(
                self,
                Self::Message
                    | Self::Reply
                    | Self::Edit
                    | Self::Redaction
                    | Self::LinkPreview
                    | Self::Reaction
                    | Self::ReactionEnded
                    | Self::Removed
                    | Self::Scheduled
                    | Self::Draft
                    | Self::HookAdded
            )
    }

    /// Whether an entry of this kind reveals something about its target message. Only users who may see the target may
    /// see such an entry.
    pub const fn reveals_target(self) -> bool {
        matches!(
            self,
            Self::Edit
                | Self::Pinned
                | Self::Unpinned
                | Self::Reaction
                | Self::ReactionEnded
                | Self::FileJudged
                | Self::FileReleased
                | Self::LinkPreview
                | Self::LinkPreviewRemoved
                | Self::AcknowledgementAsked
                | Self::Acknowledged
                | Self::AcknowledgementReminded
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kind_round_trips_through_number() {
        for kind in Kind::ALL {
            assert_eq!(Kind::from_number(kind.number()), Some(*kind));
        }
        assert_eq!(Kind::from_number(0), None);
    }
}
