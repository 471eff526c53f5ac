//! Reads a ZIP archive. It keeps its own compact index, because a Slack export has a file per channel and day.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;

use digest_io::IoWrapper;
use sha2::{Digest, Sha256};
use zip::read::{Config, read_zipfile_from_stream_with_options};
use zip::result::ZipError;
use zip::unstable::read::ZipIterable;
use zip::{CompressionMethod, ZipReadOptions};

use super::{BUFFER_BYTES, Entry, Listing};
use crate::error::{Error, Problem};
use crate::limits::{EXPANSION_ALLOWANCE_BYTES, MAX_ENTRIES, MAX_EXPANSION};
use crate::text::printable;

/// The size of the fixed part of the header before each file.
const LOCAL_HEADER_BYTES: u64 = 30;
/// The listing seeks to each header, which discards the buffer, so a larger one would be wasted.
const LISTING_BUFFER_BYTES: usize = 512;
const FILE_TYPE_MASK: u32 = 0o170_000;
/// No type, a regular file and a directory.
const ORDINARY_FILE_TYPES: [u32; 3] = [0, 0o100_000, 0o040_000];

pub(super) struct Position {
    offset: u64,
    stored_bytes: u64,
    crc: u32,
}

pub(super) fn list(file: &File, archive_bytes: u64, listing: &mut Listing) -> Result<(), Error> {
    let label = listing.label.clone();
    let not_zip = |error: ZipError| Error::new(label.clone(), Problem::NotZip(printable(&error.to_string())));
    let reader = BufReader::with_capacity(LISTING_BUFFER_BYTES, file);
    let mut archive = ZipIterable::try_new(reader, Config::default()).map_err(not_zip)?;
    Problem::check_limit(archive.len(), MAX_ENTRIES, "files").map_err(|problem| Error::new(label.clone(), problem))?;
    for header in archive.files().map_err(not_zip)? {
        let header = header.map_err(not_zip)?;
        let name = header.name().map_err(not_zip)?;
        let Some(path) = listing.admit(&name)? else { continue };
        if !ORDINARY_FILE_TYPES.contains(&(header.unix_mode().unwrap_or(0) & FILE_TYPE_MASK)) {
            return Err(listing.error(&path, Problem::SpecialFile));
        }
        if name.ends_with(['/', '\\']) {
            continue;
        }
        if header.encrypted() {
            return Err(listing.error(&path, Problem::Encrypted));
        }
        if !matches!(
            header.compression(),
            CompressionMethod::Stored | CompressionMethod::Deflated | CompressionMethod::Deflate64
        ) {
            return Err(listing.error(&path, Problem::Compression));
        }
        let position =
            Position { offset: header.header_start(), stored_bytes: header.compressed_size(), crc: header.crc32() };
        let position = super::Position::Archive(position);
        listing.entries.push(Entry::new(path, header.name_raw(), header.size(), position));
    }
    check_sizes(archive_bytes, listing)
}

/// Refuses files that share their bytes, and an archive that unpacks to far more than its size.
fn check_sizes(archive_bytes: u64, listing: &mut Listing) -> Result<(), Error> {
    let span = |entry: &Entry| match &entry.position {
        super::Position::Archive(position) => (position.offset, position.stored_bytes),
        super::Position::Disk(_) => unreachable!("an archive lists only its own entries"),
    };
    listing.entries.sort_unstable_by_key(span);
    let mut next_offset = archive_bytes;
    for entry in listing.entries.iter().rev() {
        let (offset, stored_bytes) = span(entry);
        if offset.saturating_add(LOCAL_HEADER_BYTES).saturating_add(stored_bytes) > next_offset {
            let problem = Problem::Damaged("it overlaps another file or the end of the archive".to_owned());
            return Err(listing.error(&entry.path, problem));
        }
        next_offset = offset;
    }
    let total = listing.entries.iter().map(|entry| entry.bytes).fold(0, u64::saturating_add);
    match listing.entries.iter().max_by_key(|entry| entry.bytes) {
        Some(largest) if total.saturating_sub(EXPANSION_ALLOWANCE_BYTES) / MAX_EXPANSION > archive_bytes => {
            Err(listing.error(&largest.path, Problem::Expansion(largest.bytes)))
        }
        _ => Ok(()),
    }
}

/// Passes a file's content to `read`. The reader fails if the content exceeds `bytes`, or ends with the wrong checksum.
pub(super) fn read<T>(
    file: &File,
    position: &Position,
    bytes: u64,
    read: &mut dyn FnMut(&mut dyn Read) -> T,
) -> Result<T, Problem> {
    let capacity = position.stored_bytes.saturating_add(256).min(BUFFER_BYTES) as usize;
    let mut reader = BufReader::with_capacity(capacity, SharedFile { file, offset: position.offset });
    let options = ZipReadOptions::new()
        .override_compressed_size(position.stored_bytes)
        .override_uncompressed_size(bytes)
        .override_crc(position.crc);
    match read_zipfile_from_stream_with_options(&mut reader, options) {
        Ok(Some(mut content)) if content.compressed_size() == position.stored_bytes => Ok(read(&mut content)),
        Ok(_) => Err(Problem::Damaged("its header does not match the archive's index".to_owned())),
        Err(error) => Err(Problem::Damaged(printable(&error.to_string()))),
    }
}

pub(super) fn sha256(file: &File) -> io::Result<[u8; 32]> {
    let mut hash = IoWrapper(Sha256::new());
    io::copy(&mut BufReader::with_capacity(BUFFER_BYTES as usize, SharedFile { file, offset: 0 }), &mut hash)?;
    Ok(hash.0.finalize().into())
}

/// Reads from its own offset, so that several threads can use one open file.
struct SharedFile<'a> {
    file: &'a File,
    offset: u64,
}

impl Read for SharedFile<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.file.read_at(buffer, self.offset)?;
        self.offset += length as u64;
        Ok(length)
    }
}
