//! Returns the memory that RocksDB has freed to the operating system.
//!
//! glibc has up to eight arenas per core, and by itself releases only the end of each. Cached blocks are scattered over
//! all of them, so every arena would stay at its peak size. Together, that is more than twice the memory in use.

use std::ffi::c_int;
use std::time::Duration;
use std::{io, thread};

#[expect(unsafe_code, reason = "nothing safe wraps this function, which is thread-safe and accepts any argument")]
unsafe extern "C" {
    safe fn malloc_trim(pad: usize) -> c_int;
}

/// Starts a thread that releases the free pages of all arenas after each `period`, until the process exits.
pub fn trim_periodically(period: Duration) -> io::Result<()> {
    let trim = move || {
        loop {
            thread::sleep(period);
            malloc_trim(0);
        }
    };
    thread::Builder::new().name("malloc-trim".to_owned()).spawn(trim).map(drop)
}

#[cfg(test)]
mod tests {
    use std::alloc::{GlobalAlloc, Layout, System};
    use std::time::Instant;

    use super::*;

    fn resident_kib() -> usize {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let line = status.lines().find(|line| line.starts_with("RssAnon:")).unwrap();
        line.split_whitespace().nth(1).unwrap().parse().unwrap()
    }

    #[test]
    #[expect(unsafe_code, reason = "safe code cannot choose an allocator")]
    fn memory_between_live_blocks_is_released() {
        let layout = Layout::new::<[u8; 8 << 10]>();
        let blocks: Vec<_> = (0..8_192)
            .map(|_| {
                // SAFETY: the layout is not empty, and the write stays within the allocated block.
                unsafe {
                    let block = std::ptr::NonNull::new(System.alloc(layout)).unwrap();
                    block.write_bytes(1, layout.size());
                    std::hint::black_box(block)
                }
            })
            .collect();
        for block in blocks.chunks(128).flat_map(|chunk| &chunk[..127]) {
            // SAFETY: `System` allocated the block with this layout, and it is freed once.
            unsafe { System.dealloc(block.as_ptr(), layout) };
        }
        let (before, started) = (resident_kib(), Instant::now());
        assert!(before > 60 << 10, "glibc kept only {before} KiB");

        trim_periodically(Duration::from_millis(1)).unwrap();
        while resident_kib() > before / 2 {
            assert!(started.elapsed() < Duration::from_secs(30), "{} KiB are still resident", resident_kib());
            thread::yield_now();
        }
    }
}
