//! Verifies the data directory of a stopped node by recomputing all hashes, in the order in which entries are stored.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::panic::{self, AssertUnwindSafe};

use anyhow::Result;
use hansard_domain::read::{self, EntryLocation, Leaf, StoredBlock, each_block};
use hansard_domain::record::leaf_hashes;
use hansard_domain::restored::Statement;
use hansard_domain::tree::{Frontier, Hash};
use hansard_domain::{Body, ClusterId, Kind, RoomId, Rows, ShardId};
use hansard_evidence::{Checkpoint, Origin};

use super::entry::position_of;
use super::report::Report;
use super::restored;
use super::trusted::{TrustedState, check_cluster_ids};

/// The number of leaf hashes held in memory at a time (1 GiB). A longer audit log is read in several passes.
const WINDOW: u64 = 32 << 20;
const HASH_BATCH: usize = 512;
/// The advice appended to findings about modified node data.
const ADVICE: &str =
    "keep this directory as evidence, and restart the node with --rejoin to copy the data from the other nodes";
const ONLY_KEYS: &str = "the keys in --known, because a data directory has no signatures (pass a witness folder, a full \
     export or a watcher's state file)";

/// Verifies the stored rows of each shard of `cluster`.
pub fn check<R: Rows>(cluster: ClusterId, shards: &BTreeMap<ShardId, R>, known: &TrustedState) -> Result<Report> {
    let mut report = Report { shards: shards.len(), ..Report::default() };
    let mut clusters = vec![cluster];
    for (shard, rows) in shards {
        let mut verifier = ShardVerifier {
            origin: Origin { cluster, shard: *shard },
            shard: *shard,
            rows,
            trusted: known,
            restored: Vec::new(),
            report: &mut report,
            random: RandomState::new(),
        };
        // The storage code panics on undecodable data, which would stop a node. Here the panic is reported as a
        // finding.
        let hook = panic::take_hook();
        panic::set_hook(Box::new(|_| {}));
        let checked = panic::catch_unwind(AssertUnwindSafe(|| verifier.check()));
        panic::set_hook(hook);
        match checked {
            Ok(checked) => checked?,
            Err(message) => {
                let message = message.downcast_ref::<String>().cloned().unwrap_or_default();
                verifier.report.findings.push(format!("shard {shard}: {message}"));
            }
        }
        clusters.extend(verifier.restored.iter().map(|statement| statement.cluster));
    }
    check_cluster_ids(&mut report, known, &clusters, &shards.keys().copied().collect());
    if known.history.has_keys() && known.history.checkpoints().next().is_none() {
        report.add_unchecked(ONLY_KEYS);
    }
    Ok(report)
}

struct ShardVerifier<'a, R> {
    origin: Origin,
    shard: ShardId,
    rows: &'a R,
    trusted: &'a TrustedState,
    restored: Vec<Statement>,
    report: &'a mut Report,
    random: RandomState,
}

/// Collects the leaf hashes of a range of the audit log, which are read out of order.
struct Window {
    from: u64,
    leaves: Vec<Option<Hash>>,
    pending: Vec<Leaf>,
    /// Checksums of the entries' locations, as stored with the rooms and in the audit log's index. They must be equal.
    in_rooms: u64,
    in_record: u64,
    rooms: BTreeMap<RoomId, u64>,
}

impl<R: Rows> ShardVerifier<'_, R> {
    fn add_finding(&mut self, place: &str, what: &str) {
        self.report.findings.push(format!("shard {}, {place}: {what}", self.shard));
    }

    fn check(&mut self) -> Result<()> {
        let size = read::record_size(self.rows)?;
        let (mut tree, mut rooms, mut pending) = (Frontier::default(), 0, None);
        while tree.size() < size {
            let (from, to) = (tree.size(), size.min(tree.size() + WINDOW));
            let window = self.read(from, to)?;
            rooms = window.rooms.len();
            let found = window.leaves.iter().flatten().count() as u64;
            if found != to - from {
                let first = from + window.leaves.iter().position(Option::is_none).unwrap_or_default() as u64;
                self.add_finding(
                    &format!("entry {first}"),
                    &format!("{} entries are missing, starting here; {ADVICE}", to - from - found),
                );
                return Ok(());
            }
            if window.in_rooms != window.in_record {
                self.add_finding("the entry index", &format!("it does not match the entries' locations; {ADVICE}"));
            }
            let mut leaves: Vec<Hash> = window.leaves.into_iter().flatten().collect();
            self.compare(from, &leaves)?;
            // Reading the first window has found all restores.
            let pending = match &mut pending {
                Some(pending) => pending,
                None => pending.insert(self.expected_prefixes()?),
            };
            while let Some(known) = pending.pop_if(|known| known.size <= to) {
                let later = leaves.split_off((known.size - tree.size()) as usize);
                tree.extend(&mut leaves);
                leaves = later;
                if known.root != tree.root() {
                    let what = "these entries differ from those signed earlier: the history was rewritten";
                    self.add_finding(&format!("entries 0 to {}", known.size - 1), &format!("{what}; {ADVICE}"));
                    pending.clear();
                }
            }
            tree.extend(&mut leaves);
        }
        self.report.entries += size;
        self.report.rooms += rooms;
        let root = tree.root();
        if root != read::record_root(self.rows)? {
            self.add_finding("the audit log", &format!("the computed root hash differs from the stored one; {ADVICE}"));
        }
        let text = format!("shard {}: {size} entries, root {}", self.shard, data_encoding::BASE64.encode(&root));
        self.report.details.push(text);
        if let Some(known) = pending.map_or_else(|| self.expected_prefixes(), Ok)?.first() {
            let what = format!(
                "{} entries were signed earlier, but only {size} are present. Start the node to replay its Raft log; \
                 if they are still missing, the audit log was truncated",
                known.size
            );
            self.add_finding("the end", &what);
        }
        Ok(())
    }

    /// Returns the trusted checkpoints that the audit log must begin with, the longest first. Reports the entries that
    /// restores and failovers have lost.
    fn expected_prefixes(&mut self) -> Result<Vec<Checkpoint>> {
        let mut prefixes = Vec::new();
        for known in self.trusted.of_shard(self.shard) {
            match restored::ending_statement(&self.restored, &known, self.trusted) {
                Some(ending) if ending.size < known.size => {
                    let copy = restored::copy_of_kept(&self.restored, ending, self.shard, self.trusted);
                    restored::report_lost(self.report, ending, &known, copy.is_some());
                    if let Some(copy) = copy {
                        prefixes.push(Checkpoint { size: ending.size, root: copy.root_at(ending.size)?, ..known });
                    }
                }
                // Checkpoints of another cluster are reported once, for all shards together.
                None if known.origin != self.origin => {}
                _ => prefixes.push(known),
            }
        }
        prefixes.retain(|known| known.size > 0);
        prefixes.sort_by_key(|known| Reverse(known.size));
        Ok(prefixes)
    }

    /// Reads all stored entries, and computes the leaf hashes of entries `from..to`.
    fn read(&mut self, from: u64, to: u64) -> Result<Window, R::Error> {
        let mut window = Window {
            from,
            leaves: vec![None; (to - from) as usize],
            pending: Vec::with_capacity(2 * HASH_BATCH),
            in_rooms: 0,
            in_record: 0,
            rooms: BTreeMap::new(),
        };
        let (rows, shard, first) = (self.rows, self.shard, from == 0);
        each_block(rows, shard, &mut |block| {
            match block {
                StoredBlock::Room { room, last, entries: Ok(entries) } => {
                    self.add_room_block(&mut window, room, last, entries, first)
                }
                StoredBlock::Record { last, locations: Ok(places) } => self.add_locations(&mut window, last, places),
                StoredBlock::Room { room, last, entries: Err(error) } => {
                    self.add_finding(
                        &format!("room {room}, the entries up to seq {last}"),
                        &format!("{error}; {ADVICE}"),
                    );
                }
                StoredBlock::Record { last, locations: Err(error) } => {
                    self.add_finding(&format!("the entries up to {last}"), &format!("{error}; {ADVICE}"));
                }
            }
            true
        })?;
        self.hash(&mut window);
        Ok(window)
    }

    fn add_room_block(&mut self, window: &mut Window, room: RoomId, last: u64, entries: Vec<Leaf>, first_pass: bool) {
        let first = last + 1 - entries.len() as u64;
        let next = window.rooms.insert(room, last + 1).unwrap_or(1);
        if first_pass && !entries.first().is_some_and(|leaf| leaf.header.follows(next - 1)) {
            let what = format!("expected seq {next}, but found {first}: entries are missing; {ADVICE}");
            self.add_finding(&format!("room {room}"), &what);
        }
        for leaf in entries {
            let sum = self.random.hash_one((leaf.header.index, room, leaf.header.seq));
            window.in_rooms = window.in_rooms.wrapping_add(sum);
            self.enqueue(window, leaf);
        }
    }

    fn add_locations(&mut self, window: &mut Window, last: u64, places: Vec<EntryLocation>) {
        let first = last + 1 - places.len() as u64;
        for (place, index) in places.into_iter().zip(first..) {
            match place {
                EntryLocation::InRoom(room, seq) => {
                    let sum = self.random.hash_one((index, room, Some(seq)));
                    window.in_record = window.in_record.wrapping_add(sum);
                }
                EntryLocation::Inline(leaf) if leaf.header.index == index => self.enqueue(window, leaf),
                EntryLocation::Inline(leaf) => {
                    self.add_finding(
                        &format!("entry {index}"),
                        &format!("found entry {} in its place; {ADVICE}", leaf.header.index),
                    );
                }
            }
        }
    }

    fn enqueue(&mut self, window: &mut Window, leaf: Leaf) {
        if leaf.header.kind == Kind::Restored && window.from == 0 {
            self.add_restore_entry(&leaf);
        }
        if (window.from..window.from + window.leaves.len() as u64).contains(&leaf.header.index) {
            self.report.imports.add(&leaf.header, &leaf.body);
            window.pending.push(leaf);
        }
        if window.pending.len() >= HASH_BATCH {
            self.hash(window);
        }
    }

    fn add_restore_entry(&mut self, leaf: &Leaf) {
        let content = if let Body::Kept { content, .. } = &leaf.body { content.open() } else { Default::default() };
        match restored::statement(&leaf.header, &content) {
            Some(statement) => {
                self.report.details.push(restored::describe(self.shard, &statement));
                self.report.add_restore(&statement);
                self.report.losses.extend(restored::loss(&leaf.header, &leaf.body));
                self.restored.push(statement);
            }
            None => self.add_finding(
                &position_of(&leaf.header),
                &format!("the restore entry does not identify the log that it continues; {ADVICE}"),
            ),
        }
    }

    fn hash(&mut self, window: &mut Window) {
        let hashes = leaf_hashes(window.pending.iter().map(|leaf| (leaf.header, &leaf.body)));
        for (leaf, hash) in std::mem::take(&mut window.pending).iter().zip(hashes) {
            let at = (leaf.header.index - window.from) as usize;
            if window.leaves[at].replace(hash).is_some() {
                self.add_finding(&position_of(&leaf.header), &format!("another entry has the same index; {ADVICE}"));
            }
        }
    }

    /// Reports the entries whose computed hashes differ from the leaf hashes that the node stored.
    fn compare(&mut self, from: u64, leaves: &[Hash]) -> Result<(), R::Error> {
        let mut mismatches = HashSet::new();
        for (row, number) in leaves.as_chunks::<256>().0.iter().zip(from / 256..) {
            let stored = self.rows.get(hansard_domain::Table::Leaves, &number.to_be_bytes())?.unwrap_or_default();
            let (stored, _) = stored.as_chunks::<32>();
            mismatches
                .extend((0..256).filter(|at| stored.get(*at) != Some(&row[*at])).map(|at| number * 256 + at as u64));
        }
        let mut mismatches: Vec<u64> = mismatches.into_iter().collect();
        mismatches.sort_unstable();
        for index in mismatches {
            let leaf = read::leaf(self.rows, self.shard, index)?;
            let place = leaf.map_or_else(|| format!("entry {index}"), |leaf| position_of(&leaf.header));
            self.add_finding(
                &place,
                &format!("the stored entry does not match its hash: it was changed afterwards; {ADVICE}"),
            );
        }
        Ok(())
    }
}
