//! Turns transparent huge pages off for the servers.

/// Disables transparent huge pages for this process. The servers allocate and free buffers of a few kilobytes, while
/// the kernel zeroes a huge page two megabytes at a time. That costs a third more memory and 5 % of a busy node's time.
/// Does nothing if the kernel does not support the setting.
pub(crate) fn use_small_pages() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(true) {
        tracing::debug!(%error, "cannot disable transparent huge pages");
    }
}
