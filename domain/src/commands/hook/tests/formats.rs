//! The stored formats of webhooks.

use super::delivery::{claiming, settling};
use super::{BOT, RESUME, REVOKE, ROTATE, adding, hook_command};
use crate::base::ids::PersonId;
use crate::fuzzing;
use crate::model::content::Content;
use crate::model::hook::{HookKind, claim_content};
use crate::properties::golden::{HOOK_REFUSALS, golden, refusal_lines, rows_of};
use crate::proposal::batch::Batch;
use crate::proposal::command::Action;
use crate::proposal::outcome::Outcome;
use crate::store::rows::Table;
use crate::testkit::{ANN, BOB, ROOM, World};

// Promise rolling-upgrades.
#[test]
fn webhook_formats_match_golden_file() {
    let (incoming, command) = (adding(BOT, HookKind::Incoming), adding(BOT, HookKind::Command));
    let steps = [
        (ANN, incoming.0, incoming.1),
        (ANN, REVOKE, Content::default()),
        (ANN, command.0, command.1),
        (ANN, ROTATE, Content::default()),
        (ANN, RESUME, Content::default()),
        (BOB, Action::SendMessage { room: ROOM }, Content::text("/deploy api")),
        (BOB, Action::SendMessage { room: ROOM }, Content::text("/deploy web")),
        (PersonId::SYSTEM, claiming(1, 6, 10), claim_content(&[9], &[10])),
        (PersonId::SYSTEM, settling(1, 8, 500, 0), Content::default()),
        (PersonId::SYSTEM, claiming(2, 8, 10), claim_content(&[9], &[10])),
    ];
    let commands =
        steps.iter().zip(100..).map(|((actor, action, content), n)| hook_command(n, *actor, *action, content));
    let batch = Batch { commands: commands.collect() };
    assert_eq!(Batch::decode(&batch.encode()).as_ref(), Ok(&batch));
    let mut world = World::with_bot();
    let outcomes = world.apply(batch.commands.clone());
    assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed { seq: 1.., .. })), "{outcomes:?}");
    let mut lines = vec![("batch".to_owned(), batch.encode().to_vec())];
    lines.extend(rows_of(&world.rows));
    lines.push(("response token".to_owned(), world.hook().response_token(9, 0).into_bytes()));
    lines.extend(refusal_lines(|number| HOOK_REFUSALS.contains(&number)));
    golden("level4_hooks.hex", &lines);
    for (table, key, row) in world.rows.iter().filter(|(table, _, _)| *table == Table::Hook) {
        assert_eq!(fuzzing::row(table, key, &row.to_vec().into()), Ok(row.to_vec()));
    }
}
