//! Records an export in the audit log, before any entries are read for it.

use std::ops::Range;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExportNote {
    /// A random id for the export, so that retries record it only once.
    pub request: [u8; 16],
    pub worker: String,
    /// The case number, or empty if there is no case.
    pub case: String,
    pub reason: String,
    /// A description of the exported data.
    pub what: String,
}

impl Record {
    /// Records an export, so that records officers can see it. Nodes of earlier releases refuse the request.
    pub async fn note_export(&self, note: &ExportNote) -> Result<(), RecordError> {
        self.note(note, None).await.map(|_| ())
    }

    /// Records an export of only message counts, for the period `time_us` (Unix microseconds). Nodes refuse unless two
    /// people have approved such statistics and the period has ended.
    pub async fn note_figures(&self, note: &ExportNote, time_us: Range<i64>) -> Result<(), RecordError> {
        let counting = wire::Counting { from_us: time_us.start, until_us: time_us.end };
        if self.note(note, Some(counting)).await? {
            return Ok(());
        }
        let why = "it runs an earlier release, which cannot authorise message statistics".to_owned();
        Err(RecordError::Refused { node: "the cluster".to_owned(), why })
    }

    async fn note(&self, note: &ExportNote, counting: Option<wire::Counting>) -> Result<bool, RecordError> {
        let ExportNote { request, worker, case, reason, what } = note.clone();
        let request = Bytes::copy_from_slice(&request);
        let request = wire::NoteExportRequest { request, worker, case, reason, what, counting };
        Ok(call_leader!(self, ShardId::META, note_export, request).await?.counts)
    }
}
