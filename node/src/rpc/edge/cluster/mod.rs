//! DESCRIBE THIS MODULE.

pub(crate) mod coordination;
pub(crate) mod isolated_offices;
pub(crate) mod operate;
pub(crate) mod shard_size;
pub(crate) mod status_view;
