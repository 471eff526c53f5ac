//! The inputs to the permission rules of rooms.

use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::level::FIRST;
use crate::model::import::Provenance;
use crate::model::member::Member;
use crate::model::room::Room;
use crate::rules::meeting::Meeting;

/// The entry that an action refers to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Target {
    pub author: PersonId,
    /// The entry's kind. Only messages can be changed.
    pub kind: Kind,
    /// Whether the entry's content was deleted or erased.
    pub redacted: bool,
}

/// The inputs to [`crate::authorize()`], borrowed.
#[derive(Clone, Copy, Default, Debug)]
pub struct Facts<'a> {
    /// The current feature level. 0 counts as level 1.
    pub level: u64,
    /// Whether the actor's token has the role "operator".
    pub operator: bool,
    /// The action's room, if there is one.
    pub room: Option<&'a Room>,
    /// The actor's membership, past or present.
    pub actor: Option<&'a Member>,
    /// The membership of the user that the action refers to.
    pub subject: Option<&'a Member>,
    pub target: Option<Target>,
    /// The policy's verdict on the users that the action would bring together.
    pub meeting: Meeting,
    /// The policy version that gave the verdict, or 0 without a policy.
    pub policy: u64,
    /// Whether an operator is deleting a user's sent messages. No request in a room can set this.
    pub redacts: bool,
    /// Loaded only for a join, and only if the room has no messages of users.
    pub provenance: Provenance,
}

/// The inputs to [`crate::authorize()`] that come from rows, owned. See [`crate::read::facts`].
#[derive(Clone, Default, Debug)]
pub struct LoadedFacts {
    pub room: Option<Room>,
    pub actor: Option<Member>,
    pub subject: Option<Member>,
    pub target: Option<Target>,
    pub provenance: Provenance,
}

impl LoadedFacts {
    /// Borrows the facts, with the feature level set to 1. The caller may override it.
    pub fn facts(&self) -> Facts<'_> {
        Facts {
            level: FIRST,
            operator: false,
            room: self.room.as_ref(),
            actor: self.actor.as_ref(),
            subject: self.subject.as_ref(),
            target: self.target,
            provenance: self.provenance,
            ..Facts::default()
        }
    }
}
