//! Reads a Mattermost bulk export: one file of JSON lines, and attachments under `data/`.
//!
//! Posts come in any order, so all are spooled when the export is opened. They have no ids. A post is identified by its
//! time, and by its position among the posts of the same millisecond. Neither an edit nor a renamed author changes
//! that.

mod lines;
mod posts;
mod records;

use std::ops::ControlFlow;

use hansard_slack::Names;

use self::lines::Loader;
use crate::compose::{Composer, PostId};
use crate::container::{Container, Entry};
use crate::error::Error;
use crate::export::Catalogue;
use crate::json::{self, Layout};
use crate::spool::{Key, Spool};

#[derive(Default)]
pub(crate) struct Reader {
    spool: Spool,
    /// The sorted posts of each conversation, in the order of the catalogue.
    posts: Vec<Vec<Key>>,
}

/// Returns `import.jsonl`, or else the only file of JSON lines at the top of the export.
pub(crate) fn main_file(container: &Container) -> Option<&Entry> {
    container.find("import.jsonl").or_else(|| {
        let is_candidate = |name: &str| name.ends_with(".jsonl") && !name.contains('/');
        let mut candidates = container.under("").iter().filter(|entry| is_candidate(container.name(entry)));
        candidates.next().filter(|_| candidates.next().is_none())
    })
}

impl Reader {
    pub(crate) fn open(container: &Container, entry: &Entry, catalogue: &mut Catalogue) -> Result<Self, Error> {
        let mut loader = Loader::new(catalogue);
        json::read(container, entry, Layout::Lines, &mut |line| loader.add(line))?;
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
