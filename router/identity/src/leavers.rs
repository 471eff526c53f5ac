//! Guards against a mass lockout by the company's directory, be it by SCIM or LDAP. If too many people would be locked
//! out at once, that is taken for a mistake, and they stay in until an operator confirms it. The leader of meta counts
//! for all routers.

use hansard_domain::meta::accounts::{AccountAction, Attribute, Attributes, OWN_ISSUER};
use hansard_domain::{PersonId, RequestId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::refuse::wrong_answer;
use tonic::Code;

use crate::accounts::Holder;
use crate::context::Identity;

/// The directory's own account, a person of the cluster's: so operators can let it go on, and the record names it for what LDAP says.
const DIRECTORY: &str = "directory by LDAP";
/// People whom nodes take in one call.
const AT_ONCE: usize = 1_000;

/// Whether this is the directory's own account.
pub fn is_directory(person: &wire::PersonView) -> bool {
    person.issuer == OWN_ISSUER && person.subject == DIRECTORY
}

/// As whom the directory changes people, and that account.
pub async fn directory(identity: &Identity) -> Result<(Principal, Holder), Status> {
    let holder = identity.accounts().person(OWN_ISSUER, DIRECTORY, "").await?;
    let directory = Principal { scopes: Scopes { provision: true, ..Scopes::ALL }, ..holder.principal() };
    if holder.account.revision == 0 {
        let mut changes = Attributes::default().with(Attribute::Name, "Company directory");
        changes.set_flag(Attribute::Bot, true);
        let named = AccountAction::ChangeAccount { person: holder.person, revision: 0, changes };
        identity.accounts().change(Some(&directory), RequestId::from_bytes(identity.entropy.id()), &named).await?;
    }
    Ok((directory, holder))
}

/// What is to be told of these people, if they are not to be locked out now. `most`: so many may be within an hour.
pub async fn held(identity: &Identity, people: &[PersonId], most: usize) -> Result<Option<String>, Status> {
    if people.is_empty() {
        return Ok(None);
    }
    let (directory, _) = directory(identity).await?;
    for part in people.chunks(AT_ONCE) {
        let people = part.iter().copied().map(bytes).collect();
        let most = u32::try_from(most).unwrap_or(u32::MAX);
        let call = Call::CountLeavers(wire::CountLeavers { people, most });
        let held = match identity.upstream.call(Some(&directory), Target::Meta, call).await {
            Ok(Outcome::Leavers(told)) => told.held,
            Ok(_) => return Err(wrong_answer().into_status()),
            // Nodes of the release before count nobody.
            Err(refused) if status::code_of(&refused) == Code::InvalidArgument => part.len() > most as usize,
            Err(refused) => return Err(refused),
        };
        if held {
            return Ok(Some(format!(
                "the company's directory would lock out so many people at once that it is held to be a mistake, and they stay in; if it is \
                 right, an operator says so by `hansard operator release {}`, and the next try works",
                directory.person
            )));
        }
    }
    Ok(None)
}
