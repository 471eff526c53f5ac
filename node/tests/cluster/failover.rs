//! Tests for forced failover: an office is destroyed, and its shards resume from their off-site replicas.

use std::{
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::meta::{Form, OfficePlan, SiteName};
use hansard_domain::restored::Statement;
use hansard_domain::{Action, Content, Kind, PersonId, RequestId, RoomId, ShardId, Visibility, read};
use hansard_node::RunError;
use hansard_proto::{
    cluster::v1::{
        self as wire, edge_service_client::EdgeServiceClient, node_call::Call, node_reply::Outcome, operate::Command,
    },
    convert, status,
    v1::NodeState,
};
use hansard_runtime::net::{Role, TcpTransport, channel};
use hansard_storage::OfflineStore;
use tokio::time::Instant;

use crate::{
    accounts::change,
    harness::Cluster,
    link::Link,
    router::{RETRY_TIMEOUT, Router, operator, principal, random_bytes, text},
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
const BOB: PersonId = PersonId::from_bytes([2; 16]);
const CAROL: PersonId = PersonId::from_bytes([3; 16]);
/// The indexes of the nodes in the office that is destroyed.
const DENVER: [usize; 2] = [1, 4];

/// A cluster of five nodes, with one shard whose home office is Denver. Denver has two of the nodes.
struct Fixture {
    cluster: Cluster,
    router: Router,
    operators: [PersonId; 2],
    shard: ShardId,
    /// A room in Denver's shard.
    room: RoomId,
}

fn denver() -> SiteName {
    SiteName::new("denver").unwrap()
}

async fn enroll_operator(router: &Router, subject: &str) -> PersonId {
    let lookup = wire::ResolvePerson { issuer: "issuer".into(), subject: subject.into(), ..Default::default() };
    let Ok(Outcome::Person(known)) = router.call(ShardId::META, None, Call::ResolvePerson(lookup)).await else {
        panic!("{subject} is not enrolled")
    };
    let (person, mut changes) = (PersonId::from_slice(&known.person).unwrap(), Attributes::default());
    let now_s = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() as i64;
    changes.set_number(Attribute::Claimed, Some(now_s));
    change(router, operator(person), &AccountAction::ChangeAccount { person, revision: 0, changes }).await.unwrap();
    person
}

impl Fixture {
    async fn start(lease_s: u64, offsite_ack: bool) -> Self {
        let cluster = Cluster::start(5).await;
        let router = Router::new(&cluster);
        let operators = [enroll_operator(&router, "ann").await, enroll_operator(&router, "ben").await];
        let mut company = Self { cluster, router, operators, shard: ShardId::META, room: RoomId::from_bytes([0; 16]) };
        let plan = OfficePlan {
            site: denver(),
            shards: 1,
            form: Form::Near,
            lease_s,
            sign_in_s: 0,
            offsite_ack,
            strict: None,
            copies: true,
        };
        company.request_and_approve(ApprovalAction::SetOffice(plan)).await.unwrap();
        let home = DENVER.map(|at| company.cluster.id(at));
        let is_home =
            |shard: &wire::ShardStatus| shard.home == "denver" && home.iter().all(|id| shard.voters.contains(id));
        let status =
            company.wait("a shard has moved to its home office", |status| status.shards.iter().any(is_home)).await;
        company.shard = ShardId::from_slice(&status.shards.iter().find(|it| is_home(it)).unwrap().shard).unwrap();
        company.router.pin_leader(company.shard, home[0]).await;
        while company.router.shard_of(company.room).await != company.shard || company.room.as_bytes() == &[0; 16] {
            company.room = RoomId::from_bytes(random_bytes());
        }
        let create = Action::CreateRoom { room: company.room, visibility: Visibility::Public, peer: None };
        let name = Content { name: Some("a room".to_owned()), ..Content::default() }.encode();
        company.commit(create, name).await;
        company
    }

    /// Commits an action as Alice, and returns its seq. Retries temporary refusals, because a short lease may lapse
    /// briefly on a slow machine.
    async fn commit(&self, action: Action, content: bytes::Bytes) -> u64 {
        let (request, deadline) = (RequestId::from_bytes(random_bytes()), Instant::now() + RETRY_TIMEOUT);
        loop {
            match self.router.propose(ALICE, request, action, content.clone()).await {
                Ok(done) => return done.seq,
                Err(error) => {
                    let is_temporary =
                        ["LEASE_OVER", "RESCUE_UNDER_WAY"].iter().any(|it| status::has_reason(&error, it));
                    assert!(is_temporary && Instant::now() < deadline, "{error:?}");
                }
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn send_message(&self, message: &str) -> u64 {
        self.commit(Action::SendMessage { room: self.room }, text(message)).await
    }

    /// Opens a DM between Alice and `peer` with the given room id. Returns the seq, or the refusal's reason.
    async fn open_direct(&self, room: RoomId, peer: PersonId) -> Result<u64, String> {
        let open = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
        let opened = self.router.propose(ALICE, RequestId::from_bytes(random_bytes()), open, bytes::Bytes::new()).await;
        opened.map(|opened| opened.seq).map_err(|refused| status::reason_of(&refused).unwrap_or_default())
    }

    /// Creates a DM between Alice and `peer` in the office's shard.
    async fn new_direct(&self, peer: PersonId) -> RoomId {
        let room = RoomId::from_bytes(random_bytes()).in_slot(self.room.slot());
        let open = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
        self.commit(open, bytes::Bytes::new()).await;
        room
    }

    /// Requests a change as one operator and approves it as the other. Returns the refusal's reason on failure.
    async fn request_and_approve(&self, action: ApprovalAction) -> Result<(), String> {
        let reason = |refused| status::reason_of(&refused).unwrap_or_else(|| format!("{refused:?}"));
        let [requester, second] = self.operators.map(operator);
        let approval =
            change(&self.router, requester, &AccountAction::RequestApproval(action)).await.map_err(reason)?;
        change(&self.router, second, &AccountAction::Approve(approval.act)).await.map(drop).map_err(reason)
    }

    /// Starts a forced failover of Denver as soon as the cluster has noticed that it is unreachable. Returns an instant
    /// before the office was fenced.
    async fn failover(&self, gone: bool) -> Instant {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            let before = Instant::now();
            match self.request_and_approve(ApprovalAction::Failover { site: denver(), destroyed: gone }).await {
                Ok(()) => return before,
                Err(error) => assert!(error == "OFFICE_ANSWERS" && before < deadline, "{error}"),
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Waits until the status from the leader of `meta` satisfies `condition`.
    async fn wait(&self, description: &str, condition: impl Fn(&wire::Status) -> bool) -> wire::Status {
        let deadline = Instant::now() + 3 * RETRY_TIMEOUT;
        loop {
            let read = Call::ReadStatus(wire::ReadStatus { confirmed: true, ..Default::default() });
            match self.router.call(ShardId::META, operator(self.operators[0]), read).await {
                Ok(Outcome::StatusView(status)) if condition(&status) => return status,
                last => assert!(Instant::now() < deadline, "timed out waiting until {description}: {last:#?}"),
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    fn status_of<'a>(&self, status: &'a wire::Status) -> &'a wire::ShardStatus {
        status.shards.iter().find(|shard| shard.shard == convert::bytes(self.shard)).unwrap()
    }

    async fn destroy_office(&mut self) {
        for at in DENVER {
            self.cluster.kill(at).await;
        }
    }

    /// Returns the seq and text of each message in the room.
    async fn messages(&self) -> Vec<(u64, String)> {
        let read = wire::ReadHistory { room: convert::bytes(self.room), limit: 1_000, ..Default::default() };
        let page = self.router.call(self.shard, principal(ALICE), Call::ReadHistory(read)).await;
        let Ok(Outcome::History(page)) = page else { panic!("no page: {page:?}") };
        page.entries.iter().filter_map(|entry| Some((entry.seq, Content::decode(&entry.content).ok()?.text?))).collect()
    }
}

// Promise acks-survive-office-loss.
// Promise failover-loses-little.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn acked_messages_survive_forced_failover_interrupted_by_crashes() {
    let mut company = Fixture::start(3_600, true).await;
    for gone in [false, true] {
        assert_eq!(
            company
                .request_and_approve(ApprovalAction::Failover { site: denver(), destroyed: gone })
                .await
                .unwrap_err(),
            "OFFICE_ANSWERS"
        );
    }
    let sixth = company.cluster.add().await;
    let id = company.cluster.id(sixth);
    company.router.add_node(company.cluster.address(sixth));
    let state = |status: &wire::Status, id| {
        status.nodes.iter().find(|row| row.node.as_ref().is_some_and(|node| node.id == id)).map_or(0, |row| row.state)
    };
    company.wait("the sixth node is on standby", |status| state(status, id) == NodeState::Standby as u32).await;
    company.router.operate(Command::JoinNode(id)).await.unwrap();
    let (send, mut acked) = (Action::SendMessage { room: company.room }, Vec::new());
    let requests = [(); 20].map(|()| RequestId::from_bytes(random_bytes()));
    for request in requests {
        let seq = company.router.propose(ALICE, request, send, text("before")).await.unwrap().seq;
        acked.push((seq, "before".to_owned()));
    }
    let lost = DENVER.map(|at| company.cluster.id(at));
    company.destroy_office().await;
    company.cluster.kill(sixth).await;

    company.failover(false).await;
    let pending = company.wait("the failover waits", |status| !status.rescues.is_empty()).await.rescues.remove(0);
    assert!(pending.waits_for.contains("lease") && pending.left_ms > 3_600_000, "{pending:?}");
    assert_eq!(
        company.request_and_approve(ApprovalAction::Failover { site: denver(), destroyed: false }).await.unwrap_err(),
        "NOTHING_TO_RESCUE"
    );
    company.failover(true).await;
    let names_silent_node =
        |status: &wire::Status| status.rescues.iter().any(|failover| failover.waits_for.contains("from n5:"));
    company.wait("the failover waits for the silent node", names_silent_node).await;
    for at in [0, 2, 3] {
        company.cluster.kill(at).await;
    }
    for at in [0, 2, 3, sixth] {
        company.cluster.restart(at).await;
    }

    company.wait("the shard has a successor", |status| status.rescues.is_empty()).await;
    let next = company.send_message("after").await;
    let again = company.router.propose(ALICE, requests[19], send, text("before")).await.unwrap();
    assert_eq!((again.seq, again.repeated), (acked[19].0, true));
    acked.push((next, "after".to_owned()));
    assert_eq!(company.messages().await, acked);
    let is_healthy = |status: &wire::Status| {
        status.shards.iter().all(|shard| shard.voters.len() >= 3 && shard.home.is_empty())
            && lost.iter().all(|id| state(status, *id) == NodeState::Decommissioned as u32)
    };
    company.wait("the cluster is healthy without the office", is_healthy).await;
    assert_eq!(
        company.request_and_approve(ApprovalAction::Failover { site: denver(), destroyed: true }).await.unwrap_err(),
        "NOTHING_TO_RESCUE"
    );
    company.cluster.shutdown().await;
}

// Promise failover-loses-little.
// Promise acked-is-durable.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn failover_drops_unreplicated_messages_and_never_reuses_seqs() {
    let mut company = Fixture::start(4, false).await;
    let with_bob = company.new_direct(BOB).await;
    let kept = company.send_message("kept").await;
    let has_all = |status: &wire::Status| {
        let shard = company.status_of(status);
        let has = |id| shard.replicas.iter().any(|it| it.node == id && it.applied_index == shard.applied_index);
        shard.voters.iter().copied().all(has)
    };
    // The leader of `meta` may have no replica of the shard, and so report an outdated state.
    let is_past = |status: &wire::Status| company.status_of(status).record_size > kept;
    // While the off-site nodes have uneven numbers of replicas, the balancer may be creating a second off-site replica.
    let is_even = |status: &wire::Status| {
        let votes = |at| status.shards[1..].iter().filter(|it| it.voters.contains(&company.cluster.id(at))).count();
        let votes = [0, 2, 3].map(votes);
        votes.iter().all(|one| votes.iter().all(|other| *one <= other + 1))
    };
    let is_settled = |status: &wire::Status| has_all(status) && is_past(status) && is_even(status);
    let status = company.wait("the off-site replica has caught up", is_settled).await;
    let voters = &company.status_of(&status).voters;
    let offsite = [0, 2, 3].into_iter().find(|at| voters.contains(&company.cluster.id(*at))).unwrap();
    company.cluster.kill(offsite).await;
    let lost_seq = company.send_message("given up").await;
    let with_carol = company.new_direct(CAROL).await;
    company.destroy_office().await;
    company.cluster.restart(offsite).await;

    let started = company.failover(false).await;
    let has_successor = |status: &wire::Status| company.status_of(status).home.is_empty();
    company.wait("the shard has a successor", has_successor).await;
    assert!(started.elapsed() >= Duration::from_millis(4_400), "the failover waits for the lease plus 10%");
    let next = company.send_message("after").await;
    let placement = company.router.placement().await;
    let place = placement.shards.iter().find(|place| place.shard == convert::bytes(company.shard)).unwrap();
    assert_eq!((place.voters.len(), place.rescues), (3, 1), "the first ack survives the loss of a node");
    assert_eq!(company.open_direct(with_bob, BOB).await, Ok(1), "the pair finds the room that was kept");
    assert_eq!(company.open_direct(with_carol, CAROL).await, Err("ROOM_ID_RETIRED".to_owned()));
    assert_eq!(company.open_direct(with_carol.after_failovers(1), CAROL).await, Ok(1));
    assert!(next > lost_seq + 1_000_000, "{next}");
    assert_eq!(company.messages().await, [(kept, "kept".to_owned()), (next, "after".to_owned())]);
    // Routers can resume a feed both from a seq before the failover and from a seq that the failover lost.
    for (after, expected) in [(1, vec![kept, next - 1, next]), (lost_seq, vec![next - 1, next])] {
        assert_eq!(follow(&company, after, next).await, expected);
    }

    let hello = wire::LinkHello { site: "denver".into(), protocol: 2, ..Default::default() };
    let hello = futures_util::stream::iter([wire::LinkRequest { hello: Some(hello), ..Default::default() }]);
    let node = channel(Arc::new(TcpTransport), &company.cluster.address(offsite), None, Role::Node).unwrap();
    let response = EdgeServiceClient::new(node).link(hello).await.unwrap().into_inner().message().await;
    assert!(!matches!(response, Ok(Some(_))), "a router of the office gets no response: {response:?}");
    let refused = company.cluster.try_start(DENVER[0]).await.err().expect("a node of the office is refused");
    assert!(matches!(refused, RunError::Retired { .. }), "{refused}");

    let Fixture { cluster, shard, room, operators, .. } = company;
    let dirs = cluster.shutdown().await;
    let successor = OfflineStore::open(dirs[offsite].path(), None).unwrap().unwrap();
    let rows = &successor.shards()[&shard];
    let record = read::record(rows, shard, 0, 1_000, 1 << 20).unwrap();
    let entry =
        record.iter().find(|entry| entry.header.kind == Kind::Restored).expect("the audit log records the failover");
    let statement: Statement = Content::decode(&entry.content().unwrap()).unwrap().reason.unwrap().parse().unwrap();
    assert_eq!((statement.size, &statement.by), (entry.header.index, &operators.map(|person| person.to_string())));
    assert_eq!(read::root_at(rows, shard, statement.size).unwrap(), Some(statement.root));
    assert!(statement.source.ends_with("of denver, after its lease"), "{statement}");
    assert_eq!(statement.lost_voters().map(|lost| lost.len()), Some(2));
    assert_eq!(read::room_head(rows, room).unwrap(), Some(next));
}

/// Follows the room from `after` to `last`, and returns the seqs received. Asserts that there is no gap after the start
/// that the subscription reported.
async fn follow(company: &Fixture, after: u64, last: u64) -> Vec<u64> {
    let (mut seen, mut cursor, deadline) = (Vec::new(), after, Instant::now() + RETRY_TIMEOUT);
    while cursor < last {
        assert!(Instant::now() < deadline, "the feed is stalled at {cursor}");
        let Some(leader) = company.router.leader(company.shard).await else { continue };
        let link = Link::open_as(&leader.address, "follower").await.unwrap();
        link.subscribe(company.room, company.shard, Some(cursor)).await;
        while cursor < last
            && let Some(feed) = link.feed(Duration::from_secs(3)).await
        {
            cursor = feed.subscribed.map_or(cursor, |start| start.after_seq);
            for entry in feed.entries {
                assert_eq!(entry.seq, cursor + 1);
                cursor = entry.seq;
                seen.push(cursor);
            }
        }
    }
    seen
}
