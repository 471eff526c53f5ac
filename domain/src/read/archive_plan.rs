//! Selects the rows that are old enough to be archived, and groups them into pages (ADR 67).
//!
//! Blocks that room lists, permissions and pending work read stay local, and divide the pages around them.

use bytes::Bytes;

use crate::audit_log::event::EventRow;
use crate::audit_log::event_block::decode_events;
use crate::audit_log::record_block::{Recorded, decode_record};
use crate::audit_log::subtree::{self, STORED_EVERY};
use crate::base::ids::RoomId;
use crate::base::kind::Kind;
use crate::limits::LEAVES_PER_ROW;
use crate::lookup::{entry_index, events, leaf, pages, record};
use crate::model::draft::CurrentDraft;
use crate::model::row::Row;
use crate::model::schedule::Schedule;
use crate::store::keys;
use crate::store::merged::{MergeError, Merged};
use crate::store::page_rows::{MAX_ARCHIVED_ROWS, PageRows};
use crate::store::pages::{PageId, PageKind};
use crate::store::rows::{Rows, Table, expect_intact};

/// A page is closed at this size of its blocks. Smaller pages would leave more `Page` rows on the nodes, and with larger
/// ones a read would fetch more that it does not need.
const FULL_BYTES: usize = 128 * 1_024;
/// A room page is also closed at this number of blocks, which leaves room for the other rows of its messages.
const FULL_BLOCKS: usize = 1_000;
/// A step ends after it has read this many bytes, which takes some milliseconds. Each archived block is read twice.
const STEP_BYTES: usize = 2 << 20;
/// Each seek counts as this many bytes of a step.
const SEEK_BYTES: usize = 1_024;

/// One step of a pass over a shard.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Plan {
    pub pages: Vec<PageRows>,
    /// Where the next step begins, or `None` at the end of the pass.
    pub next: Option<PageId>,
}

/// Returns the next pages whose entries are all older than `cutoff_us`. A pass begins with `from` set to `None`. There
/// are no pages while the entry index is incomplete, because its absence makes readers scan all entries.
pub fn plan<R: Rows>(rows: &R, cutoff_us: i64, from: Option<PageId>) -> Result<Plan, R::Error> {
    if !entry_index::is_entry_index_complete(rows)? {
        return Ok(Plan::default());
    }
    let mut planner = Planner { rows, end: first_recent(rows, cutoff_us)?, pages: Vec::new(), read_bytes: 0 };
    let mut next = match from {
        None => Some(planner.after_room(&[])?),
        from => from,
    };
    while let Some(at) = next.filter(|_| planner.read_bytes < STEP_BYTES) {
        next = match (planner.add_pages(at.kind, at.last)?, at.kind) {
            (Some(last), kind) => Some(PageId { kind, last }),
            (None, PageKind::Room(room)) => Some(planner.after_room(&keys::after(room.as_bytes()))?),
            (None, PageKind::Record) => Some(PageId { kind: PageKind::Leaves, last: 0 }),
            (None, PageKind::Leaves) => None,
        };
    }
    Ok(Plan { pages: planner.pages, next })
}

/// Returns the index of the first entry that is too recent, or whose leaf hash is not yet stored in a full row.
fn first_recent<R: Rows>(rows: &R, cutoff_us: i64) -> Result<u64, R::Error> {
    let (size, merged) = (record::record_size(rows)?, Merged::without_source(rows));
    let (mut low, mut high) = (0, size - size % LEAVES_PER_ROW);
    while low < high {
        let middle = low + (high - low) / 2;
        let time_us = leaf::recorded(&merged, middle).and_then(|recorded| match recorded {
            Some(Recorded::InRoom { room, seq }) => Ok(events::event(&merged, room, seq)?.map(|row| row.time_us)),
            Some(Recorded::Inline { header, .. }) => Ok(Some(header.time_us)),
            None => Ok(None),
        });
        let is_old = match time_us {
            Ok(time_us) => time_us.is_some_and(|time_us| time_us < cutoff_us),
            Err(MergeError::NeedsPage(_)) => true,
            Err(MergeError::Store(error)) => return Err(error),
        };
        if is_old { low = middle + 1 } else { high = middle }
    }
    Ok(low)
}

struct Planner<'a, R> {
    rows: &'a R,
    /// The index of the first entry that must stay local.
    end: u64,
    pages: Vec<PageRows>,
    read_bytes: usize,
}

/// What a pass does with a row of `Event`, `Record` or `Leaves`.
enum Block {
    /// It is archived. The row begins at this seq, index or number.
    Archivable(u64),
    Local,
    /// It is too recent, and so are all later rows.
    Recent,
}

impl<R: Rows> Planner<'_, R> {
    /// Returns the start of the first room from the key `from` onwards, or otherwise the start of the audit log.
    fn after_room(&self, from: &[u8]) -> Result<PageId, R::Error> {
        let mut kind = PageKind::Record;
        self.rows.scan(Table::Room, from, &keys::end_of(&[]), false, &mut |key, _| {
            kind = PageKind::Room(RoomId::from_bytes(*key.first_chunk().expect("the key is a room")));
            false
        })?;
        Ok(PageId { kind, last: 0 })
    }

    /// Adds the pages for about one page of rows from the number `from`. Returns where to continue, if anywhere.
    fn add_pages(&mut self, kind: PageKind, from: u64) -> Result<Option<u64>, R::Error> {
        let (table, mut blocks, mut bytes) = (kind.tables()[0], Vec::new(), 0);
        let (low, high) = kind.range(table, from, u64::MAX);
        let (mut is_full, end) = (false, self.end);
        let full_blocks = if table == Table::Event { FULL_BLOCKS } else { MAX_ARCHIVED_ROWS };
        self.rows.scan_local(table, &low, &high, false, &mut |key, value| {
            let (last, value) = (keys::last_seq(key), Bytes::copy_from_slice(value));
            let is_recent = |(_, row): &(u64, EventRow)| row.index >= end;
            if table == Table::Event && expect_intact(decode_events(last, &value), table).iter().any(is_recent) {
                return false;
            }
            bytes += value.len();
            blocks.push((last, value));
            is_full = bytes >= FULL_BYTES || blocks.len() >= full_blocks;
            !is_full
        })?;
        self.read_bytes += bytes + SEEK_BYTES;
        let head = match kind {
            PageKind::Room(room) if !blocks.is_empty() => super::room(self.rows, room)?.map_or(0, |room| room.head),
            _ => 0,
        };
        let mut run: Vec<(u64, u64)> = Vec::new();
        for (last, value) in &blocks {
            match self.classify(kind, head, *last, value)? {
                Block::Archivable(first) => {
                    // A hole is an archived page, or seqs that a restore has skipped.
                    if run.last().is_some_and(|(_, before)| before + 1 != first) {
                        self.add_run(kind, &std::mem::take(&mut run))?;
                    }
                    run.push((first, *last));
                }
                Block::Local => self.add_run(kind, &std::mem::take(&mut run))?,
                Block::Recent => {
                    is_full = false;
                    break;
                }
            }
        }
        // The rows after a local block are read again, so that they can begin a full page.
        if is_full && let Some((first, _)) = run.first().filter(|(_, last)| *last > blocks[0].0) {
            return Ok(Some(*first));
        }
        self.add_run(kind, &run)?;
        Ok(blocks.last().filter(|_| is_full).map(|(last, _)| last + 1))
    }

    /// Adds a page for consecutive blocks, or several pages if their rows are too many. A single block whose rows do
    /// not fit into a page stays local.
    fn add_run(&mut self, kind: PageKind, run: &[(u64, u64)]) -> Result<(), R::Error> {
        let (Some(&(first, _)), Some(&(_, last))) = (run.first(), run.last()) else { return Ok(()) };
        self.read_bytes += SEEK_BYTES * kind.tables().len();
        if pages::next(self.rows, kind, first)?.is_some_and(|page| page.first <= last) {
            return Ok(());
        }
        match PageRows::collect(self.rows, PageId { kind, last }, first)? {
            Some(page) => {
                self.read_bytes += page.bytes().len();
                self.pages.push(page);
            }
            None if run.len() > 1 => {
                let (lower, upper) = run.split_at(run.len() / 2);
                self.add_run(kind, lower)?;
                self.add_run(kind, upper)?;
            }
            None => {}
        }
        Ok(())
    }

    fn classify(&self, kind: PageKind, head: u64, last: u64, value: &Bytes) -> Result<Block, R::Error> {
        let (first, is_archivable) = match kind {
            // Room lists read a room's newest entry.
            PageKind::Room(_) if last >= head => return Ok(Block::Recent),
            PageKind::Room(room) => {
                let entries = expect_intact(decode_events(last, value), Table::Event);
                let mut is_archivable = room != RoomId::of_profile(entries[0].1.actor);
                for (seq, row) in &entries {
                    is_archivable = is_archivable && self.is_archivable(room, *seq, row)?;
                }
                (entries[0].0, is_archivable)
            }
            PageKind::Record if last >= self.end => return Ok(Block::Recent),
            PageKind::Record => {
                let entries = expect_intact(decode_record(value), Table::Record);
                let is_routine = |entry: &Recorded| match entry {
                    Recorded::InRoom { .. } => true,
                    Recorded::Inline { header, .. } => {
                        matches!(header.kind, Kind::Claimed | Kind::SlotClaimed | Kind::Refused)
                    }
                };
                (last + 1 - entries.len() as u64, entries.iter().all(is_routine))
            }
            PageKind::Leaves if last >= self.end / LEAVES_PER_ROW => return Ok(Block::Recent),
            // Roots are computed from the leaves where feature level 1 has stored no subtree.
            PageKind::Leaves => (last, self.rows.get(Table::Subtree, &subtree::key(STORED_EVERY, last))?.is_some()),
        };
        Ok(if is_archivable { Block::Archivable(first) } else { Block::Local })
    }

    /// A kind that is not listed here stays local.
    fn is_archivable(&self, room: RoomId, seq: u64, row: &EventRow) -> Result<bool, R::Error> {
        let of_author = |table| self.rows.get(table, &keys::person_room(row.actor, room));
        Ok(match row.kind {
            Kind::Draft => {
                let drafts = Vec::<CurrentDraft>::stored(Table::Drafts, of_author(Table::Drafts)?);
                drafts.unwrap_or_default().iter().all(|draft| draft.seq != seq)
            }
            Kind::Scheduled => {
                let scheduled = Vec::<Schedule>::stored(Table::Scheduled, of_author(Table::Scheduled)?);
                scheduled.unwrap_or_default().iter().all(|schedule| schedule.seq != seq)
            }
            Kind::Message
            | Kind::Reply
            | Kind::Edit
            | Kind::Redaction
            | Kind::Reaction
            | Kind::ReactionEnded
            | Kind::Pinned
            | Kind::Unpinned
            | Kind::Erased
            | Kind::Expired
            | Kind::AcknowledgementAsked
            | Kind::Acknowledged
            | Kind::AcknowledgementReminded
            | Kind::ScheduleCancelled
            | Kind::ScheduleFailed
            | Kind::CallJoined
            | Kind::FileJudged
            | Kind::FileReleased
            | Kind::HookSent
            | Kind::LinksSent
            | Kind::LinkPreview
            | Kind::LinkPreviewRemoved => true,
            _ => false,
        })
    }
}
