//! Serves the web client's page and static assets.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use ::http::header::{
    ACCEPT, ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG,
    IF_NONE_MATCH, VARY,
};
use ::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri};
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use hansard_web::File;

use super::policy;
use crate::edge::Edge;
use crate::websocket;

const PAGE: &str = "index.html";
/// The name prefix of web worker scripts.
const WORKER: &str = "assets/worker";
/// Path prefixes for APIs and assets. A browser that navigates there is not served the web client.
const NON_PAGE_PREFIXES: [&str; 3] = ["/v1/", "/scim/", "/assets/"];
const MISSING: &str = "This router has no web client because web/dist was empty at build time. Run `make web` and rebuild.\nThe API \
     and the CLI still work.\n";
/// The `Cache-Control` value for immutable files, which browsers may cache for a year.
const CACHE_FOREVER: &str = "public, max-age=31536000, immutable";

/// Handles every request that matches no other route.
pub(super) async fn handle(State(edge): State<Arc<Edge>>, method: Method, uri: Uri, headers: HeaderMap) -> Response {
    if method != Method::GET && method != Method::HEAD {
        return not_found();
    }
    let path = uri.path();
    if let Some(file) = hansard_web::file(path.trim_start_matches('/')) {
        return serve(file, &headers, connect_policy(file, &edge));
    }
    if path != "/" && !is_navigation(path, &headers) {
        return not_found();
    }
    match hansard_web::file(PAGE) {
        Some(page) => serve(page, &headers, connect_policy(page, &edge)),
        None => (StatusCode::NOT_FOUND, MISSING).into_response(),
    }
}

fn not_found() -> Response {
    (StatusCode::NOT_FOUND, format!("Not found. The WebSocket endpoint is {}.\n", websocket::PATH)).into_response()
}

/// Whether this is a browser navigation to a route inside the web client, such as a room.
fn is_navigation(path: &str, headers: &HeaderMap) -> bool {
    let wants_page =
        headers.get_all(ACCEPT).iter().any(|value| value.as_bytes().windows(9).any(|part| part == b"text/html"));
    wants_page && !NON_PAGE_PREFIXES.iter().any(|start| path.starts_with(start))
}

/// The content security policy for files whose scripts connect to routers: the page and its session worker.
fn connect_policy(file: &File, edge: &Edge) -> Option<HeaderValue> {
    let connects = file.name == PAGE || file.name.starts_with(WORKER);
    connects.then(|| policy::with_routers(&edge.upstream.ws_alternates().urls))
}

/// Responds with an embedded file in the smallest accepted encoding, or with 304 if the client has it.
pub(super) fn serve(file: &File, headers: &HeaderMap, policy: Option<HeaderValue>) -> Response {
    // The tag is weak because it also covers the compressed forms. It includes a hash of the policy, because browsers
    // do not take a new policy from a 304.
    let version = policy.as_ref().map(|policy| {
        let mut hash = DefaultHasher::new();
        policy.hash(&mut hash);
        format!("-{:016x}", hash.finish())
    });
    let tag = format!("W/\"{}{}\"", file.tag, version.unwrap_or_default());
    let (encoding, bytes) = pick_encoding(file, headers);
    let mut response = if is_cached(&tag, headers) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        let mut response = bytes.into_response();
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(file.media_type()));
        if let Some(encoding) = encoding {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static(encoding));
        }
        response
    };
    let head = response.headers_mut();
    let keep = if file.is_immutable() && policy.is_none() { CACHE_FOREVER } else { "no-cache" };
    head.insert(CACHE_CONTROL, HeaderValue::from_static(keep));
    head.insert(VARY, HeaderValue::from_static("accept-encoding"));
    head.insert(ETAG, HeaderValue::try_from(tag).expect("a tag is hexadecimal"));
    if let Some(policy) = policy {
        head.insert(CONTENT_SECURITY_POLICY, policy);
    }
    response
}

/// Picks the smallest encoding of a file that the client accepts.
fn pick_encoding(file: &File, headers: &HeaderMap) -> (Option<&'static str>, &'static [u8]) {
    let forms = [("br", file.brotli), ("gzip", file.gzip)];
    let taken =
        forms.into_iter().find_map(|(name, bytes)| Some((Some(name), bytes.filter(|_| accepts(name, headers))?)));
    taken.unwrap_or((None, file.plain))
}

fn accepts(encoding: &str, headers: &HeaderMap) -> bool {
    items(headers, ACCEPT_ENCODING).any(|item| {
        let mut parts = item.split(';').map(str::trim);
        let named = parts.next().is_some_and(|name| name.eq_ignore_ascii_case(encoding));
        let weight = parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok());
        named && weight != Some(0.0)
    })
}

/// Whether the client has this content cached, according to its `If-None-Match` header.
fn is_cached(tag: &str, headers: &HeaderMap) -> bool {
    let weak = tag.trim_start_matches("W/");
    items(headers, IF_NONE_MATCH).any(|item| item == "*" || item.trim_start_matches("W/") == weak)
}

fn items(headers: &HeaderMap, name: ::http::HeaderName) -> impl Iterator<Item = &str> {
    let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: File =
        File { name: "assets/a-1.js", tag: "aa", plain: b"plain", brotli: Some(b"br"), gzip: Some(b"gz") };

    fn header_map(pairs: &[(::http::HeaderName, &'static str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.clone(), HeaderValue::from_static(value))).collect()
    }

    #[test]
    fn smallest_accepted_encoding_is_served() {
        for (accepts, wanted) in [
            ("gzip, deflate, br, zstd", Some("br")),
            ("GZIP;q=0.5", Some("gzip")),
            ("br;q=0, gzip; q=1.0", Some("gzip")),
            ("br;q=0.000", None),
            ("brotli", None),
            ("", None),
        ] {
            let response = serve(&FILE, &header_map(&[(ACCEPT_ENCODING, accepts)]), None);
            let encoding = response.headers().get(CONTENT_ENCODING).map(|value| value.to_str().unwrap());
            assert_eq!(encoding, wanted, "{accepts:?}");
            assert_eq!(response.headers()[VARY], "accept-encoding");
        }
    }

    #[test]
    fn matching_etag_returns_not_modified() {
        let first = serve(&FILE, &HeaderMap::new(), None);
        assert_eq!(
            (first.status(), &first.headers()[CACHE_CONTROL]),
            (StatusCode::OK, &CACHE_FOREVER.parse().unwrap())
        );
        assert_eq!(first.headers()[ETAG], "W/\"aa\"");
        for (known, wanted) in [("W/\"aa\"", 304), ("\"b\", \"aa\"", 304), ("*", 304), ("W/\"b\"", 200), ("aa", 200)] {
            let response = serve(&FILE, &header_map(&[(IF_NONE_MATCH, known)]), None);
            assert_eq!(response.status(), wanted, "{known}");
            assert_eq!(response.headers()[ETAG], "W/\"aa\"");
        }
        let page = |router: &str| serve(&FILE, &HeaderMap::new(), Some(policy::with_routers(&[router.to_owned()])));
        assert_eq!(page("ws://a").headers()[CACHE_CONTROL], "no-cache");
        assert_ne!(
            page("ws://a").headers()[ETAG],
            page("ws://b").headers()[ETAG],
            "a new policy must reach the browser"
        );
    }

    #[test]
    fn only_html_requests_for_client_routes_are_navigations() {
        let browser = header_map(&[(ACCEPT, "text/html,application/xhtml+xml;q=0.9,*/*;q=0.8")]);
        assert!(is_navigation("/rooms/42", &browser) && is_navigation("/join", &browser));
        for path in ["/v1/none", "/scim/v2/None", "/assets/gone-1.js"] {
            assert!(!is_navigation(path, &browser), "{path}");
        }
        assert!(
            !is_navigation("/rooms/42", &header_map(&[(ACCEPT, "*/*")]))
                && !is_navigation("/rooms/42", &HeaderMap::new())
        );
    }
}
