//! Stores a node's incarnations, one for each start of its process, and the incarnations it has recorded for its peers.
//!
//! A node cannot detect that its directory was replaced by an older copy, since that copy is intact. Its peers can
//! detect it if they have recorded more progress than the copy contains.

use std::collections::BTreeMap;

use hansard_failpoint::{self as failpoint, Point};

use crate::codec::{CodecError, Cursor, put_varint};
use crate::disk::Disk;
use crate::error::OpenError;

/// The file's name in the data directory. Older releases ignore the file.
pub(crate) const FILE: &str = "LIVES";
const MAGIC: &[u8; 8] = b"HANSARDL";
const VERSION: u8 = 1;

/// One run of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Incarnation {
    /// Starts at 1, and increases by one with each start.
    pub number: u64,
    /// A random id. It distinguishes two incarnations that started from copies of the same directory, and so have the
    /// same number.
    pub id: u64,
}

/// The latest known incarnation of another node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerIncarnation {
    pub incarnation: Incarnation,
    /// The sequence number of the last log record that the peer reported as synced.
    pub synced: u64,
    /// The address at which the peer was reached.
    pub address: String,
}

/// This node's own incarnations, and those that it has recorded for its peers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Incarnations {
    /// The last incarnation of this node that enough peers are known to have recorded, followed by all later ones.
    pub own: Vec<Incarnation>,
    pub peers: BTreeMap<u64, PeerIncarnation>,
}

fn put_incarnation(out: &mut Vec<u8>, incarnation: Incarnation) {
    out.extend_from_slice(&incarnation.number.to_be_bytes());
    out.extend_from_slice(&incarnation.id.to_be_bytes());
}

fn read_incarnation(cursor: &mut Cursor<'_>) -> Result<Incarnation, CodecError> {
    Ok(Incarnation { number: cursor.u64()?, id: cursor.u64()? })
}

impl Incarnations {
    /// Encodes `magic ‖ version ‖ count ‖ own incarnations ‖ count ‖ peers ‖ CRC32C`. Each peer is `node ‖ incarnation
    /// ‖ synced ‖ length ‖ address`, in ascending order of node id.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        out.push(VERSION);
        put_varint(&mut out, self.own.len() as u64);
        self.own.iter().for_each(|incarnation| put_incarnation(&mut out, *incarnation));
        put_varint(&mut out, self.peers.len() as u64);
        for (node, peer) in &self.peers {
            out.extend_from_slice(&node.to_be_bytes());
            put_incarnation(&mut out, peer.incarnation);
            out.extend_from_slice(&peer.synced.to_be_bytes());
            put_varint(&mut out, peer.address.len() as u64);
            out.extend_from_slice(peer.address.as_bytes());
        }
        let crc = crc32c::crc32c(&out);
        out.extend_from_slice(&crc.to_be_bytes());
        out
    }

    /// Checks the version before the checksum, because a newer format may have a different length.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(bytes);
        if cursor.take(MAGIC.len())? != MAGIC {
            return Err(CodecError::Range);
        }
        cursor.version(VERSION)?;
        let mut incarnations = Self::default();
        for _ in 0..cursor.varint()? {
            incarnations.own.push(read_incarnation(&mut cursor)?);
        }
        for _ in 0..cursor.varint()? {
            let node = cursor.u64()?;
            if incarnations.peers.last_key_value().is_some_and(|(last, _)| *last >= node) {
                return Err(CodecError::Range);
            }
            let (incarnation, synced) = (read_incarnation(&mut cursor)?, cursor.u64()?);
            let address = String::from_utf8(cursor.prefixed()?.to_vec()).map_err(|_| CodecError::Range)?;
            incarnations.peers.insert(node, PeerIncarnation { incarnation, synced, address });
        }
        let crc = cursor.u32()?;
        cursor.finish()?;
        if crc != crc32c::crc32c(&bytes[..bytes.len() - 4]) {
            return Err(CodecError::Checksum);
        }
        Ok(incarnations)
    }

    /// Reads the file. Returns no incarnations if it is missing, as in a new directory or one written by an older
    /// release.
    pub(crate) fn read(disk: &dyn Disk) -> Result<Self, OpenError> {
        let Some(bytes) = disk.read(FILE).map_err(OpenError::io("reading LIVES"))? else {
            return Ok(Self::default());
        };
        match Self::decode(&bytes) {
            Ok(incarnations) => Ok(incarnations),
            Err(CodecError::Version(found)) if found > VERSION => {
                Err(OpenError::NewerFormat { what: FILE, found, known: VERSION })
            }
            Err(error) => Err(OpenError::damaged(format!("unreadable: {error}"), FILE)),
        }
    }

    pub(crate) fn write(&self, disk: &dyn Disk) -> std::io::Result<()> {
        failpoint::io(Point::LivesWrite)?;
        disk.replace(FILE, &self.encode())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Incarnations {
        let peer = |number, address: &str| PeerIncarnation {
            incarnation: Incarnation { number, id: 9 },
            synced: 700,
            address: address.into(),
        };
        Incarnations {
            own: vec![Incarnation { number: 4, id: 0x0102 }, Incarnation { number: 5, id: 0x0304 }],
            peers: BTreeMap::from([(7, peer(1, "node-1:7400")), (8, peer(2, ""))]),
        }
    }

    #[test]
    fn incarnations_encoding_matches_golden_file() {
        crate::golden::check("lives", &sample().encode());
        assert_eq!(Incarnations::decode(&sample().encode()), Ok(sample()));
        assert_eq!(Incarnations::decode(&Incarnations::default().encode()), Ok(Incarnations::default()));
    }

    #[test]
    fn incarnations_with_any_flipped_bit_fail_to_decode() {
        let bytes = sample().encode();
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(Incarnations::decode(&damaged).is_err(), "bit {bit}");
        }
    }
}
