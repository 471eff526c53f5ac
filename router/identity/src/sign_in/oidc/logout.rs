//! Ends sessions when the provider reports a sign-out (OpenID Connect Back-Channel Logout 1.0).

use hansard_domain::meta::deferred::Logout;
use hansard_domain::meta::identity::{Attribute, Credential, CredentialKind};
use hansard_domain::{CredentialId, RequestId};
use hansard_proto::rpc::Status;

use super::provider::OidcError;
use crate::auth::{Claims, TokenRules};
use crate::sign_in::SignIn;

/// The event that a logout token must contain.
const EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";
const MAX_AGE_S: i64 = 300;

/// The user and session that a logout token names.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SignedOut {
    /// The user's subject at the provider, or empty if the token has none.
    subject: String,
    /// The provider's session id, or empty to end all of the user's sessions.
    session: String,
}

impl SignedOut {
    /// Validates the claims of a logout token whose signature has been verified.
    pub(super) fn read(claims: &Claims, rules: &TokenRules, now_us: i64) -> Result<Self, OidcError> {
        if claims.get("events").and_then(|events| events.get(EVENT)).is_none() {
            return Err(OidcError::Logout("`events` has no logout event"));
        }
        // Otherwise an ID token could pass as a logout token.
        if claims.get("nonce").is_some() {
            return Err(OidcError::Logout("`nonce` is not allowed"));
        }
        claims.check_parties(rules)?;
        // Many providers omit `exp`, which the standard did not require until December 2023.
        let (issued_s, _) = claims.check_times(rules.leeway, now_us)?;
        if issued_s + MAX_AGE_S < now_us.div_euclid(1_000_000) {
            return Err(OidcError::Logout("the token is too old"));
        }
        let text = |claim: &str| claims.text(claim).filter(|text| !text.is_empty());
        let subject = text(&rules.person_claim).or_else(|| text("sub")).unwrap_or_default().to_owned();
        let session = text("sid").unwrap_or_default().to_owned();
        match subject.is_empty() && session.is_empty() {
            true => Err(OidcError::Logout("it names neither a user (`sub`) nor a session (`sid`)")),
            false => Ok(Self { subject, session }),
        }
    }

    /// Ends the browser sessions that the token names. The user's API tokens are not affected.
    pub(super) async fn end(&self, sign_in: &SignIn) -> Result<(), Status> {
        let accounts = sign_in.identity.accounts();
        let mut holder = accounts.by_session(&self.session).await?;
        let mut logouts = Vec::from_iter((!self.session.is_empty()).then(|| Logout::of_session(&self.session)));
        if holder.is_none() && !self.subject.is_empty() {
            holder = accounts.known(sign_in.identity.auth.issuer(), &self.subject).await?;
            let of_user = if self.session.is_empty() { Logout::User } else { Logout::Unnamed };
            logouts.extend(holder.as_ref().map(|holder| of_user(holder.person)));
        }
        // The sessions that `meta` knows must end even if this fails.
        let recorded = record_for_offices(sign_in, logouts).await;
        let Some(holder) = holder else { return recorded };
        for id in self.sessions_to_end(&accounts.credentials(&holder, CredentialKind::Browser).await?) {
            accounts.end(&holder, RequestId::of_sign_out(sign_in.identity.entropy.id()), id).await?;
        }
        recorded
    }

    /// Selects the sessions to end. If no session has the token's session id, selects the sessions that began without
    /// an id, since the token may refer to any of them.
    fn sessions_to_end(&self, browsers: &[(CredentialId, Credential)]) -> Vec<CredentialId> {
        let named = |name: &str| -> Vec<CredentialId> {
            let fitting = browsers.iter().filter(|(_, row)| row.attributes.text(Attribute::ExternalId) == name);
            fitting.map(|(id, _)| *id).collect()
        };
        if self.session.is_empty() {
            return browsers.iter().map(|(id, _)| *id).collect();
        }
        let found = named(&self.session);
        if found.is_empty() { named("") } else { found }
    }
}

/// Records a logout for the sessions that this router cannot see, because its office or another one is isolated.
async fn record_for_offices(sign_in: &SignIn, logouts: Vec<Logout>) -> Result<(), Status> {
    let identity = &sign_in.identity;
    if identity.directory.has_homes() {
        for logout in logouts {
            let request = RequestId::from_bytes(identity.entropy.id());
            identity.accounts().record_logout(request, logout, sign_in.config.browser_session_s()).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use hansard_domain::PersonId;
    use hansard_domain::meta::identity::Attributes;
    use serde_json::{Value, json};

    use super::*;
    use crate::auth::{Leeway, OperatorRule};

    const NOW_S: i64 = 1_800_000_000;

    /// Validates the claims of a Keycloak logout token (`DefaultTokenManager.initLogoutToken`), with these overrides.
    fn read(change: &Value) -> Result<SignedOut, OidcError> {
        let mut claims = json!({
            "iss": "https://id", "aud": "hansard", "iat": NOW_S, "exp": NOW_S + 120, "jti": "j", "typ": "Logout",
            "sub": "zoe", "sid": "office", "events": {EVENT: {}},
        });
        for (name, value) in change.as_object().unwrap() {
            claims[name] = value.clone();
        }
        let rules = TokenRules {
            issuer: "https://id".to_owned(),
            audience: "hansard".to_owned(),
            person_claim: "sub".to_owned(),
            operators: OperatorRule { claim: String::new(), values: vec![] },
            leeway: Leeway::OF_SIGN_IN,
        };
        SignedOut::read(&Claims::plain(claims.to_string().as_bytes()).unwrap(), &rules, NOW_S * 1_000_000)
    }

    #[test]
    fn only_valid_logout_tokens_are_accepted() {
        for good in
            [json!({}), json!({"exp": null}), json!({"iat": NOW_S + 30}), json!({"sid": null}), json!({"sub": null})]
        {
            assert!(read(&good).is_ok(), "{good}");
        }
        for bad in [
            json!({"nonce": "n"}),
            json!({"events": {}}),
            json!({"aud": "other"}),
            json!({"iss": "https://other"}),
            json!({"iat": NOW_S - 301}),
            json!({"exp": NOW_S - 300}),
            json!({"sid": null, "sub": null}),
        ] {
            assert!(read(&bad).is_err(), "{bad}");
        }
    }

    // Promise sign-in-is-safe.
    #[test]
    fn logout_ends_the_named_session_or_all_without_sid() {
        let browser = |number: u8, named: &str| {
            let attributes = Attributes::default().with(Attribute::ExternalId, named);
            let (kind, person) = (CredentialKind::Browser, PersonId::from_bytes([1; 16]));
            let row = Credential { kind, person, created_us: 0, attributes, data: "".into() };
            (CredentialId::from_bytes([number; 16]), row)
        };
        let all = [browser(1, "office"), browser(2, "phone"), browser(3, ""), browser(4, "office")];
        let ended = |change: Value| {
            let sessions_to_end = read(&change).unwrap().sessions_to_end(&all);
            sessions_to_end.iter().map(|id| id.as_bytes()[0]).collect::<Vec<_>>()
        };
        assert_eq!(ended(json!({})), [1, 4]);
        assert_eq!(ended(json!({"sid": null})), [1, 2, 3, 4]);
        assert_eq!(ended(json!({"sid": "elsewhere"})), [3]);
    }
}
