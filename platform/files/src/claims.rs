//! Ties a file to the one message that claims it. A claimed file is kept as long as its message is.

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use hansard_objects::{ObjectInfo, ObjectsError};

use crate::error::FilesError;
use crate::ticket::{hex, unhex};
use crate::{Files, folder, name};

const CLAIM: &str = "claim";
/// The marker object next to a file whose message was held for review and has since been posted.
const SAID: &str = "said";
/// The folders of markers for files that are in no posted message: unsent uploads, and files of held messages.
const UPLOADS: &str = "uploads";
const UNSAID: &str = "unsaid";
/// The number of claims that are read concurrently.
const AT_ONCE: usize = 16;
/// The claim on a file that is being deleted, in place of a message.
const NOBODY: &[u8] = b"nobody";

/// The outcome of claiming a file for a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Claimed {
    /// The file now belongs to the message.
    Now,
    /// The file already belonged to the message, so this is a retry.
    Before,
    /// The file belongs to another message or is being deleted, or a new claim was not allowed.
    Never,
}

/// A file that is not in any posted message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Abandoned {
    pub uploader: [u8; 16],
    /// The file's id.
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
    ) -> Result<Claimed, FilesError> {
        let whom = whom(message);
        if may_be_new {
            return self.claim_for(file, whom).await;
        }
        match self.objects.read(&name(file, CLAIM)).await {
            Ok(claimed) if claimed == whom => Ok(Claimed::Before),
            Ok(_) | Err(ObjectsError::Missing(_)) => Ok(Claimed::Never),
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
            Ok(claimed) if claimed == whom(message) => Ok(self.objects.delete(&claim).await?),
            Ok(_) | Err(ObjectsError::Missing(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn claim_for(&self, file: &[u8; 16], whom: Bytes) -> Result<Claimed, FilesError> {
        let claim = name(file, CLAIM);
        match self.objects.create(&claim, whom.clone()).await {
            Ok(()) => Ok(Claimed::Now),
            Err(ObjectsError::Exists(_)) if self.objects.read(&claim).await? == whom => Ok(Claimed::Before),
            Err(ObjectsError::Exists(_)) => Ok(Claimed::Never),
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
        let list: Vec<String> = files.iter().map(|file| hex(file)).collect();
        self.objects.replace(&message(room, seq), Bytes::from(list.join("\n"))).await?;
        for file in files {
            let of = Abandoned { uploader: *sender, file };
            if was_held {
                // Another process may be setting the file aside concurrently. This marker stops `discard` from deleting
                // it later.
                self.objects.replace(&name(&file, SAID), Bytes::from_static(b"\n")).await?;
                self.objects.delete(&of.place(UNSAID)).await?;
            }
            self.objects.delete(&of.place(UPLOADS)).await?;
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
    ///
    /// # Errors
    /// Fails if the store fails.
    pub async fn abandoned(&self, before_s: i64) -> Result<Vec<Abandoned>, FilesError> {
        self.without_room(UPLOADS, before_s).await
    }

    /// Lists the files that were marked by [`Files::set_aside`].
    ///
    /// # Errors
    /// Fails if the store fails.
    pub async fn unsaid(&self) -> Result<Vec<Abandoned>, FilesError> {
        self.without_room(UNSAID, i64::MAX).await
    }

    /// Counts the upload markers whose files have no claim, stopping at `limit`. A claimed file's marker may not have
    /// been removed yet, or may remain for years in a store that was copied without deletions.
    pub(crate) async fn unclaimed(&self, noted: &[ObjectInfo], most: usize) -> Result<usize, FilesError> {
        let files: Vec<[u8; 16]> = noted.iter().filter_map(|found| unhex(found.name.rsplit('/').next()?)).collect();
        let claims = files.into_iter().map(|file| async move {
            match self.objects.read(&name(&file, CLAIM)).await {
                Ok(_) => Ok(false),
                Err(ObjectsError::Missing(_)) => Ok(true),
                Err(error) => Err(FilesError::from(error)),
            }
        });
        let (mut claims, mut count) = (stream::iter(claims).buffered(AT_ONCE), 0);
        while count < most
            && let Some(is_free) = claims.next().await
        {
            count += usize::from(is_free?);
        }
        Ok(count)
    }

    async fn without_room(&self, folder: &str, before_s: i64) -> Result<Vec<Abandoned>, FilesError> {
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
    pub async fn set_aside(&self, of: &Abandoned) -> Result<(), FilesError> {
        self.objects.replace(&of.place(UNSAID), Bytes::from_static(b"\n")).await?;
        Ok(self.objects.delete(&of.place(UPLOADS)).await?)
    }

    /// Deletes a file that is in no message, and returns whether it did. A claimed file is kept unless
    /// `claim_is_stale`, which means that the claiming message is known not to exist. The file of a held message that
    /// was later posted is always kept.
    ///
    /// # Errors
    /// Fails if the store fails. The call can be retried.
    pub async fn discard(&self, of: &Abandoned, claimed_in_vain: bool) -> Result<bool, FilesError> {
        if self.claim_for(&of.file, Bytes::from_static(NOBODY)).await? == Claimed::Never && !claimed_in_vain {
            return Ok(false);
        }
        let is_said = match self.objects.read(&name(&of.file, SAID)).await {
            Ok(_) => true,
            Err(ObjectsError::Missing(_)) => false,
            Err(error) => return Err(error.into()),
        };
        if !is_said {
            self.delete(&of.file).await?;
        }
        for folder in [UNSAID, UPLOADS] {
            self.objects.delete(&of.place(folder)).await?;
        }
        Ok(!is_said)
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
    /// Returns the name of the file's marker object in `folder`.
    fn place(&self, folder: &str) -> String {
        format!("{folder}/{}/{}", hex(&self.uploader), hex(&self.file))
    }
}

/// Returns the content of the claim object for a message.
fn whom(message: &[&[u8; 16]; 2]) -> Bytes {
    let [room, request] = message.map(|id| hex(id));
    Bytes::from(format!("{room} {request}"))
}

fn message(room: &[u8; 16], seq: u64) -> String {
    format!("messages/{}/{seq}", hex(room))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{about, store};
    use crate::ticket::Ticket;
    use crate::upload::UPLOADS;

    async fn uploaded(files: &Files) -> Ticket {
        let ticket = Ticket::draw();
        files.begin(&ticket, &about(5)).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        upload.write(b"hello").await.unwrap();
        upload.flush().await.unwrap();
        upload.finish().await.unwrap();
        ticket
    }

    // Promise files-stay-whole.
    #[tokio::test]
    async fn file_belongs_to_one_message_and_is_erased_with_it() {
        let (_folder, files) = store();
        let (ticket, other) = (uploaded(&files).await, uploaded(&files).await);
        let (room, sender) = ([1; 16], about(0).uploader);
        let claims = [
            ([1; 16], false, Claimed::Never),
            ([1; 16], true, Claimed::Now),
            ([1; 16], false, Claimed::Before),
            ([2; 16], true, Claimed::Never),
        ];
        for (request, may_be_new, taken) in claims {
            assert_eq!(files.claim(&ticket.id, &[&room, &request], may_be_new).await.unwrap(), taken);
        }
        files.release(&ticket.id, &[&room, &[2; 16]]).await.unwrap();
        assert_eq!(
            files.claim(&ticket.id, &[&room, &[2; 16]], true).await.unwrap(),
            Claimed::Never,
            "wrong owner released it"
        );
        files.release(&ticket.id, &[&room, &[1; 16]]).await.unwrap();
        assert_eq!(files.claim(&ticket.id, &[&room, &[2; 16]], true).await.unwrap(), Claimed::Now);
        let unsent = |file| Abandoned { uploader: sender, file };
        assert!(!files.discard(&unsent(ticket.id), false).await.unwrap(), "a claimed file is kept");
        for _ in 0..2 {
            files.keep(&room, 3, &sender, false, [ticket.id].into_iter()).await.unwrap();
        }
        assert_eq!(files.abandoned(i64::MAX).await.unwrap(), [unsent(other.id)]);
        assert!(files.abandoned(0).await.unwrap().is_empty());
        assert_eq!([files.erase(&room, 4).await.unwrap(), files.erase(&room, 3).await.unwrap()], [0, 1]);
        assert!(matches!(files.info(&ticket).await, Err(FilesError::Missing)));
        assert!(files.discard(&unsent(other.id), false).await.unwrap());
        assert!(files.objects.list("").await.unwrap().is_empty(), "nothing is left");
    }

    #[tokio::test]
    async fn claimed_files_do_not_count_towards_upload_limit() {
        let (_folder, files) = store();
        for sent in [true, false] {
            for _ in 0..UPLOADS {
                let ticket = Ticket::draw();
                files.begin(&ticket, &about(5)).await.unwrap();
                if sent {
                    files.claim(&ticket.id, &[&[1; 16], &ticket.id], true).await.unwrap();
                }
            }
        }
        assert!(matches!(files.begin(&Ticket::draw(), &about(5)).await, Err(FilesError::TooManyUploads)));
    }

    // Promise erased-is-gone.
    #[tokio::test]
    async fn held_file_is_kept_if_posted_and_deleted_if_rejected() {
        let (_folder, files) = store();
        let (said, rejected) = (uploaded(&files).await, uploaded(&files).await);
        let (room, sender) = ([1; 16], about(0).uploader);
        let unsaid = [said.id, rejected.id].map(|file| Abandoned { uploader: sender, file });
        for of in &unsaid {
            assert_eq!(files.claim(&of.file, &[&room, &of.file], true).await.unwrap(), Claimed::Now);
            files.set_aside(of).await.unwrap();
        }
        assert!(files.abandoned(i64::MAX).await.unwrap().is_empty(), "held files do not block uploads");
        assert_eq!(files.unsaid().await.unwrap().len(), 2);
        files.keep(&room, 3, &sender, true, [said.id].into_iter()).await.unwrap();
        assert_eq!(files.unsaid().await.unwrap(), unsaid[1..]);
        files.set_aside(&unsaid[0]).await.unwrap();
        assert!(!files.discard(&unsaid[0], true).await.unwrap(), "a posted file is never discarded");
        assert!(files.discard(&unsaid[1], true).await.unwrap());
        assert!(files.unsaid().await.unwrap().is_empty() && files.info(&said).await.is_ok());
        assert!(matches!(files.info(&rejected).await, Err(FilesError::Missing)));
    }
}
