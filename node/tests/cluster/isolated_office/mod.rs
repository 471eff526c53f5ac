//! Tests for an isolated office: its acks, its lease, and its audit log entries.

mod branches;
mod sign_in;

use std::{sync::Arc, time::Duration};

use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::compliance::audit::{AuditAction, Extent};
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::meta::{Form, OfficePlan, SiteName};
use hansard_domain::{Action, Content, HoldId, PersonId, RequestId, RoomId, ShardId, Visibility};
use hansard_node::{Seams, run};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    methods::Unary,
    reason,
    rpc::Status,
    status, v1,
};
use hansard_runtime::Clock;
use prost::Message;
use tokio::{sync::watch, time::Instant};

use crate::{
    accounts::change,
    harness::{Cluster, eventually, seams},
    people::resolve,
    router::{RETRY_TIMEOUT, Router, operator, principal, random_bytes, text},
    wan_link::{OffsetClock, WanLink},
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
/// The indexes of Boston's nodes.
const HOME: [usize; 2] = [0, 3];
const LEASE_S: i64 = 3_600;

/// A cluster of four nodes, with a room in a shard whose home office is Boston. Boston has two of the nodes.
struct Fixture {
    cluster: Cluster,
    router: Arc<Router>,
    is_partitioned: watch::Sender<bool>,
    clock: Arc<OffsetClock>,
    officer: PersonId,
    shard: ShardId,
    room: RoomId,
}

impl Fixture {
    async fn start() -> Self {
        let cluster = Cluster::planned(4, |_| {});
        let (router, is_partitioned) = (Arc::new(Router::new(&cluster)), watch::Sender::new(false));
        let (officer, shard, room) = (ALICE, ShardId::META, RoomId::default());
        let mut company = Self { cluster, router, is_partitioned, clock: Arc::default(), officer, shard, room };
        for at in 0..4 {
            company.run(at).await;
        }
        company.cluster.ready().await;
        let second = company.enroll_operator("ben").await;
        company.officer = company.enroll_operator("ann").await;
        let (site, lease_s) = (SiteName::new("boston").unwrap(), LEASE_S as u64);
        let sign_in_s = lease_s / 4;
        let plan = OfficePlan {
            site,
            shards: 1,
            form: Form::Near,
            lease_s,
            sign_in_s,
            offsite_ack: true,
            strict: None,
            copies: false,
        };
        let approval = company.change(AccountAction::RequestApproval(ApprovalAction::SetOffice(plan))).await;
        change(&company.router, operator(second), &AccountAction::Approve(approval.act)).await.unwrap();
        let home = HOME.map(|at| company.cluster.id(at));
        let is_home = |shard: &wire::ShardStatus| {
            let has_home_voters = home.iter().all(|id| shard.voters.contains(id)) && home.contains(&shard.leader);
            shard.home == "boston" && has_home_voters && shard.learners.is_empty()
        };
        let at_home = |at| company.status(at).shards.into_iter().find(is_home);
        eventually("a shard has moved to its home office", || HOME.into_iter().all(|at| at_home(at).is_some())).await;
        let place = company.status(0).shards.into_iter().find(|shard| shard.home == "boston").unwrap();
        company.shard = ShardId::from_slice(&place.shard).unwrap();
        while company.room == RoomId::default() || company.router.shard_of(company.room).await != company.shard {
            company.room = RoomId::from_bytes(random_bytes());
        }
        let create = Action::CreateRoom { room: company.room, visibility: Visibility::Public, peer: None };
        let name = Content { name: Some("a room".to_owned()), ..Content::default() }.encode();
        company.router.propose(ALICE, RequestId::from_bytes(random_bytes()), create, name).await.unwrap();
        company
    }

    async fn run(&mut self, at: usize) {
        let far = (0..4).filter(|other| HOME.contains(other) != HOME.contains(&at));
        let line = WanLink {
            across: far.map(|far| self.cluster.address(far)).collect(),
            is_partitioned: self.is_partitioned.subscribe(),
        };
        let seams = Seams { transport: Arc::new(line), clock: self.clock.clone(), ..seams() };
        self.cluster.nodes[at] = Some(run(self.cluster.configs[at].clone(), seams).await.unwrap());
    }

    async fn enroll_operator(&self, subject: &str) -> PersonId {
        let person = PersonId::from_slice(&resolve(&self.router, subject).await.person).unwrap();
        let mut changes = Attributes::default();
        changes.set_number(Attribute::Claimed, Some(self.clock.now_us() / 1_000_000));
        let note = AccountAction::ChangeAccount { person, revision: 0, changes };
        change(&self.router, operator(person), &note).await.unwrap();
        person
    }

    async fn change(&self, action: AccountAction) -> wire::MetaChanged {
        change(&self.router, operator(self.officer), &action).await.unwrap()
    }

    fn status(&self, at: usize) -> wire::Status {
        self.cluster.nodes[at].as_ref().unwrap().inspector().report().unwrap().cluster.unwrap()
    }

    /// Sends a message until its outcome is known, and returns its seq. The same `number` gives the same request id.
    fn send_message(&self, number: u8) -> impl Future<Output = Result<u64, Status>> + use<> {
        let (router, send) = (self.router.clone(), Action::SendMessage { room: self.room });
        async move { Ok(router.propose(ALICE, RequestId::from_bytes([number; 16]), send, text("hello")).await?.seq) }
    }

    async fn partitions(&self, caller: Option<wire::Principal>) -> Result<Vec<v1::Cut>, Status> {
        let (method, request_id) = (v1::ListCutsRequest::PATH.to_owned(), random_bytes().to_vec().into());
        let read = wire::Read { method, request_id, ..wire::Read::default() };
        match self.router.call(self.shard, caller, Call::Read(read)).await? {
            Outcome::Response(page) => Ok(v1::ListCutsResponse::decode(page).unwrap().cuts),
            other => panic!("no partitions: {other:?}"),
        }
    }

    async fn is_isolated(&self) -> bool {
        self.partitions(operator(self.officer)).await.unwrap().last().is_some_and(|partition| partition.back.is_none())
    }

    async fn erase(&self, seq: u64) -> Result<wire::ErasedContents, Status> {
        let (room, request_id, ground) = (bytes(self.room), random_bytes().to_vec().into(), "GDPR 17".into());
        let erase = wire::EraseContents { room, seqs: vec![seq], ground, request_id, ..Default::default() };
        match self.router.call(self.shard, operator(self.officer), Call::EraseContents(erase)).await? {
            Outcome::Erased(erased) => Ok(erased),
            other => panic!("no erasure: {other:?}"),
        }
    }

    /// Returns the room's newest seq that a member can read.
    async fn head(&self) -> u64 {
        let read = wire::ReadHistory { room: bytes(self.room), ..Default::default() };
        match self.router.call(self.shard, principal(ALICE), Call::ReadHistory(read)).await.unwrap() {
            Outcome::History(page) => page.head_seq,
            other => panic!("no page: {other:?}"),
        }
    }
}

async fn until<T>(description: &str, mut probe: impl AsyncFnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + 2 * RETRY_TIMEOUT;
    loop {
        if let Some(found) = probe().await {
            return found;
        }
        assert!(Instant::now() < deadline, "timed out waiting until {description}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

fn assert_retryable(refused: &Status, expected: &str) {
    assert!(status::has_reason(refused, expected) && status::retry_after(refused).is_some(), "{refused:?}");
}

// Promise leases-expire.
// Promise acks-survive-office-loss.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn isolated_office_accepts_messages_until_lease_expires_despite_restart() {
    let mut company = Fixture::start().await;
    until("the office can reach meta", async || (!company.is_isolated().await).then_some(())).await;
    assert_eq!(company.send_message(2).await.unwrap(), 2);

    // Send more messages than the proposer has slots. All are committed and readable, but none is acked without an
    // off-site replica, not even a retry.
    company.is_partitioned.send_replace(true);
    let mut sends = Vec::new();
    for seq in 3..=7 {
        sends.push((seq, tokio::spawn(company.send_message(seq))));
        until("the message is readable", async || (company.head().await == u64::from(seq)).then_some(())).await;
    }
    sends.push((3, tokio::spawn(company.send_message(3))));
    company.head().await;
    let is_acked = sends.iter().any(|(_, send)| send.is_finished());
    assert!(
        !is_acked || company.is_isolated().await,
        "acked without an off-site replica before the isolation was logged"
    );
    company.clock.advance(10);
    for (seq, send) in sends {
        assert_eq!(send.await.unwrap().unwrap(), u64::from(seq));
        assert!(company.is_isolated().await);
    }
    let reports_isolated = async || {
        company.cluster.probe(0, "/readyz").await.starts_with("ok: this office has been isolated").then_some(())
    };
    until("the node reports that it is isolated", reports_isolated).await;
    assert!(matches!(&company.status(0).cut_off[..], [office] if office.alone && office.lease_left_s > Some(0)));
    let session = company.sign_in().await.expect("sign-in works for a quarter of the lease");

    // The other offices place a legal hold, which the isolated office cannot know about.
    let case = || "2026-14".to_owned();
    company.change(AccountAction::Audit(AuditAction::SaveCase { number: case(), title: case(), closed: false })).await;
    let (hold, extent) =
        (HoldId::from_bytes(random_bytes()), Extent { rooms: vec![company.room], ..Extent::default() });
    company.change(AccountAction::Audit(AuditAction::PlaceHold { hold, case: case(), reason: case(), extent })).await;
    assert_retryable(&company.erase(2).await.unwrap_err(), reason::META_UNHEARD);

    // The whole office is down for half of the lease, and then serves for the other half.
    for at in HOME {
        company.cluster.kill(at).await;
    }
    company.clock.advance(LEASE_S / 2);
    for at in HOME {
        company.run(at).await;
    }
    assert_eq!(company.send_message(8).await.unwrap(), 8);
    assert_retryable(&company.sign_in().await.unwrap_err(), reason::OFFICE_ALONE);
    company.sign_out(session).await;
    company.clock.advance(LEASE_S / 2);
    assert_retryable(&company.send_message(9).await.unwrap_err(), reason::LEASE_OVER);
    assert_eq!(
        (company.send_message(8).await.unwrap(), company.head().await),
        (8, 8),
        "a retry of a committed request gets its original seq"
    );
    let reports_expired =
        async || company.cluster.probe(0, "/readyz").await.contains("lease has expired").then_some(());
    until("the node reports that the lease has expired", reports_expired).await;

    company.is_partitioned.send_replace(false);
    assert_eq!(until("the request is accepted", async || company.send_message(9).await.ok()).await, 9);
    let erased = until("erasures resume", async || company.erase(2).await.ok()).await;
    assert_eq!((erased.erased, erased.held_seqs), (0, vec![2]));
    until("the audit log shows the end of the isolation", async || (!company.is_isolated().await).then_some(())).await;
    let partition = company.partitions(operator(company.officer)).await.unwrap().pop().unwrap();
    assert!(partition.reason.starts_with("boston has been isolated since 20"), "{partition:?}");
    assert!(status::has_reason(&company.partitions(principal(ALICE)).await.unwrap_err(), "NOT_RECORDS_OFFICER"));
    company.cluster.shutdown().await;
}
