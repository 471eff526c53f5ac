//! The parameters of a list request, and the choice of attributes in responses.

use hansard_domain::limits::MAX_PAGE;
use serde_json::{Map, Value, json};

use super::error::Refused;
use super::path::{Path, comparisons, get, key, same};
use super::schema::LIST;

#[derive(Debug, Default)]
pub(super) struct Query {
    /// Comparisons that must all match; if empty, every resource matches.
    pub(super) filter: Vec<(Path, Value)>,
    /// The index of the first result, from 1.
    pub(super) start: usize,
    /// The maximum number of results.
    pub(super) count: usize,
    attributes: Vec<Path>,
    excluded: Vec<Path>,
}

impl Query {
    /// Parses the parameters from a URL's query, or from the body of a search.
    pub(super) fn parse(parameters: &Map<String, Value>) -> Result<Self, Refused> {
        let number = |name: &str, default: usize| match get(parameters, name) {
            None | Some(Value::Null) => Ok(default),
            // Values below the minimum are raised to it.
            Some(value) => {
                let number = value.as_i64().or_else(|| value.as_str()?.trim().parse().ok());
                let bad = || Refused::bad("invalidValue", format!("`{name}` must be a number"));
                number.map(|number| usize::try_from(number).unwrap_or(0)).ok_or_else(bad)
            }
        };
        let paths = |name: &str| -> Result<Vec<Path>, Refused> {
            match get(parameters, name) {
                Some(Value::String(text)) => {
                    text.split(',').filter(|one| !one.trim().is_empty()).map(Path::parse).collect()
                }
                Some(Value::Array(all)) => all.iter().filter_map(Value::as_str).map(Path::parse).collect(),
                _ => Ok(Vec::new()),
            }
        };
        let filter = get(parameters, "filter").and_then(Value::as_str).filter(|filter| !filter.trim().is_empty());
        Ok(Self {
            filter: filter.map(comparisons).transpose()?.unwrap_or_default(),
            start: number("startIndex", 1)?.max(1),
            count: number("count", super::DEFAULT_COUNT)?.min(MAX_PAGE),
            attributes: paths("attributes")?,
            excluded: paths("excludedAttributes")?,
        })
    }

    /// Returns whether the request lists the attributes to return.
    pub(super) fn names_attributes(&self) -> bool {
        !self.attributes.is_empty()
    }

    /// Returns whether the response should include this attribute.
    pub(super) fn shows(&self, attribute: &str) -> bool {
        let requested = self.attributes.is_empty() || self.attributes.iter().any(|path| path.is(attribute));
        requested && !self.excluded.iter().any(|path| path.is(attribute) && path.part.is_none())
    }

    pub(super) fn matches(&self, resource: &Map<String, Value>) -> bool {
        self.filter.iter().all(|(path, wanted)| values_at(resource, path).iter().any(|value| same(value, wanted)))
    }

    /// Reduces a resource to the requested attributes. `id` and `schemas` are always kept.
    pub(super) fn project(&self, resource: Map<String, Value>) -> Value {
        let mut shown = match self.attributes.is_empty() {
            true => resource,
            false => {
                let mut shown = Map::new();
                for name in ["schemas", "id"] {
                    shown.extend(resource.get(name).map(|value| (name.to_owned(), value.clone())));
                }
                self.attributes.iter().for_each(|path| copy(path, &resource, &mut shown));
                shown
            }
        };
        for path in self.excluded.iter().filter(|path| !path.is("id") && !path.is("schemas")) {
            remove(path, &mut shown);
        }
        shown.into()
    }
}

/// Builds a `ListResponse` for one page.
pub(super) fn list(total: usize, start: usize, resources: Vec<Value>) -> Value {
    json!({
        "schemas": [LIST],
        "totalResults": total,
        "startIndex": start,
        "itemsPerPage": resources.len(),
        "Resources": resources,
    })
}

/// Returns a `ListResponse`'s total count, and the resources of its page.
pub(super) fn parts(list: &Value) -> (usize, Vec<Value>) {
    let total = list["totalResults"].as_u64().and_then(|total| usize::try_from(total).ok());
    (total.unwrap_or_default(), list["Resources"].as_array().cloned().unwrap_or_default())
}

fn values_at<'a>(resource: &'a Map<String, Value>, path: &Path) -> Vec<&'a Value> {
    let object = match &path.schema {
        Some(schema) => get(resource, schema).and_then(Value::as_object),
        None => Some(resource),
    };
    let values = match object.and_then(|object| get(object, &path.attribute)) {
        Some(Value::Array(all)) => all.iter().collect(),
        Some(one) => vec![one],
        None => vec![],
    };
    let matches = |value: &Value| {
        path.filter.iter().all(|(name, wanted)| {
            value.as_object().and_then(|value| get(value, name)).is_some_and(|value| same(value, wanted))
        })
    };
    // For a complex attribute, the default sub-attribute is `value`.
    let part = path.part.as_deref().unwrap_or("value");
    let of = |value: &'a Value| value.as_object().map_or(Some(value), |parts| get(parts, part));
    values.into_iter().filter(|value| matches(value)).filter_map(of).collect()
}

fn copy(path: &Path, from: &Map<String, Value>, to: &mut Map<String, Value>) {
    if let Some(schema) = &path.schema {
        let schema = key(from, schema);
        let Some(Value::Object(extension)) = from.get(&schema) else { return };
        if path.attribute.is_empty() {
            to.insert(schema, extension.clone().into());
            return;
        }
        let inner = to.entry(schema).or_insert_with(|| json!({}));
        if let Some(inner) = inner.as_object_mut() {
            copy(&path.inner(), extension, inner);
        }
        return;
    }
    let name = key(from, &path.attribute);
    let Some(value) = from.get(&name) else { return };
    let only = |value: &Value, part: &str| match value {
        Value::Object(parts) => {
            let name = key(parts, part);
            Value::Object(parts.get(&name).map(|value| (name, value.clone())).into_iter().collect())
        }
        value => value.clone(),
    };
    let value = match (&path.part, value) {
        (Some(part), Value::Array(all)) => all.iter().map(|one| only(one, part)).collect(),
        (Some(part), value) => only(value, part),
        (None, value) => value.clone(),
    };
    to.insert(name, value);
}

fn remove(path: &Path, from: &mut Map<String, Value>) {
    let from = match &path.schema {
        Some(schema) => {
            let schema = key(from, schema);
            if path.attribute.is_empty() {
                from.remove(&schema);
                return;
            }
            from.get_mut(&schema).and_then(Value::as_object_mut)
        }
        None => Some(from),
    };
    let Some(from) = from else { return };
    let name = key(from, &path.attribute);
    match (&path.part, from.get_mut(&name)) {
        (None, _) => drop(from.remove(&name)),
        (Some(part), Some(Value::Object(parts))) => drop(parts.remove(&key(parts, part))),
        (Some(part), Some(Value::Array(all))) => {
            for parts in all.iter_mut().filter_map(Value::as_object_mut) {
                parts.remove(&key(parts, part));
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(parameters: Value) -> Query {
        Query::parse(parameters.as_object().unwrap()).unwrap()
    }

    #[test]
    fn projection_honours_included_and_excluded_attributes() {
        let ann = json!({"schemas": [], "id": "1", "userName": "ann", "name": {"givenName": "A", "familyName": "B"}});
        let shown = |parameters| query(parameters).project(ann.as_object().unwrap().clone());
        assert_eq!(shown(json!({"attributes": "username"})), json!({"schemas": [], "id": "1", "userName": "ann"}));
        assert_eq!(
            shown(json!({"attributes": "name.givenName"})),
            json!({"schemas": [], "id": "1", "name": {"givenName": "A"}})
        );
        assert_eq!(
            shown(json!({"excludedAttributes": "id,name"})),
            json!({"schemas": [], "id": "1", "userName": "ann"})
        );
        assert!(!query(json!({"excludedAttributes": "members"})).shows("members"));
    }

    #[test]
    fn paging_is_clamped_and_filters_match_ignoring_case() {
        let requested = query(json!({"startIndex": "-3", "count": "9999999"}));
        assert_eq!((requested.start, requested.count), (1, MAX_PAGE));
        assert_eq!(query(json!({"count": -1})).count, 0);
        assert!(Query::parse(json!({"count": "many"}).as_object().unwrap()).is_err());
        let ann = json!({"userName": "ann", "emails": [{"type": "work", "value": "Ann@example.com"}]});
        let matches = |filter: &str| query(json!({"filter": filter})).matches(ann.as_object().unwrap());
        assert!(matches("emails[type eq \"work\"].value eq \"ann@example.com\" and userName eq \"ANN\""));
        assert!(
            matches("emails eq \"ann@example.com\"")
                && !matches("emails[type eq \"home\"].value eq \"ann@example.com\"")
        );
    }
}
