//! Reads a snapshot chunk by chunk from a point-in-time view, starting at the first chunk or after any chunk that was
//! read before.

use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use hansard_domain::Table;
use hansard_domain::bug::{self, Bug};

use super::format::{ChunkBuilder, MAX_ROW};
use super::partial::SnapshotProgress;
use crate::error::SnapshotError;
use crate::locked;
use crate::mark::AppliedMark;
use crate::state::RowsView;

/// A shard's rows at the time of the snapshot. Until this is dropped, its view prevents reclaiming the space of rows
/// deleted since. It also remembers where each chunk starts, at about 100 bytes per chunk.
pub struct SnapshotSource {
    view: RowsView,
    mark: AppliedMark,
    /// The target size of a chunk.
    chunk_bytes: usize,
    /// For each chunk read so far, the start of the following chunk.
    chunk_starts: Mutex<Vec<ChunkStart>>,
}

#[derive(Clone)]
struct ChunkStart {
    /// The table-prefixed key at which the chunk starts, or `None` after the last chunk.
    key: Option<Vec<u8>>,
    /// The number of rows in all earlier chunks.
    rows: u64,
    /// The progress after all earlier chunks.
    progress: SnapshotProgress,
}

impl SnapshotSource {
    pub(crate) fn new(view: RowsView, chunk_bytes: usize) -> Result<Arc<Self>, SnapshotError> {
        let mut mark = view.applied().cloned().ok_or(SnapshotError::Empty)?;
        mark.index += u64::from(bug::is(Bug::SnapshotMissesLastEntry));
        Ok(Arc::new(Self { view, mark, chunk_bytes, chunk_starts: Mutex::default() }))
    }

    /// Returns the snapshot's log position.
    pub fn mark(&self) -> &AppliedMark {
        &self.mark
    }

    pub fn reader(self: &Arc<Self>) -> SnapshotReader {
        let first = ChunkStart { key: Some(Vec::new()), rows: 0, progress: SnapshotProgress::default() };
        SnapshotReader { source: Arc::clone(self), at: first }
    }

    /// Returns a reader that resumes after a receiver's `progress`, or starts at the first chunk if that does not match
    /// this snapshot.
    pub fn reader_after(self: &Arc<Self>, progress: SnapshotProgress) -> SnapshotReader {
        let known = (progress.chunks as usize).checked_sub(1).and_then(|at| self.chunk_starts().get(at).cloned());
        match known.filter(|start| start.progress == progress) {
            Some(at) => SnapshotReader { source: Arc::clone(self), at },
            None => self.reader(),
        }
    }

    fn chunk_starts(&self) -> MutexGuard<'_, Vec<ChunkStart>> {
        locked(&self.chunk_starts)
    }

    fn remember(&self, start: &ChunkStart) {
        let mut chunk_starts = self.chunk_starts();
        if chunk_starts.len() + 1 == start.progress.chunks as usize {
            chunk_starts.push(start.clone());
        }
    }
}

/// Reads a snapshot's chunks in order.
pub struct SnapshotReader {
    source: Arc<SnapshotSource>,
    at: ChunkStart,
}

impl SnapshotReader {
    pub fn source(&self) -> &Arc<SnapshotSource> {
        &self.source
    }

    /// Returns the snapshot's log position.
    pub fn mark(&self) -> &AppliedMark {
        &self.source.mark
    }

    /// Returns the count and checksum of the chunks before the next one, which a receiver's progress must match.
    pub fn progress(&self) -> SnapshotProgress {
        self.at.progress
    }

    /// Returns the next chunk of at most [`CHUNK_BYTES`](super::CHUNK_BYTES), or `None` after the last.
    ///
    /// # Errors
    /// Fails if the engine fails, or if a row is too large for a chunk.
    pub fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        let Some(start) = &self.at.key else {
            return Ok(None);
        };
        let number = self.at.progress.chunks;
        let mut builder =
            ChunkBuilder::new(number, (number == 0).then_some(&self.source.mark), self.source.chunk_bytes);
        let (mut next, mut too_long) = (None, None);
        self.source.view.scan_from(start, &mut |row, value| {
            if bug::is(Bug::DedupNotInSnapshot) && row[0] == Table::Dedup as u8 {
                return true;
            }
            if row.len() + value.len() > MAX_ROW {
                too_long = Some(row.len() + value.len());
                return false;
            }
            if builder.add(row, value) {
                return true;
            }
            next = Some(row.to_vec());
            false
        })?;
        if let Some(len) = too_long {
            return Err(SnapshotError::RowTooLong(len));
        }
        let rows = self.at.rows + u64::from(builder.rows());
        let chunk = builder.finish(next.is_none().then_some(rows));
        self.at = ChunkStart { key: next, rows, progress: self.at.progress.with_chunk(&chunk) };
        self.source.remember(&self.at);
        Ok(Some(chunk))
    }
}
