//! `PATCH` operations: RFC 7644, 3.5.2, and the dialects of Entra ID and Okta.

use serde_json::{Map, Value, json};

use super::error::Refused;
use super::path::{Path, get, key, same};
use super::schema::ENTERPRISE;

const MAX_OPERATIONS: usize = 1_000;
/// The boolean attributes, whose values may also be sent as strings.
const BOOLEAN_ATTRIBUTES: [&str; 2] = ["active", "primary"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Op {
    Add,
    Replace,
    Remove,
}

/// One change of one attribute.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Operation {
    pub(super) op: Op,
    pub(super) path: Path,
    /// Null if there is none.
    pub(super) value: Value,
}

pub(super) fn operations(body: &Map<String, Value>) -> Result<Vec<Operation>, Refused> {
    let wanted = || Refused::bad("invalidSyntax", "the body must contain `Operations`, a list of at most 1,000 items");
    let listed =
        get(body, "Operations").and_then(Value::as_array).filter(|all| (1..=MAX_OPERATIONS).contains(&all.len()));
    let mut found = Vec::new();
    for one in listed.ok_or_else(wanted)? {
        let one = one.as_object().ok_or_else(wanted)?;
        let op = get(one, "op").and_then(Value::as_str).unwrap_or_default();
        let op = match op.to_ascii_lowercase().as_str() {
            "add" => Op::Add,
            "replace" => Op::Replace,
            "remove" => Op::Remove,
            _ => return Err(Refused::bad("invalidSyntax", "`op` must be add, replace or remove")),
        };
        let value = get(one, "value").cloned().unwrap_or_default();
        match (get(one, "path").and_then(Value::as_str), value) {
            (Some(path), value) => expand(op, Path::parse(path)?, value, &mut found)?,
            (None, Value::Object(values)) if op != Op::Remove => {
                for (name, value) in values {
                    let path = Path::parse(&name)?;
                    // As in a resource, an object keyed by a schema holds all attributes of that extension.
                    let is_extension =
                        value.is_object() && path.schema.as_deref().is_some_and(|schema| schema != ENTERPRISE);
                    expand(op, if is_extension { Path::whole(name) } else { path }, value, &mut found)?;
                }
            }
            (None, _) => {
                return Err(Refused::bad("noTarget", "without `path`, `value` must contain the attributes to set"));
            }
        }
    }
    Ok(found)
}

/// Refuses operations that remove a required attribute.
pub(super) fn check_not_removed(operations: &[Operation], attribute: &str) -> Result<(), Refused> {
    match operations.iter().any(|one| one.op == Op::Remove && one.path.is(attribute)) {
        true => {
            Err(Refused::bad("mutability", format!("`{attribute}` is required: it can be replaced but not removed")))
        }
        false => Ok(()),
    }
}

/// Expands an operation on a whole extension into one operation per attribute.
fn expand(op: Op, path: Path, value: Value, found: &mut Vec<Operation>) -> Result<(), Refused> {
    match value {
        Value::Object(values) if path.attribute.is_empty() => {
            for (name, value) in values {
                let path = Path { schema: path.schema.clone(), ..Path::parse(&name)? };
                found.push(Operation { op, path, value });
            }
        }
        value => found.push(Operation { op, path, value }),
    }
    Ok(())
}

impl Operation {
    pub(super) fn apply(&self, resource: &mut Map<String, Value>) -> Result<(), Refused> {
        let Some(schema) = &self.path.schema else { return self.change(resource) };
        // Okta's schema names have an extra last segment, which is parsed as if it were an attribute.
        let longer = key(resource, &format!("{schema}:{}", self.path.attribute));
        if let (Value::Object(values), true) = (&self.value, resource.get(&longer).is_some_and(Value::is_object)) {
            let within = |(name, value): (&String, &Value)| {
                let path = Path { schema: Some(longer.clone()), ..Path::parse(name)? };
                Operation { op: self.op, path, value: value.clone() }.apply(resource)
            };
            return values.iter().try_for_each(within);
        }
        let name = key(resource, schema);
        if self.path.attribute.is_empty() {
            resource.remove(&name);
            return Ok(());
        }
        let extension = resource.entry(name.clone()).or_insert_with(|| json!({}));
        self.change(extension.as_object_mut().ok_or_else(mismatch)?)?;
        if extension.as_object().is_some_and(Map::is_empty) {
            resource.remove(&name);
        }
        Ok(())
    }

    fn change(&self, object: &mut Map<String, Value>) -> Result<(), Refused> {
        let name = key(object, &self.path.attribute);
        match (&self.path.filter[..], &self.path.part) {
            ([], None) if self.op == Op::Remove => match (object.get_mut(&name), &self.value) {
                // Entra ID lists the values to remove in `value`.
                (Some(Value::Array(there)), Value::Array(gone)) => {
                    there.retain(|one| !gone.iter().any(|it| matches_fields(one, it)))
                }
                _ => drop(object.remove(&name)),
            },
            ([], None) => self.set_whole(object, &name)?,
            ([], Some(part)) => match object.entry(name.clone()).or_insert_with(|| json!({})) {
                Value::Object(whole) => self.set(whole, part)?,
                Value::Array(all) => {
                    all.iter_mut().filter_map(Value::as_object_mut).try_for_each(|one| self.set(one, part))?;
                }
                _ => return Err(mismatch()),
            },
            (filter, part) => {
                let all = object.entry(name.clone()).or_insert_with(|| json!([]));
                self.change_matching(all.as_array_mut().ok_or_else(mismatch)?, filter, part.as_deref())?;
            }
        }
        let empty = |value: &Value| match value {
            Value::Array(all) => all.is_empty(),
            Value::Object(all) => all.is_empty(),
            value => value.is_null(),
        };
        if object.get(&name).is_some_and(empty) {
            object.remove(&name);
        }
        Ok(())
    }

    fn set_whole(&self, object: &mut Map<String, Value>, name: &str) -> Result<(), Refused> {
        let value = normalize(name, &self.value)?;
        match (object.get_mut(name).filter(|_| self.op == Op::Add), value) {
            (Some(Value::Array(there)), Value::Array(more)) => {
                for one in more {
                    if !there.contains(&one) {
                        there.push(one);
                    }
                }
            }
            (Some(Value::Object(there)), Value::Object(more)) => there.extend(more),
            (_, value) => drop(object.insert(name.to_owned(), value)),
        }
        Ok(())
    }

    /// Sets or removes a sub-attribute of a complex value.
    fn set(&self, whole: &mut Map<String, Value>, part: &str) -> Result<(), Refused> {
        let name = key(whole, part);
        match self.op {
            Op::Remove => drop(whole.remove(&name)),
            Op::Add | Op::Replace => drop(whole.insert(name.clone(), normalize(&name, &self.value)?)),
        }
        Ok(())
    }

    fn change_matching(
        &self,
        all: &mut Vec<Value>,
        filter: &[(String, Value)],
        part: Option<&str>,
    ) -> Result<(), Refused> {
        let fits = |one: &Value| {
            let has = |(name, wanted): &(String, Value)| get(one.as_object()?, name).map(|found| same(found, wanted));
            filter.iter().all(|wanted| has(wanted).unwrap_or(false))
        };
        if self.op == Op::Remove && part.is_none() {
            all.retain(|one| !fits(one));
            return Ok(());
        }
        if self.op != Op::Remove && !all.iter().any(fits) {
            // Providers also use a filtered path to create a value that does not exist yet.
            all.push(Value::Object(filter.iter().cloned().collect()));
        }
        for one in all.iter_mut().filter(|one| fits(one)) {
            let one = one.as_object_mut().ok_or_else(mismatch)?;
            match (part, &self.value) {
                (Some(part), _) => self.set(one, part)?,
                (None, Value::Object(more)) => {
                    for (name, value) in more {
                        one.insert(key(one, name), normalize(name, value)?);
                    }
                }
                (None, _) => return Err(mismatch()),
            }
        }
        Ok(())
    }
}

/// Whether a value matches all fields of `named`.
fn matches_fields(one: &Value, named: &Value) -> bool {
    match (one, named) {
        (Value::Object(one), Value::Object(named)) => {
            !named.is_empty()
                && named.iter().all(|(name, value)| get(one, name).is_some_and(|found| same(found, value)))
        }
        _ => same(one, named),
    }
}

/// Normalises boolean attributes, which Entra ID sends as strings.
fn normalize(name: &str, value: &Value) -> Result<Value, Refused> {
    if !BOOLEAN_ATTRIBUTES.iter().any(|truth| truth.eq_ignore_ascii_case(name)) || value.is_null() {
        return Ok(value.clone());
    }
    [true, false]
        .into_iter()
        .map(Value::Bool)
        .find(|truth| same(truth, value))
        .ok_or_else(|| Refused::bad("invalidValue", format!("`{name}` must be true or false")))
}

fn mismatch() -> Refused {
    Refused::bad("invalidValue", "the value does not match the attribute's type")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patched(resource: Value, operations: Value) -> Value {
        let Value::Object(mut resource) = resource else { panic!("the resource must be an object") };
        let body = json!({"Operations": operations});
        for one in super::operations(body.as_object().unwrap()).unwrap() {
            one.apply(&mut resource).unwrap();
        }
        resource.into()
    }

    // Promise directory-is-synced.
    #[test]
    fn entra_id_and_okta_patches_deactivate_a_user() {
        for operation in [
            json!({"op": "Replace", "path": "active", "value": "False"}),
            json!({"op": "Add", "path": "active", "value": "False"}),
            json!({"op": "replace", "value": {"active": false}}),
        ] {
            assert_eq!(patched(json!({"active": true}), json!([operation])), json!({"active": false}), "{operation}");
        }
    }

    #[test]
    fn dotted_and_extension_attributes_are_set_without_a_path() {
        let value = json!({"name.givenName": "Kkom", format!("{ENTERPRISE}:employeeNumber"): "A1"});
        let found = patched(json!({"name": {"familyName": "X"}}), json!([{"op": "replace", "value": value}]));
        assert_eq!(
            found,
            json!({"name": {"familyName": "X", "givenName": "Kkom"}, ENTERPRISE: {"employeeNumber": "A1"}})
        );
        let whole = json!([{"op": "add", "path": ENTERPRISE, "value": {"department": "D"}}]);
        assert_eq!(patched(json!({}), whole), json!({ENTERPRISE: {"department": "D"}}));
    }

    #[test]
    fn entra_id_and_okta_patches_change_custom_extensions() {
        // Microsoft, "Develop a SCIM endpoint": `tag`.
        let own = "urn:ietf:params:scim:schemas:extension:CustomExtensionName:2.0:User";
        let by_path = json!([
            {"op": "Replace", "path": format!("{own}:tag"), "value": "701985"},
            {"op": "Replace", "path": "active", "value": "False"},
        ]);
        let user = json!({own: {"tag": "701984"}, "active": true});
        assert_eq!(patched(user.clone(), by_path), json!({own: {"tag": "701985"}, "active": false}));
        let without = json!([{"op": "replace", "value": {own: {"tag": "7"}}}]);
        assert_eq!(patched(json!({}), without), json!({own: {"tag": "7"}}));
        assert_eq!(patched(user, json!([{"op": "remove", "path": own}])), json!({"active": true}));
        let okta = "urn:okta:onprem_app:1.0:user:custom";
        let change = json!([{"op": "replace", "value": {okta: {"floor": "3"}}}]);
        assert_eq!(patched(json!({}), change.clone()), json!({okta: {"floor": "3"}}));
        let there = json!({okta: {"floor": "2", "desk": "a"}});
        assert_eq!(patched(there.clone(), change), json!({okta: {"floor": "3", "desk": "a"}}));
        let by_path = json!([{"op": "replace", "path": okta, "value": {"floor": "4"}}]);
        assert_eq!(patched(there, by_path), json!({okta: {"floor": "4", "desk": "a"}}));
    }

    #[test]
    fn list_values_can_be_added_and_removed_individually() {
        let emails = json!({"emails": [{"type": "home", "value": "h"}]});
        let set = json!([{"op": "Replace", "path": "emails[type eq \"work\"].value", "value": "w"}]);
        let both = patched(emails, set);
        assert_eq!(both, json!({"emails": [{"type": "home", "value": "h"}, {"type": "work", "value": "w"}]}));
        let gone = json!([{"op": "remove", "path": "emails[type eq \"Home\"]"}]);
        assert_eq!(patched(both.clone(), gone), json!({"emails": [{"type": "work", "value": "w"}]}));
        let named = json!([{"op": "Remove", "path": "emails", "value": [{"value": "h"}, {"value": "w"}]}]);
        assert_eq!(patched(both, named), json!({}));
    }

    #[test]
    fn invalid_patch_operations_are_refused() {
        for bad in [
            json!([]),
            json!([{"op": "move", "path": "title"}]),
            json!([{"op": "remove"}]),
            json!([{"op": "add", "path": "a b", "value": 1}]),
        ] {
            assert!(operations(json!({"Operations": bad}).as_object().unwrap()).is_err(), "{bad}");
        }
        let body = json!({"Operations": [{"op": "replace", "path": "active", "value": "perhaps"}]});
        let one = operations(body.as_object().unwrap()).unwrap().remove(0);
        assert_eq!(one.apply(&mut Map::new()).unwrap_err().kind, Some("invalidValue"));
    }
}
