//! Reads the lists of conversations, and finds their directories.

use std::collections::{BTreeSet, HashMap, HashSet};

use hansard_slack::history;
use serde::Deserialize;

use super::grid::Grid;
use super::records::{ConversationRecord, Label, seconds_to_us, time_us};
use super::user_lists::{self, Organisation, USER_LISTS};
use super::{Channel, Reader, References, is_day};
use crate::container::{Container, normalise};
use crate::error::{Error, Problem};
use crate::export::Catalogue;
use crate::files::slack_file_id;
use crate::json::{self, Layout, Record};
use crate::limits::{MAX_CONVERSATIONS, MAX_MEMBERSHIPS, MAX_NAME_BYTES, MAX_TOPIC_BYTES};
use crate::model::{Conversation, ConversationKind, Restriction, Topic};
use crate::{omission, text};

const CONVERSATION_LISTS: [(&str, ConversationKind); 4] = [
    ("channels.json", ConversationKind::Public),
    ("groups.json", ConversationKind::Private),
    ("mpims.json", ConversationKind::Direct),
    ("dms.json", ConversationKind::Direct),
];
const TEAMS: &str = "teams/";

fn is_list(name: &str) -> bool {
    USER_LISTS.contains(&name) || CONVERSATION_LISTS.iter().any(|(list, _)| *list == name)
}

pub(crate) fn is_export(container: &Container) -> bool {
    CONVERSATION_LISTS.iter().any(|(list, _)| container.find(list).is_some()) || !teams(container).is_empty()
}

/// Returns the directories of an Enterprise Grid's workspaces.
fn teams(container: &Container) -> BTreeSet<&str> {
    let names = container.under(TEAMS).iter().map(|entry| split_path(container.name(entry)));
    names.filter(|(team, name)| team.matches('/').count() == 2 && is_list(name)).map(|(team, _)| team).collect()
}

/// Splits a path after its last slash.
fn split_path(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |at| at + 1))
}

/// Whether a path is that of a list or of a day's messages, as opposed to an attachment.
pub(crate) fn is_history(path: &str) -> bool {
    let (directory, name) = split_path(path);
    let is_root = directory.is_empty() || (directory.starts_with(TEAMS) && directory.matches('/').count() == 2);
    (is_root && is_list(name)) || (is_day(name) && !path.starts_with("__uploads/"))
}

/// What identifies a conversation, even if the rest of its record is unusable.
#[derive(Default, Deserialize)]
struct Identity {
    id: Option<String>,
    name: Option<String>,
}

/// Returns the names of the conversations that are not ASCII, if any path may need them to be decoded.
pub(crate) fn expected_names(container: &Container) -> Result<HashSet<String>, Error> {
    let mut names = HashSet::new();
    if container.raw_paths().next().is_none() {
        return Ok(names);
    }
    for entry in container.under("") {
        let path = container.name(entry);
        if is_history(path) && CONVERSATION_LISTS.iter().any(|(list, _)| *list == split_path(path).1) {
            json::split(container, entry, Layout::Array, &mut |record| {
                let name = record.parse::<Identity>().unwrap_or_default().name.filter(|name| !name.is_ascii());
                names.extend(name.and_then(|name| normalise(&name).ok()));
                Problem::check_limit(names.len(), MAX_CONVERSATIONS, "conversations")
            })?;
        }
    }
    Ok(names)
}

pub(super) fn read(container: &Container, catalogue: &mut Catalogue) -> Result<Reader, Error> {
    let teams = teams(container);
    let Organisation { bot_users, grid } = user_lists::read(container, &teams, catalogue)?;
    let has_users = catalogue.users.all_listed().next().is_some();
    let mut lists = Lists {
        has_users,
        catalogue,
        reader: Reader { channels: Vec::new(), channel_names: HashMap::new(), bot_users },
        positions: HashMap::new(),
        roots: Vec::new(),
        directories: HashMap::new(),
        disputed: HashSet::new(),
        private_ids: HashSet::new(),
        memberships: 0,
    };
    for root in std::iter::once("").chain(teams.iter().copied()) {
        for (list, kind) in CONVERSATION_LISTS {
            let Some(entry) = container.find(&format!("{root}{list}")) else { continue };
            json::split(container, entry, Layout::Array, &mut |record| {
                let Err(problem) = lists.add_conversation(record, root, kind) else { return Ok(()) };
                lists.catalogue.unusable.add(record, problem)?;
                lists.dispute(record.parse().unwrap_or_default(), root, kind)
            })?;
        }
    }
    lists.finish_conversations(grid.as_ref());
    lists.report_unused_files(container);
    Ok(lists.reader)
}

struct Lists<'a> {
    catalogue: &'a mut Catalogue,
    reader: Reader,
    /// Whether the export lists any users.
    has_users: bool,
    /// The position of each conversation, by id.
    positions: HashMap<String, usize>,
    /// The directories whose lists have each conversation.
    roots: Vec<Vec<&'a str>>,
    /// The position of the conversation that owns each directory.
    directories: HashMap<String, usize>,
    /// The directories that no conversation gets, because they may hold the messages of another.
    disputed: HashSet<String>,
    /// The ids that an unusable record lists as private.
    private_ids: HashSet<String>,
    memberships: usize,
}

impl<'a> Lists<'a> {
    /// Keeps the messages of an unusable conversation away from the members of one with the same name or id.
    fn dispute(&mut self, Identity { id, name }: Identity, root: &str, kind: ConversationKind) -> Result<(), Problem> {
        self.disputed.extend(name.and_then(|name| directory(root, &name).ok()));
        self.private_ids.extend(text::id(id, "id").ok().filter(|_| kind != ConversationKind::Public));
        Problem::check_limit(self.disputed.len().max(self.private_ids.len()), MAX_CONVERSATIONS, "conversations")
    }

    fn add_conversation(&mut self, source: &Record<'_>, root: &'a str, kind: ConversationKind) -> Result<(), Problem> {
        let record: ConversationRecord = source.parse()?;
        let id = text::id(record.id, "id")?;
        let members = record.members.into_iter().flatten().map(|member| text::id(Some(member), "members"));
        let members: Vec<String> = members.collect::<Result<_, _>>()?;
        let names = record.name.iter().filter(|name| !name.is_empty()).chain([&id]);
        let directories: Vec<String> = names.map(|name| directory(root, name)).collect::<Result<_, _>>()?;
        let kind = match kind {
            _ if record.is_mpim == Some(true) => ConversationKind::Direct,
            ConversationKind::Public if record.is_private == Some(true) => ConversationKind::Private,
            kind => kind,
        };
        let conversations = &mut self.catalogue.conversations;
        let position = *self.positions.entry(id.clone()).or_insert(conversations.len());
        if position == conversations.len() {
            Problem::check_limit(position + 1, MAX_CONVERSATIONS, "conversations")?;
            let is_channel = kind != ConversationKind::Direct;
            let topics = if is_channel { topics(record.topic, record.purpose) } else { Vec::new() };
            let creator = text::id(record.creator, "creator").ok().filter(|_| is_channel);
            for author in topics.iter().filter_map(|topic| topic.author.as_ref()).chain(&creator) {
                self.catalogue.users.refer(author, None)?;
            }
            conversations.push(Conversation {
                id: id.clone(),
                kind,
                name: text::first_line([record.name.as_deref()], MAX_NAME_BYTES).unwrap_or_else(|| id.clone()),
                topic: String::new(),
                topics,
                members: Vec::new(),
                owners: creator.iter().cloned().collect(),
                creator,
                created_us: record.created.and_then(seconds_to_us),
                is_archived: record.is_archived == Some(true),
            });
            self.reader.channels.push(Channel { id, ..Channel::default() });
            self.roots.push(Vec::new());
        }
        if self.roots[position].last() != Some(&root) {
            self.roots[position].push(root);
        }
        let (conversation, channel) = (&mut conversations[position], &mut self.reader.channels[position]);
        if conversation.kind == ConversationKind::Public {
            conversation.kind = kind;
        }
        let pins = record.pins.unwrap_or_default();
        self.memberships += conversation.members.len() + members.len() + pins.len();
        Problem::check_limit(self.memberships, MAX_MEMBERSHIPS, "members and pins")?;
        for member in members {
            // The lists lack the members who come from other organisations.
            let is_partner = self.has_users && self.catalogue.users.listed(&member).is_none();
            self.catalogue.users.refer(&member, None)?.is_guest |= is_partner;
            conversation.members.push(member);
        }
        for pin in pins {
            if let Some(message_us) = pin.id.as_deref().and_then(time_us) {
                channel.pins.insert(message_us, pin.resolve(&mut self.catalogue.users)?);
            }
        }
        conversation.members.sort_unstable();
        conversation.members.dedup();
        for directory in directories {
            if let Err(problem) = self.claim_directory(directory, position) {
                self.catalogue.unusable.add(source, problem)?;
            }
        }
        Ok(())
    }

    fn claim_directory(&mut self, directory: String, position: usize) -> Result<(), Problem> {
        let Some(&owner) = self.directories.get(&directory) else {
            self.directories.insert(directory.clone(), position);
            self.reader.channels[position].directories.push(directory);
            return Ok(());
        };
        let [one, other] = [owner, position].map(|at| &self.catalogue.conversations[at]);
        // Group DMs are named after their members, so two with the same members may share a directory.
        let are_twins = [one.kind, other.kind] == [ConversationKind::Direct; 2] && one.members == other.members;
        if owner == position || are_twins {
            return Ok(());
        }
        // Either choice could show a private channel's messages to the members of the other.
        let name = text::printable(&directory);
        self.disputed.insert(directory);
        Err(Problem::Record(format!("two conversations have the directory {name}, so its messages are left out")))
    }

    fn finish_conversations(&mut self, grid: Option<&Grid>) {
        self.directories.retain(|directory, _| !self.disputed.contains(directory));
        for channel in &mut self.reader.channels {
            channel.directories.retain(|directory| !self.disputed.contains(directory));
        }
        let Catalogue { conversations, users, .. } = &mut *self.catalogue;
        let mut restrictions = Vec::new();
        let mut uses: HashMap<String, usize> = HashMap::new();
        for channel in conversations.iter().filter(|conversation| conversation.kind != ConversationKind::Direct) {
            self.reader.channel_names.insert(channel.id.clone(), channel.name.clone());
            *uses.entry(channel.name.clone()).or_default() += 1;
        }
        for (conversation, roots) in conversations.iter_mut().zip(&self.roots) {
            conversation.owners.retain(|owner| conversation.members.binary_search(owner).is_ok());
            if conversation.kind == ConversationKind::Direct {
                conversation.name = users.title(&conversation.members);
                (conversation.topics, conversation.creator) = (Vec::new(), None);
                conversation.owners.clear();
                continue;
            }
            if let Some(team) = roots[0].strip_prefix(TEAMS)
                && uses[&conversation.name] > 1
            {
                let name = format!("{} ({})", conversation.name, team.trim_end_matches('/'));
                conversation.name = text::line(&name, MAX_NAME_BYTES);
            }
            if conversation.kind != ConversationKind::Public {
                continue;
            }
            if self.private_ids.contains(&conversation.id) {
                conversation.kind = ConversationKind::Private;
            } else if let Some(Err(outsider)) = grid.map(|grid| grid.check_open(roots, &conversation.members)) {
                conversation.kind = ConversationKind::Private;
                restrictions.push(Restriction { name: conversation.name.clone(), outsider });
            }
        }
        // Slack hides the name of a private channel from those who are not in it.
        for private in conversations.iter().filter(|conversation| conversation.kind == ConversationKind::Private) {
            self.reader.channel_names.remove(&private.id);
        }
        let names = References { users, channels: &self.reader.channel_names, profiles: &HashMap::new() };
        for conversation in conversations {
            for topic in &mut conversation.topics {
                topic.text = text::line(&history::plain(&topic.text, &names), MAX_TOPIC_BYTES);
            }
            let mut texts: Vec<&str> = conversation.topics.iter().rev().map(|topic| topic.text.as_str()).collect();
            texts.dedup();
            conversation.topic = text::line(&texts.join(" · "), MAX_TOPIC_BYTES);
        }
        restrictions.into_iter().for_each(|restriction| self.catalogue.note_restriction(restriction));
    }

    fn report_unused_files(&mut self, container: &Container) {
        let (omitted, mut unlisted) = (&mut self.catalogue.omitted, BTreeSet::new());
        for entry in container.under("") {
            let path = container.name(entry);
            let (directory, name) = split_path(path);
            if !is_history(path) {
                if slack_file_id(path).is_none() {
                    omitted.record(omission::OTHER_FILES, 1, Some(path));
                }
            } else if is_day(name) && !self.directories.contains_key(directory) {
                if unlisted.insert(directory) {
                    omitted.record(omission::UNLISTED_CONVERSATIONS, 1, Some(directory));
                }
                // Damage to a file that is not imported does not stop the import.
                let _ = json::split(container, entry, Layout::Array, &mut |_| {
                    omitted.record(omission::UNLISTED_MESSAGES, 1, Some(directory));
                    Ok(())
                });
            }
        }
    }
}

/// Returns a channel's purpose and then its topic. They are joined only if they have the same author.
fn topics(topic: Option<Label>, purpose: Option<Label>) -> Vec<Topic> {
    let read = |label: Label| {
        // It is converted once all channels are known. Markup takes more space than its result.
        let text = text::line(&label.value?, 2 * MAX_TOPIC_BYTES);
        let (author, time_us) = (text::id(label.creator, "creator").ok(), label.last_set.and_then(seconds_to_us));
        (!text.is_empty()).then_some(Topic { text, author, time_us })
    };
    match (topic.and_then(read), purpose.and_then(read)) {
        (Some(topic), Some(purpose)) if topic.author == purpose.author => {
            let text = if topic.text == purpose.text { topic.text } else { [topic.text, purpose.text].join(" · ") };
            vec![Topic { text, author: topic.author, time_us: topic.time_us.max(purpose.time_us) }]
        }
        (topic, purpose) => purpose.into_iter().chain(topic).collect(),
    }
}

/// Returns the directory for a conversation's name or id, which must be a single component of a path.
fn directory(root: &str, name: &str) -> Result<String, Problem> {
    match normalise(name)? {
        normal if normal.is_empty() || name.contains(['/', '\\']) => Err(Problem::UnsafePath(text::printable(name))),
        normal => Ok(format!("{root}{normal}/")),
    }
}
