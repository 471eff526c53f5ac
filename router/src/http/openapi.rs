//! `GET /v1/openapi.json`: the OpenAPI description of the JSON and file APIs, which `make gen` generates.
//!
//! Like the web client's files, it is the same in every cluster, so all routers serve it without a token.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Write;
use std::sync::LazyLock;

use ::http::HeaderMap;
use axum::response::Response;
use flate2::Compression;
use flate2::write::GzEncoder;
use hansard_web::File;

use super::files;

pub(super) const PATH: &str = "/v1/openapi.json";
const DOCUMENT: &[u8] = include_bytes!("openapi.json");

/// The first request compresses the document on a runtime thread, so this uses the fastest level.
static GZIP: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(DOCUMENT).and_then(|()| encoder.finish()).expect("writing to memory cannot fail")
});

static TAG: LazyLock<String> = LazyLock::new(|| {
    let mut hash = DefaultHasher::new();
    DOCUMENT.hash(&mut hash);
    format!("{:016x}", hash.finish())
});

pub(super) async fn handle(headers: HeaderMap) -> Response {
    let file =
        File { name: "openapi.json", tag: TAG.as_str(), plain: DOCUMENT, brotli: None, gzip: Some(GZIP.as_slice()) };
    files::serve(&file, &headers, None)
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use ::http::StatusCode;
    use ::http::header::{ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, ETAG, IF_NONE_MATCH};
    use flate2::read::GzDecoder;
    use hansard_proto::methods::{METHODS, Scope};
    use serde_json::{Value, json};

    use super::*;

    /// The generator reads the method table as text, so this test compares its result with the compiled table.
    #[test]
    fn operations_match_the_method_table() {
        let document: Value = serde_json::from_slice(DOCUMENT).unwrap();
        let paths = document["paths"].as_object().unwrap();
        let calls = paths.keys().filter(|path| path.starts_with("/v1/call/"));
        assert_eq!(calls.count(), METHODS.len(), "run `make gen`");
        for method in METHODS {
            let operation = &document["paths"][method.path.replace("hansard.v1.", "/v1/call/")]["post"];
            let security = match method.scope {
                Scope::Any => json!([{"token": []}]),
                Scope::Chat => json!([{"token": ["chat"]}]),
                Scope::ChatOrOperate => json!([{"token": ["chat"]}, {"token": ["operate"]}]),
                Scope::Operate => json!([{"token": ["operate"]}]),
                Scope::Unrestricted => json!([{"token": ["unrestricted"]}]),
            };
            assert_eq!(operation["security"], security, "{}", method.path);
            assert_eq!(operation["x-max-request-bytes"], json!(method.max_request_bytes()), "{}", method.path);
        }
    }

    #[tokio::test]
    async fn document_is_compressed_and_revalidated() {
        let response = handle(HeaderMap::from_iter([(ACCEPT_ENCODING, "br, gzip".parse().unwrap())])).await;
        let (head, body) = response.into_parts();
        assert_eq!(head.headers[CONTENT_TYPE], "application/json");
        assert_eq!(head.headers[CONTENT_ENCODING], "gzip");
        assert_eq!(head.headers[CACHE_CONTROL], "no-cache");
        let compressed = axum::body::to_bytes(body, DOCUMENT.len() / 4).await.unwrap();
        let mut plain = Vec::new();
        GzDecoder::new(&compressed[..]).read_to_end(&mut plain).unwrap();
        assert!(plain == DOCUMENT, "the compressed form has the same content");
        let cached = handle(HeaderMap::from_iter([(IF_NONE_MATCH, head.headers[ETAG].clone())])).await;
        assert_eq!(cached.status(), StatusCode::NOT_MODIFIED);
    }
}
