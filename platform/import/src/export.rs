//! Opens an export, and recognises its format.

use std::collections::HashSet;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::compose::Composer;
use crate::container::Container;
use crate::error::{Error, Problem};
use crate::files::{Download, Files};
use crate::model::{Conversation, Message, Omitted, Restriction, Source, User};
use crate::unusable::Unusable;
use crate::users::Users;
use crate::{mattermost, omission, slack, text};

/// How to read an export.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Where to look for attachments that the export lacks: downloaded files of Slack as `ID/name`, or the data
    /// directory of Mattermost. It need not exist.
    pub files_dir: Option<PathBuf>,
    /// Replaces the name that identifies the installation.
    pub workspace: Option<String>,
}

/// What an export says apart from its messages.
#[derive(Default)]
pub(crate) struct Catalogue {
    pub(crate) workspace: String,
    pub(crate) conversations: Vec<Conversation>,
    pub(crate) users: Users,
    pub(crate) omitted: Omitted,
    pub(crate) unusable: Unusable,
    /// The conversations whose unusable records are listed. Slack's are found only when a conversation is read.
    pub(crate) inspected: HashSet<usize>,
    restrictions: Vec<Restriction>,
}

impl Catalogue {
    /// Reports that a public channel has been made private.
    pub(crate) fn note_restriction(&mut self, restriction: Restriction) {
        self.omitted.record(omission::PUBLIC_ACCESS, 1, Some(&restriction.name));
        self.restrictions.push(restriction);
    }
}

enum Reader {
    Slack(slack::Reader),
    Mattermost(mattermost::Reader),
}

/// An open export.
pub struct Export {
    container: Arc<Container>,
    files: Files,
    sha256: [u8; 32],
    catalogue: Catalogue,
    reader: Reader,
}

impl Export {
    /// Opens a ZIP archive, a directory, or Mattermost's JSON lines. It reads all of it once, for its SHA-256.
    pub fn open(path: &Path, options: &Options) -> Result<Self, Error> {
        let workspace = options.workspace.clone().map(|name| text::id(Some(name), "workspace")).transpose();
        let workspace = workspace.map_err(|_| Error::at_path(path, Problem::Workspace))?;
        let mut container = Container::open(path)?;
        let is_slack = slack::is_export(&container);
        if !is_slack && mattermost::main_file(&container).is_none() {
            return Err(container.error(Problem::UnknownFormat));
        }
        // A directory's hash covers its paths as they are stored, so it precedes their decoding.
        let sha256 = container.sha256()?;
        let expected =
            if is_slack { slack::expected_names(&container)? } else { mattermost::expected_names(&container)? };
        if !expected.is_empty() {
            container.decode_paths(&expected)?;
        }
        let mut catalogue = Catalogue::default();
        let reader = if is_slack {
            Reader::Slack(slack::Reader::open(&container, &mut catalogue)?)
        } else {
            Reader::Mattermost(mattermost::Reader::open(&container, &mut catalogue)?)
        };
        if let Some(workspace) = workspace {
            catalogue.workspace = workspace;
        }
        let container = Arc::new(container);
        let files = Files::new(Arc::clone(&container), options.files_dir.clone(), slack::is_history);
        Ok(Self { container, files, sha256, catalogue, reader })
    }

    pub fn source(&self) -> Source {
        match self.reader {
            Reader::Slack(_) => Source::Slack,
            Reader::Mattermost(_) => Source::Mattermost,
        }
    }

    /// Identifies the installation, in 1 to 128 bytes. If the export does not, it is the name of the source.
    pub fn workspace(&self) -> &str {
        &self.catalogue.workspace
    }

    /// Returns the SHA-256 of the file, or of the names and contents of a directory's files.
    pub fn sha256(&self) -> [u8; 32] {
        self.sha256
    }

    pub fn conversations(&self) -> &[Conversation] {
        &self.catalogue.conversations
    }

    /// Returns the users, sorted by id. Authors that the export does not list are included once their messages are
    /// read.
    pub fn users(&self) -> Vec<User> {
        self.catalogue.users.sorted()
    }

    /// Returns what [`Self::open`] left out. [`Self::read`] reports the rest.
    pub fn omitted(&self) -> &Omitted {
        &self.catalogue.omitted
    }

    /// Returns the records that are left out. Those among a conversation's messages are included once it is read.
    pub fn unusable(&self) -> &Unusable {
        &self.catalogue.unusable
    }

    /// Returns the public channels that [`Self::conversations`] has as private ones.
    pub fn restrictions(&self) -> &[Restriction] {
        &self.catalogue.restrictions
    }

    /// Calls `each` with the messages of a conversation, oldest first, until it breaks. A thread's first message comes
    /// before its replies. Repeating the call returns the same messages.
    ///
    /// # Panics
    ///
    /// If `index` is not a position in [`Self::conversations`].
    pub fn read(
        &mut self,
        index: usize,
        omitted: &mut Omitted,
        each: &mut dyn FnMut(Message) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut composer = Composer { source: self.source(), files: &self.files, omitted, each };
        match &self.reader {
            Reader::Slack(reader) => reader.read(&self.container, &mut self.catalogue, index, &mut composer),
            Reader::Mattermost(reader) => reader.read(&self.container, index, &mut composer),
        }
    }

    /// Returns a reader for the content of attachments.
    pub fn files(&self) -> Result<Files, Error> {
        Ok(self.files.clone())
    }

    /// Calls `each` once for every file that Slack links to, unless the export or the files directory has a
    /// correct copy.
    pub fn downloads(&mut self, each: &mut dyn FnMut(Download)) -> Result<(), Error> {
        match &self.reader {
            Reader::Slack(reader) => reader.downloads(&self.container, &mut self.catalogue.users, &self.files, each),
            Reader::Mattermost(_) => Ok(()),
        }
    }
}
