//! Reading a file, or a range of it, in constant memory.

use std::ops::Range;

use bytes::Bytes;
use futures_util::{Stream, stream};

use crate::about::Info;
use crate::error::FilesError;
use crate::seal::{Opener, SALT, SEALED, SEGMENT, object_bytes};
use crate::ticket::Ticket;
use crate::upload::part_name;
use crate::{Files, name};

/// The maximum number of segments fetched in one request.
const SEGMENTS: u64 = 16;

/// A handle for reading a stored file.
#[derive(Clone, Debug)]
pub struct Opened {
    files: Files,
    ticket: Ticket,
    bytes: u64,
    parts: Vec<u64>,
}

impl Files {
    /// Returns a handle for reading the file, without contacting the store.
    pub fn opened(&self, ticket: &Ticket, info: &Info) -> Opened {
        Opened { files: self.clone(), ticket: *ticket, bytes: info.about.bytes, parts: info.parts.clone() }
    }
}

/// The state of a read in progress.
struct Reading {
    of: Opened,
    at: u64,
    end: u64,
    /// The index of the part that was read last, and its decryptor.
    part: Option<(usize, Opener)>,
}

impl Opened {
    /// Returns the size of the file.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Streams the decrypted bytes of `range` in chunks of at most 1 MiB. The range is clamped to the end of the file.
    /// The stream ends with an error if any data is missing or was modified.
    pub fn read(&self, range: Range<u64>) -> impl Stream<Item = Result<Bytes, FilesError>> + Send + use<> {
        let reading = Reading { of: self.clone(), at: range.start, end: range.end.min(self.bytes), part: None };
        stream::try_unfold(reading, |mut reading| async move {
            if reading.at >= reading.end {
                return Ok(None);
            }
            let piece = reading.next().await?;
            Ok(Some((piece, reading)))
        })
    }
}

impl Reading {
    async fn next(&mut self) -> Result<Bytes, FilesError> {
        let Opened { files, ticket, bytes, parts } = &self.of;
        let number = parts.partition_point(|start| *start <= self.at).checked_sub(1).ok_or(FilesError::Damaged)?;
        let start = parts[number];
        let length = parts.get(number + 1).unwrap_or(bytes).checked_sub(start).ok_or(FilesError::Damaged)?;
        let (segment, last) = (SEGMENT as u64, (length - 1) / SEGMENT as u64);
        let from = (self.at - start) / segment;
        let to = last.min(from + SEGMENTS - 1).min((self.end - 1 - start) / segment);
        let (what, sealed) = (part_name(start), SEALED as u64);
        let object = name(&ticket.id, &what);
        if self.part.as_ref().is_none_or(|(known, _)| *known != number) {
            let salt = files.objects.read_range(&object, 0..SALT as u64).await?;
            self.part = Some((number, Opener::new(ticket, &what, &salt)));
        }
        let Some((_, opener)) = &self.part else { return Err(FilesError::Damaged) };
        let range = SALT as u64 + from * sealed..object_bytes(length).min(SALT as u64 + (to + 1) * sealed);
        let wanted = (range.end - range.start) as usize;
        let mut read = Vec::from(files.objects.read_range(&object, range).await?);
        if read.len() != wanted {
            return Err(FilesError::Damaged);
        }
        let mut out = Vec::with_capacity(read.len());
        for (number, segment) in (from..).zip(read.chunks_mut(SEALED)) {
            opener.open(number, number == last, segment, &mut out)?;
        }
        let skipped = (self.at - start - from * segment) as usize;
        let kept = out.len().min(skipped + (self.end - self.at) as usize);
        let piece = Bytes::from(out).slice(skipped..kept);
        self.at += piece.len() as u64;
        Ok(piece)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::TryStreamExt;

    use super::*;
    use crate::testkit::{about, store, text};

    // Promise files-stay-whole.
    #[tokio::test]
    async fn ranges_are_read_across_part_and_segment_boundaries() {
        let (folder, files) = store();
        let (ticket, bytes) = (Ticket::draw(), text(40 * SEGMENT + 9));
        files.begin(&ticket, &about(bytes.len())).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        for part in [&bytes[..SEGMENT + 3], &bytes[SEGMENT + 3..30 * SEGMENT], &bytes[30 * SEGMENT..]] {
            upload.write(part).await.unwrap();
            upload.flush().await.unwrap();
        }
        let file = files.opened(&ticket, &upload.finish().await.unwrap());
        let read = async |range: Range<usize>| {
            let pieces: Result<Vec<Bytes>, _> = file.read(range.start as u64..range.end as u64).try_collect().await;
            pieces.map(|pieces| pieces.concat())
        };
        let ends = [0, 1, SEGMENT, SEGMENT + 3, 17 * SEGMENT, 30 * SEGMENT + 1, bytes.len() - 1, bytes.len()];
        for from in ends {
            for to in ends.into_iter().filter(|to| *to >= from) {
                assert!(read(from..to).await.unwrap() == bytes[from..to], "{from}..{to}");
            }
        }
        assert_eq!(read(bytes.len() - 2..usize::MAX).await.unwrap().len(), 2);
        let part = folder.path().join("files").join(name(&ticket.id, &part_name(SEGMENT as u64 + 3)));
        let stored = std::fs::read(&part).unwrap();
        std::fs::write(&part, &stored[..SALT + 5 * SEALED]).unwrap();
        assert!(read(0..bytes.len()).await.is_err(), "a truncated part is detected");
        std::fs::remove_file(&part).unwrap();
        assert!(read(0..bytes.len()).await.is_err());
        assert!(read(0..100).await.is_ok());
    }
}
