//! Resumable uploads. Data is stored part by part as it arrives, so after any failure an upload resumes from the offset
//! that the store has.

use bytes::Bytes;
use futures_util::TryStreamExt;
use hansard_objects::ObjectsError;
use sha2::{Digest, Sha256};

use crate::about::{About, Info, is_archive, media_type};
use crate::error::FilesError;
use crate::seal::{SEGMENT, Sealer, open, plain_bytes, seal};
use crate::ticket::{Ticket, hex};
use crate::{Files, folder, name};

/// Bytes of a part, unless the line breaks before: what a lost process takes with it, and what an upload needs of memory.
const PART: usize = 4 << 20;

/// Parts of a file. Whoever sends a few bytes at a time gets no further.
const PARTS: usize = 10_000;

/// Files of a person that are in no message, those under way included.
pub const UPLOADS: usize = 50;

const BEGUN: &str = "begun";
const INFO: &str = "info";

/// An upload under way.
pub struct Upload {
    files: Files,
    ticket: Ticket,
    about: About,
    parts: Vec<u64>,
    /// Bytes that are stored.
    offset: u64,
    /// What has come since.
    part: Option<Sealer>,
    /// Of all that was stored, where it all came by this one.
    hash: Option<Sha256>,
}

impl Files {
    /// Begins an upload.
    ///
    /// # Errors
    /// The person has too many, or the store failed.
    pub async fn begin(&self, ticket: &Ticket, about: &About) -> Result<(), FilesError> {
        self.prove().await?;
        let of_person = format!("uploads/{}", hex(&about.uploader));
        let noted = self.objects.list(&of_person).await?;
        if noted.len() >= UPLOADS && self.unclaimed(&noted, UPLOADS).await? >= UPLOADS {
            return Err(FilesError::TooManyUploads);
        }
        // First, so that whatever comes to be is found and tidied up.
        self.objects.create(&format!("{of_person}/{}", hex(&ticket.id)), Bytes::from_static(b"\n")).await?;
        let begun = seal(ticket, BEGUN, about.write().as_bytes());
        Ok(self.objects.create(&name(&ticket.id, BEGUN), begun).await?)
    }

    /// Goes on with an upload, where the store has it.
    ///
    /// # Errors
    /// There is none, or the store failed.
    pub async fn upload(&self, ticket: &Ticket) -> Result<Upload, FilesError> {
        let begun = self.objects.read(&name(&ticket.id, BEGUN)).await?;
        // Who has another key learns no more than who has another id.
        let begun = open(ticket, BEGUN, &begun).map_err(|_| FilesError::Missing)?;
        let about = String::from_utf8(begun).ok().and_then(|text| About::read(&text)).ok_or(FilesError::Damaged)?;
        let (mut parts, mut offset) = (Vec::new(), 0);
        // Their names are their offsets, in digits of one length: they come in order.
        for found in self.objects.list(&folder(&ticket.id)).await? {
            let Some(start) = part_start(&found.name) else { continue };
            if start != offset {
                break;
            }
            parts.push(start);
            offset += plain_bytes(found.bytes).ok_or(FilesError::Damaged)?;
        }
        let hash = (offset == 0).then(Sha256::new);
        Ok(Upload { files: self.clone(), ticket: *ticket, about, parts, offset, part: None, hash })
    }

    /// What is known of a file that is all there.
    ///
    /// # Errors
    /// There is none, parts of it are missing, or the store failed.
    pub async fn info(&self, ticket: &Ticket) -> Result<Info, FilesError> {
        let info = match self.objects.read(&name(&ticket.id, INFO)).await {
            Ok(info) => info,
            // Whoever stored the last part may have been lost before it was written.
            Err(ObjectsError::Missing(_)) => return self.upload(ticket).await?.finish().await,
            Err(error) => return Err(error.into()),
        };
        let info = open(ticket, INFO, &info).map_err(|_| FilesError::Missing)?;
        String::from_utf8(info).ok().and_then(|text| Info::read(&text)).ok_or(FilesError::Damaged)
    }
}

/// The name of a part, and the offset that one stands for.
pub(crate) fn part_name(start: u64) -> String {
    format!("{start:016x}")
}

fn part_start(object: &str) -> Option<u64> {
    let part = object.rsplit('/').next().filter(|part| part.len() == 16)?;
    u64::from_str_radix(part, 16).ok()
}

impl Upload {
    /// What was announced.
    pub fn about(&self) -> &About {
        &self.about
    }

    /// Bytes that are stored.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Whether all of it is.
    pub fn is_whole(&self) -> bool {
        self.offset == self.about.bytes
    }

    /// Takes the next bytes, and stores them as soon as they are a part.
    ///
    /// # Errors
    /// They are too many, or the store failed: then this upload can't go on by this one.
    pub async fn write(&mut self, mut bytes: &[u8]) -> Result<(), FilesError> {
        let waiting = self.part.as_ref().map_or(0, Sealer::plain);
        if self.offset + (waiting + bytes.len()) as u64 > self.about.bytes {
            return Err(FilesError::TooLong);
        }
        while !bytes.is_empty() {
            let part = self.part.get_or_insert_with(|| Sealer::new(&self.ticket, &part_name(self.offset)));
            let (now, later) = bytes.split_at(bytes.len().min(PART - part.plain()));
            part.push(now);
            if let Some(hash) = &mut self.hash {
                hash.update(now);
            }
            bytes = later;
            if part.plain() == PART {
                self.flush().await?;
            }
        }
        Ok(())
    }

    /// Stores what has come since the last part, however little it is.
    ///
    /// # Errors
    /// As [`Upload::write`].
    pub async fn flush(&mut self) -> Result<(), FilesError> {
        let Some(part) = self.part.take() else { return Ok(()) };
        if self.parts.len() >= PARTS {
            return Err(FilesError::TooManyParts);
        }
        let bytes = part.plain() as u64;
        match self.files.objects.create(&name(&self.ticket.id, &part_name(self.offset)), part.finish()).await {
            Ok(()) => {}
            Err(ObjectsError::Exists(_)) => return Err(FilesError::Overtaken),
            Err(error) => return Err(error.into()),
        }
        self.parts.push(self.offset);
        self.offset += bytes;
        Ok(())
    }

    /// Notes what is known of the file, now that all of it is there.
    ///
    /// # Errors
    /// Parts are missing, or the store failed.
    pub async fn finish(self) -> Result<Info, FilesError> {
        if !self.is_whole() {
            return Err(FilesError::Incomplete);
        }
        let Self { files, ticket, about, parts, hash, .. } = self;
        let mut info = Info { about, sha256: [0; 32], media_type: String::new(), parts };
        let file = files.opened(&ticket, &info);
        let (bytes, some) = (info.about.bytes, info.about.bytes.min(SEGMENT as u64));
        let head: Vec<Bytes> = file.read(0..some).try_collect().await?;
        let head = head.concat();
        let tail: Vec<Bytes> =
            if is_archive(&head) { file.read(bytes - some..bytes).try_collect().await? } else { Vec::new() };
        info.media_type = media_type(&head, &tail.concat());
        info.sha256 = match hash {
            Some(hash) => hash.finalize().into(),
            None => {
                let hash = file.read(0..info.about.bytes).try_fold(Sha256::new(), |mut hash, bytes| async move {
                    hash.update(&bytes);
                    Ok(hash)
                });
                hash.await?.finalize().into()
            }
        };
        let sealed = seal(&ticket, INFO, info.write().as_bytes());
        match files.objects.create(&name(&ticket.id, INFO), sealed).await {
            // Somebody else was faster, with the same.
            Ok(()) | Err(ObjectsError::Exists(_)) => Ok(info),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{about, store, text};

    // Promise files-stay-whole: An upload goes on where it broke, at any router, and belongs to one message.
    #[tokio::test]
    async fn a_broken_upload_goes_on_elsewhere_and_all_of_it_is_there() {
        let (_folder, files) = store();
        let (ticket, bytes) = (Ticket::draw(), text(PART + 3 * SEGMENT + 5));
        files.begin(&ticket, &about(bytes.len())).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        upload.write(&bytes[..100]).await.unwrap();
        upload.flush().await.unwrap();
        upload.write(&bytes[100..50_000]).await.unwrap();
        drop(upload);
        assert!(matches!(files.info(&ticket).await, Err(FilesError::Incomplete)));
        let mut other = files.upload(&ticket).await.unwrap();
        let mut late = files.upload(&ticket).await.unwrap();
        assert_eq!(other.offset(), 100, "what was stored");
        for chunk in bytes[100..].chunks(77_777) {
            other.write(chunk).await.unwrap();
        }
        assert!(matches!(other.write(b"x").await, Err(FilesError::TooLong)));
        other.flush().await.unwrap();
        late.write(b"other").await.unwrap();
        assert!(matches!(late.flush().await, Err(FilesError::Overtaken)));
        let info = other.finish().await.unwrap();
        assert_eq!((info.sha256, &*info.media_type), (Sha256::digest(&bytes).into(), "text/plain"));
        assert_eq!(files.info(&ticket).await.unwrap(), info);
        assert!(matches!(files.info(&Ticket { key: [0; 32], ..ticket }).await, Err(FilesError::Missing)));
    }

    #[tokio::test]
    async fn nobody_has_many_uploads_that_are_in_no_message_and_an_empty_file_is_one() {
        let (_folder, files) = store();
        let ticket = Ticket::draw();
        files.begin(&ticket, &about(0)).await.unwrap();
        assert_eq!(files.info(&ticket).await.unwrap().media_type, "application/octet-stream");
        for _ in 1..UPLOADS {
            files.begin(&Ticket::draw(), &about(1)).await.unwrap();
        }
        assert!(matches!(files.begin(&Ticket::draw(), &about(1)).await, Err(FilesError::TooManyUploads)));
        let other = About { uploader: [9; 16], ..about(1) };
        files.begin(&Ticket::draw(), &other).await.unwrap();
    }
}
