//! Accepts invitations and reset links, and requests a guest's reset link.

use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, InvitationAction, OWN_ISSUER};
use hansard_domain::{CredentialId, PersonId, RequestId};
use hansard_proto::rpc::Status;
use hansard_router_base::refuse::unexpected_response;

use super::{Accounts, Holder, Secret, sha256};

/// Whether two e-mail addresses are in the same domain.
pub fn have_same_domain(left: &str, right: &str) -> bool {
    let domain = |address: &str| address.rsplit_once('@').map(|(_, domain)| domain.trim().to_lowercase());
    domain(left).is_some_and(|left| Some(left) == domain(right))
}

impl Accounts<'_> {
    /// Accepts an invitation under this user name. `password` is a hash, or empty if the user creates a passkey
    /// instead. A retry with the same secret yields the same user.
    pub async fn accept(
        &self,
        invitation: &Secret,
        user_name: &str,
        name: &str,
        password: &str,
    ) -> Result<Holder, Status> {
        let names = Attributes::default().with(Attribute::UserName, user_name).with(Attribute::Name, name);
        self.accept_as(invitation, self.invitee_id(invitation.id()).await?, names, password).await
    }

    /// Like [`Self::accept`], for a link to a known user's account. `names` are empty unless the user chooses them now.
    pub(crate) async fn accept_as(
        &self,
        invitation: &Secret,
        person: PersonId,
        names: Attributes,
        password: &str,
    ) -> Result<Holder, Status> {
        let hash = sha256(&[b"hansard invitation", &invitation.hash(), names.get(Attribute::UserName)]);
        let request = RequestId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"));
        let data = password.as_bytes().to_vec().into();
        let accept = AccountAction::AcceptInvitation { invitation: invitation.id(), person, attributes: names, data };
        let done = self.change(None, request, &accept).await?;
        Holder::read(&done.person.ok_or_else(|| unexpected_response().into_status())?)
    }

    /// Returns the id for an invited user. The id belongs to this router's office, unless an earlier attempt has
    /// already assigned another.
    async fn invitee_id(&self, invitation: CredentialId) -> Result<PersonId, Status> {
        let derived = PersonId::derive(PersonId::SYSTEM, RequestId::from_bytes(*invitation.as_bytes()));
        let slots = self.upstream.home_slots();
        // A password reset invitation resolves to an existing user, whose id was not derived by any earlier attempt.
        let earlier = self.known(OWN_ISSUER, &invitation.to_string()).await?.map(|holder| holder.person);
        let earlier = earlier.filter(|person| slots.can_derive(derived, *person));
        Ok(earlier.unwrap_or_else(|| slots.person(self.upstream.site(), derived)))
    }

    /// Has a reset link e-mailed to a guest.
    pub(crate) async fn request_reset(&self, person: PersonId) -> Result<(), Status> {
        let action = AccountAction::Invitation(InvitationAction::RequestLink { person });
        self.change(None, RequestId::from_bytes(self.entropy.id()), &action).await.map(drop)
    }
}
