//! Ties a file to the one message that claims it. A claimed file is kept as long as its message is.

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use hansard_objects::{ObjectInfo, ObjectsError};

use crate::error::FilesError;
use crate::ticket::{hex, unhex};
use crate::{Files, folder, name};

const CLAIM: &str = "claim";
/// Beside a file whose message was held: it is said by now.
const SAID: &str = "said";
/// Folders of files that no room has.
const UPLOADS: &str = "uploads";
const UNSAID: &str = "unsaid";
/// Claims that are read at a time.
const AT_ONCE: usize = 16;
/// In the place of a message: the file is being deleted.
const NOBODY: &[u8] = b"nobody";

/// The outcome of claiming a file for a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Claimed {
    /// The message's, from now on.
    Now,
    /// The message's already: it is repeated.
    Before,
    /// Another one's, or nobody's any more.
    Never,
}

/// A file that is in no message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Abandoned {
    /// Who uploaded it.
    pub uploader: [u8; 16],
    /// Its id.
    pub file: [u8; 16],
}

impl Files {
    /// Takes a file for a message: it is no other one's from then on. `message` is what only this one has, and a retry of it too: its room and
    /// its request. Unless it `may_be_new`, it must be the message's already.
    ///
    /// # Errors
    /// The store failed: it may be the message's or not.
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

    /// Gives a file back that was taken for a message which was refused: another one may take it.
    ///
    /// # Errors
    /// The store failed: it may be the message's still.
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

    /// Notes that a message has these files; whether it `was_held` before it was said. Saying it again changes nothing.
    ///
    /// # Errors
    /// The store failed: say it again.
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
                // Somebody may be setting it aside at this moment.
                self.objects.replace(&name(&file, SAID), Bytes::from_static(b"\n")).await?;
                self.objects.delete(&of.place(UNSAID)).await?;
            }
            self.objects.delete(&of.place(UPLOADS)).await?;
        }
        Ok(())
    }

    /// Deletes the files of a message that is gone; how many there were.
    ///
    /// # Errors
    /// The store failed: say it again.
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

    /// Files that are in no message, and whose uploads began before then, seconds since 1970.
    ///
    /// # Errors
    /// The store failed.
    pub async fn abandoned(&self, before_s: i64) -> Result<Vec<Abandoned>, FilesError> {
        self.without_room(UPLOADS, before_s).await
    }

    /// Files that [`Files::set_aside`] knows of.
    ///
    /// # Errors
    /// The store failed.
    pub async fn unsaid(&self) -> Result<Vec<Abandoned>, FilesError> {
        self.without_room(UNSAID, i64::MAX).await
    }

    /// How many of these notes are of files that no message has taken, up to `most`. The others are in one, though it may not be noted yet; in
    /// a store that was copied without deletions it may be years since.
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

    /// Notes that a file is in a message that was held and not said: it is no upload of the person's any more.
    ///
    /// # Errors
    /// The store failed: say it again.
    pub async fn set_aside(&self, of: &Abandoned) -> Result<(), FilesError> {
        self.objects.replace(&of.place(UNSAID), Bytes::from_static(b"\n")).await?;
        Ok(self.objects.delete(&of.place(UPLOADS)).await?)
    }

    /// Deletes a file that is in no message. False if one has claimed it, unless it is known that there is no such message; or if one that was
    /// held has it.
    ///
    /// # Errors
    /// The store failed: say it again.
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

    /// Deletes all objects of a file, what is known of it first: nobody can send it from then on.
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
    /// Where it is noted.
    fn place(&self, folder: &str) -> String {
        format!("{folder}/{}/{}", hex(&self.uploader), hex(&self.file))
    }
}

/// A message, as claims name it.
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
    async fn a_file_is_one_messages_and_goes_with_it() {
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
            "not by another one"
        );
        files.release(&ticket.id, &[&room, &[1; 16]]).await.unwrap();
        assert_eq!(files.claim(&ticket.id, &[&room, &[2; 16]], true).await.unwrap(), Claimed::Now);
        let unsent = |file| Abandoned { uploader: sender, file };
        assert!(!files.discard(&unsent(ticket.id), false).await.unwrap(), "a message may come");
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
    async fn who_has_sent_many_files_sends_more_however_long_that_is_not_noted() {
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
    async fn a_file_of_a_message_that_is_held_stays_until_that_is_said_or_gone() {
        let (_folder, files) = store();
        let (said, rejected) = (uploaded(&files).await, uploaded(&files).await);
        let (room, sender) = ([1; 16], about(0).uploader);
        let unsaid = [said.id, rejected.id].map(|file| Abandoned { uploader: sender, file });
        for of in &unsaid {
            assert_eq!(files.claim(&of.file, &[&room, &of.file], true).await.unwrap(), Claimed::Now);
            files.set_aside(of).await.unwrap();
        }
        assert!(files.abandoned(i64::MAX).await.unwrap().is_empty(), "they do not block further uploads");
        assert_eq!(files.unsaid().await.unwrap().len(), 2);
        files.keep(&room, 3, &sender, true, [said.id].into_iter()).await.unwrap();
        assert_eq!(files.unsaid().await.unwrap(), unsaid[1..]);
        files.set_aside(&unsaid[0]).await.unwrap();
        assert!(!files.discard(&unsaid[0], true).await.unwrap(), "who was late takes nothing away");
        assert!(files.discard(&unsaid[1], true).await.unwrap());
        assert!(files.unsaid().await.unwrap().is_empty() && files.info(&said).await.is_ok());
        assert!(matches!(files.info(&rejected).await, Err(FilesError::Missing)));
    }
}
