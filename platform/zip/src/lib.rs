//! Writes an uncompressed ZIP archive sequentially, without seeking. RSMF requires one for its manifest, and browsers
//! need one to download a folder.

use std::io::{self, Write};

const fn table() -> [u32; 256] {
    let (mut table, mut at) = ([0; 256], 0);
    while at < 256 {
        let (mut value, mut bit) = (at as u32, 0);
        while bit < 8 {
            value = if value & 1 == 1 { value >> 1 ^ 0xedb8_8320 } else { value >> 1 };
            bit += 1;
        }
        table[at] = value;
        at += 1;
    }
    table
}

const TABLE: [u32; 256] = table();

/// Updates the CRC-32 `so_far` with `bytes`. The initial value is 0.
pub fn crc32(so_far: u32, bytes: &[u8]) -> u32 {
    !bytes.iter().fold(!so_far, |crc: u32, byte| crc >> 8 ^ TABLE[usize::from(crc as u8 ^ byte)])
}

/// A ZIP archive being written. All files are dated 1980, so that equal exports are identical byte for byte.
pub struct Archive<W> {
    out: W,
    /// The number of bytes written.
    at: u64,
    files: u16,
    /// The central directory, which is written last.
    directory: Vec<u8>,
}

impl<W: Write> Archive<W> {
    pub fn new(out: W) -> Self {
        Self { out, at: 0, files: 0, directory: Vec::new() }
    }

    /// Writes the header of a file with this size and checksum, and returns the writer for its content.
    pub fn add(&mut self, name: &str, size: u64, crc: u32) -> io::Result<&mut W> {
        let len = u16::try_from(name.len()).expect("file names are short");
        // Version 2.0, names in UTF-8, stored, 1 January 1980.
        let mut common: Vec<u8> = [20_u16, 0x0800, 0, 0, 0x0021].iter().flat_map(|field| field.to_le_bytes()).collect();
        common.extend([crc, to_u32(size), to_u32(size)].iter().flat_map(|field| field.to_le_bytes()));
        common.extend(len.to_le_bytes());
        common.extend([0, 0]);
        self.directory.extend(b"PK\x01\x02\x14\x00");
        self.directory.extend(&common);
        self.directory.extend([0; 10]);
        self.directory.extend(to_u32(self.at).to_le_bytes());
        self.directory.extend(name.as_bytes());
        let head = [&b"PK\x03\x04"[..], &common[..], name.as_bytes()].concat();
        self.out.write_all(&head)?;
        self.at += head.len() as u64 + size;
        self.files += 1;
        Ok(&mut self.out)
    }

    /// Writes the central directory, and returns the underlying writer.
    pub fn finish(mut self) -> io::Result<W> {
        self.out.write_all(&self.directory)?;
        self.out.write_all(b"PK\x05\x06\0\0\0\0")?;
        self.out.write_all(&[self.files.to_le_bytes(), self.files.to_le_bytes()].concat())?;
        let places = [to_u32(self.directory.len() as u64), to_u32(self.at)];
        self.out.write_all(&places.map(u32::to_le_bytes).concat())?;
        self.out.write_all(&[0, 0])?;
        Ok(self.out)
    }
}

/// Converts a size or offset to ZIP's 32 bits.
fn to_u32(bytes: u64) -> u32 {
    u32::try_from(bytes).expect("the size of an archive is bounded")
}
