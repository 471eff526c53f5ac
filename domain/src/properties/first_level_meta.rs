//! The golden files of `meta` at feature level 1.

// Promise rolling-upgrades.

use std::path::Path;

use super::golden::{golden, rows_of};
use crate::base::ids::{ClusterId, RequestId, ShardId};
use crate::base::kind::Kind;
use crate::crypto::envelope::Salt;
use crate::meta::{Meta, MetaAction, MetaBatch, MetaCommand, MetaOutcome, NodeInfo};
use crate::store::rows::MemRows;
use crate::testkit::{ANN, CID};

/// The number of the command that moves a room in the golden files. No release has proposed such a command, and its
/// kind is now reserved.
const MOVE: u8 = 11;

pub(super) fn every_meta_action() -> Vec<MetaAction> {
    let node = |id: u64| NodeInfo { id, name: format!("node{id}"), site: "boston".into(), address: format!("h{id}:1") };
    let shards = (1..=2).map(|n| (ShardId::from_bytes([n; 16]), vec![1, 2])).collect();
    vec![
        MetaAction::Bootstrap {
            cluster: ClusterId::from_bytes([8; 16]),
            nodes: vec![node(1), node(2)],
            meta: vec![1, 2],
            shards,
            for_load_tests: false,
        },
        MetaAction::EnrollPerson { person: ANN, issuer: "https://id".into(), subject: "ann".into() },
        MetaAction::RevokeToken { token: "jti-1".into(), expires_s: 1_800_000_000 },
        MetaAction::RevokePerson { person: ANN, not_before_s: 1_700_000_000 },
        MetaAction::RegisterNode(node(3)),
        MetaAction::ActivateNode(3),
        MetaAction::SetPlacement { shard: ShardId::from_bytes([1; 16]), voters: vec![1, 3], epoch: 2 },
        MetaAction::RegisterNode(node(4)),
        MetaAction::DecommissionNode(4),
        MetaAction::RetireNode(4),
        MetaAction::RaiseLevel(2),
    ]
}

#[test]
fn meta_commands_and_rows_match_golden_files() {
    let mut rows = MemRows::default();
    let Ok(mut meta) = Meta::load(&rows);
    let (mut lines, mut outcomes) = (Vec::new(), Vec::new());
    for (n, action) in (1u8..).filter(|n| *n != MOVE).zip(every_meta_action()) {
        // The level 1 golden file calls this kind `PolicySet`.
        let name = if action.kind() == Kind::LevelRaised { "PolicySet".into() } else { format!("{:?}", action.kind()) };
        let command = MetaCommand {
            request: RequestId::from_bytes([n; 16]),
            actor: CID,
            stamp_us: 1_700_000_000_000_000 + i64::from(n),
            level: 1,
            rule: 17,
            salt: Salt([n; 32]),
            action,
        };
        assert_eq!(MetaCommand::decode(&command.encode()).as_ref(), Ok(&command));
        let batch = MetaBatch { commands: vec![command] };
        assert_eq!(MetaBatch::decode(&batch.encode()).as_ref(), Ok(&batch));
        let Ok(applied) = meta.apply(&rows, &[&batch]);
        rows.commit(&applied.changes);
        assert!(!matches!(applied.outcomes[0], MetaOutcome::Refused(_)), "{name}: {:?}", applied.outcomes);
        assert_eq!(MetaOutcome::decode(&applied.outcomes[0].encode()), Ok(applied.outcomes[0]));
        let Ok(again) = Meta::load(&rows);
        assert_eq!((again.view(), again.record_root()), (meta.view(), meta.record_root()));
        lines.push((name.clone(), batch.encode().to_vec()));
        outcomes.push((name, applied.outcomes[0].encode()));
    }
    let mut expected = read_golden("meta_batch.hex");
    assert_eq!(expected.remove(usize::from(MOVE) - 1).0, "RoomMoved");
    assert_eq!(lines, expected);
    let before_move = usize::from(MOVE) - 1;
    assert_eq!(outcomes[..before_move], read_golden("meta_outcome.hex")[..before_move]);
    // Without the move, the last entry has another index, and the audit log another root.
    let rows: Vec<_> = rows_of(&rows).into_iter().filter(|(name, _)| !name.starts_with("Slot")).collect();
    let (old_rows, mut changed) = (read_golden("meta_rows.hex"), outcomes.split_off(before_move));
    for row in rows.iter().filter(|row| !old_rows.contains(row)) {
        changed.push(row.clone());
    }
    golden("meta_without_move.hex", &changed);
    let is_replaced = |name: &String| changed.iter().any(|(changed, _)| changed == name);
    let missing = old_rows.iter().filter(|row| !rows.contains(row) && !is_replaced(&row.0));
    let tables: Vec<_> = missing.filter_map(|(name, _)| name.split(' ').next()).collect();
    assert_eq!(tables, ["Record", "Dedup", "Moved"], "only the rows of the move are missing");
}

fn read_golden(file: &str) -> Vec<(String, Vec<u8>)> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(file);
    let text = std::fs::read_to_string(path).expect("the golden file can be read");
    let byte = |hex: &str, at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal digits");
    let lines = text.lines().filter_map(|line| line.rsplit_once(' '));
    lines.map(|(name, hex)| (name.to_owned(), (0..hex.len()).step_by(2).map(|at| byte(hex, at)).collect())).collect()
}
