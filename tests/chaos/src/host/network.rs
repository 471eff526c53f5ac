//! The test network. Each process has a namespace, and one more namespace is the switch. The switch has a bridge for
//! each site, and a core bridge that joins them. All bridged traffic passes an nftables filter, which implements
//! partitions.
//!
//! ```text
//!  node ──veth── site bridge ──veth (or TAPs, when delayed)── core bridge ──veth── the harness and its clients
//! ```

use std::fs::File;
use std::os::fd::AsFd;
use std::thread;

use anyhow::{Context, Result, anyhow};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::PREFIX;
use super::shell::{attempt, sh, sh_with_input};

/// The site names, indexed by site number.
pub(crate) const SITES: [&str; 3] = ["boston", "denver", "bangalore"];

/// The harness's own link.
pub(crate) const HOST_LINK: &str = "hchaos-host";

/// Part of the range reserved for network benchmarks, so that no real host has these addresses.
const NETWORK: &str = "198.18.77";
const HOST: &str = "254";

const RULES: &str = "
table bridge chaos {
    set cut { type ipv4_addr . ipv4_addr; flags timeout; }
    set lossy { type ipv4_addr . ipv4_addr; flags timeout; }
    chain forward {
        type filter hook forward priority 0; policy accept;
        ip saddr . ip daddr @cut counter name cut drop
        ip saddr . ip daddr @lossy numgen random mod 100 < 20 counter name lossy drop
    }
    counter cut { }
    counter lossy { }
}
";

/// The effect of a filter on matching packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Filter {
    /// Drops all packets.
    Partition,
    /// Drops a fifth of the packets.
    Lossy,
}

impl Filter {
    fn set(self) -> &'static str {
        match self {
            Filter::Partition => "cut",
            Filter::Lossy => "lossy",
        }
    }
}

pub(crate) fn switch() -> String {
    format!("{PREFIX}-switch")
}

pub(crate) fn namespace(name: &str) -> String {
    format!("{PREFIX}-{name}")
}

/// Returns the address with this last octet.
pub(crate) fn address(last: usize) -> String {
    format!("{NETWORK}.{last}")
}

/// Creates the switch and the harness's own link.
pub(crate) fn make() -> Result<()> {
    let switch = switch();
    sh(&format!("ip netns add {switch}"))?;
    bridge("core")?;
    for site in 0..SITES.len() {
        bridge(&format!("site{site}"))?;
        sh(&format!("ip -n {switch} link add up{site} type veth peer name down{site}"))?;
        sh(&format!("ip -n {switch} link set up{site} master core up"))?;
        sh(&format!("ip -n {switch} link set down{site} master site{site} up"))?;
    }
    sh_with_input(&format!("ip netns exec {switch} nft -f -"), RULES)
        .context("the kernel's nftables must know bridges")?;
    sh(&format!("ip link add {HOST_LINK} type veth peer name host netns {switch}"))?;
    sh(&format!("ip -n {switch} link set host master core up"))?;
    sh(&format!("ip addr add {NETWORK}.{HOST}/24 dev {HOST_LINK}"))?;
    sh(&format!("ip link set {HOST_LINK} up")).map(drop)
}

fn bridge(name: &str) -> Result<()> {
    let switch = switch();
    sh(&format!("ip -n {switch} link add {name} type bridge"))?;
    sh(&format!("ip -n {switch} link set {name} up")).map(drop)
}

/// Creates the namespace of a process, and connects it to a site.
pub(crate) fn attach(name: &str, site: usize, address: &str) -> Result<()> {
    let (switch, own) = (switch(), namespace(name));
    sh(&format!("ip netns add {own}"))?;
    sh(&format!("ip link add {name} netns {switch} type veth peer name eth0 netns {own}"))?;
    sh(&format!("ip -n {switch} link set {name} master site{site} up"))?;
    sh(&format!("ip -n {own} addr add {address}/24 dev eth0"))?;
    sh(&format!("ip -n {own} link set lo up"))?;
    sh(&format!("ip -n {own} link set eth0 up")).map(drop)
}

/// Runs a closure inside a namespace, so that network faults do not affect its connections.
pub(crate) fn inside<T: Send>(namespace: &str, what: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    let namespace = File::open(format!("/run/netns/{namespace}"))?;
    thread::scope(|scope| {
        // Use a separate thread, because a thread stays in the namespace.
        let there = scope.spawn(|| {
            move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?;
            what()
        });
        there.join().map_err(|_| anyhow!("it panicked"))?
    })
}

/// Filters packets from the first to the second address of each pair, for at most `seconds`.
pub(crate) fn filter(filter: Filter, pairs: &[(String, String)], seconds: u64) -> Result<()> {
    let elements: Vec<String> = pairs.iter().map(|(from, to)| format!("{from} . {to} timeout {seconds}s")).collect();
    nft(&format!("add element bridge chaos {} {{ {} }}", filter.set(), elements.join(", "))).map(drop)
}

/// Removes pairs from a filter before their timeout.
pub(crate) fn unfilter(filter: Filter, pairs: &[(String, String)]) {
    for (from, to) in pairs {
        // The element may already have timed out.
        let _ = nft(&format!("delete element bridge chaos {} {{ {from} . {to} }}", filter.set()));
    }
}

/// Returns the number of packets that a filter has dropped.
pub(crate) fn dropped(filter: Filter) -> Result<u64> {
    let output = nft(&format!("list counter bridge chaos {}", filter.set()))?;
    let mut words = output.split_whitespace().skip_while(|word| *word != "packets");
    words.nth(1).and_then(|number| number.parse().ok()).with_context(|| format!("no count in {output:?}"))
}

/// Removes all filters, delays and bandwidth limits.
pub(crate) fn heal() -> Result<()> {
    nft("flush set bridge chaos cut")?;
    nft("flush set bridge chaos lossy")?;
    for site in 0..SITES.len() {
        unlimit_bandwidth(site);
        remove_taps(site)?;
    }
    Ok(())
}

fn nft(command: &str) -> Result<String> {
    sh_with_input(&format!("ip netns exec {} nft -f -", switch()), &format!("{command}\n"))
}

/// Limits the bandwidth in and out of a site.
pub(crate) fn limit_bandwidth(site: usize, kilobits: u64) -> Result<()> {
    let switch = switch();
    for end in ["up", "down"] {
        let shape = format!("root tbf rate {kilobits}kbit burst 8kb latency 300ms");
        sh(&format!("ip netns exec {switch} tc qdisc replace dev {end}{site} {shape}"))?;
    }
    Ok(())
}

/// Returns the number of packets that the bandwidth limit has delayed.
pub(crate) fn delayed_packets(site: usize) -> Result<u64> {
    let output = sh(&format!("ip netns exec {} tc -s qdisc show dev up{site} root", switch()))?;
    let mut words = output.split_whitespace().skip_while(|word| *word != "overlimits");
    words.nth(1).and_then(|number| number.parse().ok()).with_context(|| format!("no count in {output:?}"))
}

pub(crate) fn unlimit_bandwidth(site: usize) {
    for end in ["up", "down"] {
        attempt(&format!("ip netns exec {} tc qdisc del dev {end}{site} root", switch()));
    }
}

/// Replaces a site's link with a pair of TAP interfaces, and returns their names.
pub(crate) fn insert_taps(site: usize) -> Result<[String; 2]> {
    let switch = switch();
    // Take the link down first, because frames would loop forever over two paths.
    sh(&format!("ip -n {switch} link set up{site} down"))?;
    let names = [format!("far{site}"), format!("near{site}")];
    for (name, bridge) in names.iter().zip(["core".to_owned(), format!("site{site}")]) {
        sh(&format!("ip netns exec {switch} ip tuntap add mode tap name {name}"))?;
        sh(&format!("ip -n {switch} link set {name} master {bridge} up"))?;
    }
    Ok(names)
}

/// Removes the TAP interfaces, and restores the site's link.
pub(crate) fn remove_taps(site: usize) -> Result<()> {
    let switch = switch();
    for name in [format!("far{site}"), format!("near{site}")] {
        attempt(&format!("ip -n {switch} link del {name}"));
    }
    sh(&format!("ip -n {switch} link set up{site} up")).map(drop)
}
