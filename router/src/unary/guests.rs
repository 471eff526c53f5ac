//! `GuestService`, and `OperatorService.InviteByEmail`: accounts that exist before their invitation is accepted.

use data_encoding::HEXLOWER;
use hansard_domain::limits::MAX_ORGANISATION_BYTES;
use hansard_domain::meta::compliance::policy::{Segments, Zone};
use hansard_domain::meta::identity::social::Digest;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, InvitationAction, OWN_ISSUER};
use hansard_domain::{PersonId, Refusal, RequestId};
use hansard_proto::audit_fields::time_us;
use hansard_proto::{fields, v1, visible};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};
use hansard_router_identity::accounts::{have_same_domain, sha256};

use super::social::level_too_low;
use super::{Cx, Serve};

const MAX_NAME_BYTES: usize = 256;

impl Serve for v1::CreateGuestRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, email) = (fields::request(&self.request_id)?, fields::email("email", &self.email)?);
        check_is_external(cx, email).await?;
        let mut attributes = Attributes::default()
            .with(Attribute::Name, required("name", &self.name, MAX_NAME_BYTES)?)
            .with(Attribute::Organisation, required("organisation", &self.organisation, MAX_ORGANISATION_BYTES)?)
            .with(Attribute::Sponsor, cx.who.person.as_bytes());
        let ends =
            self.ends.ok_or_else(|| invalid_argument("ends", "`ends` is missing: a guest account must expire"))?;
        attributes.set_number(Attribute::Ends, Some(time_us("ends", Some(ends))?));
        attributes.set_number(Attribute::Zone, Some(Zone::Outside as i64));
        Ok(v1::CreateGuestResponse { person: Some(find_or_create(cx, request, "guest", email, attributes).await?) })
    }
}

impl Serve for v1::SendGuestInvitationRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        let action = match self.secret_hash[..].try_into() {
            Ok(hash) => InvitationAction::CreateLink { person, hash: Digest(hash) },
            Err(_) if self.secret_hash.is_empty() => InvitationAction::RequestLink { person },
            Err(_) => {
                let text = "`secret_hash` must be empty, or the 32-byte SHA-256 hash of a random 32-byte secret";
                return Err(invalid_argument("secret_hash", text));
            }
        };
        cx.change(request, &AccountAction::Invitation(action)).await.map_err(level_too_low)?;
        Ok(v1::SendGuestInvitationResponse {})
    }
}

impl Serve for v1::SetGuestEndRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        let action = InvitationAction::SetGuestEnd { person, ends_us: time_us("ends", self.ends)? };
        let person = cx.change_person(request, &AccountAction::Invitation(action)).await.map_err(level_too_low)?;
        Ok(v1::SetGuestEndResponse { person })
    }
}

impl Serve for v1::InviteByEmailRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let (request, email) = (fields::request(&self.request_id)?, fields::email("email", &self.email)?);
        let name = if self.name.trim().is_empty() { email.split('@').next().unwrap_or(email) } else { &self.name };
        let attributes = Attributes::default().with(Attribute::Name, required("name", name, MAX_NAME_BYTES)?);
        let person = match find_employee(cx, email).await? {
            Some(existing) => read_person(cx, existing).await?,
            None => find_or_create(cx, request, "employee", email, attributes).await?,
        };
        if person.invitation_pending {
            let action = InvitationAction::RequestLink { person: fields::person("person", &person.id)? };
            let request = RequestId::from_parts(&[b"invitation e-mail", request.as_bytes()]);
            match cx.change(request, &AccountAction::Invitation(action)).await {
                Err(fault) if fault.has_reason(Refusal::NotSponsor.reason()) => {
                    let note = "another operator has invited this address: ask them to send it again, or deactivate \
                                that account first";
                    return Err(Fault::Router(hansard_proto::status::from_refusal_with(Refusal::NotSponsor, note)));
                }
                // A list of addresses that is submitted twice must not fail.
                Err(fault) if !fault.has_reason(Refusal::MailedRecently.reason()) => return Err(fault),
                _ => {}
            }
        }
        Ok(v1::InviteByEmailResponse { person: Some(person) })
    }
}

/// A guest's user name is in the domain of their address. If that were the company's own, they could pose as an employee.
async fn check_is_external(cx: &Cx<'_>, email: &str) -> Result<(), Fault> {
    let sponsor = cx.edge.identity.accounts().by_id(cx.who.person).await.map_err(Fault::Node)?;
    let own = sponsor.map(|sponsor| sponsor.account.attributes).unwrap_or_default();
    if [Attribute::Email, Attribute::UserName].into_iter().any(|it| have_same_domain(own.text(it), email)) {
        return Err(invalid_argument(
            "email",
            "this address is in your own domain: add a colleague as a member instead",
        ));
    }
    Ok(())
}

/// Returns the employee who has this address as their user name, or an active one who has it as their e-mail address.
async fn find_employee(cx: &Cx<'_>, email: &str) -> Result<Option<PersonId>, Fault> {
    let named = cx.edge.identity.accounts().by_user_name(email).await.map_err(Fault::Node)?;
    let is_internal = |own: &Attributes| own.number(Attribute::Zone) != Some(Zone::Outside as i64);
    if let Some(named) = named.filter(|named| is_internal(&named.account.attributes)) {
        return Ok(Some(named.person));
    }
    let mut find = v1::FindPeopleRequest { query: email.to_owned(), page_size: 1_000, ..Default::default() };
    loop {
        let page = cx.read(Target::Meta, &find).await?;
        let is_match = |it: &&v1::Person| {
            it.email.eq_ignore_ascii_case(email) && !it.inactive && !it.bot && it.zone() != v1::Zone::Outside
        };
        if let Some(found) = page.people.iter().find(is_match) {
            return Ok(Some(fields::person("person", &found.id)?));
        }
        if page.next_page_token.is_empty() {
            return Ok(None);
        }
        find.page_token = page.next_page_token;
    }
}

fn required<'a>(field: &str, text: &'a str, max_bytes: usize) -> Result<&'a str, Fault> {
    match fields::line(field, text.trim(), max_bytes)? {
        text if visible::is_visible(text) => Ok(text),
        _ => Err(invalid_argument(field, format!("`{field}` is missing"))),
    }
}

/// Returns the account that the caller has invited at this address, and creates it if there is none. The subject
/// includes the caller, so that an invitation never reveals, or gives a say over, another inviter's account. It also
/// includes the organisation, which cannot change, so that a second invitation can correct a misspelt one.
async fn find_or_create(
    cx: &Cx<'_>,
    request: RequestId,
    role: &str,
    email: &str,
    attributes: Attributes,
) -> Result<v1::Person, Fault> {
    if cx.edge.directory().feature_level() < hansard_domain::level::GUESTS {
        return Err(Fault::Router(hansard_proto::status::from_refusal(Refusal::LevelTooLow)));
    }
    let inviter = cx.who.person;
    let organisation = Segments::organisation_key(attributes.text(Attribute::Organisation));
    let hash = sha256(&[inviter.as_bytes(), email.to_lowercase().as_bytes(), b"\n", organisation.as_bytes()]);
    let (issuer, subject) = (OWN_ISSUER.to_owned(), format!("{role} {}", HEXLOWER.encode(&hash[..16])));
    if let Some(existing) = cx.edge.identity.accounts().known(&issuer, &subject).await.map_err(Fault::Node)? {
        return read_person(cx, existing.person).await;
    }
    let attributes = attributes.with(Attribute::Email, email).with(Attribute::InvitedBy, inviter.as_bytes());
    let person = PersonId::derive(inviter, request);
    let create = AccountAction::MakeAccount { person, issuer, subject, attributes };
    cx.change_person(request, &create).await?.ok_or_else(unexpected_response)
}

/// Reads an account. The state of its invitation is included even if the caller still needs a contact with the user.
async fn read_person(cx: &Cx<'_>, person: PersonId) -> Result<v1::Person, Fault> {
    let holder =
        cx.edge.identity.accounts().by_id(person).await.map_err(Fault::Node)?.ok_or_else(unexpected_response)?;
    let mut people = cx.read(Target::Meta, &v1::GetPeopleRequest { ids: vec![person.to_string()] }).await?.people;
    let own = &holder.account.attributes;
    Ok(v1::Person {
        invitation_pending: own.has(Attribute::InvitedBy),
        organisation: own.text(Attribute::Organisation).to_owned(),
        ..people.pop().ok_or_else(unexpected_response)?
    })
}
