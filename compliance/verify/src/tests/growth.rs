//! Tests of exports from a cluster that has added nodes and a shard.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;

use hansard_domain::meta::{MetaAction, ShardAction};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, Kind, RoomId, ShardId};
use hansard_evidence::{Checkpoint, Note, Origin};
use hansard_export::{Manifest, line, proofs, shard_file_path};
use hansard_exporter::proofs::{Checkpoints, ShardEnd, ends};

use super::{CLUSTER, SHARD, TEXTS, complete, entry, export, exports, findings, key, records, signer, tree, verify};
use crate::trusted::{self, TrustedState};

/// The id that the added shard had before it was placed again.
const ABANDONED: ShardId = ShardId::from_bytes([2; 16]);
const ADDED: ShardId = ShardId::from_bytes([3; 16]);

/// A shard's audit log, and the nodes that sign it.
type SignedLog = (ShardId, Vec<RecordEntry>, [u8; 2]);

/// The audit logs after the nodes 4 to 6 have joined, and have received a shard that was placed twice.
fn grown() -> Vec<SignedLog> {
    let [(_, mut meta), (_, first)] = records(CLUSTER, &TEXTS);
    let open =
        ShardAction::Open { shard: ADDED, ordinal: 1, voters: vec![4, 5, 6], holds_revision: 0, policy_version: 0 };
    let shard_actions = [
        ShardAction::Add { count: 1, office: None, confined: Vec::new() },
        ShardAction::Place { shard: ShardId::from_bytes([9; 16]), voters: vec![1, 2, 4] },
        ShardAction::Place { shard: ABANDONED, voters: vec![4, 5, 6] },
        open,
    ];
    for action in [4, 5, 6].map(|node| key(CLUSTER, node)).into_iter().chain(shard_actions.map(MetaAction::Shards)) {
        meta.push(entry(ShardId::META, meta.len() as u64, action.kind(), action.content()));
    }
    let mut message = entry(ADDED, 0, Kind::Message, Content::text_bytes("in the added shard"));
    message.header.room = Some(RoomId::from_bytes([6; 16]));
    vec![(ShardId::META, meta, [1, 2]), (SHARD, first, [1, 2]), (ADDED, vec![message], [4, 5])]
}

fn note((shard, entries, signers): &SignedLog) -> String {
    let (tree, origin) = (tree(entries), Origin { cluster: CLUSTER, shard: *shard });
    let text = Checkpoint { origin, size: tree.size(), root: tree.root() }.to_string();
    let signatures = signers.map(|node| signer(CLUSTER, node)).map(|key| key.verifier().line(&key.sign(&text)));
    Note { signatures: signatures.into(), text }.to_string()
}

/// Writes an export of these logs. An empty log gets no checkpoint.
fn write(folder: &Path, logs: &[SignedLog], skipped: &[ShardId]) {
    let mut begun = Manifest::begin(folder, &CLUSTER.to_string(), &Default::default(), None).unwrap();
    begun.skipped = skipped.iter().map(ToString::to_string).collect();
    for log @ (shard, entries, _) in logs {
        let mut text = Vec::new();
        line::write_all(entries, |_| true, &mut text).unwrap();
        fs::write(shard_file_path(folder, *shard), text).unwrap();
        if !entries.is_empty() {
            proofs::put(folder, *shard, &note(log), None).unwrap();
        }
    }
    let ends = logs.iter().map(|(shard, entries, _)| (*shard, entries.len() as u64)).collect();
    let proved = logs.iter().filter(|(_, entries, _)| !entries.is_empty()).map(|(shard, ..)| *shard).collect();
    begun.counted(folder, &ends).unwrap().finish(folder, &proved).unwrap();
}

fn findings_of(logs: &[SignedLog], known: &TrustedState) -> String {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), logs, &[]);
    findings(folder.path(), known)
}

fn trusting(nodes: &[u8]) -> TrustedState {
    let mut known = TrustedState::default();
    nodes.iter().for_each(|node| known.history.trust(signer(CLUSTER, *node).verifier()));
    known
}

// Promise exports-are-complete.
#[test]
fn exports_from_before_and_after_a_growth_verify_against_each_other() {
    let (before, after) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    export(before.path(), CLUSTER, &TEXTS[..2]);
    write(after.path(), &grown(), &[]);
    let report = verify(after.path(), &trusted::read(&[before.path().to_owned()]).unwrap());
    assert!(report.findings.is_empty() && report.unchecked.is_empty(), "{report:?}");
    assert!(report.shards == 3 && report.verdict().starts_with("is complete and verified"), "{report:?}");

    let report = verify(before.path(), &trusted::read(&[after.path().to_owned()]).unwrap());
    let notes_added = |note: &String| note.contains(&format!("shard {ADDED}, which was added after this export"));
    assert!(report.unchecked.iter().any(notes_added), "{report:?}");
}

#[test]
fn later_entries_are_all_counted_unless_they_are_only_housekeeping() {
    let notes_after = |kinds: &[Kind]| {
        let (before, after, mut logs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), grown());
        write(before.path(), &logs, &[]);
        let added = &mut logs[2].1;
        for kind in kinds {
            let mut later = entry(ADDED, added.len() as u64, *kind, Content::text_bytes("later"));
            later.header.room = added[0].header.room;
            added.push(later);
        }
        write(after.path(), &logs, &[]);
        verify(before.path(), &trusted::read(&[after.path().to_owned()]).unwrap()).unchecked.concat()
    };
    assert_eq!(notes_after(&[Kind::CursorBegun, Kind::CursorEnded]), "");
    let notes = notes_after(&[Kind::CursorBegun, Kind::CursorEnded, Kind::Message]);
    assert!(notes.contains("3 known entries are missing, starting with entry 1,"), "{notes}");
}

// Promise exports-are-complete.
#[test]
fn full_export_without_an_added_shard_fails() {
    let none = TrustedState::default();
    let found = findings_of(&grown()[..2], &none);
    assert!(found.contains(&format!("the audit log of shard {ADDED} is missing")), "{found}");
    let mut emptied = grown();
    emptied[2].1.clear();
    let found = findings_of(&emptied, &none);
    assert!(found.contains(&format!("no checkpoint proves the audit log of shard {ADDED}")), "{found}");
}

// Promise tampering-is-found.
#[test]
fn added_shard_needs_its_opening_entry_and_its_own_voters() {
    let none = TrustedState::default();
    let mut forming = grown();
    forming[0].1.pop();
    assert!(findings_of(&forming, &none).contains("was never opened"));
    let mut earlier_voters = grown();
    earlier_voters[2].2 = [1, 2];
    assert!(findings_of(&earlier_voters, &none).contains("only 0 of the 3 nodes"));
}

// Promise tampering-is-found.
#[test]
fn keys_of_added_nodes_are_trusted_only_through_a_verified_meta() {
    assert_eq!(findings_of(&grown(), &trusting(&[1, 2, 3])), "");
    let untrusted = format!("the checkpoint of shard {ADDED}: only 0 of the 3 nodes");
    assert!(findings_of(&grown(), &trusting(&[1, 3])).contains(&untrusted), "too few known keys signed `meta`");

    // The checkpoint is genuine, but covers other entries than those that publish the keys.
    let (folder, mut other) = (tempfile::tempdir().unwrap(), grown());
    write(folder.path(), &other, &[]);
    other[0].1[4].header.level += 1;
    proofs::put(folder.path(), ShardId::META, &note(&other[0]), None).unwrap();
    let ends: Vec<_> = other.iter().map(|(shard, entries, _)| (*shard, entries.len() as u64)).collect();
    complete(Manifest::read(folder.path()).unwrap(), folder.path(), &ends);
    assert!(findings(folder.path(), &trusting(&[1, 2, 3])).contains(&untrusted));
}

// Promise exports-are-complete.
#[test]
fn export_that_skips_a_confined_shard_is_partial() {
    let (folder, mut logs) = (tempfile::tempdir().unwrap(), grown());
    logs[2].1.clear();
    write(folder.path(), &logs, &[ADDED]);
    let report = verify(folder.path(), &TrustedState::default());
    assert!(report.findings.is_empty(), "{report:?}");
    let verdict = report.verdict();
    assert!(verdict.starts_with(&format!("is a partial export: everything, without the shards {ADDED}")), "{verdict}");
}

// Promise tampering-is-found.
#[test]
fn gap_hashes_cannot_replace_the_end_of_a_complete_log() {
    for skipped in [&[][..], &[ADDED]] {
        let (folder, mut logs) = (tempfile::tempdir().unwrap(), grown());
        logs[2].1.retain(|_| skipped.is_empty());
        let (checkpoint, tail) = (note(&logs[1]), logs[1].1.split_off(3));
        write(folder.path(), &logs, skipped);
        proofs::put(folder.path(), SHARD, &checkpoint, Some(&tree(&tail).root()[..])).unwrap();
        let manifest = Manifest::read(folder.path()).unwrap();
        let proved = manifest.proved.iter().map(|shard| shard.parse().unwrap()).collect();
        manifest.finish(folder.path(), &proved).unwrap();
        let found = findings(folder.path(), &TrustedState::default());
        assert!(found.contains("entries were removed from the end"), "{skipped:?}: {found}");
    }
}

// Promise exports-are-complete.
#[test]
fn skipping_one_shard_does_not_excuse_emptying_another() {
    let full = tempfile::tempdir().unwrap();
    write(full.path(), &grown(), &[]);
    let findings_when_skipping = |skipped: ShardId, known: &TrustedState| {
        let (folder, mut logs) = (tempfile::tempdir().unwrap(), grown());
        logs[1].1.clear();
        logs[2].1.clear();
        write(folder.path(), &logs, &[skipped]);
        exports::check(folder.path(), known, Some(i64::MAX)).unwrap().findings.concat()
    };
    let found = findings_when_skipping(SHARD, &TrustedState::default());
    assert!(found.contains(&format!("no checkpoint proves the audit log of shard {ADDED}")), "{found}");
    let found = findings_when_skipping(ADDED, &trusted::read(&[full.path().to_owned()]).unwrap());
    assert!(found.contains(&format!("{SHARD}.jsonl ends after 0 entries")), "{found}");
}

/// Nodes whose `meta` has opened a shard, but which leave it out of this many lists.
struct Opening(Cell<u32>);

impl Checkpoints for Opening {
    async fn latest(&self) -> anyhow::Result<BTreeMap<ShardId, ShardEnd>> {
        let is_listed = self.0.replace(self.0.get().saturating_sub(1)) == 0;
        let logs = grown().into_iter().filter(|(shard, ..)| *shard != ADDED || is_listed);
        Ok(logs.map(|log| (log.0, ShardEnd { size: log.1.len() as u64, note: Some(note(&log)) })).collect())
    }

    async fn signers(&self, range: Range<u64>) -> anyhow::Result<Vec<RecordEntry>> {
        Ok(grown().swap_remove(0).1.into_iter().filter(|entry| range.contains(&entry.header.index)).collect())
    }
}

// Promise exports-are-complete.
#[tokio::test(start_paused = true)]
async fn export_includes_a_shard_that_opens_meanwhile_or_fails() {
    assert!(ends(&Opening(Cell::new(1))).await.unwrap().contains_key(&ADDED));
    let error = ends(&Opening(Cell::new(u32::MAX))).await.err().unwrap().to_string();
    assert!(error.contains(&ADDED.to_string()) && error.contains("incomplete"), "{error}");
}
