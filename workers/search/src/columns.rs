//! Keeps the columns of each index segment open, because opening one takes time in proportion to the segment's size.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use hansard_domain::RoomId;
use tantivy::columnar::Column;
use tantivy::index::SegmentId;
use tantivy::{Searcher, SegmentReader};

use crate::documents::{EDIT, ROOM, SEQ, TIME};

pub(crate) struct Columns {
    /// The room ids, in the order of the ordinals in `room`.
    pub(crate) rooms: Vec<RoomId>,
    pub(crate) room: Column<u64>,
    pub(crate) seq: Column<u64>,
    pub(crate) edit: Option<Column<u64>>,
    pub(crate) time: Column<i64>,
}

pub(crate) type ColumnsBySegment = HashMap<SegmentId, Arc<Columns>>;

#[derive(Default)]
pub(crate) struct ColumnCache(Mutex<ColumnsBySegment>);

impl ColumnCache {
    /// Returns the columns of a searcher's segments, and closes those of other segments.
    pub(crate) fn of(&self, searcher: &Searcher) -> tantivy::Result<ColumnsBySegment> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut now = ColumnsBySegment::new();
        for segment in searcher.segment_readers() {
            let id = segment.segment_id();
            now.insert(id, known.remove(&id).map_or_else(|| Columns::open(segment).map(Arc::new), Ok)?);
        }
        known.clone_from(&now);
        Ok(now)
    }
}

impl Columns {
    fn open(segment: &SegmentReader) -> tantivy::Result<Self> {
        let (fields, mut rooms) = (segment.fast_fields(), Vec::new());
        let mut room = Column::build_empty_column(segment.max_doc());
        if let Some(column) = fields.bytes(ROOM)? {
            let mut ids = column.dictionary().stream()?;
            while ids.advance() {
                // All keys are room ids. An invalid key becomes the default id, which matches no room.
                rooms.push(RoomId::from_slice(ids.key()).unwrap_or_default());
            }
            room = column.ords().clone();
        }
        Ok(Self { rooms, room, seq: fields.u64(SEQ)?, edit: fields.column_opt(EDIT)?, time: fields.i64(TIME)? })
    }
}
