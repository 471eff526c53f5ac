//! Validates the requests that write imported history. Routers and nodes both use it.

use hansard_domain::limits::{MAX_FILES, MAX_GROUP_DM_MEMBERS, MAX_SOURCE_ID_BYTES};
use hansard_domain::{Content, File, PersonId, RequestId, Role, Visibility};

use crate::fields::{self, Checked, field, too_long};
use crate::{convert, reason, v1};

/// The maximum number of members or items in one request. Together they fit in one Raft entry.
const MAX_PER_REQUEST: usize = 500;
/// The maximum size of a conversation's id in bytes. Mattermost identifies a group DM by the names of its members.
const MAX_CONVERSATION_BYTES: usize = 512;
/// The maximum number of topics in one request. A Slack channel has a topic and a purpose.
const MAX_TOPICS: usize = 2;

/// A validated `ImportRoomRequest`.
#[derive(Clone, Debug)]
pub struct Conversation {
    pub visibility: Visibility,
    /// The name and topic.
    pub labels: Content,
    pub participants: Vec<Participant>,
    pub created_us: Option<i64>,
    pub creator: Option<Author>,
    /// The topic in `labels`, divided by author.
    pub topics: Vec<Topic>,
    pub adds_late_members: bool,
    pub removed_members: Vec<PersonId>,
}

#[derive(Clone, Debug)]
pub struct Author {
    pub person: PersonId,
    pub source_id: String,
}

#[derive(Clone, Debug)]
pub struct Topic {
    pub text: String,
    pub author: Option<Author>,
    pub time_us: i64,
}

#[derive(Clone, Copy, Debug)]
pub struct Participant {
    pub person: PersonId,
    /// `None` for an author who is no longer a member.
    pub role: Option<Role>,
    /// Whether the user wrote nothing in the conversation.
    pub is_silent: bool,
}

impl Conversation {
    /// Returns the two users of a DM, or `None` for other rooms.
    pub fn pair(&self) -> Option<[PersonId; 2]> {
        match (self.visibility, self.participants.as_slice()) {
            (Visibility::Direct, [one, other]) => Some([one.person, other.person]),
            _ => None,
        }
    }
}

/// A validated `ImportItem`. Its text and times are checked later, so that a bad item does not fail its batch.
#[derive(Clone, Debug)]
pub struct Item {
    pub id: RequestId,
    pub kind: ItemKind,
    pub author: PersonId,
    pub source_author: String,
    pub source_id: String,
    pub time_us: i64,
    pub edited_us: Option<i64>,
    pub text: String,
    /// The attachments. Empty until the router has claimed the item's uploads.
    pub files: Vec<File>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ItemKind {
    Message { parent: Option<RequestId>, also_in_room: bool },
    Reaction { message: RequestId },
    Pin { message: RequestId },
    Archive,
    Deletion { is_moved: bool },
    Files { message: RequestId },
}

pub fn conversation(request: &v1::ImportRoomRequest) -> Checked<Conversation> {
    if request.conversation.is_empty() {
        return Err(invalid("conversation", "`conversation` is empty"));
    }
    fields::paragraph("conversation", &request.conversation, MAX_CONVERSATION_BYTES)?;
    let visibility = match (v1::Visibility::try_from(request.visibility), request.group_dm) {
        (Ok(v1::Visibility::Public), false) => Visibility::Public,
        (Ok(v1::Visibility::Private), false) => Visibility::Private,
        (Ok(v1::Visibility::Private), true) => Visibility::Group,
        (Ok(v1::Visibility::Direct), false) => Visibility::Direct,
        _ => {
            let message = "`visibility` must be public, private or direct, and private for a group DM";
            return Err(invalid("visibility", message));
        }
    };
    at_most("members", request.members.len(), MAX_PER_REQUEST)?;
    let participants: Vec<_> = request.members.iter().map(participant).collect::<Checked<_>>()?;
    let (mut labels, mut creator, mut topics) = (Content::default(), None, Vec::new());
    match (visibility, participants.as_slice()) {
        (Visibility::Direct, [one, other]) if one.person != other.person => {}
        (Visibility::Direct, _) => return Err(invalid("members", "a direct message needs two different users")),
        (Visibility::Group, all) => {
            at_most("members", all.iter().filter(|it| it.role.is_some()).count(), MAX_GROUP_DM_MEMBERS as usize)?;
        }
        _ => {
            labels.name = Some(without_tokens(fields::name(&request.name)?));
            labels.topic = Some(without_tokens(fields::topic(&request.topic)?)).filter(|topic| !topic.is_empty());
            creator = request.creator.as_ref().map(|creator| author("creator", creator)).transpose()?;
            at_most("topics", request.topics.len(), MAX_TOPICS)?;
            topics = request.topics.iter().filter(|it| !it.text.is_empty()).map(topic).collect::<Checked<_>>()?;
            if topics.is_empty() {
                topics.extend(labels.topic.clone().map(|text| Topic { text, author: None, time_us: 0 }));
            }
        }
    }
    let created_us = request.created.as_ref().map(|created| convert::micros("created", created)).transpose();
    let created_us = created_us.map_err(|_| invalid("created", "`created` is not a valid time"))?;
    at_most("removed_members", request.removed_members.len(), MAX_PER_REQUEST)?;
    let removed_members = request.removed_members.iter().map(|id| fields::person("removed_members", id));
    let (removed_members, adds_late_members) = (removed_members.collect::<Checked<_>>()?, request.add_late_members);
    Ok(Conversation {
        visibility,
        labels,
        participants,
        created_us,
        creator,
        topics,
        adds_late_members,
        removed_members,
    })
}

fn author(name: &str, author: &v1::ImportedAuthor) -> Checked<Author> {
    if author.source_id.is_empty() {
        return Err(invalid(name, "an author needs a `source_id`"));
    }
    Ok(Author { person: fields::person(name, &author.person)?, source_id: source_id(name, &author.source_id)? })
}

fn topic(topic: &v1::ImportedTopic) -> Checked<Topic> {
    let author = topic.author.as_ref().map(|it| author("topics.author", it)).transpose()?;
    Ok(Topic { text: without_tokens(fields::topic(&topic.text)?), author, time_us: topic.time_us })
}

fn participant(member: &v1::ImportedMember) -> Checked<Participant> {
    let role = (member.role != v1::Role::Unspecified as i32).then(|| fields::role(member.role, None)).transpose()?;
    Ok(Participant { person: fields::person("members.person", &member.person)?, role, is_silent: member.silent })
}

pub fn items(request: &v1::ImportItemsRequest) -> Checked<Vec<Item>> {
    at_most("items", request.items.len(), MAX_PER_REQUEST)?;
    request.items.iter().map(item).collect()
}

fn item(item: &v1::ImportItem) -> Checked<Item> {
    let target = || item_id("items.target", &item.target);
    let kind = match v1::ImportItemKind::try_from(item.kind) {
        Ok(v1::ImportItemKind::Message) => {
            let parent = if item.target.is_empty() { None } else { Some(target()?) };
            ItemKind::Message { parent, also_in_room: item.also_in_room && parent.is_some() }
        }
        Ok(v1::ImportItemKind::Reaction) => ItemKind::Reaction { message: target()? },
        Ok(v1::ImportItemKind::Pin) => ItemKind::Pin { message: target()? },
        Ok(v1::ImportItemKind::Archive) => ItemKind::Archive,
        Ok(v1::ImportItemKind::Deletion) => ItemKind::Deletion { is_moved: false },
        Ok(v1::ImportItemKind::Moved) => ItemKind::Deletion { is_moved: true },
        Ok(v1::ImportItemKind::Files) => ItemKind::Files { message: target()? },
        _ => return Err(invalid("items.kind", "`items.kind` must be one of the values of ImportItemKind")),
    };
    let is_message = matches!(kind, ItemKind::Message { .. });
    let has_files = is_message || matches!(kind, ItemKind::Files { .. });
    at_most("items.files", item.files.len(), if has_files { MAX_FILES } else { 0 })?;
    Ok(Item {
        id: item_id("items.id", &item.id)?,
        kind,
        author: match kind {
            ItemKind::Deletion { .. } => PersonId::SYSTEM,
            _ => fields::person("items.author", &item.author)?,
        },
        source_author: source_id("items.source_author", &item.source_author)?,
        source_id: source_id("items.source_id", &item.source_id)?,
        time_us: item.time_us,
        edited_us: (is_message && item.edited_us != 0).then_some(item.edited_us),
        text: without_tokens(&item.text),
        files: Vec::new(),
    })
}

fn item_id(name: &str, bytes: &[u8]) -> Checked<RequestId> {
    RequestId::from_slice(bytes).map_err(|_| field(reason::BAD_ID, name, format!("`{name}` must have 16 bytes")))
}

fn source_id(name: &str, text: &str) -> Checked<String> {
    if text.chars().any(char::is_control) {
        return Err(field(reason::BAD_ID, name, format!("`{name}` must not contain control characters")));
    }
    fields::paragraph(name, text, MAX_SOURCE_ID_BYTES).map(without_tokens)
}

fn at_most(name: &str, found: usize, limit: usize) -> Checked<()> {
    if found > limit { Err(too_long(reason::TOO_MANY_ITEMS, name, found, limit, "items")) } else { Ok(()) }
}

fn invalid(name: &str, message: &str) -> fields::InvalidField {
    field(reason::INVALID_ARGUMENT, name, message)
}

/// Removes every Slack token that is the `t` parameter of a link, also in a link that is percent-encoded in another.
/// Importers should remove them too, but nothing can be taken out of the audit log unnoticed.
pub fn without_tokens(text: &str) -> String {
    let is_token_part = |character: char| character.is_ascii_alphanumeric() || matches!(character, '-' | '.' | '_');
    let (mut kept, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(start) = rest.find("xox") {
        let (before, token) = rest.split_at(start);
        kept += before;
        if ["t=", "t%3D", "t%3d"].iter().any(|parameter| kept.ends_with(parameter)) {
            rest = token.trim_start_matches(is_token_part);
        } else {
            kept += "xox";
            rest = &token["xox".len()..];
        }
    }
    kept + rest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rpc::Status;
    use crate::status;

    fn field_of<T>(checked: Checked<T>) -> Option<String> {
        status::info_of(&Status::from(checked.err()?))?.metadata.get("field").cloned()
    }

    #[test]
    fn slack_tokens_are_removed_from_links() {
        for (text, kept) in [
            ("see https://files.slack.com/a.png?t=xoxe-12-ab.c now", "see https://files.slack.com/a.png?t= now"),
            ("<https://x/?a=1&amp;t=xoxp-1&b=2|ü> ?t=xoxb-2", "<https://x/?a=1&amp;t=&b=2|ü> ?t="),
            ("https://x/?to=https%3A%2F%2Fy%3Ft%3Dxoxe-1%26a", "https://x/?to=https%3A%2F%2Fy%3Ft%3D%26a"),
            ("xoxo, and t=1 xox", "xoxo, and t=1 xox"),
        ] {
            assert_eq!(without_tokens(text), kept);
        }
    }

    #[test]
    fn invalid_item_is_reported_by_field() {
        let good = v1::ImportItem {
            id: vec![1; 16].into(),
            kind: v1::ImportItemKind::Message.into(),
            author: PersonId::from_bytes([2; 16]).to_string(),
            ..Default::default()
        };
        let check = |list| field_of(items(&v1::ImportItemsRequest { items: list, ..Default::default() }));
        assert_eq!(check(vec![good.clone(); MAX_PER_REQUEST]), None);
        assert_eq!(check(vec![good.clone(); MAX_PER_REQUEST + 1]).as_deref(), Some("items"));
        for (bad, name) in [
            (v1::ImportItem { id: vec![1; 15].into(), ..good.clone() }, "items.id"),
            (v1::ImportItem { kind: 9, ..good.clone() }, "items.kind"),
            (v1::ImportItem { kind: v1::ImportItemKind::Pin.into(), ..good.clone() }, "items.target"),
            (v1::ImportItem { author: "ann".into(), ..good.clone() }, "items.author"),
            (v1::ImportItem { source_id: "1\n2".into(), ..good.clone() }, "items.source_id"),
            (v1::ImportItem { source_author: "U".repeat(129), ..good.clone() }, "items.source_author"),
            (v1::ImportItem { files: vec![String::new(); MAX_FILES + 1], ..good.clone() }, "items.files"),
        ] {
            assert_eq!(check(vec![good.clone(), bad]).as_deref(), Some(name));
        }
    }

    #[test]
    fn direct_message_needs_two_different_users() {
        let check = |users: &[u8]| {
            let member = |user: &u8| v1::ImportedMember {
                person: PersonId::from_bytes([*user; 16]).to_string(),
                ..Default::default()
            };
            field_of(conversation(&v1::ImportRoomRequest {
                conversation: "D1".into(),
                visibility: v1::Visibility::Direct.into(),
                members: users.iter().map(member).collect(),
                ..Default::default()
            }))
        };
        assert_eq!(check(&[1, 2]), None);
        for users in [&[1][..], &[1, 1], &[1, 2, 3]] {
            assert_eq!(check(users).as_deref(), Some("members"));
        }
    }
}
