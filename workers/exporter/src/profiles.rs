//! Reads an export's erasures outside rooms: profile entries in `meta`, and refusals and claims written at feature
//! level 1.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use anyhow::{Context, Result};
use chrono::DateTime;
use data_encoding::HEXLOWER;
use hansard_domain::meta::MetaAction;
use hansard_domain::{Kind, ShardId};
use hansard_export::people::Directory;
use hansard_export::shard_file_path;
use serde::Deserialize;

#[derive(Deserialize)]
struct Line {
    index: u64,
    time: String,
    kind_number: Option<u16>,
    target_seq: Option<u64>,
    content_hex: Option<String>,
    seq: Option<u64>,
    state: String,
}

impl Line {
    /// Returns the index of the entry that this line erases, if any.
    fn erases(&self) -> Option<u64> {
        self.target_seq.filter(|_| {
            matches!(self.kind_number.and_then(Kind::from_number), Some(Kind::ProfileErased | Kind::EntryErased))
        })
    }

    /// Returns the line's action and time, or `None` if its content is missing.
    fn action(&self) -> Option<(MetaAction, i64)> {
        let content = HEXLOWER.decode(self.content_hex.as_ref()?.as_bytes()).ok()?;
        let action = MetaAction::of_entry(Kind::from_number(self.kind_number?)?, &content).ok()?;
        Some((action, DateTime::parse_from_rfc3339(&self.time).ok()?.timestamp_micros()))
    }
}

/// Visits the lines that contain `word`, which avoids parsing the others.
fn each_line(folder: &Path, shard: ShardId, word: &str, mut visit: impl FnMut(Line)) -> Result<()> {
    let path = shard_file_path(folder, shard);
    let context = || format!("cannot read {}", path.display());
    for line in BufReader::new(File::open(&path).with_context(context)?).lines() {
        let line = line.with_context(context)?;
        if line.contains(word) {
            visit(serde_json::from_str(&line).with_context(context)?);
        }
    }
    Ok(())
}

/// Returns the indexes of the entries outside rooms that are marked as erased, although no later entry erases them.
pub fn unexplained(folder: &Path, shard: ShardId) -> Result<BTreeSet<u64>> {
    let mut missing = BTreeSet::new();
    each_line(folder, shard, "erased", |line| {
        if line.state == "erased" && line.seq.is_none() {
            missing.insert(line.index);
        } else if let Some(index) = line.erases() {
            missing.remove(&index);
        }
    })?;
    Ok(missing)
}

/// Builds the user directory of a complete export. Omits erased profile names, even if an earlier run exported their
/// entries.
///
/// The cluster cannot supply this, since it may have erased further names after the export's last entry.
pub fn directory(folder: &Path) -> Result<Directory> {
    let (mut erased, mut directory) = (BTreeSet::<u64>::new(), Directory::default());
    each_line(folder, ShardId::META, "erased", |line| erased.extend(line.erases()))?;
    each_line(folder, ShardId::META, "", |line| {
        if let Some((action, time_us)) = line.action().filter(|_| !erased.contains(&line.index)) {
            directory.take(action, time_us);
        }
    })?;
    Ok(directory)
}
