//! Tests of exports from a cluster that was restored or failed over.

use hansard_domain::meta::SiteName;
use hansard_domain::meta::cluster::failover::{FailoverAction, Successor};
use hansard_domain::restored::{Statement, failover_source};

use super::*;

/// Builds the audit logs of a cluster that was restored from the first `kept` texts of another cluster.
fn restored(cluster: ClusterId, texts: &[&str], kept: usize) -> Records {
    let [(_, mut meta), (_, mut messages)] = records(CLUSTER, texts);
    messages.truncate(kept);
    let statement = |entries: &[RecordEntry]| Statement {
        cluster: CLUSTER,
        size: entries.len() as u64,
        root: tree(entries).root(),
        until_us: 1_790_000_000_000_000,
        source: "backup 7".to_owned(),
        by: ["Ann Smith".to_owned(), "Bob Jones".to_owned()],
    };
    let node = NodeInfo { id: 7, name: "node7".into(), address: "h:1".into(), ..NodeInfo::default() };
    let restore = MetaAction::Restore { cluster, node, statement: statement(&meta).to_string() };
    for action in [restore, key(cluster, 7)] {
        meta.push(entry(ShardId::META, meta.len() as u64, action.kind(), action.content()));
    }
    let reason = Content { reason: Some(statement(&messages).to_string()), ..Content::default() };
    let begins = entry(SHARD, kept as u64, Kind::Restored, reason.encode());
    messages.push(RecordEntry { header: Header { room: None, seq: None, ..begins.header }, ..begins });
    let later_entries = [
        (Kind::RoomRestored, 1_000, Some(kept as u64), Bytes::new()),
        (Kind::Message, 1_001, None, Content::text_bytes("new")),
    ];
    for (kind, seq, target, content) in later_entries {
        let next = entry(SHARD, messages.len() as u64, kind, content);
        messages.push(RecordEntry { header: Header { seq: Some(seq), target, ..next.header }, ..next });
    }
    [(ShardId::META, meta), (SHARD, messages)]
}

// Promise tampering-is-found: A restored audit log is accepted if it continues the signed history, and lost entries are
// reported.
#[test]
fn restored_log_verifies_and_reports_lost_entries() {
    let (now, after) = (tempfile::tempdir().unwrap(), ClusterId::from_bytes([9; 16]));
    write(now.path(), after, &restored(after, &TEXTS, 3), &[7]);
    let report = |texts: &[&str]| {
        let before = tempfile::tempdir().unwrap();
        export(before.path(), CLUSTER, texts);
        verify(now.path(), &checkpoints(before.path()))
    };
    let shorter = report(&TEXTS[..2]);
    assert!(shorter.findings.is_empty(), "{:?}", shorter.findings);
    assert!(shorter.details.iter().any(|line| line.contains("continues from 3 entries") && line.contains("Bob Jones")));
    let longer = report(&TEXTS);
    assert!(longer.findings.is_empty(), "{:?}", longer.findings);
    assert!(longer.details.iter().any(|line| line.contains("the last 1 of 4 known entries")), "{:?}", longer.details);
    let losses = |report: &Report| report.to_json("export", false)["possibleLosses"].to_string();
    assert!(shorter.verdict().starts_with("is unaltered, but may be incomplete"), "{}", shorter.verdict());
    assert!(losses(&shorter).contains("may have lost changes made after 2026-09-21"), "{}", losses(&shorter));
    assert_eq!([&shorter, &longer].map(|report| losses(report).contains("--known has entries")), [false, true]);
    let another = report(&["one", "never said"]);
    assert!(another.findings.concat().contains("was rewritten"), "{:?}", another.findings);
}

#[test]
fn entries_lost_in_a_restore_fail_a_later_until() {
    let [before, now] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let after = ClusterId::from_bytes([9; 16]);
    export(before.path(), CLUSTER, &TEXTS);
    write(now.path(), after, &restored(after, &TEXTS, 3), &[7]);
    let known = trusted::read(&[before.path().to_owned()]).unwrap();
    let is_reported = |until_us| {
        let findings = exports::check(now.path(), &known, until_us).unwrap().findings;
        findings.concat().contains("is not complete up to --until: 1 known entry is missing")
    };
    let lost_us = 1_790_000_000_000_003;
    assert_eq!([None, Some(lost_us - 1), Some(lost_us)].map(is_reported), [false, false, true]);
}

// Promise tampering-is-found: A witness that continues after a restore has checkpoints of both clusters.
#[test]
fn evidence_from_after_a_restore_does_not_hide_earlier_evidence() {
    let (now, after) = (tempfile::tempdir().unwrap(), ClusterId::from_bytes([9; 16]));
    write(now.path(), after, &restored(after, &TEXTS, 3), &[7]);
    let report = |texts: &[&str]| {
        let before = tempfile::tempdir().unwrap();
        export(before.path(), CLUSTER, texts);
        verify(now.path(), &trusted::read(&[now.path().to_owned(), before.path().to_owned()]).unwrap())
    };
    let honest = report(&TEXTS);
    assert!(honest.findings.is_empty() && honest.unchecked.is_empty(), "{:?}", honest.notes());
    assert!(honest.details.concat().contains("the last 1 of 4 known entries"), "{:?}", honest.details);
    assert!(report(&["one", "never said"]).findings.concat().contains("was rewritten"));
}

// Promise tampering-is-found: An export from before a restore does not pass as current.
#[test]
fn entries_written_after_a_restore_are_missing_from_an_earlier_export() {
    let [before, now] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let after = ClusterId::from_bytes([9; 16]);
    export(before.path(), CLUSTER, &TEXTS[..3]);
    write(now.path(), after, &restored(after, &TEXTS, 3), &[7]);
    let known = trusted::read(&[before.path().to_owned(), now.path().to_owned()]).unwrap();
    let first_later_us = 1_790_000_000_000_004;
    for (until_us, fails) in [(None, false), (Some(first_later_us - 1), false), (Some(first_later_us), true)] {
        let report = exports::check(before.path(), &known, until_us).unwrap();
        assert!(report.unchecked.concat().contains(&after.to_string()), "{:?}", report.unchecked);
        assert_eq!(report.findings.len(), if fails { 2 } else { 0 }, "{:?}", report.findings);
    }

    // A witness folder can also hold unrelated clusters, which have other shards.
    let mut known = trusted::read(&[before.path().to_owned()]).unwrap();
    known.learn(&fs::read_to_string(proofs::checkpoint_file(now.path(), ShardId::META)).unwrap()).unwrap();
    assert_eq!(verify(before.path(), &known).unchecked, [""; 0]);
}

// Promise tampering-is-found: A shorter witness folder must have the beginning of the known history.
#[test]
fn shorter_witness_folder_with_another_history_is_reported() {
    let [later, failed_over] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    export(later.path(), CLUSTER, &TEXTS);
    write_failed_over(failed_over.path(), "said");
    let report = |texts: &[&str], known: &Path| {
        let folder = tempfile::tempdir().unwrap();
        write_witness(folder.path(), &records(CLUSTER, texts)[1].1);
        crate::tiles::check(folder.path(), &trusted::read(&[known.to_owned()]).unwrap()).unwrap().unwrap()
    };
    let outdated = report(&TEXTS[..3], later.path());
    assert!(outdated.findings.is_empty() && outdated.unchecked.concat().contains("outdated"), "{outdated:?}");
    let forked = report(&["one", "never said"], later.path());
    assert!(forked.findings.concat().contains("entries 0 to 1: these entries differ"), "{forked:?}");
    let lost = report(&TEXTS[..3], failed_over.path());
    assert!(lost.findings.is_empty() && lost.unchecked.concat().contains("these entries differ"), "{lost:?}");
}

/// Writes a witness's copy of a short log of `SHARD`, signed by its only voter.
fn write_witness(log: &Path, entries: &[RecordEntry]) {
    let (size, signer) = (entries.len() as u64, signer(CLUSTER, 1));
    let origin = Origin { cluster: CLUSTER, shard: SHARD };
    let text = Checkpoint { origin, size, root: tree(entries).root() }.to_string();
    let note = Note { signatures: vec![signer.verifier().line(&signer.sign(&text))], text };
    let bundle = entries.iter().flat_map(|entry| {
        let bytes = [&entry.header.encode()[..], &entry.body.commitment().0].concat();
        [&(bytes.len() as u16).to_be_bytes()[..], &bytes].concat()
    });
    let tile = hansard_evidence::Tile { level: 0, index: 0, width: size };
    for (name, bytes) in [
        ("checkpoint".to_owned(), note.to_string().into_bytes()),
        ("keys".to_owned(), signer.verifier().to_string().into_bytes()),
        (tile.path(), leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body))).concat()),
        (tile.entries_path(), bundle.collect()),
    ] {
        fs::create_dir_all(log.join(&name).parent().unwrap()).unwrap();
        fs::write(log.join(name), bytes).unwrap();
    }
}

// Promise tampering-is-found: Admitting the loss of some entries does not excuse a change of the others.
#[test]
fn restore_that_loses_entries_cannot_rewrite_the_rest() {
    let [before, now] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let after = ClusterId::from_bytes([9; 16]);
    export(before.path(), CLUSTER, &TEXTS);
    write(now.path(), after, &restored(after, &["one", "never said", "three"], 3), &[7]);
    let found = findings(now.path(), &trusted::read(&[before.path().to_owned()]).unwrap());
    assert!(found.contains("entries 0 to 2: these entries differ"), "{found}");

    let without_copy = exports::check(now.path(), &checkpoints(before.path()), Some(i64::MAX)).unwrap();
    let unchecked = without_copy.unchecked.concat();
    assert!(unchecked.contains("that the restore kept are unaltered"), "{unchecked}");
    assert!(unchecked.contains("are older than --until"), "{unchecked}");
}

// Promise tampering-is-found: A forced failover excuses only the checkpoints that a lost voter signed.
#[test]
fn failover_reports_loss_but_does_not_excuse_later_rewrites() {
    let [office, now, other] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    export(office.path(), CLUSTER, &TEXTS);
    write_failed_over(now.path(), "said");
    write_failed_over(other.path(), "never said");
    let report = verify(now.path(), &checkpoints(office.path()));
    assert!(report.findings.is_empty(), "{:?}", report.findings);
    assert!(report.details.concat().contains("the last 2 of 4 known entries were lost in the failover"));
    assert!(findings(other.path(), &checkpoints(now.path())).contains("was rewritten"));
}

/// Writes an export of a cluster whose failover kept two texts, and which then stored `text`.
fn write_failed_over(folder: &Path, text: &str) {
    let [(_, mut meta), (_, mut messages)] = records(CLUSTER, &TEXTS[..2]);
    let successor = Successor { node: 3, last: (1, 9), term: 7, lost: vec![1, 2] };
    let statement = Statement {
        cluster: CLUSTER,
        size: 2,
        root: tree(&messages).root(),
        until_us: 1_790_000_000_000_000,
        source: failover_source("denver", true, &successor.lost),
        by: ["ann".to_owned(), "bob".to_owned()],
    };
    let site = SiteName::new("denver").unwrap();
    let single_voter = MetaAction::SetPlacement { shard: ShardId::META, voters: vec![3], epoch: 2 };
    for action in [MetaAction::Failover(FailoverAction::HandOver { site, shard: SHARD, successor }), single_voter] {
        meta.push(entry(ShardId::META, meta.len() as u64, action.kind(), action.content()));
    }
    let reason = Content { reason: Some(statement.to_string()), ..Content::default() };
    let begins = entry(SHARD, 2, Kind::Restored, reason.encode());
    messages.push(RecordEntry { header: Header { room: None, seq: None, ..begins.header }, ..begins });
    let next = entry(SHARD, 3, Kind::Message, Content::text_bytes(text));
    messages.push(RecordEntry { header: Header { seq: Some(3), ..next.header }, ..next });
    write(folder, CLUSTER, &[(ShardId::META, meta), (SHARD, messages)], &[3]);
}
