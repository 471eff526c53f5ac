//! Handles calls about the cluster itself: its status, operator commands, and coordination between routers.

mod certificates;
pub(super) mod coordination;
mod isolated_offices;
pub(super) mod operate;
pub(super) mod preview;
mod shard_size;
pub(super) mod status_view;
