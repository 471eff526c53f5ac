//! Reads a Slack export: lists of users and conversations, and a directory per conversation with a file per day.
//!
//! An Enterprise Grid export repeats this layout under `teams/NAME/` for each workspace.

mod grid;
mod lists;
mod records;
mod timeline;
mod user_lists;

use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;
use std::path::Path;

use hansard_slack::Names;

use self::timeline::Timeline;
use crate::compose::{Composer, PostId};
use crate::container::{Container, Entry};
use crate::error::Error;
use crate::export::Catalogue;
use crate::files::{Download, Files};
use crate::model::Omitted;
use crate::post::{Origin, PostedFile, PostedPin};
use crate::unusable::Unusable;
use crate::users::Users;

pub(crate) use self::lists::{expected_names, is_export, is_history};

pub(crate) struct Reader {
    /// In the order of the catalogue's conversations.
    channels: Vec<Channel>,
    /// The names of channels, by id.
    channel_names: HashMap<String, String>,
    /// The ids of the users that bots post as, by the id of the bot.
    bot_users: HashMap<String, String>,
}

/// Where a conversation's messages are.
#[derive(Default)]
struct Channel {
    id: String,
    /// Each ends with a slash. A channel that workspaces share may have several.
    directories: Vec<String>,
    /// The pins, by the time of their message.
    pins: HashMap<i64, PostedPin>,
}

impl Reader {
    pub(crate) fn open(container: &Container, catalogue: &mut Catalogue) -> Result<Self, Error> {
        lists::read(container, catalogue)
    }

    pub(crate) fn read(
        &self,
        container: &Container,
        catalogue: &mut Catalogue,
        index: usize,
        composer: &mut Composer<'_>,
    ) -> Result<(), Error> {
        let channel = &self.channels[index];
        let mut repeated = Unusable::default();
        let unusable = if catalogue.inspected.insert(index) { &mut catalogue.unusable } else { &mut repeated };
        let users = &mut catalogue.users;
        let timeline = Timeline::load(container, channel, &self.bot_users, users, composer.omitted, unusable)?;
        let names = References { users: &catalogue.users, channels: &self.channel_names, profiles: &timeline.profiles };
        for versions in timeline.messages() {
            let post = timeline.latest(versions, composer.omitted).map_err(|problem| container.error(problem))?;
            let Some(mut post) = post else { continue };
            post.pin = channel.pins.get(&post.time_us).cloned().or(post.pin);
            let id = |time_us| PostId { time_us, ordinal: 0 };
            let root = post.root.map(|root| id(root.time_us));
            if composer.emit(&post, id(post.time_us), root, &names)? == ControlFlow::Break(()) {
                break;
            }
        }
        Ok(())
    }

    pub(crate) fn downloads(
        &self,
        container: &Container,
        users: &mut Users,
        files: &Files,
        each: &mut dyn FnMut(Download),
    ) -> Result<(), Error> {
        let (mut ids, mut omitted, mut unusable) = (HashSet::new(), Omitted::default(), Unusable::default());
        for channel in &self.channels {
            let timeline = Timeline::load(container, channel, &self.bot_users, users, &mut omitted, &mut unusable)?;
            for versions in timeline.messages() {
                let post = timeline.latest(versions, &mut omitted).map_err(|problem| container.error(problem))?;
                for PostedFile { name, origin } in post.into_iter().flat_map(|post| post.files) {
                    let name = name.unwrap_or_else(|| "file".to_owned());
                    if files.find(&name, &origin)?.is_none()
                        && let Origin::Slack { id, url: Some(url), bytes, kind } = origin
                        && ids.insert(id.clone())
                    {
                        each(Download { path: Path::new(&id).join(&name), id, name, url, bytes, kind });
                    }
                }
            }
        }
        Ok(())
    }
}

/// Resolves the references in a text.
struct References<'a> {
    users: &'a Users,
    channels: &'a HashMap<String, String>,
    /// The names of authors who are not listed. They are from one conversation only, so that a text does not depend on
    /// which other conversations have been read.
    profiles: &'a HashMap<String, String>,
}

impl Names for References<'_> {
    fn user(&self, id: &str) -> Option<String> {
        self.users.listed(id).map(|user| &user.name).or_else(|| self.profiles.get(id)).cloned()
    }

    fn channel(&self, id: &str) -> Option<String> {
        self.channels.get(id).cloned()
    }
}

/// Whether a file's name is a date, as in `2025-12-21.json`.
fn is_day(name: &str) -> bool {
    let matches = |(byte, pattern): (u8, u8)| byte == pattern || (pattern == b'0' && byte.is_ascii_digit());
    name.len() == "0000-00-00.json".len() && name.bytes().zip("0000-00-00.json".bytes()).all(matches)
}

/// Returns the files of messages in a directory, oldest first.
fn days<'c>(container: &'c Container, directory: &'c str) -> impl Iterator<Item = &'c Entry> {
    container.under(directory).iter().filter(move |entry| is_day(&container.name(entry)[directory.len()..]))
}
