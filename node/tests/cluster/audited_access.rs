//! Tests for auditors at a node whose view of their scopes differs from that of the leader of `meta`.

use std::sync::{Arc, atomic::AtomicI64};

use hansard_domain::meta::compliance::audit::{AuditAction, Extent, Grant};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::{Action, PersonId, RequestId, RoomId, ScopeId, ShardId, Visibility};
use hansard_node::{Seams, run};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    status,
};
use hansard_runtime::{Clock, SystemClock};

use crate::{
    accounts::change,
    clocks::FastClock,
    harness::{Cluster, seams},
    people::resolve,
    router::{Router, operator, principal, random_bytes},
};

const PETE: PersonId = PersonId::from_bytes([9; 16]);
/// A clock skew that is too small for the cluster to treat the clock as wrong.
const AHEAD_US: i64 = 6_000_000;

/// Creates a DM with one message, and pins the leadership of its shard to `node`.
async fn create_dm_at(router: &Router, node: u64) -> (RoomId, ShardId) {
    let [ann, ben] = [random_bytes(), random_bytes()].map(PersonId::from_bytes);
    let room = RoomId::from_bytes(random_bytes());
    let open = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(ben) };
    router.propose(ann, RequestId::from_bytes(random_bytes()), open, Default::default()).await.unwrap();
    assert_eq!(router.send_message(ann, room, "aside").await, 2);
    let shard = router.shard_of(room).await;
    router.pin_leader(shard, node).await;
    (room, shard)
}

// Promise audits-are-scoped.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn dm_is_not_exported_under_scope_unknown_to_the_node() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let dana = PersonId::from_slice(&resolve(&router, "dana").await.person).unwrap();
    let olga = PersonId::from_slice(&resolve(&router, "olga").await.person).unwrap();
    // Record the operator claim, as a router does for a user whose identity provider token has one.
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Claimed, Some(SystemClock.now_us() / 1_000_000));
    let note = AccountAction::ChangeAccount { person: olga, revision: 0, changes };
    change(&router, operator(olga), &note).await.unwrap();
    let meta = router.leader(ShardId::META).await.expect("meta has a leader").id;
    let at = (0..3).find(|at| cluster.id(*at) != meta).expect("there are two others");
    // If the node whose clock is ahead became the leader of `meta`, the scopes below would expire before they are
    // requested.
    router.pin_leader(ShardId::META, meta).await;
    cluster.wait_applied().await;
    cluster.kill(at).await;
    let ahead = Seams { clock: Arc::new(FastClock(AtomicI64::new(AHEAD_US))), ..seams() };
    cluster.nodes[at] = Some(run(cluster.configs[at].clone(), ahead).await.unwrap());
    cluster.ready().await;
    let (room, shard) = create_dm_at(&router, cluster.id(at)).await;

    let (case, reason) = ("2026-17".to_owned(), "who knew".to_owned());
    // Exceed the number of refused accesses that get their own audit log entries.
    for _ in 0..12 {
        let (request_id, case, reason) = (random_bytes().to_vec().into(), case.clone(), reason.clone());
        let access = wire::LookAtShard { request_id, case, reason, room: bytes(room), ..Default::default() };
        let refused = router.call(shard, principal(dana), Call::LookAtShard(access)).await.unwrap_err();
        assert_eq!(status::reason_of(&refused).as_deref(), Some("CASE_UNKNOWN"));
    }

    let open = AuditAction::SaveCase { number: case.clone(), title: "A leak".to_owned(), closed: false };
    change(&router, operator(olga), &AccountAction::Audit(open)).await.unwrap();
    let mut found = None;
    for _ in 0..20 {
        // By the fast node's clock this scope has already expired, but by the clock of the leader of `meta` it has not.
        let request_scope = AuditAction::RequestScope {
            scope: ScopeId::from_bytes(random_bytes()),
            case: case.clone(),
            auditor: dana,
            extent: Extent { rooms: vec![room], ..Extent::default() },
            ends_us: SystemClock.now_us() + AHEAD_US - 500_000,
            grant: Grant::Reading,
        };
        let approval = change(&router, operator(olga), &AccountAction::Audit(request_scope)).await.unwrap().act;
        change(&router, operator(PETE), &AccountAction::Approve(approval)).await.unwrap();
        let (request_id, case, reason) = (random_bytes().to_vec().into(), case.clone(), reason.clone());
        let (what, seqs) = ("messages 2".to_owned(), vec![2]);
        let export = wire::ExportMessages { request_id, case, reason, what, room: bytes(room), seqs };
        match router.call(shard, principal(dana), Call::ExportMessages(export)).await {
            Ok(Outcome::RecordEntries(response)) => {
                found = Some(response);
                break;
            }
            // On a slow machine the scope may have expired by every clock, so try again.
            Err(error) if status::has_reason(&error, "SCOPE_ENDED") => {}
            other => panic!("expected entries or SCOPE_ENDED: {other:?}"),
        }
    }
    let found = found.expect("one of twenty scopes lasts until it is used");
    assert_eq!(found.entries.len(), 0, "the scope does not allow exporting direct messages");
    cluster.shutdown().await;
}
