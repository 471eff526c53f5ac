//! What all HTTP handlers share: reading a bounded request body, and writing JSON responses.

pub mod body;
pub mod response;
