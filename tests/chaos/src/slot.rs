//! A slot for a node: its address, filesystem, control groups and process.

use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Mutex;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::host::cgroup::Cgroup;
use crate::host::network::{self, SITES};
use crate::host::process::Process;
use crate::host::shell;
use crate::host::volume::Volume;
use crate::rig::{INITIAL_NODES, Paths};

/// Debian's path of libfaketime, which shifts a node's wall clock.
/// The dynamic loader replaces `$LIB` with the library folder of this system.
pub(crate) const FAKETIME: &str = "/usr/$LIB/faketime/libfaketimeMT.so.1";
/// The time allowed for a node to drain, flush and exit.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// The number of shards. It is small, so that each shard is busy even on a small machine.
const SHARDS: usize = 6;
/// The number of nodes that maintain the file store. Each reads the entire audit log.
const FILE_STORE_NODES: usize = 2;

/// The resources of one node. They outlive the node if it is replaced.
#[derive(Debug)]
pub(crate) struct Slot {
    pub(crate) number: usize,
    pub(crate) name: String,
    /// The index of the node's site.
    pub(crate) site: usize,
    /// The node's address, without a port.
    pub(crate) address: String,
    pub(crate) volume: Volume,
    pub(crate) cgroup: Cgroup,
    pub(crate) process: Process,
    clock: PathBuf,
    settings: PathBuf,
    /// The file store for uploads.
    files: PathBuf,
}

/// The ports for cluster traffic. All nodes use the first one until the `addresses` fault switches them.
pub(crate) const PORTS: [u16; 2] = [7400, 7410];

/// Returns the `host:port` at which a node listens for nodes and routers.
pub(crate) fn listen_address(address: &str, port: u16) -> String {
    format!("{address}:{port}")
}

impl Slot {
    /// Creates a slot with an empty filesystem.
    pub(crate) fn make(number: usize, hansard: &str, paths: &Paths) -> Result<Self> {
        let (name, site, address) = (format!("node{number}"), number % SITES.len(), network::address(10 + number));
        network::attach(&name, site, &address)?;
        let volume = Volume::new(&paths.root, &name);
        volume.make()?;
        let cgroup = Cgroup::make(&name)?;
        let clock = paths.config.join(format!("{name}.clock"));
        std::fs::write(&clock, "+0")?;
        let settings = paths.config.join(format!("{name}.toml"));
        let preload = [
            ("LD_PRELOAD", FAKETIME.to_owned()),
            ("FAKETIME_TIMESTAMP_FILE", clock.display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".to_owned()),
            // Timers and elections use the monotonic clock, which an operator cannot set.
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ];
        let process = Process {
            namespace: network::namespace(&name),
            command: [hansard, "node", "--exit-with-parent", "--config"].map(str::to_owned).to_vec(),
            environment: Mutex::new(preload.into()),
            cgroups: cgroup.entries(),
            log: paths.logs.join(format!("{name}.log")),
            child: None.into(),
        };
        let process = Process { command: [process.command, vec![settings.display().to_string()]].concat(), ..process };
        let slot =
            Self { number, name, site, address, volume, cgroup, process, clock, settings, files: paths.files.clone() };
        slot.configure(PORTS[0])?;
        Ok(slot)
    }

    /// Writes the configuration for the node's next start, given the port of all nodes.
    pub(crate) fn configure(&self, port: u16) -> Result<()> {
        let Self { number, name, address, .. } = self;
        let seeds: Vec<String> =
            (0..INITIAL_NODES).map(|initial_node| listen_address(&network::address(10 + initial_node), port)).collect();
        // Files are not scanned. Two nodes have this setting, so that one of them is always available.
        let file_settings = if *number < FILE_STORE_NODES {
            format!("files = {:?}\nscan = \"none\"\n", self.files)
        } else {
            String::new()
        };
        let text = format!(
            "name = {name:?}\nsite = {:?}\nlisten = {:?}\nmetrics_listen = \"{address}:7401\"\ndata = {:?}\n\
             seeds = {seeds:?}\nbootstrap_expect = {}\nshards = {SHARDS}\nallow_plaintext = true\n{file_settings}",
            SITES[self.site],
            listen_address(address, port),
            self.data(),
            if *number < INITIAL_NODES { INITIAL_NODES } else { 0 },
        );
        std::fs::write(&self.settings, text).context("writing a node's settings")
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.volume.path().join("data")
    }

    /// Sets the offset of the node's wall clock, in seconds.
    pub(crate) fn shift_clock(&self, seconds: i64) -> Result<()> {
        // Replace the file atomically, since a partly written number would be a different offset.
        let fresh = self.clock.with_extension("new");
        std::fs::write(&fresh, format!("{seconds:+}"))?;
        std::fs::rename(&fresh, &self.clock).context("setting the clock")
    }

    /// Writes and removes a file on the node's disk, from inside the node's control groups. `operands` are passed to
    /// `dd`. Returns whether the write succeeded.
    pub(crate) fn write_in_cgroup(&self, operands: &str) -> Result<bool> {
        let file = self.volume.path().join("probe");
        let joins: String =
            self.cgroup.entries().iter().map(|entry| format!("echo $$ > {} && ", entry.display())).collect();
        let write = format!("{joins}exec dd if=/dev/zero of={} {operands}", file.display());
        let status = shell::command("sh").args(["-c", &write]).stderr(Stdio::null()).status()?;
        match std::fs::remove_file(file) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(status.success()),
        }
    }

    /// Kills the node and deletes all of its data.
    pub(crate) fn wipe(&self) -> Result<()> {
        self.process.kill()?;
        self.volume.unmount()?;
        self.volume.make()
    }
}

/// Simulates a simultaneous power failure of these nodes, and prepares their disks for the next start. Each disk is
/// remounted even if a step fails, because a run without disks proves nothing.
pub(crate) fn lose_power(slots: &[&Slot]) -> Result<()> {
    let each = |what: &str, step: &dyn Fn(&Slot) -> Result<()>| {
        let done = slots.iter().map(|slot| step(slot).with_context(|| format!("{what} {}", slot.name)));
        done.collect::<Vec<Result<()>>>().into_iter().collect::<Result<()>>()
    };
    // Stop all disks first, so that no node can notice another's failure and still write.
    let powered_off = each("powering off", &|slot| slot.volume.power_off());
    let killed = each("killing", &|slot| slot.process.kill());
    let booted = each("booting", &|slot| slot.volume.boot());
    powered_off.and(killed).and(booted)
}
