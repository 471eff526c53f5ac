//! The client for the company's identity provider.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use data_encoding::BASE64;
use hansard_router_base::config::{Hidden, RouterConfig};
use hansard_runtime::net::Transport;
use http::StatusCode;
use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use tokio::time::{Instant, timeout};

use super::attempt::Attempt;
use super::logout::SignedOut;
use super::profile::ProfileClaims;
use crate::auth::{
    Auth, Checked, Claims, Discovered, FetchError, Issuer, Leeway, OperatorRule, TokenError, TokenRules,
};

const METADATA_TTL: Duration = Duration::from_secs(3_600);
/// The timeout for `UserInfo`. It is short because a user is waiting, and the sign-in works without `UserInfo`.
const USERINFO_TIMEOUT: Duration = Duration::from_secs(5);
/// The characters escaped in Basic credentials: only those that decoding would change (RFC 6749, 2.3.1).
///
/// Some providers do not decode at all, among them Google, whose ids and secrets contain `-`, `.` and `_`.
const IN_CREDENTIALS: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'+').add(b':');

#[derive(Debug, thiserror::Error)]
pub(super) enum OidcError {
    #[error(transparent)]
    Fetch(#[from] FetchError),
    #[error(
        "the identity provider rejected the authorisation code ({code}, {error}): check that the client id, secret \
         and redirect URL match its configuration"
    )]
    Exchange {
        code: StatusCode,
        /// The provider's error code.
        error: String,
    },
    #[error("invalid token from the identity provider: {0}")]
    Token(#[from] TokenError),
    #[error("the identity provider's token belongs to another sign-in attempt")]
    Nonce,
    #[error("the claim {0:?} does not match `oidc_require`")]
    Required(String),
    #[error("invalid logout token: {0}")]
    Logout(&'static str),
}

/// The client for the company's identity provider, with this application's OIDC settings.
pub(crate) struct Provider {
    issuer: Issuer,
    client_id: String,
    secret: Hidden,
    scopes: String,
    required: Vec<(String, String)>,
    rules: TokenRules,
    known: Mutex<Option<(Instant, Arc<Discovered>)>>,
}

/// The identity and profile of a user who has signed in.
pub(super) struct ProviderSignIn {
    pub(super) who: Checked,
    pub(super) name: String,
    pub(super) email: String,
    /// The provider's session id, or empty if it gives none.
    pub(super) session: String,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct Exchanged {
    id_token: String,
    access_token: String,
    error: String,
}

/// How the router authenticates to the provider as a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ClientAuth {
    /// No authentication, because the client has no secret.
    Public,
    /// `client_secret_basic`.
    Header,
    /// `client_secret_post`.
    Form,
}

/// The client authentication methods to try, in order, given those that the provider supports.
fn client_auth_methods(has_secret: bool, methods: &[String]) -> &'static [ClientAuth] {
    let supports = |wanted: &str| methods.iter().any(|method| method == wanted);
    // Basic is the default if a provider lists no methods, and many providers require it of clients that have not
    // chosen a method.
    let (header, form) = (methods.is_empty() || supports("client_secret_basic"), supports("client_secret_post"));
    match (has_secret, header, form) {
        (false, ..) => &[ClientAuth::Public],
        (true, true, true) => &[ClientAuth::Header, ClientAuth::Form],
        (true, true, false) => &[ClientAuth::Header],
        (true, false, _) => &[ClientAuth::Form],
    }
}

impl Provider {
    /// Builds the client, if OIDC sign-in is configured.
    pub(crate) fn new(config: &RouterConfig, operators: OperatorRule, transport: Arc<dyn Transport>) -> Option<Self> {
        let sign_in = &config.sign_in;
        let client_id = sign_in.oidc_client_id.clone()?;
        let pairs = sign_in.oidc_require.iter().filter_map(|item| item.split_once('='));
        Some(Self {
            issuer: Issuer::new(&config.issuer, config.jwks_ca.clone(), transport),
            secret: sign_in.oidc_client_secret.clone(),
            scopes: sign_in.oidc_scopes.join(" "),
            required: pairs.map(|(claim, value)| (claim.to_owned(), value.to_owned())).collect(),
            rules: TokenRules {
                issuer: config.issuer.clone(),
                audience: client_id.clone(),
                person_claim: config.person_claim.clone(),
                operators,
                leeway: Leeway::OF_SIGN_IN,
            },
            client_id,
            known: Mutex::default(),
        })
    }

    /// Builds the authorisation URL to which the browser is redirected.
    pub(super) async fn authorize(&self, attempt: &Attempt, redirect: &str) -> Result<String, OidcError> {
        let endpoint = self.discovered().await?.authorization_endpoint.clone();
        let query = form(&[
            ("response_type", "code"),
            ("client_id", &self.client_id),
            ("redirect_uri", redirect),
            ("scope", &self.scopes),
            ("state", &attempt.state()),
            ("nonce", &attempt.nonce()),
            ("code_challenge", &attempt.challenge()),
            ("code_challenge_method", "S256"),
        ]);
        let separator = if endpoint.contains('?') { '&' } else { '?' };
        Ok(format!("{endpoint}{separator}{query}"))
    }

    /// Exchanges an authorisation code, and returns the user who signed in.
    pub(super) async fn exchange(
        &self,
        auth: &Auth,
        attempt: &Attempt,
        (code, redirect): (&str, &str),
        now_us: i64,
    ) -> Result<ProviderSignIn, OidcError> {
        let found = self.discovered().await?;
        let verifier = attempt.verifier();
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect),
            ("code_verifier", &verifier),
        ];
        let tokens = self.redeem(&found, &fields).await?;
        let claims = auth.verify_signature(&tokens.id_token, "").await?;
        let who = claims.check(&self.rules, now_us)?;
        if claims.text("nonce") != Some(&attempt.nonce()) {
            return Err(OidcError::Nonce);
        }
        let mut profile = ProfileClaims::from_id_token(claims);
        profile.add(auth.verify_if_issued_by(&self.rules.issuer, &tokens.access_token).await);
        if profile.needs_userinfo(&self.required, &self.rules.operators) {
            profile.add(self.userinfo(auth, &found, &tokens.access_token).await);
        }
        profile.to_sign_in(who, &self.required, &self.rules.operators)
    }

    /// Redeems a code. If the provider rejects one client authentication method, the other is tried.
    async fn redeem(&self, found: &Discovered, fields: &[(&str, &str)]) -> Result<Exchanged, OidcError> {
        let endpoint = self.issuer.fetch(&found.token_endpoint)?;
        let client_auth_methods =
            client_auth_methods(!self.secret.0.is_empty(), &found.token_endpoint_auth_methods_supported);
        let mut refused = OidcError::Exchange { code: StatusCode::UNAUTHORIZED, error: String::new() };
        for method in client_auth_methods {
            let (authorization, more) = self.credentials(*method);
            let (code, body) = endpoint.post(authorization, form(&[fields, &more[..]].concat())).await?;
            let tokens: Exchanged = serde_json::from_slice(&body).unwrap_or_default();
            if code == StatusCode::OK && !tokens.id_token.is_empty() {
                return Ok(tokens);
            }
            let is_unknown = code == StatusCode::UNAUTHORIZED || tokens.error == "invalid_client";
            refused = OidcError::Exchange { code, error: tokens.error.chars().take(64).collect() };
            if !is_unknown {
                break;
            }
        }
        Err(refused)
    }

    /// Returns the `Authorization` header and the form fields for a client authentication method.
    fn credentials(&self, method: ClientAuth) -> (Option<String>, Vec<(&str, &str)>) {
        let (id, secret) = (self.client_id.as_str(), self.secret.0.as_str());
        let escaped = |text| utf8_percent_encode(text, IN_CREDENTIALS);
        match method {
            ClientAuth::Public => (None, vec![("client_id", id)]),
            ClientAuth::Form => (None, vec![("client_id", id), ("client_secret", secret)]),
            ClientAuth::Header => {
                let pair = format!("{}:{}", escaped(id), escaped(secret));
                (Some(format!("Basic {}", BASE64.encode(pair.as_bytes()))), vec![])
            }
        }
    }

    /// Fetches further claims from `UserInfo`, if available.
    async fn userinfo(&self, auth: &Auth, found: &Discovered, access_token: &str) -> Option<Claims> {
        let place = found.userinfo_endpoint.as_ref().filter(|_| !access_token.is_empty())?;
        let fetch = async { self.issuer.fetch(place)?.get_with_token(Some(access_token)).await };
        let body = match timeout(USERINFO_TIMEOUT, fetch).await {
            Ok(Ok(body)) => body,
            Ok(Err(error)) => {
                tracing::warn!(%error, "UserInfo request failed; the user's name or e-mail address may be missing");
                return None;
            }
            Err(_) => {
                tracing::warn!(place, "UserInfo request timed out; the user's name or e-mail address may be missing");
                return None;
            }
        };
        // Depending on the client's registration, the response may be a signed JWT.
        match Claims::plain(&body) {
            Some(claims) => Some(claims),
            None => auth.verify_if_issued_by(&self.rules.issuer, std::str::from_utf8(&body).ok()?.trim()).await,
        }
    }

    /// Verifies a logout token, and returns the user and session that it names.
    pub(super) async fn verify_logout_token(
        &self,
        auth: &Auth,
        token: &str,
        host: &str,
        now_us: i64,
    ) -> Result<SignedOut, OidcError> {
        SignedOut::read(&auth.verify_signature(token, host).await?, &self.rules, now_us)
    }

    async fn discovered(&self) -> Result<Arc<Discovered>, FetchError> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some((_, known)) = known.filter(|(at, _)| at.elapsed() < METADATA_TTL) {
            return Ok(known);
        }
        let found = Arc::new(self.issuer.discover().await?);
        *self.known.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), found.clone()));
        Ok(found)
    }
}

/// URL-encodes fields for a form body or a query string.
fn form(fields: &[(&str, &str)]) -> String {
    let pairs: Vec<String> = fields.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
    pairs.join("&")
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

#[cfg(test)]
mod tests {
    use hansard_runtime::net::TcpTransport;
    use serde_json::json;

    use super::*;

    fn provider(client_id: &str, secret: &str) -> Provider {
        let mut config: RouterConfig = serde_json::from_value(json!({
            "name": "r", "site": "s", "grpc_listen": "127.0.0.1:0", "ws_listen": "127.0.0.1:0",
            "metrics_listen": "127.0.0.1:0", "nodes": ["127.0.0.1:1"], "jwks": "", "issuer": "https://id",
        }))
        .unwrap();
        config.sign_in.oidc_client_id = Some(client_id.to_owned());
        config.sign_in.oidc_client_secret = Hidden(secret.to_owned());
        Provider::new(&config, OperatorRule { claim: String::new(), values: vec![] }, Arc::new(TcpTransport)).unwrap()
    }

    #[test]
    fn basic_credentials_escape_only_characters_that_decoding_changes() {
        let header = |client_id: &str, secret: &str| {
            let provider = provider(client_id, secret);
            let (header, form) = provider.credentials(ClientAuth::Header);
            assert!(form.is_empty());
            let pair = header.unwrap().strip_prefix("Basic ").map(|pair| BASE64.decode(pair.as_bytes()).unwrap());
            String::from_utf8(pair.unwrap()).unwrap()
        };
        // Client ids and secrets in the formats of Google and Entra ID.
        let google = ("1234567890-abcdef.apps.googleusercontent.com", "GOCSPX-a_b-c.d");
        assert_eq!(header(google.0, google.1), format!("{}:{}", google.0, google.1));
        assert_eq!(header("7d4c-1", "x1Y8Q~a.b_c-d"), "7d4c-1:x1Y8Q~a.b_c-d");
        assert_eq!(header("a:b", "a secret+of/100%"), "a%3Ab:a%20secret%2Bof/100%25");
    }

    #[test]
    fn client_auth_methods_follow_provider_metadata() {
        let ways = |has_secret, methods: &[&str]| {
            client_auth_methods(has_secret, &methods.iter().map(|method| (*method).to_owned()).collect::<Vec<_>>())
        };
        assert_eq!(ways(true, &[]), [ClientAuth::Header]);
        assert_eq!(ways(true, &["client_secret_post", "client_secret_basic"]), [ClientAuth::Header, ClientAuth::Form]);
        assert_eq!(ways(true, &["client_secret_post", "private_key_jwt"]), [ClientAuth::Form]);
        assert_eq!(ways(false, &["client_secret_basic"]), [ClientAuth::Public]);
    }
}
