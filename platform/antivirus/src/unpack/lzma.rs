//! Unpacks the folders of 7z archives: LZMA or LZMA2, optionally followed by a filter for executables.

use std::io::{Cursor, Read};

use bytes::Bytes;
use lzma_rust2::filter::bcj2::Bcj2Reader;
use lzma_rust2::{Action, FilterConfig, FilterType, Lzma2Reader, Lzma2Stream, LzmaReader, LzmaStream};

use super::part::{Input, NextStep, Step, Unpacker};

/// The maximum window size, which is enough for `xz -9`. Data that refers further back counts as damaged.
pub(super) const MAX_WINDOW: u32 = 64 << 20;
const MIN_WINDOW: u32 = 4 << 10;
/// The size of the BCJ2 decoder's own buffers.
const BCJ2_BUFFERS: u64 = 1 << 20;

/// Returns the dictionary size in bytes that an LZMA2 property byte encodes.
pub(super) fn lzma2_dictionary(property: u8) -> u32 {
    if property >= 40 { u32::MAX } else { (2 | u32::from(property & 1)) << (property / 2 + 11) }
}

#[derive(Clone, Copy)]
pub(super) enum Compression {
    None,
    Lzma { properties: u8, dictionary: u32 },
    Lzma2 { dictionary: u32 },
}

#[derive(Clone, Copy)]
pub(super) struct PackedStream {
    pub(super) compression: Compression,
    pub(super) filter: Option<FilterType>,
    pub(super) packed_bytes: u64,
    pub(super) bytes: u64,
}

impl PackedStream {
    fn window(&self) -> u32 {
        match self.compression {
            Compression::None => 0,
            Compression::Lzma { dictionary, .. } | Compression::Lzma2 { dictionary } => {
                self.bytes.min(dictionary.min(MAX_WINDOW).into()).max(MIN_WINDOW.into()) as u32
            }
        }
    }

    /// Returns a reader that decompresses the stream from memory, without applying its filter.
    pub(super) fn reader(&self, packed: Bytes) -> Option<Box<dyn Read + Send>> {
        let packed = Cursor::new(packed);
        Some(match self.compression {
            Compression::None => Box::new(packed),
            Compression::Lzma { properties, .. } => {
                Box::new(LzmaReader::new_with_props(packed, self.bytes, properties, self.window(), None).ok()?)
            }
            Compression::Lzma2 { .. } => Box::new(Lzma2Reader::new(packed, self.window(), None)),
        })
    }
}

pub(super) struct SingleStreamFolder {
    decoder: Decoder,
    window: u32,
    /// The remaining input. `bytes` is the remaining output.
    packed_bytes: u64,
    bytes: u64,
}

enum Decoder {
    Copy,
    Lzma(Box<LzmaStream>),
    Lzma2(Box<Lzma2Stream>),
}

impl SingleStreamFolder {
    pub(super) fn new(coded: PackedStream) -> Option<Self> {
        let (filter, window) =
            (coded.filter.map(|filter_type| FilterConfig { filter_type, property: 0 }), coded.window());
        let decoder = match coded.compression {
            Compression::None => filter.is_none().then_some(Decoder::Copy)?,
            Compression::Lzma { properties, .. } => {
                let mut stream = LzmaStream::new_with_props(coded.bytes, properties, window, None).ok()?;
                stream.set_filters(filter.as_slice()).ok()?;
                Decoder::Lzma(Box::new(stream))
            }
            Compression::Lzma2 { .. } => {
                let mut stream = Lzma2Stream::new(window);
                stream.set_filters(filter.as_slice()).ok()?;
                Decoder::Lzma2(Box::new(stream))
            }
        };
        Some(Self { decoder, window, packed_bytes: coded.packed_bytes, bytes: coded.bytes })
    }
}

impl Unpacker for SingleStreamFolder {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        let folder_input = &input.bytes[..self.packed_bytes.min(input.bytes.len() as u64) as usize];
        let action = if folder_input.len() as u64 == self.packed_bytes { Action::Finish } else { Action::Run };
        let counts = |done: lzma_rust2::StreamResult| (done.bytes_consumed, done.bytes_produced);
        let (consumed, produced) = match &mut self.decoder {
            Decoder::Copy => {
                let length = folder_input.len().min(output.len());
                output[..length].copy_from_slice(&folder_input[..length]);
                (length, length)
            }
            Decoder::Lzma(stream) => counts(stream.process(folder_input, output, action).ok()?),
            Decoder::Lzma2(stream) => counts(stream.process(folder_input, output, action).ok()?),
        };
        self.packed_bytes -= consumed as u64;
        self.bytes = self.bytes.checked_sub(produced as u64)?;
        Some(Step { consumed, produced, next: if self.bytes == 0 { NextStep::End } else { NextStep::More } })
    }

    fn memory(&self) -> u64 {
        self.window.into()
    }
}

/// The streams of the BCJ2 filter, which extracts the call and jump targets of executables to compress them separately.
#[derive(Clone)]
pub(super) struct Bcj2 {
    /// In archive order: the main data, the flags that mark the extracted addresses, the calls and the jumps.
    pub(super) streams: [PackedStream; 4],
    pub(super) bytes: u64,
}

/// Unpacks a BCJ2 folder. Its streams are read in parallel, so they are buffered until all of them have arrived.
pub(super) struct Bcj2Folder {
    folder: Bcj2,
    packed_bytes: u64,
    packed: Vec<u8>,
    reader: Option<Bcj2Reader<Box<dyn Read + Send>>>,
}

impl Bcj2Folder {
    pub(super) fn new(folder: Bcj2) -> Self {
        let packed_bytes = folder.streams.iter().map(|coded| coded.packed_bytes).fold(0, u64::saturating_add);
        Self { folder, packed_bytes, packed: Vec::new(), reader: None }
    }
}

impl Unpacker for Bcj2Folder {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        if let Some(reader) = &mut self.reader {
            let produced = reader.read(output).ok()?;
            return Some(Step {
                consumed: 0,
                produced,
                next: if produced == 0 { NextStep::End } else { NextStep::More },
            });
        }
        // This size is bounded, because it was already reserved from the memory budget.
        let missing = self.packed_bytes as usize - self.packed.len();
        let consumed = missing.min(input.bytes.len());
        self.packed.reserve_exact(missing);
        self.packed.extend_from_slice(&input.bytes[..consumed]);
        if consumed == missing {
            let mut packed = Bytes::from(std::mem::take(&mut self.packed));
            let [rest, choices, calls, jumps] =
                self.folder.streams.map(|coded| coded.reader(packed.split_to(coded.packed_bytes as usize)));
            self.reader = Some(Bcj2Reader::new(vec![rest?, calls?, jumps?, choices?], self.folder.bytes));
        }
        Some(Step { consumed, produced: 0, next: NextStep::More })
    }

    fn memory(&self) -> u64 {
        let windows: u64 = self.folder.streams.iter().map(|coded| u64::from(coded.window())).sum();
        self.packed_bytes.saturating_add(windows + BCJ2_BUFFERS)
    }
}
