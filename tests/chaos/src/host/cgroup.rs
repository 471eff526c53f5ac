//! Control groups (version 1). Each node has one group per controller.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

use super::PREFIX;

/// The controllers in use.
pub(crate) const KINDS: [&str; 4] = ["blkio", "cpu", "freezer", "memory"];

/// The CPU quota period in microseconds, equal to the kernel's default.
const PERIOD_US: u64 = 100_000;

/// Returns the parent directory of the harness's groups for a controller.
pub(crate) fn root(kind: &str) -> PathBuf {
    PathBuf::from(format!("/sys/fs/cgroup/{kind}/{PREFIX}"))
}

pub(crate) fn is_available() -> bool {
    KINDS.iter().all(|kind| root(kind).with_file_name("tasks").exists())
}

#[derive(Debug, Clone)]
pub(crate) struct Cgroup {
    name: String,
}

impl Cgroup {
    pub(crate) fn make(name: &str) -> Result<Self> {
        for kind in KINDS {
            let path = root(kind).join(name);
            fs::create_dir_all(&path).with_context(|| format!("making {}: is {kind} mounted?", path.display()))?;
        }
        Ok(Self { name: name.to_owned() })
    }

    /// Returns the `cgroup.procs` files, to which a process writes its id to join the groups.
    pub(crate) fn entries(&self) -> Vec<PathBuf> {
        KINDS.iter().map(|kind| root(kind).join(&self.name).join("cgroup.procs")).collect()
    }

    /// Limits a device's writes per second. Zero removes the limit.
    pub(crate) fn limit_writes(&self, device: &str, per_second: u64) -> Result<()> {
        let wanted = format!("{device} {per_second}");
        self.write("blkio", "blkio.throttle.write_iops_device", &wanted)?;
        let limits = self.read("blkio", "blkio.throttle.write_iops_device")?;
        ensure!(per_second == 0 || limits.contains(&wanted), "the limit is not there: {limits:?}");
        Ok(())
    }

    /// Bytes of memory in use, page cache included.
    pub(crate) fn memory_used(&self) -> Result<u64> {
        Ok(self.read("memory", "memory.usage_in_bytes")?.trim().parse()?)
    }

    /// Limits memory, in bytes. `None` removes the limit. The kernel refuses a limit that it cannot reach by
    /// reclaiming.
    pub(crate) fn limit_memory(&self, bytes: Option<u64>) -> Result<()> {
        let limit = bytes.map_or_else(|| "-1".to_owned(), |bytes| bytes.to_string());
        self.write("memory", "memory.limit_in_bytes", &limit)
    }

    pub(crate) fn memory_limit_hits(&self) -> Result<u64> {
        Ok(self.read("memory", "memory.failcnt")?.trim().parse()?)
    }

    /// Limits the group to a percentage of one core. `None` removes the limit.
    pub(crate) fn limit_cpu(&self, percent: Option<u64>) -> Result<()> {
        self.write("cpu", "cpu.cfs_period_us", &PERIOD_US.to_string())?;
        let quota = percent.map_or_else(|| "-1".to_owned(), |percent| (PERIOD_US * percent / 100).to_string());
        self.write("cpu", "cpu.cfs_quota_us", &quota)
    }

    /// Returns the number of periods in which the group was throttled.
    pub(crate) fn cpu_throttled(&self) -> Result<u64> {
        let stat = self.read("cpu", "cpu.stat")?;
        let count = stat.lines().find_map(|line| line.strip_prefix("nr_throttled "));
        Ok(count.with_context(|| format!("no count in {stat:?}"))?.trim().parse()?)
    }

    /// Starts freezing the group's processes.
    pub(crate) fn freeze(&self) -> Result<()> {
        self.write("freezer", "freezer.state", "FROZEN")
    }

    /// Whether the group contains `pid` and is frozen. An empty group can be frozen too, hence the first check.
    pub(crate) fn is_frozen(&self, pid: u32) -> Result<bool> {
        let pids = self.read("freezer", "cgroup.procs")?;
        let is_in = pids.lines().any(|line| line.parse() == Ok(pid));
        Ok(is_in && self.read("freezer", "freezer.state")?.trim() == "FROZEN")
    }

    pub(crate) fn thaw(&self) -> Result<()> {
        self.write("freezer", "freezer.state", "THAWED")
    }

    fn write(&self, kind: &str, file: &str, text: &str) -> Result<()> {
        let path = root(kind).join(&self.name).join(file);
        fs::write(&path, text).with_context(|| format!("writing {text:?} to {}", path.display()))
    }

    fn read(&self, kind: &str, file: &str) -> Result<String> {
        let path = root(kind).join(&self.name).join(file);
        fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))
    }
}
