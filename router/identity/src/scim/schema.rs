//! The discovery endpoints: RFC 7643, 5 to 7.

use serde_json::{Value, json};

/// The core schemas of users and of groups.
pub(super) const CORE: [&str; 2] =
    ["urn:ietf:params:scim:schemas:core:2.0:User", "urn:ietf:params:scim:schemas:core:2.0:Group"];
pub(super) const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
pub(super) const LIST: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";

const CONFIG: &str = "urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig";
const TYPE: &str = "urn:ietf:params:scim:schemas:core:2.0:ResourceType";
const SCHEMA: &str = "urn:ietf:params:scim:schemas:core:2.0:Schema";

/// Returns the `ServiceProviderConfig`, which lists the supported features. `base` is the SCIM base URL.
pub(super) fn config(base: &str) -> Value {
    let bearer = json!({
        "type": "oauthbearertoken",
        "name": "Bearer token",
        "description": "A token with the scope `provision`",
        "primary": true,
    });
    json!({
        "schemas": [CONFIG],
        "patch": {"supported": true},
        "bulk": {"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
        "filter": {"supported": true, "maxResults": super::MAX_COUNT},
        "changePassword": {"supported": false},
        "sort": {"supported": false},
        "etag": {"supported": true},
        "authenticationSchemes": [bearer],
        "meta": {"resourceType": "ServiceProviderConfig", "location": format!("{base}/ServiceProviderConfig")},
    })
}

pub(super) fn types(base: &str) -> Vec<Value> {
    let of = |id: &str, endpoint: &str, schema: &str, extensions: Value| {
        json!({
            "schemas": [TYPE],
            "id": id,
            "name": id,
            "endpoint": endpoint,
            "schema": schema,
            "schemaExtensions": extensions,
            "meta": {"resourceType": "ResourceType", "location": format!("{base}/ResourceTypes/{id}")},
        })
    };
    let enterprise = json!([{"schema": ENTERPRISE, "required": false}]);
    vec![of("User", "/Users", CORE[0], enterprise), of("Group", "/Groups", CORE[1], json!([]))]
}

/// Returns the schemas, with the attributes that are stored. Other attributes that a provider sends are also stored and
/// returned.
pub(super) fn schemas(base: &str) -> Vec<Value> {
    let of = |id: &str, name: &str, attributes: Vec<Value>| {
        json!({
            "schemas": [SCHEMA],
            "id": id,
            "name": name,
            "description": name,
            "attributes": attributes,
            "meta": {"resourceType": "Schema", "location": format!("{base}/Schemas/{id}")},
        })
    };
    let texts = |names: &[&str]| names.iter().map(|name| text(name)).collect::<Vec<_>>();
    let mut user = vec![with(text("userName"), &[("required", json!(true)), ("uniqueness", json!("server"))])];
    user.push(complex("name", false, texts(&["formatted", "familyName", "givenName", "middleName"])));
    user.extend(texts(&["displayName", "nickName", "title", "userType", "preferredLanguage", "locale", "timezone"]));
    user.push(attribute("active", "boolean", false));
    for name in ["emails", "phoneNumbers"] {
        let mut parts = texts(&["value", "type"]);
        parts.push(attribute("primary", "boolean", false));
        user.push(complex(name, true, parts));
    }
    let enterprise = texts(&["employeeNumber", "costCenter", "organization", "division", "department"]);
    let once = [("mutability", json!("immutable"))];
    let reference = with(
        attribute("$ref", "reference", false),
        &[("referenceTypes", json!(["User"])), ("mutability", json!("immutable"))],
    );
    let group = vec![
        with(text("displayName"), &[("required", json!(true)), ("uniqueness", json!("server"))]),
        complex("members", true, vec![with(text("value"), &once), reference]),
    ];
    vec![of(CORE[0], "User", user), of(CORE[1], "Group", group), of(ENTERPRISE, "EnterpriseUser", enterprise)]
}

fn attribute(name: &str, form: &str, many: bool) -> Value {
    json!({
        "name": name,
        "type": form,
        "multiValued": many,
        "description": name,
        "required": false,
        "caseExact": false,
        "mutability": "readWrite",
        "returned": "default",
        "uniqueness": "none",
    })
}

fn text(name: &str) -> Value {
    attribute(name, "string", false)
}

fn complex(name: &str, many: bool, parts: Vec<Value>) -> Value {
    with(attribute(name, "complex", many), &[("subAttributes", parts.into())])
}

fn with(mut attribute: Value, more: &[(&str, Value)]) -> Value {
    more.iter().for_each(|(name, value)| attribute[*name] = value.clone());
    attribute
}
