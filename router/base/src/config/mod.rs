//! A router's settings, and their validation.

mod calls;
mod ldap;
mod sign_in;

use std::net::IpAddr;
use std::path::PathBuf;

use hansard_domain::meta::compliance::policy::Zone;
use hansard_runtime::net::TlsPaths;
use serde::{Deserialize, Serialize};

pub use calls::{CallConfig, CallConfigError};
pub use ldap::LdapConfig;
pub use sign_in::{Hidden, SignInConfig, SignInError, issuer_display_name};

use crate::limits::{Capacity, FILE_BYTES, RINGS_BYTES, Rates};
use crate::pace::MessageRates;
use crate::proxies::{TrustedProxies, parse_networks};

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RouterConfig {
    /// The router's name, such as `router1`.
    pub name: String,
    /// The router's site, such as `boston`.
    pub site: String,
    /// The gRPC listen address, as `host:port`.
    pub grpc_listen: String,
    /// The WebSocket listen address, as `host:port`.
    pub ws_listen: String,
    /// The listen address for metrics and health checks, as `host:port`. It uses plaintext.
    pub metrics_listen: String,
    /// The gRPC URL that is advertised to clients as an alternate. Defaults to the listen address, unless that is a
    /// wildcard address.
    #[serde(default)]
    pub advertise_grpc: Option<String>,
    /// The WebSocket URL, including its path, that is advertised to clients as an alternate. It defaults in the same
    /// way as `advertise_grpc`.
    #[serde(default)]
    pub advertise_ws: Option<String>,
    /// Whether gRPC reflection is served. It needs no token.
    #[serde(default)]
    pub grpc_reflection: bool,
    /// Whether the presence and typing indicators of this router's clients are ignored.
    #[serde(default)]
    pub disable_presence: bool,
    /// The seed nodes, as `host:port`.
    pub nodes: Vec<String>,
    /// The TLS identity for links to nodes. Without it, links use plaintext, which is limited to loopback unless
    /// `allow_plaintext` is set.
    #[serde(default)]
    pub tls: Option<TlsPaths>,
    /// The TLS identity presented to clients. Without it, clients use plaintext, which is limited to loopback unless
    /// `allow_plaintext` is set.
    #[serde(default)]
    pub client_tls: Option<TlsPaths>,
    /// Allows plaintext outside loopback, for when a proxy in front of this router terminates TLS.
    #[serde(default)]
    pub allow_plaintext: bool,
    /// The addresses or networks of the reverse proxies whose `X-Forwarded-For` header is trusted.
    #[serde(default)]
    pub trusted_proxies: Vec<String>,
    /// The addresses or networks of the load balancers that start each connection with a PROXY protocol header.
    #[serde(default)]
    pub proxy_protocol_from: Vec<String>,
    /// The file path or URL of the JSON Web Key Set. A non-loopback URL must be https unless `allow_plaintext` is set.
    pub jwks: String,
    /// A PEM file with the CAs that must have signed the JWKS server's certificate. Defaults to the system's CAs.
    #[serde(default)]
    pub jwks_ca: Option<PathBuf>,
    /// The issuer (`iss`) that tokens must have.
    pub issuer: String,
    /// The audience (`aud`) that tokens must have.
    #[serde(default = "default_audience")]
    pub audience: String,
    /// The claim that identifies a user: `sub`, or `oid` with Entra ID, which is the same in all of a company's
    /// applications.
    #[serde(default = "person_claim")]
    pub person_claim: String,
    /// The claim that identifies operators; a dotted path selects a nested claim.
    #[serde(default = "operator_claim")]
    pub operator_claim: String,
    /// The values of `operator_claim` that mark an operator.
    #[serde(default = "operator_values")]
    pub operator_values: Vec<String>,
    /// `inside`, or `dmz` for a router at which external users also sign in.
    #[serde(default = "default_zone")]
    pub zone: String,
    #[serde(default)]
    pub sign_in: SignInConfig,
    /// The file store: a directory, or `s3://BUCKET/PREFIX`. It must be the same on all routers and nodes. Without it,
    /// files cannot be sent.
    #[serde(default)]
    pub files: Option<String>,
    /// The stores for the files of confined shards, each as `SITE=PLACE`.
    #[serde(default)]
    pub site_files: Vec<String>,
    /// The maximum size of an uploaded file, in bytes.
    #[serde(default = "default_file")]
    pub files_max_bytes: u64,
    /// The call settings, which must be the same on all routers.
    #[serde(default)]
    pub calls: CallConfig,
    /// Rate and session limits.
    #[serde(default)]
    pub rates: Rates,
    #[serde(default)]
    pub message_rates: MessageRates,
    /// The byte budget for the ring buffers of recent entries, shared by all followed rooms.
    #[serde(default = "default_rings")]
    pub rings_bytes: usize,
    /// The sizes of the per-user caches.
    #[serde(default)]
    pub capacity: Capacity,
    /// The drain timeout, in seconds.
    #[serde(default = "default_drain")]
    pub drain_seconds: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// A non-loopback address would use plaintext.
    #[error(
        "{key} is {address}, which is not loopback, and {missing} is not set: configure TLS certificates, or set \
         allow_plaintext = true if a proxy in front of this router provides encryption"
    )]
    Plaintext { key: &'static str, address: String, missing: &'static str },
    /// The key set would be fetched in plaintext, so an attacker on the path could replace it.
    #[error(
        "jwks is {0}, which is neither https nor loopback, so an attacker on the network could forge tokens: use an \
         https URL or a file, or set allow_plaintext = true if the network is trusted"
    )]
    PlaintextKeys(String),
    #[error("{0} is empty")]
    Empty(&'static str),
    #[error("invalid zone {0:?}: expected inside, or dmz for a router that also serves external users")]
    Zone(String),
    #[error(
        "invalid advertise_ws \"{0}\": expected ws://HOST:PORT/v1/connect, or wss://HOST:PORT/v1/connect if clients \
         connect over TLS"
    )]
    WebSocketUrl(String),
    #[error("invalid entry in trusted_proxies: {0}")]
    TrustedProxy(String),
    #[error("invalid entry in proxy_protocol_from: {0}")]
    LoadBalancer(String),
    #[error(transparent)]
    SignIn(#[from] SignInError),
    #[error(transparent)]
    Calls(#[from] CallConfigError),
}

impl RouterConfig {
    pub fn check(&self) -> Result<(), ConfigError> {
        let texts = [
            ("name", &self.name),
            ("site", &self.site),
            ("jwks", &self.jwks),
            ("issuer", &self.issuer),
            ("person_claim", &self.person_claim),
            ("operator_claim", &self.operator_claim),
        ];
        let is_optional = |key| match key {
            "jwks" => self.sign_in.oidc_client_id.is_some() || self.is_password_only(),
            "issuer" => self.is_password_only(),
            _ => false,
        };
        if let Some((key, _)) = texts.into_iter().find(|(key, value)| value.is_empty() && !is_optional(*key)) {
            return Err(ConfigError::Empty(key));
        }
        if self.nodes.is_empty() {
            return Err(ConfigError::Empty("nodes"));
        }
        if !matches!(Zone::named(&self.zone), Some(Zone::Inside | Zone::Dmz)) {
            return Err(ConfigError::Zone(self.zone.clone()));
        }
        if self.operator_values.is_empty() || self.operator_values.iter().any(String::is_empty) {
            return Err(ConfigError::Empty("operator_values"));
        }
        if let Some(url) = self.advertise_ws.as_ref().filter(|url| !is_websocket_url(url)) {
            return Err(ConfigError::WebSocketUrl(url.clone()));
        }
        for (key, address) in [("grpc_listen", &self.grpc_listen), ("ws_listen", &self.ws_listen)] {
            self.check_plaintext(key, address, "client_tls", self.client_tls.is_some())?;
        }
        self.proxies()?;
        self.check_keys()?;
        self.sign_in.check(self)?;
        self.calls.check()?;
        self.nodes.iter().try_for_each(|node| self.check_plaintext("nodes", node, "tls", self.tls.is_some()))
    }

    /// Parses `trusted_proxies` and `proxy_protocol_from`.
    pub fn proxies(&self) -> Result<TrustedProxies, ConfigError> {
        Ok(TrustedProxies {
            reverse_proxies: parse_networks(&self.trusted_proxies).map_err(ConfigError::TrustedProxy)?,
            load_balancers: parse_networks(&self.proxy_protocol_from).map_err(ConfigError::LoadBalancer)?,
        })
    }

    pub fn zone(&self) -> Zone {
        Zone::named(&self.zone).unwrap_or_default()
    }

    /// Returns whether there is no external token issuer, and users sign in with local or LDAP passwords.
    fn is_password_only(&self) -> bool {
        let by_password = self.sign_in.passwords == Some(true) || self.sign_in.ldap.is_set();
        by_password && self.issuer.is_empty() && self.jwks.is_empty()
    }

    fn check_keys(&self) -> Result<(), ConfigError> {
        if is_safe_url(&self.jwks) || self.allow_plaintext {
            Ok(())
        } else {
            Err(ConfigError::PlaintextKeys(self.jwks.clone()))
        }
    }

    fn check_plaintext(
        &self,
        key: &'static str,
        address: &str,
        missing: &'static str,
        encrypted: bool,
    ) -> Result<(), ConfigError> {
        if encrypted || self.allow_plaintext || is_loopback(address) {
            return Ok(());
        }
        Err(ConfigError::Plaintext { key, address: address.to_owned(), missing })
    }
}

/// Whether a URL is safe from tampering in transit. Text that is not a URL is a file path, which is safe.
pub(crate) fn is_safe_url(url: &str) -> bool {
    let Ok(uri) = url.parse::<http::Uri>() else { return true };
    uri.scheme_str() != Some("http") || uri.host().is_some_and(is_loopback_host)
}

fn is_websocket_url(url: &str) -> bool {
    url.parse::<http::Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("ws" | "wss")) && uri.path() != "/")
}

pub(crate) fn is_loopback(address: &str) -> bool {
    is_loopback_host(address.rsplit_once(':').map_or(address, |(host, _)| host))
}

fn is_loopback_host(host: &str) -> bool {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

fn default_zone() -> String {
    Zone::default().name().to_owned()
}

fn default_audience() -> String {
    "hansard".to_owned()
}

/// The default of the `person_claim` setting.
pub fn person_claim() -> String {
    "sub".to_owned()
}

/// The default of the `operator_claim` setting.
pub fn operator_claim() -> String {
    "roles".to_owned()
}

/// The default of the `operator_values` setting.
pub fn operator_values() -> Vec<String> {
    vec!["operator".to_owned()]
}

const fn default_rings() -> usize {
    RINGS_BYTES
}

const fn default_file() -> u64 {
    FILE_BYTES
}

const fn default_drain() -> u64 {
    20
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_addresses_are_recognised() {
        for yes in ["127.0.0.1:1", "127.9.9.9:1", "[::1]:1", "localhost:1"] {
            assert!(is_loopback(yes), "{yes}");
        }
        for no in ["0.0.0.0:1", "[::]:1", "10.0.0.1:1", "localhost.example:1", "router:1"] {
            assert!(!is_loopback(no), "{no}");
        }
    }

    // Promise links-are-encrypted.
    #[test]
    fn config_check_refuses_non_loopback_plaintext_unless_allowed() {
        let mut config: RouterConfig = serde_json::from_str(
            r#"{"name":"r","site":"s","grpc_listen":"0.0.0.0:1","ws_listen":"127.0.0.1:2","metrics_listen":"127.0.0.1:3",
                "nodes":["127.0.0.1:4"],"jwks":"keys.json","issuer":"i"}"#,
        )
        .unwrap();
        let refused = config.check().unwrap_err().to_string();
        assert!(refused.contains("grpc_listen") && refused.contains("allow_plaintext"), "{refused}");
        config.allow_plaintext = true;
        config.check().unwrap();
        (config.allow_plaintext, config.grpc_listen) = (false, "127.0.0.1:1".to_owned());
        for safe in
            ["http://127.0.0.1/keys", "http://localhost:8000/keys?a:b", "http://[::1]:8000", "https://id.example/keys"]
        {
            config.jwks = safe.to_owned();
            config.check().unwrap();
        }
        for unsafe_url in ["http://id.example/keys", "http://127.0.0.1.example:80/", "http://127.0.0.1:80@id.example/"]
        {
            config.jwks = unsafe_url.to_owned();
            assert_eq!(config.check(), Err(ConfigError::PlaintextKeys(unsafe_url.to_owned())));
        }
        assert_eq!(config.audience, "hansard");
        for wrong in ["https://chat.example", "chat.example:443", "wss://chat.example"] {
            config.advertise_ws = Some(wrong.to_owned());
            assert_eq!(config.check(), Err(ConfigError::WebSocketUrl(wrong.to_owned())));
        }
        config.advertise_ws = Some("wss://chat.example/v1/connect".to_owned());
        config.jwks = "keys.json".to_owned();
        config.check().unwrap();
    }
}
