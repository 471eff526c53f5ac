//! Writes e-mails in which every header stays on one line, whatever people have typed.

use std::fmt::Write as _;
use std::io::{self, Write};

use chrono::DateTime;
use data_encoding::BASE64;
use hansard_domain::file::is_media_type;

/// Characters of a line of a body.
const LINE: usize = 76;
/// Bytes that are encoded at once: whole lines.
const PIECE: usize = LINE / 4 * 3 * 1_024;
/// Bytes of a word in a head: what fits its 75 characters in base64.
const WORD: usize = 42;

/// Text in a head. What is more than plain letters is encoded (RFC 2047), line ends with it.
pub(super) fn head(text: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || " .-_".contains(c);
    if !text.is_empty() && text.len() <= WORD && text.chars().all(plain) && text.trim() == text {
        return text.to_owned();
    }
    let (mut words, mut word) = (Vec::new(), String::new());
    for c in text.chars() {
        if word.len() + c.len_utf8() > WORD {
            words.push(std::mem::take(&mut word));
        }
        word.push(c);
    }
    words.push(word);
    let encoded = words.iter().map(|word| format!("=?utf-8?B?{}?=", BASE64.encode(word.as_bytes())));
    encoded.collect::<Vec<_>>().join("\r\n ")
}

/// The heads of a part that is text.
pub(super) const TEXT: &str = "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n";

/// The heads of a part that is a file.
pub(super) fn attachment(media_type: &str, name: &str) -> String {
    // What has parts of its own may not come in base64 (RFC 2045, 6.4): programs would look for them in the letters.
    let has_parts = ["multipart/", "message/"].iter().any(|kind| media_type.starts_with(kind));
    let media_type = if is_media_type(media_type) && !has_parts { media_type } else { "application/octet-stream" };
    let name = file_name(name);
    format!(
        "Content-Type: {media_type}\r\nContent-Disposition: attachment;\r\n {name}\r\nContent-Transfer-Encoding: base64\r\n\r\n"
    )
}

/// A file's name in a head. What is more than plain letters is encoded (RFC 2231): 255 bytes still fit a line, which has up to 998.
fn file_name(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || " .-_()+,=@".contains(c);
    if name.chars().all(plain) {
        return format!("filename=\"{name}\"");
    }
    let letter = |byte: u8| {
        let plain = byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
        if plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    format!("filename*=utf-8''{}", name.bytes().map(letter).collect::<String>())
}

/// A name and an address.
pub(super) fn address(name: &str, address: &str) -> String {
    let name = head(name);
    // A dot may stand in a name's quotes alone.
    if name.contains('.') && !name.starts_with("=?") {
        format!("\"{name}\" <{address}>")
    } else {
        format!("{name} <{address}>")
    }
}

/// Text as a body: its lines end as those of mails do.
pub(super) fn text_body(text: &str) -> String {
    body(text.replace("\r\n", "\n").replace('\n', "\r\n").as_bytes())
}

/// A body in base64.
fn body(bytes: &[u8]) -> String {
    let (encoded, mut out) = (BASE64.encode(bytes), String::new());
    for line in encoded.as_bytes().chunks(LINE) {
        writeln!(out, "{}\r", std::str::from_utf8(line).expect("base64 is ASCII"))
            .expect("writing to a string cannot fail");
    }
    out
}

/// A body in base64 that comes piece by piece.
pub(super) struct Base64Body<W> {
    out: W,
    /// What is not encoded yet: less than a piece.
    waiting: Vec<u8>,
}

impl<W: Write> Base64Body<W> {
    pub(super) fn new(out: W) -> Self {
        Self { out, waiting: Vec::new() }
    }

    /// Writes what is left.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.encode()
    }

    fn encode(&mut self) -> io::Result<()> {
        self.out.write_all(body(&self.waiting).as_bytes())?;
        self.waiting.clear();
        Ok(())
    }
}

impl<W: Write> Write for Base64Body<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = bytes.len().min(PIECE - self.waiting.len());
        self.waiting.extend(&bytes[..taken]);
        if self.waiting.len() == PIECE {
            self.encode()?;
        }
        Ok(taken)
    }

    /// A line goes out once it is whole.
    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// A time as mails have it, from that of a line.
pub(super) fn date(time: &str) -> String {
    DateTime::parse_from_rfc3339(time).map(|time| time.to_rfc2822()).unwrap_or_default()
}
