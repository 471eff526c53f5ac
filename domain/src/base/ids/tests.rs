use proptest::prelude::*;

use super::*;
use crate::limits::MAX_SHARDS;

#[test]
fn id_round_trips_through_text() {
    let id = RoomId::from_bytes(*b"0123456789abcdef");
    assert_eq!(id.to_string().parse(), Ok(id));
    assert_eq!("30313233-3435-3637-3839-616263646566".parse(), Ok(id));
    for bad in ["", "30", "3031323334353637383961626364656g", "30313233-3435-3637-3839+616263646566"] {
        assert_eq!(bad.parse::<RoomId>(), Err(IdError), "{bad}");
    }
}

#[test]
fn derived_room_ids_are_stable() {
    let (cluster, request) = (ClusterId::from_bytes([1; 16]), RequestId::from_bytes([2; 16]));
    let (a, b) = (PersonId::from_bytes([3; 16]), PersonId::from_bytes([4; 16]));
    assert_eq!(RoomId::derive_direct(cluster, a, b), RoomId::derive_direct(cluster, b, a));
    assert_ne!(RoomId::derive_room(cluster, a, request), RoomId::derive_room(cluster, b, request));
    assert_eq!(
        RoomId::derive_room(cluster, a, request).to_string(),
        include_str!("../../../tests/golden/room_id.txt").trim()
    );
}

// Promise failover-loses-little.
#[test]
fn each_failover_changes_room_id_but_not_slot() {
    let first = RoomId::from_bytes([0xab; 16]);
    assert_eq!(first.after_failovers(0), first);
    assert_eq!(first.after_failovers(1).to_string(), "aba7a9467ef947854079dc12079dbee2");
    for made in 0..4 {
        let id = first.after_failovers(made);
        assert_eq!(id.slot(), first.slot());
        assert!((1..4).all(|failovers| id.is_after_failovers(failovers) == (failovers == made)), "{made}");
    }
}

#[test]
fn slots_are_the_first_12_bits() {
    let mut bytes = [0; 16];
    bytes[0] = 0xab;
    bytes[1] = 0xcd;
    assert_eq!(RoomId::from_bytes(bytes).slot(), 0xabc);
}

const FIRST_ADDED: u16 = SLOTS as u16;
const SLOT_END: u16 = (SLOTS + MAX_SHARDS) as u16;

/// Generates users with every kind of id: plain, placed in an initial shard, and in an added or confined shard.
fn any_person() -> impl Strategy<Value = PersonId> {
    (any::<[u8; 16]>(), 0..4u8, FIRST_ADDED..SLOT_END).prop_map(|(id, kind, slot)| match kind {
        0 => PersonId(id),
        1 => PersonId(id).placed(|_| true),
        _ => PersonId(id).in_added_slot(slot, kind == 3),
    })
}

proptest! {
    #[test]
    fn room_keeps_its_slot_through_failovers(id: [u8; 16], before in 0..SLOT_END, slot in 0..SLOT_END) {
        let first = RoomId(id).in_slot(before).in_slot(slot);
        for made in 0..4 {
            let room = first.after_failovers(made);
            prop_assert_eq!(room.slot(), slot);
            prop_assert!((1..4).all(|failovers| room.is_after_failovers(failovers) == (failovers == made)));
        }
    }

    #[test]
    fn pair_has_one_dm_which_is_confined_if_a_user_is(a in any_person(), b in any_person()) {
        let room = RoomId::derive_direct(ClusterId([1; 16]), a, b);
        prop_assert_eq!(room, RoomId::derive_direct(ClusterId([1; 16]), b, a));
        prop_assert!(room.suits_direct(a, b, true) && room.after_failovers(1).suits_direct(b, a, true));
        if a.is_confined() || b.is_confined() {
            prop_assert!([a, b].iter().any(|person| person.is_confined() && person.slot() == room.slot()));
        }
    }

    #[test]
    fn profile_history_is_in_the_users_slot(person in any_person()) {
        prop_assert_eq!(RoomId::of_profile(person).slot(), person.slot());
    }
}

#[test]
fn marks_do_not_change_the_dm_rule_of_earlier_levels() {
    let (plain, room) = (PersonId([3; 16]), RoomId([9; 16]));
    let (marked, placed) = (PersonId([4; 16]).in_added_slot(FIRST_ADDED, false), PersonId([5; 16]).placed(|_| true));
    assert!(room.suits_direct(plain, marked, false) && !room.suits_direct(plain, marked, true));
    let marked_room = room.in_slot(placed.slot()).in_slot(FIRST_ADDED);
    assert!(marked_room.suits_direct(plain, placed, false) && !marked_room.suits_direct(plain, placed, true));
}

#[test]
fn shard_id_supersedes_only_its_own_earlier_placements() {
    let [first, other] = [0, 1].map(|number| ShardId::derive(PersonId([3; 16]), RequestId([2; 16]), number));
    let third = first.placed_again().placed_again();
    assert!(third.supersedes(first) && third.supersedes(first.placed_again()));
    assert!(!first.supersedes(third) && !third.supersedes(third));
    assert!(!third.supersedes(other) && !other.placed_again().supersedes(first));
}
