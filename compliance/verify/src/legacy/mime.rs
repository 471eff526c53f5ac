//! The MIME and ZIP encodings of releases 0.2.0 and 0.3.0.

use chrono::DateTime;
use data_encoding::BASE64;
use hansard_domain::file::is_media_type;

use super::room::{Attachment, Release};

/// The bytes in one encoded word of a header.
const WORD_BYTES: usize = 42;
/// The bytes in one line of a base64 body.
const LINE_BYTES: usize = 57;

pub(super) fn header(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " .-_".contains(c);
    if !text.is_empty() && text.len() <= WORD_BYTES && text.chars().all(is_plain) && text.trim() == text {
        return text.to_owned();
    }
    let (mut words, mut word) = (Vec::new(), String::new());
    for c in text.chars() {
        if word.len() + c.len_utf8() > WORD_BYTES {
            words.push(std::mem::take(&mut word));
        }
        word.push(c);
    }
    words.push(word);
    let encoded = words.iter().map(|word| format!("=?utf-8?B?{}?=", BASE64.encode(word.as_bytes())));
    encoded.collect::<Vec<_>>().join("\r\n ")
}

pub(super) fn address(release: Release, name: &str, address: &str) -> String {
    let name = header(name);
    let quote = if release == Release::V0_3 && name.contains('.') { "\"" } else { "" };
    format!("{quote}{name}{quote} <{address}>")
}

pub(super) fn date(time: &str) -> String {
    DateTime::parse_from_rfc3339(time).map(|time| time.to_rfc2822()).unwrap_or_default()
}

/// Encodes a MIME part's body as base64, preceded by its `Content-Transfer-Encoding` header.
pub(super) fn body(bytes: &[u8]) -> String {
    let mut out = "Content-Transfer-Encoding: base64\r\n\r\n".to_owned();
    out.extend(bytes.chunks(LINE_BYTES).map(|line| BASE64.encode(line) + "\r\n"));
    out
}

pub(super) fn text_part(release: Release, text: &str) -> String {
    let body = match release {
        Release::V0_2 => body(text.as_bytes()),
        Release::V0_3 => body(text.replace("\r\n", "\n").replace('\n', "\r\n").as_bytes()),
    };
    format!("Content-Type: text/plain; charset=utf-8\r\n{body}")
}

pub(super) fn file_part(attachment: &Attachment, bytes: &[u8]) -> String {
    let media_type: &str = &attachment.file.media_type;
    let has_parts = ["multipart/", "message/"].iter().any(|kind| media_type.starts_with(kind));
    let media_type = if is_media_type(media_type) && !has_parts { media_type } else { "application/octet-stream" };
    let escape = |byte: u8| {
        let is_plain = byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
        if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    let name = attachment.name();
    let name = if name.chars().all(|c| c.is_ascii_alphanumeric() || " .-_()+,=@".contains(c)) {
        format!("filename=\"{name}\"")
    } else {
        format!("filename*=utf-8''{}", name.bytes().map(escape).collect::<String>())
    };
    format!("Content-Type: {media_type}\r\nContent-Disposition: attachment;\r\n {name}\r\n{}", body(bytes))
}

pub(super) fn multipart(boundary: &str, parts: &[String]) -> String {
    let parts = parts.join(format!("--{boundary}\r\n").as_str());
    format!("Content-Type: multipart/mixed; boundary=\"{boundary}\"\r\n\r\n--{boundary}\r\n{parts}--{boundary}--\r\n")
}

fn crc32(bytes: &[u8]) -> u32 {
    let shift = |value: u32, _: u8| (value >> 1) ^ ((value & 1) * 0xedb8_8320);
    let table: [u32; 256] = std::array::from_fn(|byte| (0..8).fold(byte as u32, shift));
    !bytes.iter().fold(u32::MAX, |crc, byte| (crc >> 8) ^ table[usize::from(crc as u8 ^ *byte)])
}

/// Builds an uncompressed ZIP archive.
pub(super) fn zip(files: &[(&str, Vec<u8>)]) -> Vec<u8> {
    let (mut out, mut directory) = (Vec::<u8>::new(), Vec::<u8>::new());
    for (name, bytes) in files {
        // Version 2.0, names in UTF-8, stored, 1 January 1980.
        let mut common: Vec<u8> = [20, 0x0800, 0, 0, 0x0021].map(u16::to_le_bytes).concat();
        common.extend([crc32(bytes), bytes.len() as u32, bytes.len() as u32].map(u32::to_le_bytes).concat());
        common.extend([name.len() as u16, 0].map(u16::to_le_bytes).concat());
        directory.extend_from_slice(b"PK\x01\x02\x14\x00");
        directory.extend_from_slice(&common);
        directory.extend_from_slice(&[0; 10]);
        directory.extend((out.len() as u32).to_le_bytes());
        directory.extend_from_slice(name.as_bytes());
        out.extend_from_slice(b"PK\x03\x04");
        out.extend(common);
        out.extend_from_slice(name.as_bytes());
        out.extend_from_slice(bytes);
    }
    let extent = [directory.len() as u32, out.len() as u32];
    out.extend(directory);
    out.extend_from_slice(b"PK\x05\x06\0\0\0\0");
    out.extend([files.len() as u16; 2].map(u16::to_le_bytes).concat());
    out.extend(extent.map(u32::to_le_bytes).concat());
    out.extend_from_slice(&[0, 0]);
    out
}
