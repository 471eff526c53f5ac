//! Writes ZIP archives sequentially, without seeking and without compressing anything. Exports use them for RSMF and
//! for downloads, and the antivirus self-test uses them to hide its test file.

use std::io::{self, Write};

/// The header fields that all files of an archive share.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// The system and ZIP version of the writer.
    pub made_by: u16,
    /// The lowest ZIP version that can extract the files.
    pub version: u16,
    /// The general-purpose bit flags.
    pub flags: u16,
    /// The compression method that the caller has applied to the content.
    pub method: u16,
    /// The modification date, in MS-DOS format.
    pub date: u16,
}

impl Format {
    /// Uncompressed files with UTF-8 names. All are dated 1980, so that equal contents give identical archives.
    pub const STORED: Self = Self { made_by: 20, version: 20, flags: 0x0800, method: 0, date: 0x0021 };
}

/// A ZIP archive being written. It has no ZIP64 records, so the caller must stay below 4 GiB and 65,536 files.
pub struct Archive<W> {
    out: W,
    format: Format,
    /// The number of bytes written.
    at: u64,
    files: u16,
    /// The central directory, which is written last.
    directory: Vec<u8>,
}

impl<W: Write> Archive<W> {
    pub fn new(out: W, format: Format) -> Self {
        Self { out, format, at: 0, files: 0, directory: Vec::new() }
    }

    /// Writes an uncompressed file.
    pub fn add(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
        let size = content.len() as u64;
        self.start_file(name, crc32fast::hash(content), size, size)?.write_all(content)
    }

    /// Writes the header of a file, and returns the writer for its `stored_size` bytes of content. `crc` and `size`
    /// describe the file before any compression.
    pub fn start_file(&mut self, name: &str, crc: u32, stored_size: u64, size: u64) -> io::Result<&mut W> {
        let Format { made_by, version, flags, method, date } = self.format;
        let len = u16::try_from(name.len()).expect("file names are short");
        let mut common: Vec<u8> =
            [version, flags, method, 0, date].iter().flat_map(|field| field.to_le_bytes()).collect();
        common.extend([crc, to_u32(stored_size), to_u32(size)].iter().flat_map(|field| field.to_le_bytes()));
        common.extend(len.to_le_bytes());
        common.extend([0, 0]);
        self.directory.extend(b"PK\x01\x02");
        self.directory.extend(made_by.to_le_bytes());
        self.directory.extend(&common);
        self.directory.extend([0; 10]);
        self.directory.extend(to_u32(self.at).to_le_bytes());
        self.directory.extend(name.as_bytes());
        let head = [&b"PK\x03\x04"[..], &common[..], name.as_bytes()].concat();
        self.out.write_all(&head)?;
        self.at += head.len() as u64 + stored_size;
        self.files += 1;
        Ok(&mut self.out)
    }

    /// Writes the central directory, and returns the underlying writer.
    pub fn finish(mut self) -> io::Result<W> {
        self.out.write_all(&self.directory)?;
        self.out.write_all(b"PK\x05\x06\0\0\0\0")?;
        self.out.write_all(&[self.files.to_le_bytes(), self.files.to_le_bytes()].concat())?;
        let location = [to_u32(self.directory.len() as u64), to_u32(self.at)];
        self.out.write_all(&location.map(u32::to_le_bytes).concat())?;
        self.out.write_all(&[0, 0])?;
        Ok(self.out)
    }
}

fn to_u32(bytes: u64) -> u32 {
    u32::try_from(bytes).expect("the size of an archive is bounded")
}
