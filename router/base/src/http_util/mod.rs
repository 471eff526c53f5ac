//! What all HTTP handlers share: reading a bounded request body, and writing JSON responses.

pub(crate) mod body;
pub(crate) mod response;
