//! Settings for browser sign-in.

use std::fmt;
use std::path::PathBuf;

use http::Uri;
use serde::{Deserialize, Serialize};

use crate::config::{LdapConfig, RouterConfig, is_loopback, is_safe_url};

/// The maximum lifetime of a browser session, in hours. Browsers keep a cookie for at most 400 days.
const MAX_SESSION_HOURS: u64 = 400 * 24;
/// The host of Google's issuer, at which anyone can create an account.
const GOOGLE: &str = "accounts.google.com";

/// A secret string, which `Debug` does not print.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Hidden(pub String);

impl fmt::Debug for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Hidden(..)")
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct SignInConfig {
    pub company: String,
    /// The file with the company's logo.
    pub company_logo: Option<PathBuf>,
    /// The router's URL for browsers, such as `https://chat.example.com`. If absent, it is taken from each request.
    pub public_url: Option<String>,
    /// This application's OIDC client id. Setting it enables sign-in at the issuer.
    pub oidc_client_id: Option<String>,
    pub oidc_client_secret: Hidden,
    pub oidc_name: Option<String>,
    pub oidc_scopes: Vec<String>,
    /// Claims that a user must have to sign in, as `claim=value`.
    pub oidc_require: Vec<String>,
    /// Whether local passwords and passkeys are enabled. If absent, they are unless OIDC or LDAP is configured.
    pub passwords: Option<bool>,
    pub browser_session_hours: u64,
    /// Demo accounts, which anyone may sign in to.
    pub demo_people: Vec<String>,
    /// The LDAP directory against which users' passwords are checked.
    pub ldap: LdapConfig,
}

impl Default for SignInConfig {
    fn default() -> Self {
        Self {
            company: String::new(),
            company_logo: None,
            public_url: None,
            oidc_client_id: None,
            oidc_client_secret: Hidden::default(),
            oidc_name: None,
            oidc_scopes: ["openid", "profile", "email"].map(str::to_owned).to_vec(),
            oidc_require: vec![],
            passwords: None,
            browser_session_hours: 336,
            demo_people: vec![],
            ldap: LdapConfig::default(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignInError {
    #[error(
        "demo_people lets anyone sign in, so it requires a loopback address, but ws_listen is {0}: remove \
         demo_people in production"
    )]
    OpenDemo(String),
    #[error("invalid public_url \"{0}\": expected https://HOST or https://HOST:PORT, without a path")]
    PublicUrl(String),
    /// The issuer is not an https URL, so an attacker on the path could forge sign-ins.
    #[error("invalid issuer \"{0}\": browser sign-in requires an https URL")]
    Issuer(String),
    #[error(
        "issuer {0} accepts users of every organisation: name your tenant, as in \
         https://login.microsoftonline.com/TENANT/v2.0"
    )]
    MultiTenant(String),
    /// Anyone can create an account at the issuer, and sign-in is not restricted to a domain.
    #[error(
        "anyone can create an account at {GOOGLE}: restrict sign-in to your domain, as in oidc_require = \
         [\"hd=example.com\"]"
    )]
    PublicIssuer,
    #[error("invalid oidc_require entry {0:?}: expected claim=value, such as hd=example.com")]
    Require(String),
    #[error("oidc_client_secret is set, but oidc_client_id is not: set both")]
    SecretWithoutClientId,
    #[error("{0}")]
    Ldap(String),
    #[error("invalid browser_session_hours {0}: expected 1 to {MAX_SESSION_HOURS}")]
    Hours(u64),
}

impl SignInConfig {
    /// Returns the lifetime of a browser session, in seconds.
    pub fn browser_session_s(&self) -> i64 {
        i64::try_from(self.browser_session_hours * 3_600).unwrap_or(i64::MAX)
    }

    pub fn check(&self, router: &RouterConfig) -> Result<(), SignInError> {
        if !self.demo_people.is_empty() && !is_loopback(&router.ws_listen) {
            return Err(SignInError::OpenDemo(router.ws_listen.clone()));
        }
        if let Some(url) = self.public_url.as_ref().filter(|url| !is_origin(url)) {
            return Err(SignInError::PublicUrl(url.clone()));
        }
        if !(1..=MAX_SESSION_HOURS).contains(&self.browser_session_hours) {
            return Err(SignInError::Hours(self.browser_session_hours));
        }
        if self.ldap.is_set() {
            self.ldap.directory().map_err(|error| SignInError::Ldap(error.to_string()))?;
        } else if !self.ldap.base.is_empty() {
            return Err(SignInError::Ldap(
                "ldap_base is set, but ldap_urls is not: set ldap_urls to your LDAP servers".to_owned(),
            ));
        }
        if let Some(wrong) =
            self.oidc_require.iter().find(|item| item.split_once('=').is_none_or(|(name, _)| name.is_empty()))
        {
            return Err(SignInError::Require(wrong.clone()));
        }
        if self.oidc_client_id.is_none() {
            return if self.oidc_client_secret.0.is_empty() { Ok(()) } else { Err(SignInError::SecretWithoutClientId) };
        }
        let issuer = router.issuer.parse::<Uri>().ok();
        let is_url = issuer.as_ref().is_some_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")));
        if !is_url || !(is_safe_url(&router.issuer) || router.allow_plaintext) {
            return Err(SignInError::Issuer(router.issuer.clone()));
        }
        let tenant = router.issuer.split('/').nth(3).unwrap_or_default();
        match issuer.as_ref().and_then(Uri::host) {
            Some(GOOGLE) if !self.oidc_require.iter().any(|item| item.starts_with("hd=")) => {
                Err(SignInError::PublicIssuer)
            }
            Some("login.microsoftonline.com") if ["common", "organizations", "consumers"].contains(&tenant) => {
                Err(SignInError::MultiTenant(router.issuer.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Returns whether local passwords and passkeys are enabled.
    pub fn has_passwords(&self) -> bool {
        self.passwords.unwrap_or(self.oidc_client_id.is_none() && !self.ldap.is_set())
    }
}

fn is_origin(url: &str) -> bool {
    let uri = url.parse::<Uri>().ok().filter(|uri| uri.path() == "/" && uri.query().is_none() && !url.ends_with('/'));
    uri.is_some_and(|uri| matches!(uri.scheme_str(), Some("http" | "https")) && !url.contains('@'))
}

pub fn issuer_display_name(issuer: &str) -> String {
    let host = issuer.parse::<Uri>().ok().and_then(|uri| uri.host().map(str::to_owned)).unwrap_or_default();
    match host.as_str() {
        "login.microsoftonline.com" => "Entra ID".to_owned(),
        GOOGLE => "Google".to_owned(),
        _ if host.ends_with(".okta.com") => "Okta".to_owned(),
        _ if issuer.contains("/realms/") => "Keycloak".to_owned(),
        _ => host,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn router(ws_listen: &str, issuer: &str, sign_in: SignInConfig) -> Result<(), SignInError> {
        let config = serde_json::json!({
            "name": "r", "site": "s", "grpc_listen": "127.0.0.1:1", "ws_listen": ws_listen, "metrics_listen": "127.0.0.1:3",
            "nodes": ["127.0.0.1:4"], "jwks": "keys.json", "issuer": issuer,
        });
        let config: RouterConfig = serde_json::from_value(config).unwrap();
        sign_in.check(&config)
    }

    #[test]
    fn demo_accounts_require_a_loopback_address() {
        let demo = SignInConfig { demo_people: vec!["alice".to_owned()], ..SignInConfig::default() };
        router("127.0.0.1:1", "i", demo.clone()).unwrap();
        assert_eq!(router("0.0.0.0:1", "i", demo), Err(SignInError::OpenDemo("0.0.0.0:1".to_owned())));
    }

    #[test]
    fn public_and_multi_tenant_issuers_are_refused() {
        let oidc = || SignInConfig { oidc_client_id: Some("hansard".to_owned()), ..SignInConfig::default() };
        let check = |issuer: &str| router("127.0.0.1:1", issuer, oidc());
        for good in [
            "https://login.microsoftonline.com/7d4c/v2.0",
            "https://acme.okta.com",
            "http://localhost:8080/realms/acme",
        ] {
            check(good).unwrap();
        }
        assert!(matches!(check("https://login.microsoftonline.com/common/v2.0"), Err(SignInError::MultiTenant(_))));
        assert!(matches!(check("http://id.example"), Err(SignInError::Issuer(_))));
        assert!(matches!(check("acme"), Err(SignInError::Issuer(_))));
        assert_eq!(check("https://accounts.google.com"), Err(SignInError::PublicIssuer));
        let own = SignInConfig { oidc_require: vec!["hd=example.com".to_owned()], ..oidc() };
        router("127.0.0.1:1", "https://accounts.google.com", own).unwrap();
    }

    #[test]
    fn public_url_must_be_a_plain_origin() {
        for (url, good) in [
            ("https://chat.example.com", true),
            ("http://localhost:7501", true),
            ("https://chat.example.com/", false),
            ("https://chat.example.com/chat", false),
            ("wss://chat.example.com", false),
            ("chat.example.com", false),
        ] {
            assert_eq!(is_origin(url), good, "{url}");
        }
    }

    #[test]
    fn well_known_issuers_get_their_brand_name() {
        for (issuer, name) in [
            ("https://login.microsoftonline.com/7d4c/v2.0", "Entra ID"),
            ("https://accounts.google.com", "Google"),
            ("https://acme.okta.com/oauth2/default", "Okta"),
            ("https://id.example/realms/acme", "Keycloak"),
            ("https://id.example", "id.example"),
        ] {
            assert_eq!(issuer_display_name(issuer), name);
        }
    }
}
