//! Places a lost shard's copy from a backup on a stopped node of a running cluster (ADR 51).

use hansard_domain::level::LOST_SHARDS;
use hansard_domain::meta::cluster::lost_shards::{failover_name, is_declaration};
use hansard_domain::meta::{MetaView, NodeState, ShardPlace};
use hansard_domain::restored::backup_copy_source;
use hansard_domain::{ClusterId, NodeId, ShardId};
use hansard_runtime::Entropy;
use hansard_storage::{AppliedMark, Store};

use super::{Rebuild, RebuildError, RestoreOptions, SurvivingData, remains};
use crate::config::NodeConfig;
use crate::raft::{encode_stored, types::StoredMembership};
use crate::shard::backup_copy;

/// The data directory of the node that receives the copy. It is locked until this is dropped.
pub struct ShardRestore {
    store: Store,
    view: MetaView,
    ordinal: u16,
}

impl ShardRestore {
    /// Opens the configured data directory.
    ///
    /// # Errors
    /// Fails with [`RebuildError::Wrong`] if the node is running, or may not receive this shard.
    pub fn open(config: &NodeConfig, ordinal: u16) -> Result<Self, RebuildError> {
        let store = remains::open(&config.data, None, config.keys.clone())?;
        let view = SurvivingData::of(vec![store.clone()])?.view;
        let node = store.identity().node;
        let place = check(&view, ordinal, node, &config.site).map_err(RebuildError::Wrong)?;
        let has_replica = store.shards().contains(&place.shard) && backup_copy::is_replica(&store.shard(place.shard)?);
        if has_replica || place.has_replica(node) {
            return Err(RebuildError::Wrong(format!(
                "this node has a replica of shard {ordinal}, so no backup is needed: start the node, and run `hansard \
                 cluster declare-lost {ordinal}` if the shard has no quorum"
            )));
        }
        Ok(Self { store, view, ordinal })
    }

    fn place(&self) -> &ShardPlace {
        &self.view.shards[usize::from(self.ordinal)]
    }

    pub fn shard(&self) -> ShardId {
        self.place().shard
    }

    pub fn cluster(&self) -> ClusterId {
        self.view.cluster.unwrap_or_default()
    }

    /// Whether a copy that ends in this term may have entries that a forced failover has discarded.
    pub fn predates_failover(&self, term: u64) -> bool {
        self.view.shard_failovers.get(&self.shard()).is_some_and(|failover| term < failover.successor.term)
    }

    /// Records the restore in the shard of `rebuild`, repeats the erasures, and copies the result to the node. It
    /// replaces any earlier copy. `options.source` is the backup's id.
    pub fn install(
        self,
        rebuild: &Rebuild,
        options: RestoreOptions,
        entropy: &dyn Entropy,
    ) -> Result<(), RebuildError> {
        let (shard, name) = (self.shard(), failover_name(self.ordinal));
        let source = backup_copy_source(&name, &options.source, &self.place().voters);
        let restored = rebuild.store.shard(shard)?;
        rebuild.resume_lost_shard(&restored, &self.view, name, &RestoreOptions { source, ..options }, entropy)?;
        let index = restored.rows().applied().map_or(0, |mark| mark.index) + 1;
        let membership = encode_stored(&StoredMembership::default()).into();
        restored.rows().commit(Vec::new(), AppliedMark { term: backup_copy::TERM, index, membership })?;
        rebuild.check_space(rebuild.store.state_bytes()?.saturating_mul(2))?;

        let damaged = |source| RebuildError::Rows { shard, source };
        self.store.remove_shard(shard)?;
        let target = self.store.shard(shard)?;
        target.raise_level(self.view.level())?;
        let (mut reader, mut writer) = (restored.snapshot().map_err(damaged)?, target.install().map_err(damaged)?);
        while let Some(chunk) = reader.next_chunk().map_err(damaged)? {
            writer.write(&chunk).map_err(damaged)?;
        }
        writer.finish().map_err(damaged)?;
        Ok(self.store.close()?)
    }
}

/// Returns the shard's placement, or the reason why this node cannot become its successor.
fn check<'a>(view: &'a MetaView, ordinal: u16, node: NodeId, site: &str) -> Result<&'a ShardPlace, String> {
    let Some(place) = view.shards.get(usize::from(ordinal)) else {
        return Err(format!("the cluster has no shard {ordinal}: see `hansard cluster status`"));
    };
    if view.level() < LOST_SHARDS {
        Err(format!("restoring one shard requires feature level {LOST_SHARDS}: restore the whole cluster instead"))
    } else if !place.allows_site(site) || !view.allows_node(place, node) {
        Err(format!("shard {ordinal} is confined to {}: use a node at such a site", place.confined.join(", ")))
    } else if view.nodes.get(&node).is_none_or(|row| row.state != NodeState::Active) {
        Err("this node is not active: start it, run `hansard cluster join`, and stop it again".to_owned())
    } else if view.failovers.iter().any(|(name, it)| is_declaration(view, name) && it.shards.contains(&place.shard)) {
        Err(format!("shard {ordinal} has already been declared lost: to get its rooms back, restore the whole cluster"))
    } else {
        Ok(place)
    }
}
