//! Tests of exported profile entries of `meta`.

use hansard_domain::meta::MetaAction;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes};
use hansard_domain::read::RecordEntry;
use hansard_domain::record::RefusedCount;
use hansard_domain::{Body, Kind, ShardId};
use hansard_export::{line, shard_file_path};
use hansard_exporter::profiles;

use super::sample::ANN;
use super::{SHARD, entry};
use crate::entry::read;

fn rename() -> RecordEntry {
    let changes = Attributes::default().with(Attribute::Name, "Falcon");
    let action = MetaAction::Account(AccountAction::ChangeAccount { person: ANN, revision: 0, changes });
    entry(ShardId::META, 0, action.kind(), action.content())
}

fn erased(entry: RecordEntry) -> RecordEntry {
    RecordEntry { body: Body::Erased(entry.body.commitment()), ..entry }
}

fn lines(entries: &[RecordEntry]) -> String {
    let mut out = Vec::new();
    line::write_all(entries, |_| true, &mut out).unwrap();
    String::from_utf8(out).unwrap()
}

#[test]
fn profile_text_is_searchable_verified_and_erasable() {
    let mut refused = rename();
    let count = RefusedCount { action: Kind::AccountChanged.number(), reason: 3, count: 1, first_us: 0, last_us: 0 };
    (refused.header.kind, refused.header.refused) = (Kind::Refused, Some(count));
    for change in [rename(), refused] {
        let line = lines(std::slice::from_ref(&change));
        assert_eq!(read(line.as_bytes()).err(), None);
        assert!(read(line.replace("Falcon", "Heron").as_bytes()).is_err_and(|error| error.contains("content_text")));
        assert_eq!(read(lines(&[erased(change)]).as_bytes()).err(), None);
    }
    let hold = erased(entry(ShardId::META, 0, Kind::HoldPlaced, Default::default()));
    assert!(read(lines(&[hold]).as_bytes()).is_err(), "other entries of meta cannot be erased");
}

// Promise erased-is-gone.
#[test]
fn profile_erasure_explains_missing_content_and_removes_name() {
    let folder = tempfile::tempdir().unwrap();
    let mut erasure = entry(ShardId::META, 1, Kind::ProfileErased, Default::default());
    erasure.header.target = Some(0);
    for (entries, unexplained, is_named) in [
        (vec![rename()], 0, true),
        (vec![erased(rename())], 1, false),
        (vec![erased(rename()), erasure.clone()], 0, false),
        (vec![rename(), erasure], 0, false),
    ] {
        std::fs::write(shard_file_path(folder.path(), ShardId::META), lines(&entries)).unwrap();
        assert_eq!(profiles::unexplained(folder.path(), ShardId::META).unwrap().len(), unexplained);
        let names = profiles::directory(folder.path()).unwrap().people(None).newest();
        assert_eq!(names.values().any(|name| name == "Falcon"), is_named);
    }
}

#[test]
fn erased_level_1_claim_needs_erasure_entry() {
    let folder = tempfile::tempdir().unwrap();
    let mut claim = erased(entry(SHARD, 0, Kind::Claimed, Default::default()));
    let mut erasure = entry(SHARD, 1, Kind::EntryErased, Default::default());
    (claim.header.level, claim.header.seq, erasure.header.target) = (1, None, Some(0));
    let entries = [claim, erasure];
    assert_eq!(read(lines(&entries[..1]).as_bytes()).err(), None);
    for (count, unexplained) in [(1, 1), (2, 0)] {
        std::fs::write(shard_file_path(folder.path(), SHARD), lines(&entries[..count])).unwrap();
        assert_eq!(profiles::unexplained(folder.path(), SHARD).unwrap().len(), unexplained);
    }
}
