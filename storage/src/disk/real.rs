//! The [`Disk`] implementation for the real file system.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};

use hansard_os::files::cache_by_page;

use super::private::{create_private_dir, file_mode};
use super::{Disk, DiskFile, DiskLock, zeros};

#[derive(Debug)]
pub struct RealDisk {
    root: PathBuf,
}

impl RealDisk {
    /// Uses the files under `root`. The directory is created when the lock is taken.
    pub fn new(root: impl AsRef<Path>) -> Self {
        Self { root: root.as_ref().to_path_buf() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Returns options that open a file for writing, and create it with private permissions if it is missing.
    fn create_options(&self) -> io::Result<OpenOptions> {
        let mut options = OpenOptions::new();
        options.create(true).write(true).mode(file_mode(&self.root)?);
        Ok(options)
    }
}

pub(crate) fn free_bytes(dir: &Path) -> io::Result<u64> {
    let stat = rustix::fs::statvfs(dir)?;
    Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// Returns the capacity in bytes of the file system that contains `dir`, excluding blocks reserved for root.
pub fn disk_bytes(dir: &Path) -> io::Result<u64> {
    let stat = rustix::fs::statvfs(dir)?;
    let usable = stat.f_blocks.saturating_sub(stat.f_bfree).saturating_add(stat.f_bavail);
    Ok(usable.saturating_mul(stat.f_frsize))
}

/// How long to retry opening a file while no file descriptor is available.
const DESCRIPTOR_TIMEOUT: Duration = Duration::from_secs(20);

/// Opens a file, retrying while the process is out of file descriptors. A burst of connections can briefly use them
/// all, and a retry is safe because nothing has been written yet.
fn open_with_retry(mut open: impl FnMut() -> io::Result<File>) -> io::Result<File> {
    let until = Instant::now() + DESCRIPTOR_TIMEOUT;
    loop {
        match open() {
            Err(error) if is_out_of_descriptors(&error) && Instant::now() < until => {
                std::thread::sleep(Duration::from_millis(20));
            }
            opened => return opened,
        }
    }
}

fn is_out_of_descriptors(error: &io::Error) -> bool {
    use rustix::io::Errno;
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

struct RealFile {
    file: File,
    len: u64,
}

impl DiskFile for RealFile {
    fn len(&self) -> u64 {
        self.len
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }

    fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn read_at(&self, offset: u64, len: usize) -> io::Result<Bytes> {
        let mut bytes = BytesMut::zeroed(len);
        self.file.read_exact_at(&mut bytes, offset)?;
        Ok(bytes.freeze())
    }
}

struct RealLock(File);

impl DiskLock for RealLock {}

impl Drop for RealLock {
    fn drop(&mut self) {
        // Closing the file is not enough, because a starting child process shares it until the child executes.
        let _ = self.0.unlock();
    }
}

impl Disk for RealDisk {
    fn lock(&self, name: &str) -> io::Result<Option<Box<dyn DiskLock>>> {
        create_private_dir(&self.root)?;
        let file = self.create_options()?.truncate(false).open(self.path(name))?;
        match file.try_lock() {
            Ok(()) => Ok(Some(Box::new(RealLock(file)))),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    fn create_dir(&self, name: &str) -> io::Result<()> {
        create_private_dir(&self.path(name))
    }

    fn create(&self, name: &str, len: u64, throttle: &dyn Fn(Duration)) -> io::Result<Arc<dyn DiskFile>> {
        let file = self.create_options()?.truncate(true).read(true).open(self.path(name))?;
        zeros::fill(&file, len, throttle)?;
        file.sync_all()?;
        cache_by_page(&file)?;
        Ok(Arc::new(RealFile { file, len }))
    }

    fn open(&self, name: &str) -> io::Result<Arc<dyn DiskFile>> {
        let file = OpenOptions::new().read(true).write(true).open(self.path(name))?;
        let len = file.metadata()?.len();
        cache_by_page(&file)?;
        Ok(Arc::new(RealFile { file, len }))
    }

    fn read(&self, name: &str) -> io::Result<Option<Bytes>> {
        match fs::read(self.path(name)) {
            Ok(bytes) => Ok(Some(bytes.into())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let temporary = self.path(&format!("{name}.tmp"));
        let mut create_options = self.create_options()?;
        let mut file = open_with_retry(|| create_options.truncate(true).open(&temporary))?;
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&temporary, self.path(name))?;
        open_with_retry(|| File::open(&self.root))?.sync_all()
    }

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let entries = match fs::read_dir(self.path(dir)) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let mut names = Vec::new();
        for entry in entries {
            if let Ok(name) = entry?.file_name().into_string() {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path(from), self.path(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match fs::remove_file(self.path(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        File::open(self.path(dir))?.sync_all()
    }

    fn free_bytes(&self) -> io::Result<u64> {
        free_bytes(&self.root)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn open_retries_only_when_out_of_descriptors() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        let mut errors = vec![24, 23, 24];
        let open = || errors.pop().map_or_else(|| File::create(&path), |code| Err(io::Error::from_raw_os_error(code)));
        assert!(open_with_retry(open).is_ok());
        let mut tries = 0;
        let full = || {
            tries += 1;
            Err(io::Error::from_raw_os_error(28))
        };
        assert!(open_with_retry(full).is_err());
        assert_eq!(tries, 1);
    }

    #[test]
    fn lock_is_released_while_a_copy_of_its_descriptor_is_open() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("lock");
        let file = File::create(&path).unwrap();
        file.try_lock().unwrap();
        let _inherited = file.try_clone().unwrap();
        let lock = RealLock(file);
        let other = File::open(&path).unwrap();
        assert!(matches!(other.try_lock(), Err(TryLockError::WouldBlock)));
        drop(lock);
        other.try_lock().unwrap();
    }
}
