//! Computes how many processes and addresses a run needs on this machine.

use std::net::{IpAddr, Ipv4Addr};

use super::scenario::Scenario;
use crate::process;

/// The number of file descriptors reserved for everything except sockets: trunks, links, files and logs.
const OTHER_FILES: u64 = 300;
/// The number of users that one worker thread can comfortably simulate.
const PEOPLE_PER_WORKER: u32 = 250_000;
/// The number of sockets per loopback source address. It is low enough that the kernel finds a free port quickly, and
/// below a router's limit on pending connections per address.
const SOCKETS_PER_ADDRESS: u32 = 4_000;

/// Returns how many sockets fit into this process's open file limit, which child processes inherit.
pub(super) fn sockets_per_process() -> u32 {
    let limit = process::open_files_limit().unwrap_or(u64::MAX);
    u32::try_from(limit.saturating_sub(OTHER_FILES)).unwrap_or(u32::MAX).max(1)
}

/// Returns the number of workers. It leaves half of the cores to the cluster, unless the sockets need more processes.
pub(super) fn workers(scenario: &Scenario, per_process: u32, cores: u32) -> u32 {
    let for_cpu = scenario.people().div_ceil(PEOPLE_PER_WORKER).min(cores / 2);
    scenario.sockets().div_ceil(per_process).max(for_cpu).max(1)
}

/// Returns the number of routers needed to hold all sockets, even while the scenario's hooks kill some. Users pick
/// routers at random, so each router keeps 10% spare capacity.
pub(super) fn routers(scenario: &Scenario, per_process: u32) -> u32 {
    let mut killed: Vec<_> = scenario.hooks.iter().filter_map(|hook| hook.process()).collect();
    killed.retain(|name| name.starts_with("router"));
    killed.sort_unstable();
    killed.dedup();
    let needed = scenario.sockets().div_ceil(per_process - per_process / 10).max(1);
    (needed + killed.len() as u32).max(2)
}

/// Returns the number of additional DMZ routers needed for the sockets of external users.
pub(super) fn dmz_routers(scenario: &Scenario, per_process: u32) -> u32 {
    let (share, capacity) = (scenario.outside_share(), f64::from(per_process - per_process / 10));
    (share * f64::from(scenario.sockets().max(1)) / capacity).ceil() as u32
}

/// Returns the loopback source addresses for this many sockets, or an empty list if one address is enough.
pub(super) fn loopback_sources(sockets: u32) -> Vec<IpAddr> {
    let addresses = Some(sockets.div_ceil(SOCKETS_PER_ADDRESS)).filter(|addresses| *addresses > 1).unwrap_or(0);
    (0..addresses).map(|index| Ipv4Addr::from_bits(Ipv4Addr::LOCALHOST.to_bits() + 1 + index).into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::users::scenario::Source;

    #[test]
    fn process_counts_follow_the_open_file_limit() {
        let read = |name, count| Source { count: Some(count), ..Source::find(name).unwrap() }.read().unwrap();
        let million = read("million-users", 1_000_000);
        assert_eq!((workers(&million, 19_700, 2), routers(&million, 19_700)), (6, 6));
        assert_eq!((workers(&million, 1 << 20, 64), routers(&million, 1 << 20)), (5, 2));
        let mut killing = Source::find("million-users").unwrap();
        killing.text += "[[hooks]]\nat = \"1s\"\nkill = \"router1\"\n[[hooks]]\nat = \"2s\"\nrestart = \"router1\"";
        assert_eq!(routers(&killing.read().unwrap(), 19_700), 7);
        assert_eq!(workers(&read("office-day", 100), 700, 1), 1);
        assert_eq!((loopback_sources(4_000).len(), loopback_sources(100_000).len()), (0, 25));
    }
}
