//! Predicts the effect of an operator's layout change, without making it.

use std::{collections::BTreeSet, sync::Arc};

use hansard_domain::limits::MAX_NODES;
use hansard_domain::meta::cluster::preview::view_after;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::{MetaAction, MetaView, Order, ShardAction, ShardPlace, Shift};
use hansard_domain::placement::survival::{assess, regressions};
use hansard_domain::placement::{Step, decommission_wait, forming_wait, settled};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{layout, office, shards},
    rpc::Status,
    status,
    v1::{self, preview_layout_request::Change},
};
use hansard_storage::ShardRows;

use super::certificates::missing_offices_at;
use super::operate::{check_move, check_transfer, shard_named};
use crate::{
    error::invalid,
    rpc::{replicas::replica, reply},
    state::Node,
};

pub(crate) async fn preview(node: &Arc<Node>, change: Option<Change>) -> Result<v1::PreviewLayoutResponse, Status> {
    let meta = replica(node)?;
    meta.read_index().await.map_err(reply::reading)?;
    let view = meta.view().borrow().clone();
    let (now, actions) = (view.clone(), change.map_or(Ok(Vec::new()), |change| actions(&view, change))?);
    // In a large cluster the prediction takes many steps, so it runs on a reader thread.
    let predict = move |rows: &ShardRows| {
        let changed = view_after(rows, &now, actions)?;
        Ok(changed.map(|changed| Box::new([settled(MetaView::clone(&now)), changed.clone(), settled(changed)])))
    };
    let views = meta.read_applied(predict).await.map_err(reply::reading)?.map_err(status::from_refusal)?;
    let [unchanged, changed, predicted] = &*views;
    let (before, after) = (assess(unchanged, |_| true), assess(predicted, |_| true));
    let mut warnings =
        Vec::from_iter(regressions(&before, &after).iter().map(|risk| format!("after this change, {risk}")));
    warnings.extend(blocked_additions(node, &view, changed));
    warnings.extend(site_changes(node, &view, changed));
    for (id, row) in predicted.nodes.iter().filter(|(id, _)| decommission_wait(unchanged, **id).is_none()) {
        warnings
            .extend(decommission_wait(predicted, *id).map(|why| format!("{} cannot leave yet: {why}", row.info.name)));
    }
    Ok(v1::PreviewLayoutResponse {
        before: Some(layout::survival(&before)),
        after: Some(layout::survival(&after)),
        warnings,
    })
}

/// Returns the actions that `meta` would record for a change.
fn actions(view: &MetaView, change: Change) -> Result<Vec<MetaAction>, Status> {
    let approval = |action| MetaAction::Account(AccountAction::RequestApproval(action));
    let release = |shard| MetaAction::OrderPlacement { shard, order: Order::Release };
    let action = match change {
        Change::JoinNode(request) => MetaAction::ActivateNode(request.node),
        Change::DecommissionNode(request) => MetaAction::DecommissionNode(request.node),
        Change::Nodes(v1::NodeChanges { join, decommission }) => {
            if join.len() + decommission.len() > MAX_NODES {
                return Err(invalid(format!("specify at most {MAX_NODES} nodes")));
            }
            let joins = join.into_iter().map(MetaAction::ActivateNode);
            return Ok(joins.chain(decommission.into_iter().map(MetaAction::DecommissionNode)).collect());
        }
        Change::TransferLeader(request) => {
            return check_transfer(view, shard_named(view, &request.shard)?, request.to_node).map(|()| Vec::new());
        }
        Change::MoveReplica(request) => return move_actions(view, &request),
        Change::RebalanceShard(request) if request.shard.is_empty() => {
            return Ok(view.places().map(|place| release(place.shard)).collect());
        }
        Change::RebalanceShard(request) => release(shard_named(view, &request.shard)?),
        Change::AddShards(v1::AddShardsRequest { count, office, confined, .. }) => {
            MetaAction::Shards(shards::addition(&wire::AddShards { count, office, confined })?)
        }
        Change::SetShardWeight(request) => {
            let (shard, weight) = (shard_named(view, &request.shard)?, shards::weight(request.weight)?);
            MetaAction::Shards(ShardAction::SetWeight { shard, weight })
        }
        Change::CancelShards(_) => MetaAction::Shards(ShardAction::Cancel),
        Change::SetShard(request) => approval(layout::shard_change_of(&request.change.unwrap_or_default())?),
        Change::SetOffice(request) => {
            approval(ApprovalAction::SetOffice(office::plan_of(&request.office.unwrap_or_default(), request.strict)?))
        }
        Change::RemoveOffice(request) => approval(ApprovalAction::RemoveOffice(shards::site("site", &request.site)?)),
        Change::DeclareShardLost(request) => {
            let v1::LostShard { shard, unconfine } = request.lost_shard.unwrap_or_default();
            let ordinal = shard.parse().map_err(|_| invalid("specify a room shard by its number"))?;
            approval(ApprovalAction::DeclareLost { ordinal, unconfine })
        }
        Change::RescueOffice(request) => {
            let failover = request.rescue.unwrap_or_default();
            let site = shards::site("rescue.office", &failover.office)?;
            approval(ApprovalAction::Failover { site, destroyed: failover.gone })
        }
    };
    Ok(vec![action])
}

fn move_actions(view: &MetaView, request: &v1::MoveReplicaRequest) -> Result<Vec<MetaAction>, Status> {
    let (shard, from, to) = (shard_named(view, &request.shard)?, request.from_node, request.to_node);
    check_move(view, shard, from, to)?;
    let Some(moved) = Step::MoveReplica { shard, from, to }.place_after(view, |_| true) else {
        // An earlier attempt has made the move.
        return Ok(Vec::new());
    };
    let ShardPlace { voters, observers, epoch, .. } = moved;
    let pin = MetaAction::OrderPlacement { shard, order: Order::Vote(Shift { from, to }) };
    Ok(vec![MetaAction::SetReplicas { shard, voters, observers, epoch }, pin])
}

/// Warns of added shards that cannot open with the nodes that are reachable now.
fn blocked_additions(node: &Node, before: &MetaView, after: &MetaView) -> Option<String> {
    // The shards of one addition are alike.
    let place = after.forming.values().find(|place| !before.forming.contains_key(&place.shard))?;
    let why = forming_wait(after, place, |id| node.member.reachable(id))?;
    let rooms = if place.is_confined() { ", which can block new rooms at their sites" } else { "" };
    Some(format!("the shards cannot open yet{rooms}: {why}. `hansard cluster shards cancel` undoes the addition"))
}

/// Warns of what else changes with a confined shard's sites.
fn site_changes(node: &Node, before: &MetaView, after: &MetaView) -> BTreeSet<String> {
    let store = |place: &ShardPlace| {
        place.confined.first().map_or("the default file store".to_owned(), |site| format!("the file store of {site}"))
    };
    let mut warnings = BTreeSet::new();
    for (ordinal, (old, new)) in before.shards.iter().zip(&after.shards).enumerate() {
        if old.confined.first() != new.confined.first() && !after.awaits_failover(new.shard) {
            let (from, to) = (store(old), store(new));
            warnings.insert(format!("shard {ordinal} will use {to}: copy its files there from {from}"));
        }
        for site in new.confined.iter().filter(|site| !old.allows_site(site)) {
            warnings.extend(missing_offices_at(&node.member, before, std::slice::from_ref(site)));
            if before.allows_new_room(site, None) {
                warnings.insert(format!("all new rooms and users of {site} will be confined to shard {ordinal}"));
            }
        }
    }
    warnings
}
