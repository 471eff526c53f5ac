//! Encodes e-mail headers and bodies, so that user input cannot inject headers.

use std::fmt::Write as _;
use std::io::{self, Write};

use chrono::DateTime;
use data_encoding::BASE64;
use hansard_domain::file::is_media_type;

/// The length of a base64 body line, in characters.
const LINE_CHARS: usize = 76;
/// The number of bytes encoded at a time, which makes up a whole number of lines.
const CHUNK_BYTES: usize = LINE_CHARS / 4 * 3 * 1_024;
/// The number of bytes per encoded word, so that the word fits the limit of 75 characters.
const WORD_BYTES: usize = 42;

/// Encodes a header value. Any text that is not short and plain, including line breaks, is encoded as in RFC 2047.
pub(super) fn encode_header(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || " .-_".contains(c);
    if !text.is_empty() && text.len() <= WORD_BYTES && text.chars().all(plain) && text.trim() == text {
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

/// The headers of a text part.
pub(super) const TEXT: &str = "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n";

/// Returns the headers of an attachment part.
pub(super) fn attachment(media_type: &str, name: &str) -> String {
    // Composite types must not be base64-encoded (RFC 2045, 6.4), since programs would parse the encoded text for
    // parts.
    let has_parts = ["multipart/", "message/"].iter().any(|kind| media_type.starts_with(kind));
    let media_type = if is_media_type(media_type) && !has_parts { media_type } else { "application/octet-stream" };
    let name = file_name(name);
    format!(
        "Content-Type: {media_type}\r\nContent-Disposition: attachment;\r\n {name}\r\nContent-Transfer-Encoding: base64\r\n\r\n"
    )
}

/// Formats the `filename` parameter. A name that is not plain is encoded as in RFC 2231. A name of 255 bytes still fits
/// the line limit of 998 characters.
fn file_name(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || " .-_()+,=@".contains(c);
    if name.chars().all(plain) {
        return format!("filename=\"{name}\"");
    }
    let escape = |byte: u8| {
        let plain = byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
        if plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    format!("filename*=utf-8''{}", name.bytes().map(escape).collect::<String>())
}

pub(super) fn address(name: &str, address: &str) -> String {
    let name = encode_header(name);
    // A display name that contains a dot must be quoted.
    if name.contains('.') && !name.starts_with("=?") {
        format!("\"{name}\" <{address}>")
    } else {
        format!("{name} <{address}>")
    }
}

/// Encodes a text body as base64, with CRLF line endings.
pub(super) fn text_body(text: &str) -> String {
    body(text.replace("\r\n", "\n").replace('\n', "\r\n").as_bytes())
}

fn body(bytes: &[u8]) -> String {
    let (encoded, mut out) = (BASE64.encode(bytes), String::new());
    for line in encoded.as_bytes().chunks(LINE_CHARS) {
        writeln!(out, "{}\r", std::str::from_utf8(line).expect("base64 is ASCII"))
            .expect("writing to a string cannot fail");
    }
    out
}

/// A streaming base64 encoder for a body.
pub(super) struct Base64Body<W> {
    out: W,
    /// The bytes not yet encoded: less than one chunk.
    pending: Vec<u8>,
}

impl<W: Write> Base64Body<W> {
    pub(super) fn new(out: W) -> Self {
        Self { out, pending: Vec::new() }
    }

    /// Encodes and writes the remaining bytes.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.encode()
    }

    fn encode(&mut self) -> io::Result<()> {
        self.out.write_all(body(&self.pending).as_bytes())?;
        self.pending.clear();
        Ok(())
    }
}

impl<W: Write> Write for Base64Body<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = bytes.len().min(CHUNK_BYTES - self.pending.len());
        self.pending.extend(&bytes[..taken]);
        if self.pending.len() == CHUNK_BYTES {
            self.encode()?;
        }
        Ok(taken)
    }

    /// Does not encode buffered bytes, since that would write an incomplete line.
    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Converts an RFC 3339 time to the format of the `Date` header.
pub(super) fn date(time: &str) -> String {
    DateTime::parse_from_rfc3339(time).map(|time| time.to_rfc2822()).unwrap_or_default()
}
