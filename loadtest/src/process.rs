//! Reads the resource usage of processes from `/proc`.

use std::{
    collections::{BTreeSet, HashMap},
    fs,
};

use anyhow::{Result, bail};

/// The number of file descriptors that a test needs in addition to its connections.
const OTHER_FILES: u64 = 64;

/// The length of a clock tick in `/proc/PID/stat`, in microseconds. `USER_HZ` is 100 on Linux.
const TICK_US: u64 = 10_000;

/// A process's resource usage since it started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    /// The CPU time of all threads, including threads that have exited.
    pub(crate) cpu_us: u64,
    /// The current resident memory.
    pub(crate) rss_bytes: u64,
    /// The bytes that the process caused to be written to disk.
    pub(crate) written_bytes: u64,
}

/// Returns a process's usage, or `None` if it has exited.
pub(crate) fn usage(pid: u32) -> Option<Usage> {
    let stat = parse_stat(&fs::read_to_string(format!("/proc/{pid}/stat")).ok()?)?;
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let io = fs::read_to_string(format!("/proc/{pid}/io")).unwrap_or_default();
    Some(Usage {
        cpu_us: stat.ticks * TICK_US,
        rss_bytes: value(&status, "VmRSS:").unwrap_or(0) * 1_024,
        written_bytes: value(&io, "write_bytes:").unwrap_or(0),
    })
}

pub(crate) fn name(pid: u32) -> String {
    fs::read_to_string(format!("/proc/{pid}/comm")).map(|name| name.trim().to_owned()).unwrap_or_default()
}

pub(crate) fn with_descendants(roots: &[u32]) -> BTreeSet<u32> {
    let mut children: HashMap<u32, Vec<u32>> = HashMap::new();
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        let stat = fs::read_to_string(entry.path().join("stat")).unwrap_or_default();
        if let Some(stat) = parse_stat(&stat) {
            children.entry(stat.parent).or_default().push(pid);
        }
    }
    let mut found = BTreeSet::new();
    let mut open: Vec<u32> = roots.iter().copied().filter(|pid| *pid != 0).collect();
    while let Some(pid) = open.pop() {
        if found.insert(pid) {
            open.extend(children.get(&pid).into_iter().flatten());
        }
    }
    found
}

/// Returns this process's limit on open files, or `None` if it is unlimited.
pub(crate) fn open_files_limit() -> Option<u64> {
    let limits = fs::read_to_string("/proc/self/limits").ok()?;
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?;
    line.split_whitespace().next()?.parse().ok()
}

/// Checks that this process may open `count` connections. The error calls them `noun`.
pub(crate) fn require_open_files(count: u32, noun: &str) -> Result<()> {
    let needed = u64::from(count) + OTHER_FILES;
    if open_files_limit().is_some_and(|limit| limit < needed) {
        bail!("{count} {noun} need {needed} open files; raise the limit: ulimit -n {needed}");
    }
    Ok(())
}

struct Stat {
    parent: u32,
    ticks: u64,
}

/// The name in parentheses may contain any character, so fields are counted from the last `)`.
fn parse_stat(text: &str) -> Option<Stat> {
    let fields: Vec<_> = text.get(text.rfind(')')? + 1..)?.split_whitespace().collect();
    let number = |at: usize| fields.get(at)?.parse::<u64>().ok();
    Some(Stat { parent: u32::try_from(number(1)?).ok()?, ticks: number(11)? + number(12)? })
}

fn value(text: &str, key: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(key))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_parses_when_process_name_has_parentheses() {
        let text = "42 (a) b (c)) S 7 42 42 0 -1 4194304 100 0 0 0 31 12 0 0 20 0 9 0 12345 1000 200 0";
        let stat = parse_stat(text).unwrap();
        assert_eq!((stat.parent, stat.ticks), (7, 43));
        assert!(parse_stat("").is_none());
    }

    #[test]
    fn usage_of_own_process_is_readable() {
        let pid = std::process::id();
        let usage = usage(pid).unwrap();
        assert!(usage.rss_bytes > 100_000, "{usage:?}");
        assert!(with_descendants(&[pid]).contains(&pid));
        assert!(!with_descendants(&[0]).contains(&0));
        assert!(super::usage(u32::MAX - 1).is_none());
        assert!(!name(pid).is_empty());
    }
}
