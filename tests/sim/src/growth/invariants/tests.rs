//! Checks that each invariant detects a violation.

use std::collections::BTreeMap;

use hansard_domain::{
    Header, Kind, PersonId, RequestId, RoomId, ShardId,
    limits::SLOTS,
    meta::{MetaView, Node, NodeInfo, NodeState, ShardPlace},
};

use super::{ALL, Case, check, exercised, placement_even, shards_open};
use crate::{
    evidence::{Evidence, Stored},
    growth::{
        FIRST_SEED,
        notes::{Creation, MARKER, Notes},
        story::{CONFINED, OUTSIDE, Story},
        watch::{markers_in, misplaced, placed_again, rerouted},
    },
    layout::site,
};

const ADDED: ShardId = ShardId::from_bytes([3; 16]);

struct World {
    notes: Notes,
    view: MetaView,
    evidence: Evidence,
    headers: BTreeMap<ShardId, Vec<Header>>,
}

/// Six nodes and two initial shards.
fn story() -> Story {
    Story::new(FIRST_SEED + 3).unwrap()
}

fn header(kind: Kind) -> Header {
    Header::new(ADDED, 0, 0, kind, PersonId::SYSTEM, RequestId::from_bytes([0; 16]))
}

/// Two shards that use all nodes evenly.
fn initial_view() -> MetaView {
    let node = |id: u64| {
        let info = NodeInfo { id, site: site(id as usize).to_owned(), ..NodeInfo::default() };
        (id, Node { info, state: NodeState::Active, key: None })
    };
    let place = |number, voters: [u64; 3]| ShardPlace::new(ShardId::from_bytes([number; 16]), &voters);
    let shards = vec![place(1, [0, 1, 2]), place(2, [3, 4, 5])];
    MetaView { nodes: (0..6).map(node).collect(), shards, slots: vec![0; SLOTS], ..MetaView::default() }
}

/// A valid run: a hold is placed, a confined shard opens, and a room is created in it.
fn world() -> World {
    let mut view = initial_view();
    let confined = CONFINED.map(str::to_owned).into();
    view.shards.push(ShardPlace { confined, ..ShardPlace::new(ADDED, &[1, 2, 4]) });
    view.slots.push(2);
    let room = RoomId::from_bytes([9; 16]).in_slot(SLOTS as u16);
    let creation =
        Creation { requests: vec!["request".to_owned()], rooms: [room.to_string()].into(), is_direct: false };
    let notes = Notes {
        requested: 1,
        user_ids: [(5, ["ann".to_owned()].into())].into(),
        creations: [("marker".to_owned(), creation)].into(),
        marker_sites: [("marker".to_owned(), CONFINED.into())].into(),
        ..Notes::default()
    };
    let mut evidence = Evidence::default();
    evidence.rooms.entry(room.to_string()).or_default().entries.push(Stored {
        seq: 1,
        kind: Kind::RoomCreated,
        actor: "ann".to_owned(),
        person: None,
        time_us: 0,
        request: "request".to_owned(),
        target: None,
        text: String::new(),
        redacted: false,
        level: 0,
        recovered: false,
        origin: None,
    });
    let opened = Header { subject_shard: Some(ADDED), ..header(Kind::ShardOpened) };
    let followed = Header { epoch: Some(1), ..header(Kind::HoldsFollowed) };
    let created = Header { room: Some(room), seq: Some(1), ..header(Kind::RoomCreated) };
    let meta = vec![header(Kind::HoldPlaced), opened, header(Kind::HoldPlaced)];
    World { notes, view, evidence, headers: [(ShardId::META, meta), (ADDED, vec![followed, created])].into() }
}

fn violations(World { notes, view, evidence, headers }: &World) -> Vec<String> {
    check(&Case { story: story(), notes, view, evidence, headers })
}

/// A change that violates one invariant, and possibly others.
type Damage = fn(&mut World);

const DAMAGES: [(&str, Damage); 6] = [
    ("shard_stable", |world| world.view.slots[SLOTS] = 1),
    ("one_room", |world| world.notes.creations.values_mut().for_each(|it| it.rooms.extend(["other".to_owned()]))),
    ("one_room", |world| {
        let entries = world.evidence.rooms.values().flat_map(|room| room.entries.clone()).collect();
        world.evidence.rooms.entry("other".to_owned()).or_default().entries = entries;
    }),
    ("one_user", |world| world.notes.user_ids.values_mut().for_each(|ids| ids.extend(["ben".to_owned()]))),
    ("holds_first", |world| world.headers.get_mut(&ADDED).unwrap().reverse()),
    ("confined", |world| world.notes.marker_sites.values_mut().for_each(|sites| sites.extend([OUTSIDE]))),
];

#[test]
fn each_invariant_detects_its_violation() {
    assert_eq!(violations(&world()), Vec::<String>::new());
    for (name, damage) in DAMAGES {
        let mut world = world();
        damage(&mut world);
        let found = violations(&world);
        assert!(found.iter().any(|what| what.starts_with(&format!("{name}:"))), "{name} is not among {found:?}");
    }
    for (name, _) in ALL {
        assert!(DAMAGES.iter().any(|(damaged, _)| *damaged == name), "nothing shows that {name} can fail");
    }
}

#[test]
fn request_that_adds_its_shards_twice_or_never_is_a_violation() {
    let World { mut notes, view, .. } = world();
    for (requested, expected) in [(0, 1), (1, 0), (2, 1)] {
        notes.requested = requested;
        assert_eq!(shards_open(story(), &notes, &view).len(), expected, "{requested} requested");
    }
}

#[test]
fn crowded_node_or_site_is_a_violation() {
    let mut view = initial_view();
    assert_eq!(placement_even(story(), &view), Vec::<String>::new());
    for voters in [[0, 4, 5], [3, 4, 1]] {
        view.shards[1].voters = voters.into();
        assert_eq!(placement_even(story(), &view).len(), if voters[0] == 0 { 1 } else { 2 });
    }
}

#[test]
fn run_without_rooms_in_added_shards_is_a_violation() {
    let World { mut notes, view, .. } = world();
    let lacks_rooms = |notes: &Notes| exercised(story(), notes, &view).iter().any(|it| it.starts_with("added_rooms"));
    assert!(lacks_rooms(&notes));
    notes.counts.add("added_rooms", 1);
    assert!(!lacks_rooms(&notes));
}

#[test]
fn shards_and_slots_may_only_grow_at_their_end() {
    let (before, grown) = (initial_view(), world().view);
    assert_eq!(rerouted(&before, &grown), None);
    let changes: [fn(&mut MetaView); 3] =
        [|view| view.slots[7] = 2, |view| view.shards.swap(0, 1), |view| view.shards[2].confined.clear()];
    for change in changes {
        let mut after = grown.clone();
        change(&mut after);
        assert!(rerouted(&grown, &after).is_some());
    }
}

#[test]
fn forming_shard_gets_voters_only_once() {
    let forming =
        |voters: &[u64]| MetaView { forming: [(ADDED, ShardPlace::new(ADDED, voters))].into(), ..initial_view() };
    assert_eq!(placed_again(&forming(&[]), &forming(&[0, 1, 2])).len(), 0);
    assert_eq!(placed_again(&forming(&[0, 1, 2]), &forming(&[3, 1, 2])).len(), 1);
}

#[test]
fn observer_outside_the_confinement_is_a_violation() {
    let mut view = world().view;
    assert_eq!(misplaced(&view), Vec::<String>::new());
    view.shards[2].observers.push(0);
    assert_eq!(misplaced(&view).len(), 1);
}

#[test]
fn marker_is_found_among_binary_data() {
    let marker = format!("{MARKER}{}", RequestId::from_bytes([0xab; 16]));
    assert_eq!(markers_in(&[&[0xff, 0xe2], marker.as_bytes(), &[0x80, 0]].concat()), [marker]);
}
