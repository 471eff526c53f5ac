//! Tests that an isolated office can read a stale copy of a company-wide room, and continue the conversation in a
//! branch.

use bytes::Bytes;
use hansard_domain::meta::compliance::audit::{AuditAction, MinRetention, RetentionTarget};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{Action, Kind, PersonId, Refusal, RequestId, Role, RoomId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    reason,
    rpc::Status,
    status,
};

use super::{ALICE, Fixture, HOME, LEASE_S, until};
use crate::router::{principal, random_bytes, text};

const BOB: PersonId = PersonId::from_bytes([2; 16]);
const CID: PersonId = PersonId::from_bytes([3; 16]);
const STRANGER: PersonId = PersonId::from_bytes([4; 16]);

fn is_refused<T>(response: &Result<T, Status>, refusal: Refusal) -> bool {
    response.as_ref().is_err_and(|status| status::has_reason(status, refusal.reason()))
}

fn history(room: RoomId) -> Call {
    Call::ReadHistory(wire::ReadHistory { room: bytes(room), ..Default::default() })
}

impl Fixture {
    async fn propose(&self, person: PersonId, action: Action, content: Bytes) -> Result<wire::Proposed, Status> {
        self.router.propose(person, RequestId::from_bytes(random_bytes()), action, content).await
    }

    async fn enter_branch(
        &self,
        person: PersonId,
        request: u8,
        origin: RoomId,
        named: Option<RoomId>,
    ) -> Result<RoomId, Status> {
        let (request_id, branch) = (vec![request; 16].into(), named.map(bytes).unwrap_or_default());
        let call = Call::EnterBranch(wire::EnterBranch { request_id, origin: bytes(origin), branch });
        match self.router.call(self.shard, principal(person), call).await? {
            Outcome::Branch(branch) => Ok(RoomId::from_slice(&branch).unwrap()),
            other => panic!("no branch: {other:?}"),
        }
    }

    /// Reads a room's newest seq from the office's replica. The replica serves this stale read only while it cannot
    /// reach its leader.
    async fn head_as_of(&self, person: PersonId, room: RoomId) -> Result<u64, Status> {
        let (shard, placement) = (bytes(self.router.shard_of(room).await), self.router.placement().await);
        let place = placement.shards.iter().find(|place| place.shard == shard).unwrap();
        let at = HOME.into_iter().find(|at| place.voters.contains(&self.cluster.id(*at))).unwrap();
        let (epoch, principal, call) = (place.epoch, principal(person), Some(history(room)));
        let call = wire::NodeCall { shard, epoch, principal, call, as_of: true, ..Default::default() };
        match self.router.link(&self.cluster.address(at)).await.unwrap().call_with(call).await? {
            Outcome::AsOf(response) => Ok(response.history.unwrap().head_seq),
            other => panic!("expected a stale read: {other:?}"),
        }
    }

    async fn count(&self, person: PersonId, room: RoomId, kind: Kind) -> usize {
        match self.router.call(self.router.shard_of(room).await, principal(person), history(room)).await.unwrap() {
            Outcome::History(page) => page.entries.iter().filter(|it| it.kind == u32::from(kind.number())).count(),
            other => panic!("no page: {other:?}"),
        }
    }
}

// Promise members-only.
// Promise reads-are-fresh.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn branch_of_unreachable_room_rejoins_origin_after_partition() {
    let mut company = Fixture::start().await;
    let origin = until("a room is in a shard without a home", async || {
        let room = company.router.create_room(ALICE).await;
        (company.router.shard_of(room).await != company.shard).then_some(room)
    })
    .await;
    let min_retention = Some(MinRetention { seconds: 100 * LEASE_S as u64, strict: false });
    company
        .change(AccountAction::Audit(AuditAction::SetMinRetention {
            target: RetentionTarget::Room(origin),
            minimum: min_retention,
        }))
        .await;
    for person in [BOB, CID] {
        company
            .propose(ALICE, Action::Invite { room: origin, person, role: Role::Member }, Bytes::new())
            .await
            .unwrap();
    }
    // To return this refusal, the office's replica first catches up with its leader.
    until("the origin is reachable", async || {
        is_refused(&company.enter_branch(CID, 1, origin, None).await, Refusal::HomeReachable).then_some(())
    })
    .await;

    company.is_partitioned.send_replace(true);
    assert_eq!(until("the office serves a stale read", async || company.head_as_of(BOB, origin).await.ok()).await, 3);
    company.clock.advance(10);
    company.propose(ALICE, Action::Remove { room: origin, person: CID }, Bytes::new()).await.unwrap();
    assert!(is_refused(&company.head_as_of(STRANGER, origin).await, Refusal::OutOfReach));
    assert!(
        is_refused(&company.enter_branch(STRANGER, 2, origin, None).await, Refusal::NotMember),
        "even for a public origin"
    );
    let (bobs, cids) =
        tokio::join!(company.enter_branch(BOB, 3, origin, None), company.enter_branch(CID, 4, origin, None));
    let room = bobs.unwrap();
    assert_eq!((cids.unwrap(), company.router.shard_of(room).await), (room, company.shard));
    let branch_seq = company.propose(CID, Action::SendMessage { room }, text("on we go")).await.unwrap().seq;
    company.clock.advance(LEASE_S);
    assert!(is_refused(&company.head_as_of(BOB, origin).await, Refusal::OutOfReach), "the lease has expired");

    company.is_partitioned.send_replace(false);
    until("the branch has rejoined", async || (company.count(BOB, room, Kind::BranchRejoined).await > 0).then_some(()))
        .await;
    assert_eq!(company.count(ALICE, origin, Kind::BranchLinked).await, 1);
    // The office may reach the origin's shard before it reaches `meta`, which renews its lease.
    let sent = until("the lease is renewed", async || {
        let sent = company.propose(CID, Action::SendMessage { room }, text("and on")).await;
        (!sent.as_ref().is_err_and(|status| status::has_reason(status, reason::LEASE_OVER))).then_some(sent)
    })
    .await;
    assert!(is_refused(&sent, Refusal::RoomUnknown), "{sent:?}");
    assert_eq!(company.enter_branch(BOB, 3, origin, None).await.unwrap(), room, "a retry gets the same branch");
    assert_eq!(company.enter_branch(ALICE, 5, origin, Some(room)).await.unwrap(), room);
    assert_eq!(company.count(ALICE, room, Kind::Message).await, 1);
    company.room = room;
    let erased = until("erasures resume", async || company.erase(branch_seq).await.ok()).await;
    assert_eq!((erased.erased, erased.early_seqs), (0, vec![branch_seq]), "the origin's minimum retention applies");
    company.cluster.shutdown().await;
}
