//! Searches a byte stream (the file itself, or an unpacked part of it) for format signatures, and follows the
//! containers that they start.
//!
//! Long signatures are matched at any offset, so they are found inside every uncompressed container, such as a tar
//! archive, a disk image or a self-extracting program. Short signatures would occur by chance in every large file, so
//! they are matched only at the start of a file or archive member.

use std::collections::{BTreeMap, VecDeque};

use super::bzip2::{self, Bzip2};
use super::cabinet::{self, Table};
use super::deflate::{self, Deflate};
use super::mail::{self, Uuencoded};
use super::part::{Folder, Part, Unpacker};
use super::seven_zip::{self, Tail};
use super::signatures::{self, COMPOUND_FILE};
use super::xz::{self, Xz};
use super::{CHUNK_BYTES, FileState, MAX_DEPTH, StreamPath};
use crate::packing::Packing;

/// The number of bytes needed to identify a format. It must cover a gzip header, which includes the file name.
const LOOKAHEAD: usize = 1_024;
/// The distance from tar's signature to the member's content.
const REST_OF_TAR_HEADER: u64 = 255;
/// The memory reserved while an archive's table of contents is read.
const TABLE_BYTES: u64 = 4 << 20;

/// The kind of data that is expected to start at an offset.
#[derive(Clone, Copy)]
enum Start {
    File,
    Deflate,
}

/// A reader that consumes the next bytes instead of the signature search. The `u64` is the offset of the archive.
enum Consumer {
    Part(Box<Part>),
    SevenZip(u64, Tail),
    Cabinet(u64, Table),
}

/// The state of the search through the file itself, or through an unpacked part of it.
pub(super) struct Stream {
    path: StreamPath,
    /// Input that is held back until enough lookahead has arrived. `offset` is the position of its first byte.
    pending: Vec<u8>,
    offset: u64,
    /// The offsets at which headers have announced data. They are at most about 128 KiB ahead.
    starts: BTreeMap<u64, Start>,
    /// The remaining folders of the archive that begins at `archive_offset`.
    folders: VecDeque<Folder>,
    archive_offset: u64,
    is_office: bool,
    consumer: Option<Consumer>,
    /// The MIME and uuencode decoders. They run alongside the signature search, because the data may not be an e-mail
    /// at all.
    mime: Option<Box<Part>>,
    uuencoded: Option<Box<Part>>,
}

impl Stream {
    pub(super) fn new(path: StreamPath) -> Self {
        Self {
            path,
            pending: Vec::new(),
            offset: 0,
            starts: BTreeMap::from([(0, Start::File)]),
            folders: VecDeque::new(),
            archive_offset: 0,
            is_office: false,
            consumer: None,
            mime: None,
            uuencoded: None,
        }
    }

    pub(super) fn feed(&mut self, bytes: &[u8], state: &mut FileState) {
        self.pending.extend_from_slice(bytes);
        self.process_pending(LOOKAHEAD, state);
    }

    /// Marks the next input byte as the possible start of a file.
    pub(super) fn expect_file(&mut self) {
        self.announce(self.pending.len() as u64, Start::File);
    }

    pub(super) fn finish(mut self, state: &mut FileState) {
        self.process_pending(0, state);
        // A container that has not ended by now is truncated, or is one of several volumes.
        match self.consumer {
            Some(Consumer::Part(part)) => {
                part.abort(state);
                part.finish(state);
            }
            Some(Consumer::SevenZip(..)) => state.packings.add(Packing::SevenZip),
            Some(Consumer::Cabinet(..)) => state.packings.add(Packing::Damaged),
            None => {}
        }
        if !self.folders.is_empty() {
            state.packings.add(Packing::Damaged);
        }
        [self.mime, self.uuencoded].into_iter().flatten().for_each(|text| text.finish(state));
    }

    /// Processes the pending input, except for its last `lookahead` bytes.
    fn process_pending(&mut self, lookahead: usize, state: &mut FileState) {
        let mut pending = std::mem::take(&mut self.pending);
        let (mut at, end) = (0, pending.len().saturating_sub(lookahead));
        while at < end {
            let bytes = &pending[at..];
            let consumed = match self.consumer.take() {
                Some(consumer) => self.feed_consumer(consumer, bytes, end - at, state),
                None => self.step(bytes, end - at, state),
            };
            for slot in [&mut self.mime, &mut self.uuencoded] {
                if let Some(text) = slot.take_if(|text| !text.feed(bytes, consumed, state).1) {
                    text.finish(state);
                }
            }
            at += consumed;
            self.offset += consumed as u64;
        }
        pending.drain(..at);
        self.pending = pending;
    }

    /// Feeds up to `max_bytes` to the active consumer, and returns how many it consumed.
    fn feed_consumer(&mut self, consumer: Consumer, bytes: &[u8], max_bytes: usize, state: &mut FileState) -> usize {
        let consumed = match consumer {
            Consumer::Part(mut part) => {
                let (consumed, continues) = part.feed(bytes, max_bytes, state);
                if continues {
                    self.consumer = Some(Consumer::Part(part));
                } else {
                    part.finish(state);
                }
                consumed
            }
            Consumer::SevenZip(archive_offset, mut tail) => {
                let consumed = tail.feed(&bytes[..max_bytes]);
                if tail.is_complete() {
                    state.release(TABLE_BYTES);
                    self.record_seven_zip_header(archive_offset, &tail, state);
                } else {
                    self.consumer = Some(Consumer::SevenZip(archive_offset, tail));
                }
                consumed
            }
            Consumer::Cabinet(archive_offset, mut table) => {
                let consumed = table.feed(&bytes[..max_bytes]);
                if table.is_complete() {
                    state.release(TABLE_BYTES);
                    match table.folders() {
                        Some(folders) => self.expect_folders(archive_offset, folders, state),
                        None => state.packings.add(Packing::Cabinet),
                    }
                } else {
                    self.consumer = Some(Consumer::Cabinet(archive_offset, table));
                }
                consumed
            }
        };
        // RAR tools search the whole file for their signature, whatever the surrounding bytes appear to be.
        if (0..consumed).any(|at| signatures::is_rar(&bytes[at..])) {
            state.packings.add(Packing::Rar);
        }
        consumed
    }

    /// Stores the folders from a 7z header for the next pass.
    fn record_seven_zip_header(&self, archive_offset: u64, tail: &Tail, state: &mut FileState) {
        if !state.spend(seven_zip::MAX_HEADER_BYTES) {
            return;
        }
        let Some(folders) = tail.folders() else { return state.packings.add(Packing::SevenZip) };
        if state.reserve(folders.iter().map(Folder::memory).sum()) {
            state.seven_zips.insert((self.path.clone(), archive_offset), folders);
            state.must_read_again = true;
        }
    }

    fn expect_folders(&mut self, archive_offset: u64, folders: Vec<Folder>, state: &mut FileState) {
        if !self.folders.is_empty() {
            // This archive lies between the folders of another archive.
            state.packings.add(Packing::Damaged);
        }
        (self.archive_offset, self.folders) = (archive_offset, folders.into());
    }

    /// Inspects the current offset. Returns the distance to the next offset of interest, up to `max_bytes`.
    fn step(&mut self, bytes: &[u8], max_bytes: usize, state: &mut FileState) -> usize {
        let head = &bytes[..bytes.len().min(LOOKAHEAD)];
        self.begin_folder(state);
        while let Some(first) = self.starts.first_entry().filter(|first| *first.key() <= self.offset) {
            match first.remove_entry() {
                // A compressed part covers this offset, so the header that announced it was a false match.
                (offset, _) if offset < self.offset || self.consumer.is_some() => {}
                (_, Start::File) => {
                    signatures::at_start(head).into_iter().for_each(|packing| state.packings.add(packing));
                    self.inspect_line(head, state);
                }
                (_, Start::Deflate) => self.begin(Box::new(Deflate::bare()), Vec::new(), state),
            }
        }
        if self.consumer.is_none() {
            self.match_signature(head, state);
        }
        if self.consumer.is_some() {
            return 0;
        }
        let folder = self.folders.front().map(|folder| self.archive_offset.saturating_add(folder.offset));
        let next = self.starts.keys().next().copied().into_iter().chain(folder).min().unwrap_or(u64::MAX);
        let max_bytes = next.saturating_sub(self.offset).clamp(1, max_bytes as u64) as usize;
        (1..max_bytes).find(|at| signatures::may_begin(&bytes[*at..])).unwrap_or(max_bytes)
    }

    fn begin_folder(&mut self, state: &mut FileState) {
        let here = self.offset - self.archive_offset;
        let Some(folder) = self.folders.pop_front_if(|folder| folder.offset <= here) else { return };
        match folder.method.unpacker() {
            Some(unpacker) if folder.offset == here => self.begin(unpacker, folder.sizes, state),
            _ => state.packings.add(Packing::Damaged),
        }
    }

    fn begin(&mut self, unpacker: Box<dyn Unpacker>, sizes: Vec<u64>, state: &mut FileState) {
        self.consumer = self.part(unpacker, sizes, state).map(Consumer::Part);
    }

    /// Creates a part at the current offset, unless the work budget or the depth limit is exceeded.
    fn part(&self, unpacker: Box<dyn Unpacker>, sizes: Vec<u64>, state: &mut FileState) -> Option<Box<Part>> {
        let is_allowed = state.spend(CHUNK_BYTES as u64) && state.allow(self.path.len() < MAX_DEPTH);
        is_allowed.then(|| Part::new(unpacker, [&self.path[..], &[(self.offset, 0)]].concat(), sizes))
    }

    fn announce(&mut self, ahead: u64, start: Start) {
        let known = self.starts.entry(self.offset + ahead).or_insert(start);
        if matches!(start, Start::Deflate) {
            *known = start;
        }
    }

    fn match_signature(&mut self, head: &[u8], state: &mut FileState) {
        match head {
            [b'u', b's', b't', b'a', b'r', 0 | b' ', ..] => self.announce(REST_OF_TAR_HEADER, Start::File),
            [b'P', b'K', 3, 4, ..] if head.len() >= 30 => self.inspect_zip_member(head, state),
            [b's', b't', b'r', b'e', b'a', b'm', b'\r', b'\n', rest @ ..] => self.inspect_pdf_stream(8, rest),
            [b's', b't', b'r', b'e', b'a', b'm', b'\r' | b'\n', rest @ ..] => self.inspect_pdf_stream(7, rest),
            [b'\n', line @ ..] => self.inspect_line(line, state),
            _ if deflate::gzip_header_bytes(head).is_some() => self.begin(Box::new(Deflate::gzip()), Vec::new(), state),
            _ if bzip2::begins(head) => self.begin(Box::new(Bzip2::default()), Vec::new(), state),
            _ if xz::begins(head) => self.begin(Box::new(Xz::default()), Vec::new(), state),
            _ if cabinet::begins(head) => {
                self.consumer = state.reserve(TABLE_BYTES).then(|| Consumer::Cabinet(self.offset, Table::new(head)));
            }
            _ if head.starts_with(seven_zip::SIGNATURE) => self.inspect_seven_zip(head, state),
            _ if head.starts_with(COMPOUND_FILE) => self.is_office = true,
            _ => signatures::anywhere(head, self.is_office).into_iter().for_each(|packing| state.packings.add(packing)),
        }
    }

    fn inspect_seven_zip(&mut self, head: &[u8], state: &mut FileState) {
        let Some(tail) = Tail::parse(head) else { return };
        match state.seven_zips.get(&(self.path.clone(), self.offset)).cloned() {
            Some(folders) => self.expect_folders(self.offset, folders, state),
            None => self.consumer = state.reserve(TABLE_BYTES).then_some(Consumer::SevenZip(self.offset, tail)),
        }
    }

    fn inspect_zip_member(&mut self, header: &[u8], state: &mut FileState) {
        let number = |at: usize| u64::from(u16::from_le_bytes([header[at], header[at + 1]]));
        let (is_encrypted, to_content) = (number(6) & 1 == 1, 30 + number(26) + number(28));
        match number(8) {
            // Scanners report encrypted members themselves. No valid header requires a format version above 6.3.
            0..=99 if is_encrypted && header[4] <= 63 => state.packings.add(Packing::Password),
            _ if is_encrypted => {}
            0 => self.announce(to_content, Start::File),
            8 => self.announce(to_content, Start::Deflate),
            14 => state.packings.add(Packing::ZipByLzma),
            1..=6 | 9 | 10 | 16 | 18..=20 | 92..=99 => state.packings.add(Packing::Zip),
            // Either bzip2, which has its own signature, or an unknown method, which means that this is not a header.
            _ => {}
        }
    }

    /// A PDF document need not mark which of its streams are attachments, so all streams are unpacked.
    fn inspect_pdf_stream(&mut self, ahead: u64, content: &[u8]) {
        if deflate::begins_zlib(content) {
            self.announce(ahead + 2, Start::Deflate);
        } else {
            self.announce(ahead, Start::File);
        }
    }

    /// Starts a decoder if `line` announces encoded text. A decoder runs until the next one of its kind (MIME or
    /// uuencode) starts, since its output past the real end of the text is harmless.
    fn inspect_line(&mut self, line: &[u8], state: &mut FileState) {
        let ended = if let Some(body) = mail::body_decoder(line) {
            let part = self.part(Box::new(body), Vec::new(), state);
            std::mem::replace(&mut self.mime, part)
        } else if mail::begins_uuencoded(line) {
            let part = self.part(Box::new(Uuencoded::default()), Vec::new(), state);
            std::mem::replace(&mut self.uuencoded, part)
        } else {
            if signatures::is_binhex(line) {
                state.packings.add(Packing::Opaque);
            }
            None
        };
        if let Some(text) = ended {
            text.finish(state);
        }
    }
}
