//! Tokens that the cluster itself has issued: to users, to bots, and to the web pages of signed-in browsers.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hansard_domain::meta::identity::{Attribute, CredentialKind};
use hansard_domain::{CredentialId, PersonId};
use hansard_proto::rpc::Status;
use hansard_router_base::limits::{CALL_TIMEOUT, CREDENTIAL_TRUST_S, UNKNOWN_KEYS_PER_ADDRESS};
use hansard_router_base::upstream::Upstream;
use hansard_runtime::shares::{Share, Shares};
use tokio::time::Instant;

use super::TokenError;
use super::generations::Generations;
use crate::accounts::{HeldCredential, PageToken, Secret, credential};

/// A parsed cluster-issued token that has not been looked up yet.
pub struct Token {
    kind: TokenKind,
    /// Limits concurrent lookups per address, since anyone can invent a token, and each unknown token costs a call to a
    /// node.
    _permit: Option<Share>,
}

enum TokenKind {
    Secret(Secret),
    Page(PageToken),
}

/// A credential, and when it was fetched from a node, in Unix seconds.
type CachedCredential = (Arc<HeldCredential>, i64);

/// Checks the cluster's own tokens, with a cache of their credentials.
#[derive(Debug)]
pub(super) struct OwnTokens {
    known: Mutex<Generations<CredentialId, CachedCredential>>,
    /// Bounds the concurrent lookups of each client host.
    waiters: Shares<String>,
}

impl OwnTokens {
    pub(super) fn new(capacity: usize) -> Self {
        let known = Mutex::new(Generations::new(capacity));
        Self { known, waiters: Shares::new(UNKNOWN_KEYS_PER_ADDRESS) }
    }

    /// Parses a token, or returns `None` if it is not in the cluster's own format. An uncached token waits for a lookup
    /// slot of its `host` instead of failing, since many users may reconnect at once through one proxy.
    pub(super) async fn present(&self, text: &str, host: &str) -> Option<Result<Token, TokenError>> {
        let kind =
            Secret::parse(text).map(TokenKind::Secret).or_else(|| PageToken::parse(text).map(TokenKind::Page))?;
        let token = Token { kind, _permit: None };
        if self.lock().get(&token.id()).is_some() {
            return Some(Ok(token));
        }
        let permit = self.waiters.wait(host.to_owned(), Instant::now() + CALL_TIMEOUT).await;
        Some(permit.map(|permit| Token { _permit: Some(permit), ..token }).ok_or(TokenError::TooManyUnknown))
    }

    /// Looks up a token's credential. `newest` returns a user's highest epoch known to this router.
    pub(super) async fn find(
        &self,
        token: &Token,
        now_s: i64,
        newest: impl Fn(PersonId) -> u64,
        upstream: &Upstream,
    ) -> Result<Option<Arc<HeldCredential>>, Status> {
        let is_current =
            |held: &HeldCredential| held.holder.as_ref().is_none_or(|holder| holder.epoch >= newest(holder.person));
        let known = self.lock().get(&token.id()).filter(|(held, fetched_s)| {
            // A negative age means that the clock was set back; the entry then counts as stale.
            (0..CREDENTIAL_TRUST_S).contains(&(now_s - fetched_s)) && is_current(held)
        });
        if let Some((held, _)) = known {
            return Ok(Some(held));
        }
        let mut found = credential(upstream, token.id(), false).await?;
        if found.as_ref().is_some_and(|held| !is_current(held)) {
            found = credential(upstream, token.id(), true).await?;
        }
        let Some(held) = found.map(Arc::new) else { return Ok(None) };
        self.lock().put(token.id(), (held.clone(), now_s));
        Ok(Some(held))
    }

    fn lock(&self) -> MutexGuard<'_, Generations<CredentialId, CachedCredential>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Token {
    /// The id of the credential that the token claims to belong to.
    pub(super) fn id(&self) -> CredentialId {
        match &self.kind {
            TokenKind::Secret(secret) => secret.id(),
            TokenKind::Page(token) => token.id(),
        }
    }

    /// Verifies the token against its credential, and returns its expiry in Unix seconds.
    ///
    /// # Errors
    /// Fails if the token does not belong to this credential, or has expired.
    pub(super) fn check(&self, held: &HeldCredential, now_s: i64) -> Result<i64, TokenError> {
        let (credential, ends_s) = (&held.credential, held.credential.expires_s());
        let (good, expires_s) = match &self.kind {
            TokenKind::Secret(secret) => {
                let same = credential.attributes.get(Attribute::SecretHash) == secret.hash();
                (same && credential.kind == CredentialKind::Token, ends_s)
            }
            TokenKind::Page(token) => {
                let same = token.is_signed_by(credential.attributes.get(Attribute::PageKey));
                (same && credential.kind == CredentialKind::Browser, ends_s.min(token.expires_s()))
            }
        };
        match good {
            false => Err(TokenError::Unknown),
            true if expires_s <= now_s => Err(TokenError::Expired),
            true => Ok(expires_s),
        }
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::identity::{Attributes, Credential};
    use hansard_runtime::OsEntropy;

    use super::*;

    fn held(secret: &Secret, kind: CredentialKind) -> HeldCredential {
        let mut attributes = Attributes::default()
            .with(Attribute::SecretHash, secret.hash())
            .with(Attribute::PageKey, secret.page_key());
        attributes.set_number(Attribute::ExpiresS, Some(1_000));
        let person = PersonId::from_bytes([1; 16]);
        let credential = Credential { kind, person, created_us: 0, attributes, data: "".into() };
        HeldCredential { id: secret.id(), credential, holder: None }
    }

    async fn presented(text: &str) -> Token {
        let Some(Ok(token)) = OwnTokens::new(8).present(text, "here").await else {
            panic!("{text} should parse as a token")
        };
        token
    }

    #[tokio::test]
    async fn cluster_token_is_valid_only_for_its_credential_until_expiry() {
        let (secret, other) = (Secret::generate(&OsEntropy), Secret::generate(&OsEntropy));
        let (browser, script) = (held(&secret, CredentialKind::Browser), held(&secret, CredentialKind::Token));
        let token = presented(&secret.text()).await;
        assert_eq!((token.check(&script, 999), token.check(&script, 1_000)), (Ok(1_000), Err(TokenError::Expired)));
        // Neither a cookie's secret nor an invitation's secret is accepted as a token.
        assert_eq!(token.check(&browser, 0), Err(TokenError::Unknown));
        assert_eq!(token.check(&held(&secret, CredentialKind::Invitation), 0), Err(TokenError::Unknown));
        assert_eq!(presented(&other.text()).await.check(&script, 0), Err(TokenError::Unknown));
        let page = presented(&secret.page_token(500)).await;
        assert_eq!((page.check(&browser, 499), page.check(&browser, 500)), (Ok(500), Err(TokenError::Expired)));
        assert_eq!(
            presented(&secret.page_token(5_000)).await.check(&browser, 0),
            Ok(1_000),
            "a page token expires with its session at the latest"
        );
        assert_eq!(page.check(&held(&other, CredentialKind::Browser), 0), Err(TokenError::Unknown));
        assert!(OwnTokens::new(8).present("eyJ.a.b", "here").await.is_none(), "a JWT is not a cluster-issued token");
    }
}
