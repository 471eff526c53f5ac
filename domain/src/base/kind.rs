//! Kinds of record entries. Their numbers are part of the formats: they never change and are never reused.

macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $text:literal;)*) => {
        /// What a record entry is about.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[repr(u16)]
        pub enum Kind {
            $($(#[$doc])* $name = $number,)*
        }

        impl Kind {
            /// All kinds, the reserved ones included.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The kind with this number.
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
    /// A room came to be; always its seq 1.
    RoomCreated = 1, "room_created";
    /// Something was said.
    Message = 2, "message";
    /// A message has a new text.
    Edit = 3, "edit";
    /// A message is hidden.
    Redaction = 4, "redaction";
    /// Somebody came in.
    Joined = 5, "joined";
    /// Somebody left.
    Left = 6, "left";
    /// Somebody was made a member.
    Invited = 7, "invited";
    /// Somebody was removed.
    Removed = 8, "removed";
    /// A member has a new role.
    Role = 9, "role";
    /// The room has a new topic.
    Topic = 10, "topic";
    /// Reserved: the room takes nothing more here, as it moves.
    RoomClosed = 11, "room_closed";
    /// Reserved: the room goes on here.
    RoomOpened = 12, "room_opened";
    /// Content must be kept.
    HoldPlaced = 13, "hold_placed";
    /// Reserved: a hold has ended. That is an act of two people.
    HoldLifted = 14, "hold_lifted";
    /// Somebody accepted the notice that talks are recorded.
    NoticeAccepted = 15, "notice_accepted";
    /// Reserved: a file of its own. Files come with messages.
    File = 16, "file";
    /// Somebody reacted to a message.
    Reaction = 17, "reaction";
    /// Reserved: a message starts a thread.
    ThreadParent = 18, "thread_parent";
    /// Content was erased, on this legal ground.
    Erased = 19, "erased";
    /// How long content is kept.
    RetentionSet = 20, "retention_set";
    /// Somebody took a reaction away.
    ReactionEnded = 21, "reaction_ended";
    /// An operator closed the room, for good.
    Closed = 22, "closed";
    /// An operator made a member an owner.
    OwnerNamed = 23, "owner_named";
    /// Something was said in reply to a message; for clients it is a message like any other.
    Reply = 24, "message";
    /// A message was pinned to the room.
    Pinned = 25, "pinned";
    /// A pin was taken away.
    Unpinned = 26, "unpinned";
    /// A room has another name. A group talk is a private room from then on, which the actor owns.
    Renamed = 170, "renamed";
    /// A room takes no more messages.
    Archived = 171, "archived";
    /// It does again.
    Unarchived = 172, "unarchived";
    /// A public room is private from now on.
    MadePrivate = 173, "made_private";
    /// New members of a private room read it from the target on.
    HistoryShared = 174, "history_shared";
    /// They no longer do.
    HistoryUnshared = 175, "history_unshared";
    /// A message asks its readers to confirm it.
    AcknowledgementAsked = 176, "acknowledgement_asked";
    /// Somebody confirms that they have read it.
    Acknowledged = 177, "acknowledged";
    /// Those who have not were reminded.
    AcknowledgementReminded = 178, "acknowledgement_reminded";
    /// A message was written that is to be sent later.
    Scheduled = 179, "scheduled";
    /// Its author has taken it back.
    ScheduleCancelled = 180, "schedule_cancelled";
    /// It was refused when its time came.
    ScheduleFailed = 181, "schedule_failed";
    /// Only a room's owners post from now on.
    PostingRestricted = 182, "posting_restricted";
    /// All its members do again.
    PostingOpened = 183, "posting_opened";
    /// Somebody was given the link of the call that the target has started.
    CallJoined = 184, "call_joined";
    /// Of no entry: somebody opens a branch of a room that is out of reach. Its entry is `room_created`.
    BranchCreated = 160, "branch_created";
    /// Of no entry: a member of its origin enters a branch. Its entry is `joined`.
    BranchJoined = 161, "branch_joined";
    /// An office that could not reach the room has talked on in this branch.
    BranchLinked = 162, "branch_linked";
    /// The origin of this branch can be reached again.
    BranchRejoined = 163, "branch_rejoined";
    /// A request id was taken in a person's own scope.
    Claimed = 32, "claimed";
    /// Something was refused, once or many times.
    Refused = 33, "refused";
    /// Reserved: somebody logged in. A browser's session is a credential, and its entry is that one's.
    SessionOpened = 34, "session_opened";
    /// Reserved: a session ended.
    SessionClosed = 35, "session_closed";
    /// An auditor looked at something.
    AuditorRead = 36, "auditor_read";
    /// An auditor exported something.
    Export = 37, "export";
    /// Content rules have found something in what somebody wrote.
    ContentFound = 40, "content_found";
    /// Something was drawn for a reviewer to look at.
    ReviewDrawn = 41, "review_drawn";
    /// A reviewer has let something pass, rejected it, or seen it.
    Reviewed = 42, "reviewed";
    /// A scanner has said something of a file.
    FileJudged = 47, "file_judged";
    /// A records officer has released a file that no scanner can look into.
    FileReleased = 50, "file_released";
    /// The cluster was founded.
    ClusterFounded = 64, "cluster_founded";
    /// A person got an id.
    PersonEnrolled = 65, "person_enrolled";
    /// A token was revoked.
    TokenRevoked = 66, "token_revoked";
    /// All tokens of a person were revoked.
    PersonRevoked = 67, "person_revoked";
    /// A node was seen for the first time, or has a new address.
    NodeRegistered = 68, "node_registered";
    /// A node takes its share of the shards.
    NodeActivated = 69, "node_activated";
    /// A node gives up its shards.
    NodeDecommissioning = 70, "node_decommissioning";
    /// A node is gone for good.
    NodeRetired = 71, "node_retired";
    /// A shard has new voters.
    PlacementSet = 72, "placement_set";
    /// A room has another shard.
    RoomMoved = 73, "room_moved";
    /// A new feature level is in force.
    LevelRaised = 74, "level_raised";
    /// Somebody got an account.
    AccountCreated = 75, "account_created";
    /// More or less is known of a person.
    AccountChanged = 76, "account_changed";
    /// A subject is a person who was known before.
    SubjectLinked = 77, "subject_linked";
    /// A text is kept with an account.
    NotesKept = 78, "notes_kept";
    /// There is a new way for somebody to come in.
    CredentialCreated = 79, "credential_created";
    /// A credential is good for nothing any more.
    CredentialEnded = 80, "credential_ended";
    /// Somebody came in by a credential, for the first time on a day.
    CredentialUsed = 81, "credential_used";
    /// Somebody came by an invitation.
    InvitationAccepted = 82, "invitation_accepted";
    /// There is a new group.
    GroupCreated = 83, "group_created";
    /// More or less is known of a group.
    GroupChanged = 84, "group_changed";
    /// A group has other members.
    GroupMembersChanged = 85, "group_members_changed";
    /// A group is no more.
    GroupEnded = 86, "group_ended";
    /// An act of two people was asked for.
    ActAsked = 87, "act_asked";
    /// The second person said yes, or a day had passed without one.
    ActConfirmed = 88, "act_confirmed";
    /// Somebody said no.
    ActRefused = 89, "act_refused";
    /// A rule book was proposed.
    BookProposed = 90, "book_proposed";
    /// The shard goes by another version of the rule book.
    BookTaken = 91, "book_taken";
    /// Somebody asked for a contact.
    ContactAsked = 92, "contact_asked";
    /// A contact was approved.
    ContactAllowed = 93, "contact_allowed";
    /// Somebody said no to a question for a contact.
    ContactRefused = 94, "contact_refused";
    /// A contact ended.
    ContactEnded = 95, "contact_ended";
    /// A worker follows a record from now on.
    CursorBegun = 96, "cursor_begun";
    /// A worker follows a record no more.
    CursorEnded = 97, "cursor_ended";
    /// A case was opened, named anew or closed.
    CaseSaved = 100, "case_saved";
    /// An auditor is to get a scope.
    ScopeAsked = 101, "scope_asked";
    /// A scope was ended.
    ScopeEnded = 102, "scope_ended";
    /// A notice that talks are recorded is in force.
    NoticePublished = 103, "notice_published";
    /// Contents are gone whose time was over.
    Expired = 104, "expired";
    /// A shard heeds these holds from now on.
    HoldsFollowed = 105, "holds_followed";
    /// Texts are gone that were held and never said.
    UnsaidErased = 106, "unsaid_erased";
    /// A node signs how records stand with another key, or for the first time.
    NodeKeySet = 111, "node_key_set";
    /// The record goes on here after a restore; what it had beyond the entry before is gone.
    Restored = 113, "restored";
    /// The same of a room: what was said between the entry before and this one is gone.
    RoomRestored = 114, "room_restored";
    /// What somebody suddenly sends to many goes no further.
    SendingStopped = 116, "sending_stopped";
    /// An operator lets it go on.
    SendingReleased = 117, "sending_released";
    /// Contacts of before are found by their people from now on.
    ContactsIndexed = 118, "contacts_indexed";
    /// A link for another password went to the person's own e-mail address.
    ResetMailed = 131, "reset_mailed";
    /// Somebody has a new picture.
    FaceSet = 190, "face_set";
    /// A person or an operator removes the picture.
    FaceRemoved = 191, "face_removed";
    /// A records officer erases a person's picture, if there is one.
    FaceErased = 192, "face_erased";
    /// There is a new custom group.
    CustomGroupCreated = 193, "custom_group_created";
    /// A custom group has another name.
    CustomGroupRenamed = 194, "custom_group_renamed";
    /// A custom group has other members.
    CustomGroupMembersChanged = 195, "custom_group_members_changed";
    /// A custom group is no more.
    CustomGroupEnded = 196, "custom_group_ended";
    /// There is a new custom emoji.
    EmojiAdded = 197, "emoji_added";
    /// A custom emoji is no more.
    EmojiRemoved = 198, "emoji_removed";
    /// A user's profile history begins. Its entry is `room_created`.
    ProfileOpened = 210, "profile_opened";
    /// A change is added to a profile history. Its entry is `message`.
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
    /// The push worker has another key, or posts to other push services.
    PushSenderSet = 200, "push_sender_set";
    /// A browser gets pushes from now on.
    PushSubscribed = 201, "push_subscribed";
    /// A person has ended the pushes to a browser.
    PushUnsubscribed = 202, "push_unsubscribed";
    /// A push service has given a subscription up.
    PushExpired = 203, "push_expired";
    /// A person has asked for a test of their pushes.
    PushTested = 204, "push_tested";
    /// Somebody was approved for a room, whoever is there.
    RoomAllowed = 130, "room_allowed";
    /// An office that is cut off has taken a revocation or a browser's session, which waits for `meta`.
    Deferred = 150, "deferred";
    /// `meta` has answered such a command.
    PassedOn = 151, "passed_on";
    /// Somebody was revoked while the office was cut off, and spoke here in that time.
    RevokedSpoke = 152, "revoked_spoke";
    /// An auditor made a collection of messages, or said anew what it is for.
    CollectionSaved = 120, "collection_saved";
    /// An auditor put messages into a collection, or took them out.
    Collected = 121, "collected";
    /// Of no entry: the cluster has noted what time it believes that it is.
    TimeNoted = 122, "time_noted";
    /// For how long content must be kept at least.
    LeastSet = 123, "least_set";
    /// Content is to be erased that must still be kept.
    ErasureAsked = 124, "erasure_asked";
    /// The wait of an office's rescue is over.
    RescueBegun = 155, "rescue_begun";
    /// A shard of a lost office goes on from a copy outside.
    ShardRescued = 156, "shard_rescued";
    /// An operator has said where a shard is led or votes.
    PlacementOrdered = 125, "placement_ordered";
    /// A shard has new voters or new observers.
    ReplicasSet = 140, "replicas_set";
    /// A request id was taken for a new room, which begins in a slot that was chosen for it.
    SlotClaimed = 141, "slot_claimed";
    /// The shard's home office is cut off, and goes on alone.
    OfficeAlone = 145, "office_alone";
    /// It is not alone any more.
    OfficeBack = 146, "office_back";
}

impl Kind {
    /// Its number in every format.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// Whether it is something that was said.
    pub const fn is_message(self) -> bool {
        matches!(self, Self::Message | Self::Reply)
    }

    /// Whether it is a message, be it sent or only scheduled.
    pub const fn is_written(self) -> bool {
        self.is_message() || matches!(self, Self::Scheduled)
    }

    /// Whether an entry of this kind is for the record alone: the room's members get a gap.
    pub const fn is_concealed(self) -> bool {
        matches!(self, Self::Scheduled | Self::ScheduleCancelled | Self::ScheduleFailed)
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
                    | Self::Reaction
                    | Self::ReactionEnded
                    | Self::Removed
                    | Self::Scheduled
            )
    }

    /// Whether an entry of this kind tells anew of the message that it is about: then it is for those who may see that.
    pub const fn tells_of_target(self) -> bool {
        matches!(
            self,
            Self::Edit
                | Self::Pinned
                | Self::Unpinned
                | Self::Reaction
                | Self::ReactionEnded
                | Self::FileJudged
                | Self::FileReleased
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
    fn numbers_come_back() {
        for kind in Kind::ALL {
            assert_eq!(Kind::from_number(kind.number()), Some(*kind));
        }
        assert_eq!(Kind::from_number(0), None);
    }
}
