//! The limit on a process's open files and connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// More than any process of ours needs. Some systems allow a thousand million, for which the kernel would keep tables.
const ENOUGH: u64 = 1 << 20;

/// Raises the soft limit as far as the system allows, and returns the limit in force. Many systems start at 1,024,
/// which a router uses up with its first thousand people.
pub(crate) fn raise() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.unwrap_or(ENOUGH).min(ENOUGH);
    let now = current.unwrap_or(u64::MAX);
    // If raising fails, the process goes on with the lower limit, which its first log line shows.
    if now < wanted && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok() {
        return wanted;
    }
    now
}
