//! Collects the teams, channels and users of an export. A line may refer to something that a later line defines.

use std::collections::{HashMap, HashSet};

use data_encoding::HEXLOWER;
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::records::{ChannelRecord, DirectChannelRecord, Line, PostRecord, TeamRecord, UserRecord};
use super::teams::{Employees, Team};
use super::{Reader, posts};
use crate::error::Problem;
use crate::export::Catalogue;
use crate::json::{self, Record};
use crate::limits::{MAX_CONVERSATION_ID_BYTES, MAX_CONVERSATIONS, MAX_MEMBERSHIPS, MAX_NAME_BYTES, MAX_TOPIC_BYTES};
use crate::model::{Conversation, ConversationKind, Restriction, Source, User};
use crate::{omission, text, users};

const NO_CONVERSATION: &str = "the thread names no valid channel or members";

/// What is known about a conversation in addition to the catalogue.
struct Channel {
    /// Absent for a direct message.
    team: Option<String>,
    /// Whether a line defines it, as opposed to referring to it.
    is_defined: bool,
}

pub(super) struct Loader<'a> {
    catalogue: &'a mut Catalogue,
    reader: Reader,
    has_version: bool,
    /// Whether all lines of users were usable.
    has_all_users: bool,
    teams: HashMap<String, Team>,
    /// In the order of the catalogue's conversations.
    channels: Vec<Channel>,
    /// The position of each conversation, by id.
    positions: HashMap<String, usize>,
    memberships: usize,
}

impl<'a> Loader<'a> {
    pub(super) fn new(catalogue: &'a mut Catalogue) -> Self {
        catalogue.workspace = Source::Mattermost.name().to_owned();
        Self {
            catalogue,
            reader: Reader::default(),
            has_version: false,
            has_all_users: true,
            teams: HashMap::new(),
            channels: Vec::new(),
            positions: HashMap::new(),
            memberships: 0,
        }
    }

    /// Adds a line, or lists it as unusable.
    pub(super) fn add(&mut self, record: &Record<'_>) -> Result<(), Problem> {
        let Err(problem) = record.parse().and_then(|line| self.add_line(line)) else { return Ok(()) };
        if matches!(problem, Problem::Record(_) | Problem::UnsafePath(_)) && self.salvage_thread(record)? {
            return Ok(());
        }
        let kind = record.parse::<Value>().map(|line| line["type"] == "user");
        self.has_all_users &= !kind.unwrap_or_else(|_| record.opens_with("\"user\""));
        self.catalogue.unusable.add(record, problem)
    }

    /// Adds the usable posts of a thread that has unusable ones. Returns false if the line is not a thread.
    fn salvage_thread(&mut self, record: &Record<'_>) -> Result<bool, Problem> {
        let Ok(mut line) = record.parse::<Value>() else { return Ok(false) };
        let is_direct = line["type"] == "direct_post";
        let root = line.get_mut(if is_direct { "direct_post" } else { "post" }).map(Value::take);
        let Some(mut root) = root.filter(|_| is_direct || line["type"] == "post") else { return Ok(false) };
        let Some(Value::Array(replies)) = root.get_mut("replies").map(Value::take) else { return Ok(false) };
        let name = |field: &str| root[field].as_str().map(str::to_owned);
        let position = match is_direct {
            true => self.direct_channel(serde_json::from_value(root["channel_members"].clone()).unwrap_or_default()),
            false => self.channel(name("team"), name("channel")),
        };
        let mut usable = |post: &Value| -> Result<Option<PostRecord>, Problem> {
            let checked =
                position.as_ref().map_err(|_| Problem::record(NO_CONVERSATION)).and_then(|_| usable_post(post));
            checked.map(Some).or_else(|problem| self.catalogue.unusable.add(record, problem).map(|()| None))
        };
        let root = usable(&root)?;
        let replies: Vec<_> = replies.iter().filter_map(|reply| usable(reply).transpose()).collect::<Result<_, _>>()?;
        match (position, root) {
            (Ok(at), Some(root)) => self.add_thread(PostRecord { replies: Some(replies), ..root }, at)?,
            (Ok(at), None) => replies.into_iter().try_for_each(|reply| self.add_thread(reply, at))?,
            (Err(Problem::Record(_)), _) => {}
            (Err(problem), _) => return Err(problem),
        }
        Ok(true)
    }

    /// Adds all posts of a thread, or none.
    fn add_thread(&mut self, root: PostRecord, position: usize) -> Result<(), Problem> {
        let (length, earlier) = (self.reader.posts[position].len(), std::mem::take(&mut self.catalogue.omitted));
        let outcome = posts::add_thread(root, position, &mut self.reader, self.catalogue);
        let of_thread = std::mem::replace(&mut self.catalogue.omitted, earlier);
        match outcome {
            Ok(()) => self.catalogue.omitted.merge(&of_thread),
            Err(_) => self.reader.posts[position].truncate(length),
        }
        outcome
    }

    fn add_line(&mut self, line: Line) -> Result<(), Problem> {
        let kind = line.kind.ok_or_else(|| Problem::record("the line has no `type`"))?;
        let absent = || Problem::Record(format!("the line has no `{kind}`"));
        match kind.as_str() {
            "version" if line.version == Some(1) => self.has_version = true,
            "version" => return Err(Problem::Version),
            "team" => self.add_team(*line.team.ok_or_else(absent)?)?,
            "channel" => self.add_channel(*line.channel.ok_or_else(absent)?)?,
            "user" => self.add_user(*line.user.ok_or_else(absent)?, false)?,
            "bot" => self.add_user(*line.bot.ok_or_else(absent)?, true)?,
            "direct_channel" => self.add_direct_channel(*line.direct_channel.ok_or_else(absent)?)?,
            "post" => {
                let mut post = *line.post.ok_or_else(absent)?;
                let position = self.channel(post.team.take(), post.channel.take())?;
                self.add_thread(post, position)?;
            }
            "direct_post" => {
                let mut post = *line.direct_post.ok_or_else(absent)?;
                let position = self.direct_channel(post.channel_members.take().unwrap_or_default())?;
                self.add_thread(post, position)?;
            }
            "emoji" => {
                let name = line.emoji.and_then(|emoji| emoji.name);
                self.catalogue.omitted.record(omission::CUSTOM_EMOJI, 1, name.as_deref());
            }
            "role" | "scheme" => self.catalogue.omitted.record(omission::SETTINGS, 1, Some(&kind)),
            _ => self.catalogue.omitted.record(omission::UNKNOWN_RECORDS, 1, Some(&kind)),
        }
        Ok(())
    }

    fn team(&mut self, name: String) -> Result<&mut Team, Problem> {
        Problem::check_limit(self.teams.len(), MAX_CONVERSATIONS, "teams")?;
        Ok(self.teams.entry(name).or_default())
    }

    fn add_team(&mut self, record: TeamRecord) -> Result<(), Problem> {
        self.team(slug(record.name.clone(), "name")?)?.define(&record);
        Ok(())
    }

    fn add_channel(&mut self, record: ChannelRecord) -> Result<(), Problem> {
        let position = self.channel(record.team, record.name)?;
        let conversation = &mut self.catalogue.conversations[position];
        let was_defined = std::mem::replace(&mut self.channels[position].is_defined, true);
        let was_private = was_defined && conversation.kind == ConversationKind::Private;
        let is_public = record.kind.as_deref() == Some("O") && !was_private;
        conversation.kind = if is_public { ConversationKind::Public } else { ConversationKind::Private };
        if let Some(name) = text::first_line([record.display_name.as_deref()], MAX_NAME_BYTES) {
            conversation.name = name;
        }
        let mut labels: Vec<String> = record.header.into_iter().chain(record.purpose).collect();
        labels.retain(|label| !label.trim().is_empty());
        labels.dedup();
        conversation.topic = text::line(&labels.join(" · "), MAX_TOPIC_BYTES);
        conversation.is_archived = record.deleted_at.is_some_and(|time| time > 0);
        Ok(())
    }

    fn add_direct_channel(&mut self, record: DirectChannelRecord) -> Result<(), Problem> {
        let participants = record.participants.into_iter().flatten().filter_map(|participant| participant.username);
        let position = self.direct_channel(record.members.into_iter().flatten().chain(participants).collect())?;
        self.channels[position].is_defined = true;
        self.catalogue.conversations[position].topic = text::line(&record.header.unwrap_or_default(), MAX_TOPIC_BYTES);
        Ok(())
    }

    fn add_user(&mut self, record: UserRecord, is_bot: bool) -> Result<(), Problem> {
        let id = username(record.username, "username")?;
        let teams = record.teams.unwrap_or_default();
        // A user who is left out must not have become a member of anything.
        for team in &teams {
            slug(team.name.clone(), "teams.name")?;
            team.channels.iter().flatten().try_for_each(|channel| slug(channel.name.clone(), "channel").map(drop))?;
        }
        let mut is_guest = has_role(record.roles.as_deref(), "system_guest");
        for membership in teams {
            is_guest |= has_role(membership.roles.as_deref(), "team_guest");
            let team = slug(membership.name, "teams.name")?;
            let channels = membership.channels.unwrap_or_default();
            self.count_memberships(1 + channels.len())?;
            for channel in channels {
                let position = self.channel(Some(team.clone()), channel.name)?;
                let conversation = &mut self.catalogue.conversations[position];
                conversation.members.push(id.clone());
                is_guest |= has_role(channel.roles.as_deref(), "channel_guest");
                if has_role(channel.roles.as_deref(), "channel_admin") {
                    conversation.owners.push(id.clone());
                }
            }
            let team = self.team(team)?;
            team.members.insert(id.clone());
            if has_role(membership.roles.as_deref(), "team_admin") {
                team.admins.insert(id.clone());
            }
        }
        let full_name = [record.first_name, record.last_name].map(Option::unwrap_or_default).join(" ");
        let names = [record.display_name.as_deref(), Some(&full_name), record.nickname.as_deref()];
        // A bot may have a `user` line as well.
        let earlier = self.catalogue.users.listed(&id).cloned().unwrap_or_default();
        let is_bot = is_bot || earlier.is_bot;
        self.catalogue.users.list(User {
            name: text::first_line(names, MAX_NAME_BYTES).unwrap_or_else(|| id.clone()),
            email: users::email(record.email.as_deref()).filter(|_| !is_bot),
            is_bot,
            is_guest: is_guest || earlier.is_guest,
            is_deactivated: record.delete_at.is_some_and(|time| time > 0) || earlier.is_deactivated,
            is_admin: has_role(record.roles.as_deref(), "system_admin"),
            id,
        })
    }

    fn count_memberships(&mut self, count: usize) -> Result<(), Problem> {
        self.memberships += count;
        Problem::check_limit(self.memberships, MAX_MEMBERSHIPS, "members")
    }

    /// Returns the position of a channel. It is private until a line defines it as public.
    fn channel(&mut self, team: Option<String>, name: Option<String>) -> Result<usize, Problem> {
        let (team, name) = (slug(team, "team")?, slug(name, "channel")?);
        let id = format!("{team}/{name}");
        match self.positions.get(&id) {
            Some(position) => Ok(*position),
            None => self.insert(id, name, Some(team), Vec::new()),
        }
    }

    /// Returns the position of the direct message between these users.
    fn direct_channel(&mut self, members: Vec<String>) -> Result<usize, Problem> {
        let mut members: Vec<String> =
            members.into_iter().map(|member| username(Some(member), "members")).collect::<Result<_, _>>()?;
        members.sort_unstable();
        members.dedup();
        if members.is_empty() {
            return Err(Problem::record("a direct message must have members"));
        }
        // A name has no slash or comma, so no two conversations have the same id.
        let mut id = format!("direct:{}", members.join(","));
        if id.len() > MAX_CONVERSATION_ID_BYTES {
            id = format!("direct#{}", HEXLOWER.encode(&Sha256::digest(&id)));
        }
        if let Some(position) = self.positions.get(&id) {
            return Ok(*position);
        }
        self.count_memberships(members.len())?;
        members.iter().try_for_each(|member| self.catalogue.users.refer(member, None).map(drop))?;
        self.insert(id, String::new(), None, members)
    }

    fn insert(
        &mut self,
        id: String,
        name: String,
        team: Option<String>,
        members: Vec<String>,
    ) -> Result<usize, Problem> {
        let position = self.channels.len();
        Problem::check_limit(position + 1, MAX_CONVERSATIONS, "conversations")?;
        self.positions.insert(id.clone(), position);
        self.catalogue.conversations.push(Conversation {
            id,
            kind: if team.is_some() { ConversationKind::Private } else { ConversationKind::Direct },
            name,
            topic: String::new(),
            topics: Vec::new(),
            creator: None,
            members,
            owners: Vec::new(),
            created_us: None,
            is_archived: false,
        });
        self.channels.push(Channel { team, is_defined: false });
        self.reader.posts.push(Vec::new());
        Ok(position)
    }

    pub(super) fn finish(mut self) -> Result<Reader, Problem> {
        if !self.has_version {
            return Err(Problem::UnknownFormat);
        }
        let Catalogue { conversations, users, .. } = &mut *self.catalogue;
        let (employees, undefined) = (Employees::new(users), Team::default());
        let (mut access, mut restrictions) = (HashMap::new(), Vec::new());
        let parts = std::mem::take(conversations).into_iter().zip(std::mem::take(&mut self.reader.posts));
        let parts: Vec<_> =
            parts.zip(&self.channels).filter(|((_, posts), channel)| channel.is_defined || !posts.is_empty()).collect();
        let mut teams_by_name: HashMap<String, HashSet<&str>> = HashMap::new();
        for ((conversation, _), channel) in &parts {
            teams_by_name.entry(conversation.name.clone()).or_default().extend(channel.team.as_deref());
        }
        for ((mut conversation, mut posts), channel) in parts {
            for list in [&mut conversation.members, &mut conversation.owners] {
                list.sort_unstable();
                list.dedup();
            }
            match &channel.team {
                None => conversation.name = users.title(&conversation.members),
                Some(name) => {
                    let team = self.teams.get(name).unwrap_or(&undefined);
                    if teams_by_name[&conversation.name].len() > 1 {
                        let label = team.display_name.as_ref().unwrap_or(name);
                        conversation.name = text::line(&format!("{} ({label})", conversation.name), MAX_NAME_BYTES);
                    }
                    if conversation.owners.is_empty() {
                        conversation
                            .owners
                            .extend(conversation.members.iter().filter(|id| team.admins.contains(*id)).cloned());
                    }
                    if conversation.kind == ConversationKind::Public
                        && let Err(outsider) =
                            access.entry(name).or_insert_with(|| team.check_open(&employees, self.has_all_users))
                    {
                        conversation.kind = ConversationKind::Private;
                        restrictions.push(Restriction { name: conversation.name.clone(), outsider: outsider.clone() });
                    }
                }
            }
            posts.sort_unstable();
            posts.shrink_to_fit();
            self.reader.posts.push(posts);
            conversations.push(conversation);
        }
        restrictions.into_iter().for_each(|restriction| self.catalogue.note_restriction(restriction));
        Ok(self.reader)
    }
}

/// Parses one post of a thread, and checks it by adding it to an empty export.
fn usable_post(post: &Value) -> Result<PostRecord, Problem> {
    let source = post.to_string();
    // An offset in this text would not be one in the line.
    let parse = || {
        json::parse::<PostRecord>(source.as_bytes())
            .map_err(|_| Problem::record("a post has a value of the wrong type"))
    };
    let record = parse()?;
    if record.replies.as_ref().is_some_and(|replies| !replies.is_empty()) {
        return Err(Problem::record("a reply must not have `replies`"));
    }
    let mut reader = Reader { posts: vec![Vec::new()], ..Reader::default() };
    posts::add_thread(record, 0, &mut reader, &mut Catalogue::default())?;
    parse()
}

fn has_role(roles: Option<&str>, role: &str) -> bool {
    roles.is_some_and(|roles| roles.split(' ').any(|other| other == role))
}

/// Checks the name of a team, a channel or a user, which becomes part of a conversation's id.
fn slug(name: Option<String>, field: &str) -> Result<String, Problem> {
    match text::id(name, field)? {
        name if name.contains(['/', '\\', ',']) || name == ".." => Err(Problem::Record(format!(
            "`{field}` must be a name, and not the path or list {}",
            text::printable(&name)
        ))),
        name => Ok(name),
    }
}

/// Checks a user's name, whose case Mattermost ignores.
pub(super) fn username(name: Option<String>, field: &str) -> Result<String, Problem> {
    slug(name.map(|name| name.to_ascii_lowercase()), field)
}
