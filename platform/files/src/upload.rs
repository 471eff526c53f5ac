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

/// The size of a stored part, unless the upload is flushed earlier. It bounds both an upload's memory and the data lost
/// in a crash.
const PART: usize = 4 << 20;

/// The maximum number of parts in a file. It stops clients that send a few bytes at a time.
const PARTS: usize = 10_000;

/// The maximum number of a user's uploads that are not in a message, including incomplete ones.
pub const UPLOADS: usize = 50;

const BEGUN: &str = "begun";
const INFO: &str = "info";

/// An upload in progress.
pub struct Upload {
    files: Files,
    ticket: Ticket,
    about: About,
    parts: Vec<u64>,
    /// The number of bytes stored so far.
    offset: u64,
    /// The bytes received since the last part was stored.
    part: Option<Sealer>,
    /// The running hash of the content. `None` if the upload was resumed, so that this handle has not seen all bytes.
    hash: Option<Sha256>,
}

impl Files {
    /// Begins an upload.
    ///
    /// # Errors
    /// Fails if the user has too many pending uploads, or if the store fails.
    pub async fn begin(&self, ticket: &Ticket, about: &About) -> Result<(), FilesError> {
        self.prove().await?;
        let of_person = format!("uploads/{}", hex(&about.uploader));
        let noted = self.objects.list(&of_person).await?;
        if noted.len() >= UPLOADS && self.unclaimed(&noted, UPLOADS).await? >= UPLOADS {
            return Err(FilesError::TooManyUploads);
        }
        // Create the marker first, so that the cleanup finds every object that is written afterwards.
        self.objects.create(&format!("{of_person}/{}", hex(&ticket.id)), Bytes::from_static(b"\n")).await?;
        let begun = seal(ticket, BEGUN, about.write().as_bytes());
        Ok(self.objects.create(&name(&ticket.id, BEGUN), begun).await?)
    }

    /// Resumes an upload at the offset that the store has reached.
    ///
    /// # Errors
    /// Fails if the upload does not exist, or if the store fails.
    pub async fn upload(&self, ticket: &Ticket) -> Result<Upload, FilesError> {
        let begun = self.objects.read(&name(&ticket.id, BEGUN)).await?;
        // A wrong key must be indistinguishable from a wrong id.
        let begun = open(ticket, BEGUN, &begun).map_err(|_| FilesError::Missing)?;
        let about = String::from_utf8(begun).ok().and_then(|text| About::read(&text)).ok_or(FilesError::Damaged)?;
        let (mut parts, mut offset) = (Vec::new(), 0);
        // Parts are named by their offset in fixed-width hexadecimal, so they are listed in order.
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

    /// Returns the metadata of a completely uploaded file.
    ///
    /// # Errors
    /// Fails if the file does not exist or is incomplete, or if the store fails.
    pub async fn info(&self, ticket: &Ticket) -> Result<Info, FilesError> {
        let info = match self.objects.read(&name(&ticket.id, INFO)).await {
            Ok(info) => info,
            // The process that stored the last part may have crashed before it wrote the metadata.
            Err(ObjectsError::Missing(_)) => return self.upload(ticket).await?.finish().await,
            Err(error) => return Err(error.into()),
        };
        let info = open(ticket, INFO, &info).map_err(|_| FilesError::Missing)?;
        String::from_utf8(info).ok().and_then(|text| Info::read(&text)).ok_or(FilesError::Damaged)
    }
}

/// Returns the name of the part that starts at offset `start`.
pub(crate) fn part_name(start: u64) -> String {
    format!("{start:016x}")
}

fn part_start(object: &str) -> Option<u64> {
    let part = object.rsplit('/').next().filter(|part| part.len() == 16)?;
    u64::from_str_radix(part, 16).ok()
}

impl Upload {
    pub fn about(&self) -> &About {
        &self.about
    }

    /// Returns the number of bytes stored so far.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Returns whether all declared bytes are stored.
    pub fn is_whole(&self) -> bool {
        self.offset == self.about.bytes
    }

    /// Appends bytes, and stores each part as soon as it is full.
    ///
    /// # Errors
    /// Fails if the bytes exceed the declared size, or if the store fails. This handle must not be used after an error.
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

    /// Stores the buffered bytes as a part, however few they are.
    ///
    /// # Errors
    /// See [`Upload::write`].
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

    /// Completes the upload: computes and stores the file's hash and media type.
    ///
    /// # Errors
    /// Fails if parts are missing, or if the store fails.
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
            // If the object exists, another process has already written the same metadata.
            Ok(()) | Err(ObjectsError::Exists(_)) => Ok(info),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{about, store, text};

    // Promise files-stay-whole: An interrupted upload resumes at any router, and belongs to one message.
    #[tokio::test]
    async fn interrupted_upload_resumes_from_stored_offset() {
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
        assert_eq!(other.offset(), 100, "only flushed bytes are stored");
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
    async fn pending_uploads_are_limited_per_user() {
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
