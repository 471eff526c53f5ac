//! A development cluster that a load test starts for itself.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};

use crate::disk;

const START_TIMEOUT: Duration = Duration::from_secs(120);
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(60);

const READY: &str = "ready.json";
const DATA: &str = "data";

/// The part of a ready file that only a load-test cluster has.
#[derive(serde::Deserialize)]
pub(crate) struct Credentials {
    pub(crate) trunk_token: String,
    pub(crate) issuer_key: PathBuf,
    pub(crate) issuer: String,
    pub(crate) audience: String,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    pub(crate) nodes: u16,
    pub(crate) routers: u16,
    pub(crate) shards: u16,
}

/// A running `hansard dev` cluster that this process owns.
pub(crate) struct Dev {
    child: Child,
    directory: PathBuf,
    keep: bool,
}

impl Dev {
    /// Starts `hansard dev` in a new directory under `parent`, and waits until it is ready.
    pub(crate) async fn start(parent: &Path, keep: bool, size: Size, flags: &[&str]) -> Result<Self> {
        let mut dev = Self::spawn(parent, keep, size, flags)?;
        if let Err(error) = dev.ready().await {
            dev.stop().await;
            return Err(error);
        }
        Ok(dev)
    }

    /// Like [`Self::start`], but does not wait until the cluster is ready.
    pub(crate) fn spawn(parent: &Path, keep: bool, size: Size, flags: &[&str]) -> Result<Self> {
        std::fs::create_dir_all(parent).with_context(|| format!("cannot create {}", parent.display()))?;
        disk::require_disk(parent)?;
        let started = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        let directory = parent.canonicalize()?.join(format!("{}-{}", started.as_millis(), std::process::id()));
        std::fs::create_dir(&directory).with_context(|| format!("cannot create {}", directory.display()))?;
        let ready = directory.join(READY);
        let log = std::fs::File::create(directory.join("dev.log"))?;
        let child = Command::new(std::env::current_exe()?)
            .args(["dev", "--exit-with-parent"])
            .args(["--nodes", &size.nodes.to_string(), "--routers", &size.routers.to_string()])
            .args(["--shards", &size.shards.to_string()])
            .args(flags)
            .arg("--data")
            .arg(directory.join(DATA))
            .arg("--ready-file")
            .arg(&ready)
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log)
            // A separate process group, so that Ctrl-C reaches only this process, which then stops the cluster
            // gracefully.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .context("cannot start `hansard dev`")?;
        Ok(Self { child, directory, keep })
    }

    /// Waits until the cluster is ready. Keeps its data if it fails to start.
    pub(crate) async fn ready(&mut self) -> Result<()> {
        let outcome = self.wait_until_ready(&self.ready_file()).await;
        self.keep |= outcome.is_err();
        outcome.with_context(|| format!("the cluster's log and data are in {}", self.directory.display()))
    }

    pub(crate) fn ready_file(&self) -> PathBuf {
        self.directory.join(READY)
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.directory.join(DATA)
    }

    pub(crate) fn pid(&self) -> Option<u32> {
        self.child.id()
    }

    /// Runs `hansard dev kill` or `hansard dev restart` for one of its processes.
    pub(crate) async fn control(&self, verb: &str, name: &str) -> Result<()> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["dev", verb, name, "--data"]).arg(self.data());
        let output = command.stdin(Stdio::null()).output().await?;
        ensure!(output.status.success(), "cannot {verb} {name}: {}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(())
    }

    async fn wait_until_ready(&mut self, ready: &Path) -> Result<()> {
        let started_at = Instant::now();
        while !ready.exists() {
            if let Some(status) = self.child.try_wait()? {
                let log = std::fs::read_to_string(self.directory.join("dev.log")).unwrap_or_default();
                let tail: Vec<_> = log.lines().rev().take(5).collect();
                bail!("`hansard dev` exited ({status}): {}", tail.into_iter().rev().collect::<Vec<_>>().join(" | "));
            }
            if started_at.elapsed() > START_TIMEOUT {
                bail!("the cluster was not ready within {START_TIMEOUT:?}");
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }

    pub(crate) async fn stop(mut self) {
        let pid = self.child.id().and_then(|pid| Pid::from_raw(pid as i32));
        // Ignore the error if the process has already exited.
        let _ = pid.map(|pid| kill_process(pid, Signal::TERM));
        if tokio::time::timeout(STOP_TIMEOUT, self.child.wait()).await.is_err() {
            eprintln!("hansard: the cluster did not stop within {STOP_TIMEOUT:?}; killing it");
            // The cluster's servers exit with their parent.
            let _ = self.child.kill().await;
        }
        if self.keep {
            eprintln!("hansard: the data is kept in {}", self.directory.display());
        } else if let Err(error) = std::fs::remove_dir_all(&self.directory) {
            eprintln!("hansard: cannot remove {}: {error}", self.directory.display());
        }
    }
}
