//! The cluster keys, which wrap all content keys. Anyone who has the cluster keys and a disk can read everything on
//! that disk.

use std::fmt;
use std::path::PathBuf;

use aws_lc_rs::digest::{Context, SHA256};

pub const KEY_BYTES: usize = 32;
/// The maximum number of keys in a key file, which allows for years of monthly rotation.
const MAX_KEYS: usize = 100;
/// The prefix of each key's line in the key file.
const LINE_PREFIX: &str = "hansard-cluster-key";
const COMMENT: &str = "\
# Hansard cluster keys for encryption at rest. Keep this file secret: it decrypts every node's disk. Without it, the data is unreadable.
# All nodes use the same file. The first key encrypts new data; the others decrypt older data. To keep a copy, run: hansard key escrow
";

/// A key's id: the first four bytes of a hash of the key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyId(pub(crate) [u8; 4]);

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    #[error("cannot read the cluster key file {}: {source}; create one with `hansard key make`, or recover it with \
         `hansard key restore`", path.display())]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// The line with this number is not a valid key.
    #[error(
        "line {0} of the cluster key file is not a valid key: copy the file exactly as `hansard key make` wrote it"
    )]
    Line(usize),
    #[error("the cluster key file has no key: create one with `hansard key make`")]
    Empty,
    #[error(
        "the cluster key file has more than {MAX_KEYS} keys: remove the keys that `hansard key check` reports as \
         unused on every node, and that no backup needs"
    )]
    TooMany,
}

#[derive(Clone, PartialEq, Eq)]
pub struct ClusterKey {
    id: KeyId,
    pub(crate) secret: [u8; KEY_BYTES],
}

impl ClusterKey {
    /// Creates a key from random bytes.
    pub fn new(secret: [u8; KEY_BYTES]) -> Self {
        let mut hash = Context::new(&SHA256);
        hash.update(LINE_PREFIX.as_bytes());
        hash.update(&secret);
        let id = *hash.finish().as_ref().first_chunk().expect("a hash has 32 bytes");
        Self { id: KeyId(id), secret }
    }

    /// Creates a key with the system's random number generator.
    pub fn generate() -> std::io::Result<Self> {
        let mut secret = [0; KEY_BYTES];
        aws_lc_rs::rand::fill(&mut secret)
            .map_err(|_| std::io::Error::other("the system random number generator failed"))?;
        Ok(Self::new(secret))
    }

    pub fn id(&self) -> KeyId {
        self.id
    }
}

/// Prints only the id, never the secret.
impl fmt::Debug for ClusterKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ClusterKey({})", self.id)
    }
}

/// The keys of a cluster. There is always at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyring {
    keys: Vec<ClusterKey>,
}

impl Keyring {
    pub fn new(key: ClusterKey) -> Self {
        Self { keys: vec![key] }
    }

    /// Adds `key` as the newest key, which encrypts new data from now on. Fails if that exceeds the maximum number of
    /// keys.
    pub fn with(mut self, key: ClusterKey) -> Result<Self, KeyError> {
        self.keys.retain(|known| known.id != key.id);
        self.keys.insert(0, key);
        if self.keys.len() > MAX_KEYS { Err(KeyError::TooMany) } else { Ok(self) }
    }

    /// Parses the text of a key file. Fails if a line is invalid, or if the file has no keys or too many.
    pub fn parse(text: &str) -> Result<Self, KeyError> {
        let mut keys: Vec<ClusterKey> = Vec::new();
        for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let key = read_line(line).ok_or(KeyError::Line(number))?;
            if keys.iter().all(|known| known.id != key.id) {
                keys.push(key);
            }
        }
        match keys.len() {
            0 => Err(KeyError::Empty),
            len if len > MAX_KEYS => Err(KeyError::TooMany),
            _ => Ok(Self { keys }),
        }
    }

    /// Formats the keys as the text of a key file.
    pub fn text(&self) -> String {
        let hex = |key: &ClusterKey| key.secret.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        let lines = self.keys.iter().map(|key| format!("{LINE_PREFIX} {} {}\n", key.id, hex(key)));
        std::iter::once(COMMENT.to_owned()).chain(lines).collect()
    }

    /// Returns the key that encrypts new data.
    pub fn newest(&self) -> &ClusterKey {
        &self.keys[0]
    }

    /// Returns all keys, newest first.
    pub fn keys(&self) -> &[ClusterKey] {
        &self.keys
    }

    /// Returns whether there is a key with this hexadecimal id.
    pub fn has(&self, id: &str) -> bool {
        self.keys.iter().any(|key| key.id.to_string() == id)
    }
}

fn read_line(line: &str) -> Option<ClusterKey> {
    let mut words = line.split_ascii_whitespace();
    let (LINE_PREFIX, id, hex, None) = (words.next()?, words.next()?, words.next()?, words.next()) else { return None };
    let mut secret = [0; KEY_BYTES];
    if hex.len() != 2 * KEY_BYTES || !hex.is_ascii() {
        return None;
    }
    for (at, byte) in secret.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&hex[2 * at..2 * at + 2], 16).ok()?;
    }
    // The id acts as a checksum, since a mistyped secret has a different id.
    Some(ClusterKey::new(secret)).filter(|key| key.id.to_string() == id)
}

/// A source of cluster keys. It is queried once, when a node starts.
pub trait KeySource {
    fn keyring(&self) -> Result<Keyring, KeyError>;
}

#[derive(Clone, Debug)]
pub struct KeyFile(pub PathBuf);

impl KeySource for KeyFile {
    fn keyring(&self) -> Result<Keyring, KeyError> {
        let unreadable = |source| KeyError::Unreadable { path: self.0.clone(), source };
        Keyring::parse(&hansard_text::read(&self.0).map_err(unreadable)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_file_in_utf16_reaches_the_parser() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, b"\xff\xfe#\0").unwrap();
        assert!(!matches!(KeyFile(file.path().to_owned()).keyring(), Err(KeyError::Unreadable { .. })));
    }

    #[test]
    fn key_file_round_trips_even_with_bom_and_crlf() {
        let ring = Keyring::new(ClusterKey::new([7; 32])).with(ClusterKey::new([8; 32])).unwrap();
        let text = ring.text();
        assert_eq!(Keyring::parse(&text).unwrap(), ring);
        assert_eq!(Keyring::parse(&format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap(), ring);
        assert_eq!(ring.newest().id(), ClusterKey::new([8; 32]).id());
        assert!(!format!("{ring:?}").contains("08080808"), "Debug must not print the secret");
    }

    #[test]
    fn invalid_key_line_is_rejected() {
        let text = Keyring::new(ClusterKey::new([7; 32])).text();
        let wrong =
            [text.replace("0707", "0708"), text.replace("0707", "07"), format!("{text}x"), text.replace(" ", "")];
        for text in wrong {
            assert!(matches!(Keyring::parse(&text), Err(KeyError::Line(_))), "{text}");
        }
        assert!(matches!(Keyring::parse("# nothing\n"), Err(KeyError::Empty)));
    }
}
