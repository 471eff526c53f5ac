//! Decodes text files as people save them: on Windows, editors and shells write UTF-16, or a byte order mark before
//! UTF-8.

use std::path::Path;
use std::{fs, io};

/// What UTF-8 begins with on Windows.
const MARK: &[u8] = b"\xef\xbb\xbf";

/// The text of a file.
///
/// # Errors
/// When the file cannot be read, or is in an encoding that it does not tell.
pub fn read(path: &Path) -> io::Result<String> {
    read_from(fs::File::open(path)?)
}

/// The same of what is open already, such as standard input.
///
/// # Errors
/// As [`read`].
pub fn read_from(mut source: impl io::Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes)?;
    let wrong = "the file is neither UTF-8 nor UTF-16; save it as UTF-8";
    let text = String::from_utf8(utf8(bytes)).map_err(|_| io::Error::new(io::ErrorKind::InvalidData, wrong))?;
    // Some Mac programs end lines with only a carriage return.
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// The UTF-8 of a file that may be UTF-16, without a byte order mark; what is neither stays as it is. No text of ours has a zero
/// character, so that UTF-16 is known without its mark, too.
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
    if bytes.starts_with(MARK) {
        bytes.drain(..MARK.len());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_however_it_was_saved() {
        let text = "name = \"Zoë \u{1f389}\"\r\n";
        let utf16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
        let (little, big) = (utf16(u16::to_le_bytes), utf16(u16::to_be_bytes));
        for saved in [
            text.as_bytes().to_vec(),
            [MARK, text.as_bytes()].concat(),
            [b"\xff\xfe", &little[..]].concat(),
            [b"\xfe\xff", &big[..]].concat(),
            little,
            big,
        ] {
            assert_eq!(String::from_utf8(utf8(saved)).unwrap(), text);
        }
    }

    #[test]
    fn what_tells_no_encoding_is_refused_with_what_to_do() {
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
