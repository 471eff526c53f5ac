//! Reads and changes users' accounts and credentials, which the cluster's `meta` group stores.
//!
//! A browser session is a [`Secret`] in a cookie, of which the cluster stores only the hash. The web page never sees
//! the secret. It gets a derived token, which is valid for an hour and needs no write to issue. Ending a credential
//! closes its open sessions within a second.
//!
//! Passwords and passkeys are opaque to this module. Every change has a request id, which a retry must repeat.

pub(crate) mod factors;
mod invitations;
mod secret;

use bytes::Bytes;
use data_encoding::BASE64URL_NOPAD;
use std::time::Duration;

use hansard_domain::limits::DERIVED_TOKEN_LIFE_S;
use hansard_domain::meta::compliance::policy::Zone;
use hansard_domain::meta::deferred::{LOCKED_OUT, Logout};
use hansard_domain::meta::identity::{
    Account, AccountAction, Attribute, Attributes, Credential, CredentialKind, passkey_id, password_id,
};
use hansard_domain::{CredentialId, Kind, PersonId, Refusal, RequestId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::Target;
use hansard_router_base::limits::CALL_TIMEOUT;
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::refuse::unexpected_response;
use hansard_router_base::upstream::Upstream;
use hansard_runtime::{Clock, Entropy};

pub use invitations::have_same_domain;
pub use secret::{PageToken, Secret, sha256};

/// The maximum stored length of a session's or passkey's external id, in bytes. Identity providers stay below 50, and
/// authenticators below 100.
const MAX_NAME_BYTES: usize = 256;

/// The name from which the identity provider's id in the audit log is derived.
const PROVIDER: &str = "identity provider";

/// Calls to `meta` about accounts and credentials.
#[derive(Clone, Copy)]
pub struct Accounts<'a> {
    upstream: &'a Upstream,
    clock: &'a dyn Clock,
    entropy: &'a dyn Entropy,
}

/// A user and their account, as stored in `meta`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    pub person: PersonId,
    pub epoch: u64,
    /// The user's account, which is empty if they have none.
    pub account: Account,
    /// The newest notice version that the user has accepted, or for a bot, that its owner has accepted.
    pub notice: u64,
}

/// A credential with its holder. For an invitation, the holder is the inviting user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeldCredential {
    pub id: CredentialId,
    pub credential: Credential,
    /// The holder; `None` for an invitation that was created on a node's machine.
    pub(crate) holder: Option<Holder>,
}

impl Holder {
    pub fn read(view: &wire::PersonView) -> Result<Self, Status> {
        let damaged = || unexpected_response().into_status();
        let account = match view.account.is_empty() {
            true => Account::default(),
            false => Account::decode(&view.account).map_err(|_| damaged())?,
        };
        let person = PersonId::from_slice(&view.person).map_err(|_| damaged())?;
        Ok(Self { person, epoch: view.epoch, account, notice: view.notice })
    }

    /// Returns the user's display name, or their user name if they have none.
    pub fn name(&self) -> &str {
        match self.account.attributes.text(Attribute::Name) {
            "" => self.account.attributes.text(Attribute::UserName),
            name => name,
        }
    }

    /// Refuses a deactivated account with `PERSON_INACTIVE`.
    pub(crate) fn check_active(&self) -> Result<(), Status> {
        match self.account.attributes.has(Attribute::Inactive) {
            true => Err(status::from_refusal(Refusal::PersonInactive)),
            false => Ok(()),
        }
    }

    pub fn zone(&self) -> Zone {
        self.account.attributes.number(Attribute::Zone).and_then(Zone::from_number).unwrap_or_default()
    }

    /// Returns a principal for calls about the user's own account during sign-in.
    pub fn principal(&self) -> Principal {
        Principal {
            person: self.person,
            epoch: self.epoch,
            operator: false,
            issuer: "".into(),
            token_id: None,
            issued_s: 0,
            expires_s: 0,
            scopes: Scopes::ALL,
            notice: self.notice,
            program: false,
            owner: self.account.attributes.id(Attribute::Owner),
        }
    }
}

impl<'a> Accounts<'a> {
    pub fn new(upstream: &'a Upstream, clock: &'a dyn Clock, entropy: &'a dyn Entropy) -> Self {
        Self { upstream, clock, entropy }
    }

    /// Resolves an issuer's subject to a user, and allocates an id if the subject is new.
    pub async fn person(&self, issuer: &str, subject: &str) -> Result<Holder, Status> {
        self.resolve(wire::ResolvePerson {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            ..Default::default()
        })
        .await
    }

    /// Like [`Self::person`], for a request that may also have a former subject or a verified address.
    pub(crate) async fn resolve(&self, wanted: wire::ResolvePerson) -> Result<Holder, Status> {
        let call = Call::ResolvePerson(wire::ResolvePerson { site: self.upstream.site().to_owned(), ..wanted });
        match self.upstream.call(None, Target::Meta, call).await? {
            Outcome::Person(view) => Holder::read(&view),
            _ => Err(unexpected_response().into_status()),
        }
    }

    /// Like [`Self::person`], but never allocates an id.
    pub async fn known(&self, issuer: &str, subject: &str) -> Result<Option<Holder>, Status> {
        let call = Call::ResolvePerson(wire::ResolvePerson {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            only_known: true,
            ..wire::ResolvePerson::default()
        });
        match self.upstream.call(None, Target::Meta, call).await {
            Ok(Outcome::Person(view)) => Holder::read(&view).map(Some),
            Ok(_) => Err(unexpected_response().into_status()),
            Err(refused) if status::has_reason(&refused, Refusal::PersonUnknown.reason()) => Ok(None),
            Err(refused) => Err(refused),
        }
    }

    /// Finds the user with this user name, ignoring case.
    pub async fn by_user_name(&self, name: &str) -> Result<Option<Holder>, Status> {
        self.find(wire::FindAccounts { user_name: name.to_owned(), ..wire::FindAccounts::default() }).await
    }

    async fn find(&self, wanted: wire::FindAccounts) -> Result<Option<Holder>, Status> {
        self.look_up(wanted).await?.as_ref().map(Holder::read).transpose()
    }

    /// Finds the first matching account, in its wire form.
    pub(crate) async fn look_up(&self, wanted: wire::FindAccounts) -> Result<Option<wire::PersonView>, Status> {
        if wanted.user_name.is_empty() && wanted.external_id.is_empty() {
            return Ok(None);
        }
        match self.upstream.call(None, Target::Meta, Call::FindAccounts(wanted)).await? {
            Outcome::People(page) => Ok(page.people.into_iter().next()),
            _ => Err(unexpected_response().into_status()),
        }
    }

    /// Creates a browser session that lasts `life_s` seconds, at most 400 days.
    ///
    /// `label` names the browser in the user's list of sessions. `operator` says that the identity provider grants that
    /// role, for the session's lifetime. `provider_session` is the provider's session id, or empty.
    pub(crate) async fn begin_session(
        &self,
        holder: &Holder,
        request: RequestId,
        label: &str,
        life_s: i64,
        (operator, provider_session): (bool, &str),
    ) -> Result<(Secret, i64), Status> {
        holder.check_active()?;
        let secret = Secret::generate(self.entropy);
        let expires_s = self.now_s() + life_s;
        let mut attributes = Attributes::default()
            .with(Attribute::Label, truncate(label, 128))
            .with(Attribute::SecretHash, secret.hash())
            .with(Attribute::PageKey, secret.page_key());
        if !provider_session.is_empty() && provider_session.len() <= MAX_NAME_BYTES {
            attributes.set(Attribute::ExternalId, provider_session);
        }
        attributes.set_number(Attribute::ExpiresS, Some(expires_s));
        attributes.set_flag(Attribute::Operator, operator);
        let (id, person) = (secret.id(), holder.person);
        let kind = CredentialKind::Browser;
        let make = AccountAction::MakeCredential { id, kind, person, attributes, data: "".into() };
        self.change(Some(&self.principal(holder)?), request, &make).await?;
        Ok((secret, expires_s))
    }

    /// Returns this secret's credential, if it exists and has not expired.
    pub async fn by_secret(&self, secret: &Secret) -> Result<Option<HeldCredential>, Status> {
        let found = self.credential(secret.id()).await?;
        let good = |held: &HeldCredential| held.credential.attributes.get(Attribute::SecretHash) == secret.hash();
        Ok(found.filter(|held| good(held) && held.credential.expires_s() > self.now_s()))
    }

    /// The holder of the browser session that has this session id at the identity provider.
    pub(crate) async fn by_session(&self, provider_session: &str) -> Result<Option<Holder>, Status> {
        if provider_session.is_empty() {
            return Ok(None);
        }
        let wanted = wire::ReadCredentials { session: provider_session.to_owned(), ..wire::ReadCredentials::default() };
        Ok(read_credential(self.upstream, wanted).await?.and_then(|held| held.holder))
    }

    /// Returns all of a user's credentials of one kind.
    pub async fn credentials(
        &self,
        holder: &Holder,
        kind: CredentialKind,
    ) -> Result<Vec<(CredentialId, Credential)>, Status> {
        let wanted = wire::ReadCredentials { person: bytes(holder.person), ..wire::ReadCredentials::default() };
        let call = Call::ReadCredentials(wanted);
        let Outcome::Credentials(page) = self.upstream.call(Some(&self.principal(holder)?), Target::Meta, call).await?
        else {
            return Err(unexpected_response().into_status());
        };
        let read = |view: &wire::CredentialView| {
            let row = Credential::decode(&view.row).ok()?;
            Some((CredentialId::from_slice(&view.id).ok()?, row))
        };
        let all = page.credentials.iter().map(|view| read(view).ok_or_else(|| unexpected_response().into_status()));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        Ok(all.into_iter().filter(|(_, row)| row.kind == kind).collect())
    }

    /// Returns the token that a web page uses instead of the session's secret, and its expiry. It expires in an hour,
    /// or with the session if that is sooner.
    pub fn page_token(&self, secret: &Secret, session: &Credential) -> (String, i64) {
        let expires_s = session.expires_s().min(self.now_s() + DERIVED_TOKEN_LIFE_S);
        (secret.page_token(expires_s), expires_s)
    }

    /// Revokes one of the user's credentials.
    pub async fn end(&self, holder: &Holder, request: RequestId, id: CredentialId) -> Result<(), Status> {
        self.change(Some(&self.principal(holder)?), request, &AccountAction::EndCredential(id)).await.map(drop)
    }

    /// Revokes all of the user's existing sessions and tokens. Passwords and passkeys stay valid.
    pub(crate) async fn end_all(&self, holder: &Holder, request: RequestId) -> Result<(), Status> {
        let command = wire::operate::Command::RevokePerson(bytes(holder.person));
        let call = Call::Operate(wire::Operate { request_id: bytes(request), command: Some(command) });
        // Revoking is an operator's command, but users may apply it to themselves.
        let who = Principal { operator: true, ..self.principal(holder)? };
        self.upstream.call(Some(&who), Target::Meta, call).await.map(drop)
    }

    /// Records an identity provider's logout. `life_s` is the lifetime of a browser session.
    pub(crate) async fn record_logout(&self, request: RequestId, logout: Logout, life_s: i64) -> Result<(), Status> {
        let token = wire::RevokeTokenId { token_id: logout.to_string(), expires_s: self.now_s() + life_s };
        let command = Some(wire::operate::Command::RevokeToken(token));
        let call = Call::Operate(wire::Operate { request_id: bytes(request), command });
        // A logout need not name a known user, so the provider itself is the actor.
        let provider =
            Holder { person: PersonId::of_worker(PROVIDER), epoch: 0, account: Account::default(), notice: 0 };
        let who = Principal { operator: true, ..provider.principal() };
        self.upstream.call(Some(&who), Target::Meta, call).await.map(drop)
    }

    /// Returns the user's password hash, as it was passed to [`Accounts::set_password`].
    pub async fn password(&self, person: PersonId) -> Result<Option<String>, Status> {
        let found = self.credential(password_id(person)).await?;
        Ok(found.and_then(|held| String::from_utf8(held.credential.data.to_vec()).ok()))
    }

    /// Counts a password attempt across all routers, before it is verified. Returns how long to wait if there were too
    /// many.
    ///
    /// `right` says that the password proved correct, so the attempt does not count. `max_attempts` is the limit for
    /// passwords checked by the company's directory, which locks accounts beyond it. It is 0 for local passwords.
    pub(crate) async fn count_guess(
        &self,
        account: &str,
        address: &str,
        right: bool,
        max_attempts: u32,
    ) -> Result<Option<Duration>, Status> {
        let (account, address) = (truncate(account, 256).to_owned(), address.to_owned());
        let attempt = wire::CountGuess { account, address, right, most: max_attempts };
        match self.upstream.call(None, Target::Meta, Call::CountGuess(attempt.clone())).await? {
            Outcome::Guess(response) => {
                if response.wait_ms == 0 {
                    // The copies are sent in any case, so distant nodes need not delay the sign-in.
                    let copies = self.upstream.call_all(None, Call::CopyGuess(attempt), CALL_TIMEOUT);
                    let _ = tokio::time::timeout(Duration::from_millis(20), copies).await;
                }

                Ok((response.wait_ms > 0).then(|| Duration::from_millis(response.wait_ms.into())))
            }
            _ => Err(unexpected_response().into_status()),
        }
    }

    pub(crate) async fn set_password(&self, holder: &Holder, request: RequestId, hash: &str) -> Result<(), Status> {
        let (id, kind) = (password_id(holder.person), CredentialKind::Password);
        self.store_credential(holder, request, (id, kind), Attributes::default(), hash.as_bytes()).await
    }

    /// Finds a passkey by its authenticator's credential id. Its data is the state that was passed to
    /// [`Accounts::add_passkey`].
    pub(crate) async fn passkey(&self, raw_id: &[u8]) -> Result<Option<HeldCredential>, Status> {
        self.credential(passkey_id(raw_id)).await
    }

    /// Adds a passkey for the user, or replaces the stored state of an existing passkey.
    pub(crate) async fn add_passkey(
        &self,
        holder: &Holder,
        request: RequestId,
        raw_id: &[u8],
        label: &str,
        state: &[u8],
    ) -> Result<(), Status> {
        let mut attributes = Attributes::default().with(Attribute::Label, truncate(label, 128));
        // The id is stored so that registration can list the passkeys that an authenticator may already have.
        let name = BASE64URL_NOPAD.encode(raw_id);
        if name.len() <= MAX_NAME_BYTES {
            attributes.set(Attribute::ExternalId, name);
        }
        self.store_credential(holder, request, (passkey_id(raw_id), CredentialKind::Passkey), attributes, state).await
    }

    async fn store_credential(
        &self,
        holder: &Holder,
        request: RequestId,
        (id, kind): (CredentialId, CredentialKind),
        attributes: Attributes,
        data: &[u8],
    ) -> Result<(), Status> {
        let (person, data) = (holder.person, data.to_vec().into());
        let make = AccountAction::MakeCredential { id, kind, person, attributes, data };
        self.change(Some(&self.principal(holder)?), request, &make).await.map(drop)
    }

    /// Commits an account command.
    pub async fn change(
        &self,
        who: Option<&Principal>,
        request: RequestId,
        action: &AccountAction,
    ) -> Result<wire::MetaChanged, Status> {
        self.change_meta(who, request, action.kind(), action.content()).await
    }

    /// Commits any command that users may send to `meta`, given by its kind and content.
    pub async fn change_meta(
        &self,
        who: Option<&Principal>,
        request: RequestId,
        kind: Kind,
        content: Bytes,
    ) -> Result<wire::MetaChanged, Status> {
        let call =
            Call::ChangeMeta(wire::ChangeMeta { request_id: bytes(request), kind: kind.number().into(), content });
        match self.upstream.call(who, Target::Meta, call).await? {
            Outcome::MetaChanged(done) => Ok(done),
            _ => Err(unexpected_response().into_status()),
        }
    }

    /// Returns the holder as a principal. It applies the revocations that the office made while isolated, which
    /// `meta`'s rows lack, and fails if the office has locked the user out.
    fn principal(&self, holder: &Holder) -> Result<Principal, Status> {
        match self.upstream.directory().office_epoch(holder.person) {
            LOCKED_OUT => Err(status::from_refusal(Refusal::PersonInactive)),
            epoch => Ok(Principal { epoch: epoch.max(holder.epoch), ..holder.principal() }),
        }
    }

    async fn credential(&self, id: CredentialId) -> Result<Option<HeldCredential>, Status> {
        credential(self.upstream, id, false).await
    }

    fn now_s(&self) -> i64 {
        self.clock.now_us().div_euclid(1_000_000)
    }
}

/// Returns the credential with this id, and its holder. With `confirmed`, a quorum of `meta` confirms the read.
/// Otherwise a replica may serve slightly stale state.
pub async fn credential(
    upstream: &Upstream,
    id: CredentialId,
    confirmed: bool,
) -> Result<Option<HeldCredential>, Status> {
    let wanted = wire::ReadCredentials { ids: vec![bytes(id)], confirmed, ..wire::ReadCredentials::default() };
    read_credential(upstream, wanted).await
}

async fn read_credential(upstream: &Upstream, wanted: wire::ReadCredentials) -> Result<Option<HeldCredential>, Status> {
    let mut found = None;
    // Query the office's shard first, since it drops a session only after `meta` has stored it.
    for target in upstream.directory().deferring_shard().into_iter().chain([Target::Meta]) {
        let Outcome::Credentials(page) = upstream.call(None, target, Call::ReadCredentials(wanted.clone())).await?
        else {
            return Err(unexpected_response().into_status());
        };
        found = page.credentials.into_iter().next();
        if found.is_some() {
            break;
        }
    }
    let Some(found) = found else { return Ok(None) };
    let id = CredentialId::from_slice(&found.id).map_err(|_| unexpected_response().into_status())?;
    if upstream.directory().office_has_revoked(&id.to_string()) {
        return Ok(None);
    }
    let credential = Credential::decode(&found.row).map_err(|_| unexpected_response().into_status())?;
    Ok(Some(HeldCredential { id, credential, holder: found.person.as_ref().map(Holder::read).transpose()? }))
}

/// Truncates a text to at most `bytes` bytes, at a character boundary.
pub fn truncate(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}
