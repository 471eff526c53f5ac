//! The ids of the store, node and cluster that a data directory belongs to.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use hansard_domain::ClusterId;
use hansard_domain::level::{self, FIRST, Release};
use hansard_failpoint::{self as failpoint, Point};

use crate::codec::{CodecError, Cursor};
use crate::disk::Disk;
use crate::encryption::{self, Encryptor};
use crate::error::{OpenError, StoreError};
use crate::locked;
use crate::options::FatalHook;

/// The file's name in the data directory.
pub(crate) const FILE: &str = "IDENTITY";
const MAGIC: &[u8; 8] = b"HANSARDI";
/// The format version at the first feature level. Releases of that level know no other version, so they refuse a
/// directory of a later level before reading anything else.
const FIRST_VERSION: u8 = 1;
const VERSION: u8 = 2;

/// The ids of a store. They are fixed when the directory is created, except the cluster id, which is set on joining.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The random id of this directory, which log segments and the state also store.
    pub store: [u8; 16],
    /// The node's Raft id. It is never reused: an empty directory gets a new id.
    pub node: u64,
    /// The cluster id, once the node has joined a cluster.
    pub cluster: Option<ClusterId>,
    /// The highest feature level of any data in the directory.
    pub level: u64,
    /// The first release that supports `level`.
    pub release: Release,
}

impl Identity {
    pub(crate) fn new(store: [u8; 16], node: u64) -> Self {
        let release = level::release_of(FIRST).expect("the first level is known");
        Self { store, node, cluster: None, level: FIRST, release }
    }

    /// Encodes `magic ‖ version ‖ [level ‖ release] ‖ store ‖ node ‖ has cluster ‖ cluster ‖ CRC32C`. The level and
    /// release are omitted at the first feature level.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        if self.level <= FIRST {
            out.push(FIRST_VERSION);
        } else {
            out.push(VERSION);
            out.extend_from_slice(&self.level.to_be_bytes());
            out.extend_from_slice(&self.release.major.to_be_bytes());
            out.extend_from_slice(&self.release.minor.to_be_bytes());
        }
        out.extend_from_slice(&self.store);
        out.extend_from_slice(&self.node.to_be_bytes());
        out.push(u8::from(self.cluster.is_some()));
        let cluster = self.cluster.map_or([0; 16], |c| *c.as_bytes());
        out.extend_from_slice(&cluster);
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
        let (level, release) = match cursor.u8()? {
            FIRST_VERSION => (FIRST, Self::new([0; 16], 0).release),
            VERSION => {
                let level = cursor.u64()?;
                let (major, minor) = (u16::from_be_bytes(cursor.array()?), u16::from_be_bytes(cursor.array()?));
                (level, Release { major, minor })
            }
            other => return Err(CodecError::Version(other)),
        };
        let store = cursor.array()?;
        let node = cursor.u64()?;
        let has_cluster = cursor.flag()?;
        let cluster: [u8; 16] = cursor.array()?;
        let crc = cursor.u32()?;
        cursor.finish()?;
        if crc != crc32c::crc32c(&bytes[..bytes.len() - 4]) {
            return Err(CodecError::Checksum);
        }
        if !has_cluster && cluster != [0; 16] || bytes[MAGIC.len()] == VERSION && level <= FIRST {
            return Err(CodecError::Range);
        }
        Ok(Self { store, node, cluster: has_cluster.then(|| ClusterId::from_bytes(cluster)), level, release })
    }

    pub(crate) fn read(disk: &dyn Disk) -> Result<Option<Self>, OpenError> {
        let Some(bytes) = disk.read(FILE).map_err(OpenError::io("reading IDENTITY"))? else {
            return Ok(None);
        };
        match Self::decode(&bytes) {
            Ok(Self { level, release, .. }) if level > level::NEWEST => Err(OpenError::NewerLevel { level, release }),
            Ok(identity) => Ok(Some(identity)),
            Err(CodecError::Version(found)) if found > VERSION => {
                Err(OpenError::NewerFormat { what: FILE, found, known: VERSION })
            }
            Err(error) => Err(OpenError::damaged(format!("unreadable: {error}"), FILE)),
        }
    }

    pub(crate) fn write(&self, disk: &dyn Disk) -> std::io::Result<()> {
        failpoint::io(Point::IdentityWrite)?;
        disk.replace(FILE, &self.encode())
    }
}

/// The identity of an open directory. A change is written to disk before it becomes visible in memory.
pub(crate) struct IdentityFile {
    disk: Arc<dyn Disk>,
    fatal: FatalHook,
    current: Mutex<Identity>,
    /// A lock-free copy of the current level, which is read for every command.
    level: AtomicU64,
    encryptor: Option<Arc<Encryptor>>,
}

impl IdentityFile {
    pub(crate) fn new(
        disk: Arc<dyn Disk>,
        fatal: FatalHook,
        identity: Identity,
        encryptor: Option<Arc<Encryptor>>,
    ) -> Self {
        Self { disk, fatal, level: AtomicU64::new(identity.level), current: Mutex::new(identity), encryptor }
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Identity> {
        locked(&self.current)
    }

    pub(crate) fn level(&self) -> u64 {
        self.level.load(Ordering::Relaxed)
    }

    /// Durably writes `identity`. The caller must hold the guard from [`lock`](Self::lock).
    pub(crate) fn write(&self, identity: &Identity) -> Result<(), StoreError> {
        identity
            .write(self.disk.as_ref())
            .map_err(|error| self.failed(&format!("IDENTITY could not be written: {error}")))
    }

    fn failed(&self, what: &str) -> StoreError {
        (self.fatal)(what);
        StoreError::Log(what.to_owned())
    }

    /// Durably raises the directory's feature level to `level`, unless it is already that high.
    pub(crate) fn raise(&self, level: u64) -> Result<(), StoreError> {
        if level <= self.level() {
            return Ok(());
        }
        let mut current = self.lock();
        if level > current.level {
            let release = level::release_of(level).unwrap_or_default();
            let raised = Identity { level, release, ..*current };
            self.write(&raised)?;
            if let Some(encryptor) = self.encryptor.as_ref().filter(|_| level >= encryption::LEVEL) {
                encryptor
                    .activate()
                    .map_err(|error| self.failed(&format!("`SEALED` could not be written: {error}")))?;
            }
            *current = raised;
            self.level.store(level, Ordering::Relaxed);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::SimDisk;

    #[test]
    fn identity_encoding_matches_golden_files() {
        let identity = Identity {
            store: [0x11; 16],
            node: 0x0102_0304_0506_0708,
            cluster: Some(ClusterId::from_bytes([0x22; 16])),
            ..Identity::new([0; 16], 0)
        };
        crate::golden::check("identity", &identity.encode());
        assert_eq!(Identity::decode(&identity.encode()), Ok(identity));
        let raised = Identity { level: 2, release: Release { major: 0, minor: 2 }, ..identity };
        crate::golden::check("identity_raised", &raised.encode());
        assert_eq!(Identity::decode(&raised.encode()), Ok(raised));
    }

    // Promise rolling-upgrades: A directory at a feature level that this release does not support is refused before its
    // data is read.
    #[test]
    fn newer_feature_level_error_names_required_release() {
        let disk = SimDisk::new(1);
        let release = Release { major: 7, minor: 3 };
        let later = Identity { level: level::NEWEST + 1, release, ..Identity::new([1; 16], 1) };
        later.write(&disk).unwrap();
        let refused = Identity::read(&disk).unwrap_err().to_string();
        assert!(refused.contains("Hansard 7.3 or later"), "{refused}");
    }

    #[test]
    fn any_flipped_bit_fails_decoding() {
        let bytes = Identity::new([7; 16], 9).encode();
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(Identity::decode(&damaged).is_err(), "bit {bit}");
        }
    }
}
