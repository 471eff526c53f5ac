//! Runs external programs, where they are simpler than system calls.

use std::ffi::OsStr;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

/// Runs a command line, split at whitespace, and returns its output.
///
/// # Errors
/// Fails if the command cannot be started or is unsuccessful. The error includes its output.
pub(crate) fn sh(line: &str) -> Result<String> {
    sh_with_input(line, "")
}

pub(crate) fn sh_with_input(line: &str, input: &str) -> Result<String> {
    let (success, printed) = run(line, input)?;
    if !success {
        bail!("`{line}` failed: {}", printed.trim());
    }
    Ok(printed)
}

/// Runs a command line that is allowed to fail, such as the removal of something that may not exist.
pub(crate) fn attempt(line: &str) {
    let _ = run(line, "");
}

/// Returns a command that Ctrl-C does not reach, so that it is never interrupted halfway.
#[expect(unsafe_code, reason = "nothing safe makes a command fork")]
pub(crate) fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.process_group(0);
    // `posix_spawn` resets the signal handlers before the child leaves our process group, so a signal could kill it. A
    // closure makes the standard library fork instead, and the child keeps our handlers until it executes the program.
    // SAFETY: the closure does nothing.
    unsafe { command.pre_exec(|| Ok(())) };
    command
}

fn run(line: &str, input: &str) -> Result<(bool, String)> {
    let mut words = line.split_whitespace();
    let program = words.next().context("an empty command line")?;
    let mut child = command(program)
        .args(words)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("{program} cannot be run; scripts/deps.sh test installs it"))?;
    child.stdin.take().context("no standard input")?.write_all(input.as_bytes())?;
    let output = child.wait_with_output()?;
    let printed = [output.stdout, output.stderr].concat();
    Ok((output.status.success(), String::from_utf8_lossy(&printed).into_owned()))
}

#[cfg(test)]
mod tests {
    use rustix::process::{Signal, kill_current_process_group};

    use super::*;
    use crate::signals::Signals;

    #[test]
    fn ctrl_c_does_not_reach_a_command_that_is_starting() {
        // The test signals its whole process group, so it runs again in a group of its own.
        const IN_OWN_GROUP: &str = "HANSARD_TEST_IN_OWN_GROUP";
        if std::env::var_os(IN_OWN_GROUP).is_none() {
            let name = std::thread::current().name().unwrap().to_owned();
            let mut test = command(std::env::current_exe().unwrap());
            let output = test.args(["--exact", &name]).env(IN_OWN_GROUP, "1").output().unwrap();
            let printed = String::from_utf8_lossy(&output.stdout);
            assert!(printed.contains("1 passed"), "{printed}");
            return;
        }
        let signals = Signals::listen().unwrap();
        let commands = std::thread::spawn(|| (0..300).try_for_each(|_| sh_with_input("cat", "input").map(drop)));
        while !commands.is_finished() || !signals.is_ending() {
            kill_current_process_group(Signal::INT).unwrap();
            std::thread::sleep(std::time::Duration::from_micros(50));
        }
        commands.join().unwrap().unwrap();
    }
}
