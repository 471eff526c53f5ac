//! DESCRIBE THIS MODULE.

pub(crate) mod branches;
pub(crate) mod claims;
