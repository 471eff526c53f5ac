//! Reads the lists of users and conversations.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use hansard_slack::history;

use super::records::{ConversationRecord, Label, UserRecord, seconds_to_us, time_us};
use super::{Channel, Reader, References, is_day};
use crate::container::{Container, normalise};
use crate::error::{Error, Problem};
use crate::export::Catalogue;
use crate::files::UPLOADS;
use crate::json::{self, Layout};
use crate::limits::{MAX_CONVERSATIONS, MAX_MEMBERSHIPS, MAX_NAME_BYTES, MAX_TOPIC_BYTES};
use crate::model::{Conversation, ConversationKind, Source, Topic, User};
use crate::{omission, text, users};

const USER_LISTS: [&str; 2] = ["org_users.json", "users.json"];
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

pub(super) fn read(container: &Container, catalogue: &mut Catalogue) -> Result<Reader, Error> {
    let reader = Reader { channels: Vec::new(), channel_names: HashMap::new(), bot_users: HashMap::new() };
    let mut lists = Lists {
        catalogue,
        reader,
        positions: HashMap::new(),
        directories: HashMap::new(),
        workspaces: BTreeMap::new(),
        memberships: 0,
    };
    let teams = teams(container);
    let roots = || std::iter::once("").chain(teams.iter().copied());
    let mut team_sizes = Vec::new();
    for root in roots() {
        team_sizes.push(lists.read_users(container, root)?);
    }
    let everyone = lists.catalogue.users.count(users::is_full_member);
    let mut homes = Vec::new();
    for (root, size) in roots().zip(team_sizes) {
        let is_restricted = !root.is_empty() && size < everyone;
        for (list, kind) in CONVERSATION_LISTS {
            let Some(entry) = container.find(&format!("{root}{list}")) else { continue };
            json::read(container, entry, Layout::Array, &mut |record| lists.add_conversation(record, root, kind))?;
        }
        homes.resize(lists.catalogue.conversations.len(), (root, is_restricted));
    }
    lists.finish_conversations(&homes);
    lists.report_unused_files(container, &teams);
    let workspace = lists.workspaces.into_iter().max_by_key(|(_, weight)| *weight).map(|(id, _)| id);
    lists.catalogue.workspace = workspace.unwrap_or_else(|| Source::Slack.name().to_owned());
    Ok(lists.reader)
}

struct Lists<'a> {
    catalogue: &'a mut Catalogue,
    reader: Reader,
    /// The position of each conversation, by id.
    positions: HashMap<String, usize>,
    /// The position of the conversation that owns each directory.
    directories: HashMap<String, usize>,
    /// For each workspace id, whether the primary owner has it, and how many users do. Others are partners' ids.
    workspaces: BTreeMap<String, (bool, usize)>,
    memberships: usize,
}

impl Lists<'_> {
    /// Returns the number of full members that a workspace lists.
    fn read_users(&mut self, container: &Container, root: &str) -> Result<usize, Error> {
        let mut full_members = HashSet::new();
        for entry in USER_LISTS.iter().filter_map(|list| container.find(&format!("{root}{list}"))) {
            json::read(container, entry, Layout::Array, &mut |record| {
                let user = self.user(record)?;
                // The organisation's list comes first, and decides.
                let known = self.catalogue.users.listed(&user.id);
                if users::is_full_member(&user) && known.is_none_or(users::is_full_member) {
                    full_members.insert(user.id.clone());
                }
                if known.is_none() { self.catalogue.users.list(user) } else { Ok(()) }
            })?;
        }
        Ok(full_members.len())
    }

    fn user(&mut self, record: UserRecord) -> Result<User, Problem> {
        let id = text::id(record.id, "id")?;
        let profile = record.profile.unwrap_or_default();
        if self.catalogue.users.listed(&id).is_none() {
            let organisation = record.enterprise_user.and_then(|user| user.enterprise_id);
            if record.is_stranger != Some(true)
                && let Ok(workspace) = text::id(organisation.or(record.team_id), "team_id")
            {
                let (has_owner, count) = self.workspaces.entry(workspace).or_default();
                *has_owner |= record.is_primary_owner == Some(true);
                *count += 1;
            }
            if let Ok(bot) = text::id(profile.bot_id.clone(), "bot_id") {
                self.reader.bot_users.insert(bot, id.clone());
            }
        }
        let name = profile.best_name();
        let names = [record.real_name.as_deref(), name.as_deref(), record.name.as_deref()];
        Ok(User {
            name: text::first_line(names, MAX_NAME_BYTES).unwrap_or_else(|| id.clone()),
            email: users::email(profile.email.as_deref()),
            is_bot: record.is_bot == Some(true) || id == "USLACKBOT",
            is_guest: [record.is_restricted, record.is_ultra_restricted, record.is_stranger].contains(&Some(true)),
            is_deactivated: record.deleted == Some(true),
            id,
        })
    }

    fn add_conversation(
        &mut self,
        record: ConversationRecord,
        root: &str,
        kind: ConversationKind,
    ) -> Result<(), Problem> {
        let id = text::id(record.id, "id")?;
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
            self.reader.channels.push(Channel { id: id.clone(), ..Channel::default() });
        }
        let (conversation, channel) = (&mut conversations[position], &mut self.reader.channels[position]);
        if conversation.kind == ConversationKind::Public {
            conversation.kind = kind;
        }
        let (members, pins) = (record.members.unwrap_or_default(), record.pins.unwrap_or_default());
        self.memberships += conversation.members.len() + members.len() + pins.len();
        Problem::check_limit(self.memberships, MAX_MEMBERSHIPS, "members and pins")?;
        for member in members {
            let member = text::id(Some(member), "members")?;
            self.catalogue.users.refer(&member, None)?;
            conversation.members.push(member);
        }
        for pin in pins {
            if let Some(message_us) = pin.id.as_deref().and_then(time_us) {
                channel.pins.insert(message_us, pin.resolve(&mut self.catalogue.users)?);
            }
        }
        conversation.members.sort_unstable();
        conversation.members.dedup();
        let mut names = record.name.into_iter().filter(|name| !name.is_empty()).chain([id]);
        names.try_for_each(|name| self.claim_directory(root, &name, position))
    }

    fn claim_directory(&mut self, root: &str, name: &str, position: usize) -> Result<(), Problem> {
        let directory = directory(root, name)?;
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
        Err(Problem::Record(format!("two conversations are named {}", text::printable(name))))
    }

    /// `homes` has each conversation's workspace, and whether some users are not in that workspace.
    fn finish_conversations(&mut self, homes: &[(&str, bool)]) {
        let Catalogue { conversations, users, omitted, .. } = &mut *self.catalogue;
        let mut uses: HashMap<String, usize> = HashMap::new();
        for channel in conversations.iter().filter(|conversation| conversation.kind != ConversationKind::Direct) {
            self.reader.channel_names.insert(channel.id.clone(), channel.name.clone());
            *uses.entry(channel.name.clone()).or_default() += 1;
        }
        for (conversation, (root, is_restricted)) in conversations.iter_mut().zip(homes) {
            conversation.owners.retain(|owner| conversation.members.binary_search(owner).is_ok());
            if conversation.kind == ConversationKind::Direct {
                conversation.name = users.title(&conversation.members);
                (conversation.topics, conversation.creator) = (Vec::new(), None);
                conversation.owners.clear();
                continue;
            }
            if let Some(team) = root.strip_prefix(TEAMS)
                && uses[&conversation.name] > 1
            {
                let name = format!("{} ({})", conversation.name, team.trim_end_matches('/'));
                conversation.name = text::line(&name, MAX_NAME_BYTES);
            }
            if *is_restricted && conversation.kind == ConversationKind::Public {
                conversation.kind = ConversationKind::Private;
                omitted.record(omission::PUBLIC_ACCESS, 1, Some(&conversation.name));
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
    }

    fn report_unused_files(&mut self, container: &Container, teams: &BTreeSet<&str>) {
        let mut unlisted = BTreeSet::new();
        for path in container.under("").iter().map(|entry| container.name(entry)) {
            let (directory, name) = split_path(path);
            let is_root = directory.is_empty() || teams.contains(directory);
            if path.starts_with(UPLOADS) || (is_root && is_list(name)) {
                continue;
            }
            if !is_day(name) {
                self.catalogue.omitted.record(omission::OTHER_FILES, 1, Some(path));
            } else if !self.directories.contains_key(directory) && unlisted.insert(directory) {
                self.catalogue.omitted.record(omission::UNLISTED_CONVERSATIONS, 1, Some(directory));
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
