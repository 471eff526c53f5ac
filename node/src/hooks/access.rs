//! Combines a webhook's row with its bot's account and the policy, to decide whether the webhook may act now.

use std::sync::Arc;

use hansard_domain::hook::{Hook, HookKind};
use hansard_domain::meta::compliance::policy::{HookTarget, Policy};
use hansard_domain::meta::deferred::{LOCKED_OUT, Queue};
use hansard_domain::meta::identity::Attribute;
use hansard_domain::meta::{self, MetaView, PersonView};
use hansard_domain::{PersonId, ShardId, read};
use hansard_policy::rules::hook_target;
use hansard_proto::v1::HookState;
use hansard_storage::{ShardRows, StoreError};

use crate::member::ClusterMember;
use crate::office::Deferrals;
use crate::shard::ReadError;

/// This node's current knowledge of accounts and the policy. It needs no leader of `meta`, so webhooks keep working in
/// an isolated office.
pub(crate) struct HookAccess {
    meta: ShardRows,
    view: Arc<MetaView>,
    deferred: Arc<Queue>,
    pub(super) now_us: i64,
}

impl HookAccess {
    pub(crate) fn new(member: &ClusterMember, deferrals: &Deferrals) -> Result<Self, ReadError> {
        let replica = member.host.meta().ok_or(ReadError::NotLeader { leader: None })?;
        let view = replica.view().borrow().clone();
        Ok(Self { meta: replica.rows(), view, deferred: deferrals.waiting(), now_us: member.seams.clock.now_us() })
    }

    pub(crate) fn account(&self, person: PersonId) -> Result<Option<PersonView>, StoreError> {
        meta::person(&self.meta, person)
    }

    /// Returns a webhook's state. If several apply, this is the one that an owner must resolve first.
    pub(crate) fn state(&self, rows: &ShardRows, hook: &Hook) -> Result<HookState, StoreError> {
        let Some(bot) = self.account(hook.id)? else { return Ok(HookState::NoAccess) };
        // A bot without an owner can still post, but cannot read.
        let reads = hook.kind != HookKind::Incoming;
        let has_access = read::hooks::has_access(rows, hook)?
            && self.is_active(&bot)
            && self.has_accepted_notice(&bot, hook)
            && !(reads && self.is_orphaned(rows, hook)?);
        Ok(if !has_access {
            HookState::NoAccess
        } else if self.is_revoked(&bot, hook) {
            HookState::SecretRevoked
        } else if reads && self.target(hook).is_none() {
            HookState::Blocked
        } else if hook.paused {
            HookState::Paused
        } else if hook.failure.is_some() {
            HookState::Failing
        } else {
            HookState::Active
        })
    }

    /// Whether the bot's tokens were revoked after the webhook's secret was set, in `meta` or in this isolated office.
    pub(crate) fn is_revoked(&self, bot: &PersonView, hook: &Hook) -> bool {
        hook.is_revoked_by(bot.epoch.not_before_s) || self.deferred.epoch_of(bot.person) > bot.epoch.epoch
    }

    /// Returns the active policy and its version.
    pub(super) fn policy(&self) -> (&Policy, u64) {
        (self.view.policy.as_ref(), self.view.policy_version)
    }

    /// Whether a shard's content must stay at certain sites. An unknown shard counts as confined.
    pub(super) fn is_confined(&self, shard: ShardId) -> bool {
        self.view.place(shard).is_none_or(|place| place.is_confined())
    }

    /// Returns the policy's entry that allows a webhook's URL.
    pub(super) fn target(&self, hook: &Hook) -> Option<&HookTarget> {
        hook_target(Some(self.policy().0), &hook.target()?).ok()
    }

    fn is_active(&self, person: &PersonView) -> bool {
        !person.account.attributes.has(Attribute::Inactive) && self.deferred.epoch_of(person.person) != LOCKED_OUT
    }

    /// Whether the user who chose the webhook's URL and secret has lost access to its room, or no longer owns its bot.
    pub(crate) fn is_orphaned(&self, rows: &ShardRows, hook: &Hook) -> Result<bool, StoreError> {
        let owner = self.account(hook.id)?.and_then(|bot| bot.account.attributes.id(Attribute::Owner));
        Ok(owner.is_some_and(|owner| owner != hook.creator)
            || !read::membership(rows, hook.room, hook.creator)?.is_some_and(|member| member.is_current())
            || self.account(hook.creator)?.is_some_and(|creator| !self.is_active(&creator)))
    }

    /// Applies the rule of routers for a program's token: the owner has accepted the notice, or the secret is older
    /// than the notice and still exempt.
    fn has_accepted_notice(&self, bot: &PersonView, hook: &Hook) -> bool {
        self.view.notice.as_ref().is_none_or(|notice| {
            bot.notice >= notice.version
                || (hook.issued_us < notice.published_us && self.now_us < notice.programs_until_us)
        })
    }
}

/// Whether events may be sent to the receiver of a webhook in this state.
pub(super) fn delivers(state: HookState) -> bool {
    matches!(state, HookState::Active | HookState::Failing)
}
