//! Samples the CPU and memory of the servers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use crate::{process, scrape};

/// What a server does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Holds sessions.
    Router,
    /// Holds the record.
    Node,
    /// Anything else of the cluster, such as its search.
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

/// A server to measure.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// No two have the same, and it stays when the server starts again.
    pub name: String,
    /// What it does.
    pub role: Role,
    /// Its process, if that is on this machine.
    pub pid: Option<u32>,
    /// Else its metrics listener, as `http://host:port/metrics`.
    pub metrics: Option<String>,
}

/// What a server used since it was last sampled.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ServerSample {
    pub(super) name: String,
    pub(super) role: Role,
    pub(super) cpu_us: u64,
    pub(super) rss_bytes: u64,
}

/// Remembers the process and the CPU time that each server had.
#[derive(Default)]
pub(super) struct Sampler {
    before: BTreeMap<String, (Option<u32>, u64)>,
}

impl Sampler {
    /// Asks all at once, so that a dead one holds up no other. Those that don't tell are left out.
    pub(super) async fn sample(&mut self, servers: Vec<Server>) -> Vec<ServerSample> {
        let asking: JoinSet<_> = servers.into_iter().map(|server| async { (usage(&server).await, server) }).collect();
        let answers = asking.join_all().await;
        answers.into_iter().filter_map(|(usage, server)| Some(self.since_last(server, usage?))).collect()
    }

    fn since_last(&mut self, server: Server, (cpu_us, rss_bytes): (u64, u64)) -> ServerSample {
        let cpu_us = match self.before.insert(server.name.clone(), (server.pid, cpu_us)) {
            None => 0,
            Some((pid, before)) if pid == server.pid && before <= cpu_us => cpu_us - before,
            // It started again, and its clock with it.
            Some(_) => cpu_us,
        };
        ServerSample { name: server.name, role: server.role, cpu_us, rss_bytes }
    }
}

/// CPU since the start in microseconds, and memory in bytes.
async fn usage(server: &Server) -> Option<(u64, u64)> {
    if let Some(pid) = server.pid {
        return process::usage(pid).map(|usage| (usage.cpu_us, usage.rss_bytes));
    }
    let names = ["process_cpu_seconds_total", "process_resident_memory_bytes"];
    let [cpu_seconds, rss_bytes] = scrape::values(server.metrics.as_ref()?, names).await?;
    Some(((cpu_seconds? * 1e6) as u64, rss_bytes? as u64))
}
