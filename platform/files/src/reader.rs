//! Reading a file, or a range of it, in constant memory.

use std::ops::Range;

use bytes::Bytes;
use futures_util::{Stream, stream};

use crate::encryption::{Decryptor, ENCRYPTED_SEGMENT_BYTES, SALT_BYTES, SEGMENT_BYTES, object_bytes};
use crate::error::FilesError;
use crate::metadata::Info;
use crate::ticket::Ticket;
use crate::upload::part_name;
use crate::{Files, name};

const SEGMENTS_PER_READ: u64 = 16;

#[derive(Clone, Debug)]
pub struct FileReader {
    files: Files,
    ticket: Ticket,
    bytes: u64,
    parts: Vec<u64>,
}

impl Files {
    /// Returns a handle for reading the file, without contacting the store.
    pub fn reader(&self, ticket: &Ticket, info: &Info) -> FileReader {
        FileReader { files: self.clone(), ticket: *ticket, bytes: info.metadata.bytes, parts: info.parts.clone() }
    }
}

struct ReadState {
    file: FileReader,
    at: u64,
    end: u64,
    /// The index of the part that was read last, and its decryptor.
    part: Option<(usize, Decryptor)>,
}

impl FileReader {
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Streams the decrypted bytes of `range` in chunks of at most 1 MiB. The range is clamped to the end of the file.
    /// The stream ends with an error if any data is missing or was modified.
    pub fn read(&self, range: Range<u64>) -> impl Stream<Item = Result<Bytes, FilesError>> + Send + use<> {
        let reading = ReadState { file: self.clone(), at: range.start, end: range.end.min(self.bytes), part: None };
        stream::try_unfold(reading, |mut reading| async move {
            if reading.at >= reading.end {
                return Ok(None);
            }
            let chunk = reading.next().await?;
            Ok(Some((chunk, reading)))
        })
    }
}

impl ReadState {
    async fn next(&mut self) -> Result<Bytes, FilesError> {
        let FileReader { files, ticket, bytes, parts } = &self.file;
        let number = parts.partition_point(|start| *start <= self.at).checked_sub(1).ok_or(FilesError::Damaged)?;
        let start = parts[number];
        let length = parts.get(number + 1).unwrap_or(bytes).checked_sub(start).ok_or(FilesError::Damaged)?;
        let (segment, last) = (SEGMENT_BYTES as u64, (length - 1) / SEGMENT_BYTES as u64);
        let from = (self.at - start) / segment;
        let to = last.min(from + SEGMENTS_PER_READ - 1).min((self.end - 1 - start) / segment);
        let (part_object, encrypted_segment) = (part_name(start), ENCRYPTED_SEGMENT_BYTES as u64);
        let object = name(&ticket.id, &part_object);
        if self.part.as_ref().is_none_or(|(known, _)| *known != number) {
            let salt = files.objects.read_range(&object, 0..SALT_BYTES as u64).await?;
            self.part = Some((number, Decryptor::new(ticket, &part_object, &salt)));
        }
        let Some((_, decryptor)) = &self.part else { return Err(FilesError::Damaged) };
        let range = SALT_BYTES as u64 + from * encrypted_segment
            ..object_bytes(length).min(SALT_BYTES as u64 + (to + 1) * encrypted_segment);
        let wanted = (range.end - range.start) as usize;
        let mut read = Vec::from(files.objects.read_range(&object, range).await?);
        if read.len() != wanted {
            return Err(FilesError::Damaged);
        }
        let mut out = Vec::with_capacity(read.len());
        for (number, segment) in (from..).zip(read.chunks_mut(ENCRYPTED_SEGMENT_BYTES)) {
            decryptor.decrypt(number, number == last, segment, &mut out)?;
        }
        let skipped = (self.at - start - from * segment) as usize;
        let kept = out.len().min(skipped + (self.end - self.at) as usize);
        let chunk = Bytes::from(out).slice(skipped..kept);
        self.at += chunk.len() as u64;
        Ok(chunk)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::TryStreamExt;

    use super::*;
    use crate::testkit::{metadata, store, text};

    // Promise files-stay-intact.
    #[tokio::test]
    async fn ranges_are_read_across_part_and_segment_boundaries() {
        let (folder, files) = store();
        let (ticket, bytes) = (Ticket::generate(), text(40 * SEGMENT_BYTES + 9));
        files.begin(&ticket, &metadata(bytes.len())).await.unwrap();
        let mut upload = files.upload(&ticket).await.unwrap();
        for part in
            [&bytes[..SEGMENT_BYTES + 3], &bytes[SEGMENT_BYTES + 3..30 * SEGMENT_BYTES], &bytes[30 * SEGMENT_BYTES..]]
        {
            upload.write(part).await.unwrap();
            upload.flush().await.unwrap();
        }
        let file = files.reader(&ticket, &upload.finish().await.unwrap());
        let read = async |range: Range<usize>| {
            let chunks: Result<Vec<Bytes>, _> = file.read(range.start as u64..range.end as u64).try_collect().await;
            chunks.map(|chunks| chunks.concat())
        };
        let ends = [
            0,
            1,
            SEGMENT_BYTES,
            SEGMENT_BYTES + 3,
            17 * SEGMENT_BYTES,
            30 * SEGMENT_BYTES + 1,
            bytes.len() - 1,
            bytes.len(),
        ];
        for from in ends {
            for to in ends.into_iter().filter(|to| *to >= from) {
                assert!(read(from..to).await.unwrap() == bytes[from..to], "{from}..{to}");
            }
        }
        assert_eq!(read(bytes.len() - 2..usize::MAX).await.unwrap().len(), 2);
        let part = folder.path().join("files").join(name(&ticket.id, &part_name(SEGMENT_BYTES as u64 + 3)));
        let stored = std::fs::read(&part).unwrap();
        std::fs::write(&part, &stored[..SALT_BYTES + 5 * ENCRYPTED_SEGMENT_BYTES]).unwrap();
        assert!(read(0..bytes.len()).await.is_err(), "a truncated part is detected");
        std::fs::remove_file(&part).unwrap();
        assert!(read(0..bytes.len()).await.is_err());
        assert!(read(0..100).await.is_ok());
    }
}
