//! Drives the unpacking of one compressed or encoded part of a stream.

use super::stream::Stream;
use super::{FileState, PIECE, StreamPath, cabinet, lzma};
use crate::packing::Packing;

/// Bytes of memory that each part takes, whatever its format.
const BUFFERS: u64 = 256 << 10;

/// Unpacks one format as its bytes come.
pub(super) trait Unpacker: Send {
    /// Takes some of the input, and fills some of the piece. None if it can't go on.
    fn step(&mut self, input: Input<'_>, piece: &mut [u8]) -> Option<Step>;

    /// Whether nothing stays unseen if it gets no further than this.
    fn may_end(&self) -> bool {
        false
    }

    /// What it has met that scanners may not unpack as it does.
    fn packing(&self) -> Option<Packing> {
        None
    }

    /// Bytes of memory that it has, or will take in its next step. They never get fewer.
    fn memory(&self) -> u64 {
        0
    }
}

#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    /// What may be taken now.
    pub(super) bytes: &'a [u8],
    /// The same and what follows. Unless `bytes` is empty, it has the whole of a header that begins here.
    pub(super) head: &'a [u8],
}

/// What an unpacker has done. By default it waits for more.
#[derive(Default)]
pub(super) struct Step {
    /// More than it was given, if it passes over what is still to come.
    pub(super) taken: usize,
    pub(super) given: usize,
    pub(super) then: NextStep,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum NextStep {
    #[default]
    More,
    /// A block begins, which costs work however short it is.
    Block,
    /// As `Block`, and it may be another file that was appended.
    File,
    End,
}

/// Members of an archive that are compressed as one, as 7z and CAB call them.
#[derive(Clone)]
pub(super) struct Folder {
    /// From the beginning of the archive.
    pub(super) offset: u64,
    pub(super) method: Method,
    /// Of the members in their order. One more has whatever follows.
    pub(super) sizes: Vec<u64>,
}

#[derive(Clone)]
pub(super) enum Method {
    Cabinet(cabinet::Blocks),
    SevenZip(lzma::PackedStream),
    Bcj2(Box<lzma::Bcj2>),
}

impl Folder {
    /// Bytes of memory that it takes at most while it waits, with its copy for one reading.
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
    /// Bytes that the unpacker has taken before they came.
    owed: usize,
    held_bytes: u64,
    /// The member that is unpacked at present, where it is, and how many of its bytes are to come.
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

    /// Takes up to `most` of the bytes. Returns how many were its own, and whether more of them may come: not once it
    /// has ended, is damaged, or has grown too large.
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
        // Its signature must not be found a second time.
        (at.max(1).min(most), false)
    }

    /// It is damaged, or the stream that has it ends.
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

    /// Hands the first bytes of the piece to the members whose they are.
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
