//! Signed notes: <https://c2sp.org/signed-note>.

use std::fmt;

use crate::BASE64;
use crate::key::Verifier;

/// The maximum size of a note, in bytes. It is enough for a checkpoint with a hundred signatures.
const MAX_BYTES: usize = 64 * 1_024;
const SIGNATURE_PREFIX: &str = "\u{2014} ";

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Note {
    /// The signed text, which ends with a newline.
    pub text: String,
    pub signatures: Vec<Signature>,
}

/// A signature line of a note.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Signature {
    /// The key's name.
    pub name: String,
    /// Distinguishes keys with the same name.
    pub key_id: [u8; 4],
    pub bytes: Vec<u8>,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NoteError {
    #[error("invalid signed note: {0}")]
    Malformed(&'static str),
}

impl Note {
    /// Parses a note without verifying its signatures.
    pub fn parse(note: &str) -> Result<Self, NoteError> {
        if note.len() > MAX_BYTES {
            return Err(NoteError::Malformed("too long"));
        }
        if note.chars().any(|char| char < ' ' && char != '\n') {
            return Err(NoteError::Malformed("contains control characters"));
        }
        let end = note.rfind("\n\n").ok_or(NoteError::Malformed("no empty line before the signatures"))?;
        let (text, lines) = (&note[..=end], &note[end + 2..]);
        let lines = lines.strip_suffix('\n').ok_or(NoteError::Malformed("no final newline"))?;
        let signatures = lines.split('\n').map(Signature::parse).collect::<Option<Vec<_>>>();
        let signatures = signatures.ok_or(NoteError::Malformed("malformed signature line"))?;
        Ok(Self { text: text.to_owned(), signatures })
    }
}

impl Note {
    pub fn is_signed_by(&self, key: &Verifier) -> bool {
        let own = |line: &&Signature| line.name == key.name && line.key_id == key.id();
        self.signatures.iter().find(own).is_some_and(|line| key.verify(&self.text, &line.bytes))
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.text)?;
        self.signatures.iter().try_for_each(|signature| writeln!(f, "{signature}"))
    }
}

impl Signature {
    fn parse(line: &str) -> Option<Self> {
        let (name, encoded) = line.strip_prefix(SIGNATURE_PREFIX)?.split_once(' ')?;
        let bytes = BASE64.decode(encoded.as_bytes()).ok()?;
        let (key_id, bytes) = bytes.split_first_chunk::<4>()?;
        let is_valid_name = !name.is_empty() && !name.contains(|char: char| char.is_whitespace() || char == '+');
        (is_valid_name && !bytes.is_empty()).then(|| Self {
            name: name.to_owned(),
            key_id: *key_id,
            bytes: bytes.to_vec(),
        })
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = [&self.key_id[..], &self.bytes].concat();
        write!(f, "{SIGNATURE_PREFIX}{} {}", self.name, BASE64.encode(&bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_round_trip_and_malformed_notes_are_rejected() {
        let text = "Ognuno sta solo\n\ned \u{e8} subito sera.\n\n\u{2014} a.example/x AAAAAQID\n\u{2014} b AAAAAgQ=\n";
        let note = Note::parse(text).unwrap();
        assert_eq!(note.text, "Ognuno sta solo\n\ned \u{e8} subito sera.\n");
        assert_eq!((note.signatures.len(), &note.signatures[0].bytes[..]), (2, &[2, 3][..]));
        assert_eq!(note.to_string(), text);
        for bad in [
            "",
            "x\n",
            "x\n\n",
            "x\n\n\n",
            "x\n\ny\n",
            "x\n\n\u{2014} a AAAAAQID",
            "x\n\n\u{2014} a+b AAAAAQID\n",
            "x\r\n\n\u{2014} a AAAAAQID\n",
        ] {
            assert!(Note::parse(bad).is_err(), "{bad:?}");
        }
    }
}
