//! Samples the CPU and memory of the servers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use crate::{process, scrape};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    Router,
    Node,
    /// Any other cluster process, such as search.
    Other,
}

impl Role {
    pub(super) fn plural(self) -> &'static str {
        match self {
            Self::Router => "routers",
            Self::Node => "nodes",
            Self::Other => "others",
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// A unique name that stays the same across restarts.
    pub name: String,
    pub role: Role,
    /// The process id, if the server runs on this machine.
    pub pid: Option<u32>,
    /// The metrics URL, `http://host:port/metrics`. CPU and memory are read from it if there is no `pid`.
    pub metrics: Option<String>,
}

/// A server's resource usage since its previous sample.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ServerSample {
    pub(super) name: String,
    pub(super) role: Role,
    pub(super) cpu_us: u64,
    pub(super) rss_bytes: u64,
}

/// Remembers each server's pid and CPU time from the previous sample.
#[derive(Default)]
pub(super) struct Sampler {
    before: BTreeMap<String, (Option<u32>, u64)>,
}

impl Sampler {
    /// Samples all servers concurrently, so that a dead server delays no other. Omits servers that do not respond.
    pub(super) async fn sample(&mut self, servers: Vec<Server>) -> Vec<ServerSample> {
        let requests: JoinSet<_> = servers.into_iter().map(|server| async { (usage(&server).await, server) }).collect();
        let responses = requests.join_all().await;
        responses.into_iter().filter_map(|(usage, server)| Some(self.since_last(server, usage?))).collect()
    }

    fn since_last(&mut self, server: Server, (cpu_us, rss_bytes): (u64, u64)) -> ServerSample {
        let cpu_us = match self.before.insert(server.name.clone(), (server.pid, cpu_us)) {
            None => 0,
            Some((pid, before)) if pid == server.pid && before <= cpu_us => cpu_us - before,
            // The server has restarted, which reset its CPU counter.
            Some(_) => cpu_us,
        };
        ServerSample { name: server.name, role: server.role, cpu_us, rss_bytes }
    }
}

/// Returns a server's total CPU time in microseconds, and its resident memory in bytes.
async fn usage(server: &Server) -> Option<(u64, u64)> {
    if let Some(pid) = server.pid {
        return process::usage(pid).map(|usage| (usage.cpu_us, usage.rss_bytes));
    }
    let names = ["process_cpu_seconds_total", "process_resident_memory_bytes"];
    let [cpu_seconds, rss_bytes] = scrape::values(server.metrics.as_ref()?, names).await?;
    Some(((cpu_seconds? * 1e6) as u64, rss_bytes? as u64))
}
