//! Starts and signals one child process of a development cluster, and reads its log.

use std::fs::{self, OpenOptions};
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitStatus, Stdio};

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, ChildStdin, Command};

use super::layout::Layout;
use super::plan::Server;

/// A log larger than this many bytes is rotated to `.log.1` when its process starts.
const MAX_LOG_BYTES: u64 = 64 << 20;

/// A running child process. The child exits when this value is dropped, or when the parent exits for any reason.
pub(super) struct Running {
    pub(super) pid: u32,
    /// The child exits when this pipe closes.
    _stdin: Option<ChildStdin>,
}

/// Starts `server`. If its data belongs to the node id `rejoin`, it starts as a new node. The returned `Child` lets the
/// caller wait for the exit.
pub(super) fn spawn(layout: &Layout, server: &Server, rejoin: Option<u64>) -> Result<(Running, Child)> {
    let path = layout.log(&server.name);
    if fs::metadata(&path).is_ok_and(|meta| meta.len() > MAX_LOG_BYTES) {
        fs::rename(&path, path.with_extension("log.1"))?;
    }
    let log = OpenOptions::new()
        .create(true)
        .append(true)
        .open(&path)
        .with_context(|| format!("cannot write {}", path.display()))?;
    let mut command = Command::new(hansard_os::process::own_program()?);
    command
        .arg0("hansard")
        .arg(server.role.to_string())
        .arg("--config")
        .arg(layout.config(&server.name))
        .arg("--exit-with-parent")
        .args(rejoin.map(|id| format!("--rejoin={id}")))
        .stdin(Stdio::piped())
        .stdout(log.try_clone()?)
        .stderr(log)
        // Use a separate process group, so that Ctrl-C reaches only the supervisor, which then stops the children in
        // order.
        .process_group(0)
        .kill_on_drop(true);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("HANSARD_") {
            command.env_remove(name);
        }
    }
    let mut child = command.spawn().with_context(|| format!("cannot start {}", server.name))?;
    let pid = child.id().with_context(|| format!("{} exited immediately", server.name))?;
    let stdin = child.stdin.take();
    Ok((Running { pid, _stdin: stdin }, child))
}

impl Running {
    /// Sends SIGTERM, so that the process drains and exits.
    pub(super) fn terminate(&self) {
        signal(self.pid, Signal::TERM);
    }

    pub(super) fn kill(&self) {
        signal(self.pid, Signal::KILL);
    }
}

fn signal(pid: u32, signal: Signal) {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    // This fails only if the process has already exited, which is what the signal was for.
    let _ = pid.map(|pid| kill_process(pid, signal));
}

pub(super) fn describe(status: ExitStatus) -> String {
    match (status.signal(), status.code()) {
        (Some(signal), _) => format!("died (signal {signal})"),
        (None, Some(code)) => format!("ended (exit code {code})"),
        (None, None) => "ended".to_owned(),
    }
}

/// Returns the last `count` lines of a process's log, indented.
pub(super) fn last_lines(layout: &Layout, name: &str, count: usize) -> String {
    let text = fs::read(layout.log(name)).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(count)..].iter().map(|line| format!("    {line}\n")).collect()
}
