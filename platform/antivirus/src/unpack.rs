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
const MAX_DEPTH: usize = 8;
/// The maximum number of passes over a file: one, plus one for each level of nested 7z archives.
const MAX_PASSES: u8 = 4;
/// The maximum number of bytes unpacked in one pass.
const MAX_UNPACKED_BYTES: u64 = 1 << 30;
/// The memory limit for unpacking one file: the window of `xz -9`, plus a margin for nested parts.
const MAX_MEMORY_BYTES: u64 = 80 << 20;
/// The number of bytes unpacked in one step. Each part and block is also charged this many bytes of work, which is
/// about the cost of starting it.
const CHUNK_BYTES: usize = 32 << 10;

/// Finds the packings of one file, which is fed to it in chunks.
pub(crate) struct PackingDetector {
    stream: Stream,
    state: FileState,
    pass: u8,
}

impl PackingDetector {
    pub(crate) fn new() -> Self {
        Self { stream: Stream::new(StreamPath::new()), state: FileState::default(), pass: 1 }
    }

    pub(crate) fn feed(&mut self, bytes: &[u8]) {
        self.stream.feed(bytes, &mut self.state);
    }

    /// Ends the pass and returns the packings found. If another pass is needed, also returns the detector for it, which
    /// must be fed the file from the start.
    pub(crate) fn finish(self) -> (Packings, Option<Self>) {
        let Self { stream, mut state, pass } = self;
        stream.finish(&mut state);
        if state.must_read_again && pass == MAX_PASSES {
            state.packings.add(Packing::LimitExceeded);
        }
        let packings = state.packings;
        let next_pass = (state.must_read_again && pass < MAX_PASSES).then(|| {
            let state = FileState { unpacked_bytes: 0, must_read_again: false, ..state };
            Self { stream: Stream::new(StreamPath::new()), state, pass: pass + 1 }
        });
        (packings, next_pass)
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
    reserved_bytes: u64,
    /// The folders listed in the headers of 7z archives, keyed by the stream and offset at which each archive begins.
    seven_zips: BTreeMap<(StreamPath, u64), Vec<Folder>>,
    must_read_again: bool,
}

impl FileState {
    /// Charges `bytes` to the work budget, and returns whether unpacking may continue.
    fn spend(&mut self, bytes: u64) -> bool {
        self.unpacked_bytes += bytes;
        self.allow(self.unpacked_bytes <= MAX_UNPACKED_BYTES)
    }

    /// Reserves `bytes` of the memory budget. Returns `false` if not enough is left.
    fn reserve(&mut self, bytes: u64) -> bool {
        let fits = bytes <= MAX_MEMORY_BYTES - self.reserved_bytes;
        if fits {
            self.reserved_bytes += bytes;
        }
        self.allow(fits)
    }

    fn release(&mut self, bytes: u64) {
        self.reserved_bytes -= bytes;
    }

    fn allow(&mut self, is_within_bounds: bool) -> bool {
        if !is_within_bounds {
            self.packings.add(Packing::LimitExceeded);
        }
        is_within_bounds
    }
}

#[cfg(test)]
mod tests;
