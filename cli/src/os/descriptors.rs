//! How many files and connections a process may have open.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// More than any process of ours needs. Some systems allow a thousand million, for which the kernel would keep tables.
const ENOUGH: u64 = 1 << 20;

/// Raises the limit to what the system allows: many begin with 1,024, for programs of long ago, which a router needs for its first
/// thousand people. What it is then.
pub(crate) fn raise() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.unwrap_or(ENOUGH).min(ENOUGH);
    let now = current.unwrap_or(u64::MAX);
    // Where it is refused, there is less, and the start line says how much.
    if now < wanted && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok() {
        return wanted;
    }
    now
}
