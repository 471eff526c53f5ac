//! Fills new files with zeros, bypassing the page cache. The zeros are never read, and not copying them into the cache
//! reduces the CPU time to a quarter.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use hansard_os::files::set_direct;

/// Zeros are written and synced in pieces of this many bytes, so that other syncs on the device are not held up.
const PIECE: usize = 1 << 20;

/// The size of a huge page. The kernel can pass one huge page to the device instead of hundreds of small pages.
const HUGE_PAGE: usize = 2 << 20;

/// Writes and syncs `len` zeros from the start of the file. After each piece, calls `throttle` with the time it took.
pub(super) fn fill(file: &File, len: u64, throttle: &dyn Fn(Duration)) -> io::Result<()> {
    // Map twice the size, so that the mapping contains an aligned huge page. It is never written, so it uses no memory.
    let memory = hansard_os::memory::map_zeros(2 * HUGE_PAGE)?;
    let zeros = &memory[memory.as_ptr().align_offset(HUGE_PAGE)..][..PIECE];

    let mut direct = set_direct(file, true).is_ok();
    let mut at = 0;
    while at < len {
        let (piece, started) = (&zeros[..PIECE.min((len - at) as usize)], Instant::now());
        match file.write_all_at(piece, at) {
            // The file system does not support direct writes, or not of this length.
            Err(error) if direct && error.kind() == io::ErrorKind::InvalidInput => {
                set_direct(file, false)?;
                direct = false;
                continue;
            }
            written => written?,
        }
        file.sync_data()?;
        at += piece.len() as u64;
        throttle(started.elapsed());
    }
    set_direct(file, false)
}

#[cfg(test)]
mod tests {
    use rustix::fs::fcntl_getfl;

    use super::*;

    #[test]
    fn fill_zeroes_files_of_any_length() {
        // Test on a disk and on tmpfs, where some kernels do not support direct I/O.
        for dir in [std::env::current_dir().unwrap(), "/dev/shm".into()].into_iter().filter(|dir| dir.exists()) {
            for len in [0, 100, 4096, PIECE as u64, 2 * PIECE as u64 + 4096 + 1] {
                let file = tempfile::tempfile_in(&dir).unwrap();
                let flags = fcntl_getfl(&file).unwrap();
                let pieces = std::cell::Cell::new(0);
                fill(&file, len, &|_| pieces.set(pieces.get() + 1)).unwrap();
                assert_eq!(pieces.get(), len.div_ceil(PIECE as u64), "{dir:?}, {len}");
                let mut bytes = vec![1; len as usize];
                file.read_exact_at(&mut bytes, 0).unwrap();
                assert!(bytes.iter().all(|byte| *byte == 0));
                assert_eq!(file.metadata().unwrap().len(), len);
                assert_eq!(fcntl_getfl(&file).unwrap(), flags);
            }
        }
    }
}
