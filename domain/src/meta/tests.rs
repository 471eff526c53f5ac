use super::command::account::AccountAction;
use super::command::{MetaAction, MetaBatch, MetaCommand};
use super::identity::read::{find_person, list_people, person};
use super::identity::revocation::{not_before, revoked_token, was_revoked};
use super::model::placement::{NodeInfo, NodeState};
use super::outcome::MetaOutcome;
use super::round_trip;
use super::state::Meta;
use super::view::PersonEpoch;
use crate::base::ids::{ClusterId, PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Salt;
use crate::limits::{CROWDED_NODES, MAX_NODES, MAX_PEOPLE_A_DAY};
use crate::lookup::leaf::leaf;
use crate::store::rows::MemRows;

const OPERATOR: PersonId = PersonId::from_bytes([0xee; 16]);
const ANN: PersonId = PersonId::from_bytes([0xa1; 16]);

struct World {
    meta: Meta,
    rows: MemRows,
    last_request: u8,
}

fn node(id: u64) -> NodeInfo {
    NodeInfo { id, name: format!("node{id}"), site: "boston".into(), address: format!("host{id}:1") }
}

fn bootstrap() -> MetaAction {
    let shards = (1..=3).map(|n| (ShardId::from_bytes([n; 16]), vec![1, 2, 3])).collect();
    let nodes = vec![node(1), node(2), node(3)];
    MetaAction::Bootstrap {
        cluster: ClusterId::from_bytes([8; 16]),
        nodes,
        meta: vec![1, 2, 3],
        shards,
        for_load_tests: false,
    }
}

fn enroll(person: PersonId, subject: &str) -> MetaAction {
    MetaAction::EnrollPerson { person, issuer: "https://id".into(), subject: subject.into() }
}

impl World {
    fn empty() -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        Self { meta, rows, last_request: 0 }
    }

    fn bootstrapped() -> Self {
        let mut world = Self::empty();
        assert!(matches!(world.run(bootstrap()), MetaOutcome::Committed { revision: 1, repeated: false, .. }));
        world
    }

    fn run_as(&mut self, request: u8, action: MetaAction) -> MetaOutcome {
        let stamp_us = 1_700_000_000_000_000 + i64::from(request);
        let request = RequestId::from_bytes([request; 16]);
        let command =
            MetaCommand { request, actor: OPERATOR, stamp_us, level: 1, rule: 17, salt: Salt([9; 32]), action };
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        self.rows.commit(&applied.changes);
        let Ok(reloaded) = Meta::load(&self.rows);
        assert_eq!((reloaded.view(), reloaded.record_root()), (self.meta.view(), self.meta.record_root()));
        applied.outcomes[0]
    }

    fn run(&mut self, action: MetaAction) -> MetaOutcome {
        self.last_request += 1;
        self.run_as(self.last_request, action)
    }

    fn refusal(&mut self, action: MetaAction) -> Option<Refusal> {
        match self.run(action) {
            MetaOutcome::Refused(refusal) => Some(refusal),
            _ => None,
        }
    }
}

#[test]
fn bootstrap_must_come_first_and_only_once() {
    let mut world = World::empty();
    assert_eq!(world.refusal(MetaAction::RegisterNode(node(1))), Some(Refusal::NotFounded));
    assert_eq!(world.refusal(bootstrap()), None);
    assert_eq!(world.refusal(bootstrap()), Some(Refusal::AlreadyFounded));
    let view = world.meta.view();
    assert_eq!((view.slots.len(), view.slots[0], view.slots[4_095]), (4_096, 0, 2));
    let counts: Vec<_> = (0..3).map(|n| view.slots.iter().filter(|s| **s == n).count()).collect();
    assert!(counts.iter().all(|count| count.abs_diff(4_096 / 3) <= 1), "{counts:?}");
}

#[test]
fn enrolling_a_subject_again_returns_its_existing_id() {
    let mut world = World::bootstrapped();
    let first = world.run(enroll(ANN, "ann"));
    assert_eq!(first, MetaOutcome::Enrolled { person: ANN, epoch: 0, not_before_s: 0, repeated: false });
    let size = world.meta.record_size();
    let other = PersonId::from_bytes([0xa2; 16]);
    let again = MetaOutcome::Enrolled { person: ANN, epoch: 0, not_before_s: 0, repeated: true };
    assert_eq!(world.run(enroll(other, "ann")), again);
    assert_eq!(world.run_as(2, enroll(other, "ann")), again);
    assert_eq!(world.meta.record_size(), size);
    assert_eq!(world.refusal(enroll(ANN, "bob")), Some(Refusal::InvalidAction), "the id is already taken");
    let Ok(Some(found)) = find_person(&world.rows, "https://id", "ann") else { panic!("enrolled") };
    assert_eq!((found.person, found.subject.as_str()), (ANN, "ann"));
    assert_eq!(find_person(&world.rows, "https://other", "ann"), Ok(None));
    let Ok(people) = list_people(&world.rows, None, 10);
    assert_eq!((people.items.len(), people.more), (1, false));
}

#[test]
fn revoking_all_tokens_of_a_user_raises_their_epoch() {
    let mut world = World::bootstrapped();
    assert_eq!(world.refusal(MetaAction::RevokePerson { person: ANN, not_before_s: 5 }), Some(Refusal::PersonUnknown));
    world.run(enroll(ANN, "ann"));
    assert_eq!(world.meta.view().epoch_of(ANN), PersonEpoch::default());
    for (epoch, not_before_s, expected) in [(1, 50, 50), (2, 40, 50)] {
        assert_eq!(world.refusal(MetaAction::RevokePerson { person: ANN, not_before_s }), None);
        assert_eq!(world.meta.view().epoch_of(ANN), PersonEpoch { epoch, not_before_s: expected });
    }
    let Ok(Some(view)) = person(&world.rows, ANN) else { panic!("enrolled") };
    assert_eq!(view.epoch, PersonEpoch { epoch: 2, not_before_s: 50 });
}

// Promise tokens-are-checked: A clock that was once ahead does not lock users out.
#[test]
fn revocation_uses_wall_clock_when_audit_log_is_ahead() {
    let mut world = World::bootstrapped();
    world.run(enroll(ANN, "ann"));
    let request = |n| RequestId::from_bytes([n; 16]);
    let cutoff_for = |world: &World, n, now_s: i64| {
        let Ok(cutoff_s) = not_before(&world.rows, OPERATOR, request(n), now_s * 1_000_000);
        cutoff_s
    };
    let revoke = |not_before_s| MetaAction::RevokePerson { person: ANN, not_before_s };
    assert_eq!(cutoff_for(&world, 50, 1_700_000_001), 0, "the entry's timestamp is used");
    // The audit log is two hours ahead of the wall clock, and other revocations follow the first.
    let now_s = 1_700_000_000 - 7_200;
    let cutoff_s = cutoff_for(&world, 50, now_s);
    assert_eq!(cutoff_s, now_s + 1);
    let MetaOutcome::Committed { repeated: false, .. } = world.run_as(50, revoke(cutoff_s)) else { panic!("refused") };
    assert_eq!(world.meta.view().epoch_of(ANN).not_before_s, now_s + 1);
    for n in 51..60 {
        world.run_as(n, revoke(cutoff_for(&world, n, now_s + i64::from(n))));
    }
    let again = cutoff_for(&world, 50, now_s + 60);
    assert_eq!(again, cutoff_s);
    assert!(matches!(world.run_as(50, revoke(again)), MetaOutcome::Committed { repeated: true, .. }));
    assert_eq!(cutoff_for(&world, 50, 1_800_000_000), cutoff_s, "the same after the clock has caught up");
    assert_eq!(cutoff_for(&world, 1, now_s), now_s + 1, "bootstrap revoked no tokens");
}

#[test]
fn revocations_are_purged_after_the_token_expires() {
    let mut world = World::bootstrapped();
    let revoke = |token: &str, expires_s| MetaAction::RevokeToken { token: token.into(), expires_s };
    assert_eq!(world.refusal(revoke("old", 1_600_000_000)), None);
    assert!(world.meta.view().is_revoked("old"));
    assert_eq!(world.refusal(revoke("new", 1_800_000_000)), None);
    assert!(world.meta.view().is_revoked("new") && !world.meta.view().is_revoked("old"));
    assert_eq!(world.refusal(revoke("", 1)), Some(Refusal::InvalidContent));
}

#[test]
fn retry_is_deduplicated_and_reused_request_id_is_refused() {
    let mut world = World::bootstrapped();
    assert_eq!(world.refusal(MetaAction::RegisterNode(node(4))), None);
    let size = world.meta.record_size();
    assert!(matches!(
        world.run_as(2, MetaAction::RegisterNode(node(4))),
        MetaOutcome::Committed { revision: 2, repeated: true, .. }
    ));
    assert_eq!(world.meta.record_size(), size);
    assert_eq!(world.run_as(2, MetaAction::ActivateNode(4)), MetaOutcome::Refused(Refusal::RequestReused));
    let Ok(Some(entry)) = leaf(&world.rows, ShardId::META, size) else { panic!("refusals are entries") };
    assert_eq!(entry.header.kind, Kind::Refused);
}

#[test]
fn node_state_transitions_are_validated_from_standby_to_retired() {
    let mut world = World::bootstrapped();
    assert_eq!(world.refusal(MetaAction::RegisterNode(node(4))), None);
    assert_eq!(world.meta.view().nodes[&4].state, NodeState::Standby);
    let namesake = NodeInfo { name: "node4".into(), ..node(5) };
    assert_eq!(world.refusal(MetaAction::RegisterNode(namesake)), Some(Refusal::NodeNameTaken));
    assert_eq!(world.refusal(MetaAction::ActivateNode(4)), None);
    assert_eq!(world.refusal(MetaAction::ActivateNode(4)), Some(Refusal::NodeState));
    assert_eq!(world.refusal(MetaAction::DecommissionNode(1)), None);
    assert_eq!(world.refusal(MetaAction::RetireNode(1)), Some(Refusal::NodeInUse));
    for n in 0..=3u8 {
        let set = MetaAction::SetPlacement { shard: ShardId::from_bytes([n; 16]), voters: vec![2, 3, 4], epoch: 2 };
        assert_eq!(world.refusal(set.clone()), None);
        assert_eq!(world.refusal(set), Some(Refusal::StaleEpoch));
    }
    assert_eq!(world.refusal(MetaAction::RetireNode(1)), None);
    assert_eq!(world.refusal(MetaAction::RegisterNode(node(1))), Some(Refusal::NodeRetired));
    assert_eq!(world.refusal(MetaAction::ActivateNode(9)), Some(Refusal::NodeUnknown));
    let set = MetaAction::SetPlacement { shard: ShardId::META, voters: vec![1], epoch: 3 };
    assert_eq!(world.refusal(set), Some(Refusal::NodeUnknown));
    assert_eq!(world.refusal(MetaAction::DecommissionNode(2)), None);
    assert_eq!(world.refusal(MetaAction::DecommissionNode(3)), None);
    assert_eq!(world.refusal(MetaAction::DecommissionNode(4)), Some(Refusal::LastNode));
}

#[test]
fn unused_nodes_are_evicted_to_admit_new_ones() {
    let mut world = World::empty();
    let mut last_request = 0_u64;
    let mut run = |level, action| {
        last_request += 1;
        let (mut request, stamp_us) = ([0; 16], 1_700_000_000_000_000);
        request[..8].copy_from_slice(&last_request.to_be_bytes());
        let request = RequestId::from_bytes(request);
        let command = MetaCommand { request, actor: OPERATOR, stamp_us, level, rule: 17, salt: Salt([9; 32]), action };
        let Ok(applied) = world.meta.apply(&world.rows, &[&MetaBatch { commands: vec![command] }]);
        world.rows.commit(&applied.changes);
        let unused = world.meta.view().nodes.values().filter(|node| node.held_nothing()).count();
        (matches!(applied.outcomes[0], MetaOutcome::Committed { .. }), world.meta.view().nodes.len(), unused)
    };
    run(3, bootstrap());
    // Each start with an empty disk registers a new node.
    for known in 4..CROWDED_NODES + 9 {
        let again = NodeInfo { address: node(1).address, ..node(10_000 + known as u64) };
        assert_eq!(run(3, MetaAction::RegisterNode(again)), (true, known.min(CROWDED_NODES), 0));
    }
    for id in 4..(4 + MAX_NODES - CROWDED_NODES) as u64 {
        assert!(run(3, MetaAction::RegisterNode(node(id))).0);
    }
    let next = || MetaAction::RegisterNode(node(5_000));
    assert_eq!(run(3, next()), (false, MAX_NODES, 0), "standby nodes are not evicted");
    assert_eq!(run(3, MetaAction::DecommissionNode(9)), (true, MAX_NODES, 1), "a standby is decommissioned at once");
    assert!(!run(3, MetaAction::RegisterNode(node(9))).0, "a decommissioned node cannot register");
    assert_eq!(run(3, next()), (true, MAX_NODES, 0));
    assert!(world.meta.view().nodes.contains_key(&1), "an active node is not evicted by address");
}

#[test]
fn rooms_are_found_by_slot() {
    let world = World::bootstrapped();
    let room = RoomId::from_bytes([0; 16]);
    assert_eq!(world.meta.view().shard_of(room).map(|p| p.shard), Some(ShardId::from_bytes([1; 16])));
    let last = RoomId::from_bytes([0xff; 16]);
    assert_eq!(world.meta.view().shard_of(last).map(|p| p.shard), Some(ShardId::from_bytes([3; 16])));
    assert!(world.meta.view().home_of(ANN).is_some());
}

#[test]
fn encrypted_revocation_row_fails_to_decode() {
    use crate::crypto::envelope::Envelope;
    let mut row = vec![1];
    row.extend_from_slice(&1_800_000_000_i64.to_be_bytes());
    let clear = row.len();
    Envelope::clear(bytes::Bytes::from_static(b"jti")).encode(&mut row);
    assert_eq!(round_trip::row(crate::store::rows::Table::Revoked, &row), Ok(row.clone()));
    row.truncate(clear);
    Envelope { scheme: 1, ..Envelope::clear(bytes::Bytes::from_static(b"cipher")) }.encode(&mut row);
    assert!(round_trip::row(crate::store::rows::Table::Revoked, &row).is_err());
}

// Promise resources-are-bounded.
#[test]
fn daily_enrolment_quota_applies_to_users_but_not_system() {
    let mut world = World::bootstrapped();
    let mut enrolled = |request: u64, actor| {
        let mut id = [0; 16];
        id[8..].copy_from_slice(&(request + 1_000).to_be_bytes());
        let (request, action) = (RequestId::from_bytes(id), enroll(PersonId::from_bytes(id), &request.to_string()));
        let command = MetaCommand { request, actor, stamp_us: 9, level: 2, rule: 18, salt: Salt([9; 32]), action };
        let Ok(applied) = world.meta.apply(&world.rows, &[&MetaBatch { commands: vec![command] }]);
        world.rows.commit(&applied.changes);
        applied.outcomes[0]
    };
    // The first command only raises the group's feature level, and is not counted.
    for request in 0..=MAX_PEOPLE_A_DAY {
        assert!(matches!(enrolled(request, ANN), MetaOutcome::Enrolled { repeated: false, .. }));
    }
    let next = MAX_PEOPLE_A_DAY + 1;
    assert_eq!(enrolled(next, ANN), MetaOutcome::Refused(Refusal::TooManyToday));
    assert!(matches!(enrolled(next, PersonId::SYSTEM), MetaOutcome::Enrolled { .. }));
}

#[test]
fn replacing_a_node_key_requires_a_signature() {
    let set = |key: u8, signature: Option<u8>| MetaAction::SetNodeKey {
        node: 1,
        key: [key; 32],
        signature: signature.map(|byte| [byte; 64]),
    };
    let mut world = World::bootstrapped();
    assert_eq!(world.refusal(set(1, None)), Some(Refusal::LevelTooLow));
    assert_eq!(world.refusal(MetaAction::RaiseLevel(2)), None);
    assert_eq!(world.refusal(set(1, None)), None);
    assert_eq!(world.refusal(set(2, None)), Some(Refusal::KeyNotSigned));
    assert_eq!(world.refusal(set(2, Some(7))), None);
    assert_eq!(world.refusal(MetaAction::RegisterNode(NodeInfo { address: "elsewhere:1".into(), ..node(1) })), None);
    assert_eq!(world.meta.view().nodes[&1].key, Some([2; 32]), "a new address keeps the key");
    let Ok(Some(entry)) = leaf(&world.rows, ShardId::META, world.meta.record_size() - 2) else { panic!("recorded") };
    let crate::crypto::envelope::Body::Kept { content, .. } = &entry.body else { panic!("kept") };
    assert_eq!(MetaAction::of_entry(entry.header.kind, &content.open()), Ok(set(2, Some(7))));
}

// Promise sent-when-due.
#[test]
fn a_revocation_outlasts_its_token_from_level_4() {
    for level in [3, 4] {
        let mut world = World::bootstrapped();
        for (request, token) in [(7, "old"), (8, "new")] {
            let action = MetaAction::RevokeToken { token: token.into(), expires_s: 1_600_000_000 };
            let (request, stamp_us) = (RequestId::from_bytes([request; 16]), 1_700_000_001_000_000);
            let command =
                MetaCommand { request, actor: OPERATOR, stamp_us, level, rule: 17, salt: Salt([9; 32]), action };
            let Ok(applied) = world.meta.apply(&world.rows, &[&MetaBatch { commands: vec![command] }]);
            world.rows.commit(&applied.changes);
        }
        let revoked = ["old", "other"].map(|token| was_revoked(&world.rows, crate::TokenHash::of(token)));
        assert_eq!(revoked, [Ok(level == 4), Ok(false)]);
    }
}

#[test]
fn ending_a_credential_stops_scheduled_messages_except_at_sign_out() {
    let id = crate::CredentialId::from_bytes([3; 16]);
    let end = MetaAction::Account(AccountAction::EndCredential(id));
    assert_eq!(revoked_token(RequestId::from_bytes([1; 16]), &end), Some(crate::TokenHash::of(&id.to_string())));
    assert_eq!(revoked_token(RequestId::of_sign_out([1; 16]), &end), None);
}
