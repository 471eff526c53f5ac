//! The human-readable names of shards.

use std::sync::Arc;

use hansard_domain::ShardId;
use hansard_domain::meta::MetaView;
use tokio::sync::watch;

/// Returns "meta" or the shard's ordinal, or "-" for a shard that is not placed yet.
pub(crate) fn name_of(view: &MetaView, shard: ShardId) -> String {
    match view.shards.iter().position(|place| place.shard == shard) {
        Some(ordinal) => ordinal.to_string(),
        None if shard == ShardId::META => "meta".to_owned(),
        None => "-".to_owned(),
    }
}

/// Resolves shard names from the current view of `meta`.
#[derive(Clone, Default)]
pub(in crate::shard) struct Names(Option<watch::Receiver<Arc<MetaView>>>);

impl Names {
    /// Creates the lookup. Without a view, only `meta` itself has a name.
    pub(in crate::shard) fn of(view: Option<watch::Receiver<Arc<MetaView>>>) -> Self {
        Self(view)
    }

    pub(in crate::shard) fn get(&self, shard: ShardId) -> String {
        match &self.0 {
            Some(view) => name_of(&view.borrow(), shard),
            None => name_of(&MetaView::default(), shard),
        }
    }
}
