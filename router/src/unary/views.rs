//! Decodes the `meta` rows that internal cluster calls return.

use hansard_domain::meta::compliance::approvals::ApprovalRequest;
use hansard_domain::meta::identity::{Account, Credential, Group};
use hansard_domain::meta::{PersonEpoch, PersonView};
use hansard_domain::{CredentialId, GroupId, PersonId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::people;
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::refuse::{Fault, unexpected_response};

/// Decodes a user. An account that cannot be decoded is treated as having no attributes.
pub(super) fn person(view: &wire::PersonView) -> PersonView {
    PersonView {
        person: convert::person(&view.person).unwrap_or(PersonId::SYSTEM),
        issuer: view.issuer.clone(),
        subject: view.subject.clone(),
        epoch: PersonEpoch { epoch: view.epoch, not_before_s: view.not_before_s },
        account: Account::decode(&view.account).unwrap_or_default(),
        notice: view.notice,
    }
}

pub(super) fn group(view: &wire::GroupView) -> Result<Group, Fault> {
    GroupId::from_slice(&view.group).ok().zip(Account::decode(&view.row).ok()).ok_or_else(unexpected_response)
}

pub(super) fn credential(view: &wire::CredentialView) -> Result<v1::Credential, Fault> {
    let id = CredentialId::from_slice(&view.id).map_err(|_| unexpected_response())?;
    Ok(people::credential(id, &Credential::decode(&view.row).map_err(|_| unexpected_response())?))
}

pub(super) fn approval_request(number: u64, row: &[u8]) -> Result<v1::Act, Fault> {
    Ok(people::approval_request(number, ApprovalRequest::decode(row).map_err(|_| unexpected_response())?))
}
