//! The seam to storage: tables, keys and pending changes. Nothing here knows what the value of a row means.

pub(crate) mod cache;
pub(crate) mod changes;
pub(crate) mod dyn_rows;
pub(crate) mod keys;
pub(crate) mod overlay;
pub mod rows;
