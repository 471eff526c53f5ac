//! Daily quotas on what a person creates in the lists of others (rooms, invitations, people, messages held for review),
//! so that one person cannot flood those lists. Only a person who creates one of these has a row.

use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader, Write};
use crate::level::DAILY_BOUNDS;
use crate::limits::{MAX_HELD_A_DAY, MAX_INVITATIONS_A_DAY, MAX_PEOPLE_A_DAY, MAX_ROOMS_A_DAY};
use crate::stage::Stage;
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::{Table, expect_intact};

const VERSION: u8 = 1;
/// Microseconds of a day. Days are those of UTC.
const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// What is counted. The number is the position of the count in the row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Quota {
    Room = 0,
    Invitation = 1,
    Person = 2,
    /// A message that waits for a reviewer.
    Held = 3,
}

/// The most of each in a day.
const DAILY_LIMITS: [u64; 4] = [MAX_ROOMS_A_DAY, MAX_INVITATIONS_A_DAY, MAX_PEOPLE_A_DAY, MAX_HELD_A_DAY];

/// A row of [`Table::Made`]: the day on which the person last made something, and how much of each.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct DailyCounts {
    number: i64,
    counts: [u64; 4],
}

impl DailyCounts {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.put_i64(self.number);
        self.counts.iter().for_each(|count| out.put_varint(*count));
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "daily quota row");
        r.version(VERSION)?;
        let day = Self { number: r.i64()?, counts: [r.varint()?, r.varint()?, r.varint()?, r.varint()?] };
        r.end()?;
        Ok(day)
    }
}

/// Counts one more, unless the person has made as many of these today as one person may. The record's time says what
/// day it is, so that replicas agree; `stamp_us` is the command's.
pub(crate) fn count(
    stage: &mut Stage<'_>,
    person: PersonId,
    quota: Quota,
    stamp_us: i64,
) -> Result<Result<(), Refusal>, ReadFailed> {
    if stage.warm.head.level < DAILY_BOUNDS {
        return Ok(Ok(()));
    }
    let number = stage.warm.head.next_time(stamp_us).div_euclid(DAY_US);
    let before =
        stage.get(Table::Made, person.as_bytes())?.map(|row| expect_intact(DailyCounts::decode(&row), Table::Made));
    let mut day = before.filter(|day| day.number == number).unwrap_or(DailyCounts { number, ..DailyCounts::default() });
    let count = &mut day.counts[quota as usize];
    if *count >= DAILY_LIMITS[quota as usize] {
        return Ok(Err(Refusal::TooManyToday));
    }
    *count += 1;
    stage.put(Table::Made, person.as_bytes(), Some(day.encode()));
    Ok(Ok(()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::RoomId;
    use crate::base::kind::Kind;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::store::rows::{Change, Key};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const CLAIM: Action = Action::Claim { method: Kind::RoomCreated.number() };

    fn claim(number: u64, level: u64, person: PersonId) -> Command {
        Command { level, ..command(number, person, CLAIM, &Content::default()) }
    }

    // Promise resources-are-bounded: What one person creates in a day is bounded, and whoever is refused is told until
    // when.
    #[test]
    fn the_room_after_the_last_of_a_day_is_refused_until_the_next_day_to_this_person_alone() {
        let mut world = World::empty();
        let outcomes = world.apply((0..=MAX_ROOMS_A_DAY).map(|number| claim(number, 2, ANN)).collect());
        let (last, quota) = outcomes.split_last().expect("some");
        assert!(quota.iter().all(|outcome| matches!(outcome, Outcome::Committed { .. })));
        assert_eq!(*last, Outcome::Refused(Refusal::TooManyToday));
        world.reload();
        let refused = claim(MAX_ROOMS_A_DAY, 2, ANN);
        let tomorrow = Command { stamp_us: refused.stamp_us + DAY_US, ..refused.clone() };
        let outcomes = world.apply(vec![refused, claim(1, 2, BOB), tomorrow]);
        assert_eq!(outcomes[0], Outcome::Refused(Refusal::TooManyToday));
        assert!(outcomes[1..].iter().all(|outcome| matches!(outcome, Outcome::Committed { repeated: false, .. })));
    }

    // Promise resources-are-bounded.
    #[test]
    fn who_has_invited_as_many_as_one_may_begins_no_direct_talk_either_and_still_speaks() {
        let mut world = World::with_bob(Role::Member);
        let number = command(1, ANN, CLAIM, &Content::default()).stamp_us.div_euclid(DAY_US);
        let full = DailyCounts { number, counts: [0, MAX_INVITATIONS_A_DAY, 0, 0] };
        let key = Key::new(ANN.as_bytes());
        world.rows.commit(&[Change { table: Table::Made, key, value: Some(full.encode().into()) }]);
        let talk = RoomId::from_bytes([9; 16]);
        for action in [
            Action::Invite { room: ROOM, person: CID, role: Role::Member },
            Action::CreateRoom { room: talk, visibility: Visibility::Direct, peer: Some(CID) },
        ] {
            assert_eq!(world.run_at(2, ANN, action, &Content::default()), Err(Refusal::TooManyToday), "{action:?}");
        }
        assert_eq!(world.say(ANN, "enough"), Ok(3));
    }

    #[test]
    fn the_first_level_has_no_bounds() {
        let mut world = World::empty();
        let outcomes = world.apply((0..=MAX_ROOMS_A_DAY).map(|number| claim(number, 1, ANN)).collect());
        assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed { .. })));
    }
}
