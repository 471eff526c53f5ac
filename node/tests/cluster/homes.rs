//! Tests that a shard moves to its home office while messages flow, keeps an off-site observer, and can be spread
//! again. Also checks that new rooms and users are placed in that shard.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, id_of_hash};
use hansard_domain::meta::{Form, OfficePlan, SiteName};
use hansard_domain::{Action, Content, PersonId, RequestId, RoomId, ShardId, Visibility};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome, operate::Command},
    convert::bytes,
    status,
    v1::NodeState,
};

use crate::{
    harness::Cluster,
    router::{Router, operator, principal, random_bytes},
};

const ANN: PersonId = PersonId::from_bytes([1; 16]);
const BEN: PersonId = PersonId::from_bytes([2; 16]);

async fn change(router: &Router, caller: Option<wire::Principal>, action: AccountAction) -> u64 {
    let (request_id, kind, content) = (random_bytes().to_vec().into(), action.kind().number().into(), action.content());
    match router.call(ShardId::META, caller, Call::ChangeMeta(wire::ChangeMeta { request_id, kind, content })).await {
        Ok(Outcome::MetaChanged(done)) => done.act,
        other => panic!("{action:?}: {other:?}"),
    }
}

/// Sets the number of shards whose home office is Boston. Ann requests the change, and Ben approves it.
async fn set_boston(router: &Router, shards: u16) {
    let (site, form) = (SiteName::new("boston").unwrap(), Form::Inside);
    let plan = OfficePlan {
        site,
        shards,
        form,
        lease_s: 3_600,
        sign_in_s: 3_600,
        offsite_ack: true,
        strict: None,
        copies: true,
    };
    // Becoming an operator raised Ann's revocation epoch. Any later epoch is accepted.
    let ann = operator(ANN).map(|ann| wire::Principal { epoch: 9, ..ann });
    let approval = change(router, ann, AccountAction::RequestApproval(ApprovalAction::SetOffice(plan))).await;
    change(router, operator(BEN), AccountAction::Approve(approval)).await;
}

/// Waits until the status satisfies `condition`, and returns the status of the first room shard.
async fn wait(
    router: &Router,
    address: &str,
    description: &str,
    condition: impl Fn(&wire::Status, &wire::ShardStatus) -> bool,
) -> wire::ShardStatus {
    let mut last = None;
    for _ in 0..1_800 {
        last = router.status(address).await;
        if let Some(status) = last.as_ref().filter(|status| condition(status, &status.shards[1])) {
            return status.shards[1].clone();
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("timed out waiting until {description}: {last:#?}");
}

fn has_state(status: &wire::Status, id: u64, state: NodeState) -> bool {
    status.nodes.iter().any(|node| node.node.as_ref().is_some_and(|node| node.id == id) && node.state == state as u32)
}

// Promise moves-are-online: A shard moves to its home office, and its observer is replaced, while messages flow.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn shard_moves_home_and_spreads_again_without_losing_messages() {
    let mut cluster = Cluster::start(3).await;
    let more = [cluster.add_at("boston").await, cluster.add_at("boston").await];
    let (router, address) = (Router::new(&cluster), cluster.address(0));
    for id in more.map(|at| cluster.id(at)) {
        wait(&router, &address, "a new node is on standby", |status, _| has_state(status, id, NodeState::Standby))
            .await;
        router.operate(Command::JoinNode(id)).await.unwrap();
    }
    cluster.nodes[0].as_ref().unwrap().invite_operator([7; 32]).await.unwrap();
    let (invitation, attributes) = (id_of_hash(&[7; 32]), Attributes::default().with(Attribute::UserName, "ann"));
    change(&router, None, AccountAction::AcceptInvitation { invitation, person: ANN, attributes, data: "".into() })
        .await;
    let room = RoomId::from_bytes(random_bytes()).in_slot(0);
    let create = Action::CreateRoom { room, visibility: Visibility::Public, peer: None };
    let named = Content { name: Some("boston".to_owned()), ..Content::default() }.encode();
    router.propose(BEN, RequestId::from_bytes(random_bytes()), create, named).await.unwrap();

    let (boston, done) = ([0, more[0], more[1]].map(|at| cluster.id(at)), AtomicBool::new(false));
    let send_messages = async {
        for seq in 2.. {
            assert_eq!(
                router.send_message(BEN, room, "on the way").await,
                seq,
                "nothing is lost, duplicated or reordered"
            );
            if done.load(Ordering::SeqCst) {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let operate = async {
        set_boston(&router, 1).await;
        let is_home = |shard: &wire::ShardStatus| shard.voters.iter().all(|voter| boston.contains(voter));
        let home = wait(&router, &address, "the shard is in its home office", |_, shard| {
            is_home(shard) && shard.observers.len() == 1 && shard.learners == shard.observers
        })
        .await;
        let (first, from_node) = (home.observers[0], home.voters[0]);
        let away = wire::MoveShard { shard: home.name.clone(), from_node, to_node: first };
        let refused = router.operate(Command::MoveReplica(away)).await.unwrap_err();
        assert!(refused.message.contains("would move the voter back"), "{refused:?}");
        check_home_placement(&router).await;

        router.operate(Command::DecommissionNode(first)).await.unwrap();
        wait(&router, &address, "another observer has taken over and applies new messages", |status, shard| {
            assert!(is_home(shard) && !shard.observers.is_empty(), "{shard:?}");
            let has_advanced = |replica: &wire::ReplicaProgress| {
                shard.observers == [replica.node] && replica.applied_index > home.applied_index
            };
            has_state(status, first, NodeState::Decommissioned) && shard.replicas.iter().any(has_advanced)
        })
        .await;
        set_boston(&router, 0).await;
        wait(&router, &address, "the observer has become a voter", |_, shard| {
            shard.home.is_empty() && !is_home(shard) && shard.observers.is_empty()
        })
        .await;
        done.store(true, Ordering::SeqCst);
    };
    tokio::join!(send_messages, operate);
    cluster.shutdown().await;
}

/// Checks that a new Boston user gets an id in Boston's shard, and that the first claim of a request fixes the new
/// room's slot.
async fn check_home_placement(router: &Router) {
    let (issuer, subject, site) = ("https://id".into(), "cid".into(), "boston".into());
    let resolve = Call::ResolvePerson(wire::ResolvePerson { issuer, subject, site, ..Default::default() });
    let Ok(Outcome::Person(cid)) = router.call(ShardId::META, None, resolve).await else { panic!("no person") };
    let (cid, placement) = (PersonId::from_slice(&cid.person).unwrap(), router.placement().await);
    let (shard, epoch) = Router::shard_in(&placement, cid.slot());
    assert_eq!((&placement.shards[0].shard, placement.shards[0].home.as_str()), (&bytes(shard), "boston"));
    let claim = |knows_slots, slot| {
        let (request_id, content) = (vec![5; 16].into(), Content::text("public").encode());
        Call::Claim(wire::Claim { request_id, method: 1, content, knows_slots, slot, site: "boston".into() })
    };
    for slot in [Some(7), Some(4_000), None] {
        let response = router.call(shard, principal(cid), claim(true, slot)).await;
        assert!(matches!(response, Ok(Outcome::Proposed(wire::Proposed { seq: 8, .. }))), "{response:?}");
    }
    let leader = router.link(&router.leader(shard).await.unwrap().address).await.unwrap();
    let by_old_router = leader.call(shard, epoch, principal(cid), claim(false, None)).await.unwrap_err();
    assert!(status::is_unknown_outcome(&by_old_router), "{by_old_router:?}");
}
