//! Reads a Mattermost bulk export: one file of JSON lines, and attachments under `data/`.
//!
//! Posts come in any order, so all are spooled when the export is opened. They have no ids. A post is identified by its
//! time, and by its position among the posts of the same millisecond. Neither an edit nor a renamed author changes
//! that.

mod lines;
mod posts;
mod records;
mod teams;

use std::collections::HashSet;
use std::ops::ControlFlow;

use hansard_slack::Names;

use self::lines::Loader;
use self::records::Line;
use crate::compose::{Composer, PostId};
use crate::container::{Container, Entry, normalise};
use crate::error::{Error, Problem};
use crate::export::Catalogue;
use crate::json::{self, Layout};
use crate::limits::MAX_ENTRIES;
use crate::spool::{Key, Spool};

#[derive(Default)]
pub(crate) struct Reader {
    spool: Spool,
    /// The sorted posts of each conversation, in the order of the catalogue.
    posts: Vec<Vec<Key>>,
}

/// Returns `import.jsonl`, or else the only `.jsonl` file or the only `.json` file at the top of the export.
pub(crate) fn main_file(container: &Container) -> Option<&Entry> {
    let only = |extension: &str| {
        let is_candidate = |name: &str| name.ends_with(extension) && !name.contains('/');
        let mut candidates = container.under("").iter().filter(|entry| is_candidate(container.name(entry)));
        candidates.next().filter(|_| candidates.next().is_none())
    };
    container.find("import.jsonl").or_else(|| only(".jsonl")).or_else(|| only(".json"))
}

/// Returns the parts of attachments' paths that are not ASCII, if any path needs them to be decoded.
pub(crate) fn expected_names(container: &Container) -> Result<HashSet<String>, Error> {
    let mut names = HashSet::new();
    let needs_decoding = container.raw_paths().any(|path| str::from_utf8(path).is_err());
    let Some(entry) = main_file(container).filter(|_| needs_decoding) else { return Ok(names) };
    json::split(container, entry, Layout::Lines, &mut |record| {
        let Some(mut root) = record.parse::<Line>().ok().and_then(|line| line.post.or(line.direct_post)) else {
            return Ok(());
        };
        let posts = root.replies.take().into_iter().flatten().chain([*root]);
        let paths = posts.filter_map(|post| post.attachments).flatten().filter_map(|file| normalise(&file.path?).ok());
        for path in paths {
            if names.len() < MAX_ENTRIES {
                names.extend(path.split('/').filter(|part| !part.is_ascii()).map(str::to_owned));
            }
        }
        Ok(())
    })?;
    Ok(names)
}

impl Reader {
    pub(crate) fn open(container: &Container, catalogue: &mut Catalogue) -> Result<Self, Error> {
        let entry = main_file(container).ok_or_else(|| container.error(Problem::UnknownFormat))?;
        let mut loader = Loader::new(catalogue);
        json::split(container, entry, Layout::Lines, &mut |record| loader.add(record))?;
        loader.finish().map_err(|problem| container.error_in(entry, problem))
    }

    pub(crate) fn read(&self, container: &Container, index: usize, composer: &mut Composer<'_>) -> Result<(), Error> {
        let keys = &self.posts[index];
        let id = |position: usize| {
            let time_us = keys[position].time_us;
            let is_first = position == 0 || keys[position - 1].time_us < time_us;
            let first = if is_first { position } else { keys.partition_point(|key| key.time_us < time_us) };
            PostId { time_us, ordinal: (position - first) as u32 }
        };
        for (position, key) in keys.iter().enumerate() {
            let post = self.spool.get(key).map_err(|problem| container.error(problem))?;
            let root = post.root.and_then(|root| keys.binary_search(&root).ok()).map(id);
            if composer.emit(&post, id(position), root, &NoReferences)? == ControlFlow::Break(()) {
                break;
            }
        }
        Ok(())
    }
}

/// Mattermost's texts refer to users and channels by name.
struct NoReferences;

impl Names for NoReferences {
    fn user(&self, _id: &str) -> Option<String> {
        None
    }

    fn channel(&self, _id: &str) -> Option<String> {
        None
    }
}
