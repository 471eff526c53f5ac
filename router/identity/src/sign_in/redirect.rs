//! Chooses where the browser is sent after sign-in. The target is always a path on this site, whatever the link
//! requests.

use percent_encoding::percent_decode_str;

/// The longest return path that is accepted, in bytes.
const MAX_BYTES: usize = 512;

/// The requested path if it is on this site, else `/`. Browsers read `//host`, `/\host` and `/<tab>/host` as other
/// sites.
pub(crate) fn safe_return_path(requested: Option<&str>) -> &str {
    let requested = requested.unwrap_or_default();
    let plain = requested.len() <= MAX_BYTES && requested.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    let inside = requested.starts_with('/') && !requested.starts_with("//") && !requested.starts_with("/v1/");
    if plain && inside { requested } else { "/" }
}

/// Returns the decoded value of a field in a query string or form body.
pub fn field(form: &str, name: &str) -> Option<String> {
    let mut pairs = form.split('&').filter_map(|pair| pair.split_once('='));
    let (_, value) = pairs.find(|(key, _)| *key == name)?;
    let spaced = value.replace('+', " ");
    percent_decode_str(&spaced).decode_utf8().ok().map(Into::into)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn return_path_never_leads_to_another_site() {
        for own in ["/", "/rooms/42?at=7", "/rooms/42#x", "/a//b"] {
            assert_eq!(safe_return_path(Some(own)), own);
        }
        let long = format!("/{}", "a".repeat(MAX_BYTES));
        for other in [
            "//evil.example",
            "/\\evil.example",
            "/\t/evil.example",
            "/\n/evil.example",
            "https://evil.example",
            "javascript:alert(1)",
            "evil",
            "",
            "/v1/sign-in/oidc",
            "/a b",
            "/\u{e9}",
            &long,
        ] {
            assert_eq!(safe_return_path(Some(other)), "/", "{other:?}");
        }
        assert_eq!(safe_return_path(None), "/");
    }

    #[test]
    fn form_fields_are_url_decoded() {
        assert_eq!(field("a=1&return=%2Frooms%2F4+2%26x", "return").as_deref(), Some("/rooms/4 2&x"));
        assert_eq!(field("returns=1", "return"), None);
        assert_eq!(field("return=%ff", "return"), None);
    }
}
