//! Opens a node's data with the product's storage code, reads all of it, and summarises each shard.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::path::Path;
use std::process::{Command, ExitCode, Output};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hansard_domain::{Rows, Table};
use hansard_storage::{FreshIdentity, Options, RocksOptions, ShardStore, Store};

use crate::host::shell;

/// The exit code for data that cannot be opened. It differs from those that Rust and the shell use.
const REFUSED: u8 = 40;
/// The time allowed for opening and reading the data.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The number of bytes of log entries read at a time.
const READ_BYTES: usize = 4 << 20;

/// A comparable summary of a shard's content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Shard {
    /// The vote, the bounds and a hash of all log entries.
    pub(crate) log: String,
    /// The index of the log's last entry, or 0 if there is none.
    pub(crate) last: u64,
    /// The index of the last applied entry, or 0 if there is none.
    pub(crate) applied: u64,
    /// A hash of all rows and the applied mark.
    pub(crate) rows: String,
}

/// The result of opening and reading a node's data.
#[derive(Debug)]
pub(crate) enum Inspection {
    /// Everything was read. Holds the shards by id.
    Complete(BTreeMap<String, Shard>),
    /// Opening failed with this error.
    Refused(String),
    /// Opening succeeded, but the process exited with this error during a read.
    Exited(String),
}

/// Opens the data and prints a line per shard. The process may exit halfway, as the node would.
pub(crate) fn inspect(data: &Path) -> Result<ExitCode> {
    let fresh = FreshIdentity { store: [0; 16], node: 1 };
    // Without a ballast file, which would otherwise be created on every run.
    let options = Options { ballast_bytes: 0, ..Options::new(data, fresh) };
    let store = match Store::open_real(options, RocksOptions::default()) {
        Ok(store) => store,
        Err(error) => {
            eprintln!("{error}");
            return Ok(ExitCode::from(REFUSED));
        }
    };
    for id in store.shards() {
        let shard = store.shard(id)?;
        let applied = shard.rows().applied().map_or(0, |mark| mark.index);
        let last = shard.log().bounds().last.map_or(0, |(_, index)| index);
        println!("{id} {last} {applied} {} {:016x}", log(&shard)?, rows(&shard)?);
    }
    println!("whole");
    // Closing the store would first wait for the next segment to be prepared.
    std::mem::forget(store);
    Ok(ExitCode::SUCCESS)
}

fn log(shard: &ShardStore) -> Result<String> {
    let (log, mut hash) = (shard.log(), DefaultHasher::new());
    let bounds = log.bounds();
    let end = bounds.last.map_or(0, |(_, index)| index + 1);
    let mut from = bounds.purged.map_or(0, |(_, index)| index + 1);
    while from < end {
        let entries = log.read(from, end, READ_BYTES)?;
        let last = entries.last().with_context(|| format!("entry {from} is missing"))?;
        from = last.index + 1;
        for entry in &entries {
            hash.write_u64(entry.term);
            hash.write_u64(entry.index);
            hash.write(&entry.payload);
        }
    }
    let summary = format!("{:?};{:?};{:?};{:016x}", log.vote(), bounds.purged, bounds.last, hash.finish());
    Ok(summary.replace(' ', ""))
}

fn rows(shard: &ShardStore) -> Result<u64> {
    let mut hash = DefaultHasher::new();
    for &table in Table::ALL {
        hash.write_u8(table as u8);
        shard.rows().scan(table, &[], &[0xff; 64], false, &mut |key, value| {
            hash.write_usize(key.len());
            hash.write(key);
            hash.write_usize(value.len());
            hash.write(value);
            true
        })?;
    }
    hash.write(&shard.rows().applied().map(|mark| mark.encode()).unwrap_or_default());
    Ok(hash.finish())
}

/// Runs [`inspect`] in a separate process.
///
/// # Errors
/// Fails if the process hangs, or exits in a way that a node must not.
pub(crate) fn inspect_in_subprocess(data: &Path) -> Result<Inspection> {
    let output = run(shell::command(std::env::current_exe()?).arg("inspect").arg("--data").arg(data))?;
    let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    match output.status.code() {
        Some(0) => parse(&String::from_utf8_lossy(&output.stdout)).map(Inspection::Complete),
        Some(code) if code == i32::from(REFUSED) => Ok(Inspection::Refused(stderr)),
        _ if stderr.contains("storage failed, exiting") => Ok(Inspection::Exited(stderr)),
        // A read returned an error to `inspect` itself.
        Some(1) if stderr.contains("Error:") => Ok(Inspection::Exited(stderr)),
        _ => bail!("it ended with {}: {stderr}", output.status),
    }
}

fn run(command: &mut Command) -> Result<Output> {
    use std::process::Stdio;
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let until = Instant::now() + TIMEOUT;
    while child.try_wait()?.is_none() {
        if Instant::now() > until {
            child.kill()?;
            bail!("it does not end within {TIMEOUT:?}");
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok(child.wait_with_output()?)
}

fn parse(text: &str) -> Result<BTreeMap<String, Shard>> {
    let (lines, end) = text.trim_end().rsplit_once('\n').context("the output is empty")?;
    ensure!(end == "whole", "the output is truncated after {end:?}");
    let shard = |line: &str| {
        let [id, last, applied, log, rows] = line.split(' ').collect::<Vec<_>>()[..] else {
            bail!("unreadable: {line:?}")
        };
        let (last, applied) = (last.parse()?, applied.parse()?);
        Ok((id.to_owned(), Shard { log: log.to_owned(), last, applied, rows: rows.to_owned() }))
    };
    lines.lines().map(shard).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use hansard_domain::ShardId;

    #[test]
    fn inspection_output_is_parsed_only_if_complete() {
        let id = ShardId::META;
        let text = format!("{id} 9 7 None;None;Some((1,2));00ff 0abc\n");
        let shards = parse(&format!("{text}whole\n")).unwrap();
        let shard = &shards[&id.to_string()];
        assert_eq!((shard.last, shard.applied), (9, 7));
        assert!(parse(&text).is_err());
    }
}
