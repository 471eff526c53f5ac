//! Unpacks deflate, as used by ZIP archives, PDF documents and gzip.

use flate2::{Decompress, FlushDecompress, Status};

use super::part::{Input, NextStep, Step, Unpacker};

const GZIP: &[u8] = b"\x1f\x8b\x08";
/// The size of a gzip member's trailer, which holds its checksum and length.
const GZIP_TRAILER: usize = 8;
/// The maximum supported size of a gzip header.
const MAX_HEADER_BYTES: usize = 1_024;

/// Returns the size of the gzip header at the start of `head`, or `None` if there is none or it is too long.
pub(super) fn gzip_header_bytes(head: &[u8]) -> Option<usize> {
    let head = &head[..head.len().min(MAX_HEADER_BYTES)];
    let flags = *head.strip_prefix(GZIP)?.first()?;
    let [checksum, extra, name, comment] = [2, 4, 8, 16].map(|flag| flags & flag != 0);
    let mut bytes = 10;
    if extra {
        bytes += 2 + usize::from(u16::from_le_bytes(*head.get(bytes..)?.first_chunk()?));
    }
    for _ in 0..u8::from(name) + u8::from(comment) {
        bytes += 1 + head.get(bytes..)?.iter().position(|byte| *byte == 0)?;
    }
    // The three-byte signature occurs by chance in large files. Without the limit, the data after it would be skipped
    // as a long header.
    Some(bytes + if checksum { 2 } else { 0 }).filter(|bytes| *bytes <= MAX_HEADER_BYTES)
}

/// Returns whether `head` starts with a two-byte zlib header.
pub(super) fn begins_zlib(head: &[u8]) -> bool {
    head.first_chunk().map(|two| u16::from_be_bytes(*two)).is_some_and(|two| two & 0x8f20 == 0x0800 && two % 31 == 0)
}

/// Unpacks deflate and gzip. Their short signatures occur by chance, so invalid data ends the part without marking the
/// file as damaged. No tool unpacks data that follows such damage.
pub(super) struct Deflate {
    inflater: Decompress,
    is_gzip: bool,
    /// Whether the input is at a position where a gzip member may begin.
    is_between_members: bool,
    has_unread_member: bool,
}

impl Deflate {
    pub(super) fn bare() -> Self {
        Self { inflater: Decompress::new(false), is_gzip: false, is_between_members: false, has_unread_member: false }
    }

    pub(super) fn gzip() -> Self {
        Self { is_gzip: true, is_between_members: true, ..Self::bare() }
    }
}

impl Unpacker for Deflate {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        if self.is_between_members {
            if input.bytes.is_empty() {
                return Some(Step::default());
            }
            if !input.head.starts_with(GZIP) {
                return Some(Step { next: NextStep::End, ..Step::default() });
            }
            let header = gzip_header_bytes(input.head);
            (self.is_between_members, self.has_unread_member) = (false, header.is_none());
            self.inflater.reset(false);
            return Some(Step { consumed: header?, produced: 0, next: NextStep::File });
        }
        let (read, written) = (self.inflater.total_in(), self.inflater.total_out());
        let status = self.inflater.decompress(input.bytes, output, FlushDecompress::None);
        let consumed = (self.inflater.total_in() - read) as usize;
        let produced = (self.inflater.total_out() - written) as usize;
        Some(match status {
            Ok(Status::StreamEnd) if self.is_gzip => {
                self.is_between_members = true;
                Step { consumed: consumed + GZIP_TRAILER, produced, next: NextStep::More }
            }
            Ok(Status::StreamEnd) | Err(_) => Step { consumed, produced, next: NextStep::End },
            Ok(_) => Step { consumed, produced, next: NextStep::More },
        })
    }

    fn may_end(&self) -> bool {
        !self.has_unread_member
    }
}
