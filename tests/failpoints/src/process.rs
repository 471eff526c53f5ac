//! Runs a server process, and controls its fail points.

use std::fmt;
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hansard_failpoint::{CONTROL, Point};
use rustix::process::{Pid, Signal, kill_process};

use crate::TIMEOUT;

/// The interval at which conditions are polled.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// An instruction for a fail point: which action to take, and on which pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Trigger {
    pub(crate) point: Point,
    /// `crash`, `error` or `delay`.
    pub(crate) action: &'static str,
    /// The number of passes to skip before firing.
    pub(crate) after: u32,
}

impl Trigger {
    /// Returns the line for the process's control file.
    fn line(&self) -> String {
        format!("{}={}*off->1*return({})\n", self.point.name(), self.after, self.action)
    }

    /// Returns the line that the process logs when the trigger fires.
    fn log_line(&self) -> String {
        format!("fail point {}: {}", self.point.name(), self.action)
    }
}

impl fmt::Display for Trigger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.action, self.point.name())
    }
}

/// A restartable server process, killed on drop.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) name: String,
    command: Vec<String>,
    log: PathBuf,
    control: PathBuf,
    child: Option<Child>,
    /// The length of the log when the triggers were last set.
    armed_at: u64,
}

impl Server {
    /// Prepares the command `hansard ROLE --config FILE`, without starting it.
    pub(crate) fn new(hansard: &Path, role: &str, config: &Path, directory: &Path, name: &str) -> Self {
        let text = |path: &Path| path.display().to_string();
        Self {
            name: name.to_owned(),
            command: vec![text(hansard), role.into(), "--exit-with-parent".into(), "--config".into(), text(config)],
            log: directory.join(format!("{name}.log")),
            control: directory.join(format!("{name}.points")),
            child: None,
            armed_at: 0,
        }
    }

    /// Replaces all of the server's triggers, effective now or from its next start.
    pub(crate) fn arm(&mut self, triggers: &[Trigger]) -> Result<()> {
        let fresh = self.control.with_extension("new");
        fs::write(&fresh, triggers.iter().map(Trigger::line).collect::<String>())?;
        // Record the position first, because a trigger may fire immediately.
        self.armed_at = fs::metadata(&self.log).map_or(0, |log| log.len());
        // Replace the file atomically, since a partly written line would have a different meaning.
        Ok(fs::rename(&fresh, &self.control)?)
    }

    /// Starts the process with additional environment variables.
    pub(crate) fn start(&mut self, environment: &[(&str, &str)]) -> Result<()> {
        ensure!(self.child.is_none(), "{} runs", self.name);
        let log = File::options().create(true).append(true).open(&self.log)?;
        let mut command = Command::new(&self.command[0]);
        command.args(&self.command[1..]).env(CONTROL, &self.control).envs(environment.iter().copied());
        command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        self.child = Some(command.spawn().with_context(|| format!("starting {}", self.name))?);
        Ok(())
    }

    /// Returns the exit status, if the process has exited.
    pub(crate) fn status(&mut self) -> Result<Option<ExitStatus>> {
        let child = self.child.as_mut().with_context(|| format!("{} was not started", self.name))?;
        Ok(child.try_wait()?)
    }

    /// Waits until the process exits. It can then be started again.
    pub(crate) fn wait(&mut self) -> Result<ExitStatus> {
        let until = Instant::now() + TIMEOUT;
        loop {
            if let Some(status) = self.status()? {
                self.child = None;
                return Ok(status);
            }
            ensure!(Instant::now() < until, "{} does not exit; its log ends with:\n{}", self.name, self.log_tail());
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Stops the process gracefully.
    pub(crate) fn stop(&mut self) -> Result<()> {
        self.signal(Signal::TERM)?;
        let status = self.wait()?;
        ensure!(status.success(), "{} exited with {status}; its log ends with:\n{}", self.name, self.log_tail());
        Ok(())
    }

    pub(crate) fn kill(&mut self) -> Result<()> {
        self.signal(Signal::KILL)?;
        self.wait().map(drop)
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        let child = self.child.as_ref().with_context(|| format!("{} does not run", self.name))?;
        let pid = Pid::from_raw(child.id().try_into()?).context("a process has an id")?;
        Ok(kill_process(pid, signal)?)
    }

    /// Whether a trigger has fired since the triggers were last set.
    pub(crate) fn fired(&self, trigger: &Trigger) -> Result<bool> {
        let mut output = Vec::new();
        let mut log = File::open(&self.log)?;
        log.seek(SeekFrom::Start(self.armed_at))?;
        log.read_to_end(&mut output)?;
        Ok(String::from_utf8_lossy(&output).lines().any(|line| line == trigger.log_line()))
    }

    /// Like [`Self::fired`], but fails if the process exited before the trigger fired.
    pub(crate) fn check_fired(&mut self, trigger: &Trigger) -> Result<bool> {
        // Read the status first, so that the log is complete if the process has exited.
        let status = self.status()?;
        let fired = self.fired(trigger)?;
        if let Some(status) = status.filter(|_| !fired) {
            bail!("{} ended with {status} before {trigger}:\n{}", self.name, self.log_tail());
        }
        Ok(fired)
    }

    /// Returns the last lines of the log.
    pub(crate) fn log_tail(&self) -> String {
        let text = fs::read(&self.log).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(12)..].join("\n")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            // This fails only if the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
