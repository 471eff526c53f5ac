//! Attribute paths and filters: RFC 7644, 3.4.2.2 and 3.5.2, as far as providers use them.

use serde_json::{Deserializer, Map, Value};

use super::error::Refused;
use super::schema::{CORE, ENTERPRISE};

/// An attribute of a resource, such as `emails[type eq "work"].value`.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Path {
    /// The extension's schema; `None` for a core attribute.
    pub(super) schema: Option<String>,
    /// The attribute's name; empty for the extension as a whole.
    pub(super) attribute: String,
    /// The filter that selects among the attribute's values.
    pub(super) filter: Vec<(String, Value)>,
    /// The sub-attribute.
    pub(super) part: Option<String>,
}

impl Path {
    pub(super) fn parse(text: &str) -> Result<Self, Refused> {
        let bad = || Refused::bad("invalidPath", format!("`{}` is not a valid attribute path", shortened(text)));
        let (schema, rest) = without_schema(text.trim());
        let (attribute, rest) = rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len()));
        let (filter, rest) = match rest.strip_prefix('[') {
            Some(rest) => {
                let end = end_of_filter(rest).ok_or_else(bad)?;
                let simple = |(path, value): (Path, Value)| match path.filter.is_empty() && path.part.is_none() {
                    true => Ok((path.attribute, value)),
                    false => Err(bad()),
                };
                let filter = comparisons(&rest[..end])?.into_iter().map(simple).collect::<Result<_, _>>()?;
                (filter, &rest[end + 1..])
            }
            None => (Vec::new(), rest),
        };
        let part = match rest.strip_prefix('.') {
            Some(part) => Some(part),
            None if rest.is_empty() => None,
            None => return Err(bad()),
        };
        let is_name = |name: &str| {
            name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '$')
                && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"$-_".contains(&b))
        };
        let whole = schema.is_some() && attribute.is_empty() && filter.is_empty() && part.is_none();
        if !(whole || is_name(attribute)) || part.is_some_and(|part| !is_name(part)) {
            return Err(bad());
        }
        Ok(Self { schema, attribute: attribute.to_owned(), filter, part: part.map(str::to_owned) })
    }

    /// Returns the path of an entire extension, given its schema.
    pub(super) fn whole(schema: String) -> Self {
        Self { schema: Some(schema), attribute: String::new(), filter: Vec::new(), part: None }
    }

    /// Returns whether the path names this core attribute, ignoring case.
    pub(super) fn is(&self, attribute: &str) -> bool {
        self.schema.is_none() && self.attribute.eq_ignore_ascii_case(attribute)
    }

    pub(super) fn inner(&self) -> Self {
        Self { schema: None, ..self.clone() }
    }
}

/// Parses a filter into attribute-value pairs, all of which must match. Only `eq` and `and` are supported, since Entra
/// ID and Okta use nothing else.
pub(super) fn comparisons(text: &str) -> Result<Vec<(Path, Value)>, Refused> {
    let bad = || {
        let wanted = "a filter must consist of `ATTRIBUTE eq \"VALUE\"` terms joined by `and`";
        Refused::bad("invalidFilter", format!("{wanted}; got `{}`", shortened(text)))
    };
    let (mut found, mut rest) = (Vec::new(), text.trim());
    loop {
        let (path, after) = rest.split_at(end_of_path(rest).ok_or_else(bad)?);
        let (operator, after) = after.trim_start().split_once(char::is_whitespace).ok_or_else(bad)?;
        if !operator.eq_ignore_ascii_case("eq") {
            return Err(bad());
        }
        let mut values = Deserializer::from_str(after.trim_start()).into_iter::<Value>();
        let value = values.next().and_then(Result::ok).filter(|value| !value.is_object() && !value.is_array());
        let value = value.ok_or_else(bad)?;
        rest = after.trim_start()[values.byte_offset()..].trim_start();
        found.push((Path::parse(path)?, value));
        if rest.is_empty() {
            return Ok(found);
        }
        let (word, next) = rest.split_once(char::is_whitespace).ok_or_else(bad)?;
        if !word.eq_ignore_ascii_case("and") || found.len() == 16 {
            return Err(bad());
        }
        rest = next.trim_start();
    }
}

/// Finds the first whitespace that is not within brackets.
fn end_of_path(text: &str) -> Option<usize> {
    match text.find('[').filter(|open| !text[..*open].contains(char::is_whitespace)) {
        Some(open) => {
            let close = open + 1 + end_of_filter(&text[open + 1..])?;
            text[close..].find(char::is_whitespace).map(|at| close + at)
        }
        None => text.find(char::is_whitespace),
    }
}

/// Finds the bracket that closes a filter, skipping brackets in quoted strings.
fn end_of_filter(text: &str) -> Option<usize> {
    let (mut quoted, mut escaped) = (false, false);
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if quoted => escaped = true,
            b'"' => quoted = !quoted,
            b']' if !quoted => return Some(at),
            // Filters cannot be nested.
            b'[' if !quoted => return None,
            _ => {}
        }
    }
    None
}

/// Splits off a path's schema prefix (RFC 7644, 3.10). The schema is returned only for an extension, which may be a
/// company's own.
fn without_schema(text: &str) -> (Option<String>, &str) {
    let after = |schema: &str| {
        let (head, rest) = text.split_at_checked(schema.len())?;
        let rest = if rest.is_empty() { rest } else { rest.strip_prefix(':')? };
        head.eq_ignore_ascii_case(schema).then_some(rest)
    };
    if let Some(rest) = CORE.iter().find_map(|schema| after(schema)) {
        return (None, rest);
    }
    if let Some(rest) = after(ENTERPRISE) {
        return (Some(ENTERPRISE.to_owned()), rest);
    }
    // Ignore the filter, which may also contain colons.
    let (name, rest) = text.split_at(text.find('[').unwrap_or(text.len()));
    match name.rsplit_once(':').filter(|_| is_schema(name)) {
        // A name that ends with a version and a resource type is a schema without an attribute.
        Some((before, _)) if is_version(before.rsplit(':').next().unwrap_or_default()) => (Some(name.to_owned()), rest),
        Some((schema, _)) => (Some(schema.to_owned()), &text[schema.len() + 1..]),
        None => (None, text),
    }
}

/// Returns whether a name is a schema URN rather than an attribute name.
pub(super) fn is_schema(name: &str) -> bool {
    name.get(..4).is_some_and(|head| head.eq_ignore_ascii_case("urn:"))
}

fn is_version(part: &str) -> bool {
    part.starts_with(|first: char| first.is_ascii_digit())
        && part.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

/// Returns the object's key that equals `name` ignoring case, or `name` itself if there is none.
pub(super) fn key(object: &Map<String, Value>, name: &str) -> String {
    object.keys().find(|key| key.eq_ignore_ascii_case(name)).cloned().unwrap_or_else(|| name.to_owned())
}

/// Looks up an attribute, ignoring the case of its name.
pub(super) fn get<'a>(object: &'a Map<String, Value>, name: &str) -> Option<&'a Value> {
    object.get(name).or_else(|| object.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value))
}

/// Compares two values, ignoring the case of strings and whether a boolean is written as a string.
pub(super) fn same(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::String(a), Value::String(b)) => folded(a).eq(folded(b)),
        (Value::Bool(truth), Value::String(text)) | (Value::String(text), Value::Bool(truth)) => {
            text.eq_ignore_ascii_case(if *truth { "true" } else { "false" })
        }
        _ => a == b,
    }
}

/// Lowercases a string in any script, since user names are case-insensitive.
fn folded(text: &str) -> impl Iterator<Item = char> {
    text.chars().flat_map(char::to_lowercase)
}

fn shortened(text: &str) -> String {
    text.chars().take(128).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn provider_paths_parse_and_malformed_paths_are_refused() {
        let work = Path::parse("emails[type eq \"work\"].value").unwrap();
        assert_eq!((work.attribute.as_str(), work.part.as_deref()), ("emails", Some("value")));
        assert_eq!(work.filter, [("type".to_owned(), json!("work"))]);
        let number = Path::parse(&format!("{ENTERPRISE}:employeeNumber")).unwrap();
        assert_eq!((number.schema.as_deref(), number.attribute.as_str()), (Some(ENTERPRISE), "employeeNumber"));
        let own = "urn:ietf:params:scim:schemas:extension:CustomExtensionName:2.0:User";
        for (path, attribute, part) in [("", "", None), (":tag", "tag", None), (":boss.value", "boss", Some("value"))] {
            let found = Path::parse(&format!("{own}{path}")).unwrap();
            assert_eq!(
                (found.schema.as_deref(), found.attribute.as_str(), found.part.as_deref()),
                (Some(own), attribute, part)
            );
        }
        let sites = Path::parse(&format!("{own}:sites[type eq \"a:b\"].value")).unwrap();
        assert_eq!((sites.schema.as_deref(), sites.attribute.as_str()), (Some(own), "sites"));
        assert!(Path::parse(&format!("{}:userName", CORE[0])).unwrap().is("USERNAME"));
        for bad in ["", ".", "a b", "emails[type eq \"work\"", "emails[a[b eq 1] eq 2]", "emails[type eq 1]x", "a..b"] {
            assert!(Path::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn string_comparison_ignores_case_in_any_script() {
        for (a, b) in [("JÖRG@example.com", "jörg@Example.com"), ("ИВАН", "иван"), ("True", "TRUE")] {
            assert!(same(&json!(a), &json!(b)), "{a}");
        }
        assert!(!same(&json!("jorg"), &json!("jörg")) && same(&json!(true), &json!("True")));
    }

    #[test]
    fn filters_support_only_eq_terms_joined_by_and() {
        let found = comparisons("userName Eq \"a ] \\\" b\" and emails[type eq \"work\"].value eq \"x@y\"").unwrap();
        assert_eq!((found.len(), &found[0].1), (2, &json!("a ] \" b")));
        assert_eq!(found[1].0.filter[0].1, json!("work"));
        for bad in ["userName", "userName co \"a\"", "userName eq", "userName eq a", "a eq 1 or b eq 2", "a eq 1 and"] {
            assert!(comparisons(bad).is_err(), "{bad}");
        }
    }
}
