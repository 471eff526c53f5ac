//! `AccountService`.

use hansard_domain::limits::{CREDENTIAL_LIFE_S, MAX_EMAIL_BYTES};
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::policy::{PolicyAction, Zone};
use hansard_domain::meta::identity::{
    AccountAction, Attribute, Attributes, CredentialKind, DigestSettings, MAX_AFTER_HOURS, NotesKind, OWN_ISSUER,
    id_of_hash,
};
use hansard_domain::{CredentialId, PersonId, Refusal, RequestId};
use hansard_proto::audit_fields::time_us;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::{bytes, people};
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::principal::Scopes;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, invalid_argument, unexpected_response};
use tonic::Code;

use super::{Cx, Serve, policy, views};

impl Cx<'_> {
    pub(super) async fn change(&self, request: RequestId, action: &AccountAction) -> Result<wire::MetaChanged, Fault> {
        self.edge.identity.accounts().change(Some(self.who), request, action).await.map_err(Fault::Node)
    }

    /// Commits a policy or contact command.
    pub(super) async fn change_policy(
        &self,
        request: RequestId,
        action: &PolicyAction,
    ) -> Result<wire::MetaChanged, Fault> {
        let (kind, content) = (action.kind(), action.content());
        self.edge.identity.accounts().change_meta(Some(self.who), request, kind, content).await.map_err(Fault::Node)
    }

    /// Commits an account command, and returns the affected user as others now see them.
    pub(super) async fn change_person(
        &self,
        request: RequestId,
        action: &AccountAction,
    ) -> Result<Option<v1::Person>, Fault> {
        let done = self.change(request, action).await?;
        let person = done.person.ok_or_else(unexpected_response)?;
        Ok(Some(people::seen_by(self.who.person, &views::person(&person), self.edge.clock().now_us())))
    }
}

impl Serve for v1::GetAccountRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let read = wire::ReadNotes { people: vec![bytes(cx.who.person)], kind: NotesKind::Settings as u32 };
        let own = Call::ReadPeople(wire::ReadPeople { people: vec![bytes(cx.who.person)], only_open: false });
        let outcomes =
            tokio::try_join!(cx.call_node(Target::Meta, own), cx.call_node(Target::Meta, Call::ReadNotes(read)))?;
        let (Outcome::People(page), Outcome::Notes(notes)) = outcomes else { return Err(unexpected_response()) };
        let notes = notes.notes.into_iter().next().unwrap_or_default();
        let person = page.people.first().map(views::person);
        Ok(v1::GetAccountResponse {
            person: person.as_ref().map(|person| people::own_profile(person, cx.edge.clock().now_us())),
            digest: person.map(|person| digest(&person.account.attributes)),
            operator: cx.who.operator,
            settings: notes.text,
            settings_revision: notes.revision,
            scopes: cx.who.scopes.names(),
        })
    }
}

fn digest(known: &Attributes) -> v1::DigestSettings {
    let DigestSettings { off, after_hours, quiet: (from, until) } = DigestSettings::read(known.text(Attribute::Digest));
    v1::DigestSettings { off, after_hours: after_hours.into(), quiet_from: from.into(), quiet_until: until.into() }
}

impl Serve for v1::SetSettingsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person, kind) = (fields::request(&self.request_id)?, cx.who.person, NotesKind::Settings);
        let text = fields::settings(&self.settings)?.to_owned();
        let keep = AccountAction::SaveNotes { person, kind, revision: self.revision, text };
        cx.change(request, &keep).await?;
        cx.notify_changed(v1::OwnState::Settings, None);
        Ok(v1::SetSettingsResponse { revision: self.revision + 1 })
    }
}

impl Serve for v1::SetDigestRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, wanted) = (fields::request(&self.request_id)?, self.digest.unwrap_or_default());
        let number = |number: i32| u16::try_from(number).unwrap_or(u16::MAX);
        let (after_hours, from, until) = (wanted.after_hours, wanted.quiet_from, wanted.quiet_until);
        let wish =
            DigestSettings { off: wanted.off, after_hours: number(after_hours), quiet: (number(from), number(until)) };
        if !wish.is_valid() {
            let text = format!(
                "in `digest`, hours must be at most {MAX_AFTER_HOURS}, and minutes of the day must be 0 to 1439"
            );
            return Err(invalid_argument("digest", text));
        }
        let changes = Attributes::default().with(Attribute::Digest, wish.to_text());
        cx.change(request, &AccountAction::ChangeAccount { person: cx.who.person, revision: 0, changes }).await?;
        cx.notify_changed(v1::OwnState::Settings, None);
        Ok(v1::SetDigestResponse {})
    }
}

impl Serve for v1::CreateTokenRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) =
            (fields::request(&self.request_id)?, fields::person_or(cx.who.person, "person", &self.person)?);
        let label = fields::line("label", &self.label, 128)?;
        if let Some(unknown) = self.scopes.iter().find(|scope| !Scopes::NAMES.contains(&scope.as_str())) {
            let unknown: String = unknown.chars().take(32).collect();
            let text = format!(
                "unknown value {unknown:?} in `scopes`; expected \"chat\", \"provision\", \"operate\" or \"trunk\""
            );
            return Err(invalid_argument("scopes", text));
        }
        let expires_s = fields::expiry("expires", self.expires)?;
        let latest_s = cx.edge.clock().now_us().div_euclid(1_000_000) + CREDENTIAL_LIFE_S;
        if expires_s.is_some_and(|expires_s| expires_s > latest_s) {
            return Err(invalid_argument("expires", "`expires` must be within 400 days"));
        }
        let missing = || invalid_argument("expires", "`expires` is missing: every token must expire");
        let attributes =
            Attributes::default().with(Attribute::Label, label).with(Attribute::Scopes, self.scopes.join(" "));
        let credential = create_credential(
            cx,
            request,
            CredentialKind::Token,
            person,
            attributes,
            &self.secret_hash,
            expires_s.ok_or_else(missing)?,
        );
        Ok(v1::CreateTokenResponse { credential: credential.await? })
    }
}

impl Serve for v1::CreateInvitationRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        invite(cx, self, Attributes::default()).await
    }
}

impl Serve for v1::InviteGuestRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let invitation = self.invitation.unwrap_or_default();
        if invitation.operator || !invitation.person.is_empty() {
            let text = "a guest must be a new user and cannot be an operator: use CreateInvitation instead";
            return Err(invalid_argument("invitation", text));
        }
        let missing = || invalid_argument("account_ends", "`account_ends` is missing: a guest account must expire");
        let ends = account_end(cx, "account_ends", Some(self.account_ends.ok_or_else(missing)?))?;
        Ok(v1::InviteGuestResponse { credential: invite(cx, invitation, ends).await?.credential })
    }
}

impl Serve for v1::SetAccountEndRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        if person == cx.who.person {
            return Err(invalid_argument("person", "you cannot change the expiry of your own account"));
        }
        let change = AccountAction::ChangeAccount { person, revision: 0, changes: account_end(cx, "ends", self.ends)? };
        Ok(v1::SetAccountEndResponse { person: cx.change_person(request, &change).await? })
    }
}

/// Converts an account's expiry to the attributes that store it, and refuses a time in the past. `None` means that it
/// never expires.
fn account_end(cx: &Cx<'_>, name: &str, ends: Option<prost_types::Timestamp>) -> Result<Attributes, Fault> {
    let ends_us = ends.is_some().then(|| time_us(name, ends)).transpose()?;
    if ends_us.is_some_and(|ends_us| ends_us <= cx.edge.clock().now_us()) {
        let text = format!("`{name}` is in the past: choose a later time, or deactivate the user");
        return Err(invalid_argument(name, text));
    }
    let mut attributes = Attributes::default();
    attributes.set_number(Attribute::Ends, ends_us);
    Ok(attributes)
}

/// Creates an invitation. `more` holds additional attributes for the account.
async fn invite(
    cx: &Cx<'_>,
    req: v1::CreateInvitationRequest,
    more: Attributes,
) -> Result<v1::CreateInvitationResponse, Fault> {
    let request = fields::request(&req.request_id)?;
    let name = fields::line("name", &req.name, 256)?;
    let email = fields::line("email", &req.email, MAX_EMAIL_BYTES)?;
    let mut attributes = more.with(Attribute::Name, name).with(Attribute::Email, email);
    attributes.set_flag(Attribute::Operator, req.operator);
    attributes.set_number(Attribute::Zone, zone(req.zone)?);
    let expires_s = fields::expiry("expires", req.expires)?.unwrap_or(0);
    let mut display_name = None;
    if !req.person.is_empty() {
        let guest = fields::person("person", &req.person)?;
        let known = cx.read(Target::Meta, &v1::GetPeopleRequest { ids: vec![req.person] }).await?;
        attributes.set(Attribute::Guest, guest.as_bytes());
        let known = known.people.first();
        // An invitation cannot be erased, so it must not copy a name that the user may have chosen.
        attributes.set(Attribute::Name, "");
        display_name = known.map(|person| person.name.clone());
        // The link's page asks for the sign-in name and suggests this attribute's value.
        let signs_in_as = known.map_or("", |person| &person.user_name);
        attributes
            .set(Attribute::Email, Some(signs_in_as).filter(|name| name.len() <= MAX_EMAIL_BYTES).unwrap_or_default());
    }
    let guest = attributes.id(Attribute::Guest);
    let (kind, person) = (CredentialKind::Invitation, cx.who.person);
    let create = |attributes| create_credential(cx, request, kind, person, attributes, &req.secret_hash, expires_s);
    let credential = match (create(attributes.clone()).await, display_name) {
        // The first attempt may have gone through a router of 0.3.0 or earlier, which included the name.
        (Err(fault), Some(name)) if fault.has_reason(Refusal::RequestReused.reason()) => {
            create(attributes.with(Attribute::Name, name)).await
        }
        (credential, _) => credential,
    };
    match (credential, guest) {
        (Err(fault), Some(guest)) if fault.has_reason(Refusal::SecondPerson.reason()) => {
            Err(request_reset_approval(cx, request, guest).await?)
        }
        (credential, _) => Ok(v1::CreateInvitationResponse { credential: credential? }),
    }
}

/// Requests a second operator's approval of a password reset link. Returns the refusal that the caller gets meanwhile.
async fn request_reset_approval(cx: &Cx<'_>, request: RequestId, guest: PersonId) -> Result<Fault, Fault> {
    let request = RequestId::from_parts(&[b"second person", request.as_bytes()]);
    let reason = Refusal::SecondPerson.reason();
    let approval =
        match commit_with_approval(cx, request, &AccountAction::RequestApproval(ApprovalAction::ResetPassword(guest)))
            .await
        {
            Ok(act) => act.ok_or_else(unexpected_response)?,
            // The request is already waiting for approval.
            Err(fault) if fault.has_reason(reason) => return Ok(fault),
            Err(fault) => return Err(fault),
        };
    let then = "then request the link again, which you can do once within a day. If the cluster sends e-mail and the user's \
         address is at least a week old, the link is e-mailed within a minute to that address only";
    let text = match approval.alone_at {
        Some(_) => format!(
            "this link gives access to the user's account, and there is no second operator to approve it: approval \
             request {} takes effect in a day unless it is refused; {then}",
            approval.id
        ),
        None => format!(
            "this link gives access to the user's account, so another operator must approve it first: hansard \
             operator approve {}; {then}",
            approval.id
        ),
    };
    Ok(Fault::Router(status::with_metadata(Code::FailedPrecondition, reason, text, [("act", approval.id)])))
}

/// Creates a credential from the hash of a client-generated secret. `expires_s` is 0 if `meta` sets the expiry.
async fn create_credential(
    cx: &Cx<'_>,
    request: RequestId,
    kind: CredentialKind,
    person: PersonId,
    mut attributes: Attributes,
    hash: &[u8],
    expires_s: i64,
) -> Result<Option<v1::Credential>, Fault> {
    let wanted = "`secret_hash` must be the 32-byte SHA-256 hash of a random 32-byte secret";
    let hash: [u8; 32] = hash.try_into().map_err(|_| invalid_argument("secret_hash", wanted))?;
    attributes.set(Attribute::SecretHash, hash);
    attributes.set_number(Attribute::ExpiresS, (expires_s != 0).then_some(expires_s));
    let id = id_of_hash(&hash);
    let make = AccountAction::MakeCredential { id, kind, person, attributes, data: "".into() };
    cx.change(request, &make).await?;
    let read = wire::ReadCredentials { ids: vec![bytes(id)], ..wire::ReadCredentials::default() };
    let Outcome::Credentials(page) = cx.call_node(Target::Meta, Call::ReadCredentials(read)).await? else {
        return Err(unexpected_response());
    };
    page.credentials.first().map(views::credential).transpose()
}

impl Serve for v1::EndCredentialRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let id: Result<CredentialId, _> = self.id.parse();
        let id = id.map_err(|error| field(reason::BAD_ID, "id", format!("`id` is {error}")))?;
        if request.is_sign_out() {
            return Err(field(reason::BAD_ID, "request_id", "`request_id` is reserved: use a random id"));
        }
        cx.change(request, &AccountAction::EndCredential(id)).await?;
        Ok(v1::EndCredentialResponse {})
    }
}

impl Serve for v1::CreateBotRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let (name, person) = (fields::name(&self.name)?, PersonId::derive(cx.who.person, request));
        let mut attributes = Attributes::default().with(Attribute::Name, name);
        attributes.set_flag(Attribute::Bot, true);
        attributes.set(Attribute::Owner, cx.who.person.as_bytes());
        let (issuer, subject) = (OWN_ISSUER.to_owned(), format!("bot {person}"));
        let make = AccountAction::MakeAccount { person, issuer, subject, attributes };
        Ok(v1::CreateBotResponse { person: cx.change_person(request, &make).await? })
    }
}

impl Serve for v1::SetBotOwnerRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("bot", &self.bot)?);
        cx.only_operators()?;
        let owner = fields::person("owner", &self.owner)?;
        let changes = Attributes::default().with(Attribute::Owner, owner.as_bytes());
        let change = AccountAction::ChangeAccount { person, revision: 0, changes };
        let bot = cx.change_person(request, &change).await?;
        // The transfer revokes the bot's secrets up to the end of this second, and the new owner needs a new one.
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        Ok(v1::SetBotOwnerResponse { bot })
    }
}

impl Serve for v1::SetPersonActiveRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        if person == cx.who.person {
            let text = "you cannot deactivate or reactivate your own account: ask another operator";
            return Err(invalid_argument("person", text));
        }
        let mut changes = Attributes::default();
        changes.set_flag(Attribute::Inactive, !self.active);
        let change = AccountAction::ChangeAccount { person, revision: 0, changes };
        Ok(v1::SetPersonActiveResponse { person: cx.change_person(request, &change).await? })
    }
}

/// Converts a zone to its stored form, which is `None` for inside.
fn zone(number: i32) -> Result<Option<i64>, Fault> {
    match Zone::from_number(number.into()) {
        Some(Zone::Inside) => Ok(None),
        Some(zone) => Ok(Some(zone as i64)),
        None if number == 0 => Ok(None),
        None => Err(invalid_argument("zone", "`zone` must be ZONE_INSIDE, ZONE_DMZ or ZONE_OUTSIDE")),
    }
}

impl Serve for v1::SetPersonZoneRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, person) = (fields::request(&self.request_id)?, fields::person("person", &self.person)?);
        cx.only_operators()?;
        let mut changes = Attributes::default();
        changes.set_number(Attribute::Zone, zone(self.zone)?);
        let change = AccountAction::ChangeAccount { person, revision: 0, changes };
        let before = policy::rules_of(cx, person).await;
        let shown = cx.change_person(request, &change).await?;
        let after = policy::rules_of(cx, person).await;
        let without = |rules: &[String], others: &[String]| -> Vec<String> {
            rules.iter().filter(|rule| !others.contains(rule)).cloned().collect()
        };
        let (ended_rules, new_rules) = (without(&before, &after), without(&after, &before));
        Ok(v1::SetPersonZoneResponse { person: shown, ended_rules, new_rules })
    }
}

impl Serve for v1::AskActRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let change = match self.what.and_then(|what| what.deed) {
            Some(v1::deed::Deed::SetOperator(wanted)) => {
                let person = fields::person("what.set_operator.person", &wanted.person)?;
                ApprovalAction::SetOperator { person, operator: wanted.operator }
            }
            Some(v1::deed::Deed::PutUpBook(wanted)) => ApprovalAction::ActivatePolicy { version: wanted.version },
            Some(v1::deed::Deed::SetOfficer(wanted)) => {
                let person = fields::person("what.set_officer.person", &wanted.person)?;
                ApprovalAction::SetOfficer { person, officer: wanted.officer }
            }
            Some(v1::deed::Deed::BelieveTime(wanted)) => {
                ApprovalAction::TrustClocks { time_us: time_us("what.believe_time.time", wanted.time)? }
            }
            // Other kinds of approval request are created by their own methods.
            _ => {
                return Err(invalid_argument("what", "`what` is missing or cannot be requested with this method"));
            }
        };
        Ok(v1::AskActResponse {
            act: commit_with_approval(cx, request, &AccountAction::RequestApproval(change)).await?,
        })
    }
}

impl Serve for v1::ConfirmActRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, number) = (fields::request(&self.request_id)?, fields::number("id", &self.id)?);
        Ok(v1::ConfirmActResponse { act: commit_with_approval(cx, request, &AccountAction::Approve(number)).await? })
    }
}

impl Serve for v1::RefuseActRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, number) = (fields::request(&self.request_id)?, fields::number("id", &self.id)?);
        Ok(v1::RefuseActResponse { act: commit_with_approval(cx, request, &AccountAction::Reject(number)).await? })
    }
}

/// Commits an action that may need a second user's approval. Returns the approval request, if there is one.
pub(super) async fn commit_with_approval(
    cx: &Cx<'_>,
    request: RequestId,
    action: &AccountAction,
) -> Result<Option<v1::Act>, Fault> {
    let done = cx.change(request, action).await?;
    approval_from_result(cx, &done).await
}

/// Returns the approval request that a command concerned, preferably from the command's result: if the request changed
/// the caller's role, their old session can no longer query it.
pub(super) async fn approval_from_result(cx: &Cx<'_>, done: &wire::MetaChanged) -> Result<Option<v1::Act>, Fault> {
    match done.act {
        0 => Ok(None),
        // Nodes of earlier releases return only the approval request's number.
        act if done.act_row.is_empty() => read_approval(cx, act).await,
        act => views::approval_request(act, &done.act_row).map(Some),
    }
}

pub(super) async fn read_approval(cx: &Cx<'_>, act: u64) -> Result<Option<v1::Act>, Fault> {
    // The list is sorted newest first, so the wanted request is the first item of the page that starts below its number
    // + 1.
    let wanted = v1::ListActsRequest { only_open: false, page_size: 1, page_token: (act + 1).to_string() };
    Ok(cx.read(Target::Meta, &wanted).await?.acts.into_iter().find(|found| found.id == act.to_string()))
}
