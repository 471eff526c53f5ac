//! A small sample export with every change that a message can undergo, written as the exporter writes it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use aws_lc_rs::digest;
use hansard_domain::file::files_text;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::audit::AuditAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::read::RecordEntry;
use hansard_domain::record::{RefusedCount, leaf_hashes};
use hansard_domain::tree::{Frontier, Hash};
use hansard_domain::{
    Body, Content, ContentState, Envelope, File, FileId, FileKey, FileState, FileStates, Header, Kind, PersonId,
    Refusal, RequestId, Role, RoomId, Salt, ShardId, Visibility,
};
use hansard_evidence::{Checkpoint, Ledger, Note, Origin, Subtree, gaps, range_hash};
use hansard_export::formats::{self, Format};
use hansard_export::people::Directory;
use hansard_export::{Manifest, attached, line, proofs, shard_file_path};

use super::{CLUSTER, ROOM, SHARD, entry, key, records, signer};

pub(super) const ANN: PersonId = PersonId::from_bytes([3; 16]);
const BOB: PersonId = PersonId::from_bytes([4; 16]);
pub(super) const OTHER_ROOM: RoomId = RoomId::from_bytes([6; 16]);
/// The number of entries in the sample conversation, and in an earlier export of it.
pub(super) const ALL: usize = 13;
pub(super) const EARLIER: usize = 8;
/// The time of the conversation's first entry. Entries are one second apart.
const START_US: i64 = 1_790_000_000_000_000;
/// The content of the sample attachment.
pub(super) const PRICES: &[u8] = b"apples;1.42\n";

#[derive(Default)]
struct LogBuilder {
    entries: Vec<RecordEntry>,
    seqs: BTreeMap<RoomId, u64>,
}

impl LogBuilder {
    fn add(&mut self, room: RoomId, actor: PersonId, kind: Kind, content: &Content, fill: impl FnOnce(&mut Header)) {
        let index = self.entries.len() as u64;
        let mut header = Header::new(
            SHARD,
            index,
            START_US + index as i64 * 1_000_000,
            kind,
            actor,
            RequestId::from_bytes([index as u8; 16]),
        );
        (header.room, header.level, header.rule) = (Some(room), 2, 3);
        if kind != Kind::Refused {
            let seq = self.seqs.entry(room).or_default();
            *seq += 1;
            header.seq = Some(*seq);
        }
        fill(&mut header);
        let (salt, content) = (Salt([index as u8; 32]), content.encode());
        let body = match kind {
            Kind::Refused => Body::Erased(salt.commit(&content)),
            _ => Body::Kept { salt, content: Envelope::clear(content) },
        };
        self.entries.push(RecordEntry { header, state: ContentState::Shown, changed_by: 0, body });
    }

    fn set_state(&mut self, room: RoomId, seq: u64, state: ContentState, changed_by: u64) {
        let found =
            self.entries.iter_mut().find(|entry| (entry.header.room, entry.header.seq) == (Some(room), Some(seq)));
        let entry = found.expect("the entry exists");
        (entry.state, entry.changed_by) = (state, changed_by);
        if state == ContentState::Erased {
            entry.body = Body::Erased(entry.body.commitment());
        }
    }
}

/// Returns the first `count` entries of a conversation between Ann and Bob. `price` is the text of the first message.
pub(super) fn conversation(price: &str, count: usize) -> Vec<RecordEntry> {
    let text = |text: &str| Content { text: Some(text.to_owned()), ..Content::default() };
    let named = |name: &str| Content { name: Some(name.to_owned()), ..Content::default() };
    let created =
        |header: &mut Header| (header.role, header.visibility) = (Some(Role::Owner), Some(Visibility::Private));
    let file = File {
        id: FileId::from_bytes([1; 16]),
        key: FileKey([2; 32]),
        sha256: digest::digest(&digest::SHA256, PRICES).as_ref().try_into().unwrap(),
        bytes: PRICES.len() as u64,
        media_type: "text/csv".into(),
        name: "prices.csv".into(),
    };
    let mut log = LogBuilder::default();
    log.add(ROOM, ANN, Kind::RoomCreated, &named("heron"), created);
    log.add(ROOM, ANN, Kind::Invited, &Content::default(), |header| {
        (header.person, header.role) = (Some(BOB), Some(Role::Member));
    });
    log.add(ROOM, BOB, Kind::Message, &text(price), |_| {});
    log.add(OTHER_ROOM, BOB, Kind::RoomCreated, &named("other"), created);
    log.add(ROOM, BOB, Kind::Message, &Content { files: Some(files_text(&[file])), ..text("the list") }, |_| {});
    log.add(ROOM, BOB, Kind::Edit, &text("I can offer 1.60"), |header| header.target = Some(3));
    log.add(OTHER_ROOM, BOB, Kind::Message, &text("a plan"), |_| {});
    log.add(ROOM, ANN, Kind::Message, &text("the bad one"), |_| {});
    log.add(ROOM, ANN, Kind::Redaction, &Content { reason: Some("a typo".into()), ..Content::default() }, |header| {
        header.target = Some(6)
    });
    log.add(ROOM, ANN, Kind::Message, &text("my illness"), |_| {});
    let gone = Content { gone: Some("8".into()), reason: Some("GDPR 17".into()), ..Content::default() };
    log.add(ROOM, ANN, Kind::Erased, &gone, |_| {});
    log.add(ROOM, BOB, Kind::Refused, &text("no"), |header| {
        let reason = Refusal::HeldForReview.number();
        header.refused =
            Some(RefusedCount { action: 2, reason, count: 1, first_us: header.time_us, last_us: header.time_us });
    });
    log.add(ROOM, BOB, Kind::Message, &text("goodbye"), |_| {});
    log.entries.truncate(count);
    for (seq, state, by, index) in
        [(3, ContentState::Edited, 5, 5), (6, ContentState::Redacted, 7, 8), (8, ContentState::Erased, 9, 10)]
    {
        if index < count {
            log.set_state(ROOM, seq, state, by);
        }
    }
    log.entries
}

/// Builds the audit log of `meta`: the nodes, their keys, two users, and the audit events of two exports.
pub(super) fn meta_log() -> Vec<RecordEntry> {
    let [(_, mut meta), _] = records(CLUSTER, &[]);
    for (person, name) in [(ANN, "ann"), (BOB, "bob")] {
        let action = MetaAction::EnrollPerson { person, issuer: "https://id".into(), subject: name.into() };
        meta.push(entry(ShardId::META, meta.len() as u64, action.kind(), action.content()));
    }
    assert_eq!(meta[1].header.kind, key(CLUSTER, 1).kind());
    for after in [EARLIER, ALL] {
        let (case, reason, details) = (String::new(), "weekly".to_owned(), "export of everything".to_owned());
        let action =
            MetaAction::Account(AccountAction::Audit(AuditAction::Access { case, reason, room: None, details }));
        let mut noted = entry(ShardId::META, meta.len() as u64, action.kind(), action.content());
        (noted.header.request, noted.header.time_us) = (noted_after(after), START_US + after as i64 * 1_000_000 - 1);
        meta.push(noted);
    }
    meta
}

/// Returns the request id of the audit event that records the export of the first `count` entries.
pub(super) fn noted_after(count: usize) -> RequestId {
    RequestId::from_bytes([0xa0 + count as u8; 16])
}

fn hashes(entries: &[RecordEntry]) -> Vec<Hash> {
    leaf_hashes(entries.iter().map(|entry| (entry.header, &entry.body)))
}

fn root(leaves: &[Hash]) -> Hash {
    let mut tree = Frontier::default();
    tree.extend(&mut leaves.to_vec());
    tree.root()
}

/// Writes an export in all formats. In a partial export, `selects` chooses the entries.
pub(super) fn export(
    folder: &Path,
    selection: Manifest,
    shard_log: &[RecordEntry],
    signers: &[(u8, u8)],
    selects: &dyn Fn(&RecordEntry) -> bool,
) {
    let _ = fs::remove_dir_all(folder);
    fs::create_dir_all(folder.join("proof")).unwrap();
    let (meta, is_full) = (meta_log(), selection.is_full_export());
    // The proof of `meta` covers the entries that define signers, and the selected entries.
    let proves = |entry: &RecordEntry| Ledger::is_affected_by(entry.header.kind) || selects(entry);
    for (shard, entries) in [(ShardId::META, &meta[..]), (SHARD, shard_log)] {
        let mut text = Vec::new();
        line::write_all(entries, |entry| is_full || selects(entry), &mut text).unwrap();
        fs::write(shard_file_path(folder, shard), text).unwrap();
        let leaves = hashes(entries);
        if !is_full {
            let mut ledger = Vec::new();
            line::write_all(&meta, proves, &mut ledger).unwrap();
            fs::write(folder.join("proof/meta.jsonl"), ledger).unwrap();
            let included = entries.iter().filter(|entry| if shard == SHARD { selects(entry) } else { proves(entry) });
            let subtree = |at: Subtree| {
                let (from, to) = (at.index << at.height, (at.index + 1) << at.height);
                range_hash(from..to, |at| {
                    Ok::<_, ()>(root(&leaves[(at.index << at.height) as usize..((at.index + 1) << at.height) as usize]))
                })
            };
            let fill = gaps(included.map(|entry| entry.header.index), leaves.len() as u64).into_iter().map(subtree);
            fs::write(proofs::hashes_file(folder, shard), fill.collect::<Result<Vec<_>, _>>().unwrap().concat())
                .unwrap();
        }
        let text =
            Checkpoint { origin: Origin { cluster: CLUSTER, shard }, size: leaves.len() as u64, root: root(&leaves) }
                .to_string();
        let sign = |(node, seed): &(u8, u8)| {
            let signer = if node == seed {
                signer(CLUSTER, *node)
            } else {
                hansard_evidence::Signer::new(hansard_evidence::node_name(CLUSTER, (*node).into()), &[*seed; 32])
            };
            signer.verifier().line(&signer.sign(&text))
        };
        let note = Note { signatures: signers.iter().map(sign).collect(), text };
        fs::write(proofs::checkpoint_file(folder, shard), note.to_string()).unwrap();
    }
    let ends = BTreeMap::from([(ShardId::META, meta.len() as u64), (SHARD, shard_log.len() as u64)]);
    finish(folder, selection, &ends);
}

/// Writes all files that are derived from the lines, as the exporter or a skilled forger would.
pub(super) fn finish(folder: &Path, selection: Manifest, ends: &BTreeMap<ShardId, u64>) {
    let mut manifest = selection.counted(folder, ends).unwrap();
    let prices = folder.join("files").join(ROOM.to_string()).join("000000004-1.csv");
    if !prices.exists() && fs::read_to_string(shard_file_path(folder, SHARD)).unwrap().contains("\"files\":") {
        fs::create_dir_all(prices.parent().unwrap()).unwrap();
        fs::write(&prices, PRICES).unwrap();
    }
    let mut directory = Directory::default();
    for entry in meta_log() {
        let content = entry.content().unwrap_or_default();
        if let Ok(action) = MetaAction::of_entry(entry.header.kind, &content) {
            directory.take(action, entry.header.time_us);
        }
    }
    let mut named = hansard_export::people::named_in(folder, ends.keys().copied()).unwrap();
    named.extend(manifest.members.values().flatten().map(|period| period.person.clone()));
    let people = directory.people(Some(&named));
    people.write(folder).unwrap();
    manifest.people = people.newest();
    let present =
        BTreeMap::from([(SHARD, attached::Present::from([(4, FileStates::default().with(1, FileState::Clean))]))]);
    let formats = [Format::Eml, Format::Html, Format::Rsmf];
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    runtime.block_on(formats::write(folder, &manifest, &formats, &people, &present)).unwrap();
    manifest.finish(folder, &BTreeSet::from_iter(ends.keys().copied())).unwrap();
}
