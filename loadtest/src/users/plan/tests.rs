use std::collections::BTreeSet;

use super::*;
use crate::users::scenario::{SECOND, Source};

fn plan(text: &str, seed: u64) -> Plan {
    Plan::new(Source { text: text.into(), ..Source::default() }.read().unwrap(), seed)
}

fn present(plan: &Plan, seconds: u64) -> usize {
    (0..plan.scenario.people()).filter(|person| plan.is_present(*person, seconds * SECOND)).count()
}

#[test]
fn membership_is_consistent_by_room_and_by_user() {
    let text = "count = 1000\nduration = \"1m\"\n[[rooms]]\nlargest = 120\nper_person = 2\n\
                [[rooms]]\nshare = 0.1\n[[rooms]]\nall_hands = true";
    let (plan, other) = (plan(text, 1), plan(text, 2));
    let rooms = &plan.rooms;
    let by_room = (0..rooms.count()).flat_map(|room| rooms.members(room).map(move |person| (person, room)));
    let mut by_room: Vec<_> = by_room.collect();
    by_room.sort_unstable();
    let by_person: Vec<_> = (0..1_100).flat_map(|person| rooms.of(person).map(move |room| (person, room))).collect();
    assert_eq!(by_room, by_person);
    assert_eq!(by_person.len(), 3 * 1_100 + 110);
    assert_eq!([0, 1, 2, 50, rooms.count() - 1].map(|room| rooms.size(room)), [120, 60, 40, 5, 1_100]);
    assert!(!rooms.members(0).eq(other.rooms.members(0)), "another seed gives other members");
}

#[test]
fn users_and_sockets_are_split_evenly_among_workers() {
    let plan = plan("count = 1000000\nduration = \"1m\"\n[[rooms]]\nall_hands = true", 1);
    let shares: Vec<_> = (0..7).map(|worker| plan.people_of(worker, 7)).collect();
    assert!(
        shares[0].start == 0 && shares[6].end == 1_100_000 && shares.windows(2).all(|two| two[0].end == two[1].start)
    );
    assert!(shares.iter().all(|people| (14_285..=14_286).contains(&plan.sockets_among(people.clone()))));
    assert_eq!((0..1_100).filter(|person| plan.has_socket(*person)).count(), 100);
    assert!(plan.rooms.count() == 12 && plan.rooms.size(0) <= MAX_ROOM_MEMBERS);
}

#[test]
fn presence_follows_ramps_and_working_hours() {
    let head = "count = 1000\nsockets = 0\nduration = \"24s\"\n[[rooms]]\n";
    let ramps = "[[ramps]]\nat = \"0s\"\nonline = 0\n[[ramps]]\nat = \"50%\"\nonline = 1\n";
    let day = "[day]\nbegins = \"00:00\"\nlasts = \"24h\"\nwork = [\"09:00\", \"17:00\"]\nspread = \"30m\"\n\
               [[offices]]\nutc_offset = -5\n";
    let ramped = plan(&format!("{head}{ramps}"), 1);
    assert_eq!([0, 12, 23].map(|second| present(&ramped, second)), [0, 1_000, 1_000]);
    assert!((450..550).contains(&present(&ramped, 6)));
    let working = plan(&format!("{head}{day}"), 1);
    assert_eq!([13, 15, 21, 23].map(|second| present(&working, second)), [0, 1_000, 1_000, 0]);

    for (plan, expected) in [(&ramped, &[true][..]), (&working, &[true, false])] {
        for person in 0..100 {
            let changes = std::iter::successors(plan.next_change(person, 0), |time| plan.next_change(person, *time));
            assert_eq!(changes.map(|time| plan.is_present(person, time)).collect::<Vec<_>>(), expected);
        }
    }
}

#[test]
fn activity_scales_how_often_people_act() {
    let text = "count = 1\nduration = \"2000s\"\n[[rooms]]\n[[habits]]\nthink = \"1s\"\n\
                [[ramps]]\nat = \"50%\"\nactivity = 1\n[[ramps]]\nat = \"50%\"\nactivity = 3";
    let plan = plan(text, 1);
    let times = std::iter::successors(Some(0), |time| Some(plan.next_action(0, *time)));
    let mut halves = [0; 2];
    for time in times.take_while(|time| *time < 2_000 * SECOND) {
        halves[(time / (1_000 * SECOND)) as usize] +=
            u32::from(plan.should_act(plan.rng(Draw::Action, 0, time).unit(), time));
    }
    assert!((900..1_100).contains(&halves[0]) && (2_800..3_200).contains(&halves[1]), "{halves:?}");
}

#[test]
fn direct_rooms_have_two_members_and_no_pair_has_two_rooms() {
    for count in (1..40).chain([1_001]) {
        let text = format!("count = {count}\nsockets = 0\nduration = \"1m\"\n[[rooms]]\ndirect = true\nper_person = 5");
        let rooms = plan(&text, count).rooms;
        let pairs = (0..rooms.count()).map(|room| rooms.members(room).collect::<BTreeSet<_>>());
        let pairs: BTreeSet<_> = pairs.collect();
        assert!(pairs.len() == rooms.count() as usize && pairs.iter().all(|pair| pair.len() == 2), "{count}");
        assert!(count < 1_000 || pairs.len() == 5 * 500);
    }
}
