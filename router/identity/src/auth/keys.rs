//! The keys that tokens may be signed with, reloaded periodically from their file or URL.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use bytes::Bytes;
use hansard_proto::cluster::v1::ProviderKeys;
use hansard_router_base::limits::{
    JWKS_FILE_INTERVAL, JWKS_TRUST_US, JWKS_UNKNOWN_INTERVAL, JWKS_URL_INTERVAL, UNKNOWN_KEYS_PER_ADDRESS,
};
use hansard_router_base::metrics::Metrics;
use hansard_runtime::Clock;
use hansard_runtime::shares::Shares;
use tokio::time::Instant;

use super::claims::{Claims, TokenError};
use super::discovery::Issuer;
use super::fetch::{Fetch, FetchError};
use super::key_set::KeySet;
use super::signatures::Signatures;
use super::token::Unverified;

#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    #[error("cannot read the key set {path}: {source}")]
    Read { path: PathBuf, source: std::io::Error },
    #[error("{origin} is not a valid JSON Web Key Set: {source}")]
    Format {
        /// The document's path or URL.
        origin: String,
        source: serde_json::Error,
    },
    #[error(
        "{0} has no usable key: expected a signing key of type RSA (at least 2,048 bits), P-256 or P-384 (EC), or \
         Ed25519 (OKP)"
    )]
    Empty(String),
    #[error(transparent)]
    Fetch(#[from] FetchError),
}

pub(super) fn read_file(path: &Path) -> Result<KeySet, KeysError> {
    let bytes = std::fs::read(path).map_err(|source| KeysError::Read { path: path.to_owned(), source })?;
    KeySet::read(&path.display().to_string(), &bytes)
}

pub(super) enum Source {
    File(PathBuf),
    Url(Fetch),
    /// The location that the issuer's metadata names.
    Issuer(Issuer),
    /// There are no keys: all accounts are local.
    Nowhere,
}

pub(super) struct Keys {
    source: Source,
    known: RwLock<CachedKeys>,
    signatures: Signatures,
    /// When the last attempt to load the keys ended, successful or not.
    last_attempt: tokio::sync::Mutex<Option<Instant>>,
    /// Limits the requests per client host that wait for a reload.
    waiters: Shares<String>,
    /// The provider whose metadata is compared with the `issuer` setting, if the keys do not come from discovery.
    issuer: Option<Issuer>,
    /// Whether the nodes have been asked for their copy of the keys, successfully or not.
    nodes_queried: AtomicBool,
    metrics: Arc<Metrics>,
    clock: Arc<dyn Clock>,
}

/// The keys as they were last loaded.
#[derive(Default)]
struct CachedKeys {
    set: Arc<KeySet>,
    /// The key set as it was received.
    text: Bytes,
    /// When the key set was fetched, in Unix microseconds.
    fetched_us: i64,
}

impl Keys {
    /// Starts without keys. `issuer` is the provider whose tokens are accepted.
    pub(super) fn new(
        source: Source,
        issuer: Issuer,
        signatures: Signatures,
        metrics: Arc<Metrics>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        // Contact only the server that the settings name for keys.
        let issuer = match &source {
            Source::Url(fetch) if fetch.is_same_origin(issuer.url()) => Some(issuer),
            _ => None,
        };
        let (known, last_attempt, waiters) =
            (RwLock::default(), tokio::sync::Mutex::default(), Shares::new(UNKNOWN_KEYS_PER_ADDRESS));
        Self {
            source,
            known,
            signatures,
            last_attempt,
            waiters,
            issuer,
            nodes_queried: AtomicBool::new(false),
            metrics,
            clock,
        }
    }

    /// Verifies a token's signature and returns its claims.
    ///
    /// An unknown key may be new, so it triggers a rate-limited reload. Reloading can be slow and anyone can name a
    /// nonexistent key, so only a few requests from one `host` may wait for it.
    pub(super) async fn verify(&self, token: &Unverified<'_>, host: &str) -> Result<Claims, TokenError> {
        match self.trusted().verify_cached(token, &self.signatures) {
            Err(TokenError::UnknownKey) => {}
            known => return known,
        }
        let _permit = self.waiters.take(host.to_owned()).ok_or(TokenError::TooManyUnknown)?;
        let pause = match self.source {
            Source::File(_) => JWKS_FILE_INTERVAL,
            _ => JWKS_UNKNOWN_INTERVAL,
        };
        self.reload(pause).await;
        let trusted = self.trusted();
        match self.origin() {
            Some(_) if trusted.is_empty() => Err(TokenError::NoKeys),
            _ => trusted.verify_cached(token, &self.signatures),
        }
    }

    /// Loads keys for the first time.
    pub(super) async fn start(&self) -> Result<(), KeysError> {
        let mut last_attempt = self.last_attempt.lock().await;
        self.load(&mut last_attempt).await
    }

    /// Reloads the keys periodically, and never returns. After a failure, the current keys stay in use for as long as
    /// they are trusted.
    pub(super) async fn reload_periodically(&self) {
        let interval = match self.source {
            Source::File(_) => JWKS_FILE_INTERVAL,
            _ => JWKS_URL_INTERVAL,
        };
        loop {
            self.check_issuer().await;
            tokio::time::sleep(interval).await;
            self.reload(interval / 2).await;
        }
    }

    /// Reports when the provider's name differs from the `issuer` setting. Otherwise the only symptom would be that
    /// every sign-in fails.
    async fn check_issuer(&self) {
        let Some(issuer) = &self.issuer else { return };
        match issuer.check().await {
            // Not every key server publishes discovery metadata.
            Err(error) if !matches!(error, FetchError::OtherIssuer { .. }) => {
                tracing::debug!(%error, "identity provider discovery failed");
            }
            result => self.report_issuer(result.as_ref().err()),
        }
    }

    fn report_issuer(&self, mismatch: Option<&FetchError>) {
        if let Some(error) = mismatch {
            tracing::error!(%error, "the setting `issuer` is wrong: all tokens from the identity provider are rejected");
        }
        self.metrics.issuer_wrong.set(i64::from(mismatch.is_some()));
    }

    /// Returns the name under which routers share these keys through the nodes, or `None` if they are not shared.
    fn origin(&self) -> Option<&str> {
        match &self.source {
            Source::Url(fetch) => Some(fetch.url()),
            Source::Issuer(issuer) => Some(issuer.url()),
            Source::File(_) | Source::Nowhere => None,
        }
    }

    /// The keys to store at the nodes, for routers that start while the provider is down; `None` if they are not
    /// shared.
    pub(super) fn to_shared(&self) -> Option<ProviderKeys> {
        let origin = self.origin()?.to_owned();
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        Some(ProviderKeys { origin, keys: known.text.clone(), told_us: known.fetched_us })
    }

    /// Adopts keys that the nodes got from other routers, if they are newer.
    pub(super) fn adopt_shared(&self, responses: impl Iterator<Item = ProviderKeys>) {
        let newest = responses
            .filter(|shared| Some(shared.origin.as_str()) == self.origin())
            .max_by_key(|shared| shared.told_us);
        if let Some(shared) = newest
            && let Ok(set) = KeySet::read(&shared.origin, &shared.keys)
        {
            let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
            if shared.told_us > known.fetched_us {
                if known.set.is_empty() {
                    tracing::warn!("using the identity provider's keys cached by the cluster");
                }
                *known = CachedKeys { set: Arc::new(set), text: shared.keys, fetched_us: shared.told_us };
            }
        }
        self.nodes_queried.store(true, Ordering::Relaxed);
    }

    /// Returns whether the router can become ready without waiting for keys: they are loaded, they do not come from a
    /// provider, or the nodes have been asked for their copy.
    pub(super) fn are_settled(&self) -> bool {
        self.origin().is_none() || self.nodes_queried.load(Ordering::Relaxed) || !self.trusted().is_empty()
    }

    /// Seconds since the keys were last fetched from the provider, if they ever were.
    pub(super) fn age_s(&self) -> Option<f64> {
        self.origin()?;
        let fetched_us = self.known.read().unwrap_or_else(PoisonError::into_inner).fetched_us;
        (fetched_us != 0).then(|| self.clock.now_us().saturating_sub(fetched_us) as f64 / 1e6)
    }

    /// Resets the reload rate limit, so that the next unknown key triggers a reload at once.
    #[cfg(test)]
    pub(super) async fn reset_rate_limit(&self) {
        *self.last_attempt.lock().await = None;
    }

    /// Reloads the keys, unless the last attempt was less than `pause` ago.
    async fn reload(&self, pause: Duration) {
        let mut last_attempt = self.last_attempt.lock().await;
        if last_attempt.is_some_and(|at| at.elapsed() < pause) {
            return;
        }
        if let Err(error) = self.load(&mut last_attempt).await {
            tracing::warn!(%error, "failed to refresh token keys; keeping the current keys");
        }
    }

    async fn load(&self, last_attempt: &mut Option<Instant>) -> Result<(), KeysError> {
        let done = self.read().await;
        // Measured from the end of the attempt, so that a source that fails slowly is not polled continuously.
        *last_attempt = Some(Instant::now());
        match done {
            Ok((set, text)) => {
                let known = CachedKeys { set: Arc::new(set), text, fetched_us: self.clock.now_us() };
                *self.known.write().unwrap_or_else(PoisonError::into_inner) = known;
                Ok(())
            }
            Err(error) => {
                self.metrics.jwks_failures.inc();
                Err(error)
            }
        }
    }

    async fn read(&self) -> Result<(KeySet, Bytes), KeysError> {
        let found;
        let fetch = match &self.source {
            Source::File(path) => return Ok((read_file(path)?, Bytes::new())),
            Source::Nowhere => return Ok(Default::default()),
            Source::Url(fetch) => fetch,
            Source::Issuer(issuer) => {
                let result = issuer.discover().await;
                if let Ok(_) | Err(FetchError::OtherIssuer { .. }) = &result {
                    self.report_issuer(result.as_ref().err());
                }
                found = issuer.fetch(&result?.jwks_uri)?;
                &found
            }
        };
        let text = Bytes::from(fetch.get().await?);
        Ok((KeySet::read(fetch.url(), &text)?, text))
    }

    /// Returns the keys, or an empty set if they were last loaded so long ago that they may have been withdrawn.
    fn trusted(&self) -> Arc<KeySet> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        let age_us = self.clock.now_us().saturating_sub(known.fetched_us);
        if age_us < JWKS_TRUST_US { known.set.clone() } else { Arc::default() }
    }
}
