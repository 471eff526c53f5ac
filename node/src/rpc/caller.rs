//! The user on whose behalf a router calls.

use std::sync::Arc;

use hansard_domain::{
    PersonId, Refusal,
    meta::{
        MetaView,
        deferred::{LOCKED_OUT, Queue},
    },
};
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, reason, rpc::Status, status};
use tonic::Code;

use super::refusals;
use crate::state::Node;

/// The caller, checked against the revocation epochs in `meta`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Principal {
    pub(super) person: PersonId,
    pub(super) operator: bool,
    pub(super) provision: bool,
    /// Whether the caller is a bot that may only post.
    pub(super) is_restricted: bool,
}

impl Principal {
    /// Refuses a caller who is not an operator, and records the refusal.
    pub(super) async fn require_operator(self, node: &Arc<Node>) -> Result<(), Status> {
        if self.operator { Ok(()) } else { Err(refusals::refuse(node, self.person, Refusal::NotOperator).await) }
    }

    /// Refuses a caller who is not an operator, and leaves it to the router's dispatcher to record the refusal.
    pub(super) fn require_operator_unrecorded(self) -> Result<(), Status> {
        if self.operator { Ok(()) } else { Err(status::from_refusal(Refusal::NotOperator)) }
    }
}

impl From<Principal> for hansard_policy::Principal {
    fn from(Principal { person, operator, provision, .. }: Principal) -> Self {
        Self { person, operator, provision }
    }
}

pub(super) fn no_principal() -> Status {
    crate::error::invalid("the call has no principal")
}

/// Returns the user whom a call names, whether or not they still have access.
pub(super) fn person(principal: &wire::Principal) -> Result<PersonId, Status> {
    Ok(id_of_bytes("person", &principal.person)?)
}

pub(super) fn check(node: &Node, principal: &wire::Principal, view: &MetaView) -> Result<Principal, Status> {
    let person = person(principal)?;
    check_person(person, principal.epoch, view, &node.deferrals.waiting())?;
    Ok(Principal { person, operator: principal.operator, provision: principal.provision, is_restricted: false })
}

pub(super) fn check_person(person: PersonId, epoch: u64, view: &MetaView, deferred: &Queue) -> Result<(), Status> {
    if person == PersonId::SYSTEM {
        return Err(crate::error::invalid("the system user cannot be a principal"));
    }
    // A router may have adopted the `LOCKED_OUT` epoch of a user who was suspended in this office.
    if epoch < view.epoch_of(person).epoch.max(deferred.epoch_of(person)) || epoch == LOCKED_OUT {
        let message = "the user's sessions were revoked after this session started";
        return Err(status::new(Code::Unauthenticated, reason::PERSON_EPOCH_STALE, message));
    }
    Ok(())
}
