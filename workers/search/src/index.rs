//! The index of a worker's shards. It has one writer, so that its memory is bounded, and each commit stores how far
//! each audit log is indexed.

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hansard_domain::read::RecordEntry;
use hansard_domain::{RoomId, ShardId};
use tantivy::collector::TopDocs;
use tantivy::indexer::{IndexWriterOptions, LogMergePolicy};
use tantivy::query::{BooleanQuery, Occur, Query, TermQuery, TermSetQuery};
use tantivy::schema::{Field, IndexRecordOption, Value};
use tantivy::{IndexReader, IndexWriter, ReloadPolicy, TantivyDocument, TantivyError, Term};

use crate::columns::ColumnCache;
use crate::documents::{Fields, Original, TextVersion, erased_seqs};
use crate::error::SearchError;
use crate::folder::{self, NextIndexes};
use crate::low_priority::with_low_priority;
use crate::query::with_file;

/// The writer's memory budget. Merges use additional memory.
const WRITER_MEMORY_BYTES: usize = 32 << 20;

/// The amount of uncommitted text that forces a commit. The writer's own queue limits only the number of documents.
const MAX_UNCOMMITTED_BYTES: usize = 32 << 20;

/// What a text adds to the uncommitted bytes besides its own size, for its entry in `State::originals`. This bounds
/// that map when an import delivers many short texts.
const TEXT_OVERHEAD_BYTES: usize = 128;

/// How long a new text waits to be committed together with others.
const COMMIT_DELAY: Duration = Duration::from_millis(500);

/// The commit delay while the index is catching up. Each commit costs several syncs, and creates a segment that must be
/// merged.
const CATCH_UP_COMMIT_DELAY: Duration = Duration::from_secs(5);

/// The maximum lag at which the index counts as caught up.
const MAX_LAG_US: i64 = 10_000_000;

/// Results are marked as incomplete beyond this lag.
const INCOMPLETE_LAG_US: i64 = 60_000_000;

/// How often progress is committed when the new entries have no searchable text.
const PROGRESS_COMMIT_INTERVAL: Duration = Duration::from_secs(60);

/// The share of deleted documents above which a segment is rewritten at once.
const MAX_DELETED_RATIO: f32 = 0.2;

/// Segments that contain the words of erased texts are rewritten after at most this time.
const PURGE_DELAY: Duration = Duration::from_secs(12 * 3_600);

/// The time without new entries after which a feed sends a heartbeat.
const HEARTBEAT_US: i64 = 1_000_000;

/// The full-text index of the audit logs of a worker's shards.
pub struct Index {
    pub(crate) reader: IndexReader,
    pub(crate) fields: Fields,
    pub(crate) columns: ColumnCache,
    index: tantivy::Index,
    cluster: String,
    state: Mutex<State>,
    progress: Mutex<Progress>,
    _lock: File,
}

/// The indexing progress. It has its own lock, because a busy writer can hold the lock on `State` for seconds.
struct Progress {
    /// The time up to which each shard's entries were added, in Unix microseconds. 0 until the shard's feed has
    /// responded.
    added_us: BTreeMap<ShardId, i64>,
    /// The time up to which each shard's entries are committed and searchable.
    searched_us: BTreeMap<ShardId, i64>,
    has_uncommitted: bool,
}

struct State {
    writer: IndexWriter,
    next: NextIndexes,
    /// The originals of the uncommitted messages, which cannot be looked up in the index yet.
    originals: HashMap<(RoomId, u64), Original>,
    uncommitted_bytes: usize,
    /// When the oldest uncommitted change was made.
    uncommitted_since: Option<Instant>,
    is_progress_committed: bool,
    committed_at: Instant,
    /// The time of the oldest deletion whose words may still be in a segment.
    deleted_since: Option<Instant>,
}

impl Index {
    /// Opens a cluster's index in `folder`. Creates a new index if there is none, or if it is damaged or was built by
    /// different rules.
    ///
    /// # Errors
    /// Fails if another process uses the folder, or if the folder is not writable.
    pub fn open(folder: &Path, cluster: &str) -> Result<Self, SearchError> {
        Self::open_for(folder, cluster, |_| true)
    }

    /// Like [`Index::open`], but also creates a new index if the existing one has a shard that is not `followed`.
    pub(crate) fn open_for(
        folder: &Path,
        cluster: &str,
        followed: impl Fn(ShardId) -> bool,
    ) -> Result<Self, SearchError> {
        let (index, next, lock) = folder::open(folder, cluster, followed)?;
        let options = IndexWriterOptions::builder()
            .num_worker_threads(1)
            .num_merge_threads(1)
            .memory_budget_per_thread(WRITER_MEMORY_BYTES)
            .build();
        let writer = with_low_priority(|| index.writer_with_options(options))?;
        let mut policy = LogMergePolicy::default();
        policy.set_del_docs_ratio_before_merge(MAX_DELETED_RATIO);
        writer.set_merge_policy(Box::new(policy));
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        let deleted = index.searchable_segment_metas()?.iter().any(|segment| segment.has_deletes());
        let added_us = next.keys().map(|shard| (*shard, 0)).collect();
        let progress = Mutex::new(Progress { added_us, searched_us: BTreeMap::new(), has_uncommitted: false });
        let state = State {
            writer,
            next,
            originals: HashMap::new(),
            uncommitted_bytes: 0,
            uncommitted_since: None,
            is_progress_committed: true,
            committed_at: Instant::now(),
            deleted_since: if deleted { overdue() } else { None },
        };
        let (cluster, state, (_, fields)) = (cluster.to_owned(), Mutex::new(state), Fields::schema());
        Ok(Self { reader, fields, columns: ColumnCache::default(), index, cluster, state, progress, _lock: lock })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the index of the next entry to add from a shard, and starts tracking the shard's progress.
    pub fn next(&self, shard: ShardId) -> u64 {
        self.track(shard);
        self.lock().next.get(&shard).copied().unwrap_or(0)
    }

    /// Counts a shard as part of the index. [`Index::searched_us`] is unknown until the shard's feed responds.
    pub(crate) fn track(&self, shard: ShardId) {
        self.progress().added_us.entry(shard).or_insert(0);
    }

    /// Returns the room shards in the index.
    pub(crate) fn room_shards(&self) -> Vec<ShardId> {
        self.progress().added_us.keys().copied().filter(|shard| *shard != ShardId::META).collect()
    }

    /// Adds the next entries of a shard, and deletes the texts that those entries erase. The changes become searchable
    /// after a commit.
    pub fn add(&self, shard: ShardId, entries: &[RecordEntry]) -> Result<(), SearchError> {
        let mut state = self.lock();
        for entry in entries {
            if let Some(version) = TextVersion::of(entry) {
                let original = self.original_of(&state, &version)?;
                state.uncommitted_bytes += version.weight() + original.weight() + TEXT_OVERHEAD_BYTES;
                state.writer.add_document(version.document(&self.fields, &original))?;
                if version.edit.is_none() {
                    state.originals.insert((version.room, version.seq), original);
                }
                self.mark_uncommitted(&mut state);
            }
            let header = &entry.header;
            let erased = erased_seqs(entry);
            if let Some(room) = header.room.filter(|_| !erased.is_empty()) {
                self.delete(&mut state, room, &erased)?;
            }
            state.next.insert(shard, header.index + 1);
        }
        state.is_progress_committed &= entries.is_empty();
        if let Some(last) = entries.last() {
            self.progress().advance(shard, last.header.time_us);
        }
        if state.uncommitted_bytes > MAX_UNCOMMITTED_BYTES {
            self.commit_now(&mut state)?;
        }
        Ok(())
    }

    /// Records a heartbeat received at `now_us`, which means that the shard had no new entries for a second.
    pub(crate) fn on_caught_up(&self, shard: ShardId, now_us: i64) {
        self.progress().advance(shard, now_us - HEARTBEAT_US);
    }

    /// Returns the properties of a text's original. An edit keeps the time and the files of its message.
    fn original_of(&self, state: &State, version: &TextVersion) -> Result<Original, SearchError> {
        if version.edit.is_none() {
            return Ok(version.as_original());
        }
        if let Some(original) = state.originals.get(&(version.room, version.seq)) {
            return Ok(original.clone());
        }
        let files = BooleanQuery::intersection(vec![
            Box::new(self.texts(version.room, &[version.seq])),
            with_file(&self.fields),
        ]);
        let searcher = self.reader.searcher();
        let found = searcher.search(&files, &TopDocs::with_limit(1).order_by_score())?;
        let mut file_names = Vec::new();
        if let Some((_, address)) = found.first() {
            let document: TantivyDocument = searcher.doc(*address)?;
            let names = document.get_all(self.fields.file_name);
            file_names.extend(names.filter_map(|name| name.as_str().map(str::to_owned)));
        }
        let time_us = self.sent_at(version.room, version.seq)?.unwrap_or(version.time_us);
        Ok(Original { time_us, has_file: !found.is_empty(), file_names })
    }

    /// Returns a query for all versions of the messages with these seqs, and for the edits with these seqs.
    pub(crate) fn texts(&self, room: RoomId, seqs: &[u64]) -> BooleanQuery {
        self.with_seqs(room, &[self.fields.seq, self.fields.edit], seqs)
    }

    fn with_seqs(&self, room: RoomId, fields: &[Field], seqs: &[u64]) -> BooleanQuery {
        let in_room =
            TermQuery::new(Term::from_field_bytes(self.fields.room, room.as_bytes()), IndexRecordOption::Basic);
        let terms = seqs.iter().flat_map(|seq| fields.iter().map(|field| Term::from_field_u64(*field, *seq)));
        let at = TermSetQuery::new(terms);
        let both: [(Occur, Box<dyn Query>); 2] = [(Occur::Must, Box::new(in_room)), (Occur::Must, Box::new(at))];
        BooleanQuery::new(both.into())
    }

    fn delete(&self, state: &mut State, room: RoomId, seqs: &[u64]) -> Result<(), SearchError> {
        let Fields { seq, edit, parent, .. } = self.fields;
        state.writer.delete_query(Box::new(self.with_seqs(room, &[seq, edit, parent], seqs)))?;
        state.deleted_since.get_or_insert_with(Instant::now);
        self.mark_uncommitted(state);
        Ok(())
    }

    /// Marks the index as having uncommitted changes. Call this before advancing the shard's progress.
    fn mark_uncommitted(&self, state: &mut State) {
        state.uncommitted_since.get_or_insert_with(Instant::now);
        self.progress().has_uncommitted = true;
    }

    /// Commits if changes have waited long enough. Call this periodically.
    pub(crate) fn commit_if_due(&self, now_us: i64) -> Result<(), SearchError> {
        let mut state = self.lock();
        let keeps_up = self.progress().added_us.values().all(|added_us| now_us - added_us < MAX_LAG_US);
        let delay = if keeps_up { COMMIT_DELAY } else { CATCH_UP_COMMIT_DELAY };
        let waited = state.uncommitted_since.is_some_and(|since| since.elapsed() >= delay);
        if waited || (!state.is_progress_committed && state.committed_at.elapsed() >= PROGRESS_COMMIT_INTERVAL) {
            self.commit_now(&mut state)?;
        }
        Ok(())
    }

    /// Makes all added entries searchable.
    pub fn commit(&self) -> Result<(), SearchError> {
        self.commit_now(&mut self.lock())
    }

    fn commit_now(&self, state: &mut State) -> Result<(), SearchError> {
        // Always set the payload, because a commit without one would clear the previous payload.
        let payload = folder::payload(&self.cluster, &state.next);
        // Each commit starts a new indexing thread, which inherits the priority.
        with_low_priority(|| {
            let mut commit = state.writer.prepare_commit()?;
            commit.set_payload(&payload);
            commit.commit()
        })?;
        self.reload()?;
        state.originals.clear();
        (state.uncommitted_bytes, state.uncommitted_since) = (0, None);
        (state.is_progress_committed, state.committed_at) = (true, Instant::now());
        self.progress().settle(false);
        Ok(())
    }

    /// Returns the time up to which all entries are searchable, in Unix microseconds, or 0 if it is unknown.
    pub fn searched_us(&self) -> i64 {
        let progress = self.progress();
        let all = progress.added_us.keys().map(|shard| progress.searched_us.get(shard).copied().unwrap_or(0));
        all.min().unwrap_or(0)
    }

    /// Whether a shard's searchable entries end long before `now_us`, as they do during a rebuild.
    pub(crate) fn is_far_behind(&self, shard: ShardId, now_us: i64) -> bool {
        now_us - self.progress().searched_us.get(&shard).copied().unwrap_or(0) > INCOMPLETE_LAG_US
    }

    /// Purges the words of deleted documents if the oldest deletion is old enough.
    pub(crate) fn purge_if_due(&self) -> Result<(), SearchError> {
        let due = self.lock().deleted_since.is_some_and(|since| since.elapsed() >= PURGE_DELAY);
        if due { self.purge_deleted() } else { Ok(()) }
    }

    /// Rewrites all segments that have deleted documents, so that their words are removed from disk.
    pub fn purge_deleted(&self) -> Result<(), SearchError> {
        self.commit()?;
        self.lock().deleted_since = None;
        for segment in self.index.searchable_segment_metas()?.iter().filter(|segment| segment.has_deletes()) {
            // This fails if the segment is already being merged, which also rewrites it.
            let merged = self.lock().writer.merge(&[segment.id()]);
            if let Err(error) = merged.wait() {
                tracing::debug!(%error, "search index segment is already being merged");
                self.lock().deleted_since = overdue();
            }
        }
        self.collect_garbage()
    }

    /// Merges all segments into one, for benchmarks.
    pub fn merge_all(&self) -> Result<(), SearchError> {
        loop {
            let ids = self.index.searchable_segment_ids()?;
            if ids.len() <= 1 {
                return self.collect_garbage();
            }
            let merged = self.lock().writer.merge(&ids);
            match merged.wait() {
                // A background merge has taken some of these segments, so try again.
                Err(TantivyError::InvalidArgument(_)) => {}
                done => drop(done?),
            }
        }
    }

    /// Switches to the current segments. The cache must follow, or it would keep deleted files open.
    fn reload(&self) -> tantivy::Result<()> {
        self.reader.reload()?;
        self.columns.of(&self.reader.searcher()).map(drop)
    }

    /// Deletes the files that are no longer in use.
    fn collect_garbage(&self) -> Result<(), SearchError> {
        self.reload()?;
        let collected = self.lock().writer.garbage_collect_files();
        collected.wait()?;
        Ok(())
    }
}

/// Returns a deletion time that makes a purge due at once, for use when the real time is unknown.
fn overdue() -> Option<Instant> {
    let now = Instant::now();
    Some(now.checked_sub(PURGE_DELAY).unwrap_or(now))
}

impl Progress {
    /// Records that a shard's entries were added up to `time_us`.
    fn advance(&mut self, shard: ShardId, time_us: i64) {
        let added_us = self.added_us.entry(shard).or_insert(0);
        *added_us = (*added_us).max(time_us);
        self.settle(self.has_uncommitted);
    }

    /// Sets whether there are uncommitted changes. If there are none, all added entries are searchable.
    fn settle(&mut self, has_uncommitted: bool) {
        self.has_uncommitted = has_uncommitted;
        if !has_uncommitted {
            self.searched_us.clone_from(&self.added_us);
        }
    }
}

#[cfg(test)]
mod tests;
