//! Continues the cluster after a restore. It gets a new id, so that nothing from before is mistaken for a part of it,
//! and starts on one node, from which the others copy their replicas. A restore on several nodes assigns their shards
//! with further commands before any node starts. It is the restore tool that keeps confined shards within their sites.

use super::{failover, nodes, offices, pending_homes, placement, shards};
use crate::base::bug::{self, Bug};
use crate::base::ids::ClusterId;
use crate::base::refusal::Refusal;
use crate::level::RESTORED_HOMES;
use crate::meta::model::placement::{Node, NodeInfo, NodeState};
use crate::meta::view::MetaView;
use crate::stage::Stage;

pub(in crate::meta) fn apply(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    cluster: ClusterId,
    info: &NodeInfo,
    level: u64,
) -> Result<(), Refusal> {
    nodes::check(info)?;
    if view.nodes.contains_key(&info.id) || view.cluster == Some(cluster) {
        return Err(Refusal::InvalidContent);
    }
    for node in view.live_nodes().cloned().collect::<Vec<_>>() {
        match node.state {
            // A standby node held no data, so nothing can refer to it.
            NodeState::Standby => nodes::remove(stage, view, node.info.id),
            _ => nodes::put(stage, view, Node { state: NodeState::Decommissioned, ..node }),
        }
    }
    nodes::put(stage, view, Node { info: info.clone(), state: NodeState::Active, key: None });
    // The restore raises the cluster to the command's level, so the level of the backup does not matter.
    if level >= RESTORED_HOMES {
        pending_homes::remember(stage, view);
    } else {
        offices::remove_all(stage, view);
    }
    for place in view.places().cloned().collect::<Vec<_>>() {
        let mut place = place.restarted_on(info.id);
        if bug::is(Bug::RestoreDropsConfinement) {
            place.confined.clear();
        }
        placement::replace(stage, view, place);
    }
    shards::remove_forming(stage, view);
    failover::remove_all(stage, view);
    view.previous_ids.extend(view.cluster.replace(cluster));
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::base::ids::{ClusterId, PersonId, RequestId, ShardId};
    use crate::base::refusal::Refusal;
    use crate::crypto::envelope::Salt;
    use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
    use crate::meta::model::placement::{NodeInfo, NodeState};
    use crate::meta::outcome::MetaOutcome;
    use crate::meta::state::Meta;
    use crate::meta::view::MetaView;
    use crate::store::rows::MemRows;

    fn node(id: u64) -> NodeInfo {
        NodeInfo { id, name: format!("node-{id}"), site: "a".into(), address: format!("n{id}:1") }
    }

    fn run(rows: &mut MemRows, number: u8, actor: PersonId, action: MetaAction) -> (MetaOutcome, MetaView) {
        let Ok(mut meta) = Meta::load(rows);
        let (request, salt) = (RequestId::from_bytes([number; 16]), Salt([number; 32]));
        let command = MetaCommand { request, actor, stamp_us: number.into(), level: 2, rule: 47, salt, action };
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(rows, &[&batch]);
        rows.commit(&applied.changes);
        let Ok(reloaded) = Meta::load(rows);
        assert_eq!(reloaded.view(), meta.view(), "the view reloads from the rows");
        (applied.outcomes[0], reloaded.view().clone())
    }

    #[test]
    fn restore_assigns_new_cluster_id_and_remembers_previous_ids() {
        let (mut rows, old, new) = (MemRows::default(), [1, 2].map(node), ClusterId::from_bytes([9; 16]));
        let (first, shard) = (ClusterId::from_bytes([8; 16]), ShardId::from_bytes([5; 16]));
        let bootstrap = MetaAction::Bootstrap {
            cluster: first,
            nodes: old.to_vec(),
            meta: vec![1],
            shards: vec![(shard, vec![1, 2])],
            for_load_tests: false,
        };
        run(&mut rows, 1, PersonId::SYSTEM, bootstrap);
        let restore = |cluster, id| MetaAction::Restore { cluster, node: node(id), statement: "why".into() };
        let by_user = run(&mut rows, 2, PersonId::from_bytes([3; 16]), restore(new, 7)).0;
        assert_eq!(by_user, MetaOutcome::Refused(Refusal::NotAllowed));
        assert_eq!(
            run(&mut rows, 3, PersonId::SYSTEM, restore(new, 1)).0,
            MetaOutcome::Refused(Refusal::InvalidContent)
        );
        let (_, view) = run(&mut rows, 4, PersonId::SYSTEM, restore(new, 7));
        assert_eq!((view.cluster, &view.previous_ids[..]), (Some(new), &[first][..]));
        assert!(view.places().all(|place| place.voters == [7] && place.epoch == 2), "{view:?}");
        let gone = |id| view.nodes[&id].state == NodeState::Decommissioned;
        assert!(gone(1) && gone(2) && !gone(7));
        let again = ClusterId::from_bytes([10; 16]);
        let (_, view) = run(&mut rows, 5, PersonId::SYSTEM, restore(again, 8));
        assert_eq!((view.cluster, &view.previous_ids[..]), (Some(again), &[first, new][..]), "after a second restore");
    }
}
