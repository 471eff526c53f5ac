//! Collects the teams, channels and users of an export. A line may refer to something that a later line defines.

use std::collections::{HashMap, HashSet};

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use super::records::{ChannelRecord, DirectChannelRecord, Line, TeamRecord, UserRecord};
use super::{Reader, posts};
use crate::error::Problem;
use crate::export::Catalogue;
use crate::limits::{MAX_CONVERSATION_ID_BYTES, MAX_CONVERSATIONS, MAX_MEMBERSHIPS, MAX_NAME_BYTES, MAX_TOPIC_BYTES};
use crate::model::{Conversation, ConversationKind, Source, User};
use crate::{omission, text, users};

#[derive(Default)]
struct Team {
    display_name: Option<String>,
    /// Whether every user of the server may join.
    is_open: bool,
    members: HashSet<String>,
}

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
            teams: HashMap::new(),
            channels: Vec::new(),
            positions: HashMap::new(),
            memberships: 0,
        }
    }

    pub(super) fn add(&mut self, line: Line) -> Result<(), Problem> {
        let kind = line.kind.ok_or_else(|| Problem::record("the line has no `type`"))?;
        let absent = || Problem::Record(format!("the line has no `{kind}`"));
        match kind.as_str() {
            "version" if line.version == Some(1) => self.has_version = true,
            "version" => return Err(Problem::record("only version 1 of the bulk export format is supported")),
            "team" => self.add_team(*line.team.ok_or_else(absent)?)?,
            "channel" => self.add_channel(*line.channel.ok_or_else(absent)?)?,
            "user" => self.add_user(*line.user.ok_or_else(absent)?, false)?,
            "bot" => self.add_user(*line.bot.ok_or_else(absent)?, true)?,
            "direct_channel" => self.add_direct_channel(*line.direct_channel.ok_or_else(absent)?)?,
            "post" => {
                let mut post = *line.post.ok_or_else(absent)?;
                let position = self.channel(post.team.take(), post.channel.take())?;
                posts::add_thread(post, position, &mut self.reader, self.catalogue)?;
            }
            "direct_post" => {
                let mut post = *line.direct_post.ok_or_else(absent)?;
                let position = self.direct_channel(post.channel_members.take().unwrap_or_default())?;
                posts::add_thread(post, position, &mut self.reader, self.catalogue)?;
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
        let team = self.team(slug(record.name, "name")?)?;
        team.display_name = text::first_line([record.display_name.as_deref()], MAX_NAME_BYTES);
        team.is_open = record.allow_open_invite == Some(true);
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
        for membership in record.teams.into_iter().flatten() {
            let team = slug(membership.name, "teams.name")?;
            let channels = membership.channels.unwrap_or_default();
            self.count_memberships(1 + channels.len())?;
            for channel in channels {
                let position = self.channel(Some(team.clone()), channel.name)?;
                let conversation = &mut self.catalogue.conversations[position];
                conversation.members.push(id.clone());
                if has_role(channel.roles.as_deref(), "channel_admin") {
                    conversation.owners.push(id.clone());
                }
            }
            self.team(team)?.members.insert(id.clone());
        }
        let full_name = [record.first_name, record.last_name].map(Option::unwrap_or_default).join(" ");
        let names = [record.display_name.as_deref(), Some(&full_name), record.nickname.as_deref()];
        // A bot may have a `user` line as well.
        let is_bot = is_bot || self.catalogue.users.listed(&id).is_some_and(|user| user.is_bot);
        self.catalogue.users.list(User {
            name: text::first_line(names, MAX_NAME_BYTES).unwrap_or_else(|| id.clone()),
            email: users::email(record.email.as_deref()).filter(|_| !is_bot),
            is_bot,
            is_guest: has_role(record.roles.as_deref(), "system_guest"),
            is_deactivated: record.delete_at.is_some_and(|time| time > 0),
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
        let restricted_teams = self.restricted_teams();
        let Catalogue { conversations, users, omitted, .. } = self.catalogue;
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
                Some(team) => {
                    if teams_by_name[&conversation.name].len() > 1 {
                        let label = self.teams.get(team).and_then(|team| team.display_name.as_ref()).unwrap_or(team);
                        conversation.name = text::line(&format!("{} ({label})", conversation.name), MAX_NAME_BYTES);
                    }
                    if conversation.kind == ConversationKind::Public && restricted_teams.contains(team) {
                        conversation.kind = ConversationKind::Private;
                        omitted.record(omission::PUBLIC_ACCESS, 1, Some(&conversation.name));
                    }
                }
            }
            posts.sort_unstable();
            posts.shrink_to_fit();
            self.reader.posts.push(posts);
            conversations.push(conversation);
        }
        Ok(self.reader)
    }

    /// Returns the teams that some members of other teams can neither see nor join.
    fn restricted_teams(&self) -> HashSet<String> {
        let is_full_member = |id: &&String| self.catalogue.users.listed(id).is_some_and(users::is_full_member);
        let everyone: HashSet<_> = self.teams.values().flat_map(|team| &team.members).filter(is_full_member).collect();
        let is_restricted =
            |team: &Team| !team.is_open && team.members.iter().filter(is_full_member).count() < everyone.len();
        self.teams.iter().filter(|(_, team)| is_restricted(team)).map(|(name, _)| name.clone()).collect()
    }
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
