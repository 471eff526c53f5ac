//! Finds and reads attachments, in the export or in a directory of downloaded files.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::container::{Container, Entry, is_desktop_metadata, normalise};
use crate::error::{Error, Problem};
use crate::model::File;
use crate::post::Origin;

/// The directory in which some tools add the files to a Slack export.
pub(crate) const UPLOADS: &str = "__uploads/";
/// The prefixes of [`File::location`].
const IN_EXPORT: &str = "export:";
const IN_DIRECTORY: &str = "files:";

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
}

/// Reads the content of attachments. It can be used while the export is being read, and on another thread.
#[derive(Clone)]
pub struct Files {
    container: Arc<Container>,
    directory: Option<PathBuf>,
}

impl Files {
    pub(crate) fn new(container: Arc<Container>, directory: Option<PathBuf>) -> Self {
        let directory = directory.or_else(|| container.parent_of_single_file().map(|parent| parent.join("data")));
        Self { container, directory }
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
            // Tools differ in how they change a file's name, so the id decides.
            Origin::Slack { id, .. } => match self.container.under(&format!("{UPLOADS}{id}/")).first() {
                Some(entry) => in_export(entry),
                None => match self.in_directory(&format!("{id}/{name}"))? {
                    None => self.only_file_in(id)?,
                    exact => exact,
                },
            },
            Origin::Mattermost(path) => match self.container.find(&format!("data/{path}")) {
                Some(entry) => in_export(entry),
                None => self.in_directory(path)?,
            },
            Origin::External(_) | Origin::Deleted => None,
        };
        Ok(location.map(|(location, bytes)| File { name: name.to_owned(), bytes, location }))
    }

    fn in_directory(&self, relative: &str) -> Result<Option<(String, u64)>, Error> {
        let file = self.on_disk(relative)?.filter(|(_, metadata)| metadata.is_file());
        Ok(file.map(|(_, metadata)| (format!("{IN_DIRECTORY}{relative}"), metadata.len())))
    }

    fn only_file_in(&self, id: &str) -> Result<Option<(String, u64)>, Error> {
        let Some((path, _)) = self.on_disk(id)?.filter(|(_, metadata)| metadata.is_dir()) else { return Ok(None) };
        let children = fs::read_dir(&path).map_err(|error| Error::at_path(&path, Problem::Unreadable(error)))?;
        let names = children.filter_map(|child| child.ok()?.file_name().into_string().ok());
        // An interrupted download must not pass for the file.
        let mut names = names.filter(|name| !is_desktop_metadata(name) && !name.ends_with(".part"));
        match (names.next(), names.next()) {
            (Some(name), None) => self.in_directory(&format!("{id}/{name}")),
            _ => Ok(None),
        }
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
