//! An output file that is either written incrementally or compared with the existing file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use crate::error::Result;
use crate::folder::Writer;
use crate::sums;

/// The progress and result of comparing rendered output with existing files.
#[derive(Default)]
pub(super) struct Comparison(Mutex<Files>);

#[derive(Default)]
struct Files {
    /// The number of bytes compared so far in each file.
    bytes: BTreeMap<PathBuf, u64>,
    differ: BTreeSet<PathBuf>,
}

impl Comparison {
    /// Returns a finding for each file in `folders` that differs, is missing or was added.
    pub(super) fn findings(self, folder: &Path, folders: impl Iterator<Item = &'static str>) -> Result<Vec<String>> {
        let Files { bytes, mut differ } = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        let folders: Vec<String> = folders.map(|name| format!("{name}/")).collect();
        let existing =
            sums::files(folder)?.into_iter().filter(|name| folders.iter().any(|folder| name.starts_with(folder)));
        let mut findings = Vec::new();
        for name in existing {
            let path = folder.join(&name);
            match bytes.get(&path) {
                None => findings.push(format!("{name} was added: it corresponds to no entry")),
                Some(bytes) => {
                    if fs::metadata(&path)?.len() != *bytes {
                        differ.insert(path);
                    }
                }
            }
        }
        let name = |path: &Path| path.strip_prefix(folder).unwrap_or(path).display().to_string();
        findings.extend(differ.iter().map(|path| {
            let what = if path.exists() { "does not match the entries" } else { "is missing" };
            format!("{} {what}", name(path))
        }));
        Ok(findings)
    }
}

/// A file that is being written, or compared with the existing file.
pub(super) enum OutputFile<'a> {
    File(Writer<'a>),
    /// Compares with the existing file. The reader is `None` if that file is missing.
    Existing(PathBuf, &'a Comparison, Option<BufReader<File>>),
}

impl<'a> OutputFile<'a> {
    /// Opens a file for comparison, resuming where the previous comparison of it ended.
    pub(super) fn compare(path: PathBuf, comparison: &'a Comparison) -> io::Result<Self> {
        let mut files = comparison.0.lock().unwrap_or_else(PoisonError::into_inner);
        let from = *files.bytes.entry(path.clone()).or_default();
        let mut file = File::open(&path).ok();
        if let Some(file) = &mut file {
            file.seek(SeekFrom::Start(from))?;
        }
        Ok(Self::Existing(path, comparison, file.map(BufReader::new)))
    }
}

impl Write for OutputFile<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::File(file) => file.write(bytes),
            Self::Existing(path, comparison, file) => {
                let mut existing = vec![0; bytes.len()];
                let same =
                    file.as_mut().is_some_and(|file| file.read_exact(&mut existing).is_ok()) && existing == bytes;
                let mut files = comparison.0.lock().unwrap_or_else(PoisonError::into_inner);
                *files.bytes.entry(path.clone()).or_default() += bytes.len() as u64;
                if !same {
                    files.differ.insert(path.clone());
                }
                Ok(bytes.len())
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::File(file) => file.flush(),
            Self::Existing(..) => Ok(()),
        }
    }
}
