//! The checks that routers and a shard's leader apply to an action before it is proposed. Each row of the table of
//! actions names one of the constants below. The permissions within a room are in [`crate::authorize`].

/// The checks that apply to an action, in the order in which they run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Checks {
    /// Counts towards the router's message rate limit, and passes through the spam throttle.
    pub throttled: bool,
    /// A bot that may only post can request the action (ADR 54).
    pub open_to_restricted_bots: bool,
    /// The action's room id is new, so it must not date from before a forced failover (ADR 30).
    pub new_room_id: bool,
    pub preparation: Option<Preparation>,
    /// Only the cluster, its workers or an import perform the action. A user's request for it is refused.
    pub internal: bool,
    /// The content describes a webhook, whose URL the policy must allow.
    pub hook_target: bool,
    /// How content rules apply. `None` if the action stores no text that they govern.
    pub screening: Option<Screening>,
    /// Users who are not in the room now may read the text. For example, later members see a room's topic.
    pub open_audience: bool,
    /// The policy may sample the text for review.
    pub sampled: bool,
    pub side_effects: Option<SideEffects>,
    /// The action is frequent and not urgent, so a busy leader may delay it to share a Raft entry (ADR 11).
    pub may_linger: bool,
}

/// A step that needs more than the room's rows. The leader runs it before it authorises the action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Preparation {
    /// Checks the account of a user who may be a webhook's bot.
    CheckBotAccount,
    /// Refuses the request if the policy keeps drafts on devices.
    CheckDraftPolicy,
    /// Takes over the attachments of an earlier scheduled message.
    MoveFiles,
    /// Turns a reply into a plain message if a failover has lost its thread.
    LeaveLostThread,
}

/// How content rules treat an action's text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Screening {
    /// The text can wait for its writer's confirmation or for a reviewer's release.
    Holdable,
    /// The text passes or is refused immediately.
    Immediate,
    /// Rules that ask or refuse apply now. Rules that log or hold apply when the text is sent.
    Scheduled,
    /// Like `Immediate`, but no other member reads the text, so it is never reviewed.
    Private,
}

/// The changes that the leader proposes together with an action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SideEffects {
    /// Notifies the users whom the content mentions.
    Mentions,
    /// Like `Mentions`, and sends the auto-reply of an absent user in a DM.
    MentionsAndAutoReply,
    /// Applies a change of membership to the user's bots (ADR 54).
    BotMembership,
}

/// A user's request that shows no new text to others.
pub(super) const BASIC: Checks = Checks {
    throttled: false,
    open_to_restricted_bots: false,
    new_room_id: false,
    preparation: None,
    internal: false,
    hook_target: false,
    screening: None,
    open_audience: false,
    sampled: false,
    side_effects: None,
    may_linger: false,
};
pub(super) const INTERNAL: Checks = Checks { internal: true, ..BASIC };
/// A short text for the room's members, such as a reaction or a reason.
pub(super) const SHORT_TEXT: Checks = Checks { screening: Some(Screening::Immediate), ..BASIC };
/// A room's name or topic.
pub(super) const LABEL: Checks = Checks { screening: Some(Screening::Holdable), open_audience: true, ..BASIC };
pub(super) const NEW_ROOM: Checks = Checks { new_room_id: true, ..LABEL };

pub(super) const EDIT: Checks = Checks {
    throttled: true,
    open_to_restricted_bots: true,
    screening: Some(Screening::Holdable),
    side_effects: Some(SideEffects::Mentions),
    ..BASIC
};
pub(super) const MESSAGE: Checks =
    Checks { sampled: true, side_effects: Some(SideEffects::MentionsAndAutoReply), ..EDIT };
pub(super) const REPLY: Checks = Checks { preparation: Some(Preparation::LeaveLostThread), ..MESSAGE };
pub(super) const SCHEDULED: Checks = Checks { screening: Some(Screening::Scheduled), ..BASIC };
pub(super) const SCHEDULED_FILES: Checks = Checks { preparation: Some(Preparation::MoveFiles), ..SCHEDULED };
pub(super) const DRAFT: Checks =
    Checks { preparation: Some(Preparation::CheckDraftPolicy), screening: Some(Screening::Private), ..BASIC };
pub(super) const READ_MARK: Checks = Checks { open_to_restricted_bots: true, may_linger: true, ..BASIC };

pub(super) const MEMBERSHIP: Checks = Checks { side_effects: Some(SideEffects::BotMembership), ..BASIC };
pub(super) const LEAVE: Checks = Checks { open_to_restricted_bots: true, ..MEMBERSHIP };
pub(super) const INVITE: Checks = Checks { preparation: Some(Preparation::CheckBotAccount), ..MEMBERSHIP };
pub(super) const REMOVE: Checks = Checks { screening: Some(Screening::Immediate), ..MEMBERSHIP };

pub(super) const PROFILE_CHANGE: Checks = Checks { internal: true, open_audience: true, sampled: true, ..SHORT_TEXT };
pub(super) const HOOK_SECRET: Checks = Checks { preparation: Some(Preparation::CheckBotAccount), ..BASIC };
pub(super) const NEW_HOOK: Checks =
    Checks { hook_target: true, screening: Some(Screening::Immediate), open_audience: true, ..HOOK_SECRET };
