//! Unpacks the folders of 7z archives: by LZMA or LZMA2, and programs through a filter after that.

use std::io::{Cursor, Read};

use bytes::Bytes;
use lzma_rust2::filter::bcj2::Bcj2Reader;
use lzma_rust2::{Action, FilterConfig, FilterType, Lzma2Reader, Lzma2Stream, LzmaReader, LzmaStream};

use super::part::{Input, NextStep, Step, Unpacker};

/// Bytes of what was unpacked that are kept at most, as `xz -9` needs them. What refers further back counts as damaged.
pub(super) const LARGEST_WINDOW: u32 = 64 << 20;
const SMALLEST_WINDOW: u32 = 4 << 10;
/// Bytes of the buffers of BCJ2 itself.
const BCJ2_BUFFERS: u64 = 1 << 20;

/// Bytes of the dictionary that this property of LZMA2 names.
pub(super) fn lzma2_dictionary(property: u8) -> u32 {
    if property >= 40 { u32::MAX } else { (2 | u32::from(property & 1)) << (property / 2 + 11) }
}

#[derive(Clone, Copy)]
pub(super) enum Compression {
    None,
    Lzma { properties: u8, dictionary: u32 },
    Lzma2 { dictionary: u32 },
}

/// One packed stream.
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
                self.bytes.min(dictionary.min(LARGEST_WINDOW).into()).max(SMALLEST_WINDOW.into()) as u32
            }
        }
    }

    /// Unpacks it from memory, without its filter.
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

/// A folder of one packed stream.
pub(super) struct SingleStreamFolder {
    decoder: Decoder,
    window: u32,
    /// Bytes that are still to be taken, and to be given.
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
    fn step(&mut self, input: Input<'_>, piece: &mut [u8]) -> Option<Step> {
        let own = &input.bytes[..self.packed_bytes.min(input.bytes.len() as u64) as usize];
        let action = if own.len() as u64 == self.packed_bytes { Action::Finish } else { Action::Run };
        let counts = |done: lzma_rust2::StreamResult| (done.bytes_consumed, done.bytes_produced);
        let (taken, given) = match &mut self.decoder {
            Decoder::Copy => {
                let length = own.len().min(piece.len());
                piece[..length].copy_from_slice(&own[..length]);
                (length, length)
            }
            Decoder::Lzma(stream) => counts(stream.process(own, piece, action).ok()?),
            Decoder::Lzma2(stream) => counts(stream.process(own, piece, action).ok()?),
        };
        self.packed_bytes -= taken as u64;
        self.bytes = self.bytes.checked_sub(given as u64)?;
        Some(Step { taken, given, then: if self.bytes == 0 { NextStep::End } else { NextStep::More } })
    }

    fn memory(&self) -> u64 {
        self.window.into()
    }
}

/// Programs whose calls and jumps were taken out, to be compressed by themselves.
#[derive(Clone)]
pub(super) struct Bcj2 {
    /// As they follow each other in the archive: the rest, which addresses were taken out, calls, and jumps.
    pub(super) streams: [PackedStream; 4],
    pub(super) bytes: u64,
}

/// A folder by BCJ2. Its streams are needed side by side, so they wait in memory until all have come.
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
    fn step(&mut self, input: Input<'_>, piece: &mut [u8]) -> Option<Step> {
        if let Some(reader) = &mut self.reader {
            let given = reader.read(piece).ok()?;
            return Some(Step { taken: 0, given, then: if given == 0 { NextStep::End } else { NextStep::More } });
        }
        // Its memory has been counted, so it is not much.
        let missing = self.packed_bytes as usize - self.packed.len();
        let taken = missing.min(input.bytes.len());
        self.packed.reserve_exact(missing);
        self.packed.extend_from_slice(&input.bytes[..taken]);
        if taken == missing {
            let mut packed = Bytes::from(std::mem::take(&mut self.packed));
            let [rest, choices, calls, jumps] =
                self.folder.streams.map(|coded| coded.reader(packed.split_to(coded.packed_bytes as usize)));
            self.reader = Some(Bcj2Reader::new(vec![rest?, calls?, jumps?, choices?], self.folder.bytes));
        }
        Some(Step { taken, given: 0, then: NextStep::More })
    }

    fn memory(&self) -> u64 {
        let windows: u64 = self.folder.streams.iter().map(|coded| u64::from(coded.window())).sum();
        self.packed_bytes.saturating_add(windows + BCJ2_BUFFERS)
    }
}
