//! The golden file and property tests for group DMs, room settings, scheduled messages and read confirmations.

// Promise rolling-upgrades.

use proptest::prelude::*;

use super::golden::{golden, rows_of};
use crate::read::{current_members, room_state};
use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};
use crate::{Action, Batch, Command, Content, Outcome, PersonId, RequestId, Role, TokenHash, Visibility};

/// Returns a sequence of commands that all commit when applied in order, except the last.
fn scenario() -> Vec<Command> {
    let (room, none, system) = (ROOM, Content::default, PersonId::SYSTEM);
    let due = |content| Content { due: Some("9".into()), ..content };
    let invite = |person| Action::Invite { room, person, role: Role::Member };
    let steps = [
        (ANN, Action::CreateRoom { room, visibility: Visibility::Group, peer: None }, none()),
        (ANN, invite(BOB), none()),
        (ANN, Action::SendMessage { room }, Content::text("hello")),
        (BOB, Action::Schedule { room, target: 3 }, due(Content::text("one"))),
        (BOB, Action::Schedule { room, target: 0 }, due(Content::text("two"))),
        (BOB, Action::Schedule { room, target: 0 }, due(Content::text("three"))),
        (BOB, Action::CancelScheduled { room, seq: 4 }, none()),
        (system, Action::SettleScheduled { room, person: BOB, seq: 5, refusal: 45 }, none()),
        (BOB, Action::Reply { room, target: 3 }, Content::text("hi")),
        (ANN, Action::MarkRepliesRead { room, root: 3, seq: 9 }, none()),
        (BOB, Action::MarkUnread { room, seq: 3 }, none()),
        (BOB, Action::MarkMentionRead { room, seq: 3 }, none()),
        (ANN, Action::Rename { room }, named("room")),
        (ANN, Action::ShareHistory { room }, none()),
        (ANN, invite(CID), none()),
        (ANN, Action::UnshareHistory { room }, none()),
        (ANN, Action::ShareHistory { room }, none()),
        (ANN, Action::AskAcknowledgement { room, target: 3 }, due(none())),
        (BOB, Action::Acknowledge { room, target: 3 }, none()),
        (ANN, Action::RemindNow { room, target: 3 }, none()),
        (system, Action::Remind { room, target: 3 }, none()),
        (system, Action::EndReminding { room, target: 3, any_reminded: true }, none()),
        (CID, Action::FollowThread { room, target: 3, stop: false }, none()),
        (BOB, Action::FollowThread { room, target: 3, stop: true }, none()),
        (ANN, Action::SendMessage { room }, Content { call: Some(String::new()), ..Content::text("https://a/b") }),
        (BOB, Action::JoinCall { room, target: 18 }, none()),
        (ANN, Action::RestrictPosting { room }, none()),
        (ANN, Action::OpenPosting { room }, none()),
        (ANN, Action::RestrictPosting { room }, none()),
        (ANN, Action::Archive { room }, none()),
        (ANN, Action::Unarchive { room }, none()),
        (ANN, Action::Archive { room }, none()),
        (BOB, Action::Leave { room }, none()),
        (ANN, Action::MakePrivate { room }, none()),
    ];
    let to_command = |(number, (actor, action, content))| {
        let mentioned = if matches!(action, Action::Remind { .. }) { vec![CID] } else { Vec::new() };
        Command { level: 3, mentioned, ..command(number, actor, action, &content) }
    };
    (1..).zip(steps).map(to_command).collect()
}

#[test]
fn messaging_commands_and_rows_match_golden_file() {
    let (mut world, mut lines) = (World::empty(), Vec::new());
    for command in scenario() {
        let (action, commands) = (command.action, vec![command]);
        lines.push((action.number().to_string(), Batch { commands: commands.clone() }.encode().to_vec()));
        let is_committed = matches!(world.apply(commands)[0], Outcome::Committed { .. });
        assert_eq!(is_committed, !matches!(action, Action::MakePrivate { .. }), "{action:?}");
    }
    lines.extend(rows_of(&world.rows));
    golden("level3_messaging.hex", &lines);
}

proptest! {
    /// Applies the scenario's commands in random order and with random actors. Some use the request id of a scheduled
    /// message.
    #[test]
    fn batching_keeps_outcomes_and_scheduled_entries_stay_hidden(dice in prop::collection::vec((1..scenario().len(), 0..6usize, 0..24u64), 1..80)) {
        let scenario = scenario();
        let mut commands = scenario[..6].to_vec();
        for (number, (step, actor, id)) in (100..).zip(dice) {
            let Command { request, stamp_us, .. } = command(number, ANN, scenario[step].action, &Content::default());
            let request = if (4..=6).contains(&id) { RequestId::of_scheduled(id) } else { request };
            let actor = [ANN, BOB, CID].get(actor).copied().unwrap_or(scenario[step].actor);
            let (level, action) = match scenario[step].action {
                Action::Schedule { room, target } if id >= 12 => (4, Action::ScheduleWithToken { room, target, token: TokenHash::of("t") }),
                action => (3, action),
            };
            commands.push(Command { request, actor, stamp_us, level, action, ..scenario[step].clone() });
        }
        let (mut together, mut singly) = (World::empty(), World::empty());
        let outcomes: Vec<_> = commands.iter().flat_map(|command| singly.apply(vec![command.clone()])).collect();
        prop_assert_eq!(together.apply(commands), outcomes);
        prop_assert_eq!(together.shard.record_root(), singly.shard.record_root());
        let owners = current_members(&singly.rows, ROOM).unwrap().iter().filter(|member| member.role == Role::Owner).count();
        prop_assert_eq!(room_state(&singly.rows, ROOM).unwrap().unwrap().owners, owners as u64);
        for page in [ANN, BOB, CID].into_iter().filter_map(|person| singly.page(person, 0).ok()) {
            prop_assert!(page.entries.iter().all(|entry| !entry.kind.is_concealed()));
        }
    }
}
