//! Drives the unpacking of one compressed or encoded part of a stream.

use super::stream::Stream;
use super::{CHUNK_BYTES, FileState, StreamPath, cabinet, lzma};
use crate::packing::Packing;

/// The memory that every part needs, regardless of its format.
const BUFFER_BYTES: u64 = 256 << 10;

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
    pub(super) consumed: usize,
    pub(super) produced: usize,
    pub(super) next: NextStep,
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
    output: Vec<u8>,
    /// The number of bytes that the unpacker has consumed in advance, and that must be skipped when they arrive.
    skip_bytes: usize,
    reserved_bytes: u64,
    /// The member that is being unpacked. `path` identifies it, and `remaining` is the number of its bytes still to
    /// come.
    member: Stream,
    path: StreamPath,
    remaining: u64,
    sizes: std::vec::IntoIter<u64>,
}

impl Part {
    pub(super) fn new(unpacker: Box<dyn Unpacker>, path: StreamPath, sizes: Vec<u64>) -> Box<Self> {
        let (member, mut sizes) = (Stream::new(path.clone()), sizes.into_iter());
        let remaining = sizes.next().unwrap_or(u64::MAX);
        Box::new(Self {
            unpacker,
            output: vec![0; CHUNK_BYTES],
            skip_bytes: 0,
            reserved_bytes: 0,
            member,
            path,
            remaining,
            sizes,
        })
    }

    /// Consumes up to `max_bytes` of `bytes`. Returns how many belonged to this part, and whether the part continues.
    /// It stops when it ends, is damaged or exceeds a budget.
    pub(super) fn feed(&mut self, bytes: &[u8], max_bytes: usize, state: &mut FileState) -> (usize, bool) {
        let mut at = 0;
        loop {
            let skipped = self.skip_bytes.min(max_bytes - at);
            (at, self.skip_bytes) = (at + skipped, self.skip_bytes - skipped);
            if self.skip_bytes > 0 {
                return (at, true);
            }
            let more = self.unpacker.memory().saturating_add(BUFFER_BYTES) - self.reserved_bytes;
            if !state.reserve(more) {
                break;
            }
            self.reserved_bytes += more;
            let input = Input { bytes: &bytes[at..max_bytes], head: &bytes[at..] };
            let step = match self.unpacker.step(input, &mut self.output) {
                Some(Step { consumed: 0, produced: 0, next: NextStep::More }) if at == max_bytes => return (at, true),
                Some(Step { consumed: 0, produced: 0, next: NextStep::More }) | None => {
                    self.abort(state);
                    break;
                }
                Some(step) => step,
            };
            self.forward_output(step.produced, state);
            let start_cost = if matches!(step.next, NextStep::Block | NextStep::File) { CHUNK_BYTES } else { 0 };
            if !state.spend((step.produced + start_cost) as u64) {
                break;
            }
            match step.next {
                NextStep::End => return ((at + step.consumed).min(max_bytes), false),
                NextStep::File => self.member.expect_file(),
                NextStep::More | NextStep::Block => {}
            }
            self.skip_bytes = step.consumed;
        }
        // Consume at least one byte, so that the part's signature is not found again.
        (at.max(1).min(max_bytes), false)
    }

    /// Called when the data is invalid or the enclosing stream ends. Marks the file as damaged unless the part may end
    /// here.
    pub(super) fn abort(&self, state: &mut FileState) {
        if !self.unpacker.may_end() {
            state.packings.add(Packing::Damaged);
        }
    }

    pub(super) fn finish(self, state: &mut FileState) {
        self.unpacker.packing().into_iter().for_each(|packing| state.packings.add(packing));
        self.member.finish(state);
        state.release(self.reserved_bytes);
    }

    /// Passes the first `produced` bytes of the output buffer to the members to which they belong.
    fn forward_output(&mut self, produced: usize, state: &mut FileState) {
        let mut rest = &self.output[..produced];
        while !rest.is_empty() {
            if self.remaining == 0 {
                if let Some((_, member)) = self.path.last_mut() {
                    *member += 1;
                }
                std::mem::replace(&mut self.member, Stream::new(self.path.clone())).finish(state);
                self.remaining = self.sizes.next().unwrap_or(u64::MAX);
            }
            let (member_bytes, later_bytes) = rest.split_at(self.remaining.min(rest.len() as u64) as usize);
            self.member.feed(member_bytes, state);
            (rest, self.remaining) = (later_bytes, self.remaining - member_bytes.len() as u64);
        }
    }
}
