//! A child process in a network namespace, which exits when the harness does.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::process::{Child, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use rustix::process::{Pid, Signal, kill_process};

use super::shell;

/// A restartable server process.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) namespace: String,
    /// The program and its arguments. The program must exit when its standard input closes.
    pub(crate) command: Vec<String>,
    /// Variables that are set only for the program, not for the wrappers that start it.
    pub(crate) environment: Mutex<BTreeMap<&'static str, String>>,
    /// The `cgroup.procs` files to which the process writes its id before it runs.
    pub(crate) cgroups: Vec<PathBuf>,
    /// The file that receives its output.
    pub(crate) log: PathBuf,
    /// Set while the process runs.
    pub(crate) child: Mutex<Option<Child>>,
}

impl Process {
    fn child(&self) -> MutexGuard<'_, Option<Child>> {
        self.child.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets an environment variable, effective from the next start.
    pub(crate) fn set_env(&self, name: &'static str, value: String) {
        self.environment.lock().unwrap_or_else(PoisonError::into_inner).insert(name, value);
    }

    /// Starts the process, unless it is already running.
    pub(crate) fn start(&self) -> Result<()> {
        let mut child = self.child();
        if child.is_some() {
            return Ok(());
        }
        let joins: String = self.cgroups.iter().map(|file| format!("echo $$ > {} && ", file.display())).collect();
        let log = File::options().create(true).append(true).open(&self.log)?;
        let mut command = shell::command("nsenter");
        command.arg(format!("--net=/run/netns/{}", self.namespace)).args(["sh", "-c"]);
        // Each program `exec`s the next, so that the process id stays the same.
        command.arg(format!("{joins}exec env \"$@\"")).arg("sh");
        let environment = self.environment.lock().unwrap_or_else(PoisonError::into_inner).clone();
        command.args(environment.iter().map(|(name, value)| format!("{name}={value}")));
        command.args(&self.command).stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        *child = Some(command.spawn().context("starting a process in its namespace")?);
        Ok(())
    }

    pub(crate) fn pid(&self) -> Option<u32> {
        self.child().as_ref().map(Child::id)
    }

    /// Returns the exit status once, after the process has exited.
    pub(crate) fn take_exit_status(&self) -> Option<ExitStatus> {
        let mut child = self.child();
        let status = child.as_mut()?.try_wait().ok()??;
        *child = None;
        Some(status)
    }

    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        let pid = self.pid().and_then(|pid| Pid::from_raw(pid.try_into().ok()?)).context("the process does not run")?;
        Ok(kill_process(pid, signal)?)
    }

    /// Kills the process if it is running, and waits for it to exit.
    pub(crate) fn kill(&self) -> Result<()> {
        if let Some(mut child) = self.child().take() {
            child.kill()?;
            child.wait()?;
        }
        Ok(())
    }

    /// Sends SIGTERM, and waits for the process to exit. On timeout, kills it and fails.
    pub(crate) fn stop(&self, within: Duration) -> Result<()> {
        if self.pid().is_none() {
            return Ok(());
        }
        self.signal(Signal::TERM)?;
        let until = Instant::now() + within;
        while self.pid().is_some() && self.take_exit_status().is_none() {
            if Instant::now() > until {
                self.kill()?;
                bail!("{} did not end within {within:?} of SIGTERM, and was killed", self.namespace);
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok(())
    }

    /// Returns the last non-empty line of the log.
    pub(crate) fn last_log_line(&self) -> String {
        let tail = tail(&self.log, 2_000).unwrap_or_default();
        tail.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or_default().chars().take(300).collect()
    }
}

/// The last bytes of a file, as text.
fn tail(path: &std::path::Path, bytes: u64) -> std::io::Result<String> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(bytes)))?;
    let mut end = vec![];
    file.read_to_end(&mut end)?;
    Ok(String::from_utf8_lossy(&end).into_owned())
}
