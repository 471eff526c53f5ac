//! Fills new files with zeros, bypassing the page cache: data that is never read need not be copied there, and that
//! takes a quarter of the CPU time.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use memmap2::{Advice, MmapMut};
use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};

/// Zeros are written and synced in pieces of this many bytes, so that other syncs on the device are not held up.
const PIECE: usize = 1 << 20;

/// A large page of memory: the kernel hands one to the device, instead of hundreds of small ones.
const LARGE_PAGE: usize = 2 << 20;

/// Writes and syncs `len` zeros from the file's beginning on. After each piece `rest` is told how long it took.
pub(super) fn fill(file: &File, len: u64, rest: &dyn Fn(Duration)) -> io::Result<()> {
    // Twice as long, as it has a large page wherever it begins. It is never written to, so it takes no memory.
    let memory = MmapMut::map_anon(2 * LARGE_PAGE)?;
    // Where there are no large pages it works with small ones.
    let _ = memory.advise(Advice::HugePage);
    let zeros = &memory[memory.as_ptr().align_offset(LARGE_PAGE)..][..PIECE];

    let flags = fcntl_getfl(file)?;
    let mut direct = fcntl_setfl(file, flags | OFlags::DIRECT).is_ok();
    let mut at = 0;
    while at < len {
        let (piece, begun) = (&zeros[..PIECE.min((len - at) as usize)], Instant::now());
        match file.write_all_at(piece, at) {
            // The file system takes no such write, or not of this length.
            Err(error) if direct && error.kind() == io::ErrorKind::InvalidInput => {
                fcntl_setfl(file, flags)?;
                direct = false;
                continue;
            }
            written => written?,
        }
        file.sync_data()?;
        at += piece.len() as u64;
        rest(begun.elapsed());
    }
    Ok(fcntl_setfl(file, flags)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_any_length_are_filled() {
        // On a disk, and in memory, where some kernels know no way past the cache.
        for dir in [std::env::current_dir().unwrap(), "/dev/shm".into()] {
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
