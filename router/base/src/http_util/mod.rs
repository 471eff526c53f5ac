//! Helpers shared by all HTTP handlers: reading a bounded request body, and writing JSON responses.

pub mod body;
pub mod response;

use http::{HeaderMap, header};

pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    value.strip_prefix("Bearer ").or_else(|| value.strip_prefix("bearer "))
}
