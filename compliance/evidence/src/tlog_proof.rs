//! The self-contained text format for the proof of a single entry: <https://c2sp.org/tlog-proof>.

use std::fmt::{self, Write as _};

use hansard_domain::tree::Hash;

use crate::BASE64;
use crate::checkpoint::Checkpoint;
use crate::note::{Note, NoteError};
use crate::proof::includes;

const TITLE: &str = "c2sp.org/tlog-proof@v1\n";
/// The maximum number of hashes in a proof. A deeper tree would have more than 2^64 entries.
const MAX_HASHES: usize = 64;

/// The proof that one entry is included in a signed checkpoint.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TlogProof {
    /// Additional data from the proof's author. The proof does not authenticate it.
    pub extra: Option<String>,
    pub index: u64,
    /// The inclusion proof, starting with the leaf's sibling.
    pub hashes: Vec<Hash>,
    /// The checkpoint against which the entry is proved, as a signed note.
    pub note: String,
}

impl TlogProof {
    pub fn parse(text: &str) -> Result<Self, NoteError> {
        let malformed = NoteError::Malformed("not in the tlog-proof format");
        let (head, note) =
            text.strip_prefix(TITLE).and_then(|rest| rest.split_once("\n\n")).ok_or(malformed.clone())?;
        let mut lines = head.lines().peekable();
        let extra = lines.next_if(|line| line.starts_with("extra ")).map(|line| &line["extra ".len()..]);
        let extra = extra.map(|text| String::from_utf8(BASE64.decode(text.as_bytes()).ok()?).ok());
        if extra == Some(None) {
            return Err(malformed);
        }
        let index = lines.next().and_then(|line| line.strip_prefix("index ")?.parse().ok()).ok_or(malformed.clone())?;
        let hash = |line: &str| BASE64.decode(line.as_bytes()).ok()?.try_into().ok();
        let hashes: Vec<Hash> = lines.map(hash).collect::<Option<_>>().ok_or(malformed.clone())?;
        if hashes.len() > MAX_HASHES {
            return Err(malformed);
        }
        Ok(Self { extra: extra.flatten(), index, hashes, note: note.to_owned() })
    }

    /// Returns the checkpoint if its tree has `leaf` at the proof's index. Does not verify the signatures.
    pub fn verify_inclusion(&self, leaf: &Hash) -> Result<Option<(Note, Checkpoint)>, NoteError> {
        let note = Note::parse(&self.note)?;
        let checkpoint = Checkpoint::parse(&note.text)?;
        let is_included = includes(&checkpoint.root, checkpoint.size, self.index, leaf, &self.hashes);
        Ok(is_included.then_some((note, checkpoint)))
    }
}

impl fmt::Display for TlogProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut hashes = String::new();
        self.hashes.iter().try_for_each(|hash| writeln!(hashes, "{}", BASE64.encode(hash)))?;
        let extra = self.extra.as_ref().map(|text| format!("extra {}\n", BASE64.encode(text.as_bytes())));
        write!(f, "{TITLE}{}index {}\n{hashes}\n{}", extra.unwrap_or_default(), self.index, self.note)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_round_trips_through_text() {
        let note = "x\n1\ny\n\n\u{2014} a AAAAAQID\n".to_owned();
        let mut proof = TlogProof { extra: None, index: 7, hashes: vec![[0; 32]], note };
        let text = proof.to_string();
        assert!(text.starts_with("c2sp.org/tlog-proof@v1\nindex 7\nAAAA") && text.contains("=\n\nx\n1\ny\n"), "{text}");
        assert_eq!(TlogProof::parse(&text), Ok(proof.clone()));
        proof.extra = Some("{}\n".to_owned());
        assert!(proof.to_string().contains("@v1\nextra e30K\nindex 7\n"), "{proof}");
        assert_eq!(TlogProof::parse(&proof.to_string()), Ok(proof.clone()));
        for bad in ["", "c2sp.org/tlog-proof@v1\n\n\n", &text.replace("index", "Index"), &text.replace("AAAA=", "A")] {
            assert!(TlogProof::parse(bad).is_err(), "{bad:?}");
        }
    }
}
