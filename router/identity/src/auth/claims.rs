//! A token's claims, and the rules by which they are accepted.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::limits::{MAX_SUBJECT_BYTES, MAX_TOKEN_ID_BYTES};
use hansard_proto::cluster::v1::ResolvePerson;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::limits::{SIGN_IN_LEEWAY_S, TOKEN_LEEWAY_S, UNKNOWN_KEYS_PER_ADDRESS};
use hansard_router_base::{convert, reason, refuse};
use serde_json::{Map, Value};
use tonic::Code;

use super::roles::OperatorRule;

/// Why a token is rejected. The messages say what is expected, and reveal nothing of the token's content.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    #[error(
        "the token is neither a signed JWT nor a token issued by this cluster; other opaque or encrypted tokens are \
         not supported"
    )]
    Malformed,
    #[error("the token's `alg` must be RS256, PS256, ES256, ES384, EdDSA or Ed25519")]
    Algorithm,
    #[error("the token's header has `crit`, but no critical extensions are supported")]
    Critical,
    #[error("the token is signed with an unknown key; check its issuer")]
    UnknownKey,
    /// The token is not cached, and too many other lookups from the same address are waiting.
    #[error("too many unknown tokens from this address")]
    TooManyUnknown,
    #[error("cannot verify the token because the identity provider is unreachable: try again later")]
    NoKeys,
    /// The token has the cluster's own format, but matches no credential.
    #[error("unknown token: it has expired, was revoked, or was never issued")]
    Unknown,
    #[error("the token's signature is invalid")]
    Forged,
    /// A required claim is missing or has the wrong type.
    #[error("the token needs the claim `{claim}`, {wanted}")]
    Claim { claim: &'static str, wanted: &'static str },
    #[error("the token needs the claim `{0}`, a string of 1 to 256 bytes that identifies the user")]
    NoPerson(String),
    #[error("the token is from another issuer: its `iss` must be exactly {0:?}")]
    WrongIssuer(String),
    #[error("the token is for another audience: {0:?} must be in its `aud`")]
    WrongAudience(String),
    #[error("{}", refuse::EXPIRED_TEXT)]
    Expired,
    #[error("the token is not valid yet; check the clocks of the issuer and the router")]
    TooEarly,
    #[error("this is an ID token or a logout token; API calls require an access token")]
    OtherPurpose,
    #[error("{}", refuse::REVOKED_TEXT)]
    Revoked,
    /// The user's tokens were revoked moments ago, and new tokens are not accepted yet.
    #[error(
        "the user's tokens were revoked; use a token issued at {} or later",
        convert::timestamp_s(*valid_from_s)
    )]
    RevokedUntil {
        /// Tokens issued from this time on are valid, in Unix seconds.
        valid_from_s: i64,
        /// The time of the check, in Unix seconds.
        now_s: i64,
    },
}

impl TokenError {
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::Malformed
            | Self::Algorithm
            | Self::Critical
            | Self::UnknownKey
            | Self::Unknown
            | Self::Forged
            | Self::Claim { .. }
            | Self::NoPerson(_)
            | Self::OtherPurpose
            | Self::TooEarly => reason::TOKEN_INVALID,
            Self::TooManyUnknown => reason::OVERLOADED,
            Self::NoKeys => reason::PROVIDER_AWAY,
            Self::WrongIssuer(_) => reason::TOKEN_WRONG_ISSUER,
            Self::WrongAudience(_) => reason::TOKEN_WRONG_AUDIENCE,
            Self::Expired => reason::TOKEN_EXPIRED,
            Self::Revoked | Self::RevokedUntil { .. } => reason::TOKEN_REVOKED,
        }
    }

    /// Returns the metric label, which is more specific than the reason.
    pub const fn label(&self) -> &'static str {
        match self {
            Self::Malformed | Self::Algorithm | Self::Critical => "malformed",
            Self::UnknownKey | Self::TooManyUnknown => "unknown_key",
            Self::NoKeys => "no_keys",
            Self::Unknown => "unknown",
            Self::Forged => "forged",
            Self::Claim { .. } | Self::NoPerson(_) => "incomplete",
            Self::WrongIssuer(_) => "wrong_issuer",
            Self::WrongAudience(_) => "wrong_audience",
            Self::Expired => "expired",
            Self::TooEarly => "too_early",
            Self::OtherPurpose => "other_purpose",
            Self::Revoked | Self::RevokedUntil { .. } => "revoked",
        }
    }

    pub fn into_status(self) -> Status {
        match &self {
            Self::RevokedUntil { valid_from_s, now_s } => {
                let wait = Duration::from_secs(u64::try_from(valid_from_s.saturating_sub(*now_s)).unwrap_or(0));
                status::retryable(Code::Unauthenticated, self.reason(), self.to_string(), wait)
            }
            Self::TooManyUnknown => refuse::overloaded(&self.to_string(), UNKNOWN_KEYS_PER_ADDRESS),
            Self::NoKeys => refuse::unavailable(self.reason(), self.to_string()),
            _ => refuse::unauthenticated(self.reason(), &self.to_string()),
        }
    }
}

/// A token's claims. They are private data, so the type cannot be printed.
pub struct Claims(pub(super) Map<String, Value>);

/// Claims that have been validated.
pub struct Checked {
    pub issuer: Arc<str>,
    /// The user's identifier: the value of `sub`, or of the configured `person_claim`.
    pub subject: String,
    /// The value of `sub` if another claim identifies the user, and empty otherwise.
    pub(crate) former_subject: String,
    /// The user's e-mail address, or empty unless the issuer has verified it.
    pub(crate) verified_email: String,
    pub token_id: Option<Arc<str>>,
    pub issued_s: i64,
    pub expires_s: i64,
    pub operator: bool,
    /// Whether the `scope` claim contains `trunk`.
    pub(crate) trunk: bool,
}

impl Checked {
    /// Returns the request that finds the token's user.
    pub(crate) fn to_lookup(&self) -> ResolvePerson {
        ResolvePerson {
            issuer: self.issuer.to_string(),
            subject: self.subject.clone(),
            former_subject: self.former_subject.clone(),
            verified_email: self.verified_email.clone(),
            ..ResolvePerson::default()
        }
    }
}

/// The issuer and audience that tokens must have, and the claims that identify users and operators.
pub struct TokenRules {
    pub issuer: String,
    pub audience: String,
    pub person_claim: String,
    pub operators: OperatorRule,
    pub leeway: Leeway,
}

/// The tolerated skew of the issuer's clock, in seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leeway {
    ahead_s: i64,
    behind_s: i64,
}

impl Leeway {
    /// The leeway for tokens presented with calls. It is small, so that a token issued before a revocation cannot
    /// appear to be from long after it.
    pub const OF_CALLS: Self = Self { ahead_s: TOKEN_LEEWAY_S, behind_s: 0 };
    /// The leeway for tokens that come directly from the provider during sign-in or sign-out.
    pub(crate) const OF_SIGN_IN: Self = Self { ahead_s: SIGN_IN_LEEWAY_S, behind_s: SIGN_IN_LEEWAY_S };
}

impl Claims {
    /// Parses unsigned claims that were fetched directly from the issuer. `None` if they are not a JSON object.
    pub fn plain(json: &[u8]) -> Option<Self> {
        serde_json::from_slice(json).ok().map(Self)
    }

    /// Checks the issuer and audience of a token whose signature has been verified.
    pub(crate) fn check_parties(&self, rules: &TokenRules) -> Result<(), TokenError> {
        let issuer = self.text("iss").ok_or(TokenError::Claim { claim: "iss", wanted: "a string" })?;
        if issuer != rules.issuer {
            return Err(TokenError::WrongIssuer(rules.issuer.clone()));
        }
        match self.is_for(&rules.audience)? {
            true => Ok(()),
            false => Err(TokenError::WrongAudience(rules.audience.clone())),
        }
    }

    /// Checks that a token is valid now. Returns its issue time, and its expiry if it has one.
    pub(crate) fn check_times(&self, leeway: Leeway, now_us: i64) -> Result<(i64, Option<i64>), TokenError> {
        let now_s = now_us.div_euclid(1_000_000);
        let expires_s = self.time("exp")?;
        let issued_s = self.time("iat")?.ok_or(TokenError::Claim { claim: "iat", wanted: SECONDS })?;
        if expires_s.is_some_and(|expires_s| expires_s.saturating_add(leeway.behind_s) <= now_s) {
            return Err(TokenError::Expired);
        }
        let begins_s = self.time("nbf")?.map_or(issued_s, |begins| begins.max(issued_s));
        match begins_s > now_s.saturating_add(leeway.ahead_s) {
            true => Err(TokenError::TooEarly),
            false => Ok((issued_s, expires_s)),
        }
    }

    /// Checks issuer, audience and times, and extracts the holder. Required claims must be present and valid; a
    /// malformed optional claim does not reject the token.
    pub fn check(&self, rules: &TokenRules, now_us: i64) -> Result<Checked, TokenError> {
        self.check_parties(rules)?;
        let (issued_s, expires_s) = self.check_times(rules.leeway, now_us)?;
        let expires_s = expires_s.ok_or(TokenError::Claim { claim: "exp", wanted: SECONDS })?;
        let name = |claim| self.text(claim).filter(|name| (1..=MAX_SUBJECT_BYTES).contains(&name.len()));
        let subject = name("sub").ok_or(TokenError::Claim { claim: "sub", wanted: "a string of 1 to 256 bytes" })?;
        // Keep `sub` as the former subject, so that a user who was first known by `sub` keeps their identity.
        let (subject, former_subject) = match rules.person_claim.as_str() {
            "sub" => (subject, ""),
            other => (name(other).ok_or_else(|| TokenError::NoPerson(other.to_owned()))?, subject),
        };
        Ok(Checked {
            issuer: rules.issuer.as_str().into(),
            subject: subject.to_owned(),
            former_subject: former_subject.to_owned(),
            verified_email: self.verified_email().unwrap_or_default().to_owned(),
            // An id that is empty, or too long to be revoked, is treated as absent.
            token_id: self.text("jti").filter(|id| (1..=MAX_TOKEN_ID_BYTES).contains(&id.len())).map(Into::into),
            issued_s: issued_at(&rules.issuer, issued_s, expires_s, now_us.div_euclid(1_000_000)),
            expires_s,
            operator: rules.operators.matches(&self.0),
            trunk: self.text("scope").is_some_and(|scope| scope.split_ascii_whitespace().any(|word| word == "trunk")),
        })
    }

    /// Returns the e-mail address if the issuer has verified it. Entra ID says so in `xms_edov`, and Amazon Cognito
    /// in a string.
    pub(crate) fn verified_email(&self) -> Option<&str> {
        let is_true = |claim: &str| self.0.get(claim).is_some_and(|value| value == true || value == "true");
        let is_verified = is_true("email_verified") || is_true("xms_edov");
        self.text("email").filter(|email| is_verified && email.len() <= MAX_SUBJECT_BYTES)
    }

    /// Returns whether the operator claim is present, whatever its value.
    pub(crate) fn has_operator_claim(&self, rule: &OperatorRule) -> bool {
        rule.is_present(&self.0)
    }

    pub(crate) fn grants_operator(&self, rule: &OperatorRule) -> bool {
        rule.matches(&self.0)
    }

    /// Rejects tokens that were not issued for API calls (RFC 8725, 3.12). `kind` is the header's `typ`.
    pub(super) fn check_purpose(&self, kind: &str) -> Result<(), TokenError> {
        let kind = kind.to_ascii_lowercase();
        let kind = kind.strip_prefix("application/").unwrap_or(&kind);
        let is_access = kind == "at+jwt";
        if (kind.ends_with("+jwt") && !is_access) || self.get("events").is_some() {
            return Err(TokenError::OtherPurpose);
        }
        // A `nonce` marks an ID token. However, Keycloak's access tokens also had a `nonce` before release 25.
        let is_access =
            is_access || self.text("typ") == Some("Bearer") || ["scope", "scp"].iter().any(|it| self.get(it).is_some());
        if self.get("nonce").is_some() && !is_access { Err(TokenError::OtherPurpose) } else { Ok(()) }
    }

    pub fn get(&self, claim: &str) -> Option<&Value> {
        self.0.get(claim)
    }

    pub fn text(&self, claim: &str) -> Option<&str> {
        self.get(claim)?.as_str()
    }

    /// Returns a time claim, if present. A malformed value is an error and is not ignored, since the claim restricts
    /// the token.
    fn time(&self, claim: &'static str) -> Result<Option<i64>, TokenError> {
        match self.0.get(claim) {
            None | Some(Value::Null) => Ok(None),
            // The cast saturates, so an out-of-range time does not wrap around to a valid time.
            Some(time) => match time.as_f64() {
                Some(seconds) => Ok(Some(seconds as i64)),
                None => Err(TokenError::Claim { claim, wanted: SECONDS }),
            },
        }
    }

    fn is_for(&self, audience: &str) -> Result<bool, TokenError> {
        match self.0.get("aud") {
            Some(Value::String(one)) => Ok(one == audience),
            Some(Value::Array(many)) => Ok(many.iter().any(|one| one.as_str() == Some(audience))),
            _ => Err(TokenError::Claim { claim: "aud", wanted: "a string or a list of strings" }),
        }
    }
}

const SECONDS: &str = "a number of seconds since 1970";

/// The issuer prefixes of Entra ID: global, US government, China, and version 1.
const ENTRA_ID: [&str; 4] = [
    "https://login.microsoftonline.com/",
    "https://login.microsoftonline.us/",
    "https://login.partner.microsoftonline.cn/",
    "https://sts.windows.net/",
];
/// Entra ID backdates `iat` and `nbf` by this many seconds.
const BACKDATED_S: i64 = 300;
/// The minimum lifetime of an Entra ID token, in seconds from its real issue time.
const ENTRA_LIFE_S: i64 = 3_600;

/// The token's real issue time, corrected for Entra ID's backdating. Revocations are compared with it.
fn issued_at(issuer: &str, claimed_s: i64, expires_s: i64, now_s: i64) -> i64 {
    let is_backdated = ENTRA_ID.iter().any(|prefix| issuer.starts_with(prefix))
        && expires_s.saturating_sub(claimed_s) >= BACKDATED_S + ENTRA_LIFE_S
        // The corrected time cannot lie in the future.
        && claimed_s.saturating_add(BACKDATED_S) <= now_s.saturating_add(TOKEN_LEEWAY_S);
    if is_backdated { claimed_s + BACKDATED_S } else { claimed_s }
}
