//! Properties that hold for every sequence of commands.

mod archive;
mod branches;
mod codecs;
pub(crate) mod counted_rows;
mod determinism;
mod empty_entries;
mod entry_index;
mod failover;
mod first_level_meta;
mod fixture;
pub(crate) mod golden;
mod history_costs;
mod homes;
mod imports;
mod layout;
mod list_costs;
mod messaging;
mod partitions;
mod replay;
mod requests;
mod rules;
mod scheduled_files;
mod shards;
mod sight;
mod third_level;

use proptest::prelude::*;

use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::model::content::Content;
use crate::model::room::{Notify, Role, Visibility};
use crate::proposal::command::{Action, Command};
use crate::testkit::{command, named};

/// Returns a configuration with a quarter of the default number of cases, for slow properties.
fn quarter_of_cases() -> ProptestConfig {
    let usual = ProptestConfig::default();
    ProptestConfig { cases: usual.cases.div_ceil(4), ..usual }
}

pub(super) const PEOPLE: u8 = 4;
pub(super) const ROOMS: u8 = 3;

pub(super) fn someone(n: u8) -> PersonId {
    PersonId::from_bytes([n + 1; 16])
}

pub(super) fn some_room(n: u8) -> RoomId {
    RoomId::from_bytes([n + 0x81; 16])
}

/// Generates a command from small sets of users, rooms and request ids, so that commands often collide.
fn any_command() -> impl Strategy<Value = Command> {
    let dice = (0..PEOPLE, 0..PEOPLE, 0..ROOMS, 1..12u64, 0u8..3);
    (0u8..40, dice, 0u8..60, any::<u8>(), 0..1_000u64).prop_map(
        |(what, (actor, person, room, target, pick), request, text, stamp)| {
            let (room, person) = (some_room(room), someone(person));
            let role = Role::ALL[usize::from(pick)];
            let action = match what {
                0..=2 => {
                    let visibility = Visibility::ALL[usize::from(pick)];
                    Action::CreateRoom { room, visibility, peer: (visibility == Visibility::Direct).then_some(person) }
                }
                3..=8 => Action::SendMessage { room },
                9 | 10 => Action::EditMessage { room, target },
                11 | 12 => Action::RedactMessage { room, target },
                13 | 14 => Action::Join { room },
                15 => Action::Leave { room },
                16 | 17 => Action::Invite { room, person, role },
                18 => Action::Remove { room, person },
                19 => Action::SetRole { room, person, role },
                20 => Action::SetTopic { room },
                21 => Action::MarkRead { room, seq: target },
                22 => Action::Claim { method: u16::from(pick) },
                23..=25 => Action::React { room, target },
                26 => Action::Unreact { room, target },
                27 => Action::RaiseLevel { level: 2 },
                28 | 29 => Action::Leave { room },
                30 => Action::Close { room },
                31 => Action::NameOwner { room, person },
                32..=35 => Action::Reply { room, target },
                36 => Action::Pin { room, target },
                37 => Action::Unpin { room, target },
                38 => Action::SetNotify { room, notify: Some(Notify::ALL[usize::from(pick)]) },
                _ => Action::Refused { room: Some(room), reason: 1, count: target, first_us: 1, last_us: 2 },
            };
            let content = match what {
                0..=2 => named("room"),
                23..=26 => Content { reaction: Some(format!("{}", text % 4)), ..Content::default() },
                _ => Content::text(format!("text {}", text % 4)),
            };
            let mut command = command(stamp, someone(actor), action, &content);
            command.request = RequestId::from_bytes([request; 16]);
            command.level = action.level().max(1 + u64::from(text == 255));
            if matches!(what, 8 | 10 | 35) {
                let all = if pick == 0 { PersonId::SYSTEM } else { person };
                (command.mentioned, command.level) = (vec![all, someone(pick)], 2);
            }
            command
        },
    )
}

pub(super) fn any_commands() -> impl Strategy<Value = Vec<Command>> {
    prop::collection::vec(any_command(), 1..120)
}
