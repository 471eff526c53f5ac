//! Records an export in the audit log.

use anyhow::Result;
use aws_lc_rs::rand;
use hansard_domain::RequestId;
use hansard_record::{ExportNote, Record, RecordError};

/// Records the export as an audit event for records officers, and returns the request id of that entry. If the cluster
/// runs an earlier release that refuses the event, prints a note and returns an empty id.
pub(super) async fn record_export_event(
    record: &Record,
    worker: &str,
    (case, reason, description): (String, String, String),
) -> Result<String> {
    let mut request = [0; 16];
    rand::fill(&mut request)?;
    match record.note_export(&ExportNote { request, worker: worker.to_owned(), case, reason, what: description }).await
    {
        Err(RecordError::Refused { why: reason_text, .. }) => {
            eprintln!(
                "note: `hansard audit log` will not show this export, because the nodes run an earlier release: {reason_text}"
            );
            Ok(String::new())
        }
        noted => Ok(noted.map(|()| RequestId::from_bytes(request).to_string())?),
    }
}
