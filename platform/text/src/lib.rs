//! Decodes text files in the encodings in which users save them. Windows editors and shells write UTF-16, or UTF-8 with
//! a byte order mark.

use std::path::Path;
use std::{fs, io};

const UTF8_BOM: &[u8] = b"\xef\xbb\xbf";

/// Reads a text file that is in UTF-8 or UTF-16.
///
/// # Errors
/// Fails if the file cannot be read, or has another encoding.
pub fn read(path: &Path) -> io::Result<String> {
    read_from(fs::File::open(path)?)
}

/// Like [`read`], but from an open source such as standard input.
pub fn read_from(mut source: impl io::Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes)?;
    let message = "the file is neither UTF-8 nor UTF-16; save it as UTF-8";
    let text = String::from_utf8(utf8(bytes)).map_err(|_| io::Error::new(io::ErrorKind::InvalidData, message))?;
    // Some Mac programs end lines with only a carriage return.
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// Converts UTF-16 to UTF-8, and removes a byte order mark. Other data is returned unchanged. UTF-16 without a mark is
/// detected by a zero byte in its first character, since none of Hansard's text files contains a NUL.
pub fn utf8(mut bytes: Vec<u8>) -> Vec<u8> {
    let unit: Option<fn([u8; 2]) -> u16> = match bytes[..] {
        [0xff, 0xfe, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] => Some(u16::from_be_bytes),
        [first, 0, ..] if first != 0 => Some(u16::from_le_bytes),
        [0, second, ..] if second != 0 => Some(u16::from_be_bytes),
        _ => None,
    };
    if let Some(unit) = unit
        && let (pairs, []) = bytes.as_chunks()
        && let Ok(text) = String::from_utf16(&pairs.iter().map(|pair| unit(*pair)).collect::<Vec<_>>())
    {
        bytes = text.into_bytes();
    }
    if bytes.starts_with(UTF8_BOM) {
        bytes.drain(..UTF8_BOM.len());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf8_and_utf16_decode_to_the_same_text() {
        let text = "name = \"Zoë \u{1f389}\"\r\n";
        let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
        let (little, big) = (utf16(u16::to_le_bytes), utf16(u16::to_be_bytes));
        for saved in [
            text.as_bytes().to_vec(),
            [UTF8_BOM, text.as_bytes()].concat(),
            [b"\xff\xfe", &little[..]].concat(),
            [b"\xfe\xff", &big[..]].concat(),
            little,
            big,
        ] {
            assert_eq!(String::from_utf8(utf8(saved)).unwrap(), text);
        }
    }

    #[test]
    fn unknown_encoding_is_rejected_with_a_hint() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, b"name = \"Zo\xeb\"").unwrap();
        assert!(read(file.path()).unwrap_err().to_string().contains("save it as UTF-8"));
        assert_eq!(utf8(b"\xff\xfea".to_vec()), b"\xff\xfea");
        assert_eq!(utf8(Vec::new()), b"");
    }

    #[test]
    fn carriage_returns_end_lines_in_a_file_without_line_feeds() {
        assert_eq!(read_from(&b"# key\rvalue\r"[..]).unwrap(), "# key\nvalue\n");
        assert_eq!(read_from(&b"a\r\nb"[..]).unwrap(), "a\r\nb");
    }
}
