//! Detects how a file is packed while it is streamed to a scanner, including inside archives, e-mails and PDF
//! documents.
//!
//! A [`Stream`] looks for signatures. What is compressed or encoded there is a [`Part`](part::Part), which is unpacked
//! into further streams. Nothing is stored on the way. A 7z archive says only at its end how it is unpacked, so a file
//! with one is read again.

mod bzip2;
mod cabinet;
mod deflate;
mod lzma;
mod mail;
mod part;
mod pdf;
mod seven_zip;
mod signatures;
mod stream;
mod xz;

use std::collections::BTreeMap;

use self::part::Folder;
use self::stream::Stream;
use crate::packing::{Packing, Packings};

/// Compressed or encoded parts within each other that are looked into.
const DEEPEST: usize = 8;
/// How often a file is read at most: once, and once more for each depth of 7z archives.
const READINGS: u8 = 4;
/// Bytes that are unpacked in one reading at most.
const MOST_UNPACKED: u64 = 1 << 30;
/// Bytes of memory that unpacking one file takes at most: the window of `xz -9`, and some for what is within.
const MOST_HELD: u64 = 80 << 20;
/// Bytes that are unpacked at a time. Each part and block counts for so many more, as beginning one costs about as much.
const PIECE: usize = 32 << 10;

/// Finds the packings of one file, which it is fed piece by piece.
pub(crate) struct PackingDetector {
    stream: Stream,
    found: FileState,
    reading: u8,
}

impl PackingDetector {
    pub(crate) fn new() -> Self {
        Self { stream: Stream::new(StreamPath::new()), found: FileState::default(), reading: 1 }
    }

    /// Looks at the next bytes.
    pub(crate) fn take(&mut self, bytes: &[u8]) {
        self.stream.take(bytes, &mut self.found);
    }

    /// The packings that were met, once all of the file has come. If there may be more, also who is to take the file
    /// again from its beginning.
    pub(crate) fn finish(self) -> (Packings, Option<Self>) {
        let Self { stream, mut found, reading } = self;
        stream.finish(&mut found);
        if found.must_read_again && reading == READINGS {
            found.packings.add(Packing::TooMuch);
        }
        let packings = found.packings;
        let again = (found.must_read_again && reading < READINGS).then(|| {
            let found = FileState { unpacked_bytes: 0, must_read_again: false, ..found };
            Self { stream: Stream::new(StreamPath::new()), found, reading: reading + 1 }
        });
        (packings, again)
    }
}

/// Where a stream is in the file, the same in each reading: for each part around it, where that begins and which of its
/// members this is.
type StreamPath = Vec<(u64, u64)>;

/// The findings and budgets that all streams of a file share.
#[derive(Default)]
struct FileState {
    packings: Packings,
    unpacked_bytes: u64,
    held_bytes: u64,
    /// What the headers of 7z archives say, by the stream and the offset at which each archive begins.
    seven_zips: BTreeMap<(StreamPath, u64), Vec<Folder>>,
    must_read_again: bool,
}

impl FileState {
    /// Counts work; returns whether more may be done.
    fn spend(&mut self, bytes: u64) -> bool {
        self.unpacked_bytes += bytes;
        self.allow(self.unpacked_bytes <= MOST_UNPACKED)
    }

    /// Counts memory, if so much is left.
    fn hold(&mut self, bytes: u64) -> bool {
        let is_left = bytes <= MOST_HELD - self.held_bytes;
        if is_left {
            self.held_bytes += bytes;
        }
        self.allow(is_left)
    }

    fn release(&mut self, bytes: u64) {
        self.held_bytes -= bytes;
    }

    fn allow(&mut self, is_within_bounds: bool) -> bool {
        if !is_within_bounds {
            self.packings.add(Packing::TooMuch);
        }
        is_within_bounds
    }
}

#[cfg(test)]
mod tests;
