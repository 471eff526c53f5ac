//! The magic bytes of the formats that are recognised but not unpacked.

use super::{deflate, pdf};
use crate::packing::Packing;

/// The signature of Office documents up to 2003, and of later ones that are password-protected.
pub(super) const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1";
/// The UTF-16 name of the stream that holds an encrypted document of Office 2007 or later.
pub(super) const ENCRYPTED_PACKAGE: &[u8] = b"E\0n\0c\0r\0y\0p\0t\0e\0d\0P\0a\0c\0k\0a\0g\0e\0\0\0";
/// The first record of an Excel workbook. In a password-protected workbook, the password record follows.
pub(super) const WORKBOOK: &[u8] = b"\x09\x08\x10\0\0\x06\x05\0";
/// Marks a password-protected presentation in its "current user" record.
pub(super) const ENCRYPTED_PRESENTATION: &[u8] = b"\x14\0\0\0\xdf\xc4\xd1\xf3";
/// Marks an encrypted part in the manifest of an OpenDocument file.
const ENCRYPTED_PART: &[u8] = b"<manifest:encryption-data";
/// The key in a PDF trailer that describes the document's encryption.
const ENCRYPTED_PDF: &[u8] = b"/Encrypt";
/// The start of the last sector of a macOS disk image: magic, version and length.
const APPLE_IMAGE: &[u8] = b"koly\0\0\0\x04\0\0\x02\0";

/// A fast filter: returns whether `bytes` could start a signature that is matched at any offset. This includes the
/// signatures of the formats that are unpacked.
pub(super) fn may_begin(bytes: &[u8]) -> bool {
    matches!(
        bytes,
        [b'R', b'a', b'r', ..]
            | [b'u', b's', b't', b'a', ..]
            | [b's', b't', b'r', b'e', ..]
            | [b'k', b'o', b'l', ..]
            | [b'\n', b'C' | b'c' | b'b' | b'(', ..]
            | [b'/', b'E' | b'P', ..]
            | [b'P', b'K', ..]
            | [b'7', b'z', ..]
            | [b'B', b'Z', ..]
            | [b'M', b'S', ..]
            | [b'<', b'm', ..]
            | [0x1f, 0x8b, ..]
            | [0xfd, b'7', ..]
            | [0xd0, 0xcf, ..]
            | [b'E' | 0x14, 0, ..]
            | [9, 8, ..]
            | [0xec, 0xa5, ..]
    )
}

/// Detects the packings whose signatures are matched only at the start of a file.
pub(super) fn at_start(head: &[u8]) -> Option<Packing> {
    match head {
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Some(Packing::Zstandard),
        // The properties, the dictionary size, and the content length (all ones if unknown).
        [0x5d, 0, _, _, 0..0x10, _, _, _, _, _, 0, 0, 0, ..]
        | [0x5d, 0, _, _, 0..0x10, _, _, _, _, _, 0xff, 0xff, 0xff, ..] => Some(Packing::Lzma),
        // LZ4, compress, lzip, Windows images (WIM) and ACE.
        [4, 0x22, 0x4d, 0x18, ..]
        | [0x1f, 0x9d, 0x89..=0x90, ..]
        | [b'L', b'Z', b'I', b'P', 1, ..]
        | [b'M', b'S', b'W', b'I', b'M', 0, ..]
        | [_, _, _, _, 0, _, _, b'*', b'*', b'A', b'C', b'E', b'*', b'*', ..] => Some(Packing::Rare),
        [0x1f, 0x8b, 8, ..] if deflate::gzip_header_bytes(head).is_none() => Some(Packing::Rare),
        // An ar archive, such as a Debian package. Static libraries, which start with a symbol table, are exempt.
        [b'!', b'<', b'a', b'r', b'c', b'h', b'>', b'\n', name @ ..] => {
            let is_library = [&b"/ "[..], b"__.SYMDEF", b"#1/"].iter().any(|table| name.starts_with(table));
            (!is_library && !name.is_empty()).then_some(Packing::Rare)
        }
        // ARJ, LHA, ALZ, EGG, xar, and the output of Windows' compress.exe.
        [0x60, 0xea, _, 0..=10, _, _, _, _, _, _, 2, ..]
        | [_, _, b'-', b'l', b'h' | b'z', _, b'-', _, _, _, _, _, _, _, _, _, _, _, _, _, 0..=3, ..]
        | [b'A', b'L', b'Z', 1, ..]
        | [b'E', b'G', b'G', b'A', 0, 1, ..]
        | [b'x', b'a', b'r', b'!', 0, ..]
        | [b'S', b'Z', b'D', b'D', 0x88, ..] => Some(Packing::Opaque),
        _ => None,
    }
}

/// Detects the packings whose signatures are matched at any offset. `is_office` means that a compound file began
/// earlier in the stream.
pub(super) fn anywhere(head: &[u8], is_office: bool) -> Option<Packing> {
    if is_rar(head) {
        Some(Packing::Rar)
    } else if head.starts_with(ENCRYPTED_PART) || (is_office && is_password_marker(head)) {
        Some(Packing::Office)
    } else if matches!(head.strip_prefix(ENCRYPTED_PDF), Some([b' ' | b'\r' | b'\n' | b'<', ..])) {
        Some(Packing::Password)
    } else if pdf::hides_attachment(head) {
        Some(Packing::PdfAttachment)
    } else {
        head.starts_with(APPLE_IMAGE).then_some(Packing::Opaque)
    }
}

pub(super) fn is_rar(head: &[u8]) -> bool {
    matches!(head, [b'R', b'a', b'r', b'!', 0x1a, 7, 0 | 1, ..])
}

pub(super) fn is_binhex(line: &[u8]) -> bool {
    line.starts_with(b"(This file must be converted with BinHex")
}

/// Returns whether this part of a compound file marks the document as password-protected.
fn is_password_marker(head: &[u8]) -> bool {
    let is_word_document =
        head.starts_with(b"\xec\xa5") && matches!(head.get(11..), Some([flags, 0xbf | 0xc1, 0, ..]) if flags & 1 == 1);
    let is_workbook =
        head.starts_with(WORKBOOK) && matches!(head.get(20..), Some([0x2f, 0, ..] | [0x86, 0, 0, 0, 0x2f, 0, ..]));
    is_word_document || is_workbook || head.starts_with(ENCRYPTED_PRESENTATION) || head.starts_with(ENCRYPTED_PACKAGE)
}
