//! Converts a body to UTF-8 according to its `Content-Type`, and a multipart form to an ordinary one.

use std::borrow::Cow;

use percent_encoding::{NON_ALPHANUMERIC, percent_decode, percent_encode};

use crate::Error;
use crate::body::OMITTED_FILES;

/// The characters of the bytes 0x80 to 0x9f in Windows-1252. ISO-8859-1 has only control characters there.
const WINDOWS_1252: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}', '\u{90}', '‘', '’',
    '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];
/// The longest name of a charset, in characters (RFC 2978).
const MAX_CHARSET_CHARS: usize = 40;
/// The fields that are content even if they are sent as a file, as with `curl -F payload=@alert.json`.
const CONTENT_FIELDS: [&str; 6] = ["attachments", "blocks", "markdown_text", "payload", "props", "text"];

/// Returns a body in the form that [`parse`](crate::parse) reads. The same content gives the same bytes, whatever the
/// boundary of a multipart form.
pub fn to_utf8(body: Vec<u8>, content_type: &str) -> Result<Vec<u8>, Error> {
    let media_type = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    let charset = parameter(content_type, "charset").unwrap_or_default();
    // Some senders declare a form and send JSON.
    let is_json = matches!(body.trim_ascii_start(), [b'{' | b'[', ..]);
    if media_type == "multipart/form-data"
        && !is_json
        && let Some(boundary) = parameter(content_type, "boundary")
    {
        return multipart(&body, boundary, charset).map(String::into_bytes);
    }
    let is_form = media_type == "application/x-www-form-urlencoded" && !is_json && !charset.is_empty();
    if is_form && body.is_ascii() && !body.contains(&0) {
        return form(&body, charset);
    }
    Ok(characters(&body, charset)?.into_owned().into_bytes())
}

/// Returns a parameter of a header, such as `charset`.
fn parameter<'h>(header: &'h str, name: &str) -> Option<&'h str> {
    let mut parameters = header.split(';').filter_map(|parameter| parameter.split_once('='));
    parameters
        .find(|(other, _)| other.trim().eq_ignore_ascii_case(name))
        .map(|(_, value)| value.trim().trim_matches('"'))
}

/// Decodes text. A byte order mark or valid UTF-8 overrides the charset, which many senders declare wrongly.
pub(crate) fn characters<'b>(bytes: &'b [u8], charset: &str) -> Result<Cow<'b, str>, Error> {
    let charset = charset.to_ascii_lowercase().replace(['-', '_'], "");
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(unit).collect();
        Ok(Cow::Owned(String::from_utf16_lossy(&units)))
    };
    // UTF-16, UTF-32 and ISO-2022 can be valid UTF-8 too, but then have these control characters.
    let is_wide = bytes.contains(&0);
    let is_utf8 = !is_wide && !bytes.windows(2).any(|pair| pair == b"\x1b$") && str::from_utf8(bytes).is_ok();
    match (bytes, charset.as_str()) {
        ([0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..], _) => Err(Error::Charset),
        ([0xff, 0xfe, ..], _) => utf16(u16::from_le_bytes),
        ([0xfe, 0xff, ..], _) => utf16(u16::from_be_bytes),
        (_, "" | "utf8") => Ok(String::from_utf8_lossy(bytes)),
        _ if is_utf8 => Ok(String::from_utf8_lossy(bytes)),
        (_, "utf16le") | ([_, 0, ..], "utf16") => utf16(u16::from_le_bytes),
        (_, "utf16be" | "utf16") => utf16(u16::from_be_bytes),
        (_, "iso88591" | "latin1" | "windows1252" | "cp1252" | "usascii" | "ascii") => {
            let character =
                |&byte: &u8| WINDOWS_1252.get(usize::from(byte.wrapping_sub(0x80))).copied().unwrap_or(byte.into());
            Ok(bytes.iter().map(character).collect())
        }
        _ => Err(Error::Charset),
    }
}

/// The charset of a form applies to its percent-encoded bytes.
fn form(body: &[u8], charset: &str) -> Result<Vec<u8>, Error> {
    let decoded: Vec<u8> = percent_decode(body).collect();
    if characters(&decoded, charset)?.as_bytes() == decoded {
        return Ok(body.to_vec());
    }
    let mut fields = Vec::new();
    for field in body.split(|byte| *byte == b'&') {
        let Some(at) = field.iter().position(|byte| *byte == b'=') else { continue };
        let value: Vec<u8> = field[at + 1..].iter().map(|&byte| if byte == b'+' { b' ' } else { byte }).collect();
        let value: Vec<u8> = percent_decode(&value).collect();
        fields.push(format!("{}={}", String::from_utf8_lossy(&field[..at]), encoded(&characters(&value, charset)?)));
    }
    Ok(fields.join("&").into_bytes())
}

fn encoded(text: &str) -> String {
    percent_encode(text.as_bytes(), NON_ALPHANUMERIC).to_string()
}

fn multipart(body: &[u8], boundary: &str, charset: &str) -> Result<String, Error> {
    let (mut fields, mut files, mut charset) = (Vec::new(), Vec::new(), charset.to_owned());
    for part in parts(body, boundary).ok_or(Error::Multipart)? {
        let head_bytes = part.split_inclusive(|byte| *byte == b'\n').take_while(|line| !line.trim_ascii().is_empty());
        let (head, content) = part.split_at(head_bytes.map(<[u8]>::len).sum());
        let content = content.strip_prefix(b"\r").unwrap_or(content);
        let content = content.strip_prefix(b"\n").unwrap_or(content);
        let head = String::from_utf8_lossy(head);
        let find = |name: &str| head.lines().find_map(|header| parameter(header, name));
        let name = find("name").ok_or(Error::Multipart)?;
        if let Some(file) = find("filename").filter(|file| !file.is_empty() && !CONTENT_FIELDS.contains(&name)) {
            files.push(file.to_owned());
        } else if name == "_charset_" {
            // RFC 7578 defines this field as the charset of the others.
            charset = String::from_utf8_lossy(content).chars().take(MAX_CHARSET_CHARS).collect();
        } else {
            let value = characters(content, find("charset").unwrap_or(&charset))?;
            fields.push(format!("{}={}", encoded(name), encoded(&value)));
        }
    }
    if !files.is_empty() {
        fields.push(format!("{OMITTED_FILES}={}", encoded(&files.join(", "))));
    }
    Ok(fields.join("&"))
}

/// Returns the parts with their headers, unless the last boundary is missing.
fn parts<'b>(body: &'b [u8], boundary: &str) -> Option<Vec<&'b [u8]>> {
    let (mut parts, mut start, mut position) = (Vec::new(), None, 0);
    for line in body.split_inclusive(|byte| *byte == b'\n') {
        let suffix = line.trim_ascii_end().strip_prefix(b"--").and_then(|line| line.strip_prefix(boundary.as_bytes()));
        if let Some(suffix @ (b"" | b"--")) = suffix {
            if let Some(start) = start {
                let part: &[u8] = &body[start..position];
                let part = part.strip_suffix(b"\n").unwrap_or(part);
                parts.push(part.strip_suffix(b"\r").unwrap_or(part));
            }
            if suffix == b"--" {
                return Some(parts);
            }
            start = Some(position + line.len());
        }
        position += line.len();
    }
    None
}
