//! The golden file for the formats of leases and network partitions: see `golden`.

// Promise rolling-upgrades.

use super::golden::{golden, rows_of};
use crate::base::ids::PersonId;
use crate::level::OFFICES;
use crate::model::content::Content;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::testkit::{World, command};

#[test]
fn lease_and_partition_formats_match_golden_file() {
    let (mut world, mut lines) = (World::empty(), Vec::new());
    let content_with_reason = Content { reason: Some("meta does not answer".into()), ..Content::default() };
    let (contact_us, revision) = (1_699_999_999_000_000, 7);
    let actions = [
        (Action::NoteLease { contact_us, lease_s: 28_800, revision }, Content::default()),
        (Action::OfficeIsolated { since_us: contact_us, revision }, content_with_reason.clone()),
        (Action::OfficeBack { revision: 9 }, Content::default()),
        (Action::OfficeIsolated { since_us: contact_us, revision: 9 }, content_with_reason),
    ];
    for (n, (action, content)) in (70..).zip(actions) {
        let commands = vec![Command { level: OFFICES, ..command(n, PersonId::SYSTEM, action, &content) }];
        lines.push((action.number().to_string(), Batch { commands: commands.clone() }.encode().to_vec()));
        assert!(matches!(world.apply(commands)[0], Outcome::Committed { .. }), "{action:?}");
    }
    lines.extend(rows_of(&world.rows));
    golden("level3_cuts.hex", &lines);
}
