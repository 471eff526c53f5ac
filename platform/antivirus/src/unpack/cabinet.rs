//! Unpacks Windows CAB archives, which consist of a table of folders and files, followed by each folder's blocks.
//! Stored and deflated (MSZIP) folders are supported; LZX and Quantum are not.

use flate2::{Decompress, FlushDecompress};

use super::part::{Folder, Input, Method, NextStep, Step, Unpacker};

/// The size of the header without its optional fields.
const HEADER_BYTES: usize = 36;
/// The maximum number of bytes before the first folder's blocks.
const MAX_TABLE_BYTES: usize = 1 << 20;
const MAX_FOLDERS: usize = 4_096;
/// The number of bytes of earlier output to which a deflated block may refer.
const HISTORY_BYTES: usize = 32 << 10;

/// Returns whether `head` starts a CAB archive that has at least one folder.
pub(super) fn begins(head: &[u8]) -> bool {
    let has_folder = number::<2>(head, 26).is_some_and(|folders| folders > 0);
    head.starts_with(b"MSCF") && head.len() >= HEADER_BYTES && head[24..26] == [3, 1] && has_folder
}

fn number<const BYTES: usize>(bytes: &[u8], at: usize) -> Option<usize> {
    let digits: &[u8; BYTES] = bytes.get(at..)?.first_chunk()?;
    Some(digits.iter().rev().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
}

/// Buffers the start of an archive, up to its first block.
pub(super) struct Table {
    buffer: Vec<u8>,
    wanted: usize,
}

impl Table {
    pub(super) fn new(head: &[u8]) -> Self {
        // First buffer the folder entries, which end where the file entries begin.
        Self { buffer: Vec::new(), wanted: number::<4>(head, 16).unwrap_or(0).clamp(HEADER_BYTES, MAX_TABLE_BYTES) }
    }

    /// Buffers the bytes that belong to the table, and returns their number.
    pub(super) fn feed(&mut self, bytes: &[u8]) -> usize {
        let consumed = bytes.len().min(self.wanted - self.buffer.len());
        self.buffer.extend_from_slice(&bytes[..consumed]);
        if self.is_complete() {
            let first = self.folder_entries().into_iter().flatten().map(|folder| folder.offset as usize).min();
            self.wanted = first.unwrap_or(0).clamp(self.wanted, MAX_TABLE_BYTES);
        }
        consumed
    }

    pub(super) fn is_complete(&self) -> bool {
        self.buffer.len() == self.wanted
    }

    /// Returns the folders with the sizes of their members, or `None` if the archive cannot be unpacked.
    pub(super) fn folders(&self) -> Option<Vec<Folder>> {
        let mut folders = self.folder_entries()?;
        let (mut at, mut files) = (number::<4>(&self.buffer, 16)?, Vec::new());
        for _ in 0..number::<2>(&self.buffer, 28)? {
            let file = self.buffer.get(at..)?;
            files.push((number::<2>(file, 8)?, number::<4>(file, 4)? as u64, number::<4>(file, 0)? as u64));
            at += 17 + file.get(16..)?.iter().position(|byte| *byte == 0)?;
        }
        // Identical files may share a byte range. Any other overlap is rejected, because it could split a signature
        // between two members.
        files.retain(|(_, _, size)| *size > 0);
        files.sort_unstable();
        files.dedup();
        let mut ends = vec![0; folders.len()];
        for (folder, offset, size) in files {
            let gap = offset.checked_sub(*ends.get(folder)?)?;
            folders[folder].sizes.extend([gap, size].into_iter().filter(|bytes| *bytes > 0));
            ends[folder] = offset + size;
        }
        folders.retain(|folder| !matches!(folder.method, Method::Cabinet(Blocks { count: 0, .. })));
        folders.sort_by_key(|folder| folder.offset);
        Some(folders)
    }

    fn folder_entries(&self) -> Option<Vec<Folder>> {
        let (buffer, count) = (&self.buffer[..], number::<2>(&self.buffer, 26).filter(|count| *count <= MAX_FOLDERS)?);
        let (first, folder_reserved, reserved) = match number::<2>(buffer, 30)? & 7 {
            0 => (HEADER_BYTES, 0, 0),
            // The header, each folder and each block have reserved bytes.
            4 => (HEADER_BYTES + 4 + number::<2>(buffer, 36)?, number::<1>(buffer, 38)?, number::<1>(buffer, 39)?),
            // The archive is one of several volumes.
            _ => return None,
        };
        let folder = |at: usize| {
            let is_deflated = number::<2>(buffer, at + 6).filter(|method| method & 0xf <= 1)? & 1 == 1;
            let method = Method::Cabinet(Blocks { count: number::<2>(buffer, at + 4)?, reserved, is_deflated });
            Some(Folder { offset: number::<4>(buffer, at)? as u64, method, sizes: Vec::new() })
        };
        (0..count).map(|index| folder(first + index * (8 + folder_reserved))).collect()
    }
}

#[derive(Clone, Copy)]
pub(super) struct Blocks {
    count: usize,
    /// The number of reserved bytes between each block's header and its data.
    reserved: usize,
    is_deflated: bool,
}

pub(super) struct Cabinet {
    /// The blocks that have not been started.
    blocks: Blocks,
    /// The number of packed bytes that the current block still needs. `packed` holds those received, and
    /// `unpacked_bytes` is the block's unpacked size.
    missing: usize,
    packed: Vec<u8>,
    unpacked_bytes: usize,
    history: Vec<u8>,
}

impl Cabinet {
    pub(super) fn new(blocks: Blocks) -> Self {
        Self { blocks, missing: 0, packed: Vec::new(), unpacked_bytes: 0, history: Vec::new() }
    }

    fn inflate(&mut self, output: &mut [u8]) -> Option<usize> {
        // The inflater does not accept a dictionary, so the history is fed to it as a preceding stored block.
        let (mut inflater, length) = (Decompress::new(false), self.history.len() as u16);
        let stored = [&[0][..], &length.to_le_bytes(), &(!length).to_le_bytes(), &self.history].concat();
        inflater.decompress(&stored, output, FlushDecompress::None).ok()?;
        inflater.decompress(self.packed.strip_prefix(b"CK")?, output, FlushDecompress::None).ok()?;
        if inflater.total_out() != (self.history.len() + self.unpacked_bytes) as u64 {
            return None;
        }
        self.history.extend_from_slice(output.get(..self.unpacked_bytes)?);
        self.history.drain(..self.history.len().saturating_sub(HISTORY_BYTES));
        self.packed.clear();
        Some(self.unpacked_bytes)
    }
}

impl Unpacker for Cabinet {
    fn step(&mut self, input: Input<'_>, output: &mut [u8]) -> Option<Step> {
        if self.missing == 0 && self.blocks.count == 0 {
            return Some(Step { next: NextStep::End, ..Step::default() });
        }
        if input.bytes.is_empty() {
            return Some(Step::default());
        }
        if self.missing == 0 {
            (self.missing, self.unpacked_bytes) = (number::<2>(input.head, 4)?, number::<2>(input.head, 6)?);
            self.blocks.count -= 1;
            return Some(Step { consumed: 8 + self.blocks.reserved, produced: 0, next: NextStep::Block });
        }
        let block_input = &input.bytes[..self.missing.min(input.bytes.len()).min(output.len())];
        self.missing -= block_input.len();
        let produced = if self.blocks.is_deflated {
            self.packed.extend_from_slice(block_input);
            if self.missing == 0 { self.inflate(output)? } else { 0 }
        } else {
            output[..block_input.len()].copy_from_slice(block_input);
            block_input.len()
        };
        Some(Step { consumed: block_input.len(), produced, next: NextStep::More })
    }
}
