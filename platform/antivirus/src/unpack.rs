//! Detects how a file is packed while it is streamed to a scanner, including inside archives, e-mails and PDF
//! documents.
//!
//! A [`Stream`] searches for format signatures. A compressed or encoded range of a stream is a [`Part`](part::Part),
//! which is unpacked into further streams. The unpacked data is not stored. The header of a 7z archive is at its end,
//! so a file that contains such an archive is read in several passes.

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

/// The maximum nesting depth of compressed or encoded parts that is inspected.
const DEEPEST: usize = 8;
/// The maximum number of passes over a file: one, plus one for each level of nested 7z archives.
const READINGS: u8 = 4;
/// The maximum number of bytes unpacked in one pass.
const MOST_UNPACKED: u64 = 1 << 30;
/// The memory limit for unpacking one file: the window of `xz -9`, plus a margin for nested parts.
const MOST_HELD: u64 = 80 << 20;
/// The number of bytes unpacked in one step. Each part and block is also charged this many bytes of work, which is
/// about the cost of starting it.
const PIECE: usize = 32 << 10;

/// Finds the packings of one file, which is fed to it in chunks.
pub(crate) struct PackingDetector {
    stream: Stream,
    found: FileState,
    reading: u8,
}

impl PackingDetector {
    pub(crate) fn new() -> Self {
        Self { stream: Stream::new(StreamPath::new()), found: FileState::default(), reading: 1 }
    }

    /// Inspects the next bytes of the file.
    pub(crate) fn take(&mut self, bytes: &[u8]) {
        self.stream.take(bytes, &mut self.found);
    }

    /// Ends the pass and returns the packings found. If another pass is needed, also returns the detector for it, which
    /// must be fed the file from the start.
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

/// Identifies a nested stream across passes. For each enclosing part, it holds the part's offset and the index of the
/// member.
type StreamPath = Vec<(u64, u64)>;

/// The findings and budgets that all streams of a file share.
#[derive(Default)]
struct FileState {
    packings: Packings,
    unpacked_bytes: u64,
    held_bytes: u64,
    /// The folders listed in the headers of 7z archives, keyed by the stream and offset at which each archive begins.
    seven_zips: BTreeMap<(StreamPath, u64), Vec<Folder>>,
    must_read_again: bool,
}

impl FileState {
    /// Charges `bytes` to the work budget, and returns whether unpacking may continue.
    fn spend(&mut self, bytes: u64) -> bool {
        self.unpacked_bytes += bytes;
        self.allow(self.unpacked_bytes <= MOST_UNPACKED)
    }

    /// Reserves `bytes` of the memory budget. Returns `false` if not enough is left.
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
