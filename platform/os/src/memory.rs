//! Page sizes. Only Linux has transparent huge pages.

use std::io;

use memmap2::MmapMut;

/// Returns the size of a normal page. It is 4 KiB on x86-64, and up to 64 KiB on arm64.
pub fn page_bytes() -> u64 {
    rustix::param::page_size() as u64
}

/// Disables transparent huge pages for this process. The servers allocate and free buffers of a few kilobytes, while
/// the kernel zeroes a huge page two megabytes at a time. That costs a third more memory and 5 % of a busy node's time.
/// Does nothing if the kernel does not support the setting.
pub fn use_small_pages() {
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
}

/// Maps zeroed memory, in huge pages if they are available.
pub fn map_zeros(bytes: usize) -> io::Result<MmapMut> {
    let memory = MmapMut::map_anon(bytes)?;
    #[cfg(target_os = "linux")]
    let _ = memory.advise(memmap2::Advice::HugePage);
    Ok(memory)
}
