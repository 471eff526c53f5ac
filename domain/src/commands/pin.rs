//! Pins a message for the whole room, or unpins it.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_PINS;
use crate::model::pins;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

pub(super) fn add(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, target: u64) -> Result<Done, ReadFailed> {
    let mut pins = load(stage, room)?;
    if pins.contains(&target) {
        return Ok(Done::Refused(Refusal::IsPinned));
    }
    if pins.len() >= MAX_PINS {
        return Ok(Done::Refused(Refusal::TooManyPins));
    }
    pins.push(target);
    save(stage, room, &pins);
    Ok(add_entry(stage, allowed, Kind::Pinned, room, Draft { target: Some(target), ..Draft::default() }))
}

pub(super) fn remove(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    if !drop(stage, room, target)? {
        return Ok(Done::Refused(Refusal::NotPinned));
    }
    Ok(add_entry(stage, allowed, Kind::Unpinned, room, Draft { target: Some(target), ..Draft::default() }))
}

/// Removes a message from the room's pins without adding an entry, and returns whether it was pinned.
pub(crate) fn drop(stage: &mut Stage<'_>, room: RoomAt, target: u64) -> Result<bool, ReadFailed> {
    let mut pins = load(stage, room)?;
    let Some(at) = pins.iter().position(|pin| *pin == target) else { return Ok(false) };
    pins.remove(at);
    save(stage, room, &pins);
    Ok(true)
}

fn load(stage: &Stage<'_>, room: RoomAt) -> Result<Vec<u64>, ReadFailed> {
    let row = stage.get(Table::Pins, room.id().as_bytes())?;
    Ok(row.map(|row| expect_intact(pins::decode(&row), Table::Pins)).unwrap_or_default())
}

fn save(stage: &mut Stage<'_>, room: RoomAt, pins: &[u64]) {
    stage.put(Table::Pins, room.id().as_bytes(), (!pins.is_empty()).then(|| pins::encode(pins)));
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::limits::MAX_PINS;
    use crate::model::content::Content;
    use crate::model::entry::{Gap, GapReason};
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::read::pins;
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn pin(world: &mut World, actor: PersonId, target: u64) -> Result<u64, Refusal> {
        world.run_at(2, actor, Action::Pin { room: ROOM, target }, &Content::default())
    }

    fn seen(world: &World, person: PersonId) -> Result<Vec<u64>, Refusal> {
        let Ok(pins) = pins(&world.rows, person, ROOM);
        pins.map(|pins| pins.iter().map(|entry| entry.seq).collect())
    }

    #[test]
    fn members_can_pin_and_unpin_messages() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!((world.say(ANN, "one"), world.say(ANN, "two")), (Ok(3), Ok(4)));
        assert_eq!((pin(&mut world, BOB, 3), pin(&mut world, ANN, 4)), (Ok(5), Ok(6)));
        assert_eq!(pin(&mut world, ANN, 3), Err(Refusal::IsPinned));
        assert_eq!(pin(&mut world, ANN, 5), Err(Refusal::TargetUnknown), "only messages can be pinned");
        world.reload();
        assert_eq!(seen(&world, BOB), Ok(vec![4, 3]), "newest pin first");
        let unpin = |world: &mut World| world.act(BOB, Action::Unpin { room: ROOM, target: 4 });
        assert_eq!((unpin(&mut world), unpin(&mut world)), (Ok(7), Err(Refusal::NotPinned)));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(8));
        assert_eq!(seen(&world, BOB), Ok(vec![]), "a redaction takes the pin away");
    }

    // Promise members-only.
    #[test]
    fn guests_cannot_pin_and_newcomers_do_not_see_older_pins() {
        let mut world = World::with_bob(Role::Guest);
        assert_eq!(world.say(ANN, "old"), Ok(3));
        assert_eq!(pin(&mut world, BOB, 3), Err(Refusal::NotAllowed));
        assert_eq!(seen(&world, CID), Err(Refusal::RoomUnknown));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(4));
        assert_eq!(pin(&mut world, ANN, 3), Ok(5));
        assert_eq!((seen(&world, BOB), seen(&world, CID)), (Ok(vec![3]), Ok(vec![])));
        let gaps = world.page(CID, 4).expect("a page").gaps;
        assert_eq!(gaps, [Gap { from: 5, to: 5, reason: GapReason::Withheld }]);
        assert_eq!(pin(&mut world, CID, 3), Err(Refusal::TargetUnknown));
    }

    #[test]
    fn pins_per_room_are_limited() {
        let mut world = World::with_bob(Role::Member);
        for at in 0..=MAX_PINS as u64 {
            assert_eq!(world.say(ANN, "x"), Ok(3 + 2 * at));
            let expected = if at < MAX_PINS as u64 { Ok(4 + 2 * at) } else { Err(Refusal::TooManyPins) };
            assert_eq!(pin(&mut world, ANN, 3 + 2 * at), expected);
        }
    }
}
