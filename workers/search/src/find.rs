//! Runs a query against the index, restricted to the messages that the searching user may see.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use hansard_domain::{RoomId, VisibleRanges};
use tantivy::collector::{Collector, SegmentCollector};
use tantivy::query::{Bm25StatisticsProvider, BooleanQuery, ConstScoreQuery, Occur, Query, TermSetQuery};
use tantivy::schema::Field;
use tantivy::{DocId, Score, SegmentReader, Term};

use crate::columns::{Columns, ColumnsBySegment};
use crate::error::SearchError;
use crate::index::Index;
use crate::query::SearchQuery;

/// Up to this many rooms, the query itself filters by room. With more rooms, checking each hit is cheaper.
const FEW_ROOMS: usize = 200;

/// Makes a text's score depend only on that text. If a word's rarity across all rooms counted, the order of hits and
/// the page positions would reveal whether it occurs in rooms that the user may not read.
struct UniformStatistics;

impl Bm25StatisticsProvider for UniformStatistics {
    /// Gives an average length of 16 words per text.
    fn total_num_tokens(&self, _: Field) -> tantivy::Result<u64> {
        Ok(16_000_000)
    }

    fn total_num_docs(&self) -> tantivy::Result<u64> {
        Ok(1_000_000)
    }

    fn doc_freq(&self, _: &Term) -> tantivy::Result<u64> {
        Ok(1_000)
    }
}

/// The rooms that a search covers.
#[derive(Clone, Debug)]
pub enum Audience {
    /// These rooms, sorted by id, each with the seqs that are visible.
    Rooms(Arc<Vec<(RoomId, VisibleRanges)>>),
    /// The whole audit log.
    Everything,
}

impl Audience {
    pub fn of(mut rooms: Vec<(RoomId, VisibleRanges)>) -> Self {
        rooms.sort_unstable_by_key(|(room, _)| *room);
        Self::Rooms(Arc::new(rooms))
    }
}

/// A position in the order of hits. It means the same in every state of the index, so that a page continues where the
/// previous one ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SortKey {
    /// The bits of the relevance score, which sort like the score because it is not negative. 0 when sorting by time.
    score: u32,
    time_us: i64,
    /// The first half of the room's id.
    room: u64,
    /// The seq of the message's text.
    text: u64,
}

impl SortKey {
    /// Encodes the key for use in a page token. Nodes merge the results of several workers by comparing these bytes,
    /// which sort like the keys because times are not negative.
    pub fn encode(&self) -> Vec<u8> {
        let Self { score, time_us, room, text } = self;
        [&score.to_be_bytes()[..], &time_us.to_be_bytes(), &room.to_be_bytes(), &text.to_be_bytes()].concat()
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (score, rest) = bytes.split_first_chunk()?;
        let (time, rest) = rest.split_first_chunk()?;
        let (room, rest) = rest.split_first_chunk()?;
        let text = u64::from_be_bytes(rest.try_into().ok()?);
        let (score, time_us) = (u32::from_be_bytes(*score), i64::from_be_bytes(*time));
        Some(Self { score, time_us, room: u64::from_be_bytes(*room), text })
    }
}

/// A text that matches the query. The audit log decides whether it is still the message's text, and whether it may be
/// seen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Hit {
    pub key: SortKey,
    pub room: RoomId,
    /// The message's seq.
    pub seq: u64,
    /// The seq of the edit that the text is from, or 0 for the original text.
    pub edit: u64,
}

impl Index {
    /// Returns up to `limit` hits, in descending order of their sort keys.
    pub fn find(&self, search: &SearchQuery, audience: &Audience, limit: usize) -> Result<Vec<Hit>, SearchError> {
        let searcher = self.reader.searcher();
        let mut query = search.query(&self.fields);
        if let Audience::Rooms(rooms) = audience
            && rooms.len() <= FEW_ROOMS
        {
            let ids = rooms.iter().map(|(room, _)| Term::from_field_bytes(self.fields.room, room.as_bytes()));
            let in_rooms: Box<dyn Query> = Box::new(ConstScoreQuery::new(Box::new(TermSetQuery::new(ids)), 0.0));
            query = Box::new(BooleanQuery::new(vec![(Occur::Must, in_rooms), (Occur::Must, query)]));
        }
        let collector = HitCollector {
            columns: self.columns.of(&searcher)?,
            audience: audience.clone(),
            from_us: search.from_us,
            until_us: search.until_us,
            best_first: search.best_first,
            is_audit: search.is_audit,
            after: search.after,
            limit,
        };
        Ok(searcher.search_with_statistics_provider(&*query, &collector, &UniformStatistics)?)
    }

    /// Whether the query's period ends before every text in the index.
    pub(crate) fn is_before_all_texts(&self, search: &SearchQuery) -> bool {
        let are_later =
            |segments: ColumnsBySegment| segments.values().all(|columns| columns.time.min_value() >= search.until_us);
        search.until_us < i64::MAX && self.columns.of(&self.reader.searcher()).is_ok_and(are_later)
    }

    /// Returns when a message was sent, or `None` if it is not searchable.
    pub(crate) fn sent_at(&self, room: RoomId, seq: u64) -> Result<Option<i64>, SearchError> {
        let searcher = self.reader.searcher();
        let collector = HitCollector {
            columns: self.columns.of(&searcher)?,
            audience: Audience::Everything,
            from_us: 0,
            until_us: i64::MAX,
            best_first: false,
            is_audit: false,
            after: None,
            limit: 1,
        };
        Ok(searcher.search(&self.texts(room, &[seq]), &collector)?.first().map(|found| found.key.time_us))
    }
}

/// Collects the top hits that the user may see.
struct HitCollector {
    columns: ColumnsBySegment,
    audience: Audience,
    from_us: i64,
    until_us: i64,
    best_first: bool,
    is_audit: bool,
    after: Option<SortKey>,
    limit: usize,
}

struct SegmentHitCollector {
    columns: Arc<Columns>,
    /// Maps each room of the segment to its index in the audience, or to `None` if the room is not visible.
    visible: Option<Vec<Option<u32>>>,
    audience: Audience,
    from_us: i64,
    until_us: i64,
    best_first: bool,
    is_audit: bool,
    after: Option<SortKey>,
    limit: usize,
    /// A min-heap of the best hits so far.
    top: BinaryHeap<Reverse<Hit>>,
}

impl Collector for HitCollector {
    type Fruit = Vec<Hit>;
    type Child = SegmentHitCollector;

    fn for_segment(&self, _number: u32, segment: &SegmentReader) -> tantivy::Result<SegmentHitCollector> {
        let columns = self.columns[&segment.segment_id()].clone();
        let visible = match &self.audience {
            Audience::Everything => None,
            Audience::Rooms(visible) => Some(audience_indexes(&columns.rooms, visible)),
        };
        Ok(SegmentHitCollector {
            columns,
            visible,
            audience: self.audience.clone(),
            from_us: self.from_us,
            until_us: self.until_us,
            best_first: self.best_first,
            is_audit: self.is_audit,
            after: self.after,
            limit: self.limit,
            top: BinaryHeap::new(),
        })
    }

    fn requires_scoring(&self) -> bool {
        self.best_first
    }

    fn merge_fruits(&self, segments: Vec<Vec<Hit>>) -> tantivy::Result<Vec<Hit>> {
        let mut all: Vec<Hit> = segments.into_iter().flatten().collect();
        all.sort_unstable_by(|a, b| b.cmp(a));
        all.truncate(self.limit);
        Ok(all)
    }
}

/// Returns the index in `visible` of each of `rooms`. Both lists must be sorted by room id.
fn audience_indexes(rooms: &[RoomId], visible: &[(RoomId, VisibleRanges)]) -> Vec<Option<u32>> {
    let mut at = 0;
    let number = |room: &RoomId| {
        while visible.get(at).is_some_and(|(id, _)| id < room) {
            at += 1;
        }
        visible.get(at).filter(|(id, _)| id == room).and_then(|_| u32::try_from(at).ok())
    };
    rooms.iter().map(number).collect()
}

impl SegmentHitCollector {
    /// Returns whether the audience may see a text. An edit's text requires that both the edit and its message are
    /// visible.
    fn is_visible(&self, room: usize, seq: u64, edit: impl FnOnce() -> u64) -> bool {
        let (Audience::Rooms(rooms), Some(visible)) = (&self.audience, &self.visible) else { return true };
        let Some(number) = visible.get(room).copied().flatten() else { return false };
        rooms[number as usize].1.withholds(seq.max(edit()), Some(seq)).is_none()
    }
}

impl SegmentCollector for SegmentHitCollector {
    type Fruit = Vec<Hit>;

    fn collect(&mut self, doc: DocId, score: Score) {
        let Some(time_us) = self.columns.time.first(doc).filter(|time| (self.from_us..self.until_us).contains(time))
        else {
            return;
        };
        let score = if self.best_first { score.max(0.0).to_bits() } else { 0 };
        // Most documents can be rejected by score and time, without reading other columns.
        let is_full = self.top.len() == self.limit;
        let last = self.top.peek().filter(|_| is_full).map(|Reverse(last)| last.key);
        if last.is_some_and(|last| (score, time_us) < (last.score, last.time_us))
            || self.after.is_some_and(|after| (score, time_us) > (after.score, after.time_us))
        {
            return;
        }
        let Some(number) = self.columns.room.first(doc).and_then(|number| usize::try_from(number).ok()) else { return };
        let seq = self.columns.seq.first(doc).unwrap_or(0);
        let edit = || self.columns.edit.as_ref().and_then(|edit| edit.first(doc)).unwrap_or(0);
        if !self.is_visible(number, seq, edit) {
            return;
        }
        let Some(room) = self.columns.rooms.get(number).copied() else { return };
        let edit = edit();
        // Nodes would withhold a text that is only for auditors, but the position of the next page could reveal it.
        if edit == seq && !self.is_audit {
            return;
        }
        let half = room.as_bytes().first_chunk().expect("an id has 16 bytes");
        let key = SortKey { score, time_us, room: u64::from_be_bytes(*half), text: seq.max(edit) };
        if self.after.is_some_and(|after| key >= after) {
            return;
        }
        self.top.push(Reverse(Hit { key, room, seq, edit }));
        if self.top.len() > self.limit {
            self.top.pop();
        }
    }

    fn harvest(self) -> Vec<Hit> {
        self.top.into_iter().map(|Reverse(found)| found).collect()
    }
}
