//! Copies, restores and inspects a node's entire data directory.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use crate::host::shell::sh;
use crate::inspect::{Inspection, Shard, inspect_in_subprocess};
use crate::rig::Rig;
use crate::slot::Slot;

/// A copy of a node's data directory, deleted on drop.
#[derive(Debug)]
pub(crate) struct DataCopy {
    directory: PathBuf,
}

impl DataCopy {
    /// Copies a node's data. Its process must be stopped or paused.
    pub(crate) fn take(rig: &Rig, slot: &Slot) -> Result<Self> {
        let copied = Self { directory: rig.paths.root.join(format!("{}.copy", slot.name)) };
        replace(&slot.data(), &copied.directory)?;
        Ok(copied)
    }

    /// Replaces the node's data with this copy. Its process must be stopped.
    pub(crate) fn restore(&self, slot: &Slot) -> Result<()> {
        replace(&self.directory, &slot.data())
    }

    pub(crate) fn shards(&self) -> Result<BTreeMap<String, Shard>> {
        read_shards(&self.directory)
    }
}

impl Drop for DataCopy {
    fn drop(&mut self) {
        // The next copy removes any leftovers.
        let _ = fs::remove_dir_all(&self.directory);
    }
}

/// Returns the shards in a directory that no process has open. Opening modifies it as starting the node would.
pub(crate) fn read_shards(folder: &Path) -> Result<BTreeMap<String, Shard>> {
    match inspect_in_subprocess(folder)? {
        Inspection::Complete(shards) => Ok(shards),
        Inspection::Refused(why) | Inspection::Exited(why) => bail!("{} does not open: {why}", folder.display()),
    }
}

fn replace(from: &Path, to: &Path) -> Result<()> {
    if to.exists() {
        fs::remove_dir_all(to).with_context(|| format!("removing {}", to.display()))?;
    }
    sh(&format!("cp -a --sparse=always {} {}", from.display(), to.display()))?;
    // Sync, as a restored volume would be, so that a later power failure cannot lose part of the copy.
    sh(&format!("sync -f {}", to.display())).map(drop)
}
