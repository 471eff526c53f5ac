//! Drives the unpacking of one compressed or encoded part of a stream.

use super::stream::Stream;
use super::{FileState, PIECE, StreamPath, cabinet, lzma};
use crate::packing::Packing;

/// The memory that every part needs, regardless of its format.
const BUFFERS: u64 = 256 << 10;

/// An incremental decoder for one format.
pub(super) trait Unpacker: Send {
    /// Consumes some of the input, and writes to `output`. Returns `None` if the data cannot be decoded.
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step>;

    /// Returns whether stopping at this point leaves no data uninspected.
    fn may_end(&self) -> bool {
        false
    }

    /// Returns a packing that was found and that scanners may not unpack in the same way.
    fn packing(&self) -> Option<Packing> {
        None
    }

    /// Returns the bytes of memory that the unpacker uses, or will allocate in its next step. The value never
    /// decreases.
    fn memory(&self) -> u64 {
        0
    }
}

#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    /// The bytes that may be consumed in this step.
    pub(super) bytes: &'a [u8],
    /// `bytes` followed by the lookahead. Unless `bytes` is empty, this contains the whole of any header that begins
    /// here.
    pub(super) head: &'a [u8],
}

/// The result of one step of an unpacker. The default value means that it needs more input.
#[derive(Default)]
pub(super) struct Step {
    /// May exceed the length of the input, to skip bytes that have not arrived yet.
    pub(super) taken: usize,
    pub(super) given: usize,
    pub(super) then: NextStep,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum NextStep {
    #[default]
    More,
    /// A new block begins. It is charged a fixed amount of work, however short it is.
    Block,
    /// Like `Block`, but the output may be the start of a concatenated file.
    File,
    End,
}

/// A group of archive members that are compressed together, which 7z and CAB call a folder.
#[derive(Clone)]
pub(super) struct Folder {
    /// The offset from the start of the archive.
    pub(super) offset: u64,
    pub(super) method: Method,
    /// The sizes of the members, in order. Any further output forms one more member.
    pub(super) sizes: Vec<u64>,
}

#[derive(Clone)]
pub(super) enum Method {
    Cabinet(cabinet::Blocks),
    SevenZip(lzma::PackedStream),
    Bcj2(Box<lzma::Bcj2>),
}

impl Folder {
    /// Returns an upper bound on the memory that a pending folder uses, including its copy for the current pass.
    pub(super) fn memory(&self) -> u64 {
        1_024 + 32 * self.sizes.len() as u64
    }
}

impl Method {
    pub(super) fn unpacker(self) -> Option<Box<dyn Unpacker>> {
        Some(match self {
            Self::Cabinet(blocks) => Box::new(cabinet::Cabinet::new(blocks)),
            Self::SevenZip(coded) => Box::new(lzma::SingleStreamFolder::new(coded)?),
            Self::Bcj2(streams) => Box::new(lzma::Bcj2Folder::new(*streams)),
        })
    }
}

/// A compressed or encoded part of a stream that is being unpacked.
pub(super) struct Part {
    unpacker: Box<dyn Unpacker>,
    piece: Vec<u8>,
    /// The number of bytes that the unpacker has consumed in advance, and that must be skipped when they arrive.
    owed: usize,
    held_bytes: u64,
    /// The member that is being unpacked. `path` identifies it, and `remaining` is the number of its bytes still to
    /// come.
    member: Stream,
    place: StreamPath,
    left: u64,
    sizes: std::vec::IntoIter<u64>,
}

impl Part {
    pub(super) fn new(unpacker: Box<dyn Unpacker>, place: StreamPath, sizes: Vec<u64>) -> Box<Self> {
        let (member, mut sizes) = (Stream::new(place.clone()), sizes.into_iter());
        let left = sizes.next().unwrap_or(u64::MAX);
        Box::new(Self { unpacker, piece: vec![0; PIECE], owed: 0, held_bytes: 0, member, place, left, sizes })
    }

    /// Consumes up to `max_bytes` of `bytes`. Returns how many belonged to this part, and whether the part continues.
    /// It stops when it ends, is damaged or exceeds a budget.
    pub(super) fn take(&mut self, bytes: &[u8], most: usize, found: &mut FileState) -> (usize, bool) {
        let mut at = 0;
        loop {
            let passed = self.owed.min(most - at);
            (at, self.owed) = (at + passed, self.owed - passed);
            if self.owed > 0 {
                return (at, true);
            }
            let more = self.unpacker.memory().saturating_add(BUFFERS) - self.held_bytes;
            if !found.hold(more) {
                break;
            }
            self.held_bytes += more;
            let input = Input { bytes: &bytes[at..most], head: &bytes[at..] };
            let step = match self.unpacker.step(input, &mut self.piece) {
                Some(Step { taken: 0, given: 0, then: NextStep::More }) if at == most => return (at, true),
                Some(Step { taken: 0, given: 0, then: NextStep::More }) | None => {
                    self.break_off(found);
                    break;
                }
                Some(step) => step,
            };
            self.give(step.given, found);
            let beginning = if matches!(step.then, NextStep::Block | NextStep::File) { PIECE } else { 0 };
            if !found.spend((step.given + beginning) as u64) {
                break;
            }
            match step.then {
                NextStep::End => return ((at + step.taken).min(most), false),
                NextStep::File => self.member.expect_file(),
                NextStep::More | NextStep::Block => {}
            }
            self.owed = step.taken;
        }
        // Consume at least one byte, so that the part's signature is not found again.
        (at.max(1).min(most), false)
    }

    /// Called when the data is invalid or the enclosing stream ends. Marks the file as damaged unless the part may end
    /// here.
    pub(super) fn break_off(&self, found: &mut FileState) {
        if !self.unpacker.may_end() {
            found.packings.add(Packing::Damaged);
        }
    }

    pub(super) fn finish(self, found: &mut FileState) {
        self.unpacker.packing().into_iter().for_each(|packing| found.packings.add(packing));
        self.member.finish(found);
        found.release(self.held_bytes);
    }

    /// Passes the first `produced` bytes of the output buffer to the members to which they belong.
    fn give(&mut self, given: usize, found: &mut FileState) {
        let mut rest = &self.piece[..given];
        while !rest.is_empty() {
            if self.left == 0 {
                if let Some((_, member)) = self.place.last_mut() {
                    *member += 1;
                }
                std::mem::replace(&mut self.member, Stream::new(self.place.clone())).finish(found);
                self.left = self.sizes.next().unwrap_or(u64::MAX);
            }
            let (own, others) = rest.split_at(self.left.min(rest.len() as u64) as usize);
            self.member.take(own, found);
            (rest, self.left) = (others, self.left - own.len() as u64);
        }
    }
}
