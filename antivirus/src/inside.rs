//! Finds out how a file is packed while it goes to a scanner, also within archives.
//!
//! Long signatures are looked for everywhere, so it does not matter what holds them uncompressed: a tar archive, an
//! image of a disk, a program that unpacks itself. Short ones would be in every large file by chance, and count only
//! where a file or a member of an archive begins. What is deflated is unpacked, and looked at in the same way.

use std::collections::BTreeMap;

use flate2::{Decompress, FlushDecompress, Status};

use crate::packing::{Packing, Packings};
use crate::seven_zip::{self, Tail};

/// Compressed archives within each other that are looked into.
const DEEPEST: u8 = 8;
/// Bytes that are unpacked of one file at most.
const MOST_UNPACKED: u64 = 1 << 30;
/// Bytes that are unpacked at a time. Each member counts for so many at least, as beginning one costs about as much.
const PIECE: usize = 32 << 10;
/// Bytes by which what begins at a place is known; gzip's header has the name of the file.
const LOOKAHEAD: usize = 1_024;

/// What the documents of Office up to 2003 begin with, and later ones that have a password.
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1";
/// The stream that holds a later document, by its name in UTF-16.
const ENCRYPTED_PACKAGE: &[u8] = b"E\0n\0c\0r\0y\0p\0t\0e\0d\0P\0a\0c\0k\0a\0g\0e\0\0\0";
/// The first record of a workbook; if it has a password, that of the password follows it.
const WORKBOOK: &[u8] = b"\x09\x08\x10\0\0\x06\x05\0";
/// How the record of its last user marks a presentation that has a password.
const ENCRYPTED_PRESENTATION: &[u8] = b"\x14\0\0\0\xdf\xc4\xd1\xf3";
/// What the manifest of an OpenDocument file says of parts that have a password.
const ENCRYPTED_PART: &[u8] = b"<manifest:encryption-data";
/// Bytes from tar's signature to the content of the member.
const REST_OF_TAR_HEADER: u64 = 255;

/// A file, as far as it has come.
#[derive(Debug)]
pub(crate) struct Inside {
    stream: Stream,
    found: Found,
}

impl Inside {
    pub(crate) fn new() -> Self {
        Self { stream: Stream::new(0), found: Found::default() }
    }

    /// Looks at the next bytes.
    pub(crate) fn take(&mut self, bytes: &[u8]) {
        self.stream.take(bytes, &mut self.found);
    }

    /// The packings that were met, once all of the file has come.
    pub(crate) fn finish(mut self) -> Packings {
        self.stream.finish(&mut self.found);
        self.found.packings
    }
}

#[derive(Debug, Default)]
struct Found {
    packings: Packings,
    unpacked_bytes: u64,
}

/// What begins at a place.
#[derive(Clone, Copy, Debug)]
enum Start {
    File,
    Deflate { of_gzip: bool },
}

/// The file itself, or what a deflated part of it unpacks to.
#[derive(Debug)]
struct Stream {
    depth: u8,
    /// Bytes that wait for those behind them, and where the first of them is.
    pending: Vec<u8>,
    offset: u64,
    /// What headers have announced. They reach 128 KiB ahead at most.
    starts: BTreeMap<u64, Start>,
    is_office: bool,
    deflated: Option<Box<Deflated>>,
    seven_zip: Option<Tail>,
}

impl Stream {
    fn new(depth: u8) -> Self {
        let starts = BTreeMap::from([(0, Start::File)]);
        Self { depth, pending: Vec::new(), offset: 0, starts, is_office: false, deflated: None, seven_zip: None }
    }

    fn take(&mut self, bytes: &[u8], found: &mut Found) {
        self.pending.extend_from_slice(bytes);
        self.look(LOOKAHEAD, found);
    }

    fn finish(&mut self, found: &mut Found) {
        self.look(0, found);
        if let Some(deflated) = &mut self.deflated {
            deflated.inner.finish(found);
        }
        if self.seven_zip.is_some() {
            // It is cut, or one volume of several.
            found.packings.add(Packing::SevenZip);
        }
    }

    /// Goes through what is pending, but for its last `spared` bytes.
    fn look(&mut self, spared: usize, found: &mut Found) {
        let mut pending = std::mem::take(&mut self.pending);
        let (mut at, end) = (0, pending.len().saturating_sub(spared));
        while at < end {
            let passed = match self.deflated {
                Some(_) => self.inflate(&pending[at..end], found),
                None => self.step(&pending[at..], end - at, found),
            };
            if let Some(is_common) = self.seven_zip.as_mut().and_then(|tail| tail.take(&pending[at..at + passed])) {
                self.seven_zip = None;
                if !is_common {
                    found.packings.add(Packing::SevenZip);
                }
            }
            at += passed;
            self.offset += passed as u64;
        }
        pending.drain(..at);
        self.pending = pending;
    }

    /// Looks at what begins here; returns how many bytes it is to the next place of interest, `most` at most.
    fn step(&mut self, bytes: &[u8], most: usize, found: &mut Found) -> usize {
        let head = &bytes[..bytes.len().min(LOOKAHEAD)];
        while let Some(first) = self.starts.first_entry().filter(|first| *first.key() <= self.offset) {
            match first.remove_entry() {
                // What has announced it was no header, as a deflated part went over it.
                (offset, _) if offset < self.offset => {}
                (_, Start::File) => self.look_at_start(head, found),
                (_, Start::Deflate { of_gzip }) => {
                    found.unpacked_bytes += PIECE as u64;
                    if self.depth < DEEPEST && found.unpacked_bytes <= MOST_UNPACKED {
                        self.deflated = Some(Box::new(Deflated::new(self.depth + 1, of_gzip)));
                        return 0;
                    }
                    found.packings.add(Packing::TooMuch);
                }
            }
        }
        self.look_for_signature(head, found);
        let to_start = self.starts.keys().next().map_or(u64::MAX, |start| start - self.offset);
        let most = to_start.min(most as u64) as usize;
        (1..most).find(|at| may_begin_signature(&bytes[*at..])).unwrap_or(most)
    }

    fn announce(&mut self, ahead: u64, start: Start) {
        self.starts.insert(self.offset + ahead, start);
    }

    fn look_at_start(&mut self, head: &[u8], found: &mut Found) {
        match head {
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                found.packings.add(Packing::Zstandard)
            }
            // Properties, a size of the dictionary, and the length of the content, if that is known.
            [0x5d, 0, _, _, 0..0x10, _, _, _, _, _, 0, 0, 0, ..]
            | [0x5d, 0, _, _, 0..0x10, _, _, _, _, _, 0xff, 0xff, 0xff, ..] => found.packings.add(Packing::Lzma),
            // LZ4, compress, lzip, Windows' images, and ACE.
            [4, 0x22, 0x4d, 0x18, ..]
            | [0x1f, 0x9d, 0x89..=0x90, ..]
            | [b'L', b'Z', b'I', b'P', 1, ..]
            | [b'M', b'S', b'W', b'I', b'M', 0, ..]
            | [_, _, _, _, 0, _, _, b'*', b'*', b'A', b'C', b'E', b'*', b'*', ..] => found.packings.add(Packing::Rare),
            [0x1f, 0x8b, 8, ..] => match gzip_header_bytes(head) {
                Some(bytes) => self.announce(bytes as u64, Start::Deflate { of_gzip: true }),
                None => found.packings.add(Packing::Rare),
            },
            _ => {}
        }
    }

    fn look_for_signature(&mut self, head: &[u8], found: &mut Found) {
        match head {
            [b'R', b'a', b'r', b'!', 0x1a, 7, 0 | 1, ..] => found.packings.add(Packing::Rar),
            [b'u', b's', b't', b'a', b'r', 0 | b' ', ..] => self.announce(REST_OF_TAR_HEADER, Start::File),
            [b'P', b'K', 3, 4, ..] if head.len() >= 30 => self.look_at_zip_member(head, found),
            _ if head.starts_with(seven_zip::SIGNATURE) => {
                // One at a time is followed: the outer one's header would not be seen.
                let outer = Tail::of(head).and_then(|tail| self.seven_zip.replace(tail));
                if outer.is_some() {
                    found.packings.add(Packing::SevenZip);
                }
            }
            _ if head.starts_with(COMPOUND_FILE) => self.is_office = true,
            _ if head.starts_with(ENCRYPTED_PART) || (self.is_office && tells_of_password(head)) => {
                found.packings.add(Packing::Office);
            }
            _ => {}
        }
    }

    fn look_at_zip_member(&mut self, header: &[u8], found: &mut Found) {
        let number = |at: usize| u64::from(u16::from_le_bytes([header[at], header[at + 1]]));
        let (is_encrypted, to_content) = (number(6) & 1 == 1, 30 + number(26) + number(28));
        match number(8) {
            // Scanners have shown that they tell of these.
            _ if is_encrypted => {}
            0 => self.announce(to_content, Start::File),
            8 => self.announce(to_content, Start::Deflate { of_gzip: false }),
            14 => found.packings.add(Packing::ZipByLzma),
            1..=6 | 10 | 16 | 18..=20 | 92..=99 => found.packings.add(Packing::Zip),
            // Deflate64 and bzip2, which scanners open; or no method at all, and so no header.
            _ => {}
        }
    }

    /// Returns how many of the bytes belong to the deflated part.
    fn inflate(&mut self, bytes: &[u8], found: &mut Found) -> usize {
        let Some(deflated) = &mut self.deflated else { return 0 };
        let (taken, goes_on) = deflated.take(bytes, found);
        if !goes_on {
            deflated.inner.finish(found);
            if deflated.of_gzip {
                // Behind its checksum and length another member may follow.
                self.announce(taken as u64 + 8, Start::File);
            }
            self.deflated = None;
        }
        taken
    }
}

/// Whether one of the signatures that count everywhere begins with the first two of these bytes.
fn may_begin_signature(bytes: &[u8]) -> bool {
    matches!(
        bytes,
        [b'R', b'a', ..]
            | [b'u', b's', ..]
            | [b'P', b'K', ..]
            | [b'7', b'z', ..]
            | [b'<', b'm', ..]
            | [0xd0, 0xcf, ..]
            | [b'E' | 0x14, 0, ..]
            | [9, 8, ..]
            | [0xec, 0xa5, ..]
    )
}

/// Whether this part of a compound file says that the document has a password.
fn tells_of_password(head: &[u8]) -> bool {
    let is_text =
        head.starts_with(b"\xec\xa5") && matches!(head.get(11..), Some([flags, 0xbf | 0xc1, 0, ..]) if flags & 1 == 1);
    let is_workbook =
        head.starts_with(WORKBOOK) && matches!(head.get(20..), Some([0x2f, 0, ..] | [0x86, 0, 0, 0, 0x2f, 0, ..]));
    is_text || is_workbook || head.starts_with(ENCRYPTED_PRESENTATION) || head.starts_with(ENCRYPTED_PACKAGE)
}

/// None if it does not end within these bytes.
fn gzip_header_bytes(head: &[u8]) -> Option<usize> {
    let has = |flag: u8| head.get(3).is_some_and(|flags| flags & flag != 0);
    let (checksum, extra, name, comment) = (has(2), has(4), has(8), has(16));
    let mut bytes = 10;
    if extra {
        bytes += 2 + usize::from(u16::from_le_bytes(*head.get(bytes..)?.first_chunk()?));
    }
    for _ in 0..u8::from(name) + u8::from(comment) {
        bytes += 1 + head.get(bytes..)?.iter().position(|byte| *byte == 0)?;
    }
    Some(bytes + if checksum { 2 } else { 0 })
}

#[derive(Debug)]
struct Deflated {
    inflater: Decompress,
    inner: Stream,
    of_gzip: bool,
}

impl Deflated {
    fn new(depth: u8, of_gzip: bool) -> Self {
        Self { inflater: Decompress::new(false), inner: Stream::new(depth), of_gzip }
    }

    /// How many of the bytes were its own, and whether more of them may come: not once it has ended, is damaged, or
    /// has grown too large.
    fn take(&mut self, bytes: &[u8], found: &mut Found) -> (usize, bool) {
        let (mut piece, first) = (vec![0; PIECE], self.inflater.total_in());
        loop {
            let (read, written) = (self.inflater.total_in(), self.inflater.total_out());
            let status = self.inflater.decompress(&bytes[(read - first) as usize..], &mut piece, FlushDecompress::None);
            let (taken, given) = ((self.inflater.total_in() - first) as usize, self.inflater.total_out() - written);
            self.inner.take(&piece[..given as usize], found);
            found.unpacked_bytes += given;
            if found.unpacked_bytes > MOST_UNPACKED {
                found.packings.add(Packing::TooMuch);
                return (taken, false);
            }
            if matches!(status, Err(_) | Ok(Status::StreamEnd)) {
                return (taken, false);
            }
            if given == 0 && self.inflater.total_in() == read {
                return (taken, taken == bytes.len());
            }
        }
    }
}

#[cfg(test)]
mod tests;
