//! Control over the page cache. These calls affect only performance.

use std::fs::File;
use std::io;
use std::path::Path;

/// Makes reads and writes of a file bypass the page cache, or use it again.
///
/// # Errors
/// Fails if the file system does not support direct I/O.
pub fn set_direct(file: &File, direct: bool) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        let mut flags = rustix::fs::fcntl_getfl(file)?;
        flags.set(rustix::fs::OFlags::DIRECT, direct);
        Ok(rustix::fs::fcntl_setfl(file, flags)?)
    }
    #[cfg(target_os = "macos")]
    Ok(rustix::fs::fcntl_nocache(file, direct)?)
}

/// Returns whether files in `dir` can be opened with `O_DIRECT`.
#[cfg(target_os = "linux")]
pub fn supports_direct_io(dir: &Path) -> bool {
    use rustix::fs::{Mode, OFlags, open};
    open(dir, OFlags::TMPFILE | OFlags::DIRECT | OFlags::RDWR, Mode::RUSR | Mode::WUSR).is_ok()
}

/// Returns false, because macOS has no `O_DIRECT`.
#[cfg(target_os = "macos")]
pub fn supports_direct_io(_dir: &Path) -> bool {
    false
}

/// Evicts a file from the page cache, and makes the kernel cache it in single pages from now on.
///
/// Data that was zeroed or read sequentially is cached in folios of up to several megabytes. A write of a few kilobytes
/// would then dirty, and be charged for, an entire folio: a thousand times its size, as measured on Linux 6.18.
#[cfg(target_os = "linux")]
pub fn cache_by_page(file: &File) -> io::Result<()> {
    use rustix::fs::{Advice, fadvise};
    fadvise(file, 0, None, Advice::DontNeed)?;
    Ok(fadvise(file, 0, None, Advice::Random)?)
}

/// Does nothing, because macOS always caches files in single pages.
#[cfg(target_os = "macos")]
pub fn cache_by_page(_file: &File) -> io::Result<()> {
    Ok(())
}
