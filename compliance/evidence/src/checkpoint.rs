//! Checkpoints: <https://c2sp.org/tlog-checkpoint>. Each shard's audit log is a separate transparency log.

use std::fmt;
use std::str::FromStr;

use hansard_domain::tree::Hash;
use hansard_domain::{ClusterId, ShardId};

use crate::BASE64;
use crate::note::NoteError;

/// Identifies the log that a checkpoint belongs to: `hansard/CLUSTER/SHARD`. A restored cluster has a new cluster id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Origin {
    pub cluster: ClusterId,
    pub shard: ShardId,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "hansard/{}/{}", self.cluster, self.shard)
    }
}

impl FromStr for Origin {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        let malformed = NoteError::Malformed("the first line does not name a Hansard audit log");
        let (cluster, shard) =
            text.strip_prefix("hansard/").and_then(|ids| ids.split_once('/')).ok_or(malformed.clone())?;
        let cluster = cluster.parse().map_err(|_| malformed.clone())?;
        let origin = Self { cluster, shard: shard.parse().map_err(|_| malformed.clone())? };
        // Accept only the canonical form.
        if origin.to_string() == text { Ok(origin) } else { Err(malformed) }
    }
}

/// The size and Merkle root of an audit log at one point in time, also called a tree head.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    pub origin: Origin,
    /// The number of entries.
    pub size: u64,
    /// The Merkle root of the first `size` entries.
    pub root: Hash,
}

impl Checkpoint {
    /// Parses the text of a signed note. Lines after the third are ignored.
    pub fn parse(text: &str) -> Result<Self, NoteError> {
        let mut lines = text.lines();
        let mut line = || lines.next().ok_or(NoteError::Malformed("a checkpoint must have at least three lines"));
        let (origin, size, root) = (line()?.parse()?, line()?, line()?);
        let malformed = NoteError::Malformed("a checkpoint's second line must be a number, and its third a hash");
        let number: u64 = size.parse().map_err(|_| malformed.clone())?;
        let root =
            BASE64.decode(root.as_bytes()).ok().and_then(|root| root.try_into().ok()).ok_or(malformed.clone())?;
        if number.to_string() == size { Ok(Self { origin, size: number, root }) } else { Err(malformed) }
    }
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n{}\n{}", self.origin, self.size, BASE64.encode(&self.root))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checkpoint_round_trips_only_in_canonical_form() {
        let origin = Origin { cluster: ClusterId::from_bytes([1; 16]), shard: ShardId::from_bytes([2; 16]) };
        let checkpoint = Checkpoint { origin, size: 20_852_163, root: [7; 32] };
        let text = checkpoint.to_string();
        assert_eq!((text.lines().count(), Checkpoint::parse(&text)), (3, Ok(checkpoint)));
        let name = origin.to_string();
        let root = BASE64.encode(&[7; 32]);
        for bad in [
            String::new(),
            format!("{name}\n1\n"),
            format!("{name}/1\n1\n{root}\n"),
            format!("{name}\n01\n{root}\n"),
            format!("{name}\n1\n{}\n", &root[4..]),
            format!("example.com/log\n1\n{root}\n"),
        ] {
            assert!(Checkpoint::parse(&bad).is_err(), "{bad:?}");
        }
    }
}
