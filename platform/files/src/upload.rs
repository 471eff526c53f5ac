//! Resumable uploads. Data is stored part by part as it arrives, so after any failure an upload resumes from the offset
//! that the store has.

use bytes::Bytes;
use futures_util::TryStreamExt;
use hansard_objects::ObjectsError;
use sha2::{Digest, Sha256};

use crate::encryption::{Encryptor, SEGMENT_BYTES, decrypt, encrypt, plain_bytes};
use crate::error::FilesError;
use crate::metadata::{Info, UploadMetadata, is_archive, media_type};
use crate::ticket::{Ticket, hex};
use crate::{Files, folder, name};

/// The size of a stored part, unless the upload is flushed earlier. It bounds both an upload's memory and the data lost
/// in a crash.
const PART_BYTES: usize = 4 << 20;

/// The maximum number of parts in a file. It stops clients that send a few bytes at a time.
const MAX_PARTS: usize = 10_000;

/// The maximum number of a user's uploads that are not in a message, including incomplete ones.
pub const MAX_PENDING_UPLOADS: usize = 50;

const BEGUN: &str = "begun";
const INFO: &str = "info";

pub struct Upload {
    files: Files,
    ticket: Ticket,
    metadata: UploadMetadata,
    parts: Vec<u64>,
    /// The number of bytes stored so far.
    offset: u64,
    /// The bytes received since the last part was stored.
    part: Option<Encryptor>,
    /// The running hash of the content. `None` if the upload was resumed, so that this handle has not seen all bytes.
    hash: Option<Sha256>,
}

impl Files {
    /// Begins an upload. Refuses it if the user has too many pending uploads.
    pub async fn begin(&self, ticket: &Ticket, metadata: &UploadMetadata) -> Result<(), FilesError> {
        self.check_conditional_writes().await?;
        let user_prefix = format!("uploads/{}", hex(&metadata.uploader));
        let markers = self.objects.list(&user_prefix).await?;
        if markers.len() >= MAX_PENDING_UPLOADS
            && self.count_unclaimed(&markers, MAX_PENDING_UPLOADS).await? >= MAX_PENDING_UPLOADS
        {
            return Err(FilesError::TooManyUploads);
        }
        // Create the marker first, so that the cleanup finds every object that is written afterwards.
        self.objects.create(&format!("{user_prefix}/{}", hex(&ticket.id)), Bytes::from_static(b"\n")).await?;
        let begun = encrypt(ticket, BEGUN, metadata.encode().as_bytes());
        Ok(self.objects.create(&name(&ticket.id, BEGUN), begun).await?)
    }

    /// Resumes an upload at the offset that the store has reached.
    pub async fn upload(&self, ticket: &Ticket) -> Result<Upload, FilesError> {
        let begun = self.objects.read(&name(&ticket.id, BEGUN)).await?;
        // A wrong key must be indistinguishable from a wrong id.
        let begun = decrypt(ticket, BEGUN, &begun).map_err(|_| FilesError::Missing)?;
        let metadata =
            String::from_utf8(begun).ok().and_then(|text| UploadMetadata::decode(&text)).ok_or(FilesError::Damaged)?;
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
        Ok(Upload { files: self.clone(), ticket: *ticket, metadata, parts, offset, part: None, hash })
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
        let info = decrypt(ticket, INFO, &info).map_err(|_| FilesError::Missing)?;
        String::from_utf8(info).ok().and_then(|text| Info::decode(&text)).ok_or(FilesError::Damaged)
    }
}

pub(crate) fn part_name(start: u64) -> String {
    format!("{start:016x}")
}

fn part_start(object: &str) -> Option<u64> {
    let part = object.rsplit('/').next().filter(|part| part.len() == 16)?;
    u64::from_str_radix(part, 16).ok()
}

impl Upload {
    pub fn metadata(&self) -> &UploadMetadata {
        &self.metadata
    }

    /// Returns the number of bytes stored so far.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    pub fn is_complete(&self) -> bool {
        self.offset == self.metadata.bytes
    }

    /// Appends bytes, and stores each part as soon as it is full.
    ///
    /// # Errors
    /// Fails if the bytes exceed the declared size, or if the store fails. This handle must not be used after an error.
    pub async fn write(&mut self, mut bytes: &[u8]) -> Result<(), FilesError> {
        let buffered = self.part.as_ref().map_or(0, Encryptor::plain_len);
        if self.offset + (buffered + bytes.len()) as u64 > self.metadata.bytes {
            return Err(FilesError::TooLong);
        }
        while !bytes.is_empty() {
            let part = self.part.get_or_insert_with(|| Encryptor::new(&self.ticket, &part_name(self.offset)));
            let (now, later) = bytes.split_at(bytes.len().min(PART_BYTES - part.plain_len()));
            part.push(now);
            if let Some(hash) = &mut self.hash {
                hash.update(now);
            }
            bytes = later;
            if part.plain_len() == PART_BYTES {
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
        if self.parts.len() >= MAX_PARTS {
            return Err(FilesError::TooManyParts);
        }
        let bytes = part.plain_len() as u64;
        match self.files.objects.create(&name(&self.ticket.id, &part_name(self.offset)), part.finish()).await {
            Ok(()) => {}
            Err(ObjectsError::Exists(_)) => return Err(FilesError::ConcurrentWrite),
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
        if !self.is_complete() {
            return Err(FilesError::Incomplete);
        }
        let Self { files, ticket, metadata, parts, hash, .. } = self;
        let mut info = Info { metadata, sha256: [0; 32], media_type: String::new(), parts };
        let file = files.reader(&ticket, &info);
        let (bytes, sample_bytes) = (info.metadata.bytes, info.metadata.bytes.min(SEGMENT_BYTES as u64));
        let head: Vec<Bytes> = file.read(0..sample_bytes).try_collect().await?;
        let head = head.concat();
        let tail: Vec<Bytes> =
            if is_archive(&head) { file.read(bytes - sample_bytes..bytes).try_collect().await? } else { Vec::new() };
        info.media_type = media_type(&head, &tail.concat());
        info.sha256 = match hash {
            Some(hash) => hash.finalize().into(),
            None => {
                let hash = file.read(0..info.metadata.bytes).try_fold(Sha256::new(), |mut hash, bytes| async move {
                    hash.update(&bytes);
                    Ok(hash)
                });
                hash.await?.finalize().into()
            }
        };
        let encrypted = encrypt(&ticket, INFO, info.encode().as_bytes());
        match files.objects.create(&name(&ticket.id, INFO), encrypted).await {
            // If the object exists, another process has already written the same metadata.
            Ok(()) | Err(ObjectsError::Exists(_)) => Ok(info),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::{metadata, store, text};

    // Promise files-stay-intact: An interrupted upload resumes at any router, and belongs to one message.
    #[tokio::test]
    async fn interrupted_upload_resumes_from_stored_offset() {
        let (_folder, files) = store();
        let (ticket, bytes) = (Ticket::generate(), text(PART_BYTES + 3 * SEGMENT_BYTES + 5));
        files.begin(&ticket, &metadata(bytes.len())).await.unwrap();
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
        assert!(matches!(late.flush().await, Err(FilesError::ConcurrentWrite)));
        let info = other.finish().await.unwrap();
        assert_eq!((info.sha256, &*info.media_type), (Sha256::digest(&bytes).into(), "text/plain"));
        assert_eq!(files.info(&ticket).await.unwrap(), info);
        assert!(matches!(files.info(&Ticket { key: [0; 32], ..ticket }).await, Err(FilesError::Missing)));
    }

    #[tokio::test]
    async fn pending_uploads_are_limited_per_user() {
        let (_folder, files) = store();
        let ticket = Ticket::generate();
        files.begin(&ticket, &metadata(0)).await.unwrap();
        assert_eq!(files.info(&ticket).await.unwrap().media_type, "application/octet-stream");
        for _ in 1..MAX_PENDING_UPLOADS {
            files.begin(&Ticket::generate(), &metadata(1)).await.unwrap();
        }
        assert!(matches!(files.begin(&Ticket::generate(), &metadata(1)).await, Err(FilesError::TooManyUploads)));
        let other = UploadMetadata { uploader: [9; 16], ..metadata(1) };
        files.begin(&Ticket::generate(), &other).await.unwrap();
    }
}
