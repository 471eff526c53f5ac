//! Lists and reads the files of an export, which is a ZIP archive, a directory or a single file.
//!
//! Nothing is unpacked to disk. The listing is checked when the export is opened, and a file's size and checksum when
//! it is read.

mod archive;
mod code_pages;
mod directory;

use std::collections::HashSet;
use std::fs;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use digest_io::IoWrapper;
use sha2::{Digest, Sha256};
use unicode_normalization::UnicodeNormalization;

use crate::error::{Error, Problem};
use crate::limits::{MAX_ENTRIES, MAX_LISTING_BYTES, MAX_PATH_BYTES};
use crate::text::printable;

pub(crate) const BYTE_ORDER_MARK: [u8; 3] = [0xef, 0xbb, 0xbf];
const BUFFER_BYTES: u64 = 64 << 10;

/// A regular file in the export.
pub(crate) struct Entry {
    /// The path, in the form of [`normalise`].
    path: Box<str>,
    /// The path as it is stored, unless it is ASCII.
    raw_path: Option<Box<[u8]>>,
    pub(crate) bytes: u64,
    position: Position,
}

impl Entry {
    fn new(path: String, raw_path: &[u8], bytes: u64, position: Position) -> Self {
        Self { path: path.into(), raw_path: (!raw_path.is_ascii()).then(|| raw_path.into()), bytes, position }
    }
}

enum Position {
    Archive(archive::Position),
    /// The path on disk, relative to the export's directory.
    Disk(Box<Path>),
}

enum Storage {
    Archive(fs::File),
    Directory(PathBuf),
}

pub(crate) struct Container {
    /// The export's path, for errors.
    label: String,
    storage: Storage,
    /// Sorted by path.
    entries: Vec<Entry>,
    /// The length of the wrapping directories that all paths start with.
    wrapper_bytes: usize,
    is_single_file: bool,
}

impl Container {
    pub(crate) fn open(path: &Path) -> Result<Self, Error> {
        let unreadable = |error| Error::at_path(path, Problem::Unreadable(error));
        let metadata = fs::metadata(path).map_err(unreadable)?;
        let mut listing = Listing { label: printable(&path.to_string_lossy()), ..Listing::default() };
        let is_single_file = metadata.is_file() && is_json_lines(path).map_err(unreadable)?;
        let storage = if metadata.is_dir() {
            directory::list(path, &mut listing)?;
            Storage::Directory(path.to_owned())
        } else if is_single_file {
            let path = fs::canonicalize(path).map_err(unreadable)?;
            let position = Position::Disk(Path::new(path.file_name().unwrap_or_default()).into());
            listing.entries.push(Entry::new("import.jsonl".to_owned(), &[], metadata.len(), position));
            Storage::Directory(path.with_file_name(""))
        } else if metadata.is_file() {
            let file = fs::File::open(path).map_err(unreadable)?;
            archive::list(&file, metadata.len(), &mut listing)?;
            Storage::Archive(file)
        } else {
            return Err(Error::at_path(path, Problem::SpecialFile));
        };
        let Listing { label, entries, .. } = listing;
        let mut container = Self { label, storage, wrapper_bytes: 0, entries, is_single_file };
        container.index()?;
        Ok(container)
    }

    /// Sorts the entries, and removes identical copies. Mattermost writes an attachment once for each use.
    fn index(&mut self) -> Result<(), Error> {
        self.entries.sort_unstable_by(|one, other| one.path.cmp(&other.path));
        for copies in self.entries.chunk_by(|one, other| one.path == other.path).filter(|copies| copies.len() > 1) {
            let first = self.sha256_of(&copies[0])?;
            for copy in &copies[1..] {
                if self.sha256_of(copy)? != first {
                    return Err(self.error_in(copy, Problem::DuplicateName));
                }
            }
        }
        self.entries.dedup_by(|one, other| one.path == other.path);
        self.wrapper_bytes = wrapper_bytes(&self.entries);
        Ok(())
    }

    /// Returns the stored paths that are not ASCII.
    pub(crate) fn raw_paths(&self) -> impl Iterator<Item = &[u8]> {
        self.entries.iter().filter_map(|entry| entry.raw_path.as_deref())
    }

    /// Decodes the paths in the code page in which their parts are among the `expected` names.
    pub(crate) fn decode_paths(&mut self, expected: &HashSet<String>) -> Result<(), Error> {
        let decoded = code_pages::decode(self.raw_paths().flat_map(code_pages::components).collect(), expected);
        for entry in &mut self.entries {
            let Some(raw) = &entry.raw_path else { continue };
            let decode = |part: &[u8]| decoded.get(part).cloned().unwrap_or_else(|| code_pages::default_name(part));
            if let Ok(path) = normalise(&code_pages::components(raw).map(decode).collect::<Vec<_>>().join("/")) {
                entry.path = path.into();
            }
        }
        self.index()
    }

    /// Returns the directory that contains the export, if the export is a single file.
    pub(crate) fn parent_of_single_file(&self) -> Option<&Path> {
        match &self.storage {
            Storage::Directory(parent) if self.is_single_file => Some(parent),
            _ => None,
        }
    }

    /// Returns a file's path without the wrapping directories.
    pub(crate) fn name<'e>(&self, entry: &'e Entry) -> &'e str {
        &entry.path[self.wrapper_bytes..]
    }

    /// Returns the name under which an operator finds a file.
    pub(crate) fn printable_name(&self, entry: &Entry) -> String {
        match &entry.position {
            Position::Disk(name) if self.is_single_file => printable(&name.to_string_lossy()),
            _ => printable(self.name(entry)),
        }
    }

    pub(crate) fn find(&self, name: &str) -> Option<&Entry> {
        self.entries.binary_search_by(|entry| self.name(entry).cmp(name)).ok().map(|at| &self.entries[at])
    }

    /// Returns the files whose names start with `prefix`, sorted by name.
    pub(crate) fn under(&self, prefix: &str) -> &[Entry] {
        let rest = &self.entries[self.entries.partition_point(|entry| self.name(entry) < prefix)..];
        &rest[..rest.partition_point(|entry| self.name(entry).starts_with(prefix))]
    }

    /// Returns an error about the export as a whole.
    pub(crate) fn error(&self, problem: Problem) -> Error {
        Error::new(self.label.clone(), problem)
    }

    pub(crate) fn error_in(&self, entry: &Entry, problem: Problem) -> Error {
        if self.is_single_file {
            return self.error(problem);
        }
        Error::new(format!("{}: {}", self.label, printable(&entry.path)), problem)
    }

    /// Passes a file's content to `read`, and then verifies its size and checksum. Damage takes precedence over an
    /// error of `read`, since it is the likely cause.
    pub(crate) fn read(
        &self,
        entry: &Entry,
        read: &mut dyn FnMut(&mut dyn BufRead) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut verified = |content: &mut dyn Read| {
            let mut content = content.take(entry.bytes.saturating_add(1));
            let capacity = entry.bytes.clamp(1, BUFFER_BYTES) as usize;
            let result = read(&mut BufReader::with_capacity(capacity, &mut content));
            let rest = io::copy(&mut content, &mut io::sink());
            rest.map_err(|error| self.error_in(entry, self.read_problem(error)))?;
            match (content.limit(), &self.storage) {
                (1, _) => result,
                (_, Storage::Directory(_)) => Err(self.error_in(entry, Problem::Changed)),
                _ => result.and(Err(self.error_in(entry, Problem::Damaged("its size is wrong".to_owned())))),
            }
        };
        let result = match (&self.storage, &entry.position) {
            (Storage::Archive(file), Position::Archive(position)) => {
                archive::read(file, position, entry.bytes, &mut verified)
            }
            (Storage::Directory(root), Position::Disk(path)) => {
                directory::open(&root.join(path)).map(|mut file| verified(&mut file))
            }
            _ => unreachable!("an entry is listed by its container's storage"),
        };
        result.map_err(|problem| self.error_in(entry, problem))?
    }

    /// Explains an error from the reader that [`Self::read`] provides.
    pub(crate) fn read_problem(&self, error: io::Error) -> Problem {
        match self.storage {
            Storage::Archive(_) if error.raw_os_error().is_none() => Problem::Damaged(printable(&error.to_string())),
            _ => Problem::Unreadable(error),
        }
    }

    /// Returns the SHA-256 of an archive or a single file. For a directory, it is the SHA-256 of one line per file, as
    /// `sha256sum` prints it.
    pub(crate) fn sha256(&self) -> Result<[u8; 32], Error> {
        if let Storage::Archive(file) = &self.storage {
            return archive::sha256(file).map_err(|error| self.error(Problem::Unreadable(error)));
        }
        let mut listing = Sha256::new();
        for entry in &self.entries {
            let content = self.sha256_of(entry)?;
            if self.is_single_file {
                return Ok(content);
            }
            listing.update(format!("{}  {}\n", HEXLOWER.encode(&content), entry.path));
        }
        Ok(listing.finalize().into())
    }

    fn sha256_of(&self, entry: &Entry) -> Result<[u8; 32], Error> {
        let mut content = IoWrapper(Sha256::new());
        self.read(entry, &mut |reader| match io::copy(reader, &mut content) {
            Ok(_) => Ok(()),
            Err(error) => Err(self.error_in(entry, self.read_problem(error))),
        })?;
        Ok(content.0.finalize().into())
    }
}

/// Whether a file has lines of JSON, whatever it is named.
fn is_json_lines(path: &Path) -> io::Result<bool> {
    let mut reader = BufReader::new(fs::File::open(path)?);
    let start = reader.fill_buf()?;
    let is_object = start.strip_prefix(&BYTE_ORDER_MARK).unwrap_or(start).trim_ascii_start().starts_with(b"{");
    Ok(is_object || path.extension().is_some_and(|extension| extension == "jsonl"))
}

/// The files that have been listed so far.
#[derive(Default)]
struct Listing {
    label: String,
    entries: Vec<Entry>,
    /// Includes directories and ignored files.
    count: usize,
    path_bytes: usize,
}

impl Listing {
    fn error(&self, path: &str, problem: Problem) -> Error {
        Error::new(format!("{}: {}", self.label, printable(path)), problem)
    }

    /// Checks the path of a file or a directory, and returns its normal form unless it is to be ignored.
    fn admit(&mut self, path: &str) -> Result<Option<String>, Error> {
        self.count += 1;
        self.path_bytes += path.len();
        Problem::check_limit(self.count, MAX_ENTRIES, "files")
            .and(Problem::check_limit(self.path_bytes, MAX_LISTING_BYTES, "bytes of file names"))
            .and_then(|()| normalise(path))
            .map(|path| Some(path).filter(|path| !path.is_empty() && !path.split('/').any(is_desktop_metadata)))
            .map_err(|problem| Error::new(self.label.clone(), problem))
    }
}

/// Whether macOS or Windows adds a file or directory of this name by itself.
pub(crate) fn is_desktop_metadata(name: &str) -> bool {
    matches!(name, "__MACOSX" | ".DS_Store" | "Thumbs.db") || name.starts_with("._")
}

/// Returns a relative path with single slashes and composed characters, which macOS decomposes. Refuses a path that
/// could lead outside its directory on any system.
pub(crate) fn normalise(path: &str) -> Result<String, Problem> {
    let parts: Vec<&str> = path.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect();
    let is_absolute = matches!(path.as_bytes(), [b'/' | b'\\', ..] | [b'a'..=b'z' | b'A'..=b'Z', b':', ..]);
    if is_absolute || parts.contains(&"..") || path.contains(char::is_control) {
        return Err(Problem::UnsafePath(printable(path)));
    }
    Problem::check_limit(path.len(), MAX_PATH_BYTES, "bytes in a path")?;
    let path = parts.join("/");
    Ok(if path.is_ascii() { path } else { path.nfc().collect() })
}

/// Returns the length of the directories that all of the sorted entries are in.
fn wrapper_bytes(entries: &[Entry]) -> usize {
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return 0 };
    let ends = first.path.match_indices('/').map(|(at, _)| at + 1);
    ends.take_while(|&end| last.path.starts_with(&first.path[..end])).last().unwrap_or(0)
}
