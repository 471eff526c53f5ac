//! The limit on a process's open files and connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The highest limit to request, which is more than any Hansard process needs. Some systems allow a billion
/// descriptors, for which the kernel would allocate tables.
const MAX_DESCRIPTORS: u64 = 1 << 20;

/// Raises the soft limit as far as the system allows, and returns the limit in effect. Many systems start at 1,024,
/// which a router exhausts with its first thousand users.
pub fn raise() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.unwrap_or(MAX_DESCRIPTORS).min(MAX_DESCRIPTORS);
    let now = current.unwrap_or(u64::MAX);
    // If this fails, the process continues with the lower limit, which its first log line shows.
    if now < wanted && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok() {
        return wanted;
    }
    now
}
