//! Which loopback ports the processes get. Ports are remembered, so that addresses survive a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};

use anyhow::{Context, Result, bail};

use super::layout::Layout;
use crate::os::files;

/// Ports by process and purpose.
pub(crate) type Ports = BTreeMap<String, BTreeMap<String, u16>>;

/// Keeps other clusters on this machine from picking a port at which its process does not listen yet, or any more. It
/// holds the UDP port of the same number, which no server of ours needs, and which the kernel frees when `dev` ends.
#[derive(Debug)]
pub(crate) struct Reservation {
    _socket: UdpSocket,
}

/// The range to pick from lies below the kernel's own (32768 and up), out of which outgoing connections would take a
/// port while its process is down.
const FIRST: u16 = 20_000;
const COUNT: u32 = 12_000;
/// Clusters that are started side by side begin this far apart, so that each has its ports in a row.
const APART: u32 = 24;

/// Gives every wanted process and purpose a free port: the remembered one where that is free.
pub(crate) fn pick(layout: &Layout, wanted: &[(String, &'static [&'static str])]) -> Result<(Ports, Vec<Reservation>)> {
    let remembered: Ports = match std::fs::read(layout.ports()) {
        Ok(text) => serde_json::from_slice(&text)
            .with_context(|| format!("{} cannot be read; remove it to pick new ports", layout.ports().display()))?,
        Err(_) => Ports::new(),
    };
    let mut taken: BTreeSet<u16> = remembered.values().flat_map(BTreeMap::values).copied().collect();
    let mut next = std::process::id().wrapping_mul(APART);
    let mut reservations = Vec::new();
    let mut ports = remembered.clone();
    for (name, purposes) in wanted {
        for purpose in *purposes {
            let last = remembered.get(name).and_then(|of| of.get(*purpose)).copied();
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
    for _ in 0..COUNT {
        let port = FIRST + u16::try_from(*next % COUNT).unwrap_or(0);
        *next = next.wrapping_add(1);
        if taken.contains(&port) {
            continue;
        }
        if let Some(reservation) = reserve(port) {
            return Ok((port, reservation));
        }
    }
    bail!("no port from {FIRST} up is free on 127.0.0.1")
}

fn reserve(port: u16) -> Option<Reservation> {
    // The reservation comes first: to listen at another cluster's port, even for a moment, could fail its start.
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
    Some(Reservation { _socket: socket })
}

/// Tests of one process begin at the same port, so they take turns: else one takes what another has just let go of.
#[cfg(test)]
pub(super) static TEST_TURN: std::sync::Mutex<()> = std::sync::Mutex::new(());

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_kept_unless_taken() {
        let _turn = TEST_TURN.lock();
        let directory = tempfile::tempdir().unwrap();
        let layout = Layout::new(directory.path());
        files::private_directory(&layout.dev()).unwrap();
        let wanted: [(String, &'static [&'static str]); 2] =
            [("node1".to_owned(), &["rpc", "metrics"]), ("router1".to_owned(), &["grpc"])];
        let first = pick(&layout, &wanted).unwrap().0;
        let all: BTreeSet<u16> = first.values().flat_map(BTreeMap::values).copied().collect();
        assert_eq!(all.len(), 3, "{first:?}");
        assert_eq!(pick(&layout, &wanted).unwrap().0, first);

        let _stranger = TcpListener::bind((Ipv4Addr::LOCALHOST, first["node1"]["rpc"])).unwrap();
        let second = pick(&layout, &wanted).unwrap().0;
        assert_ne!(second["node1"]["rpc"], first["node1"]["rpc"]);
        assert_eq!(second["router1"], first["router1"]);
    }

    #[test]
    fn another_cluster_gets_no_port_at_which_nobody_listens_yet() {
        let _turn = TEST_TURN.lock();
        let wanted: [(String, &'static [&'static str]); 1] = [("node1".to_owned(), &["rpc", "metrics"])];
        // Both begin at the same port, as two processes do whose ids are 500 apart.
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
