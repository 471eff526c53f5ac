//! Runs external programs, where they are simpler than system calls.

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

fn run(line: &str, input: &str) -> Result<(bool, String)> {
    let mut words = line.split_whitespace();
    let program = words.next().context("an empty command line")?;
    let mut child = Command::new(program)
        .args(words)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        // Only the harness receives Ctrl-C, so that no command is interrupted halfway.
        .process_group(0)
        .spawn()
        .with_context(|| format!("{program} cannot be run; scripts/deps.sh test installs it"))?;
    child.stdin.take().context("no standard input")?.write_all(input.as_bytes())?;
    let output = child.wait_with_output()?;
    let printed = [output.stdout, output.stderr].concat();
    Ok((output.status.success(), String::from_utf8_lossy(&printed).into_owned()))
}
