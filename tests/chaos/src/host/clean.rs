//! Removes everything that this run, or a killed run, left on the machine. A name prefix identifies these resources.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::cgroup::{KINDS, root};
use super::shell::{attempt, sh};
use super::{PREFIX, network};

/// The time allowed for killed processes to exit.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

/// Kills processes, and removes the volumes in `directory`, namespaces, links and control groups. Ignores missing
/// resources.
pub(crate) fn clean(directory: &Path) {
    thaw_all();
    kill_all();
    unmount_all(directory);
    for namespace in namespaces() {
        attempt(&format!("ip netns del {namespace}"));
    }
    attempt(&format!("ip link del {}", network::HOST_LINK));
    for kind in KINDS {
        for group in groups(kind) {
            // The files in a group belong to the kernel. Only the directories can be removed.
            let _ = fs::remove_dir(group);
        }
        let _ = fs::remove_dir(root(kind));
    }
    for file in fs::read_dir(directory).into_iter().flatten().flatten() {
        if file.path().extension().is_some_and(|extension| extension == "img") {
            let _ = fs::remove_file(file.path());
        }
    }
}

/// Thaws all groups, because a frozen process cannot exit.
fn thaw_all() {
    for group in groups("freezer") {
        // The path may not be a group, or may just have been removed.
        let _ = fs::write(group.join("freezer.state"), "THAWED");
    }
}

/// Lists the entries in the harness's directory for a controller.
fn groups(kind: &str) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(root(kind)).into_iter().flatten().flatten().map(|group| group.path())
}

/// Kills only the processes in the harness's control groups and namespaces.
fn kill_all() {
    let until = Instant::now() + KILL_TIMEOUT;
    loop {
        let pids = pids();
        if pids.is_empty() || Instant::now() > until {
            return;
        }
        for pid in pids {
            // The process may just have exited.
            let _ = kill_process(pid, Signal::KILL);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn pids() -> Vec<Pid> {
    let mut text = String::new();
    for kind in KINDS {
        for group in groups(kind) {
            text += &fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default();
        }
    }
    for namespace in namespaces() {
        text += &sh(&format!("ip netns pids {namespace}")).unwrap_or_default();
    }
    text.split_whitespace().filter_map(|pid| Pid::from_raw(pid.parse().ok()?)).collect()
}

fn namespaces() -> Vec<String> {
    let listed = sh("ip netns list").unwrap_or_default();
    let names = listed.lines().filter_map(|line| line.split_whitespace().next());
    names.filter(|name| name.starts_with(&format!("{PREFIX}-"))).map(str::to_owned).collect()
}

fn unmount_all(directory: &Path) {
    let mounts = fs::read_to_string("/proc/mounts").unwrap_or_default();
    let points = mounts.lines().filter_map(|line| line.split_whitespace().nth(1));
    for point in points.filter(|point| Path::new(point).starts_with(directory)) {
        // Unmounting also removes the loop device that `mount` created.
        attempt(&format!("umount -l {point}"));
    }
}
