//! Verifies one file of an export. Each line must match its hash and its position, and all lines together must match
//! the signed root.

use std::collections::HashMap;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hansard_domain::record::leaf_hashes;
use hansard_domain::restored::Statement;
use hansard_domain::tree::Hash;
use hansard_domain::{Body, Kind, RoomId, ShardId};
use hansard_evidence::{Checkpoint, SparseTree};

use super::entry::{self, ParsedEntry, position_of};
use super::restored;

const HASH_BATCH: usize = 1_000;

/// A file to verify, and the data that it must match.
pub(super) struct Expectations<'a> {
    pub(super) path: PathBuf,
    pub(super) shard: ShardId,
    /// Whether the file has all entries of its rooms, so that seqs must have no holes.
    pub(super) whole_rooms: bool,
    /// The signed checkpoint of the audit log at the time of the export.
    pub(super) checkpoint: Option<Checkpoint>,
    /// The subtree hashes that replace omitted entries.
    pub(super) gap_hashes: Vec<Hash>,
    /// Earlier checkpoints from trusted sources, the longest first.
    pub(super) known: Vec<Checkpoint>,
    /// Called for each entry that passes the checks.
    pub(super) visit: &'a mut dyn FnMut(&ParsedEntry) -> Result<(), String>,
}

#[derive(Default)]
pub(super) struct FileFindings {
    pub(super) entries: u64,
    pub(super) rooms: usize,
    /// The time of the last entry, in microseconds UTC.
    pub(super) last_us: Option<i64>,
    pub(super) findings: Vec<String>,
    /// The trusted checkpoints that were reached, each with whether the root matched.
    pub(super) reached: Vec<(Checkpoint, bool)>,
    pub(super) restored: Vec<Statement>,
    /// The sizes in `restored` at which the entries could not confirm the stated root.
    pub(super) unconfirmed_sizes: Vec<u64>,
    /// Descriptions of the changes that forced failovers may have lost.
    pub(super) losses: std::collections::BTreeSet<String>,
}

struct Pass<'a, 'b> {
    expected: &'b mut Expectations<'a>,
    tree: SparseTree<std::vec::IntoIter<Hash>>,
    rooms: HashMap<RoomId, u64>,
    last_us: i64,
    next: u64,
    checked: FileFindings,
}

pub(super) fn check(mut expected: Expectations<'_>) -> Result<FileFindings> {
    let path = expected.path.clone();
    let mut file = BufReader::with_capacity(
        1 << 20,
        File::open(&path).with_context(|| format!("cannot open {}", path.display()))?,
    );
    let gap_hashes = std::mem::take(&mut expected.gap_hashes).into_iter();
    let mut pass = Pass {
        expected: &mut expected,
        tree: SparseTree::new(gap_hashes),
        rooms: HashMap::new(),
        last_us: i64::MIN,
        next: 0,
        checked: FileFindings::default(),
    };
    let (mut lines, mut text, mut first) = (Vec::new(), Vec::new(), 1);
    loop {
        text.clear();
        let ended = file.read_until(b'\n', &mut text).with_context(|| format!("cannot read {}", path.display()))? == 0;
        if !ended {
            lines.push(entry::read(&text));
        }
        if lines.len() == HASH_BATCH || ended && !lines.is_empty() {
            let count = lines.len() as u64;
            if !pass.check_batch(first, std::mem::take(&mut lines)) {
                return Ok(pass.checked);
            }
            first += count;
        }
        if ended {
            return Ok(pass.finish());
        }
    }
}

impl Pass<'_, '_> {
    fn add_finding(&mut self, position: &str, what: &str) {
        self.checked.findings.push(format!("{}, {position}: {what}", file_name(&self.expected.path)));
    }

    /// Checks a batch of lines, numbered from `first`. Returns false after a finding, since there is no point in
    /// continuing.
    fn check_batch(&mut self, first: u64, lines: Vec<Result<ParsedEntry, String>>) -> bool {
        let mut all = Vec::with_capacity(lines.len());
        for (line, number) in lines.into_iter().zip(first..) {
            match line {
                Ok(parsed) => all.push(parsed),
                Err(what) => {
                    self.add_finding(&format!("line {number}"), &format!("{what}. Request the export again"));
                    return false;
                }
            }
        }
        let leaves = leaf_hashes(all.iter().map(|parsed| (parsed.header, &parsed.body)));
        for ((parsed, leaf), number) in all.iter().zip(&leaves).zip(first..) {
            let finding = self.check_entry(parsed, leaf);
            let finding = finding.or_else(|| (self.expected.visit)(parsed).err());
            if let Some(what) = finding {
                self.add_finding(&format!("line {number} ({})", position_of(&parsed.header)), &what);
                return false;
            }
            self.add_leaf(parsed.header.index, *leaf);
        }
        true
    }

    /// Checks an entry's hash and position, and returns the finding, if any.
    fn check_entry(&mut self, parsed: &ParsedEntry, leaf: &Hash) -> Option<String> {
        let header = &parsed.header;
        if header.shard != self.expected.shard {
            return Some(format!("the entry belongs to shard {}: it was inserted here", header.shard));
        }
        if header.index < self.next {
            return Some(format!("expected entry {} or later: entries were reordered or duplicated", self.next));
        }
        if *leaf != parsed.leaf {
            return Some("the entry does not match its hash: it was changed afterwards".to_owned());
        }
        if header.time_us <= self.last_us {
            return Some("the entry is older than the previous entry".to_owned());
        }
        if let Some((room, seq)) = header.room.zip(header.seq).filter(|_| self.expected.whole_rooms) {
            let next = self.rooms.entry(room).or_insert(1);
            if !header.follows(*next - 1) {
                return Some(format!("expected seq {next} of the room: {} entries are missing", seq.abs_diff(*next)));
            }
            *next = seq + 1;
        }
        self.checked.losses.extend(restored::loss(header, &parsed.body));
        if header.kind == Kind::Restored {
            let content =
                if let Body::Kept { content, .. } = &parsed.body { content.open() } else { Default::default() };
            let statement = restored::statement(header, &content);
            // The root can be compared only if the tree has exactly that size, which it may not in a partial export.
            let fits = |stated: &Statement| {
                stated.size <= header.index && (self.tree.size() != stated.size || self.tree.root() == stated.root)
            };
            let Some(statement) = statement.filter(fits) else {
                let what = "the restore entry does not match the entries before it: the restored history was altered";
                return Some(what.to_owned());
            };
            self.checked.unconfirmed_sizes.extend(Some(statement.size).filter(|size| *size != self.tree.size()));
            self.checked.restored.push(statement);
        }
        (self.next, self.last_us) = (header.index + 1, header.time_us);
        (self.checked.entries, self.checked.last_us) = (self.checked.entries + 1, Some(header.time_us));
        None
    }

    fn add_leaf(&mut self, index: u64, leaf: Hash) {
        // Missing gap hashes are detected later, as a root mismatch.
        self.tree.push(index, &mut vec![leaf]);
        self.compare_with_trusted();
    }

    /// Compares the tree with the trusted checkpoints whose size it has reached.
    fn compare_with_trusted(&mut self) {
        let size = self.tree.size();
        while let Some(known) = self.expected.known.pop_if(|known| known.size <= size) {
            if known.size == size {
                self.checked.reached.push((known, known.root == self.tree.root()));
            }
        }
    }

    fn finish(mut self) -> FileFindings {
        self.checked.rooms = self.rooms.len();
        let Some(checkpoint) = self.expected.checkpoint else { return self.checked };
        let size = checkpoint.size;
        if self.next > size {
            self.add_finding(
                &format!("entry {}", self.next - 1),
                "the entry is beyond the signed checkpoint: it was added afterwards",
            );
            return self.checked;
        }
        let tree = std::mem::replace(&mut self.tree, SparseTree::new(Vec::new().into_iter()));
        if tree.finish(size) != Some(checkpoint.root) {
            let what = "these entries do not match the signed checkpoint: entries were removed from the end, or changed \
                 together with their hashes. Request the export again, and compare the two";
            self.add_finding(&format!("entries up to {size}"), what);
        }
        self.checked
    }
}

pub(super) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
