//! Starts and controls a `hansard dev --offices` cluster.

use std::process::Output;

use super::{Cluster, hansard};

/// The index of each office's router.
pub const BOSTON: usize = 0;
pub const DENVER: usize = 1;
pub const BANGALORE: usize = 2;

impl Cluster {
    /// Starts three offices, and waits until each leads its shard.
    pub fn offices() -> Cluster {
        Cluster::start(&["--offices"])
    }

    /// Runs a subcommand of `hansard dev`, such as `cut bangalore`, and expects success.
    pub fn dev(&self, args: &[&str]) -> String {
        let output = self.try_dev(args);
        assert!(output.status.success(), "hansard dev {args:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn try_dev(&self, args: &[&str]) -> Output {
        hansard().arg("dev").args(args).arg("--data").arg(self.data()).output().unwrap()
    }

    /// Returns the id of a demo room.
    pub fn room(&self, name: &str) -> &str {
        &self.ready.rooms[name]
    }
}
