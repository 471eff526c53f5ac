//! Authentication: verifies a token, and resolves the user who holds it. Tokens and their claims are never logged.

mod claims;
mod discovery;
mod fetch;
mod generations;
mod hooks;
mod key_set;
mod keys;
mod own_tokens;
mod person_cache;
mod roles;
mod signatures;
#[cfg(test)]
mod tests;
mod token;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::meta::compliance::policy::Zone;
use hansard_domain::meta::deferred::LOCKED_OUT;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, CredentialKind, OWN_ISSUER};
use hansard_domain::{PersonId, Refusal};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{ChangeMeta, ResolvePerson};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::config::RouterConfig;
use hansard_router_base::directory::{Directory, Target};
use hansard_router_base::limits::TOKEN_LEEWAY_S;
use hansard_router_base::metrics::{Metrics, ReasonLabel};
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::refusals::Refusals;
use hansard_router_base::refuse;
use hansard_router_base::upstream::Upstream;
use hansard_runtime::Clock;
use hansard_runtime::net::{TcpTransport, Transport};

pub use claims::{Checked, Claims, Leeway, TokenError, TokenRules};
pub use discovery::{Discovered, Issuer};
pub use fetch::FetchError;
pub use generations::Generations;
pub use key_set::KeySet;
pub use keys::KeysError;
pub use roles::OperatorRule;
pub use token::Unverified;

use crate::accounts::Holder;
use fetch::Fetch;
use keys::{Keys, Source};
use own_tokens::OwnTokens;
use person_cache::{CachedPerson, PersonCache};
use signatures::Signatures;

/// The age, in seconds, at which a stored operator claim from the provider is refreshed. This is half of its validity.
const CLAIM_REFRESH_S: i64 = 30 * 24 * 3_600;
/// The timeout for exchanging keys with the nodes, and the interval of the check for new links or keys.
const SHARE_KEYS_TIMEOUT: Duration = Duration::from_secs(3);
const SHARE_POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The maximum interval between a router's checks of a stored operator claim, in seconds.
const CLAIM_CHECK_INTERVAL_S: i64 = 24 * 3_600;
/// A placeholder id for an operator whose real id cannot be looked up. No user has this id.
const UNKNOWN_OPERATOR: PersonId = PersonId::from_bytes([0xff; 16]);

/// Checks the key file, or the CA file used to fetch keys, without any network request.
///
/// # Errors
/// Fails if a router would not start with these files.
pub fn check_keys(config: &RouterConfig) -> Result<(), KeysError> {
    match source(config, Arc::new(TcpTransport))? {
        Source::File(path) => keys::read_file(&path).map(drop),
        _ => Ok(()),
    }
}

fn source(config: &RouterConfig, transport: Arc<dyn Transport>) -> Result<Source, KeysError> {
    let jwks = config.jwks.as_str();
    if jwks.is_empty() {
        return Ok(match config.sign_in.oidc_client_id {
            Some(_) => Source::Issuer(Issuer::new(&config.issuer, config.jwks_ca.clone(), transport)),
            None => Source::Nowhere,
        });
    }
    Ok(match jwks.starts_with("http://") || jwks.starts_with("https://") {
        true => Source::Url(Fetch::new(jwks, config.jwks_ca.as_deref(), transport)?),
        false => Source::File(PathBuf::from(jwks)),
    })
}

/// A presented token after the first check, before its holder is resolved.
pub enum Presented {
    /// A valid token signed by the company's identity provider.
    Signed(Box<Checked>),
    /// A token in the cluster's own format, which has not been looked up yet.
    Own(own_tokens::Token),
}

/// Checks tokens and resolves their holders.
pub struct Auth {
    keys: Keys,
    rules: TokenRules,
    /// The issuer's name, shared by all principals.
    issuer: Arc<str>,
    people: PersonCache,
    own: OwnTokens,
    directory: Arc<Directory>,
    clock: Arc<dyn Clock>,
    metrics: Arc<Metrics>,
    refusals: Arc<Refusals>,
    /// This router's zone. External users may sign in only at routers in the DMZ.
    zone: Zone,
}

impl Auth {
    /// Loads the keys. An unreachable URL is retried later.
    ///
    /// # Errors
    /// Fails if the key file is unusable, or if the URL or its CA file is invalid.
    pub async fn new(
        config: &RouterConfig,
        directory: Arc<Directory>,
        transport: Arc<dyn Transport>,
        clock: Arc<dyn Clock>,
        metrics: Arc<Metrics>,
        refusals: Arc<Refusals>,
    ) -> Result<Self, KeysError> {
        let issuer = Issuer::new(&config.issuer, config.jwks_ca.clone(), transport.clone());
        let source = source(config, transport)?;
        let remote = !matches!(source, Source::File(_));
        let keys =
            Keys::new(source, issuer, Signatures::new(config.capacity.cached_tokens), metrics.clone(), clock.clone());
        match keys.start().await {
            Err(error) if remote => {
                tracing::warn!(%error, "failed to fetch the identity provider's keys; requesting cached keys from the nodes");
            }
            started => started?,
        }
        let rules = TokenRules {
            issuer: config.issuer.clone(),
            audience: config.audience.clone(),
            person_claim: config.person_claim.clone(),
            operators: OperatorRule { claim: config.operator_claim.clone(), values: config.operator_values.clone() },
            leeway: Leeway::OF_CALLS,
        };
        let (people, own) =
            (PersonCache::new(config.capacity.cached_people), OwnTokens::new(config.capacity.cached_tokens));
        let issuer = if config.issuer.is_empty() { OWN_ISSUER } else { &config.issuer }.into();
        Ok(Self { keys, rules, issuer, people, own, directory, clock, metrics, refusals, zone: config.zone() })
    }

    /// The issuer of the company's tokens; the cluster itself if none is configured.
    pub fn issuer(&self) -> &str {
        &self.issuer
    }

    /// Reloads the keys and shares them with the nodes. Never returns.
    pub async fn keep_keys_fresh(&self, upstream: &Upstream) {
        tokio::join!(self.keys.reload_periodically(), self.share_keys(upstream));
    }

    /// Sends the provider's keys to the nodes after each new link and each reload, and adopts newer keys from them.
    async fn share_keys(&self, upstream: &Upstream) {
        let mut shared = None;
        while let Some(provider_keys) = self.keys.to_shared() {
            let now = (upstream.links(), provider_keys.told_us);
            if !now.0.is_empty() && shared.as_ref() != Some(&now) {
                let responses = upstream.call_all(None, Call::ShareKeys(provider_keys), SHARE_KEYS_TIMEOUT).await;
                let responded = !responses.is_empty();
                self.keys.adopt_shared(responses.into_iter().filter_map(|response| match response {
                    Outcome::ProviderKeys(provider_keys) => Some(provider_keys),
                    _ => None,
                }));
                if responded {
                    shared = Some(now);
                } else {
                    // Retry, since the nodes are a newly started router's only source of keys while the provider is
                    // unreachable.
                    tokio::time::sleep(SHARE_KEYS_TIMEOUT).await;
                }
            }
            tokio::time::sleep(SHARE_POLL_INTERVAL).await;
        }
    }

    /// The readiness check for the identity provider's keys.
    ///
    /// # Errors
    /// Returns a description of what the router is waiting for.
    pub fn check_settled(&self) -> Result<(), String> {
        let message = "no identity provider keys yet; requesting cached keys from the nodes";
        if let Some(age_s) = self.keys.age_s() {
            self.metrics.keys_age.set(age_s);
        }
        if self.keys.are_settled() { Ok(()) } else { Err(message.to_owned()) }
    }

    /// Checks a token that came from `host`. May take as long as a reload of the keys.
    ///
    /// # Errors
    /// Returns `UNAUTHENTICATED` with the reason, or `UNAVAILABLE` if no client can be admitted at present.
    pub async fn check(&self, token: &str, host: &str) -> Result<Presented, Status> {
        self.directory.check_fresh()?;
        let presented = match self.own.present(token, host).await {
            Some(own) => own.map(Presented::Own),
            None => self.verify(token, host).await.map(|claims| Presented::Signed(Box::new(claims))),
        };
        presented.map_err(|error| self.rejected(error))
    }

    /// Resolves the holder of a checked token.
    ///
    /// # Errors
    /// See [`Auth::check`]. Also fails with `PERSON_INACTIVE`.
    pub async fn identify(&self, presented: Presented, upstream: &Upstream) -> Result<Principal, Status> {
        let checked = match presented {
            Presented::Own(token) => return self.identify_own(token, upstream).await,
            Presented::Signed(checked) => checked,
        };
        // In an isolated office, a token issued after the sign-in deadline counts as a new sign-in, and is refused.
        let issued_us = checked.issued_s.saturating_mul(1_000_000);
        if self.directory.isolation().is_some_and(|isolation| issued_us > isolation.sign_in_until_us) {
            return Err(status::sign_in_period_over());
        }
        let known = self.resolve(&checked, upstream).await?;
        let operator = (checked.operator && !known.denied) || known.operator;
        let principal = Principal {
            person: known.person,
            epoch: known.epoch.max(self.directory.person_revoked(known.person).1),
            operator,
            issuer: self.issuer.clone(),
            token_id: checked.token_id,
            issued_s: checked.issued_s,
            expires_s: checked.expires_s,
            // Some providers grant any scope that a client requests, so `trunk` is honoured only for operators.
            scopes: Scopes { trunk: checked.trunk && operator, ..Scopes::ALL },
            notice: known.notice,
            program: true,
            owner: None,
        };
        self.check_revoked(&principal, known.not_before_s).map_err(|error| self.rejected(error))?;
        self.metrics.admitted.inc();
        Ok(principal)
    }

    /// Resolves the holder of a token that the cluster itself issued.
    async fn identify_own(&self, token: own_tokens::Token, upstream: &Upstream) -> Result<Principal, Status> {
        let now_s = self.clock.now_us().div_euclid(1_000_000);
        let newest = |person| self.directory.person_revoked(person).1;
        if self.directory.token_revoked(&token.id().to_string()) {
            return Err(self.rejected(TokenError::Revoked));
        }
        let held = self.own.find(&token, now_s, newest, upstream).await?;
        let held = held.ok_or_else(|| self.rejected(TokenError::Unknown))?;
        let expires_s = token.check(&held, now_s).map_err(|error| self.rejected(error))?;
        let holder = held.holder.as_ref().ok_or_else(|| self.rejected(TokenError::Malformed))?;
        let (account, has_role) = (&holder.account.attributes, |of: &Attributes| of.has(Attribute::Operator));
        let denied = account.number(Attribute::Claimed).is_some_and(|claimed_s| claimed_s < 0);
        let scopes = Scopes::parse(held.credential.attributes.text(Attribute::Scopes));
        let principal = Principal {
            person: holder.person,
            epoch: holder.epoch.max(newest(holder.person)),
            operator: scopes.operate && (has_role(account) || (has_role(&held.credential.attributes) && !denied)),
            // Subjects that this user names in requests belong to the company's issuer.
            issuer: self.issuer.clone(),
            token_id: Some(held.id.to_string().into()),
            // The same clock dates credentials and revocations, so the leeway for clock skew is cancelled out.
            issued_s: held.credential.created_us.div_euclid(1_000_000) + TOKEN_LEEWAY_S,
            expires_s,
            scopes,
            notice: holder.notice,
            program: held.credential.kind != CredentialKind::Browser,
            owner: account.id(Attribute::Owner),
        };
        self.check_account(holder)?;
        self.check_revoked(&principal, 0).map_err(|error| self.rejected(error))?;
        self.metrics.admitted.inc();
        Ok(principal)
    }

    /// Admits an operator to inspect the cluster while revocations are stale and everyone else is refused.
    ///
    /// The token must be valid and not known to be revoked. The principal gets no more rights than an ordinary user.
    ///
    /// # Errors
    /// See [`Auth::check`].
    pub async fn admit_stale_operator(&self, token: &str, host: &str) -> Result<Principal, Status> {
        if self.own.present(token, host).await.is_some() {
            // Only the cluster can resolve its own tokens, so they need a fresh directory.
            self.directory.check_fresh()?;
        }
        let checked = self.verify(token, host).await.map_err(|error| self.rejected(error))?;
        let known = self.people.get(&checked.subject);
        let denied = known.as_ref().is_some_and(|known| known.denied);
        if (!checked.operator || denied) && !known.as_ref().is_some_and(|known| known.operator) {
            self.directory.check_fresh()?;
        }
        let (epoch, not_before_s) = known.as_ref().map_or((0, 0), |known| (known.epoch, known.not_before_s));
        let principal = Principal {
            person: known.map_or(UNKNOWN_OPERATOR, |known| known.person),
            epoch,
            operator: false,
            issuer: checked.issuer,
            token_id: checked.token_id,
            issued_s: checked.issued_s,
            expires_s: checked.expires_s,
            scopes: Scopes::ALL,
            notice: known.map_or(0, |known| known.notice),
            program: true,
            owner: None,
        };
        self.check_revoked(&principal, not_before_s).map_err(|error| self.rejected(error))?;
        Ok(principal)
    }

    /// Refuses a principal whose token has been revoked, by its id or through its user. `not_before_s` is the
    /// revocation cutoff that `meta` reported at login.
    pub fn check_revoked(&self, principal: &Principal, not_before_s: i64) -> Result<(), TokenError> {
        let (of_person_s, epoch) = self.directory.person_revoked(principal.person);
        // The issuer's clock may be ahead, so a token from before the revocation may be dated slightly after it.
        let valid_from_s = match of_person_s.max(not_before_s) {
            0 => 0,
            not_before_s => not_before_s.saturating_add(TOKEN_LEEWAY_S),
        };
        let now_s = self.clock.now_us().div_euclid(1_000_000);
        if valid_from_s > principal.issued_s && valid_from_s > now_s {
            return Err(TokenError::RevokedUntil { valid_from_s, now_s });
        }
        let by_id = principal.token_id.as_deref().is_some_and(|id| self.directory.token_revoked(id));
        let by_person = valid_from_s > principal.issued_s || epoch > principal.epoch || epoch == LOCKED_OUT;
        if by_id || by_person { Err(TokenError::Revoked) } else { Ok(()) }
    }

    /// Verifies a token's signature and returns its claims, without checking its purpose. `host` is the client's host.
    ///
    /// # Errors
    /// Fails if the token is malformed, or is not signed by a trusted key.
    pub(crate) async fn verify_signature(&self, token: &str, host: &str) -> Result<Claims, TokenError> {
        self.keys.verify(&Unverified::parse(token)?, host).await
    }

    /// Like [`Self::verify_signature`], for a token that may be opaque or from another issuer. Such a token yields
    /// `None`, and triggers no reload of keys.
    pub(crate) async fn verify_if_issued_by(&self, issuer: &str, token: &str) -> Option<Claims> {
        let unverified = Unverified::parse(token).ok()?;
        if unverified.claims().ok()?.text("iss") != Some(issuer) {
            return None;
        }
        self.keys.verify(&unverified, "").await.ok()
    }

    /// Checks a token's signature and claims.
    async fn verify(&self, token: &str, host: &str) -> Result<Checked, TokenError> {
        let unverified = Unverified::parse(token)?;
        let claims = self.keys.verify(&unverified, host).await?;
        claims.check_purpose(&unverified.kind)?;
        claims.check(&self.rules, self.clock.now_us())
    }

    async fn resolve(&self, checked: &Checked, upstream: &Upstream) -> Result<CachedPerson, Status> {
        let newest = |person| self.directory.person_revoked(person).1;
        let known = self.people.get(&checked.subject);
        // Skip the cache if the user's tokens were revoked since: the user may have left, or have another role.
        if let Some(known) = known.filter(|known| known.epoch >= newest(known.person)) {
            let now_s = self.clock.now_us().div_euclid(1_000_000);
            if !checked.operator || known.operator || known.denied || known.fetched_s > now_s - CLAIM_CHECK_INTERVAL_S {
                return Ok(known);
            }
        }
        let mut known = self.fetch_person(checked, false, upstream).await?;
        if known.epoch < newest(known.person) {
            known = self.fetch_person(checked, true, upstream).await?;
        }
        self.people.put(&checked.subject, known);
        Ok(known)
    }

    async fn fetch_person(
        &self,
        checked: &Checked,
        confirmed: bool,
        upstream: &Upstream,
    ) -> Result<CachedPerson, Status> {
        let call =
            Call::ResolvePerson(ResolvePerson { confirmed, site: upstream.site().to_owned(), ..checked.to_lookup() });
        let Outcome::Person(view) = upstream.call(None, Target::Meta, call).await? else {
            return Err(refuse::unexpected_response().into_status());
        };
        let holder = Holder::read(&view)?;
        self.check_account(&holder)?;
        let known = &holder.account.attributes;
        let (operator, claimed_s) = (known.has(Attribute::Operator), known.number(Attribute::Claimed).unwrap_or(0));
        let denied = claimed_s < 0;
        if checked.operator && !operator && !denied {
            self.record_operator_claim(&holder, claimed_s, upstream).await;
        }
        let Holder { person, epoch, notice, .. } = holder;
        let fetched_s = self.clock.now_us().div_euclid(1_000_000);
        Ok(CachedPerson { person, epoch, not_before_s: view.not_before_s, operator, denied, notice, fetched_s })
    }

    /// Records, at most once a month, that the identity provider makes this user an operator. Locking the user out then
    /// needs the approval of a second operator.
    async fn record_operator_claim(&self, holder: &Holder, noted_s: i64, upstream: &Upstream) {
        let now_s = self.clock.now_us().div_euclid(1_000_000);
        if noted_s > now_s - CLAIM_REFRESH_S {
            return;
        }
        let mut changes = Attributes::default();
        changes.set_number(Attribute::Claimed, Some(now_s));
        let note = AccountAction::ChangeAccount { person: holder.person, revision: 0, changes };
        let mut request = [0; 16];
        request[..8].copy_from_slice(&now_s.to_be_bytes());
        request[8..].copy_from_slice(b"operator");
        let call = Call::ChangeMeta(ChangeMeta {
            request_id: request.to_vec().into(),
            kind: note.kind().number().into(),
            content: note.content(),
        });
        let who = Principal { operator: true, ..holder.principal() };
        // A cluster that cannot record the claim yet still admits the user.
        if let Err(status) = upstream.call(Some(&who), Target::Meta, call).await {
            tracing::debug!(
                message = status.message,
                "failed to record an operator role granted by the identity provider"
            );
        }
    }

    /// Refuses a user who is deactivated, or who may not use this router, and records the refusal.
    pub(crate) fn check_account(&self, holder: &Holder) -> Result<(), Status> {
        let checked =
            holder.check_active().and_then(|()| match holder.zone() == Zone::Outside && self.zone != Zone::Dmz {
                true => Err(status::from_refusal(Refusal::WrongZone)),
                false => Ok(()),
            });
        checked.inspect_err(|refused| self.refusals.add(&holder.principal(), refused))
    }

    fn rejected(&self, error: TokenError) -> Status {
        self.metrics.rejected.get_or_create(&ReasonLabel { reason: error.label().to_owned() }).inc();
        error.into_status()
    }
}
