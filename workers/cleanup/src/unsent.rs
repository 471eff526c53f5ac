//! Deletes uploads that belong to no message. The file store's own markers only identify candidates, because a copy of
//! a store can have markers that were since deleted, and lack newer markers. The audit log therefore decides which
//! files belong to messages.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use hansard_domain::bug::{self, Bug};
use hansard_domain::read::Attached;
use hansard_domain::{FileId, PersonId};
use hansard_files::{Abandoned, Files};
use hansard_record::{Record, RecordError};

/// The age in seconds after which an upload that no message has claimed is deleted. A message can claim an upload for
/// one day.
const UNCLAIMED_TTL_S: i64 = 25 * 3_600;
/// The age in seconds after which a claimed upload is deleted, if its message was never committed.
const CLAIMED_TTL_S: i64 = 49 * 3_600;

/// The audit log queries that decide whether a file belongs to a message.
pub(super) trait Messages {
    /// See [`Record::trusted_time_us`].
    fn trusted_time_us(&self) -> impl Future<Output = Result<Option<i64>, RecordError>> + Send;
    /// Returns the files of messages that were held for review or scheduled, and have not been posted.
    fn held(&self) -> impl Future<Output = Result<BTreeSet<FileId>, RecordError>> + Send;
    /// Returns the user's messages that have any of these files attached.
    fn sent(
        &self,
        person: PersonId,
        files: &[FileId],
    ) -> impl Future<Output = Result<Vec<Attached>, RecordError>> + Send;
}

impl Messages for Record {
    async fn trusted_time_us(&self) -> Result<Option<i64>, RecordError> {
        Record::trusted_time_us(self).await
    }

    async fn held(&self) -> Result<BTreeSet<FileId>, RecordError> {
        let mut held = BTreeSet::new();
        // After this call, `sent` also queries every shard. A file of an omitted shard would be deleted.
        for shard in self.confirmed_room_shards().await? {
            held.extend(self.held_files(shard.id).await?);
        }
        Ok(held)
    }

    async fn sent(&self, person: PersonId, files: &[FileId]) -> Result<Vec<Attached>, RecordError> {
        self.attached(person, files).await
    }
}

/// Processes the files that the store has marked as unsent. A file that belongs to a message is marked as kept. A file
/// of a held message is set aside, because the message may still be released, and a rejected message's files are
/// retained as long as its text. The rest are deleted once they are old enough, both by this machine's clock (`now_s`)
/// and by the cluster's time.
pub(super) async fn sweep(files: &Files, messages: &impl Messages, now_s: i64) -> Result<()> {
    let set_aside = files.held().await?;
    if set_aside.is_empty() && files.abandoned(now_s - UNCLAIMED_TTL_S).await?.is_empty() {
        return Ok(());
    }
    // Cap the local time at the cluster's time. A clock that is ahead could otherwise delete a file whose message is
    // still being sent.
    let trusted_time_us = messages.trusted_time_us().await?.context("the trusted cluster time is not available yet")?;
    let now_s = now_s.min(trusted_time_us / 1_000_000);
    let (unsent, expired_claims) =
        (files.abandoned(now_s - UNCLAIMED_TTL_S).await?, files.abandoned(now_s - CLAIMED_TTL_S).await?);
    // Query the held files before the posted messages, so that a file that is released in between appears in one of the
    // two results.
    let held = messages.held().await?;
    let is_held = |upload: &Abandoned| held.contains(&FileId::from_bytes(upload.file));
    let expired_claims: BTreeSet<_> = set_aside.iter().chain(&expired_claims).map(|upload| upload.file).collect();
    let mut candidates: BTreeMap<_, Vec<Abandoned>> = BTreeMap::new();
    for upload in unsent.into_iter().chain(set_aside.into_iter().filter(|upload| !is_held(upload))) {
        candidates.entry(upload.uploader).or_default().push(upload);
    }
    let mut result = Ok(());
    for (uploader, candidates) in candidates {
        let ids: Vec<FileId> = candidates.iter().map(|upload| FileId::from_bytes(upload.file)).collect();
        let mut sent = BTreeSet::new();
        let queried_ids = if bug::is(Bug::NoteDeletesFile) { &[] } else { &ids[..] };
        // One user's messages may be in an unavailable history store. Their files then wait for the next sweep.
        let found = match messages.sent(PersonId::from_bytes(uploader), queried_ids).await {
            Ok(found) => found,
            Err(error) => {
                result = Err(error.into());
                continue;
            }
        };
        for message in found {
            let ids = || message.files.iter().map(|file| *file.as_bytes());
            files.keep(message.room.as_bytes(), message.seq, &uploader, message.was_held, ids()).await?;
            sent.extend(ids());
        }
        for upload in candidates.iter().filter(|upload| !sent.contains(&upload.file)) {
            if is_held(upload) {
                files.set_aside(upload).await?;
            } else {
                files.discard(upload, expired_claims.contains(&upload.file)).await?;
            }
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use hansard_domain::RoomId;
    use hansard_files::{Ticket, UploadMetadata};
    use hansard_runtime::{Clock, SystemClock};

    use super::*;

    const ANN: [u8; 16] = [0xa1; 16];
    const ROOM: [u8; 16] = [7; 16];

    /// An audit log with one posted message and one held message.
    struct FakeRecord {
        sent: Vec<FileId>,
        held: BTreeSet<FileId>,
        trusted_time_us: Option<i64>,
    }

    impl Messages for FakeRecord {
        async fn trusted_time_us(&self) -> Result<Option<i64>, RecordError> {
            Ok(self.trusted_time_us)
        }

        async fn held(&self) -> Result<BTreeSet<FileId>, RecordError> {
            Ok(self.held.clone())
        }

        async fn sent(&self, person: PersonId, files: &[FileId]) -> Result<Vec<Attached>, RecordError> {
            let is_attached = *person.as_bytes() == ANN && files.iter().any(|file| self.sent.contains(file));
            let message =
                Attached { room: RoomId::from_bytes(ROOM), seq: 3, files: self.sent.clone(), was_held: false };
            Ok(is_attached.then_some(message).into_iter().collect())
        }
    }

    async fn uploaded(files: &Files) -> Ticket {
        let ticket = Ticket::generate();
        let about = UploadMetadata { name: "plan.txt".to_owned(), bytes: 5, uploader: ANN, started_s: 0 };
        files.begin(&ticket, &about).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        upload.write(b"hello").await.unwrap();
        upload.flush().await.unwrap();
        upload.finish().await.unwrap();
        ticket
    }

    // Promise files-stay-intact.
    /// The seeded bug `note-deletes-file` makes this test fail; see docs/contribute/simulation.md.
    #[tokio::test]
    async fn sweep_keeps_sent_files_despite_stale_store_markers() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::open(folder.path().to_str().unwrap()).unwrap();
        // Simulate a copy of the store that was made before the message claimed the second file, and that still has
        // objects that were deleted since.
        let (claimed, unclaimed) = (uploaded(&files).await, uploaded(&files).await);
        let (held, refused, unsent) = (uploaded(&files).await, uploaded(&files).await, uploaded(&files).await);
        for ticket in [&claimed, &held, &refused] {
            files.claim(&ticket.id, &[&ROOM, &ticket.id], true).await.unwrap();
        }
        let id = |ticket: &Ticket| FileId::from_bytes(ticket.id);
        let sent = vec![id(&claimed), id(&unclaimed)];
        let record = FakeRecord { sent, held: [id(&held)].into(), trusted_time_us: Some(i64::MAX) };
        for _ in 0..2 {
            sweep(&files, &record, i64::MAX).await.unwrap();
            for kept in [&claimed, &unclaimed, &held] {
                assert!(files.info(kept).await.is_ok());
            }
            for gone in [&refused, &unsent] {
                assert!(files.info(gone).await.is_err());
            }
            assert!(
                files.abandoned(i64::MAX).await.unwrap().is_empty(),
                "no abandoned uploads remain to block new uploads"
            );
        }
        assert_eq!(files.erase(&ROOM, 3).await.unwrap(), 2, "both files are erased with their message");
    }

    // Promise files-stay-intact.
    #[tokio::test]
    async fn sweep_keeps_files_when_local_clock_is_ahead() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::open(folder.path().to_str().unwrap()).unwrap();
        let in_flight = uploaded(&files).await;
        files.claim(&in_flight.id, &[&ROOM, &in_flight.id], true).await.unwrap();
        let at = |trusted_time_us| FakeRecord { sent: Vec::new(), held: BTreeSet::new(), trusted_time_us };
        sweep(&files, &at(Some(SystemClock.now_us())), i64::MAX).await.unwrap();
        sweep(&files, &at(None), i64::MAX).await.unwrap_err();
        assert!(files.info(&in_flight).await.is_ok());
    }
}
