//! The file system abstraction that the log uses: fixed-length files, synced writes and directory operations.
//!
//! File names are relative to the store's directory, with `/` as the separator.

mod private;
mod real;
mod sim;
mod zeros;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rustix::io::Errno;

pub(crate) use private::create_private_dir;
pub use real::RealDisk;
pub use real::disk_bytes;
pub(crate) use real::free_bytes;
pub use sim::{SimDisk, SimDiskFaults};

/// Returns whether the disk itself has failed. Unlike a lack of space or file descriptors, this is never retried.
pub(crate) fn is_disk_failure(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::IO | Errno::ROFS))
}

/// An open file. Writes never grow it.
pub trait DiskFile: Send + Sync {
    fn len(&self) -> u64;

    fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Overwrites bytes within the file. The write is not durable until [`sync`](Self::sync).
    ///
    /// # Errors
    /// Fails if the device fails or is full. The content of the range is then unknown.
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Makes all earlier writes durable (fdatasync).
    ///
    /// # Errors
    /// Fails if the device fails. It is then unknown which writes are durable, even if a retry succeeds.
    fn sync(&self) -> io::Result<()>;

    fn read_at(&self, offset: u64, len: usize) -> io::Result<Bytes>;
}

/// A guard that is held while this process owns the store. Dropping it lets another process open the store.
pub trait DiskLock: Send + Sync {}

/// A directory of files.
pub trait Disk: Send + Sync + 'static {
    /// Locks the file `name`, creating it if necessary. Returns `None` if another process holds the lock.
    fn lock(&self, name: &str) -> io::Result<Option<Box<dyn DiskLock>>>;

    /// Durably creates the directory `name`, unless it exists.
    fn create_dir(&self, name: &str) -> io::Result<()>;

    /// Creates a file of `len` zeros, which are written and synced so that overwriting them allocates no blocks. The
    /// name is durable only after [`sync_dir`](Self::sync_dir).
    ///
    /// A large file is written in pieces. After each piece, `throttle` is called with the time it took, and may sleep.
    ///
    /// # Errors
    /// Fails if the disk is full or fails. A partial file may remain.
    fn create(&self, name: &str, len: u64, throttle: &dyn Fn(Duration)) -> io::Result<Arc<dyn DiskFile>>;

    /// Opens an existing file for reading and writing.
    fn open(&self, name: &str) -> io::Result<Arc<dyn DiskFile>>;

    /// Reads an entire small file. Returns `None` if it does not exist.
    fn read(&self, name: &str) -> io::Result<Option<Bytes>>;

    /// Returns a file's length in bytes, or `None` if it does not exist.
    fn len(&self, name: &str) -> io::Result<Option<u64>> {
        match self.open(name) {
            Ok(file) => Ok(Some(file.len())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Replaces a small file atomically and durably: writes a temporary file, syncs it, renames it, and syncs the
    /// directory.
    ///
    /// # Errors
    /// Fails if the file system fails. The file then has either its old or its new content.
    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Returns the sorted file names in a directory, without the directory prefix. A missing directory counts as empty.
    fn list(&self, dir: &str) -> io::Result<Vec<String>>;

    /// Renames a file. The change is durable after [`sync_dir`](Self::sync_dir).
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file if it exists. The change is durable after [`sync_dir`](Self::sync_dir).
    fn remove(&self, name: &str) -> io::Result<()>;

    /// Makes the names in a directory durable.
    fn sync_dir(&self, dir: &str) -> io::Result<()>;

    fn free_bytes(&self) -> io::Result<u64>;
}
