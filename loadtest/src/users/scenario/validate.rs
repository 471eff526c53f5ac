//! Rejects scenarios whose values are well-formed but inconsistent or out of range.

use anyhow::{Context, Result, ensure};

use super::{Day, Habit, Moment, PHASES, RoomGroup, SECOND, Scenario, Span, Zone};
use crate::users::{plan::MAX_ROOM_MEMBERS, text};

pub(crate) const MAX_USERS: u32 = 50_000_000;
/// The maximum number of rooms per user, which is the number of cursors that a hello frame can resume.
const MAX_ROOMS_PER_USER: u64 = 1_000;
/// The maximum number of memberships in a run, which are indexed with 32 bits.
const MAX_MEMBERSHIPS: u64 = 1_000_000_000;
/// The maximum number of tables of each kind: offices, habits, rooms, ramps, storms and hooks.
const MAX_TABLES: usize = 250;
/// The product's limit on the length of a message.
const MAX_TEXT_BYTES: u32 = 16_384;
/// The maximum size of a file, which is generated in memory.
const MAX_FILE_BYTES: u32 = 16 << 20;

pub(super) fn check(scenario: &Scenario) -> Result<()> {
    let Scenario { offices, habits, rooms, ramps, storms, hooks, pace, duration, .. } = scenario;
    ensure!((1..=MAX_USERS).contains(&scenario.people()), "count and sockets must add up to between 1 and {MAX_USERS}");
    ensure!(duration.0 >= SECOND, "duration must be at least 1s");
    ensure!(pace.setup > 0 && pace.sign_ins > 0, "[pace]: setup and sign_ins must be at least 1");
    let lists = [offices.len(), habits.len(), rooms.len(), ramps.len(), storms.len(), hooks.len()];
    ensure!(lists.iter().all(|items| *items <= MAX_TABLES), "no list may have more than {MAX_TABLES} tables");

    ensure!(offices.iter().any(|office| office.share.0 > 0.0), "[[offices]]: at least one share must be above 0");
    for office in offices {
        let name = &office.name;
        ensure!(
            (-14.0..=14.0).contains(&office.utc_offset),
            "office {name}: utc_offset must be between -14 and 14 hours"
        );
    }
    scenario.day.as_ref().map(check_day).transpose().context("[day]")?;

    ensure!(!rooms.is_empty(), "at least one [[rooms]] table is required");
    for group in rooms {
        check_rooms(group, *duration).with_context(|| format!("rooms {}", group.name))?;
    }
    ensure!(
        !rooms.iter().any(|group| group.direct) || offices.iter().all(|office| office.zone == Zone::Staff),
        "[[rooms]]: direct = true requires zone = \"staff\" in every office"
    );
    let per_person: u64 = rooms.iter().map(|group| u64::from(group.per_person)).sum();
    ensure!(per_person <= MAX_ROOMS_PER_USER, "[[rooms]]: per_person adds up to more than {MAX_ROOMS_PER_USER}");
    let memberships = per_person * u64::from(scenario.people());
    ensure!(
        memberships <= MAX_MEMBERSHIPS,
        "the number of users multiplied by the rooms per user exceeds {MAX_MEMBERSHIPS}"
    );

    ensure!(habits.iter().any(|habit| habit.share.0 > 0.0), "[[habits]]: at least one share must be above 0");
    for habit in habits {
        check_habit(habit).with_context(|| format!("habit {}", habit.name))?;
    }
    let has_private = rooms.iter().any(RoomGroup::is_members_only);
    ensure!(
        has_private || !scenario.has(|actions| actions.probe),
        "a probe needs [[rooms]] with private = true or direct = true"
    );

    let within = |table: &str, at: Moment| {
        let (at, end) = (at.within(*duration), duration.0);
        let seconds = at as f64 / SECOND as f64;
        ensure!(
            at <= end,
            "[[{table}]]: {seconds}s is after the end of the run; use a percentage such as \"40%\" to scale with \
             --duration"
        );
        Ok(())
    };
    for ramp in ramps {
        within("ramps", ramp.at)?;
        ensure!(ramp.online.is_some() || ramp.activity.is_some(), "[[ramps]]: set online, activity, or both");
        ensure!(ramp.activity.is_none_or(|activity| activity.0 <= 1_000.0), "[[ramps]]: activity must be at most 1000");
    }
    ensure!(
        ramps.is_sorted_by_key(|ramp| ramp.at.within(*duration)),
        "[[ramps]]: the tables must be in chronological order"
    );
    for storm in storms {
        within("storms", storm.at)?;
        if let Some(name) = &storm.office {
            ensure!(offices.iter().any(|office| office.name == *name), "[[storms]]: unknown office {name}");
        }
    }
    for hook in hooks {
        within("hooks", hook.at)?;
        let commands = [&hook.run, &hook.kill, &hook.restart].into_iter().flatten().count();
        ensure!(commands == 1, "[[hooks]]: set exactly one of run, kill and restart in each table");
    }
    for phase in scenario.thresholds.iter().filter_map(|threshold| threshold.phase()) {
        ensure!(PHASES.contains(&phase), "thresholds: unknown phase {phase}; valid phases: {}", PHASES.join(", "));
    }
    Ok(())
}

fn check_day(day: &Day) -> Result<()> {
    let hours = (day.work[1].0 - day.work[0].0).rem_euclid(24.0);
    ensure!(hours > 0.0, "work must begin and end at different times");
    let spread = day.spread.map_or(0.0, |spread| spread.hours());
    ensure!(
        2.0 * spread < hours.min(24.0 - hours),
        "spread must be less than half of both the working and the non-working hours"
    );
    Ok(())
}

fn check_rooms(group: &RoomGroup, duration: Span) -> Result<()> {
    ensure!(group.speak_every.is_none_or(|every| every.within(duration) >= 1_000), "speak_every must be at least 1ms");
    ensure!((1..=64).contains(&group.name.len()), "name must be 1 to 64 bytes long");
    ensure!(group.per_person > 0, "per_person must be at least 1");
    ensure!(!(group.direct && group.all_hands), "set only one of direct and all_hands");
    ensure!(group.smallest >= 2, "smallest must be at least 2");
    ensure!(group.smallest <= group.largest, "smallest ({}) is above largest ({})", group.smallest, group.largest);
    ensure!(group.largest <= MAX_ROOM_MEMBERS, "a room can have at most {MAX_ROOM_MEMBERS} members besides its owner");
    Ok(())
}

fn check_habit(habit: &Habit) -> Result<()> {
    let ([shortest, longest], min_bytes) = (habit.text_bytes, text::SHORTEST);
    let fits = min_bytes <= shortest && shortest <= longest && longest <= MAX_TEXT_BYTES;
    ensure!(fits, "text_bytes must be [shortest, longest], both between {min_bytes} and {MAX_TEXT_BYTES}");
    ensure!((1..=MAX_FILE_BYTES).contains(&habit.file_bytes), "file_bytes must be from 1 to {MAX_FILE_BYTES}");
    Ok(())
}
