//! Unpacks bzip2. Parallel compressors write one file as many streams, of which clamd reads only the first.

use bzip2::{Decompress, Status};

use super::part::{Input, NextStep, Step, Unpacker};
use crate::packing::Packing;

/// The memory needed to decode blocks of the maximum size.
const MEMORY_BYTES: u64 = 4 << 20;

/// Returns whether `head` starts with a bzip2 header, followed by a block or the end-of-stream marker.
pub(super) fn begins(head: &[u8]) -> bool {
    matches!(head, [b'B', b'Z', b'h', b'1'..=b'9', rest @ ..] if rest.starts_with(b"1AY&SY") || rest.starts_with(b"\x17rE8P\x90"))
}

#[derive(Default)]
pub(super) struct Bzip2 {
    /// `None` between streams.
    stream: Option<Decompress>,
    ended_streams: u64,
    has_output: bool,
    has_output_after_first_stream: bool,
}

impl Unpacker for Bzip2 {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        let Some(stream) = &mut self.stream else {
            let next = match input.head {
                _ if input.bytes.is_empty() => NextStep::More,
                [b'B', b'Z', b'h', b'1'..=b'9', ..] => NextStep::File,
                _ => NextStep::End,
            };
            self.stream = (next == NextStep::File).then(|| Decompress::new(false));
            return Some(Step { next, ..Step::default() });
        };
        let (read, written) = (stream.total_in(), stream.total_out());
        let status = stream.decompress(input.bytes, output);
        let (consumed, produced) = ((stream.total_in() - read) as usize, (stream.total_out() - written) as usize);
        self.has_output |= produced > 0;
        self.has_output_after_first_stream |= produced > 0 && self.ended_streams > 0;
        if status.ok()? == Status::StreamEnd {
            self.stream = None;
            self.ended_streams += 1;
        }
        Some(Step { consumed, produced, next: NextStep::More })
    }

    /// The signature is printable, so texts about the format may quote it. A stream that has produced no output is
    /// therefore not treated as damaged.
    fn may_end(&self) -> bool {
        self.stream.is_none() || !self.has_output
    }

    fn packing(&self) -> Option<Packing> {
        self.has_output_after_first_stream.then_some(Packing::Bzip2Streams)
    }

    fn memory(&self) -> u64 {
        MEMORY_BYTES
    }
}
