//! Corrupts the files of a stopped node.

use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use rand::RngExt;
use rand::rngs::StdRng;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Manner {
    /// Flips one bit.
    Flip,
    /// Zeroes a block.
    Zero,
    Truncate,
    Delete,
    /// Replaces the file with an older copy.
    Stale,
}

pub(crate) const MANNERS: [Manner; 5] = [Manner::Flip, Manner::Zero, Manner::Truncate, Manner::Delete, Manner::Stale];

/// A kind of file to corrupt.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Target {
    /// The name shown in reports.
    pub(crate) name: &'static str,
    folder: &'static str,
    matches_name: fn(&str) -> bool,
    /// Only this many bytes at the start of the file are corrupted.
    within: u64,
    /// Whether a node needs the file in order to start.
    pub(crate) vital: bool,
}

const fn target(name: &'static str, folder: &'static str, matches_name: fn(&str) -> bool) -> Target {
    Target { name, folder, matches_name, within: u64::MAX, vital: true }
}

/// All kinds of files of a node, except diagnostic logs.
pub(crate) const TARGETS: [Target; 9] = [
    target("IDENTITY", "", |name| name == "IDENTITY"),
    target("log segment", "log", |name| name.ends_with(".seg")),
    Target { within: 8_192, ..target("tail mark", "log", |name| name.ends_with(".seg")) },
    Target { vital: false, ..target("witness", "log", |name| name == "witness") },
    target("SST", "state", |name| name.ends_with(".sst")),
    target("blob file", "state", |name| name.ends_with(".blob")),
    target("MANIFEST", "state", |name| name.starts_with("MANIFEST")),
    target("CURRENT", "state", |name| name == "CURRENT"),
    Target { vital: false, ..target("OPTIONS", "state", |name| name.starts_with("OPTIONS")) },
];

impl Target {
    /// Returns the node's files of this kind, relative to its data directory.
    pub(crate) fn files(&self, data: &Path) -> Result<Vec<PathBuf>> {
        let mut files = vec![];
        for entry in fs::read_dir(data.join(self.folder))? {
            let name = entry?.file_name();
            if (self.matches_name)(&name.to_string_lossy()) {
                files.push(Path::new(self.folder).join(name));
            }
        }
        files.sort();
        Ok(files)
    }
}

/// Returns the offset after the last non-zero byte. Segments are larger than their written content.
fn written(path: &Path) -> Result<u64> {
    let mut file = File::open(path)?;
    let (mut at, mut last, mut block) = (0, 0, vec![0; 1 << 20]);
    loop {
        let length = file.read(&mut block)?;
        if length == 0 {
            return Ok(last);
        }
        if let Some(place) = block[..length].iter().rposition(|byte| *byte != 0) {
            last = at + place as u64 + 1;
        }
        at += length as u64;
    }
}

/// Corrupts a file. Returns a description, or `None` if the file is empty. `older` is an earlier copy of the file.
pub(crate) fn damage(
    path: &Path,
    target: &Target,
    manner: Manner,
    older: Option<&Path>,
    rng: &mut StdRng,
) -> Result<Option<String>> {
    let written = written(path)?.min(target.within);
    if written == 0 {
        return Ok(None);
    }
    let file = File::options().read(true).write(true).open(path)?;
    let at = random_data_offset(&file, written, rng)?;
    Ok(Some(match manner {
        Manner::Flip => {
            let mut byte = [0];
            file.read_exact_at(&mut byte, at)?;
            let bit = rng.random_range(0..8);
            file.write_all_at(&[byte[0] ^ 1 << bit], at)?;
            format!("bit {bit} of byte {at} flipped")
        }
        Manner::Zero => {
            let length = (written - at).min(4_096);
            file.write_all_at(&vec![0; usize::try_from(length)?], at)?;
            format!("{length} bytes from {at} on zeroed")
        }
        Manner::Truncate => {
            file.set_len(at)?;
            format!("truncated at {at}")
        }
        Manner::Delete => {
            fs::remove_file(path)?;
            "deleted".to_owned()
        }
        Manner::Stale => {
            copy(older.context("there is no older copy")?, path)?;
            "rolled back".to_owned()
        }
    }))
}

/// Returns the offset of a random non-zero byte. The padding between a segment's batches is irrelevant.
fn random_data_offset(file: &File, written: u64, rng: &mut StdRng) -> Result<u64> {
    loop {
        let at = rng.random_range(0..written);
        let mut byte = [0];
        file.read_exact_at(&mut byte, at)?;
        if byte != [0] {
            return Ok(at);
        }
    }
}

/// Copies a file sparsely.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<()> {
    let (mut from, mut to) = (File::open(from)?, File::create(to)?);
    let length = from.metadata()?.len();
    to.set_len(length)?;
    let mut block = vec![0; 1 << 16];
    loop {
        let read = from.read(&mut block)?;
        if read == 0 {
            return Ok(());
        }
        match block[..read].iter().all(|byte| *byte == 0) {
            true => drop(to.seek(SeekFrom::Current(i64::try_from(read)?))?),
            false => to.write_all(&block[..read])?,
        }
    }
}

/// Restores a corrupted file and syncs it, so that a later power failure cannot undo the repair.
pub(crate) fn restore_file(original: &Path, damaged: &Path) -> Result<()> {
    copy(original, damaged)?;
    File::open(damaged)?.sync_all()?;
    Ok(File::open(damaged.parent().context("a file is in a directory")?)?.sync_all()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::SeedableRng;

    #[test]
    fn every_kind_of_corruption_changes_the_file() {
        let directory = std::env::temp_dir().join(format!("hansard-damage-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let (path, older) = (directory.join("file"), directory.join("older"));
        fs::write(&older, "older").unwrap();
        let original = [vec![7; 9_000], vec![0; 9_000]].concat();
        let mut rng = StdRng::seed_from_u64(1);
        for manner in MANNERS {
            fs::write(&path, &original).unwrap();
            assert_eq!(written(&path).unwrap(), 9_000);
            let description = damage(&path, &TARGETS[0], manner, Some(&older), &mut rng).unwrap();
            assert!(description.is_some());
            assert_ne!(fs::read(&path).unwrap_or_default(), original, "{manner:?}");
        }
        fs::write(&path, &original).unwrap();
        restore_file(&path, &older).unwrap();
        assert_eq!(fs::read(&older).unwrap(), original);
        fs::remove_dir_all(directory).unwrap();
    }
}
