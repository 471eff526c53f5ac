//! Guards against a mass lockout by the company's directory, through SCIM or LDAP. Locking out too many users at once
//! is treated as a mistake, and they stay active until an operator confirms the lockout. The leader of `meta` keeps the
//! count for all routers.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, DIRECTORY_SUBJECT, OWN_ISSUER};
use hansard_domain::{PersonId, RequestId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::refuse::unexpected_response;
use tonic::Code;

use crate::accounts::Holder;
use crate::context::Identity;

/// The maximum number of users in one call to a node.
const BATCH_SIZE: usize = 1_000;

/// Returns the principal under which the company's directory changes users, and its bot account. The account is created
/// on first use.
pub async fn directory_principal(identity: &Identity) -> Result<(Principal, Holder), Status> {
    let holder = identity.accounts().person(OWN_ISSUER, DIRECTORY_SUBJECT).await?;
    let directory_principal = Principal { scopes: Scopes { provision: true, ..Scopes::ALL }, ..holder.principal() };
    if holder.account.revision == 0 {
        let mut changes = Attributes::default().with(Attribute::Name, "Company directory");
        changes.set_flag(Attribute::Bot, true);
        let named = AccountAction::ChangeAccount { person: holder.person, revision: 0, changes };
        identity
            .accounts()
            .change(Some(&directory_principal), RequestId::from_bytes(identity.entropy.id()), &named)
            .await?;
    }
    Ok((directory_principal, holder))
}

/// Returns an explanation if locking out these users must wait for an operator. `limit` is the maximum per hour.
pub async fn blocked(identity: &Identity, people: &[PersonId], limit: usize) -> Result<Option<String>, Status> {
    if people.is_empty() {
        return Ok(None);
    }
    let (directory_principal, _) = directory_principal(identity).await?;
    for part in people.chunks(BATCH_SIZE) {
        let people = part.iter().copied().map(bytes).collect();
        let limit = u32::try_from(limit).unwrap_or(u32::MAX);
        let call = Call::CountLeavers(wire::CountLeavers { people, most: limit });
        let blocked = match identity.upstream.call(Some(&directory_principal), Target::Meta, call).await {
            Ok(Outcome::Leavers(response)) => response.held,
            Ok(_) => return Err(unexpected_response().into_status()),
            // Nodes of the previous release do not know this call, so only this chunk's size is checked.
            Err(refused) if status::code_of(&refused) == Code::InvalidArgument => part.len() > limit as usize,
            Err(refused) => return Err(refused),
        };
        if blocked {
            return Ok(Some(format!(
                "the company directory tried to deactivate too many users at once, so they remain active; if the \
                 change is intended, an operator must run `hansard operator release {}` before the next attempt",
                directory_principal.person
            )));
        }
    }
    Ok(None)
}
