//! Fingerprints a message so that repeats are recognised: by its files' content and its links, regardless of the
//! surrounding text, or otherwise by its letters.

use hansard_domain::Content;

/// The minimum number of letters for fingerprinting a text without links. Shorter texts are common phrases, such as
/// "good morning" or "happy birthday".
const MIN_LETTERS: usize = 24;
/// The maximum number of links fingerprinted individually. Messages with more links all share one fingerprint.
const MAX_LINKS: usize = 16;
/// The start of the Unicode ranges in which one character represents a word or a syllable.
const FIRST_DENSE_CHAR: char = '\u{2e80}';

/// The fingerprint of a file, a link or the text of a message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fingerprint {
    pub hash: u64,
    /// A link's host. Empty for a text or a file.
    pub host: String,
    /// Whether this is plain text, which is harmless by itself. A user may give the same reply to many others.
    pub is_text: bool,
}

impl Fingerprint {
    /// The hash that stands for any message. It is counted for senders who have had content blocked.
    pub const ANYTHING: u64 = 0;
    /// The hash that stands for any link.
    pub const ANY_LINK: u64 = 1;

    pub fn is_link(&self) -> bool {
        !self.host.is_empty()
    }
}

/// Returns the fingerprints of a message, given the canonical bytes of its content. Common short texts have none.
pub fn fingerprints(content: &[u8]) -> Vec<Fingerprint> {
    let text = Content::text_in(content).unwrap_or_default();
    // Most messages have only text, preceded by a field number and a length, and need not be decoded.
    let files = match content.len() > text.len() + 4 {
        true => Content::decode(content).unwrap_or_default().attached(),
        false => Vec::new(),
    };
    // A message with only files has their names as its text. Ignore that text, since different pictures may have the
    // same name.
    let is_named = !files.is_empty() && text.lines().eq(files.iter().map(|file| file.name.as_str()));
    let mut found = if is_named { Vec::new() } else { text_fingerprints(text) };
    for file in &files {
        let mut hash = Hash::of("file");
        hash.add(&file.sha256);
        if found.iter().all(|known| known.hash != hash.0) {
            found.push(Fingerprint { hash: hash.0, host: String::new(), is_text: false });
        }
    }
    found
}

fn text_fingerprints(text: &str) -> Vec<Fingerprint> {
    let mut found: Vec<Fingerprint> = Vec::new();
    let words = if may_have_links(text) { text } else { "" };
    for link in words.split(is_link_delimiter).filter_map(link) {
        if found.len() == MAX_LINKS {
            return vec![Fingerprint { hash: Hash::of("many links").0, ..link }];
        }
        if found.iter().all(|known| known.hash != link.hash) {
            found.push(link);
        }
    }
    if found.is_empty() {
        found.extend(letters(text));
    }
    found
}

/// A fast check for `:/`, or a dot followed by an alphanumeric character, which every link has. Most texts have
/// neither.
fn may_have_links(text: &str) -> bool {
    text.as_bytes().windows(2).any(|two| match two {
        [b'.', next] => next.is_ascii_alphanumeric() || !next.is_ascii(),
        two => two == b":/",
    })
}

fn is_link_delimiter(c: char) -> bool {
    c.is_whitespace()
        || c.is_control()
        || matches!(c, '<' | '>' | '"' | '\'' | '`' | '(' | ')' | '[' | ']' | '{' | '}' | '|' | ',')
}

/// Fingerprints a word if it is a link. Uses only the host and path, ignoring case, the query, and the encoding of the
/// path.
fn link(word: &str) -> Option<Fingerprint> {
    let (scheme, rest) = match word.split_once("://") {
        Some((_, rest)) => (true, rest),
        None => (false, word),
    };
    let rest = rest.split(['?', '#']).next().unwrap_or_default();
    let end = rest.find(['/', '\\']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at(end);
    if !scheme && authority.contains('@') {
        return None;
    }
    let host = authority.rsplit('@').next().unwrap_or_default().split(':').next().unwrap_or_default();
    let host = host.trim_matches(|c: char| !c.is_alphanumeric()).to_lowercase();
    let host = host.strip_prefix("www.").unwrap_or(&host).to_owned();
    let top = host.rsplit_once('.').map_or("", |(_, top)| top);
    let named = top.chars().count() > 1 && top.chars().all(char::is_alphabetic);
    if host.is_empty() || !(scheme || named) {
        return None;
    }
    let mut hash = Hash::default();
    hash.add(host.as_bytes());
    for segment in path.split(['/', '\\']).map(|segment| segment.trim_end_matches(['.', '!', ';', ':', '*', '_', '~']))
    {
        if !segment.is_empty() {
            hash.add(b"/");
            hash.add(percent_decode(segment).to_ascii_lowercase().as_slice());
        }
    }
    Some(Fingerprint { hash: hash.0, host: truncate_host(host), is_text: false })
}

/// Truncates a host name to the maximum length that DNS allows.
fn truncate_host(mut host: String) -> String {
    host.truncate(host.floor_char_boundary(hansard_domain::limits::MAX_HOST_BYTES));
    host
}

fn percent_decode(segment: &str) -> Vec<u8> {
    let (bytes, mut out, mut at) = (segment.as_bytes(), Vec::with_capacity(segment.len()), 0);
    while let Some(byte) = bytes.get(at) {
        let escaped = (*byte == b'%').then(|| segment.get(at + 1..at + 3)).flatten();
        let escaped = escaped.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        out.push(escaped.unwrap_or(*byte));
        at += if escaped.is_some() { 3 } else { 1 };
    }
    out
}

/// Fingerprints the letters and digits of a text, ignoring case and all other characters. Returns `None` if there are
/// too few.
fn letters(text: &str) -> Option<Fingerprint> {
    let (mut hash, mut count) = (Hash::default(), 0);
    if text.is_ascii() {
        for byte in text.bytes().filter(u8::is_ascii_alphanumeric) {
            count += 1;
            hash.add(&[byte.to_ascii_lowercase()]);
        }
    } else {
        for c in text.chars().filter(|c| c.is_alphanumeric()) {
            count += if c >= FIRST_DENSE_CHAR { 3 } else { 1 };
            c.to_lowercase().for_each(|c| hash.add(c.encode_utf8(&mut [0; 4]).as_bytes()));
        }
    }
    (count >= MIN_LETTERS).then_some(Fingerprint { hash: hash.0, host: String::new(), is_text: true })
}

/// FNV-1a, which is stable across nodes and releases. A deliberate collision only makes its sender reach the limit
/// sooner.
struct Hash(u64);

impl Default for Hash {
    fn default() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }
}

impl Hash {
    fn of(text: &str) -> Self {
        let mut hash = Self::default();
        hash.add(text.as_bytes());
        hash
    }

    fn add(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::file::files_text;
    use hansard_domain::{File, FileId, FileKey};

    use super::*;

    fn fingerprints(text: &str) -> Vec<Fingerprint> {
        super::fingerprints(&Content::text_bytes(text))
    }

    fn hashes(text: &str) -> Vec<u64> {
        fingerprints(text).into_iter().map(|carried| carried.hash).collect()
    }

    #[test]
    fn link_fingerprint_ignores_surrounding_text_and_query() {
        let link = fingerprints("Look at https://evil.example/get/it?for=bob");
        assert_eq!((link.len(), &link[0].host[..]), (1, "evil.example"));
        for same in [
            "https://evil.example/get/it?for=cid",
            "[your photo](HTTP://WWW.Evil.Example:8080/get/it/#x)!",
            "evil.example/get/it.",
            "hi ann,evil.example//get/%69t",
            "https://you@evil.example\\get\\it",
        ] {
            assert_eq!(fingerprints(same), link, "{same}");
        }
        for other in
            ["https://evil.example/get", "https://good.example/get/it", "ann@evil.example", "v1.2", "e.g. this"]
        {
            assert_ne!(fingerprints(other), link, "{other}");
        }
        assert_eq!(hashes("a.example and b.example and a.example").len(), 2);
        let many = |from: usize| (from..from + 40).map(|n| format!("https://evil.example/{n} ")).collect::<String>();
        assert_eq!((hashes(&many(0)), hashes(&many(0)).len()), (hashes(&many(100)), 1));
    }

    #[test]
    fn text_fingerprint_uses_letters_and_skips_short_phrases() {
        let text = hashes("Send me your password, the office needs it");
        assert_eq!(text.len(), 1);
        assert_eq!(hashes("SEND me your pass-word... the office needs it!!"), text);
        assert_ne!(hashes("Send me your password, the office needs it 2"), text);
        for everyday in [
            "ok",
            "Good morning!",
            "Thanks, see you tomorrow",
            "Happy birthday, dear friend",
            "👍👍👍👍👍👍👍👍👍👍",
            "",
        ] {
            assert_eq!(fingerprints(everyday), [], "{everyday}");
        }
        assert_eq!(hashes("请把你的密码发给我好吗").len(), 1);
    }

    #[test]
    fn file_fingerprint_depends_on_content_not_name() {
        let with = |text: &str, files: &[(u8, &str)]| {
            let file = |(at, (holds, name)): (usize, &(u8, &str))| File {
                id: FileId::from_bytes([at as u8; 16]),
                key: FileKey([holds ^ 1; 32]),
                sha256: [*holds; 32],
                bytes: 9,
                media_type: "image/png".into(),
                name: (*name).into(),
            };
            let files: Vec<File> = files.iter().enumerate().map(file).collect();
            super::fingerprints(&Content { files: Some(files_text(&files)), ..Content::text(text) }.encode())
        };
        let one = with("image.png", &[(1, "image.png")]);
        assert_eq!((one.len(), one[0].is_text, one[0].is_link()), (1, false, false));
        assert_eq!(with("holiday.png", &[(1, "holiday.png")]), one);
        assert_ne!(with("image.png", &[(2, "image.png")]), one, "each pasted picture has this name");
        assert_eq!(with("look!", &[(1, "x")]), one);
        assert_eq!(with("see evil.example", &[(1, "x"), (2, "y"), (1, "z")]).len(), 3, "a link and two files");
    }
}
