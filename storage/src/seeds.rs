//! The seeds of a node's signing keys: random bytes that never leave its data directory.

use crate::codec::{CodecError, Cursor};
use crate::disk::Disk;
use crate::error::OpenError;

/// The file's name in the data directory. Older releases ignore the file.
pub(crate) const FILE: &str = "SEEDS";
const MAGIC: &[u8; 8] = b"HANSARDK";
const VERSION: u8 = 1;

/// Seeds of Ed25519 keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Seeds {
    pub newest: [u8; 32],
    /// The seed of the previous key, with which the node proves to others that the newest key is its own.
    pub previous: Option<[u8; 32]>,
}

impl std::fmt::Debug for Seeds {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Seeds(..)")
    }
}

impl Seeds {
    /// Encodes `magic ‖ version ‖ newest ‖ has previous ‖ [previous] ‖ CRC32C`.
    fn encode(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        out.push(VERSION);
        out.extend_from_slice(&self.newest);
        out.push(u8::from(self.previous.is_some()));
        out.extend(self.previous.iter().flatten());
        let crc = crc32c::crc32c(&out);
        out.extend_from_slice(&crc.to_be_bytes());
        out
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(bytes);
        if cursor.take(MAGIC.len())? != MAGIC {
            return Err(CodecError::Range);
        }
        cursor.version(VERSION)?;
        let newest = cursor.array()?;
        let previous = if cursor.flag()? { Some(cursor.array()?) } else { None };
        let crc = cursor.u32()?;
        cursor.finish()?;
        if crc != crc32c::crc32c(&bytes[..bytes.len() - 4]) {
            Err(CodecError::Checksum)
        } else {
            Ok(Self { newest, previous })
        }
    }

    pub(crate) fn read(disk: &dyn Disk) -> Result<Option<Self>, OpenError> {
        let Some(bytes) = disk.read(FILE).map_err(OpenError::io("reading SEEDS"))? else { return Ok(None) };
        match Self::decode(&bytes) {
            Ok(seeds) => Ok(Some(seeds)),
            Err(CodecError::Version(found)) if found > VERSION => {
                Err(OpenError::NewerFormat { what: FILE, found, known: VERSION })
            }
            Err(error) => Err(OpenError::damaged(format!("unreadable: {error}"), FILE)),
        }
    }

    pub(crate) fn write(&self, disk: &dyn Disk) -> std::io::Result<()> {
        disk.replace(FILE, &self.encode())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_encoding_matches_golden_file() {
        let one = Seeds { newest: [0x11; 32], previous: None };
        crate::golden::check("seeds", &Seeds { previous: Some([0x22; 32]), ..one }.encode());
        for seeds in [one, Seeds { previous: Some([0x22; 32]), ..one }] {
            let bytes = seeds.encode();
            assert_eq!(Seeds::decode(&bytes), Ok(seeds));
            for bit in 0..bytes.len() * 8 {
                let mut damaged = bytes.clone();
                damaged[bit / 8] ^= 1 << (bit % 8);
                assert!(Seeds::decode(&damaged).is_err(), "bit {bit}");
            }
        }
    }
}
