//! Assigns loopback ports to the processes. The ports are saved, so that addresses survive a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};

use anyhow::{Context, Result, bail};
use hansard_command::files;

use super::layout::Layout;

/// Port numbers, keyed by process name and then by listener name.
pub(crate) type Ports = BTreeMap<String, BTreeMap<String, u16>>;

/// Prevents other clusters on this machine from picking a TCP port while its process is not listening. It binds the UDP
/// port of the same number, which no Hansard server uses, and which the kernel frees when `hansard dev` exits.
#[derive(Debug)]
pub(crate) struct Reservation {
    _socket: UdpSocket,
}

/// The start of the port range. The range lies below the kernel's ephemeral ports (32768 and up), so that no outgoing
/// connection takes a port while its process is down.
const FIRST_PORT: u16 = 20_000;
const PORT_COUNT: u32 = 12_000;
/// The distance between the first ports of clusters with consecutive process ids, so that each cluster gets a
/// contiguous block.
const CLUSTER_STRIDE: u32 = 24;

/// Assigns a free port to each wanted listener, reusing the port of the last run if it is free.
pub(crate) fn pick(layout: &Layout, wanted: &[(String, &'static [&'static str])]) -> Result<(Ports, Vec<Reservation>)> {
    let remembered: Ports = match std::fs::read(layout.ports()) {
        Ok(text) => serde_json::from_slice(&text)
            .with_context(|| format!("{} cannot be read; remove it to pick new ports", layout.ports().display()))?,
        Err(_) => Ports::new(),
    };
    let mut taken: BTreeSet<u16> = remembered.values().flat_map(BTreeMap::values).copied().collect();
    let mut next = std::process::id().wrapping_mul(CLUSTER_STRIDE);
    let mut reservations = Vec::new();
    let mut ports = remembered.clone();
    for (name, purposes) in wanted {
        for purpose in *purposes {
            let last = remembered.get(name).and_then(|process_ports| process_ports.get(*purpose)).copied();
            let (port, reservation) = match last.and_then(|port| Some((port, reserve(port)?))) {
                Some(kept) => kept,
                None => pick_new(&mut next, &taken)?,
            };
            taken.insert(port);
            reservations.push(reservation);
            ports.entry(name.clone()).or_default().insert((*purpose).to_owned(), port);
        }
    }
    files::write(&layout.ports(), &serde_json::to_vec_pretty(&ports)?)?;
    Ok((ports, reservations))
}

fn pick_new(next: &mut u32, taken: &BTreeSet<u16>) -> Result<(u16, Reservation)> {
    for _ in 0..PORT_COUNT {
        let port = FIRST_PORT + u16::try_from(*next % PORT_COUNT).unwrap_or(0);
        *next = next.wrapping_add(1);
        if taken.contains(&port) {
            continue;
        }
        if let Some(reservation) = reserve(port) {
            return Ok((port, reservation));
        }
    }
    bail!("no port from {FIRST_PORT} up is free on 127.0.0.1")
}

fn reserve(port: u16) -> Option<Reservation> {
    // Reserve the port first, because listening on another cluster's port, even briefly, could make that cluster fail
    // to start.
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
    Some(Reservation { _socket: socket })
}

/// Serialises tests that pick ports. All tests in a process start at the same port, so one test could otherwise take a
/// port that another has just released.
#[cfg(test)]
pub(super) static TEST_LOCK: std::sync::Mutex<()> = std::sync::Mutex::new(());

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn previous_ports_are_reused_unless_taken() {
        let _guard = TEST_LOCK.lock();
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        files::private_directory(&layout.dev()).unwrap();
        let wanted: [(String, &'static [&'static str]); 2] =
            [("node1".to_owned(), &["rpc", "metrics"]), ("router1".to_owned(), &["grpc"])];
        let first = pick(&layout, &wanted).unwrap().0;
        let all: BTreeSet<u16> = first.values().flat_map(BTreeMap::values).copied().collect();
        assert_eq!(all.len(), 3, "{first:?}");
        assert_eq!(pick(&layout, &wanted).unwrap().0, first);

        let _other_listener = TcpListener::bind((Ipv4Addr::LOCALHOST, first["node1"]["rpc"])).unwrap();
        let second = pick(&layout, &wanted).unwrap().0;
        assert_ne!(second["node1"]["rpc"], first["node1"]["rpc"]);
        assert_eq!(second["router1"], first["router1"]);
    }

    #[test]
    fn reserved_ports_are_not_given_to_another_cluster() {
        let _guard = TEST_LOCK.lock();
        let wanted: [(String, &'static [&'static str]); 1] = [("node1".to_owned(), &["rpc", "metrics"])];
        // Both clusters start at the same port, as they would in two processes whose ids differ by 500.
        let [(first, _kept), (second, _also_kept)] = [(); 2].map(|()| {
            let directory = tempfile::tempdir().unwrap();
            let layout = Layout::new(directory.path());
            files::private_directory(&layout.dev()).unwrap();
            pick(&layout, &wanted).unwrap()
        });
        let all: BTreeSet<u16> = first["node1"].values().chain(second["node1"].values()).copied().collect();
        assert_eq!(all.len(), 4, "{first:?} {second:?}");
    }
}
