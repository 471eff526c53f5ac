//! A user's claims, taken from the ID token first, then from the access token and UserInfo.
//!
//! The source of each claim depends on the provider. By the standard, an ID token from a code exchange has no profile
//! claims (OpenID Connect Core, 5.4), and Okta, GitLab and Zitadel follow that. Keycloak puts roles only into access
//! tokens.

use serde_json::Value;

use super::provider::{OidcError, ProviderSignIn};
use crate::auth::{Checked, Claims, OperatorRule};

/// The claims from each source, starting with the ID token.
pub(super) struct ProfileClaims(Vec<Claims>);

impl ProfileClaims {
    pub(super) fn from_id_token(id_token: Claims) -> Self {
        Self(vec![id_token])
    }

    /// Adds claims from another source, if they have the same subject.
    pub(super) fn add(&mut self, more: Option<Claims>) {
        let is_same = |more: &Claims| more.text("sub").is_some() && more.text("sub") == self.0[0].text("sub");
        let same = more.filter(is_same);
        self.0.extend(same);
    }

    /// Returns whether any claim is missing that UserInfo may provide.
    pub(super) fn needs_userinfo(&self, required: &[(String, String)], operators: &OperatorRule) -> bool {
        ["name", "email"].iter().any(|claim| self.text(claim).is_empty())
            || required.iter().any(|(claim, _)| self.get(claim).is_none())
            || !self.0.iter().any(|claims| claims.has_operator_claim(operators))
    }

    /// Checks the required claims, and assembles the result of the sign-in.
    pub(super) fn to_sign_in(
        &self,
        who: Checked,
        required: &[(String, String)],
        operators: &OperatorRule,
    ) -> Result<ProviderSignIn, OidcError> {
        if let Some((claim, _)) = required.iter().find(|(claim, value)| !self.has(claim, value)) {
            return Err(OidcError::Required(claim.clone()));
        }
        let operator = who.operator || self.0.iter().any(|claims| claims.grants_operator(operators));
        if !operator && self.is_omitted(&operators.claim) {
            tracing::warn!(
                claim = operators.claim,
                "the identity provider omitted this claim because the user is in too many groups, so it cannot grant \
                 the operator role: use application roles instead"
            );
        }
        let verified_email = self.0.iter().find_map(Claims::verified_email).unwrap_or_default().to_owned();
        let who = Checked { operator, verified_email, ..who };
        Ok(ProviderSignIn { who, name: self.name(), email: self.text("email"), session: self.text("sid") })
    }

    fn name(&self) -> String {
        let whole = format!("{} {}", self.text("given_name"), self.text("family_name")).trim().to_owned();
        let names = [self.text("name"), whole, self.text("preferred_username"), self.text("nickname")];
        names.into_iter().find(|name| !name.is_empty()).unwrap_or_default()
    }

    fn text(&self, claim: &str) -> String {
        self.get(claim).and_then(Value::as_str).unwrap_or_default().trim().to_owned()
    }

    fn get(&self, claim: &str) -> Option<&Value> {
        let is_present = |value: &&Value| !value.is_null() && value.as_str() != Some("");
        self.0.iter().find_map(|claims| claims.get(claim).filter(is_present))
    }

    fn has(&self, claim: &str, value: &str) -> bool {
        match self.get(claim) {
            Some(Value::String(text)) => text == value,
            Some(Value::Bool(flag)) => flag.to_string() == value,
            Some(Value::Array(many)) => many.iter().any(|one| one.as_str() == Some(value)),
            _ => false,
        }
    }

    /// Returns whether the provider says that it omitted this claim (OpenID Connect Core, 5.6.2), as Entra ID does for
    /// users in more than 200 groups.
    fn is_omitted(&self, claim: &str) -> bool {
        self.get("_claim_names").is_some_and(|names| names.get(claim).is_some())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn claims(json: &Value) -> Claims {
        Claims::plain(json.to_string().as_bytes()).unwrap()
    }

    fn who() -> Checked {
        let text = str::to_owned;
        let (subject, former_subject) = (text("1"), String::new());
        Checked {
            issuer: "i".into(),
            subject,
            former_subject,
            verified_email: String::new(),
            token_id: None,
            issued_s: 0,
            expires_s: 0,
            operator: false,
            trunk: false,
        }
    }

    fn operators(claim: &str) -> OperatorRule {
        OperatorRule { claim: claim.to_owned(), values: vec!["operator".to_owned()] }
    }

    fn sign_in(
        profile: &ProfileClaims,
        required: &[(String, String)],
        claim: &str,
    ) -> Result<ProviderSignIn, OidcError> {
        profile.to_sign_in(who(), required, &operators(claim))
    }

    #[test]
    fn claims_missing_from_id_token_come_from_other_sources() {
        // Keycloak's defaults: see `OIDCLoginProtocolFactory.initBuiltIns`.
        let mut profile = ProfileClaims::from_id_token(claims(&json!({"sub": "1", "name": "Zoe", "sid": "s"})));
        let roles = operators("realm_access.roles");
        assert!(profile.needs_userinfo(&[], &roles));
        profile.add(Some(claims(
            &json!({"sub": "1", "realm_access": {"roles": ["operator"]}, "email": "zoe@example.com"}),
        )));
        assert!(
            !profile.needs_userinfo(&[], &roles)
                && profile.needs_userinfo(&[("hd".to_owned(), "example.com".to_owned())], &roles)
        );
        assert!(profile.needs_userinfo(&[], &operators("groups")), "groups may appear only in UserInfo");
        profile.add(Some(claims(&json!({"sub": "1", "name": "Another", "hd": "example.com"}))));
        let sign_in = sign_in(&profile, &[("hd".to_owned(), "example.com".to_owned())], "realm_access.roles").unwrap();
        assert_eq!(
            (sign_in.name.as_str(), sign_in.email.as_str(), sign_in.session.as_str()),
            ("Zoe", "zoe@example.com", "s")
        );
        assert!(sign_in.who.operator);
    }

    #[test]
    fn claims_for_a_different_subject_are_ignored() {
        let mut profile = ProfileClaims::from_id_token(claims(&json!({"sub": "1", "preferred_username": "zoe"})));
        profile.add(Some(claims(&json!({"sub": "2", "name": "Mallory", "roles": "operator", "hd": "example.com"}))));
        profile.add(Some(claims(&json!({"name": "Nobody"}))));
        let zoe = sign_in(&profile, &[], "roles").unwrap();
        assert_eq!((zoe.name.as_str(), zoe.who.operator), ("zoe", false));
        let required = [("hd".to_owned(), "example.com".to_owned())];
        assert!(matches!(sign_in(&profile, &required, "roles"), Err(OidcError::Required(_))));
    }

    #[test]
    fn omitted_groups_claim_is_detected() {
        let profile = ProfileClaims::from_id_token(claims(
            &json!({"sub": "1", "_claim_names": {"groups": "src1"}, "_claim_sources": {}}),
        ));
        assert!(profile.is_omitted("groups") && !profile.is_omitted("roles"));
    }
}
