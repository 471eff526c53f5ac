//! The interface to storage: tables, keys and pending changes. Row values are opaque at this layer.

pub(crate) mod cache;
pub(crate) mod changes;
pub(crate) mod dyn_rows;
pub(crate) mod keys;
pub(crate) mod merged;
pub(crate) mod object_names;
pub(crate) mod overlay;
pub(crate) mod page_outline;
pub(crate) mod page_rows;
pub(crate) mod pages;
pub mod rows;
