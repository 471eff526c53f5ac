//! The settings of the webhook worker, and their validation.

use std::path::PathBuf;

use hansard_domain::part::Part;
use http::Uri;

#[derive(Clone, Debug)]
pub struct WebhooksConfig {
    /// The URL at which receivers reach the routers. Response URLs start with it.
    pub public_url: String,
    /// The URLs at which this worker reaches routers. If there are none, it uses `public_url`.
    pub router_urls: Vec<String>,
    /// The shards that this process serves.
    pub part: Part,
}

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The error omits the value, because it may contain a password.
    #[error("invalid {0}: expected the routers' HTTP address without a path, such as https://chat.example.com")]
    Url(&'static str),
    #[error("invalid proxy: expected http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")]
    Proxy,
    #[error("cannot load a certificate from webhook_ca {0:?}: set it to a readable PEM file")]
    Authorities(PathBuf),
}

impl From<hansard_egress::ConfigError> for ConfigError {
    fn from(error: hansard_egress::ConfigError) -> Self {
        match error {
            hansard_egress::ConfigError::Proxy => Self::Proxy,
            hansard_egress::ConfigError::Authorities(path) => Self::Authorities(path),
        }
    }
}

impl WebhooksConfig {
    /// Returns the configuration with at least one router, and without trailing slashes.
    pub(crate) fn normalised(self) -> Result<Self, ConfigError> {
        let public_url = origin(&self.public_url).ok_or(ConfigError::Url("public_url"))?;
        let router_urls: Option<Vec<String>> = self.router_urls.iter().map(|url| origin(url)).collect();
        let mut router_urls = router_urls.ok_or(ConfigError::Url("router_urls"))?;
        if router_urls.is_empty() {
            router_urls.push(public_url.clone());
        }
        Ok(Self { public_url, router_urls, part: self.part })
    }
}

fn origin(text: &str) -> Option<String> {
    let url: Uri = text.parse().ok()?;
    let scheme = url.scheme_str().filter(|scheme| matches!(*scheme, "http" | "https"))?;
    let authority = url.authority().filter(|authority| !authority.as_str().contains('@'))?;
    (url.path() == "/" && url.query().is_none()).then(|| format!("{scheme}://{authority}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn router_address_is_an_origin() {
        for url in ["https://chat.example.com", "https://chat.example.com/"] {
            assert_eq!(origin(url).unwrap(), "https://chat.example.com");
        }
        for url in ["", "chat.example.com", "ws://chat.example.com", "https://a:b@example.com", "https://example.com/a"]
        {
            assert_eq!(origin(url), None, "{url}");
        }
    }
}
