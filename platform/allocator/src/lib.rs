//! The program's memory allocators. They have a crate of their own so that they are optimised in the local build,
//! unlike `cli`.
//!
//! Rust code uses mimalloc. RocksDB uses the C library's allocator.

#[cfg(target_env = "gnu")]
mod glibc;

#[cfg(target_env = "gnu")]
pub use glibc::trim_periodically;

/// Messages are many small allocations that one thread makes and another frees, which is slow with glibc's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::fs::File;
    use std::hint::black_box;
    use std::os::unix::fs::FileExt;
    use std::time::{Duration, Instant};

    fn is_resident(address: usize) -> bool {
        let (page, mut entry) = (address / rustix::param::page_size(), [0; 8]);
        File::open("/proc/self/pagemap").unwrap().read_exact_at(&mut entry, page as u64 * 8).unwrap();
        u64::from_ne_bytes(entry) >> 63 == 1
    }

    #[test]
    fn gaps_smaller_than_a_huge_page_are_released() {
        const BLOCK_BYTES: usize = 600 << 10;
        let pairs = (0..8).map(|_| (black_box(vec![1_u8; BLOCK_BYTES]), black_box(vec![1_u8; BLOCK_BYTES])));
        let (_live, freed): (Vec<_>, Vec<_>) = pairs.unzip();
        let gaps = Vec::from_iter(freed.iter().map(|block| block.as_ptr().addr() + BLOCK_BYTES / 2));
        assert!(gaps.iter().copied().all(is_resident));
        drop(freed);

        let started = Instant::now();
        while gaps.iter().filter(|gap| is_resident(**gap)).count() > gaps.len() / 2 {
            assert!(started.elapsed() < Duration::from_secs(30), "the gaps are still resident");
            // mimalloc releases memory a few seconds after it was freed, but only if the program keeps allocating.
            for _ in 0..100 {
                drop(black_box(Vec::<u8>::with_capacity(4 * BLOCK_BYTES)));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}
