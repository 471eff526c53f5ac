//! Policy checks cost the same in small and large rooms, and decide as a check of every member would.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::meta::compliance::policy::{
    Contact, Effect, Policy, PolicySpec, Rule, Segment, Segments, Zone, as_contact,
};
use hansard_domain::read::members::all_memberships;
use hansard_domain::{
    Action, Batch, Change, Command, Content, Key, Meeting, Outcome, PersonId, RequestId, Role, RoomId, Shard, ShardId,
    Table, Visibility, read,
};
use hansard_storage::{AppliedMark, ShardRows};

use crate::raft::test_store::{Kind, TestStore};
use crate::shard::policy::exclusions::excluded_members;
use crate::shard::policy::history::may_read_history;
use crate::shard::policy::room_policy::{PolicyEpoch, PolicyTime, RoomPolicy};
use crate::shard::policy::rosters::Roster;
use crate::shard::request::unstamped;
use crate::shard::{ProposeRequest, Rules};

const ROOM: RoomId = RoomId::from_bytes([9; 16]);
const JOIN: Action = Action::Join { room: ROOM };
const LEAVE: Action = Action::Leave { room: ROOM };
const EPOCH: PolicyEpoch = PolicyEpoch { term: 1, policy_version: 1 };
const STAFF: Segments = Segments::zone(Zone::Inside);
const EXTERNAL: Segments = Segments::zone(Zone::Outside);
/// A barrier separates research from sales.
const RESEARCH: Segments = STAFF.union(Segments::of(0));
const SALES: Segments = STAFF.union(Segments::of(1));

fn user(number: u64) -> PersonId {
    PersonId::from_bytes((u128::from(number) + 1_000).to_be_bytes())
}

/// A shard with one public room, whose owner, user 0, is in research.
struct Fixture {
    shard: Shard,
    rows: ShardRows,
    meta: ShardRows,
    rules: Arc<Rules>,
    policy: Policy,
    room_policy: RoomPolicy,
    index: u64,
    now_us: i64,
    store: TestStore,
}

impl Fixture {
    fn new() -> Self {
        let between = [Segments::of(0), Segments::of(1)];
        let rules = vec![Rule { name: "barrier".into(), effect: Effect::Barrier, between, note: String::new() }];
        let segments = ["research", "sales"].map(|name| Segment { name: name.into(), ..Segment::default() }).into();
        let policy =
            Policy::new(PolicySpec { segments, rules, ..PolicySpec::default() }).unwrap().with_contacts_in_rooms();
        let (store, id) = (TestStore::new(Kind::Simulated), ShardId::from_bytes([7; 16]));
        let opened = store.open();
        let [rows, meta] = [id, ShardId::META].map(|shard| opened.shard(shard).unwrap().rows());
        let rules = Rules::of(opened, policy.clone(), [(user(0), RESEARCH)]);
        let (shard, room_policy) = (Shard::load(id, &rows).unwrap(), RoomPolicy::default());
        let mut fixture = Self { shard, rows, meta, rules, policy, room_policy, index: 0, now_us: 1, store };
        assert!(fixture.apply(user(0), Action::CreateRoom { room: ROOM, visibility: Visibility::Public, peer: None }));
        fixture
    }

    fn next_mark(&mut self) -> AppliedMark {
        self.index += 1;
        AppliedMark { term: 1, index: self.index, membership: Bytes::new() }
    }

    /// Applies an action without a policy check, and returns whether it was committed.
    fn apply(&mut self, actor: PersonId, action: Action) -> bool {
        let content = match action {
            Action::CreateRoom { .. } => Content { name: Some("room".into()), ..Content::default() },
            Action::SendMessage { .. } => Content::text("hello"),
            _ => Content::default(),
        };
        let mark = self.next_mark();
        let request = RequestId::from_bytes(u128::from(mark.index).to_be_bytes());
        let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        let command = Command { level: 1, stamp_us: 1_700_000_000_000_000, ..unstamped(&request) };
        let applied = self.shard.apply(&self.rows, &[&Batch { commands: vec![command] }]).unwrap();
        self.rows.commit(applied.changes, mark).unwrap();
        matches!(applied.outcomes[0], Outcome::Committed { .. })
    }

    /// Checks an action against the policy, and applies it if it is allowed.
    fn submit(&mut self, actor: PersonId, action: Action) -> Meeting {
        let facts = read::facts(&self.rows, actor, &action).unwrap();
        let now = PolicyTime { us: self.now_us, level: 3 };
        let meeting = self.room_policy.meeting(&self.rules, &self.rows, EPOCH, (actor, &action), &facts, now).unwrap();
        assert!(meeting.bars() || self.apply(actor, action));
        meeting
    }

    fn approve(&mut self, person: PersonId, other: PersonId, until_us: i64) {
        let contact = Contact { with_history: false, since_us: 0, until_us, by: user(0), ended_us: 0, room: None };
        let key = Key::new(&[*person.min(other).as_bytes(), *person.max(other).as_bytes()].concat());
        let change = Change { table: Table::Contact, key, value: Some(contact.encode().into()) };
        let mark = self.next_mark();
        self.meta.commit(vec![change], mark).unwrap();
        self.rules.assign(person, self.segments(person));
    }

    fn segments(&self, person: PersonId) -> Segments {
        self.rules.segments_of(&[person]).unwrap()[0]
    }

    /// Adds a user to the room. An employee joins, while an external user is approved for the room and invited.
    fn add(&mut self, person: PersonId, segments: Segments) -> Meeting {
        self.rules.assign(person, segments);
        if segments != EXTERNAL {
            return self.submit(person, JOIN);
        }
        self.approve(person, as_contact(ROOM), 0);
        self.submit(user(0), Action::Invite { room: ROOM, person, role: Role::Guest })
    }

    fn roster<T>(&self, query: impl FnOnce(&mut Roster) -> T) -> T {
        self.rules.rosters.with(&self.rows, (EPOCH.term, ROOM), |roster| Ok(query(roster))).unwrap()
    }

    fn is_compatible(&self) -> bool {
        self.roster(|roster| roster.current.are_compatible(&self.rules, (&self.policy, ROOM), self.now_us)).unwrap()
    }

    /// Returns the number of rows read from storage, and the number of users looked up in memory.
    fn cost(&self) -> [u64; 2] {
        [self.store.rows_read(), self.rules.lookups()]
    }
}

/// The cost of a fixed series of operations, in a room whose members alternate between the given segments.
fn cost_in_room_of(size: u64, segments: [Segments; 2], history: Meeting) -> [u64; 2] {
    let mut room = Fixture::new();
    for (number, segments) in (1..=size).zip(segments.into_iter().cycle()) {
        assert!(!room.add(user(number), segments).bars());
    }
    let before = room.cost();
    assert_eq!(room.add(user(size + 1), STAFF), history);
    for _ in 0..100 {
        assert!(room.apply(user(0), Action::SendMessage { room: ROOM }));
    }
    assert_eq!(room.add(user(size + 2), RESEARCH), history);
    assert_eq!(room.add(user(size + 3), SALES), Meeting::Never);
    assert_eq!(room.submit(user(size + 1), LEAVE), Meeting::Free);
    assert_eq!(room.add(user(size + 4), EXTERNAL), Meeting::Contact);
    room.rules.assign(user(size + 2), STAFF);
    room.room_policy.invalidate_occupancy();
    assert!(room.is_compatible());
    assert!(room.room_policy.has_outsiders(&room.rules, &room.rows, (EPOCH, true), ROOM).unwrap());
    assert!(!room.rules.is_name_barred(&room.rows, EPOCH.term, ROOM).unwrap());
    assert!(room.roster(|roster| roster.current.has_others(&room.rules, user(0), EXTERNAL)).unwrap());
    assert_eq!(room.submit(user(size + 1), JOIN), Meeting::FromNow);
    let after = room.cost();
    [after[0] - before[0], after[1] - before[1]]
}

#[test]
fn policy_check_cost_is_independent_of_room_size() {
    for (segments, history) in [([STAFF, RESEARCH], Meeting::Free), ([RESEARCH, EXTERNAL], Meeting::FromNow)] {
        let [small, large] = [100, 1_000].map(|size| cost_in_room_of(size, segments, history));
        // The margin covers block boundaries in the audit log. One pass over the members would add at least 450.
        assert!(small.iter().zip(large).all(|(small, large)| large <= small + 20), "{small:?} and {large:?}");
    }
}

#[test]
fn cached_member_lists_give_same_policy_decisions_as_checking_every_member() {
    let mut room = Fixture::new();
    for number in 1..80 {
        assert_eq!(room.add(user(number), STAFF), Meeting::Free);
    }
    let mut seed = 1_u64;
    let mut random = |below: u64| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) % below
    };
    for _ in 0..600 {
        // Some bursts are too long for the roster to catch up.
        let changes = if random(60) == 0 { 400 } else { 2 };
        for _ in 0..changes {
            let (person, other) = (user(1 + random(4)), user(1 + random(4)));
            match random(9) {
                0 => _ = room.apply(person, JOIN),
                1 => _ = room.apply(person, LEAVE),
                2 => _ = room.apply(user(0), Action::Invite { room: ROOM, person, role: Role::Member }),
                3 => _ = room.apply(user(0), Action::Remove { room: ROOM, person }),
                4 => _ = room.apply(user(0), Action::SendMessage { room: ROOM }),
                5 => room.approve(person, as_contact(ROOM), room.now_us + 10 * random(4) as i64),
                6 => room.approve(person, other, room.now_us + 10 * random(4) as i64),
                _ => room.rules.assign(person, [STAFF, RESEARCH, SALES, EXTERNAL][random(4) as usize]),
            }
        }
        room.now_us += 1;
        compare(&room, user(1 + random(4)));
    }
}

fn compare(room: &Fixture, person: PersonId) {
    let (rules, rows, policy, now_us) = (&*room.rules, &room.rows, &room.policy, room.now_us);
    let (own, all) = (room.segments(person), all_memberships(rows, ROOM).unwrap());
    let current = || all.iter().filter(|(_, is_current)| *is_current).map(|(member, _)| *member);
    let may_share = |pair| rules.may_share(ROOM, pair, now_us);

    let is_barred = all.iter().any(|(writer, _)| rules.may_meet([*writer, person], now_us).unwrap().bars());
    let reads = may_read_history(rules, rows, (policy, EPOCH.term, ROOM), person, now_us).unwrap();
    assert_eq!(reads, own != EXTERNAL && !is_barred);

    let needs_approval = current().any(|other| {
        policy.needs_contact_with(own).intersects(room.segments(other)) && !may_share([person, other]).unwrap()
    });
    let union = current().map(|member| room.segments(member)).fold(Segments::NONE, Segments::union);
    let has_external = current().any(|other| other != person && room.segments(other) == EXTERNAL);
    room.roster(|roster| {
        assert_eq!(roster.current.needs_approval(rules, (policy, ROOM), person, now_us).unwrap(), needs_approval);
        assert_eq!(roster.current.union(rules).unwrap(), union);
        assert_eq!(roster.current.has_others(rules, person, EXTERNAL).unwrap(), has_external);
    });

    let evicted = excluded_members(rows, policy, ROOM, |people| rules.segments_of(people), may_share).unwrap();
    assert!(!room.is_compatible() || evicted.is_empty());
}

#[test]
fn admitted_user_counts_in_contact_checks_before_membership_is_applied() {
    let mut room = Fixture::new();
    let (guest, action) = (user(1), Action::Invite { room: ROOM, person: user(1), role: Role::Guest });
    room.rules.assign(guest, EXTERNAL);
    room.approve(guest, user(0), 0);
    let (facts, now) = (read::facts(&room.rows, user(0), &action).unwrap(), PolicyTime { us: 1, level: 3 });
    let meeting = room.room_policy.meeting(&room.rules, &room.rows, EPOCH, (user(0), &action), &facts, now);
    assert_eq!(meeting.unwrap(), Meeting::Contact);
    assert_eq!(room.add(user(2), STAFF), Meeting::Ask);
    room.rules.assign(guest, STAFF);
    assert_eq!(room.add(user(2), STAFF), Meeting::Free);
}
