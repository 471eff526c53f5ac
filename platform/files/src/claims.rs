//! Ties a file to the one message that claims it. A claimed file is kept as long as its message is.

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use hansard_objects::{ObjectInfo, ObjectsError};

use crate::error::FilesError;
use crate::ticket::{hex, unhex};
use crate::{Files, folder, name};

const CLAIM: &str = "claim";
/// The marker object next to a file whose message was held for review and has since been posted.
const POSTED: &str = "said";
/// The folders of markers for files that are in no posted message: unsent uploads, and files of held messages.
const UPLOADS: &str = "uploads";
const HELD: &str = "unsaid";
const CLAIM_READ_CONCURRENCY: usize = 16;
const MAX_SINGLE_ERASURES: usize = 16;
/// The claim on a file that is being deleted, in place of a message.
const DELETION_CLAIM: &[u8] = b"nobody";

/// The outcome of claiming a file for a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClaimOutcome {
    /// The file now belongs to the message.
    Acquired,
    /// The file already belonged to the message, so this is a retry.
    AlreadyOwned,
    /// The file belongs to another message or is being deleted, or a new claim was not allowed.
    Unavailable,
}

/// A file that is not in any posted message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Abandoned {
    pub uploader: [u8; 16],
    pub file: [u8; 16],
}

impl Files {
    /// Claims a file for a message, so that no other message can use it. `message` is the room id and the request id,
    /// which are the same in a retry. If `may_be_new` is false, only checks for an existing claim by this message.
    ///
    /// # Errors
    /// Fails if the store fails. The claim may or may not have been made.
    pub async fn claim(
        &self,
        file: &[u8; 16],
        message: &[&[u8; 16]; 2],
        may_be_new: bool,
    ) -> Result<ClaimOutcome, FilesError> {
        let owner = claim_value(message);
        if may_be_new {
            return self.claim_for(file, owner).await;
        }
        match self.objects.read(&name(file, CLAIM)).await {
            Ok(claimed) if claimed == owner => Ok(ClaimOutcome::AlreadyOwned),
            Ok(_) | Err(ObjectsError::Missing(_)) => Ok(ClaimOutcome::Unavailable),
            Err(error) => Err(error.into()),
        }
    }

    /// Releases the claim of a refused message, so that another message can use the file.
    ///
    /// # Errors
    /// Fails if the store fails. The claim may still exist.
    pub async fn release(&self, file: &[u8; 16], message: &[&[u8; 16]; 2]) -> Result<(), FilesError> {
        let claim = name(file, CLAIM);
        match self.objects.read(&claim).await {
            Ok(claimed) if claimed == claim_value(message) => Ok(self.objects.delete(&claim).await?),
            Ok(_) | Err(ObjectsError::Missing(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn claim_for(&self, file: &[u8; 16], owner: Bytes) -> Result<ClaimOutcome, FilesError> {
        let claim = name(file, CLAIM);
        match self.objects.create(&claim, owner.clone()).await {
            Ok(()) => Ok(ClaimOutcome::Acquired),
            Err(ObjectsError::Exists(_)) if self.objects.read(&claim).await? == owner => Ok(ClaimOutcome::AlreadyOwned),
            Err(ObjectsError::Exists(_)) => Ok(ClaimOutcome::Unavailable),
            Err(error) => Err(error.into()),
        }
    }

    /// Records that these files belong to a posted message. `was_held` means that the message was held for review
    /// first. Idempotent.
    ///
    /// # Errors
    /// Fails if the store fails. The call can be retried.
    pub async fn keep(
        &self,
        room: &[u8; 16],
        seq: u64,
        sender: &[u8; 16],
        was_held: bool,
        files: impl Iterator<Item = [u8; 16]>,
    ) -> Result<(), FilesError> {
        let files: Vec<[u8; 16]> = files.collect();
        self.index(room, seq, &files).await?;
        for file in files {
            let pending = Abandoned { uploader: *sender, file };
            if was_held {
                // Another process may be setting the file aside concurrently. This marker stops `discard` from deleting
                // it later.
                self.objects.replace(&name(&file, POSTED), Bytes::from_static(b"\n")).await?;
                self.objects.delete(&pending.marker_name(HELD)).await?;
            }
            self.objects.delete(&pending.marker_name(UPLOADS)).await?;
        }
        Ok(())
    }

    /// Records which files [`Files::erase`] deletes with a message.
    pub async fn index(&self, room: &[u8; 16], seq: u64, files: &[[u8; 16]]) -> Result<(), FilesError> {
        let list: Vec<String> = files.iter().map(|file| hex(file)).collect();
        Ok(self.objects.replace(&message(room, seq), Bytes::from(list.join("\n"))).await?)
    }

    /// Like [`Files::erase`], for several messages of a room. Few messages have files, so one listing replaces most of
    /// the requests.
    pub async fn erase_all(&self, room: &[u8; 16], mut seqs: Vec<u64>) -> Result<(), FilesError> {
        if seqs.len() > MAX_SINGLE_ERASURES {
            let listed = self.objects.list(&format!("messages/{}", hex(room))).await?;
            seqs.retain(|seq| listed.binary_search_by_key(&&message(room, *seq), |object| &object.name).is_ok());
        }
        for seq in seqs {
            self.erase(room, seq).await?;
        }
        Ok(())
    }

    /// Deletes the files of an erased message, and returns their number.
    ///
    /// # Errors
    /// Fails if the store fails. The call can be retried.
    pub async fn erase(&self, room: &[u8; 16], seq: u64) -> Result<usize, FilesError> {
        let message = message(room, seq);
        let files = match self.objects.read(&message).await {
            Ok(files) => files,
            Err(ObjectsError::Missing(_)) => return Ok(0),
            Err(error) => return Err(error.into()),
        };
        let files: Vec<[u8; 16]> = String::from_utf8_lossy(&files).lines().filter_map(unhex).collect();
        for file in &files {
            self.delete(file).await?;
        }
        self.objects.delete(&message).await?;
        Ok(files.len())
    }

    /// Lists the uploads that began before `before_s` (Unix seconds) and are not in any message.
    pub async fn abandoned(&self, before_s: i64) -> Result<Vec<Abandoned>, FilesError> {
        self.list_markers(UPLOADS, before_s).await
    }

    /// Lists the files of held messages, as marked by [`Files::set_aside`].
    pub async fn held(&self) -> Result<Vec<Abandoned>, FilesError> {
        self.list_markers(HELD, i64::MAX).await
    }

    /// Counts the upload markers whose files have no claim, stopping at `limit`. A claimed file's marker may not have
    /// been removed yet, or may remain for years in a store that was copied without deletions.
    pub(crate) async fn count_unclaimed(&self, markers: &[ObjectInfo], limit: usize) -> Result<usize, FilesError> {
        let files: Vec<[u8; 16]> = markers.iter().filter_map(|found| unhex(found.name.rsplit('/').next()?)).collect();
        let claims = files.into_iter().map(|file| async move {
            match self.objects.read(&name(&file, CLAIM)).await {
                Ok(_) => Ok(false),
                Err(ObjectsError::Missing(_)) => Ok(true),
                Err(error) => Err(FilesError::from(error)),
            }
        });
        let (mut claims, mut count) = (stream::iter(claims).buffered(CLAIM_READ_CONCURRENCY), 0);
        while count < limit
            && let Some(is_free) = claims.next().await
        {
            count += usize::from(is_free?);
        }
        Ok(count)
    }

    async fn list_markers(&self, folder: &str, before_s: i64) -> Result<Vec<Abandoned>, FilesError> {
        let found = self.objects.list(folder).await?.into_iter().filter(|found| found.written_s < before_s);
        let read = |name: &str| {
            let (uploader, file) = name.strip_prefix(folder)?.strip_prefix('/')?.split_once('/')?;
            Some(Abandoned { uploader: unhex(uploader)?, file: unhex(file)? })
        };
        Ok(found.filter_map(|found| read(&found.name)).collect())
    }

    /// Records that a file belongs to a held message that has not been posted. It then no longer counts as one of the
    /// user's pending uploads.
    ///
    /// # Errors
    /// Fails if the store fails. The call can be retried.
    pub async fn set_aside(&self, pending: &Abandoned) -> Result<(), FilesError> {
        self.objects.replace(&pending.marker_name(HELD), Bytes::from_static(b"\n")).await?;
        Ok(self.objects.delete(&pending.marker_name(UPLOADS)).await?)
    }

    /// Deletes a file that is in no message, and returns whether it did. A claimed file is kept unless
    /// `claim_is_stale`, which means that the claiming message is known not to exist. The file of a held message that
    /// was later posted is always kept.
    ///
    /// # Errors
    /// Fails if the store fails. The call can be retried.
    pub async fn discard(&self, pending: &Abandoned, claim_is_stale: bool) -> Result<bool, FilesError> {
        if self.claim_for(&pending.file, Bytes::from_static(DELETION_CLAIM)).await? == ClaimOutcome::Unavailable
            && !claim_is_stale
        {
            return Ok(false);
        }
        let is_posted = match self.objects.read(&name(&pending.file, POSTED)).await {
            Ok(_) => true,
            Err(ObjectsError::Missing(_)) => false,
            Err(error) => return Err(error.into()),
        };
        if !is_posted {
            self.delete(&pending.file).await?;
        }
        for folder in [HELD, UPLOADS] {
            self.objects.delete(&pending.marker_name(folder)).await?;
        }
        Ok(!is_posted)
    }

    /// Deletes all objects of a file. The metadata is deleted first, so that the file can no longer be sent.
    async fn delete(&self, file: &[u8; 16]) -> Result<(), FilesError> {
        let mut found = self.objects.list(&folder(file)).await?;
        found.reverse();
        for object in found {
            self.objects.delete(&object.name).await?;
        }
        Ok(())
    }
}

impl Abandoned {
    fn marker_name(&self, folder: &str) -> String {
        format!("{folder}/{}/{}", hex(&self.uploader), hex(&self.file))
    }
}

/// Returns the content of the claim object for a message.
fn claim_value(message: &[&[u8; 16]; 2]) -> Bytes {
    let [room, request] = message.map(|id| hex(id));
    Bytes::from(format!("{room} {request}"))
}

fn message(room: &[u8; 16], seq: u64) -> String {
    format!("messages/{}/{seq}", hex(room))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{metadata, store};
    use crate::ticket::Ticket;
    use crate::upload::MAX_PENDING_UPLOADS;

    async fn uploaded(files: &Files) -> Ticket {
        let ticket = Ticket::generate();
        files.begin(&ticket, &metadata(5)).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        upload.write(b"hello").await.unwrap();
        upload.flush().await.unwrap();
        upload.finish().await.unwrap();
        ticket
    }

    // Promise files-stay-intact.
    #[tokio::test]
    async fn file_belongs_to_one_message_and_is_erased_with_it() {
        let (_folder, files) = store();
        let (ticket, other) = (uploaded(&files).await, uploaded(&files).await);
        let (room, sender) = ([1; 16], metadata(0).uploader);
        let claims = [
            ([1; 16], false, ClaimOutcome::Unavailable),
            ([1; 16], true, ClaimOutcome::Acquired),
            ([1; 16], false, ClaimOutcome::AlreadyOwned),
            ([2; 16], true, ClaimOutcome::Unavailable),
        ];
        for (request, may_be_new, expected) in claims {
            assert_eq!(files.claim(&ticket.id, &[&room, &request], may_be_new).await.unwrap(), expected);
        }
        files.release(&ticket.id, &[&room, &[2; 16]]).await.unwrap();
        assert_eq!(
            files.claim(&ticket.id, &[&room, &[2; 16]], true).await.unwrap(),
            ClaimOutcome::Unavailable,
            "wrong owner released it"
        );
        files.release(&ticket.id, &[&room, &[1; 16]]).await.unwrap();
        assert_eq!(files.claim(&ticket.id, &[&room, &[2; 16]], true).await.unwrap(), ClaimOutcome::Acquired);
        let pending_upload = |file| Abandoned { uploader: sender, file };
        assert!(!files.discard(&pending_upload(ticket.id), false).await.unwrap(), "a claimed file is kept");
        for _ in 0..2 {
            files.keep(&room, 3, &sender, false, [ticket.id].into_iter()).await.unwrap();
        }
        assert_eq!(files.abandoned(i64::MAX).await.unwrap(), [pending_upload(other.id)]);
        assert!(files.abandoned(0).await.unwrap().is_empty());
        assert_eq!([files.erase(&room, 4).await.unwrap(), files.erase(&room, 3).await.unwrap()], [0, 1]);
        assert!(matches!(files.info(&ticket).await, Err(FilesError::Missing)));
        assert!(files.discard(&pending_upload(other.id), false).await.unwrap());
        assert!(files.objects.list("").await.unwrap().is_empty(), "nothing is left");
    }

    #[tokio::test]
    async fn claimed_files_do_not_count_towards_upload_limit() {
        let (_folder, files) = store();
        for sent in [true, false] {
            for _ in 0..MAX_PENDING_UPLOADS {
                let ticket = Ticket::generate();
                files.begin(&ticket, &metadata(5)).await.unwrap();
                if sent {
                    files.claim(&ticket.id, &[&[1; 16], &ticket.id], true).await.unwrap();
                }
            }
        }
        assert!(matches!(files.begin(&Ticket::generate(), &metadata(5)).await, Err(FilesError::TooManyUploads)));
    }

    // Promise erased-is-gone.
    #[tokio::test]
    async fn held_file_is_kept_if_posted_and_deleted_if_rejected() {
        let (_folder, files) = store();
        let (posted, rejected) = (uploaded(&files).await, uploaded(&files).await);
        let (room, sender) = ([1; 16], metadata(0).uploader);
        let held = [posted.id, rejected.id].map(|file| Abandoned { uploader: sender, file });
        for pending in &held {
            assert_eq!(
                files.claim(&pending.file, &[&room, &pending.file], true).await.unwrap(),
                ClaimOutcome::Acquired
            );
            files.set_aside(pending).await.unwrap();
        }
        assert!(files.abandoned(i64::MAX).await.unwrap().is_empty(), "held files do not block uploads");
        assert_eq!(files.held().await.unwrap().len(), 2);
        files.keep(&room, 3, &sender, true, [posted.id].into_iter()).await.unwrap();
        assert_eq!(files.held().await.unwrap(), held[1..]);
        files.set_aside(&held[0]).await.unwrap();
        assert!(!files.discard(&held[0], true).await.unwrap(), "a posted file is never discarded");
        assert!(files.discard(&held[1], true).await.unwrap());
        assert!(files.held().await.unwrap().is_empty() && files.info(&posted).await.is_ok());
        assert!(matches!(files.info(&rejected).await, Err(FilesError::Missing)));
    }
}
