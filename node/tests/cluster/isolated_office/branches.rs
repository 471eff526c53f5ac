//! Tests that an isolated office can read a stale copy of a company-wide room, and continue the conversation in a
//! branch.

use bytes::Bytes;
use hansard_domain::{
    Action, Kind, PersonId, Refusal, RequestId, Role, RoomId,
    meta::accounts::{
        AccountAction,
        audit::{AuditAction, LeastTime, RetentionTarget},
    },
};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    reason,
    rpc::Status,
    status,
};

use super::{ALICE, Company, HOME, LEASE_S, until};
use crate::router::{draw, principal, text};

const BOB: PersonId = PersonId::from_bytes([2; 16]);
const CID: PersonId = PersonId::from_bytes([3; 16]);
const STRANGER: PersonId = PersonId::from_bytes([4; 16]);

fn is<T>(answer: &Result<T, Status>, refusal: Refusal) -> bool {
    answer.as_ref().is_err_and(|status| status::has_reason(status, refusal.reason()))
}

fn history(room: RoomId) -> Call {
    Call::ReadHistory(wire::ReadHistory { room: bytes(room), ..Default::default() })
}

impl Company {
    async fn act(&self, who: PersonId, action: Action, content: Bytes) -> Result<wire::Proposed, Status> {
        self.router.propose(who, RequestId::from_bytes(draw()), action, content).await
    }

    async fn enter(&self, who: PersonId, request: u8, origin: RoomId, named: Option<RoomId>) -> Result<RoomId, Status> {
        let (request_id, branch) = (vec![request; 16].into(), named.map(bytes).unwrap_or_default());
        let call = Call::EnterBranch(wire::EnterBranch { request_id, origin: bytes(origin), branch });
        match self.router.call(self.shard, principal(who), call).await? {
            Outcome::Branch(branch) => Ok(RoomId::from_slice(&branch).unwrap()),
            other => panic!("no branch: {other:?}"),
        }
    }

    /// Reads a room's newest seq from the office's replica. The replica serves this stale read only while it cannot
    /// reach its leader.
    async fn head_as_of(&self, who: PersonId, room: RoomId) -> Result<u64, Status> {
        let (shard, placement) = (bytes(self.router.shard_of(room).await), self.router.placement().await);
        let place = placement.shards.iter().find(|place| place.shard == shard).unwrap();
        let at = HOME.into_iter().find(|at| place.voters.contains(&self.cluster.id(*at))).unwrap();
        let (epoch, principal, call) = (place.epoch, principal(who), Some(history(room)));
        let call = wire::NodeCall { shard, epoch, principal, call, as_of: true, ..Default::default() };
        match self.router.link(&self.cluster.address(at)).await.unwrap().call_with(call).await? {
            Outcome::AsOf(answer) => Ok(answer.history.unwrap().head_seq),
            other => panic!("expected a stale read: {other:?}"),
        }
    }

    async fn count(&self, who: PersonId, room: RoomId, kind: Kind) -> usize {
        match self.router.call(self.router.shard_of(room).await, principal(who), history(room)).await.unwrap() {
            Outcome::History(page) => page.entries.iter().filter(|it| it.kind == u32::from(kind.number())).count(),
            other => panic!("no page: {other:?}"),
        }
    }
}

// Promise members-only.
// Promise reads-are-fresh.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn branch_of_unreachable_room_rejoins_origin_after_partition() {
    let mut it = Company::start().await;
    let origin = until("a room is in a shard without a home", async || {
        let room = it.router.create_room(ALICE).await;
        (it.router.shard_of(room).await != it.shard).then_some(room)
    })
    .await;
    let least = Some(LeastTime { seconds: 100 * LEASE_S as u64, strict: false });
    it.change(AccountAction::Audit(AuditAction::SetLeast { of: RetentionTarget::Room(origin), least })).await;
    for person in [BOB, CID] {
        it.act(ALICE, Action::Invite { room: origin, person, role: Role::Member }, Bytes::new()).await.unwrap();
    }
    // To return this refusal, the office's replica first catches up with its leader.
    until("the origin is reachable", async || {
        is(&it.enter(CID, 1, origin, None).await, Refusal::HomeReachable).then_some(())
    })
    .await;

    it.is_cut.send_replace(true);
    assert_eq!(until("the office serves a stale read", async || it.head_as_of(BOB, origin).await.ok()).await, 3);
    it.clock.sleep(10);
    it.act(ALICE, Action::Remove { room: origin, person: CID }, Bytes::new()).await.unwrap();
    assert!(is(&it.head_as_of(STRANGER, origin).await, Refusal::OutOfReach));
    assert!(is(&it.enter(STRANGER, 2, origin, None).await, Refusal::NotMember), "even for a public origin");
    let (bobs, cids) = tokio::join!(it.enter(BOB, 3, origin, None), it.enter(CID, 4, origin, None));
    let room = bobs.unwrap();
    assert_eq!((cids.unwrap(), it.router.shard_of(room).await), (room, it.shard));
    let said = it.act(CID, Action::SendMessage { room }, text("on we go")).await.unwrap().seq;
    it.clock.sleep(LEASE_S);
    assert!(is(&it.head_as_of(BOB, origin).await, Refusal::OutOfReach), "the lease has expired");

    it.is_cut.send_replace(false);
    until("the branch has rejoined", async || (it.count(BOB, room, Kind::BranchRejoined).await > 0).then_some(()))
        .await;
    assert_eq!(it.count(ALICE, origin, Kind::BranchLinked).await, 1);
    // The office may reach the origin's shard before it reaches `meta`, which renews its lease.
    let sent = until("the lease is renewed", async || {
        let sent = it.act(CID, Action::SendMessage { room }, text("and on")).await;
        (!sent.as_ref().is_err_and(|status| status::has_reason(status, reason::LEASE_OVER))).then_some(sent)
    })
    .await;
    assert!(is(&sent, Refusal::RoomUnknown), "{sent:?}");
    assert_eq!(it.enter(BOB, 3, origin, None).await.unwrap(), room, "a retry gets the same branch");
    assert_eq!(it.enter(ALICE, 5, origin, Some(room)).await.unwrap(), room);
    assert_eq!(it.count(ALICE, room, Kind::Message).await, 1);
    it.room = room;
    let erased = until("erasures resume", async || it.erase(said).await.ok()).await;
    assert_eq!((erased.erased, erased.early_seqs), (0, vec![said]), "the origin's minimum retention applies");
    it.cluster.shutdown().await;
}
