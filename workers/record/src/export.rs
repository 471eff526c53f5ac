//! Notes an export in the record, before the record is read for it.

use std::ops::Range;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;

use crate::error::RecordError;
use crate::link::Record;

/// Who hands it on, and why.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExportNote {
    /// Drawn once for an export, which is noted once then.
    pub request: [u8; 16],
    /// The worker's name.
    pub worker: String,
    /// The number of the case; empty if it is for none.
    pub case: String,
    /// Why.
    pub reason: String,
    /// What is exported, in words.
    pub what: String,
}

impl Record {
    /// Notes an export, so that records officers see it.
    ///
    /// # Errors
    /// As [`Record::shards`]; nodes of earlier releases refuse it.
    pub async fn note_export(&self, note: &ExportNote) -> Result<(), RecordError> {
        self.note(note, None).await.map(|_| ())
    }

    /// The same where only how much was said is counted and handed on, within a time in microseconds UTC.
    ///
    /// # Errors
    /// As [`Record::note_export`]; nodes refuse it unless two people have let it, and the time is over.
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
        let told = self.shared.at_leader(ShardId::META, |mut client| {
            let request = request.clone();
            async move {
                let told = client.note_export(request).await?.into_inner();
                Ok(if told.done { Ok(told.counts) } else { Err(told.leader) })
            }
        });
        told.await
    }
}
