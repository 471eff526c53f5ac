//! Unpacks xz: streams of LZMA2 blocks, each stream with an index at its end. All streams together are one file.

use lzma_rust2::{Action, FilterConfig, FilterType, Lzma2Stream, Status};

use super::lzma::{MAX_WINDOW, lzma2_dictionary};
use super::part::{Input, NextStep, Step, Unpacker};

const SIGNATURE: &[u8] = b"\xfd7zXZ\0";
/// The size of a stream's header, and also of its footer.
const HEADER_BYTES: usize = 12;

/// Returns whether `head` starts an xz stream. The checksum rules out programs that merely contain the signature.
pub(super) fn begins(head: &[u8]) -> bool {
    head.starts_with(SIGNATURE)
        && head.len() >= HEADER_BYTES
        && crc32fast::hash(&head[6..8]).to_le_bytes() == head[8..12]
}

#[derive(Default)]
pub(super) struct Xz {
    /// `None` between streams.
    index: Option<Index>,
    block: Option<Block>,
    memory: u64,
}

/// The counts that determine the length of a stream's index.
struct Index {
    /// The size of the checksum after each block.
    check_bytes: u64,
    blocks: u64,
    record_bytes: u64,
}

struct Block {
    header_bytes: u64,
    window: u32,
    decoder: Lzma2Stream,
}

impl Unpacker for Xz {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        if let (Some(index), Some(block)) = (&mut self.index, &mut self.block) {
            let done = block.decoder.process(input.bytes, output, Action::Run).ok()?;
            let mut consumed = done.bytes_consumed;
            // The window grows with the output.
            self.memory = self.memory.max(block.decoder.total_out().next_power_of_two().min(block.window.into()));
            if done.status == Status::StreamEnd {
                let bytes = block.header_bytes + block.decoder.total_in();
                consumed += (bytes.next_multiple_of(4) - bytes + index.check_bytes) as usize;
                index.blocks += 1;
                index.record_bytes += varint_len(bytes + index.check_bytes) + varint_len(block.decoder.total_out());
                self.block = None;
            }
            return Some(Step { consumed, produced: done.bytes_produced, next: NextStep::More });
        }
        let (consumed, next) = match (&self.index, input.bytes) {
            (_, []) => (0, NextStep::More),
            (None, [0, ..]) => (input.bytes.iter().take_while(|padding| **padding == 0).count(), NextStep::More),
            (None, _) if begins(input.head) => {
                let check = input.head[7] & 0xf;
                let check_bytes = if check == 0 { 0 } else { 4 << ((check - 1) / 3) };
                self.index = Some(Index { check_bytes, blocks: 0, record_bytes: 0 });
                (HEADER_BYTES, NextStep::File)
            }
            (None, _) => (0, NextStep::End),
            (Some(index), [0, ..]) => {
                let with_checksum = (1 + varint_len(index.blocks) + index.record_bytes).next_multiple_of(4) + 4;
                self.index = None;
                (with_checksum as usize + HEADER_BYTES, NextStep::More)
            }
            (Some(_), [words, ..]) => {
                let header = input.head.get(..(usize::from(*words) + 1) * 4)?;
                self.block = Some(Block::parse(header)?);
                (header.len(), NextStep::Block)
            }
        };
        Some(Step { consumed, produced: 0, next })
    }

    fn may_end(&self) -> bool {
        self.index.is_none()
    }

    fn memory(&self) -> u64 {
        self.memory
    }
}

impl Block {
    fn parse(header: &[u8]) -> Option<Self> {
        let [_, flags, rest @ ..] = header else { return None };
        let mut rest = rest;
        // Skip the optional packed and unpacked sizes.
        for _ in 0..(flags >> 6).count_ones() {
            rest = &rest[rest.iter().position(|byte| *byte < 0x80)? + 1..];
        }
        let mut filters = Vec::new();
        for _ in 0..flags & 3 {
            let filter_type = FilterType::try_from(u64::from(*rest.split_off_first()?)).ok()?;
            // These filters are newer than clamd's xz library, and clamd reports a file that it fails to decode as
            // clean.
            if matches!(filter_type, FilterType::BcjArm64 | FilterType::BcjRiscv) {
                return None;
            }
            let length = usize::from(*rest.split_off_first()?);
            let property = match *rest.split_off(..length)? {
                [] if filter_type != FilterType::Delta => 0,
                [distance] => u32::from(distance) + 1,
                [a, b, c, d] if filter_type != FilterType::Delta => u32::from_le_bytes([a, b, c, d]),
                _ => return None,
            };
            filters.push(FilterConfig { filter_type, property });
        }
        let [0x21, 1, dictionary, ..] = rest else { return None };
        let window = lzma2_dictionary(*dictionary).min(MAX_WINDOW);
        let mut decoder = Lzma2Stream::new(window);
        decoder.set_filters(&filters).ok()?;
        Some(Self { header_bytes: header.len() as u64, window, decoder })
    }
}

/// Returns the encoded length of a variable-length integer, which has seven bits per byte.
fn varint_len(number: u64) -> u64 {
    u64::from(number.max(1).ilog2() / 7 + 1)
}
