//! Authorisation: decides who may do what, before anything is proposed.
//!
//! The crate is pure: it takes an actor, an action and facts, and returns a [`Permit`] or a refusal. Only this crate
//! can make a permit, and a command that is proposed without one is meant to be refused. Apply checks the same rules
//! again, since facts may change between permit and commit.

use hansard_domain::level::FIRST;
use hansard_domain::{Action, Content, Facts, PersonId, Refusal, RuleId, authorize};

pub mod book;
pub mod brake;
mod content;
mod operate;

pub use operate::{MetaPermit, decide_meta, look_by_role};

/// Who asks, as the edge has authenticated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Principal {
    /// The person.
    pub person: PersonId,
    /// The person is an operator.
    pub operator: bool,
    /// The token is for keeping people and groups as the company's directory has them.
    pub provision: bool,
}

/// The proof that policy was asked, and said yes: for this person and this action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Permit {
    actor: PersonId,
    action: Action,
    level: u64,
    book: u64,
    rule: RuleId,
}

impl Permit {
    /// Who may.
    pub fn actor(&self) -> PersonId {
        self.actor
    }

    /// What.
    pub fn action(&self) -> &Action {
        &self.action
    }

    /// At which feature level.
    pub fn level(&self) -> u64 {
        self.level
    }

    /// By which version of the rule book; 0 without one.
    pub fn book(&self) -> u64 {
        self.book
    }

    /// By which rule.
    pub fn rule(&self) -> RuleId {
        self.rule
    }
}

/// Whether `actor` may do this with this content, as the facts stand. The content is judged first: what is malformed is
/// refused in the same way to everybody, and tells nothing about the room.
pub fn decide(actor: PersonId, action: &Action, content: &Content, facts: &Facts<'_>) -> Result<Permit, Refusal> {
    check(facts.level, actor, action, content)?;
    let rule = authorize(actor, action, facts)?;
    Ok(Permit { actor, action: *action, level: facts.level, book: facts.book, rule })
}

/// The part of [`decide`] that needs no facts but the feature level in force. What is refused by it must never be
/// proposed: it is refused for ever, or replicas of other releases could not read it.
pub fn check(level: u64, actor: PersonId, action: &Action, content: &Content) -> Result<(), Refusal> {
    // What the cluster and its workers do by themselves, nobody can ask for.
    let kept_to_itself = matches!(
        action,
        Action::RaiseLevel { .. }
            | Action::TakeBook { .. }
            | Action::Defer { .. }
            | Action::PassOn { .. }
            | Action::NoteRevokedSpoke { .. }
            | Action::MoveCursor { .. }
            | Action::EndCursor { .. }
            | Action::Restore {}
            | Action::Resume { .. }
            | Action::Erase { .. }
            | Action::Expire { .. }
            | Action::Restate { .. }
            | Action::OpenProfile { .. }
            | Action::LogProfile { .. }
            | Action::FollowHolds { .. }
            | Action::OfficeAlone { .. }
            | Action::OfficeBack { .. }
            | Action::NoteLease { .. }
            | Action::ForgetMarks {}
            | Action::BuildTimeIndex {}
            | Action::EraseUnsaid { .. }
            | Action::EraseEntry { .. }
            | Action::JudgeFile { .. }
            | Action::Review { .. }
            | Action::ReleaseFile { .. }
            | Action::CreateBranch { .. }
            | Action::JoinBranch { .. }
            | Action::LinkBranch { .. }
            | Action::RejoinBranch { .. }
            | Action::Remind { .. }
            | Action::EndReminding { .. }
            | Action::SettleScheduled { .. }
    );
    if actor == PersonId::SYSTEM || kept_to_itself {
        return Err(Refusal::NotAllowed);
    }
    if action.level() > level.max(FIRST) {
        return Err(Refusal::LevelTooLow);
    }
    content::check(level, action, content)
}
