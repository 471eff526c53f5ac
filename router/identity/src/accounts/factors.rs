//! Reads and stores the credentials that a user has in addition to a password.

use hansard_domain::RequestId;
use hansard_domain::meta::identity::{Attributes, Credential, CredentialKind, totp_id};
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_router_base::directory::Target;
use hansard_router_base::principal::Principal;
use hansard_router_base::refuse::unexpected_response;

use super::{Accounts, Holder};

pub(crate) struct Factors {
    /// The data that was passed to [`Accounts::set_totp`].
    pub(crate) totp: Option<bytes::Bytes>,
    pub(crate) has_passkey: bool,
    /// Whether the policy forbids signing in with only a password.
    pub(crate) is_required: bool,
}

impl Accounts<'_> {
    /// `operator` says that the company's directory grants that role.
    pub(crate) async fn factors(&self, holder: &Holder, operator: bool) -> Result<Factors, Status> {
        let damaged = || unexpected_response().into_status();
        let who = Principal { operator, ..self.principal(holder)? };
        let call = Call::ReadCredentials(wire::ReadCredentials { person: bytes(holder.person), ..Default::default() });
        let Outcome::Credentials(page) = self.upstream.call(Some(&who), Target::Meta, call).await? else {
            return Err(damaged());
        };
        let kinds = page.credentials.iter().map(|view| Credential::decode(&view.row).map(|row| row.kind));
        let kinds = kinds.collect::<Result<Vec<_>, _>>().map_err(|_| damaged())?;
        let totp = match kinds.contains(&CredentialKind::Totp) {
            true => Some(self.credential(totp_id(holder.person)).await?.ok_or_else(damaged)?.credential.data),
            false => None,
        };
        Ok(Factors {
            totp,
            has_passkey: kinds.contains(&CredentialKind::Passkey),
            is_required: page.second_factor_required,
        })
    }

    pub(crate) async fn set_totp(&self, holder: &Holder, request: RequestId, data: &[u8]) -> Result<(), Status> {
        self.store_credential(
            holder,
            request,
            (totp_id(holder.person), CredentialKind::Totp),
            Attributes::default(),
            data,
        )
        .await
    }

    /// Reads the account of the user whose password a link resets.
    pub async fn by_id(&self, person: hansard_domain::PersonId) -> Result<Option<Holder>, Status> {
        let epoch = self.upstream.directory().person_revoked(person).1;
        let who = self.principal(&Holder { person, epoch, account: Default::default(), notice: 0 })?;
        let call = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(person)], only_open: false });
        let Outcome::People(page) = self.upstream.call(Some(&who), Target::Meta, call).await? else {
            return Err(unexpected_response().into_status());
        };
        page.people.first().map(Holder::read).transpose()
    }
}
