//! The system calls that differ between Linux and macOS. Other crates use only what both systems have.
//!
//! Syncing needs no function here: on macOS, `File::sync_all` and `File::sync_data` use `F_FULLFSYNC`, which also
//! flushes the drive's cache. A plain `fsync` does not, so never call it directly.

pub mod clock;
pub mod files;
pub mod memory;
pub mod process;
pub mod socket;

/// Returns the machine's host name.
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Returns the name and version of the kernel, and the processor architecture.
pub fn description() -> String {
    let system = rustix::system::uname();
    [system.sysname(), system.release(), system.version(), system.machine()].map(|it| it.to_string_lossy()).join(" ")
}
