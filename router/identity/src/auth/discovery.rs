//! Reads an identity provider's metadata (OpenID Connect Discovery).

use std::path::PathBuf;
use std::sync::Arc;

use hansard_runtime::net::Transport;
use serde::Deserialize;

use super::fetch::{Fetch, FetchError};

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";

/// A client for an issuer's metadata and endpoints.
#[derive(Clone)]
pub struct Issuer {
    url: String,
    roots: Option<PathBuf>,
    transport: Arc<dyn Transport>,
}

/// The parts of the provider's metadata that are used.
#[derive(Debug, Clone, Deserialize)]
pub struct Discovered {
    issuer: String,
    /// The endpoint to which browsers are redirected to sign in.
    pub(crate) authorization_endpoint: String,
    /// The endpoint at which authorisation codes are exchanged for tokens.
    pub(crate) token_endpoint: String,
    pub(crate) jwks_uri: String,
    /// The `UserInfo` endpoint, which has further claims about a user.
    #[serde(default)]
    pub(crate) userinfo_endpoint: Option<String>,
    /// The client authentication methods that the token endpoint accepts.
    #[serde(default)]
    pub(crate) token_endpoint_auth_methods_supported: Vec<String>,
}

impl Issuer {
    pub fn new(url: &str, roots: Option<PathBuf>, transport: Arc<dyn Transport>) -> Self {
        Self { url: url.to_owned(), roots, transport }
    }

    /// Fetches and validates the provider's metadata.
    pub(crate) async fn discover(&self) -> Result<Discovered, FetchError> {
        let fetch = self.fetch(&format!("{}{DISCOVERY_PATH}", self.url.trim_end_matches('/')))?;
        let invalid = |why: String| FetchError::Exchange { url: fetch.url().to_owned(), why };
        let mut found: Discovered =
            serde_json::from_slice(&fetch.get().await?).map_err(|error| invalid(error.to_string()))?;
        self.compare(&fetch, &found.issuer)?;
        let is_plain = |url: &str| self.url.starts_with("https:") && !url.starts_with("https:");
        let endpoints = [&found.authorization_endpoint, &found.token_endpoint, &found.jwks_uri];
        if let Some(plain) = endpoints.into_iter().find(|url| is_plain(url)) {
            return Err(invalid(format!("the discovery document lists {plain:?}, which is not encrypted")));
        }
        // UserInfo is optional, so a plaintext endpoint is dropped instead of failing the sign-in.
        found.userinfo_endpoint.take_if(|url| is_plain(url));
        Ok(found)
    }

    /// Checks that the issuer in the provider's metadata, which its tokens also carry, is the configured issuer.
    ///
    /// # Errors
    /// Fails with [`FetchError::OtherIssuer`] on a mismatch, or if the metadata cannot be read.
    pub(super) async fn check(&self) -> Result<(), FetchError> {
        #[derive(Deserialize)]
        struct Named {
            issuer: String,
        }
        let fetch = self.fetch(&format!("{}{DISCOVERY_PATH}", self.url.trim_end_matches('/')))?;
        let named: Named = serde_json::from_slice(&fetch.get().await?)
            .map_err(|error| FetchError::Exchange { url: fetch.url().to_owned(), why: error.to_string() })?;
        self.compare(&fetch, &named.issuer)
    }

    fn compare(&self, fetch: &Fetch, named: &str) -> Result<(), FetchError> {
        match named == self.url {
            true => Ok(()),
            false => Err(FetchError::OtherIssuer { url: fetch.url().to_owned(), issuer: named.to_owned() }),
        }
    }

    pub(super) fn url(&self) -> &str {
        &self.url
    }

    /// Prepares a request to one of the issuer's URLs, using the issuer's CA certificates.
    pub(crate) fn fetch(&self, url: &str) -> Result<Fetch, FetchError> {
        Fetch::new(url, self.roots.as_deref(), self.transport.clone())
    }
}
