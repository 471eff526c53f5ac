//! The security headers of every response. They forbid loading from other hosts, running text as code, and framing.

use ::http::header::{CONTENT_SECURITY_POLICY, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS};
use ::http::{HeaderMap, HeaderName, HeaderValue};

/// The content security policy. It ends with `connect-src`, so that allowed origins can be appended.
const BASE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; font-src 'self'; \
    media-src 'self' blob:; worker-src 'self'; manifest-src 'self'; form-action 'self'; base-uri 'none'; \
    frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types hansard; connect-src 'self'";

const OTHER_HEADERS: [(HeaderName, HeaderValue); 4] = [
    (X_FRAME_OPTIONS, HeaderValue::from_static("DENY")),
    (X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (REFERRER_POLICY, HeaderValue::from_static("same-origin")),
    (HeaderName::from_static("cross-origin-opener-policy"), HeaderValue::from_static("same-origin")),
];

/// Builds the content security policy that also allows sessions with the routers at these WebSocket URLs, and file
/// transfers with them.
pub(super) fn with_routers(urls: &[String]) -> HeaderValue {
    let mut origins: Vec<&str> = urls.iter().filter_map(|url| origin(url)).collect();
    origins.sort_unstable();
    origins.dedup();
    let with_files = |origin: &&str| format!(" {origin} {}", origin.replacen("ws", "http", 1));
    let sources: String = origins.iter().map(with_files).collect();
    HeaderValue::try_from(format!("{BASE_POLICY}{sources}")).unwrap_or(HeaderValue::from_static(BASE_POLICY))
}

/// Adds the security headers that the response does not already set.
pub(super) fn add_to(headers: &mut HeaderMap) {
    let policy = (CONTENT_SECURITY_POLICY, HeaderValue::from_static(BASE_POLICY));
    for (name, value) in OTHER_HEADERS.into_iter().chain([policy]) {
        headers.entry(name).or_insert(value);
    }
}

/// Returns a URL's origin, if it is safe to put into a content security policy.
fn origin(url: &str) -> Option<&str> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split('/').next().filter(|authority| !authority.is_empty())?;
    let plain = authority.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:[]".contains(&byte));
    (plain && matches!(scheme, "ws" | "wss")).then(|| &url[..scheme.len() + 3 + authority.len()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connect_src_allows_only_valid_router_origins() {
        let urls = [
            "wss://b.example:7501/v1/connect",
            "ws://127.0.0.1:1/v1/connect",
            "wss://x; script-src *",
            "https://y",
            "ws:///",
        ];
        let policy = with_routers(&urls.map(str::to_owned));
        let policy = policy.to_str().unwrap();
        let expected =
            "; connect-src 'self' ws://127.0.0.1:1 http://127.0.0.1:1 wss://b.example:7501 https://b.example:7501";
        assert!(policy.ends_with(expected), "{policy}");
        assert_eq!(with_routers(&[]), BASE_POLICY);
    }
}
