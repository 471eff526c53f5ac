//! Decides whether a token belongs to an operator, based on a claim whose format differs between providers.

use serde_json::{Map, Value};

/// Claims that OAuth defines as space-separated lists (RFC 6749). Others are compared whole, so that the role `machine
/// operator` does not match `operator`.
const SPACE_SEPARATED: [&str; 2] = ["scope", "scp"];

/// The claim that identifies operators, and the values that mark one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OperatorRule {
    /// The claim's name; a dotted path selects a nested claim.
    pub claim: String,
    pub values: Vec<String>,
}

impl OperatorRule {
    pub(super) fn is_present(&self, claims: &Map<String, Value>) -> bool {
        find(claims, &self.claim).is_some()
    }

    /// Returns whether the holder of these claims is an operator. A missing claim, or a claim in an unknown format,
    /// gives false.
    pub(super) fn matches(&self, claims: &Map<String, Value>) -> bool {
        let Some((name, found)) = find(claims, &self.claim) else { return false };
        let wanted = |value: &str| self.values.iter().any(|operator| operator == value);
        match found {
            Value::String(text) if SPACE_SEPARATED.contains(&name) => text.split_ascii_whitespace().any(wanted),
            Value::Array(values) => values.iter().filter_map(value).any(wanted),
            one => value(one).is_some_and(wanted),
        }
    }
}

/// Extracts a single value: a string, or an object with a `value` field as in SCIM (RFC 7643).
fn value(value: &Value) -> Option<&str> {
    value.as_str().or_else(|| value.get("value")?.as_str())
}

/// Finds a claim, and returns it with the last part of its name. The name is tried literally first, since it may be a
/// URL, and then as a dotted path such as Keycloak's `realm_access.roles`.
fn find<'a, 'b>(claims: &'a Map<String, Value>, name: &'b str) -> Option<(&'b str, &'a Value)> {
    if let Some(found) = claims.get(name) {
        return Some((name, found));
    }
    let within = |(dot, _): (usize, &str)| find(claims.get(&name[..dot])?.as_object()?, &name[dot + 1..]);
    name.match_indices('.').find_map(within)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    // Promise tokens-are-checked.
    #[test]
    fn operator_claim_is_recognised_in_all_provider_formats() {
        let cases = [
            ("roles", json!({"roles": ["staff", "operator"]}), true),
            ("roles", json!({"roles": "operator"}), true),
            ("roles", json!({"roles": [{"value": "operator", "primary": true}]}), true),
            ("scope", json!({"scope": "openid operator"}), true),
            ("scp", json!({"scp": ["openid", "operator"]}), true),
            ("realm_access.roles", json!({"realm_access": {"roles": ["operator"]}}), true),
            (
                "resource_access.chat.example.roles",
                json!({"resource_access": {"chat.example": {"roles": "operator"}}}),
                true,
            ),
            ("https://example.com/roles", json!({"https://example.com/roles": ["operator"]}), true),
            ("roles", json!({"roles": "machine operator"}), false),
            ("roles", json!({"roles": ["machine operator", "Operator", ""]}), false),
            ("roles", json!({"roles": {"operator": false}}), false),
            ("roles", json!({"roles": null}), false),
            ("roles", json!({"roles": 7}), false),
            ("roles", json!({"roles": [["operator"], 7, null]}), false),
            ("roles", json!({}), false),
            ("realm_access.roles", json!({"realm_access": "operator", "roles": "operator"}), false),
        ];
        for (claim, claims, wanted) in cases {
            let rule =
                OperatorRule { claim: claim.to_owned(), values: vec!["admin".to_owned(), "operator".to_owned()] };
            assert_eq!(rule.matches(claims.as_object().unwrap()), wanted, "{claim} of {claims}");
        }
    }
}
