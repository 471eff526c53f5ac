//! `SHA256SUMS`: the hash of each file in an export, in the format of `sha256sum --check`. Its own hash is in
//! `manifest.json`.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::io::Read;
use std::path::Path;

use aws_lc_rs::digest;
use data_encoding::HEXLOWER;

use crate::error::{ErrorContext, Result};
use crate::folder::Folder;
use crate::{manifest, people};

pub const NAME: &str = "SHA256SUMS";

/// The subdirectories that belong to an export.
const FOLDERS: [&str; 5] = ["eml", "files", "html", "proof", "rsmf"];

const FILE_MANAGER_FILES: [&str; 2] = ["Thumbs.db", "desktop.ini"];

/// Writes `SHA256SUMS`, and returns its hash.
pub(crate) fn write(folder: Folder<'_>) -> Result<String> {
    let mut text = String::new();
    for path in files(folder)? {
        writeln!(text, "{}  {path}", hash(folder, &path)?)?;
    }
    folder.put(NAME, text.as_bytes())?;
    Ok(HEXLOWER.encode(digest::digest(&digest::SHA256, text.as_bytes()).as_ref()))
}

/// Checks an export's files against `SHA256SUMS`, which must have the hash `known`. Returns the findings.
pub fn check(folder: &Path, known: &str) -> Result<Vec<String>> {
    let path = folder.join(NAME);
    let Ok(text) = fs::read(&path) else { return Ok(vec![format!("{NAME} is missing or unreadable")]) };
    if HEXLOWER.encode(digest::digest(&digest::SHA256, &text).as_ref()) != known {
        return Ok(vec![format!("{NAME} does not match its hash in the manifest")]);
    }
    let text = String::from_utf8(text).doing(|| format!("{} is not valid UTF-8", path.display()))?;
    let mut sums: BTreeMap<&str, &str> =
        text.lines().filter_map(|line| line.split_once("  ")).map(|(hash, path)| (path, hash)).collect();
    let (folder, mut findings) = (Folder::from(folder), Vec::new());
    for path in files(folder)? {
        match sums.remove(path.as_str()) {
            None => findings.push(format!("{path} was added: it is not part of the export")),
            Some(sum) if hash(folder, &path)? != sum => findings.push(format!("{path} was changed afterwards")),
            Some(_) => {}
        }
    }
    findings.extend(sums.into_keys().map(|path| format!("{path} is missing")));
    Ok(findings)
}

/// Returns the sorted relative paths of an export's files, except the manifest and `SHA256SUMS`. Ignores hidden files,
/// files created by file managers, and unrelated top-level files and directories.
pub fn files<'a>(folder: impl Into<Folder<'a>>) -> Result<Vec<String>> {
    match folder.into() {
        Folder::Disk(folder) => files_on_disk(folder),
        Folder::Memory(memory) => {
            Ok(memory.names().into_iter().filter(|name| name != NAME && name != manifest::NAME).collect())
        }
    }
}

fn files_on_disk(folder: &Path) -> Result<Vec<String>> {
    let (mut found, mut folders) = (Vec::new(), vec![String::new()]);
    while let Some(below) = folders.pop() {
        let place = folder.join(&below);
        for entry in fs::read_dir(&place).doing(|| format!("cannot read {}", place.display()))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || FILE_MANAGER_FILES.contains(&name.as_str()) {
                continue;
            }
            let (is_root, is_folder) = (below.is_empty(), entry.file_type()?.is_dir());
            if is_folder && (!is_root || FOLDERS.contains(&name.as_str())) {
                folders.push(format!("{below}{name}/"));
            } else if !is_folder && (!is_root || name == people::NAME || name.ends_with(".jsonl")) {
                found.push(format!("{below}{name}"));
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Returns the SHA-256 of a file, in hex.
pub fn hash<'a>(folder: impl Into<Folder<'a>>, name: &str) -> Result<String> {
    let folder = folder.into();
    let reading = || format!("cannot read {}", folder.display_path(name));
    let (mut file, mut hash) = (folder.open(name)?, digest::Context::new(&digest::SHA256));
    let mut piece = vec![0; 1 << 18];
    loop {
        match file.read(&mut piece).doing(reading)? {
            0 => return Ok(HEXLOWER.encode(hash.finish().as_ref())),
            read => hash.update(&piece[..read]),
        }
    }
}
