//! A new leader whose replica of `meta` is behind removes only the members whom the current policy excludes.

use std::sync::Arc;

use hansard_domain::level::NEWEST;
use hansard_domain::meta::MetaView;
use hansard_domain::meta::compliance::policy::{Effect, Policy, PolicySpec, Rule, Segment, Segments, Zone};
use hansard_domain::{Action, Content, Role, read};
use tokio::sync::watch;

use super::cluster::{ANN, BEN, Cluster, ROOM, message, request, seq, tuning};
use crate::raft::test_store::Kind;

/// A barrier separates research from sales.
const RESEARCH: Segments = Segments::zone(Zone::Inside).union(Segments::of(0));
const SALES: Segments = Segments::zone(Zone::Inside).union(Segments::of(1));

fn view_with_barrier() -> Arc<MetaView> {
    let between = [Segments::of(0), Segments::of(1)];
    let rules = vec![Rule { name: "barrier".into(), effect: Effect::Barrier, between, note: String::new() }];
    let segments = ["research", "sales"].map(|name| Segment { name: name.into(), ..Segment::default() }).into();
    let policy = Arc::new(Policy::new(PolicySpec { segments, rules, ..PolicySpec::default() }).unwrap());
    Arc::new(MetaView { policy_version: 1, policy, ..MetaView::default() })
}

/// Returns whether Ben stays in Ann's room under a new leader that has him in sales. Catching up gives him the segments
/// `current`, or fails without them.
async fn stays_under_new_leader(current: Option<Segments>) -> bool {
    let mut cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    let invitation = Action::Invite { room: ROOM, person: BEN, role: Role::Member };
    seq(cluster.submit(&request(ANN, 2, invitation, &Content::default())).await);
    let leader = cluster.leader().await;
    let (view, mut jobs) = (watch::Sender::new(view_with_barrier()), Vec::new());
    for node in cluster.nodes.iter().filter(|node| node.info != cluster.nodes[leader].info) {
        node.add_meta_rows();
        node.shard().store().raise_level(NEWEST).unwrap();
        let rules = node.host().rules().clone();
        jobs.push(tokio::spawn(rules.clone().follow(view.subscribe())));
        cluster.until("the policy is active", || rules.version() == 1).await;
        rules.assign(ANN, RESEARCH);
        rules.assign(BEN, SALES);
        jobs.push(tokio::spawn(async move {
            loop {
                for request in rules.catch_up.requests().await {
                    current.into_iter().for_each(|segments| rules.assign(BEN, segments));
                    let _ = request.send(current.is_some());
                }
            }
        }));
    }
    cluster.kill(leader).await;
    let shard = cluster.nodes[cluster.leader().await].shard();
    cluster.until("the room is checked", || shard.room_policy.is_compliant(shard.epoch(), ROOM)).await;
    let stays = read::membership(&shard.rows(), ROOM, BEN).unwrap().unwrap().is_current();
    seq(cluster.submit(&message(3, "after the check")).await);
    jobs.iter().for_each(tokio::task::JoinHandle::abort);
    stays
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_stays_if_only_outdated_segments_exclude_them() {
    assert!(stays_under_new_leader(Some(RESEARCH)).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn excluded_member_is_removed_even_if_meta_is_unreachable() {
    assert!(!stays_under_new_leader(Some(SALES)).await);
    assert!(!stays_under_new_leader(None).await);
}
