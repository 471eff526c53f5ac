//! The actions on accounts that are created before their invitation is accepted, and on sponsored guests.

use super::action_enum::action_enum;
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::meta::model::social::Digest;
use crate::model::field::Field;

action_enum! {
    enum InvitationAction;

    /// Requests an e-mail with a link. From an inviter, it is the invitation. From the system, it resets a guest's
    /// password.
    RequestLink {
        person: PersonId,
    } makes LinkRequested;
    /// Creates the account's only link. A sponsor passes it on, and the system e-mails it.
    CreateLink {
        person: PersonId,
        /// The SHA-256 of the link's secret.
        hash: Digest,
    } makes LinkCreated;
    /// Changes when a guest's account expires, and reactivates it.
    SetGuestEnd {
        person: PersonId,
        /// In microseconds UTC. 0 ends the account now.
        ends_us: i64,
    } makes GuestEndSet;
}

impl InvitationAction {
    /// Returns the user whom the action affects.
    pub const fn person(&self) -> PersonId {
        match self {
            Self::RequestLink { person } | Self::CreateLink { person, .. } | Self::SetGuestEnd { person, .. } => {
                *person
            }
        }
    }
}
