//! Finds and reads attachments, in the export or in a directory of downloaded files.

use std::collections::HashMap;
use std::fs;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use crate::container::{Container, Entry, is_desktop_metadata, normalise};
use crate::error::{Error, Problem};
use crate::limits::MAX_ENTRIES;
use crate::model::File;
use crate::post::Origin;
use crate::stated::{FileKind, Mismatch, SAMPLE_BYTES, Sample};

/// The prefixes of [`File::location`].
const IN_EXPORT: &str = "export:";
const IN_DIRECTORY: &str = "files:";
/// The ending of an interrupted download, which must not pass for the file.
const PARTIAL: &str = ".part";
/// The largest file in an export that is inspected. A web page in place of a file is smaller.
const MAX_PAGE_BYTES: u64 = 4 << 20;

/// A file that must be fetched from Slack. It does not implement `Debug`, because the URL contains a token.
pub struct Download {
    pub id: String,
    pub name: String,
    /// The URL as the export has it. Its scheme and host are not checked.
    pub url: String,
    /// The size that the export claims.
    pub bytes: Option<u64>,
    /// Where to store the file, relative to [`crate::Options::files_dir`]. It cannot lead outside that directory.
    pub path: PathBuf,
    pub(crate) kind: FileKind,
}

impl Download {
    /// Whether the stated type is one that a server would label as HTML.
    pub fn is_html(&self) -> bool {
        matches!(self.kind, FileKind::Html | FileKind::Generated)
    }

    /// Checks downloaded content against the stated size and type.
    pub fn check(&self, content: &[u8]) -> Result<(), Mismatch> {
        let length = content.len().min(SAMPLE_BYTES);
        let (head, tail) = (&content[..length], &content[content.len() - length..]);
        self.kind.check(self.bytes, &Sample { bytes: content.len() as u64, head, tail })
    }
}

/// Returns the id of the Slack file that a path holds. Tools differ in how they change a file's name, but all put its
/// id in the name of its directory (`__uploads/ID/NAME`), or before its name (`general/attachments/ID-NAME`).
pub(crate) fn slack_file_id(path: &str) -> Option<&str> {
    let mut parts = path.rsplit('/');
    let (name, parent) = (parts.next()?, parts.next().unwrap_or_default());
    let prefix = name.split(['-', '_', '.', ' ']).next()?;
    let is_id = |id: &str| id.starts_with('F') && id.bytes().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit());
    // Without a digit, it is more likely a name such as `FAQ`.
    let is_certain = |id: &str| is_id(id) && id.bytes().any(|byte| byte.is_ascii_digit());
    if parts.next() == Some("__uploads") || is_certain(parent) {
        return Some(parent);
    }
    (is_certain(prefix) || (parent == "attachments" && is_id(prefix))).then_some(prefix)
}

/// Reads the content of attachments. It can be used while the export is being read, and on another thread.
#[derive(Clone)]
pub struct Files {
    container: Arc<Container>,
    directory: Option<PathBuf>,
    /// The positions of the container's attachments, sorted by [`slack_file_id`].
    in_export: Arc<[usize]>,
    /// The names of the form `ID-NAME` in the directory, by id.
    in_directory: Arc<OnceLock<HashMap<String, String>>>,
}

impl Files {
    /// `is_history` recognises the files of the export itself, which no message may attach.
    pub(crate) fn new(container: Arc<Container>, directory: Option<PathBuf>, is_history: fn(&str) -> bool) -> Self {
        let directory = directory.or_else(|| container.parent_of_single_file().map(|parent| parent.join("data")));
        let names = container.under("").iter().map(|entry| container.name(entry)).enumerate();
        let mut ids: Vec<_> = names
            .filter(|(_, name)| !is_history(name))
            .filter_map(|(at, name)| Some((slack_file_id(name)?, at)))
            .collect();
        ids.sort_unstable();
        let in_export = ids.into_iter().map(|(_, at)| at).collect();
        Self { container, directory, in_export, in_directory: Arc::default() }
    }

    /// Returns the content of a file, and verifies its size and any checksum. Fails if it has more than `max_bytes`.
    pub fn read_file(&mut self, file: &File, max_bytes: u64) -> Result<Vec<u8>, Error> {
        let check_size =
            |bytes| if bytes > max_bytes { Err(Problem::FileTooLarge { bytes, max_bytes }) } else { Ok(()) };
        let mut content = Vec::new();
        if let Some(entry) = file.location.strip_prefix(IN_EXPORT).and_then(|name| self.container.find(name)) {
            let error = |problem| self.container.error_in(entry, problem);
            check_size(entry.bytes).map_err(error)?;
            self.container.read(entry, &mut |reader| match reader.read_to_end(&mut content) {
                Ok(_) => Ok(()),
                Err(cause) => Err(error(self.container.read_problem(cause))),
            })?;
            return Ok(content);
        }
        let on_disk = file.location.strip_prefix(IN_DIRECTORY).map(|relative| self.on_disk(relative)).transpose()?;
        let Some((path, metadata)) = on_disk.flatten().filter(|(_, metadata)| metadata.is_file()) else {
            return Err(Error::at_path(Path::new(&file.name), Problem::Unreadable(io::ErrorKind::NotFound.into())));
        };
        let error = |problem| Error::at_path(&path, problem);
        check_size(metadata.len()).map_err(error)?;
        fs::File::open(&path)
            .and_then(|opened| opened.take(metadata.len() + 1).read_to_end(&mut content))
            .map_err(|cause| error(Problem::Unreadable(cause)))?;
        if content.len() as u64 == file.bytes { Ok(content) } else { Err(error(Problem::Changed)) }
    }

    /// Returns a posted file, if its content is available.
    pub(crate) fn find(&self, name: &str, origin: &Origin) -> Result<Option<File>, Error> {
        let in_export = |entry: &Entry| Some((format!("{IN_EXPORT}{}", self.container.name(entry)), entry.bytes));
        let location = match origin {
            Origin::Slack { id, bytes, kind, .. } => match self.slack_entry(id, *bytes, *kind)? {
                Some(entry) => in_export(entry),
                None => self.downloaded(id, name, *bytes, *kind)?,
            },
            Origin::Mattermost(path) => {
                // Converters may give the path from the top of the export.
                let is_complete = path.starts_with("data/") || path.starts_with("bulk-export-attachments/");
                let entry = self.container.find(&format!("data/{path}"));
                match entry.or_else(|| self.container.find(path).filter(|_| is_complete)) {
                    Some(entry) => in_export(entry),
                    None => match (self.in_directory(path)?, path.strip_prefix("data/")) {
                        (None, Some(path)) => self.in_directory(path)?,
                        (location, _) => location,
                    },
                }
            }
            Origin::External(_) | Origin::Deleted => None,
        };
        Ok(location.map(|(location, bytes)| File { name: name.to_owned(), bytes, location }))
    }

    /// Returns a Slack file that a tool has added to the export, unless the tool got a web page instead.
    fn slack_entry(&self, id: &str, stated: Option<u64>, kind: FileKind) -> Result<Option<&Entry>, Error> {
        let entries = self.container.under("");
        let id_at = |at: &usize| slack_file_id(self.container.name(&entries[*at]));
        let rest = &self.in_export[self.in_export.partition_point(|at| id_at(at) < Some(id))..];
        let copies = rest[..rest.partition_point(|at| id_at(at) == Some(id))].iter().map(|at| &entries[*at]);
        // A tool may also save a thumbnail under the id.
        let Some(entry) = copies.min_by_key(|entry| Some(entry.bytes) != stated) else { return Ok(None) };
        if Some(entry.bytes) == stated || entry.bytes > MAX_PAGE_BYTES {
            return Ok(Some(entry));
        }
        let mut head = Vec::new();
        self.container.read(entry, &mut |reader| match reader.take(SAMPLE_BYTES as u64).read_to_end(&mut head) {
            Ok(_) => Ok(()),
            Err(cause) => Err(self.container.error_in(entry, self.container.read_problem(cause))),
        })?;
        let checked = kind.check(stated, &Sample { bytes: entry.bytes, head: &head, tail: &[] });
        Ok((checked != Err(Mismatch::WebPage)).then_some(entry))
    }

    /// Returns a Slack file in the directory, if it has the stated size and type.
    fn downloaded(
        &self,
        id: &str,
        name: &str,
        stated: Option<u64>,
        kind: FileKind,
    ) -> Result<Option<(String, u64)>, Error> {
        let checked = |relative: Option<&String>| -> Result<Option<(String, u64)>, Error> {
            let Some(relative) = relative else { return Ok(None) };
            let Some((path, metadata)) = self.on_disk(relative)?.filter(|(_, it)| it.is_file()) else {
                return Ok(None);
            };
            let bytes = metadata.len();
            let length = bytes.min(SAMPLE_BYTES as u64);
            let (mut head, mut tail) = (vec![0; length as usize], vec![0; length as usize]);
            fs::File::open(&path)
                .and_then(|file| file.read_exact_at(&mut head, 0).and(file.read_exact_at(&mut tail, bytes - length)))
                .map_err(|cause| Error::at_path(&path, Problem::Unreadable(cause)))?;
            let is_correct = kind.check(stated, &Sample { bytes, head: &head, tail: &tail }).is_ok();
            Ok(is_correct.then(|| (format!("{IN_DIRECTORY}{relative}"), bytes)))
        };
        if let Some(location) = checked(Some(&format!("{id}/{name}")))? {
            return Ok(Some(location));
        }
        match checked(self.only_file_in(id)?.as_ref())? {
            None => checked(self.prefixed_names().get(id)),
            location => Ok(location),
        }
    }

    fn in_directory(&self, relative: &str) -> Result<Option<(String, u64)>, Error> {
        let file = self.on_disk(relative)?.filter(|(_, metadata)| metadata.is_file());
        Ok(file.map(|(_, metadata)| (format!("{IN_DIRECTORY}{relative}"), metadata.len())))
    }

    fn only_file_in(&self, id: &str) -> Result<Option<String>, Error> {
        let Some((path, _)) = self.on_disk(id)?.filter(|(_, metadata)| metadata.is_dir()) else { return Ok(None) };
        let children = fs::read_dir(&path).map_err(|error| Error::at_path(&path, Problem::Unreadable(error)))?;
        let mut names = complete_names(children);
        Ok(names.next().filter(|_| names.next().is_none()).map(|name| format!("{id}/{name}")))
    }

    fn prefixed_names(&self) -> &HashMap<String, String> {
        self.in_directory.get_or_init(|| {
            // The directory need not exist.
            let names = self.directory.iter().flat_map(fs::read_dir).flat_map(complete_names).take(MAX_ENTRIES);
            let with_id = |name: String| {
                let id = slack_file_id(&name).filter(|id| *id != name && normalise(&name).is_ok())?.to_owned();
                Some((id, name))
            };
            names.filter_map(with_id).collect()
        })
    }

    /// Looks up a path in the directory of files, without following links.
    fn on_disk(&self, relative: &str) -> Result<Option<(PathBuf, fs::Metadata)>, Error> {
        let Some(mut path) = self.directory.clone() else { return Ok(None) };
        normalise(relative).map_err(|problem| Error::at_path(&path, problem))?;
        let mut last = None;
        for part in relative.split('/') {
            path.push(part);
            last = match fs::symlink_metadata(&path) {
                Ok(metadata) if metadata.is_file() || metadata.is_dir() => Some(metadata),
                Ok(_) => return Err(Error::at_path(&path, Problem::SpecialFile)),
                Err(error) => {
                    use io::ErrorKind::{InvalidFilename, NotADirectory, NotFound};
                    let is_absent = matches!(error.kind(), NotFound | NotADirectory | InvalidFilename);
                    return if is_absent { Ok(None) } else { Err(Error::at_path(&path, Problem::Unreadable(error))) };
                }
            };
        }
        Ok(last.map(|metadata| (path, metadata)))
    }
}

fn complete_names(children: fs::ReadDir) -> impl Iterator<Item = String> {
    let names = children.filter_map(|child| child.ok()?.file_name().into_string().ok());
    names.filter(|name| !is_desktop_metadata(name) && !name.ends_with(PARTIAL))
}
