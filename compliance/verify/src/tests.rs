//! Tests that verification detects tampered exports.

mod growth;
mod key_change;
mod profiles;
mod restores;
mod sample;
mod tampers;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use bytes::Bytes;
use hansard_domain::meta::{MetaAction, NodeInfo};
use hansard_domain::read::RecordEntry;
use hansard_domain::record::leaf_hashes;
use hansard_domain::tree::Frontier;
use hansard_domain::{
    Body, ClusterId, Content, ContentState, Envelope, Header, Kind, PersonId, RequestId, RoomId, Salt, ShardId,
};
use hansard_evidence::{Checkpoint, Note, Origin, Signer, node_name};
use hansard_export::{Manifest, line, proofs, shard_file_path};

use super::export as exports;
use super::report::Report;
use super::trusted::{self, TrustedState};

const CLUSTER: ClusterId = ClusterId::from_bytes([8; 16]);
const SHARD: ShardId = ShardId::from_bytes([1; 16]);
const ROOM: RoomId = RoomId::from_bytes([5; 16]);

fn entry(shard: ShardId, index: u64, kind: Kind, content: Bytes) -> RecordEntry {
    let (actor, request) = (PersonId::from_bytes([3; 16]), RequestId::from_bytes([index as u8; 16]));
    let mut header = Header::new(shard, index, 1_790_000_000_000_000 + index as i64, kind, actor, request);
    if shard != ShardId::META {
        (header.room, header.seq, header.rule, header.level) = (Some(ROOM), Some(index + 1), 3, 2);
    }
    let body = Body::Kept { salt: Salt([index as u8; 32]), content: Envelope::clear(content) };
    RecordEntry { header, state: ContentState::Shown, changed_by: 0, body }
}

fn signer(cluster: ClusterId, node: u8) -> Signer {
    Signer::new(node_name(cluster, node.into()), &[node; 32])
}

type Records = [(ShardId, Vec<RecordEntry>); 2];

/// Builds the audit logs of a three-node cluster.
fn records(cluster: ClusterId, texts: &[&str]) -> Records {
    let node = |id| NodeInfo { id, name: format!("node{id}"), address: "h:1".into(), ..NodeInfo::default() };
    let voters = vec![1, 2, 3];
    let bootstrap = MetaAction::Bootstrap {
        cluster,
        nodes: voters.iter().copied().map(node).collect(),
        meta: voters.clone(),
        shards: vec![(SHARD, voters)],
        for_load_tests: false,
    };
    let actions = [bootstrap, key(cluster, 1), key(cluster, 2), key(cluster, 3)];
    let meta =
        actions.iter().zip(0..).map(|(action, index)| entry(ShardId::META, index, action.kind(), action.content()));
    let messages =
        texts.iter().zip(0..).map(|(text, index)| entry(SHARD, index, Kind::Message, Content::text_bytes(text)));
    [(ShardId::META, meta.collect()), (SHARD, messages.collect())]
}

fn key(cluster: ClusterId, id: u8) -> MetaAction {
    MetaAction::SetNodeKey { node: id.into(), key: signer(cluster, id).verifier().key, signature: None }
}

/// Writes an export of a three-node cluster, signed by the first two nodes.
fn export(folder: &Path, cluster: ClusterId, texts: &[&str]) {
    write(folder, cluster, &records(cluster, texts), &[1, 2]);
}

fn tree(entries: &[RecordEntry]) -> Frontier {
    let mut tree = Frontier::default();
    tree.extend(&mut leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body))));
    tree
}

fn write(folder: &Path, cluster: ClusterId, records: &Records, signers: &[u8]) {
    let begun = Manifest::begin(folder, &cluster.to_string(), &BTreeSet::new(), None).unwrap();
    fs::create_dir_all(folder.join("proof")).unwrap();
    for (shard, entries) in records {
        let mut text = Vec::new();
        line::write_all(entries, |_| true, &mut text).unwrap();
        fs::write(shard_file_path(folder, *shard), text).unwrap();
        let tree = tree(entries);
        let origin = Origin { cluster, shard: *shard };
        let text = Checkpoint { origin, size: tree.size(), root: tree.root() }.to_string();
        let sign = |node: &u8| signer(cluster, *node).verifier().line(&signer(cluster, *node).sign(&text));
        let note = Note { signatures: signers.iter().map(sign).collect(), text };
        fs::write(proofs::checkpoint_file(folder, *shard), note.to_string()).unwrap();
    }
    complete(begun, folder, &[0, 1].map(|at| (records[at].0, records[at].1.len() as u64)));
}

fn complete(begun: Manifest, folder: &Path, ends: &[(ShardId, u64)]) {
    let proved = ends.iter().map(|(shard, _)| *shard).collect();
    begun.counted(folder, &BTreeMap::from_iter(ends.iter().copied())).unwrap().finish(folder, &proved).unwrap();
}

fn verify(folder: &Path, known: &TrustedState) -> Report {
    exports::check(folder, known, None).unwrap()
}

fn findings(folder: &Path, known: &TrustedState) -> String {
    verify(folder, known).findings.join("\n")
}

const TEXTS: [&str; 4] = ["one", "=two\"\n\u{202e}", "three", "four"];

fn edit(folder: &Path, change: impl FnOnce(Vec<String>) -> Vec<String>) {
    let path = shard_file_path(folder, SHARD);
    let lines = fs::read_to_string(&path).unwrap().lines().map(|line| format!("{line}\n")).collect();
    fs::write(path, change(lines).concat()).unwrap();
}

// Promise tampering-is-found: Any tampering with an export is reported with its location.
#[test]
fn tampering_is_reported_with_its_location() {
    let none = TrustedState::default();
    let tampered = |change: &dyn Fn(Vec<String>) -> Vec<String>| {
        let folder = tempfile::tempdir().unwrap();
        export(folder.path(), CLUSTER, &TEXTS);
        assert_eq!(findings(folder.path(), &none), "");
        edit(folder.path(), change);
        findings(folder.path(), &none)
    };
    let changed = tampered(&|lines| lines.into_iter().map(|line| line.replace("three", "threx")).collect());
    assert!(changed.contains("line 3 (entry 2, seq 3 of room 0505"), "{changed}");
    assert!(changed.contains("changed afterwards"), "{changed}");
    let swapped = tampered(&|mut lines| {
        lines.swap(1, 2);
        lines
    });
    assert!(swapped.contains("found entry 2, but expected entry 1"), "{swapped}");
    let truncated = tampered(&|mut lines| {
        let last = lines.pop().unwrap();
        lines.push(last[..40].to_owned());
        lines
    });
    assert!(truncated.contains("line 4") && truncated.contains("Request the export again"), "{truncated}");
    let time = tampered(&|lines| lines.into_iter().map(|line| line.replace("000003Z", "000009Z")).collect());
    assert!(time.contains("line 4"), "{time}");
}

#[test]
fn unhashed_or_unsigned_content_is_detected() {
    let folder = tempfile::tempdir().unwrap();
    let [_, (_, messages)] = records(CLUSTER, &TEXTS);
    let commitment = data_encoding::HEXLOWER.encode(&messages[2].body.commitment().0);
    let (text, forged) = ("\"content\":{\"text\":\"three\"}", "\"content\":{\"text\":\"never\"}");
    let salt = format!("\"salt\":\"{}\"", "02".repeat(32));
    for (what, with) in [
        (text, "\"content\":{\"text\":\"never\",\"text\":\"three\"}".to_owned()),
        (text, format!("{forged},\"content_hex\":\"01057468726565\"")),
        (&salt, format!("\"commitment\":\"{commitment}\"")),
    ] {
        export(folder.path(), CLUSTER, &TEXTS);
        edit(folder.path(), |lines| lines.iter().map(|line| line.replace(what, &with)).collect());
        let found = findings(folder.path(), &TrustedState::default());
        assert!(found.contains("line 3"), "{with}: {found}");
    }

    // A modified `meta` file is detected, even with an intact copy in `proof/`.
    export(folder.path(), CLUSTER, &TEXTS);
    let meta = shard_file_path(folder.path(), ShardId::META);
    let lines = fs::read_to_string(&meta).unwrap();
    fs::write(folder.path().join("proof/meta.jsonl"), &lines).unwrap();
    fs::write(&meta, lines.replace("000003Z", "000009Z")).unwrap();
    assert!(findings(folder.path(), &TrustedState::default()).contains("line 4"));
    fs::write(&meta, lines).unwrap();

    // A shard without a checkpoint, and a missing shard.
    let complete = |ends: &[(ShardId, u64)]| {
        let begun = Manifest::begin(folder.path(), &CLUSTER.to_string(), &BTreeSet::new(), None).unwrap();
        let ends = BTreeMap::from_iter(ends.iter().copied());
        begun.counted(folder.path(), &ends).unwrap().finish(folder.path(), &BTreeSet::from([ShardId::META])).unwrap();
        let mut known = TrustedState::default();
        (1..=3).for_each(|node| known.history.trust(signer(CLUSTER, node).verifier()));
        findings(folder.path(), &known)
    };
    assert!(complete(&[(ShardId::META, 4), (SHARD, 4)]).contains("no checkpoint proves the audit log of shard 01"));
    assert!(
        complete(&[(ShardId::META, 4)]).contains("the audit log of shard 01010101010101010101010101010101 is missing")
    );
}

// Promise tampering-is-found.
#[test]
fn truncated_export_does_not_match_checkpoint() {
    let folder = tempfile::tempdir().unwrap();
    export(folder.path(), CLUSTER, &TEXTS);
    edit(folder.path(), |lines| lines[..3].to_vec());
    // The forger also regenerates the manifest, so that it matches the shortened file.
    let begun = Manifest::begin(folder.path(), &CLUSTER.to_string(), &BTreeSet::new(), None).unwrap();
    complete(begun, folder.path(), &[(ShardId::META, 4), (SHARD, 3)]);
    let found = findings(folder.path(), &TrustedState::default());
    assert!(found.contains("entries were removed from the end"), "{found}");
}

// Promise tampering-is-found: An earlier checkpoint exposes a rewritten history, even if its hashes and signatures were
// regenerated.
#[test]
fn earlier_checkpoint_exposes_rewritten_history() {
    let (before, now, other) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    export(before.path(), CLUSTER, &TEXTS[..3]);
    export(now.path(), CLUSTER, &TEXTS);
    let known = trusted::read(&[before.path().to_owned()]).unwrap();
    assert_eq!(findings(now.path(), &known), "", "the later export only appends entries");
    export(other.path(), CLUSTER, &["one", "never said", "three", "four"]);
    assert_eq!(findings(other.path(), &TrustedState::default()), "", "the forged export is self-consistent");
    let found = findings(other.path(), &known);
    assert!(found.contains("entries 0 to 2") && found.contains("was rewritten"), "{found}");
}

// Promise tampering-is-found.
#[test]
fn foreign_keys_and_checkpoints_are_reported() {
    let (ours, theirs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    export(ours.path(), CLUSTER, &TEXTS);
    let stranger = ClusterId::from_bytes([9; 16]);
    export(theirs.path(), stranger, &TEXTS);
    let found = findings(ours.path(), &trusted::read(&[theirs.path().to_owned()]).unwrap());
    assert!(found.contains(&stranger.to_string()) && found.contains("--known"), "{found}");
    let verdict = verify(ours.path(), &trusted::read(&[ours.path().to_owned()]).unwrap()).verdict();
    assert!(verdict.contains("no keys were supplied"), "an export supplies no keys: {verdict}");
    let keys = ours.path().join("keys");
    let with = |nodes: &[u8]| {
        let keys_of = |node: &u8| format!("{}\n", signer(CLUSTER, *node).verifier());
        fs::write(&keys, nodes.iter().map(keys_of).collect::<String>()).unwrap();
        findings(ours.path(), &trusted::read(std::slice::from_ref(&keys)).unwrap())
    };
    assert_eq!(with(&[1, 2, 3]), "");
    let found = with(&[3, 7]);
    assert!(found.contains("0 of the 3 nodes that store this audit log have signed the checkpoint with a known key"));
    assert!(found.contains("nodes were added or replaced") && !found.contains("omit"), "{found}");
}

fn checkpoints(folder: &Path) -> TrustedState {
    let mut known = TrustedState::default();
    for shard in [ShardId::META, SHARD] {
        known.learn(&fs::read_to_string(proofs::checkpoint_file(folder, shard)).unwrap()).unwrap();
    }
    known
}
