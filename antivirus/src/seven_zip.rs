//! By which methods a 7z archive is compressed. Its header says so, which is at its end, and mostly compressed itself.

use crate::lzma;
use crate::zip::crc32;

/// What an archive begins with.
pub(crate) const SIGNATURE: &[u8] = b"7z\xbc\xaf\x27\x1c";
/// Bytes of the part that says where the header is.
const START_BYTES: u64 = 32;
/// Bytes of a header that are kept, as many of what is before it, and as many of what it unpacks to.
const HEADER_BYTES: u64 = 1 << 20;

const COPY: &[u8] = &[0];
const LZMA: &[u8] = &[3, 1, 1];
const LZMA2: &[u8] = &[0x21];
const BCJ: &[u8] = &[3, 3, 1, 3];
const BCJ2: &[u8] = &[3, 3, 1, 0x1b];
const ARM: &[u8] = &[3, 3, 5, 1];

// What the parts of a header begin with.
const END: u8 = 0;
const HEADER: u8 = 1;
const STREAMS: u8 = 4;
const FILES: u8 = 5;
const PACK_INFO: u8 = 6;
const UNPACK_INFO: u8 = 7;
const SIZES: u8 = 9;
const CHECKSUMS: u8 = 10;
const FOLDERS: u8 = 11;
const UNPACKED_SIZES: u8 = 12;
const ENCODED_HEADER: u8 = 0x17;

/// Keeps the end of an archive that goes by.
#[derive(Debug)]
pub(crate) struct Tail {
    /// Bytes of the archive that have gone by.
    seen: u64,
    /// Where that begins which is kept, where the header does, and where it ends.
    kept_from: u64,
    header_from: u64,
    end: u64,
    kept: Vec<u8>,
}

impl Tail {
    /// Of an archive that begins so; none if this is only its signature, as programs have it that know the format.
    pub(crate) fn of(start: &[u8]) -> Option<Self> {
        let number = |at: usize| Some(u64::from_le_bytes(*start.get(at..)?.first_chunk()?));
        if crc32(start.get(12..32)?).to_le_bytes() != start[8..12] {
            return None;
        }
        let header_from = number(12)?.saturating_add(START_BYTES);
        let end = header_from.saturating_add(number(20)?.min(HEADER_BYTES));
        Some(Self { seen: 0, kept_from: header_from.saturating_sub(HEADER_BYTES), header_from, end, kept: Vec::new() })
    }

    /// Takes the next bytes. After the last one it says whether all methods are those of 7-Zip's own library for
    /// unpacking, which scanners have.
    pub(crate) fn take(&mut self, bytes: &[u8]) -> Option<bool> {
        let within = |offset: u64| offset.saturating_sub(self.seen).min(bytes.len() as u64) as usize;
        self.kept.extend_from_slice(&bytes[within(self.kept_from)..within(self.end)]);
        self.seen += bytes.len() as u64;
        (self.seen >= self.end).then(|| self.has_common_methods().unwrap_or(false))
    }

    fn has_common_methods(&self) -> Option<bool> {
        let unpacked;
        let header = match &self.kept[(self.header_from - self.kept_from) as usize..] {
            [] => return Some(true),
            [ENCODED_HEADER, rest @ ..] => {
                unpacked = self.unpack_header(Reader(rest))?;
                &unpacked[..]
            }
            plain => plain,
        };
        match header {
            [HEADER, END | FILES, ..] => Some(true),
            [HEADER, STREAMS, rest @ ..] => Some(Reader(rest).streams()?.1.iter().all(|folder| is_common(folder))),
            _ => None,
        }
    }

    fn unpack_header(&self, mut reader: Reader<'_>) -> Option<Vec<u8>> {
        let (offset, folders) = reader.streams()?;
        reader.expect(UNPACKED_SIZES)?;
        let length = reader.number()?.min(HEADER_BYTES) as usize;
        let from = offset.checked_add(START_BYTES)?.checked_sub(self.kept_from)?;
        let packed = self.kept.get(usize::try_from(from).ok()?..)?;
        let [coder] = &folders.first()?[..] else { return None };
        match (coder.method, packed) {
            (LZMA, _) => lzma::decode(*coder.properties.first()?, packed, length),
            (COPY, _) => Some(packed.get(..length)?.to_vec()),
            // Of LZMA2's chunks the first is enough, be it stored or compressed.
            (LZMA2, [1, _, _, stored @ ..]) => Some(stored.get(..length)?.to_vec()),
            (LZMA2, [0xe0..=0xff, _, _, _, _, properties, chunk @ ..]) => lzma::decode(*properties, chunk, length),
            _ => None,
        }
    }
}

/// One step of unpacking.
struct Coder<'header> {
    method: &'header [u8],
    properties: &'header [u8],
}

/// Whether files are packed as 7-Zip does it unless told otherwise: once, and programs through a filter before that.
fn is_common(folder: &[Coder<'_>]) -> bool {
    let compress = |coders: &[Coder<'_>]| coders.iter().all(|coder| [COPY, LZMA, LZMA2].contains(&coder.method));
    match folder {
        [_] => compress(folder),
        [_, filter] => compress(&folder[..1]) && [BCJ, ARM].contains(&filter.method),
        [_, _, _, filter] => compress(&folder[..3]) && filter.method == BCJ2,
        _ => false,
    }
}

/// What is left of a header. Each step takes a byte at least, so no count that it names makes a loop long.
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

    /// The ones at the top of the first byte say how many follow.
    fn number(&mut self) -> Option<u64> {
        let first = self.byte()?;
        let more = first.leading_ones();
        let high = u64::from(first) & (0x7f >> more);
        Some(self.bytes(more.into())?.iter().rev().fold(high, |number, byte| (number << 8) | u64::from(*byte)))
    }

    fn skip_numbers(&mut self, count: u64) -> Option<()> {
        (0..count).try_for_each(|_| self.number().map(drop))
    }

    /// Where the packed streams begin, and the steps by which each is unpacked.
    fn streams(&mut self) -> Option<(u64, Vec<Vec<Coder<'header>>>)> {
        self.expect(PACK_INFO)?;
        let (offset, count) = (self.number()?, self.number()?);
        loop {
            match self.byte()? {
                SIZES => self.skip_numbers(count)?,
                CHECKSUMS => self.expect(1).and_then(|()| self.bytes(count.checked_mul(4)?).map(drop))?,
                END => break,
                _ => return None,
            }
        }
        self.expect(UNPACK_INFO)?;
        self.expect(FOLDERS)?;
        let count = self.number()?;
        // They follow here, and are not in another stream.
        self.expect(0)?;
        Some((offset, (0..count).map(|_| self.folder()).collect::<Option<_>>()?))
    }

    fn folder(&mut self) -> Option<Vec<Coder<'header>>> {
        let (mut coders, mut inputs, mut outputs) = (Vec::new(), 0_u64, 0_u64);
        for _ in 0..self.number()? {
            let flags = self.byte()?;
            let method = self.bytes((flags & 0xf).into())?;
            let streams = if flags & 0x10 == 0 { (1, 1) } else { (self.number()?, self.number()?) };
            (inputs, outputs) = (inputs.checked_add(streams.0)?, outputs.checked_add(streams.1)?);
            let length = if flags & 0x20 == 0 { 0 } else { self.number()? };
            coders.push(Coder { method, properties: self.bytes(length)? });
        }
        // Pairs say which output is which input. The other inputs are named if they are several.
        let pairs = outputs.checked_sub(1)?;
        self.skip_numbers(pairs.checked_mul(2)?)?;
        let packed = inputs.checked_sub(pairs)?;
        self.skip_numbers(if packed > 1 { packed } else { 0 })?;
        Some(coders)
    }
}
