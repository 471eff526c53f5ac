//! Copies of a stopped node's data, for corruption experiments.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Context, Result};

use crate::damage::copy;
use crate::slot::Slot;

pub(super) struct Copies {
    /// The data as it was when the node stopped.
    pub(super) pristine: PathBuf,
    /// The copy that is corrupted and opened.
    pub(super) work: PathBuf,
    /// The data as it was some time earlier.
    pub(super) older: PathBuf,
}

/// The length and modification time of each file, by relative path.
type Stamps = BTreeMap<PathBuf, (u64, SystemTime)>;

impl Copies {
    /// Returns the paths of a node's copies. The older copy may already exist.
    pub(super) fn of(root: &Path, slot: &Slot) -> Self {
        let [pristine, work, older] = ["whole", "work", "older"].map(|name| root.join(format!("{}.{name}", slot.name)));
        Self { pristine, work, older }
    }

    /// Returns the same copies, but with a separate working copy for `worker`.
    pub(super) fn of_worker(&self, worker: usize) -> Self {
        let work = self.work.with_extension(format!("work{worker}"));
        Self { pristine: self.pristine.clone(), work, older: self.older.clone() }
    }

    /// Creates the pristine copy and the working copy.
    pub(super) fn take(&self, data: &Path) -> Result<()> {
        copy_data(data, &self.pristine)?;
        self.reset()
    }

    pub(super) fn reset(&self) -> Result<()> {
        copy_data(&self.pristine, &self.work)
    }

    /// Saves the data of a running node, file by file, as the older copy.
    pub(super) fn keep_older(&self, data: &Path) -> Result<()> {
        copy_data(data, &self.older)
    }

    /// Turns the pristine copy into the older copy.
    pub(super) fn rotate(&self) -> Result<()> {
        remove(&self.older)?;
        remove(&self.work)?;
        Ok(fs::rename(&self.pristine, &self.older)?)
    }

    /// Returns the older copy of a file, if it exists and differs.
    pub(super) fn older(&self, file: &Path) -> Option<PathBuf> {
        let older = self.older.join(file);
        let differs = fs::read(&older).ok()? != fs::read(self.pristine.join(file)).ok()?;
        differs.then_some(older)
    }

    /// Restores one file of the working copy.
    pub(super) fn restore_file(&self, file: &Path) -> Result<()> {
        copy(&self.pristine.join(file), &self.work.join(file))
    }

    /// Returns the stamps of the working copy's data files.
    pub(super) fn stamps(&self) -> Result<Stamps> {
        let mut stamps = Stamps::new();
        for file in files(&self.work)? {
            let metadata = fs::metadata(self.work.join(&file))?;
            stamps.insert(file, (metadata.len(), metadata.modified()?));
        }
        Ok(stamps)
    }
}

/// Removes a directory, if there is one.
pub(super) fn remove(directory: &Path) -> Result<()> {
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

fn copy_data(from: &Path, to: &Path) -> Result<()> {
    remove(to)?;
    for folder in ["log", "state"] {
        fs::create_dir_all(to.join(folder))?;
    }
    for file in files(from)? {
        match copy(&from.join(&file), &to.join(&file)) {
            // A running node may have removed the file since it was listed.
            Err(_) if !from.join(&file).exists() => fs::remove_file(to.join(&file)).unwrap_or_default(),
            copied => copied.with_context(|| format!("copying {}", file.display()))?,
        }
    }
    Ok(())
}

/// Returns the relative paths of a node's data files, without locks, spare segments, the ballast and diagnostic logs.
fn files(data: &Path) -> Result<Vec<PathBuf>> {
    let mut files = vec![];
    for folder in ["", "log", "state"] {
        for entry in fs::read_dir(data.join(folder))? {
            let entry = entry?;
            let name = entry.file_name();
            let text = name.to_string_lossy();
            let matters = !text.starts_with("LO") && !text.ends_with(".spare") && text != "BALLAST";
            // `file_type` fails if a running node has just removed the file.
            if matters && entry.file_type().is_ok_and(|kind| kind.is_file()) {
                files.push(Path::new(folder).join(name));
            }
        }
    }
    Ok(files)
}
