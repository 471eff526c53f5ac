//! Authorisation: decides who may do what, before anything is proposed.
//!
//! The crate does no I/O: it takes an actor, an action and facts, and returns a [`Permit`] or a refusal. Only this
//! crate can create a permit, and a command must have one to be proposed. `apply` checks the same rules again, since
//! the facts may change between the permit and the commit.

use hansard_domain::level::FIRST;
use hansard_domain::{Action, Content, Facts, PersonId, Refusal, RuleId, authorize};

mod operate;
pub mod rules;
pub mod throttle;

pub use operate::{MetaPermit, decide_meta, permit_access_by_role};

/// The caller, as authenticated by the router.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Principal {
    pub person: PersonId,
    pub operator: bool,
    /// Whether the token may provision users and groups from the company's directory.
    pub provision: bool,
}

/// Proof that the policy authorised this action for this user.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Permit {
    actor: PersonId,
    action: Action,
    level: u64,
    policy_version: u64,
    rule: RuleId,
}

impl Permit {
    pub fn actor(&self) -> PersonId {
        self.actor
    }

    pub fn action(&self) -> &Action {
        &self.action
    }

    /// Returns the feature level at which the action was authorised.
    pub fn level(&self) -> u64 {
        self.level
    }

    /// Returns the version of the policy that was active, or 0 if there was none.
    pub fn policy_version(&self) -> u64 {
        self.policy_version
    }

    pub fn rule(&self) -> RuleId {
        self.rule
    }
}

/// Decides whether `actor` may perform `action` with this content, given the facts. The content is checked first, so
/// that a malformed request gets the same refusal for everyone and reveals nothing about the room.
pub fn decide(actor: PersonId, action: &Action, content: &Content, facts: &Facts<'_>) -> Result<Permit, Refusal> {
    check(facts.level, actor, action, content)?;
    let rule = authorize(actor, action, facts)?;
    Ok(Permit { actor, action: *action, level: facts.level, policy_version: facts.policy, rule })
}

/// Permits one command of an import, in the name of `actor`. The caller must have checked the import's approval, and
/// applied the policy of `policy_version`. The rules of the room are left to `apply`, where a refusal leaves no trace.
pub fn decide_import(
    level: u64,
    policy_version: u64,
    actor: PersonId,
    action: &Action,
    content: &Content,
) -> Result<Permit, Refusal> {
    if actor == PersonId::SYSTEM || !action.is_import() {
        return Err(Refusal::NotAllowed);
    }
    if action.level() > level {
        return Err(Refusal::LevelTooLow);
    }
    action.takes().check(content, level)?;
    Ok(Permit { actor, action: *action, level, policy_version, rule: RuleId::of_import(action) })
}

/// The part of [`decide`] that needs only the current feature level. An action that fails this check must never be
/// proposed: either it is always invalid, or replicas of other releases could not read it.
pub fn check(level: u64, actor: PersonId, action: &Action, content: &Content) -> Result<(), Refusal> {
    if actor == PersonId::SYSTEM || action.checks().internal {
        return Err(Refusal::NotAllowed);
    }
    if action.level() > level.max(FIRST) {
        return Err(Refusal::LevelTooLow);
    }
    action.takes().check(content, level)
}
