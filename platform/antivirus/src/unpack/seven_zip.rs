//! Parses the header of a 7z archive, which describes how to unpack it. The header is at the end of the archive, and is
//! usually compressed itself.

use std::io::Read;

use bytes::Bytes;
use lzma_rust2::FilterType;

use super::lzma::{Bcj2, Compression, PackedStream, lzma2_dictionary};
use super::part::{Folder, Method};

pub(super) const SIGNATURE: &[u8] = b"7z\xbc\xaf\x27\x1c";
/// The size of the start header, which gives the position of the main header.
const START_BYTES: u64 = 32;
/// The limit on each of three buffers: the header, the data before it, and the decompressed header.
pub(super) const MAX_HEADER_BYTES: u64 = 1 << 20;
/// The maximum number of folders in an archive. An archive that is not solid has one folder per file.
const MAX_FOLDERS: u64 = 16_384;

const COPY: &[u8] = &[0];
const LZMA: &[u8] = &[3, 1, 1];
const LZMA2: &[u8] = &[0x21];
const BCJ: &[u8] = &[3, 3, 1, 3];
const BCJ2: &[u8] = &[3, 3, 1, 0x1b];
const ARM: &[u8] = &[3, 3, 5, 1];

// The ids that introduce the sections of a header.
const END: u8 = 0;
const HEADER: u8 = 1;
const STREAMS: u8 = 4;
const FILES: u8 = 5;
const PACK_INFO: u8 = 6;
const UNPACK_INFO: u8 = 7;
const MEMBERS: u8 = 8;
const SIZES: u8 = 9;
const CHECKSUMS: u8 = 10;
const FOLDERS: u8 = 11;
const UNPACKED_SIZES: u8 = 12;
const MEMBER_COUNTS: u8 = 13;
const ENCODED_HEADER: u8 = 0x17;

/// Buffers the end of an archive while the archive is streamed.
pub(super) struct Tail {
    /// The number of the archive's bytes consumed so far.
    seen: u64,
    /// The offset at which buffering starts. The header spans from `header_from` to `end`.
    buffer_from: u64,
    header_from: u64,
    end: u64,
    buffer: Vec<u8>,
}

impl Tail {
    /// Parses the start header. Returns `None` if its checksum is wrong, as when a program that handles 7z merely
    /// contains the signature.
    pub(super) fn parse(start: &[u8]) -> Option<Self> {
        let number = |at: usize| Some(u64::from_le_bytes(*start.get(at..)?.first_chunk()?));
        if crc32fast::hash(start.get(12..32)?).to_le_bytes() != start[8..12] {
            return None;
        }
        let header_from = number(12)?.saturating_add(START_BYTES);
        let end = header_from.saturating_add(number(20)?.min(MAX_HEADER_BYTES));
        Some(Self {
            seen: 0,
            buffer_from: header_from.saturating_sub(MAX_HEADER_BYTES),
            header_from,
            end,
            buffer: Vec::new(),
        })
    }

    /// Consumes the bytes that belong to the archive, and returns their number.
    pub(super) fn feed(&mut self, bytes: &[u8]) -> usize {
        let within = |offset: u64| offset.saturating_sub(self.seen).min(bytes.len() as u64) as usize;
        let consumed = within(self.end);
        self.buffer.extend_from_slice(&bytes[within(self.buffer_from)..consumed]);
        self.seen += consumed as u64;
        consumed
    }

    pub(super) fn is_complete(&self) -> bool {
        self.seen == self.end
    }

    /// Parses the buffered header. Returns `None` unless all methods are supported by 7-Zip's own decoding library,
    /// which scanners use.
    pub(super) fn folders(&self) -> Option<Vec<Folder>> {
        let unpacked;
        let header = match &self.buffer[(self.header_from - self.buffer_from) as usize..] {
            [] => return Some(Vec::new()),
            [ENCODED_HEADER, rest @ ..] => {
                unpacked = self.unpack_header(Reader(rest))?;
                &unpacked[..]
            }
            plain => plain,
        };
        match header {
            [HEADER, END | FILES, ..] => Some(Vec::new()),
            [HEADER, STREAMS, rest @ ..] => Reader(rest).folders(),
            _ => None,
        }
    }

    fn unpack_header(&self, mut reader: Reader<'_>) -> Option<Vec<u8>> {
        let folders = reader.folders()?;
        let [Folder { offset, method: Method::SevenZip(coded @ PackedStream { filter: None, .. }), .. }] = &folders[..]
        else {
            return None;
        };
        let packed = self.buffer.get(usize::try_from(offset.checked_sub(self.buffer_from)?).ok()?..)?;
        let mut header = Vec::new();
        let unpacked = coded.reader(Bytes::copy_from_slice(packed))?;
        unpacked.take(coded.bytes.min(MAX_HEADER_BYTES)).read_to_end(&mut header).ok()?;
        Some(header)
    }
}

/// One stage in decoding a folder.
struct Coder<'header> {
    method: &'header [u8],
    properties: &'header [u8],
}

impl Coder<'_> {
    fn compression(&self) -> Option<Compression> {
        match (self.method, self.properties) {
            (COPY, _) => Some(Compression::None),
            // More than four context bits would need megabytes of probability tables.
            (LZMA, &[properties, a, b, c, d]) if properties % 9 + properties / 9 % 5 <= 4 => {
                Some(Compression::Lzma { properties, dictionary: u32::from_le_bytes([a, b, c, d]) })
            }
            (LZMA2, &[property]) => Some(Compression::Lzma2 { dictionary: lzma2_dictionary(property) }),
            _ => None,
        }
    }
}

/// The coders that decode a folder. Each coder has one output.
struct Steps<'header> {
    coders: Vec<Coder<'header>>,
    /// Pairs of an input and the output that feeds it. If there are several packed streams, the inputs that read them
    /// follow.
    wiring: Vec<u64>,
    packed_streams: u64,
}

impl Steps<'_> {
    /// Returns `None` unless the folder uses 7-Zip's defaults: one compression stage, preceded by a filter for
    /// executables.
    fn method(&self, packed_sizes: &[u64], sizes: &[u64]) -> Option<Method> {
        let coded = |coder: usize, packed: usize, filter: Option<FilterType>| {
            let compression = self.coders[coder].compression()?;
            Some(PackedStream { compression, filter, packed_bytes: packed_sizes[packed], bytes: sizes[coder] })
        };
        match (&self.coders[..], &self.wiring[..], packed_sizes) {
            ([_], [], [_]) => coded(0, 0, None).map(Method::SevenZip),
            ([_, Coder { method, properties: [] }], [1, 0], [_]) => {
                let filter = match *method {
                    BCJ => FilterType::BcjX86,
                    ARM => FilterType::BcjArm,
                    _ => return None,
                };
                coded(0, 0, Some(filter)).map(Method::SevenZip)
            }
            ([_, _, _, Coder { method: BCJ2, .. }], [5, 0, 4, 1, 3, 2, 2, 6, 1, 0], &[_, bytes, _, _]) => {
                let choices = PackedStream { compression: Compression::None, filter: None, packed_bytes: bytes, bytes };
                let streams = [coded(2, 0, None)?, choices, coded(1, 2, None)?, coded(0, 3, None)?];
                Some(Method::Bcj2(Box::new(Bcj2 { streams, bytes: sizes[3] })))
            }
            _ => None,
        }
    }
}

/// The unparsed rest of a header. Every read consumes at least one byte, so a huge count in the header cannot cause a
/// long loop.
struct Reader<'header>(&'header [u8]);

impl<'header> Reader<'header> {
    fn bytes(&mut self, count: u64) -> Option<&'header [u8]> {
        self.0.split_off(..usize::try_from(count).ok()?)
    }

    fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    fn expect(&mut self, byte: u8) -> Option<()> {
        (self.byte()? == byte).then_some(())
    }

    /// Reads a variable-length integer. The leading one bits of the first byte give the number of further bytes.
    fn number(&mut self) -> Option<u64> {
        let first = self.byte()?;
        let more = first.leading_ones();
        let high = u64::from(first) & (0x7f >> more);
        Some(self.bytes(more.into())?.iter().rev().fold(high, |number, byte| (number << 8) | u64::from(*byte)))
    }

    fn numbers(&mut self, count: u64) -> Option<Vec<u64>> {
        (0..count).map(|_| self.number()).collect()
    }

    /// Consumes the next byte if it equals `byte`, and returns whether it did.
    fn eat(&mut self, byte: u8) -> bool {
        self.0.first() == Some(&byte) && self.byte().is_some()
    }

    /// Skips the checksums of `count` streams, if present, and the section's end marker.
    fn end_with_checksums(&mut self, count: u64) -> Option<()> {
        if self.eat(CHECKSUMS) {
            // Either all streams have a checksum, or a bitmap marks those that do.
            let known = match self.byte()? {
                0 => self.bytes(count.div_ceil(8))?.iter().map(|bits| u64::from(bits.count_ones())).sum(),
                _ => count,
            };
            self.bytes(known.checked_mul(4)?)?;
        }
        self.expect(END)
    }

    fn folders(&mut self) -> Option<Vec<Folder>> {
        self.expect(PACK_INFO)?;
        let (mut offset, count) = (self.number()?.checked_add(START_BYTES)?, self.number()?);
        self.expect(SIZES)?;
        let packed_sizes = self.numbers(count)?;
        self.end_with_checksums(count)?;
        self.expect(UNPACK_INFO)?;
        self.expect(FOLDERS)?;
        let count = self.number().filter(|count| *count <= MAX_FOLDERS)?;
        // Zero means that the folders follow inline, instead of in an external stream.
        self.expect(0)?;
        let all_steps = (0..count).map(|_| self.steps()).collect::<Option<Vec<_>>>()?;
        self.expect(UNPACKED_SIZES)?;
        let (mut folders, mut packed_sizes) = (Vec::new(), &packed_sizes[..]);
        for steps in all_steps {
            let own = packed_sizes.split_off(..usize::try_from(steps.packed_streams).ok()?)?;
            let method = steps.method(own, &self.numbers(steps.coders.len() as u64)?)?;
            folders.push(Folder { offset, method, sizes: Vec::new() });
            offset = own.iter().try_fold(offset, |offset, bytes| offset.checked_add(*bytes))?;
        }
        self.end_with_checksums(count)?;
        if self.eat(MEMBERS) && self.eat(MEMBER_COUNTS) {
            let counts = self.numbers(count)?;
            if self.eat(SIZES) {
                for (folder, members) in folders.iter_mut().zip(counts) {
                    folder.sizes = self.numbers(members.saturating_sub(1))?;
                }
            }
        }
        Some(folders)
    }

    fn steps(&mut self) -> Option<Steps<'header>> {
        let (mut coders, mut inputs) = (Vec::new(), 0_u64);
        let count = self.number().filter(|count| (1..=4).contains(count))?;
        for _ in 0..count {
            let flags = self.byte()?;
            let method = self.bytes((flags & 0xf).into())?;
            let streams = if flags & 0x10 == 0 { (1, 1) } else { (self.number()?, self.number()?) };
            let (own @ 1..=4, 1) = streams else { return None };
            inputs += own;
            let length = if flags & 0x20 == 0 { 0 } else { self.number()? };
            coders.push(Coder { method, properties: self.bytes(length)? });
        }
        let (pairs, packed_streams) = (count - 1, inputs + 1 - count);
        let wiring = self.numbers(2 * pairs + if packed_streams > 1 { packed_streams } else { 0 })?;
        Some(Steps { coders, wiring, packed_streams })
    }
}
