//! The index of all shards' records. It has one writer, so that its memory is bounded, and each commit stores how far
//! the records are indexed.

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hansard_domain::read::RecordEntry;
use hansard_domain::{RoomId, ShardId};
use tantivy::indexer::{IndexWriterOptions, LogMergePolicy};
use tantivy::query::{BooleanQuery, Occur, Query, TermQuery, TermSetQuery};
use tantivy::schema::IndexRecordOption;
use tantivy::{IndexReader, IndexWriter, ReloadPolicy, TantivyError, Term};

use crate::documents::{Fields, Original, TextVersion, gone};
use crate::error::SearchError;
use crate::find::Rooms;
use crate::folder::{self, NextIndexes};
use crate::low_priority::with_low_priority;
use crate::query::with_file;

/// Memory for words that are not written yet, bytes. Merging takes some more.
const HEAP: usize = 32 << 20;

/// Bytes of texts that wait for a commit: the writer's queue is bounded by their number alone.
const WAITING_BYTES: usize = 32 << 20;

/// How long a text waits for others before it can be found.
const SOON: Duration = Duration::from_millis(500);

/// The same while the index has much to catch up with: each commit costs some syncs, and makes a file that must be merged.
const LATER: Duration = Duration::from_secs(5);

/// An index that lacks no more than this keeps up, microseconds.
const KEEPS_UP_US: i64 = 10_000_000;

/// How often it is written down how far the index is, where there was nothing to find.
const NOTED: Duration = Duration::from_secs(60);

/// The share of documents that were deleted above which a file is written anew at once.
const DELETED: f32 = 0.2;

/// The words of what was erased are in no file any more after this time, and that of a merge: half a day.
const FORGOTTEN: Duration = Duration::from_secs(12 * 3_600);

/// A feed says after a second that there was nothing new, microseconds.
const HEARTBEAT_US: i64 = 1_000_000;

/// The full-text index of all shards' records.
pub struct Index {
    pub(crate) reader: IndexReader,
    pub(crate) fields: Fields,
    pub(crate) rooms: Rooms,
    index: tantivy::Index,
    cluster: String,
    state: Mutex<State>,
    progress: Mutex<Progress>,
    _lock: File,
}

/// How far it is. Whoever asks for that never waits for the writer, which holds the rest for seconds when it has much to do.
struct Progress {
    /// Up to when each record was taken, microseconds UTC; 0 until something was heard of it.
    taken_us: BTreeMap<ShardId, i64>,
    /// The same, of what can be found.
    searched_us: BTreeMap<ShardId, i64>,
    /// Something was taken that is not committed.
    waits: bool,
}

struct State {
    writer: IndexWriter,
    next: NextIndexes,
    /// The messages that can't be looked up yet.
    originals: HashMap<(RoomId, u64), Original>,
    waiting_bytes: usize,
    /// When the first thing came that is not committed.
    waits_since: Option<Instant>,
    is_noted: bool,
    noted: Instant,
    /// Since when words may be in the files that are to be forgotten.
    deleted_since: Option<Instant>,
}

impl Index {
    /// Opens the index of a cluster in this folder; or begins a new one, if there is none that is whole and made by the same rules.
    ///
    /// # Errors
    /// Another process has the folder, or it can't be written.
    pub fn open(folder: &Path, cluster: &str) -> Result<Self, SearchError> {
        let (index, next, lock) = folder::open(folder, cluster)?;
        let options = IndexWriterOptions::builder()
            .num_worker_threads(1)
            .num_merge_threads(1)
            .memory_budget_per_thread(HEAP)
            .build();
        let writer = with_low_priority(|| index.writer_with_options(options))?;
        let mut policy = LogMergePolicy::default();
        policy.set_del_docs_ratio_before_merge(DELETED);
        writer.set_merge_policy(Box::new(policy));
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        let deleted = index.searchable_segment_metas()?.iter().any(|segment| segment.has_deletes());
        let taken_us = next.keys().map(|shard| (*shard, 0)).collect();
        let progress = Mutex::new(Progress { taken_us, searched_us: BTreeMap::new(), waits: false });
        let state = State {
            writer,
            next,
            originals: HashMap::new(),
            waiting_bytes: 0,
            waits_since: None,
            is_noted: true,
            noted: Instant::now(),
            deleted_since: if deleted { overdue() } else { None },
        };
        let (cluster, state, (_, fields)) = (cluster.to_owned(), Mutex::new(state), Fields::schema());
        Ok(Self { reader, fields, rooms: Rooms::default(), index, cluster, state, progress, _lock: lock })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The next entry of a record that it lacks.
    pub fn next(&self, shard: ShardId) -> u64 {
        self.progress().taken_us.entry(shard).or_insert(0);
        self.lock().next.get(&shard).copied().unwrap_or(0)
    }

    /// Takes the next entries of a record in. They can be found after a commit.
    ///
    /// # Errors
    /// It can't be written any more.
    pub fn take(&self, shard: ShardId, entries: &[RecordEntry]) -> Result<(), SearchError> {
        let mut state = self.lock();
        for entry in entries {
            if let Some(said) = TextVersion::of(entry) {
                let original = self.original_of(&state, &said)?;
                if said.edit.is_none() {
                    state.originals.insert((said.room, said.seq), original);
                }
                state.waiting_bytes += said.weight();
                state.writer.add_document(said.document(&self.fields, original))?;
                self.waits(&mut state);
            }
            let header = &entry.header;
            let gone = gone(entry);
            if let Some(room) = header.room.filter(|_| !gone.is_empty()) {
                self.forget(&mut state, room, &gone)?;
            }
            state.next.insert(shard, header.index + 1);
        }
        state.is_noted &= entries.is_empty();
        if let Some(last) = entries.last() {
            self.progress().take(shard, last.header.time_us);
        }
        if state.waiting_bytes > WAITING_BYTES {
            self.commit_now(&mut state)?;
        }
        Ok(())
    }

    /// A record has had nothing new for a second, as was heard now.
    pub(crate) fn is_at_the_end(&self, shard: ShardId, now_us: i64) {
        self.progress().take(shard, now_us - HEARTBEAT_US);
    }

    /// An edit stands where its message does, and keeps its files.
    fn original_of(&self, state: &State, said: &TextVersion) -> Result<Original, SearchError> {
        if said.edit.is_none() {
            return Ok(said.as_original());
        }
        if let Some(original) = state.originals.get(&(said.room, said.seq)) {
            return Ok(*original);
        }
        let files =
            BooleanQuery::intersection(vec![Box::new(self.texts(said.room, &[said.seq])), with_file(&self.fields)]);
        let has_file = files.count(&self.reader.searcher())? > 0;
        Ok(Original { time_us: self.said_at(said.room, said.seq)?.unwrap_or(said.time_us), has_file })
    }

    /// All versions of these messages, and the texts of these edits.
    pub(crate) fn texts(&self, room: RoomId, seqs: &[u64]) -> BooleanQuery {
        let in_room =
            TermQuery::new(Term::from_field_bytes(self.fields.room, room.as_bytes()), IndexRecordOption::Basic);
        let Fields { seq: message, edit, .. } = self.fields;
        let terms = seqs.iter().flat_map(|seq| [message, edit].map(|field| Term::from_field_u64(field, *seq)));
        let at = TermSetQuery::new(terms);
        let both: [(Occur, Box<dyn Query>); 2] = [(Occur::Must, Box::new(in_room)), (Occur::Must, Box::new(at))];
        BooleanQuery::new(both.into())
    }

    fn forget(&self, state: &mut State, room: RoomId, seqs: &[u64]) -> Result<(), SearchError> {
        state.writer.delete_query(Box::new(self.texts(room, seqs)))?;
        state.deleted_since.get_or_insert_with(Instant::now);
        self.waits(state);
        Ok(())
    }

    /// Something is to be committed. To be called before the record counts as taken so far.
    fn waits(&self, state: &mut State) {
        state.waits_since.get_or_insert_with(Instant::now);
        self.progress().waits = true;
    }

    /// Makes findable what waited long enough. To be called every now and then.
    ///
    /// # Errors
    /// It can't be written any more.
    pub(crate) fn commit_if_due(&self, now_us: i64) -> Result<(), SearchError> {
        let mut state = self.lock();
        let keeps_up = self.progress().taken_us.values().all(|taken_us| now_us - taken_us < KEEPS_UP_US);
        let patience = if keeps_up { SOON } else { LATER };
        let waited = state.waits_since.is_some_and(|since| since.elapsed() >= patience);
        if waited || (!state.is_noted && state.noted.elapsed() >= NOTED) {
            self.commit_now(&mut state)?;
        }
        Ok(())
    }

    /// Makes all findable that was taken in.
    ///
    /// # Errors
    /// It can't be written any more.
    pub fn commit(&self) -> Result<(), SearchError> {
        self.commit_now(&mut self.lock())
    }

    fn commit_now(&self, state: &mut State) -> Result<(), SearchError> {
        // A commit without a payload would take the one before away.
        let payload = folder::payload(&self.cluster, &state.next);
        // Each commit begins a thread for what comes after it.
        with_low_priority(|| {
            let mut commit = state.writer.prepare_commit()?;
            commit.set_payload(&payload);
            commit.commit()
        })?;
        self.reader.reload()?;
        state.originals.clear();
        (state.waiting_bytes, state.waits_since) = (0, None);
        (state.is_noted, state.noted) = (true, Instant::now());
        self.progress().settle(false);
        Ok(())
    }

    /// All entries until then can be found, microseconds UTC; 0 while that is not known.
    pub fn searched_us(&self) -> i64 {
        let progress = self.progress();
        let all = progress.taken_us.keys().map(|shard| progress.searched_us.get(shard).copied().unwrap_or(0));
        all.min().unwrap_or(0)
    }

    /// Writes files anew that may still have words of what was deleted, if it is time.
    ///
    /// # Errors
    /// It can't be written any more.
    pub(crate) fn forget_if_due(&self) -> Result<(), SearchError> {
        let due = self.lock().deleted_since.is_some_and(|since| since.elapsed() >= FORGOTTEN);
        if due { self.forget_words() } else { Ok(()) }
    }

    /// Writes all files anew that have words of what was deleted.
    ///
    /// # Errors
    /// It can't be written any more.
    pub fn forget_words(&self) -> Result<(), SearchError> {
        self.commit()?;
        self.lock().deleted_since = None;
        for segment in self.index.searchable_segment_metas()?.iter().filter(|segment| segment.has_deletes()) {
            // One that is being merged with others is written anew by that.
            let merged = self.lock().writer.merge(&[segment.id()]);
            if let Err(error) = merged.wait() {
                tracing::debug!(%error, "search index segment is already being merged");
                self.lock().deleted_since = overdue();
            }
        }
        self.collect()
    }

    /// Merges everything to one file, as a measurement wants it.
    ///
    /// # Errors
    /// It can't be written any more.
    pub fn merge_all(&self) -> Result<(), SearchError> {
        loop {
            let ids = self.index.searchable_segment_ids()?;
            if ids.len() <= 1 {
                return self.collect();
            }
            let merged = self.lock().writer.merge(&ids);
            match merged.wait() {
                // The writer's own merges go on beside, and have taken some of these files.
                Err(TantivyError::InvalidArgument(_)) => {}
                done => drop(done?),
            }
        }
    }

    /// Deletes the files that nobody reads any more.
    fn collect(&self) -> Result<(), SearchError> {
        self.reader.reload()?;
        let collected = self.lock().writer.garbage_collect_files();
        collected.wait()?;
        Ok(())
    }
}

/// Since when words are to be forgotten of which that is not known.
fn overdue() -> Option<Instant> {
    let now = Instant::now();
    Some(now.checked_sub(FORGOTTEN).unwrap_or(now))
}

impl Progress {
    /// A record was taken up to then.
    fn take(&mut self, shard: ShardId, time_us: i64) {
        let taken_us = self.taken_us.entry(shard).or_insert(0);
        *taken_us = (*taken_us).max(time_us);
        self.settle(self.waits);
    }

    /// What was taken can be found, if nothing waits.
    fn settle(&mut self, waits: bool) {
        self.waits = waits;
        if !waits {
            self.searched_us.clone_from(&self.taken_us);
        }
    }
}

#[cfg(test)]
mod tests;
