//! Monitors the liveness and memory use of the cluster's processes.

use crate::harness::{Cluster, TlsRouter};

pub(crate) struct Watch(Vec<Process>);

struct Process {
    name: String,
    pid: u32,
    /// The resident memory at the start, in bytes.
    before: u64,
}

impl Watch {
    pub(crate) fn new(cluster: &Cluster, tls: &TlsRouter) -> Watch {
        let nodes = cluster.ready.nodes.iter().map(|node| (format!("the node in {}", node.site), node.pid));
        let routers = cluster.ready.routers.iter().map(|router| (format!("the router in {}", router.site), router.pid));
        let tls = [("the router with TLS".to_owned(), tls.extra.router.pid)];
        let all = nodes.chain(routers).chain(tls).map(|(name, pid)| Process {
            name,
            pid,
            before: resident(pid).expect("the process is running"),
        });
        Watch(all.collect())
    }

    pub(crate) fn assert_alive(&self, pattern: &str) {
        for Process { name, pid, .. } in &self.0 {
            assert!(resident(*pid).is_some(), "{pattern} brought down {name}");
        }
    }

    pub(crate) fn reset_peaks(&self) {
        for Process { pid, .. } in &self.0 {
            // A kernel without this feature reports the peak of the whole run, which only makes the check stricter.
            let _ = std::fs::write(format!("/proc/{pid}/clear_refs"), "5");
        }
    }

    /// Returns the process whose peak memory grew the most since the start, and that growth in bytes.
    pub(crate) fn highest_peak(&self) -> (&str, u64) {
        let peaks = self.0.iter().map(|process| {
            let peak = status(process.pid, "VmHWM:").expect("the process is running");
            (&process.name[..], peak.saturating_sub(process.before))
        });
        peaks.max_by_key(|(_, peak)| *peak).expect("some are watched")
    }

    /// Returns each process's memory growth since the start, in bytes.
    pub(crate) fn growth(&self) -> impl Iterator<Item = (&str, u64)> {
        self.0.iter().map(|process| {
            let now = resident(process.pid).expect("the process is running");
            (&process.name[..], now.saturating_sub(process.before))
        })
    }
}

/// Returns the resident memory in bytes, or `None` if the process has exited.
fn resident(pid: u32) -> Option<u64> {
    status(pid, "VmRSS:")
}

/// Returns a memory field of `/proc/PID/status` in bytes, or `None` if the process has exited.
fn status(pid: u32, field: &str) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = status.lines().find(|line| line.starts_with(field))?;
    let kib: u64 = line.split_whitespace().nth(1)?.parse().ok()?;
    Some(kib << 10)
}
