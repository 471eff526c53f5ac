//! Ways of packing a file that a scanner may skip without reporting it: Debian's clamd cannot unpack RAR archives, and
//! no scanner has the password of an Office document.

use std::fmt;
use std::io::{Read, Write};

use bzip2::read::BzEncoder;
use flate2::read::ZlibEncoder;
use hansard_zip::Format;

use crate::self_test::{ZIP_FORMAT, build_zip, eicar_test_file};

/// A way of packing a file that a scanner may skip without reporting it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packing {
    /// An encrypted ZIP archive or PDF document. Scanners report these themselves.
    Password,
    Rar,
    ZipByLzma,
    /// A ZIP archive with an uncommon compression method.
    Zip,
    /// A 7z archive with an uncommon compression method, or whose methods cannot be determined.
    SevenZip,
    /// A password-protected Office document, workbook or presentation.
    Office,
    Lzma,
    Zstandard,
    /// A bzip2 file with several streams, as written by pbzip2.
    Bzip2Streams,
    /// A compressed PDF attachment, as written by qpdf.
    PdfAttachment,
    /// A format that few scanners support.
    Rare,
    /// A CAB archive that uses LZX or Quantum, or whose table cannot be read.
    Cabinet,
    /// A format that scanners may open, but in which the packing of the members cannot be determined.
    Opaque,
    /// An archive that cannot be unpacked completely.
    Damaged,
    /// An archive that is too deeply nested or too large to inspect.
    LimitExceeded,
}

impl Packing {
    pub(crate) const ALL: [Self; 15] = [
        Self::Password,
        Self::Rar,
        Self::ZipByLzma,
        Self::Zip,
        Self::SevenZip,
        Self::Office,
        Self::Lzma,
        Self::Zstandard,
        Self::Bzip2Streams,
        Self::PdfAttachment,
        Self::Rare,
        Self::Cabinet,
        Self::Opaque,
        Self::Damaged,
        Self::LimitExceeded,
    ];

    /// Returns the EICAR test file packed in this way. Returns `None` if a single sample cannot represent the packing,
    /// in which case no scanner is assumed to open it.
    pub(crate) fn sample(self) -> Option<Vec<u8>> {
        let virus = eicar_test_file();
        match self {
            Self::Rar => Some(rar(&virus)),
            Self::ZipByLzma => Some(zip_by_lzma()),
            Self::Lzma => {
                // The length is "unknown", so the stream's end marker determines it.
                Some([&LZMA[..5], &[0xff; 8], &LZMA[5..]].concat())
            }
            Self::Zstandard => {
                // A single-segment frame with its size, followed by one raw block that is marked as the last.
                let head = [0x28, 0xb5, 0x2f, 0xfd, 0x20, virus.len() as u8];
                let block = ((virus.len() as u32) << 3 | 1).to_le_bytes();
                Some([&head[..], &block[..3], &virus].concat())
            }
            Self::Bzip2Streams => {
                let stream = |half| read_all(BzEncoder::new(half, bzip2::Compression::fast()));
                Some(virus.chunks(virus.len() / 2).flat_map(stream).collect())
            }
            Self::PdfAttachment => Some(pdf()),
            Self::Password
            | Self::Zip
            | Self::SevenZip
            | Self::Office
            | Self::Rare
            | Self::Cabinet
            | Self::Opaque
            | Self::Damaged
            | Self::LimitExceeded => None,
        }
    }
}

impl fmt::Display for Packing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Password => "an encrypted archive or document",
            Self::Rar => "a RAR archive, which this scanner cannot unpack",
            Self::ZipByLzma | Self::Zip => "a ZIP archive with an unsupported compression method",
            Self::SevenZip => "a 7z archive that is incomplete or has an unsupported compression method",
            Self::Office => "a password-protected Office document",
            Self::Lzma => "an LZMA archive, which this scanner cannot unpack",
            Self::Zstandard => "a Zstandard archive, which this scanner cannot unpack",
            Self::Bzip2Streams => "a bzip2 archive in several streams, of which this scanner reads only the first",
            Self::PdfAttachment => "a PDF document with an attachment that this scanner cannot extract",
            Self::Rare => "an archive in a format that few scanners support",
            Self::Cabinet => "a CAB archive that is incomplete, or compressed with LZX or Quantum",
            Self::Opaque => "an archive in a format that can hide content from the scanner",
            Self::Damaged => "an archive that cannot be fully unpacked",
            Self::LimitExceeded => "nested archives that are too deep or too large to inspect",
        })
    }
}

/// A bit set of [`Packing`] values.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Packings(u16);

impl Packings {
    pub(crate) fn add(&mut self, packing: Packing) {
        self.0 |= 1 << packing as u8;
    }

    pub(crate) fn contains(self, packing: Packing) -> bool {
        self.0 & (1 << packing as u8) != 0
    }

    pub(crate) fn first_not_in(self, others: Self) -> Option<Packing> {
        Packing::ALL.into_iter().find(|packing| self.contains(*packing) && !others.contains(*packing))
    }
}

/// The EICAR test file compressed with LZMA: the properties, then the stream with an end marker.
const LZMA: [u8; 82] = [
    0x5d, 0x00, 0x00, 0x80, 0x00, 0x00, 0x2c, 0x0d, 0x45, 0xe2, 0x23, 0x4b, 0x38, 0x09, 0xfe, 0x24, 0x2c, 0x5b, 0x4b,
    0x36, 0x90, 0x31, 0xdc, 0x4b, 0x24, 0x35, 0xb6, 0x32, 0xdf, 0xaf, 0x31, 0x4c, 0x3c, 0xdf, 0xcf, 0x3a, 0x4b, 0x75,
    0x73, 0xe5, 0x8b, 0xc8, 0x7e, 0x89, 0xb3, 0x80, 0x5e, 0xf7, 0x94, 0x1f, 0x8d, 0xa9, 0xc3, 0x1e, 0xfa, 0x49, 0x6c,
    0x05, 0xfc, 0x84, 0x05, 0x5a, 0x71, 0xfc, 0x39, 0xba, 0x92, 0x65, 0x8b, 0x97, 0x43, 0xa7, 0xdd, 0x78, 0x50, 0x97,
    0xbf, 0xff, 0xc4, 0x18, 0xa0, 0x00,
];

/// Builds a ZIP archive of the EICAR test file, compressed with LZMA (method 14) with an end marker.
fn zip_by_lzma() -> Vec<u8> {
    let packed = [&[9, 4, 5, 0], &LZMA[..]].concat();
    let virus = eicar_test_file();
    let format = Format { made_by: 0x033f, version: 63, flags: 2, method: 14, ..ZIP_FORMAT };
    build_zip(format, |archive| {
        let crc = crc32fast::hash(&virus);
        archive.start_file("eicar.com", crc, packed.len() as u64, virus.len() as u64)?.write_all(&packed)
    })
}

fn read_all(mut encoder: impl Read) -> Vec<u8> {
    let mut packed = Vec::new();
    encoder.read_to_end(&mut packed).expect("compressing in memory cannot fail");
    packed
}

/// Builds a PDF document without pages that has the EICAR test file attached. The attachment's checksum precedes its
/// filter.
fn pdf() -> Vec<u8> {
    let packed = read_all(ZlibEncoder::new(&eicar_test_file()[..], flate2::Compression::default()));
    let parameters = "/Params << /CheckSum <44d88612fea8a8f36de82e1278abb02f> /Size 68 >>";
    let dictionary = format!("<< {parameters} /Type /EmbeddedFile /Length {} /Filter /FlateDecode >>", packed.len());
    let objects = [
        b"<< /Type /Catalog /Pages 2 0 R /Names << /EmbeddedFiles << /Names [ (eicar.com) 3 0 R ] >> >> >>".to_vec(),
        b"<< /Type /Pages /Count 0 /Kids [ ] >>".to_vec(),
        b"<< /Type /Filespec /F (eicar.com) /EF << /F 4 0 R >> >>".to_vec(),
        [dictionary.as_bytes(), b"\nstream\n", &packed, b"\nendstream"].concat(),
    ];
    let (mut file, mut table) = (b"%PDF-1.4\n".to_vec(), "xref\n0 5\n0000000000 65535 f \n".to_owned());
    for (object, number) in objects.iter().zip(1..) {
        table += &format!("{:010} 00000 n \n", file.len());
        file.extend([format!("{number} 0 obj\n").as_bytes(), object, b"\nendobj\n"].concat());
    }
    table += &format!("trailer << /Root 1 0 R /Size 5 >>\nstartxref\n{}\n%%EOF\n", file.len());
    [file, table.into_bytes()].concat()
}

/// Builds an archive in the pre-RAR5 format that stores `content` uncompressed.
fn rar(content: &[u8]) -> Vec<u8> {
    let block = |kind: u8, flags: u16, rest: &[u8]| {
        let mut head = vec![kind];
        head.extend(flags.to_le_bytes());
        head.extend((7 + rest.len() as u16).to_le_bytes());
        head.extend(rest);
        [&(crc32fast::hash(&head) as u16).to_le_bytes()[..], &head].concat()
    };
    let (name, bytes) = (b"eicar.com", (content.len() as u32).to_le_bytes());
    let mut file = [bytes, bytes].concat();
    file.push(3);
    file.extend(crc32fast::hash(content).to_le_bytes());
    file.extend(0x5c21_0000_u32.to_le_bytes());
    file.extend([20, 0x30]);
    file.extend((name.len() as u16).to_le_bytes());
    file.extend(0x81a4_u32.to_le_bytes());
    file.extend(name);
    [
        b"Rar!\x1a\x07\0".to_vec(),
        block(0x73, 0, &[0; 6]),
        block(0x74, 0x8000, &file),
        content.to_vec(),
        block(0x7b, 0x4000, &[]),
    ]
    .concat()
}
