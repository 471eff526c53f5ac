//! The destination of an export: a directory on disk, or the memory of a router, since routers never write message
//! texts to disk. Files are addressed by relative names, with slashes between folders.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Cursor, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use hansard_zip::{Archive, Format};

use crate::error::{ErrorContext, Result};

const READ_BUFFER_BYTES: usize = 64 << 10;

/// The maximum number of files in a ZIP archive.
const MAX_FILES: usize = u16::MAX as usize;

#[derive(Clone, Copy)]
pub enum Folder<'a> {
    Disk(&'a Path),
    /// Files in memory, to be returned as an archive.
    Memory(&'a Memory),
}

/// An in-memory set of files with a size limit.
pub struct Memory {
    max_bytes: usize,
    contents: Mutex<MemoryContents>,
}

#[derive(Default)]
struct MemoryContents {
    files: BTreeMap<String, Vec<u8>>,
    /// The total number of bytes written.
    bytes: usize,
    is_full: bool,
}

/// A file being written. Its errors include the path and a remedy.
pub struct Writer<'a>(Target<'a>);

enum Target<'a> {
    Disk(PathBuf, BufWriter<File>),
    Memory(String, &'a Memory),
}

impl<'a> From<&'a Path> for Folder<'a> {
    fn from(path: &'a Path) -> Self {
        Self::Disk(path)
    }
}

impl<'a> From<&'a PathBuf> for Folder<'a> {
    fn from(path: &'a PathBuf) -> Self {
        Self::Disk(path)
    }
}

impl<'a> Folder<'a> {
    /// Returns a file's path for use in error messages.
    pub(crate) fn display_path(self, name: &str) -> String {
        match self {
            Self::Disk(folder) => folder.join(name).display().to_string(),
            Self::Memory(_) => name.to_owned(),
        }
    }

    pub(crate) fn has(self, name: &str) -> bool {
        match self {
            Self::Disk(folder) => folder.join(name).exists(),
            Self::Memory(memory) => memory.contents().files.contains_key(name),
        }
    }

    pub(crate) fn open(self, name: &str) -> Result<Box<dyn BufRead + Send>> {
        let opening = || format!("cannot open {}", self.display_path(name));
        Ok(match self {
            Self::Disk(folder) => {
                Box::new(BufReader::with_capacity(READ_BUFFER_BYTES, File::open(folder.join(name)).doing(opening)?))
            }
            Self::Memory(memory) => {
                let found = memory.contents().files.get(name).cloned().ok_or(io::Error::from(ErrorKind::NotFound));
                Box::new(Cursor::new(found.doing(opening)?))
            }
        })
    }

    pub(crate) fn lines(self, name: &str) -> Result<impl Iterator<Item = Result<String>> + use<>> {
        let display_path = self.display_path(name);
        Ok(self.open(name)?.lines().map(move |line| line.doing(|| format!("cannot read {display_path}"))))
    }

    /// Creates a file, or truncates it if it exists.
    pub(crate) fn create(self, name: &str) -> Result<Writer<'a>> {
        self.writer(name, false)
    }

    /// Opens a file for appending, and creates it if necessary.
    pub(crate) fn append(self, name: &str) -> Result<Writer<'a>> {
        self.writer(name, true)
    }

    fn writer(self, name: &str, appends: bool) -> Result<Writer<'a>> {
        Ok(Writer(match self {
            Self::Disk(folder) => {
                let path = folder.join(name);
                let mut options = File::options();
                options.create(true).write(true).append(appends).truncate(!appends);
                let opened = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| options.open(&path));
                let file = opened.map_err(|error| write_error(&path, &error))?;
                Target::Disk(path, BufWriter::new(file))
            }
            Self::Memory(memory) => {
                if !appends {
                    memory.contents().files.remove(name);
                }
                memory.append(name, &[])?;
                Target::Memory(name.to_owned(), memory)
            }
        }))
    }

    /// Writes an entire file, and syncs it to disk.
    pub fn put(self, name: &str, bytes: &[u8]) -> Result<()> {
        let mut file = self.create(name)?;
        file.write_all(bytes)?;
        Ok(file.sync()?)
    }

    pub(crate) fn remove(self, name: &str) -> Result<()> {
        match self {
            Self::Disk(folder) => fs::remove_file(folder.join(name))?,
            Self::Memory(memory) => drop(memory.contents().files.remove(name)),
        }
        Ok(())
    }

    /// Creates a subdirectory, and removes any files that an earlier run left in it.
    pub(crate) fn make_empty(self, name: &str) -> Result<()> {
        let Self::Disk(folder) = self else { return Ok(()) };
        match fs::remove_dir_all(folder.join(name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
            _ => Ok(fs::create_dir_all(folder.join(name))?),
        }
    }

    /// Whether the folder is not empty.
    pub(crate) fn is_used(self) -> bool {
        match self {
            Self::Disk(folder) => fs::read_dir(folder).is_ok_and(|mut inside| inside.next().is_some()),
            Self::Memory(memory) => !memory.contents().files.is_empty(),
        }
    }
}

impl Memory {
    pub fn new(max_bytes: u32) -> Self {
        Self { max_bytes: max_bytes as usize, contents: Mutex::default() }
    }

    /// Whether a write was refused because a limit was reached.
    pub fn is_full(&self) -> bool {
        self.contents().is_full
    }

    /// Returns all files as a ZIP archive, under a directory called `folder`.
    pub fn into_archive(self, folder: &str) -> Result<Vec<u8>> {
        let mut archive = Archive::new(Vec::new(), Format::STORED);
        for (name, bytes) in self.contents.into_inner().unwrap_or_else(PoisonError::into_inner).files {
            archive.add(&format!("{folder}/{name}"), &bytes)?;
        }
        Ok(archive.finish()?)
    }

    /// Returns the sorted names of all files.
    pub(crate) fn names(&self) -> Vec<String> {
        self.contents().files.keys().cloned().collect()
    }

    fn contents(&self) -> MutexGuard<'_, MemoryContents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn append(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut contents = self.contents();
        contents.bytes += bytes.len();
        contents.is_full |= contents.bytes > self.max_bytes || contents.files.len() >= MAX_FILES;
        if contents.is_full {
            return Err(io::Error::new(ErrorKind::FileTooLarge, "the export is too large for an archive"));
        }
        contents.files.entry(name.to_owned()).or_default().extend(bytes);
        Ok(())
    }
}

impl Writer<'_> {
    /// Flushes the file, and syncs it to disk.
    pub(crate) fn sync(mut self) -> io::Result<()> {
        self.flush()?;
        match &self.0 {
            Target::Disk(path, file) => file.get_ref().sync_all().map_err(|error| write_error(path, &error)),
            Target::Memory(..) => Ok(()),
        }
    }
}

impl Write for Writer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.0 {
            Target::Disk(path, file) => file.write(bytes).map_err(|error| write_error(path, &error)),
            Target::Memory(name, memory) => memory.append(name, bytes).map(|()| bytes.len()),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.0 {
            Target::Disk(path, file) => file.flush().map_err(|error| write_error(path, &error)),
            Target::Memory(..) => Ok(()),
        }
    }
}

fn write_error(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(
        error.kind(),
        format!("cannot write {} (check the free disk space and retry): {error}", path.display()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_and_memory_folders_behave_alike() {
        let (disk, memory) = (tempfile::tempdir().unwrap(), Memory::new(100));
        for folder in [Folder::Disk(disk.path()), Folder::Memory(&memory)] {
            assert!(!folder.is_used() && folder.open("html/a").is_err());
            folder.put("html/a", b"of an earlier run\n").unwrap();
            folder.put("html/a", b"one\n").unwrap();
            let mut file = folder.append("html/a").unwrap();
            file.write_all(b"two\n").and_then(|()| file.flush()).unwrap();
            assert_eq!(folder.lines("html/a").unwrap().collect::<Result<Vec<_>>>().unwrap(), ["one", "two"]);
            folder.remove("html/a").unwrap();
            assert!(!folder.has("html/a"));
        }
    }

    #[test]
    fn memory_folder_enforces_size_limit() {
        let memory = Memory::new(5);
        Folder::Memory(&memory).put("a", b"12345").unwrap();
        assert!(!memory.is_full());
        assert!(Folder::Memory(&memory).put("b", b"6").is_err() && memory.is_full());
    }
}
