//! Decides which kind of room a conversation becomes, and who its members are.

use std::collections::{BTreeMap, HashMap};

use hansard_client::v1::{ImportRoomRequest, ImportedAuthor, ImportedMember, ImportedTopic, Role, Visibility};
use hansard_domain::limits::MAX_GROUP_DM_MEMBERS;
use hansard_import::{Conversation, ConversationKind, User};

use super::earlier::Earlier;
use super::mapping::Mapping;
use super::survey::{self, Activity};

/// The account that stands for one of the export's users.
pub(super) struct Account {
    pub(super) person: String,
    /// The role in a channel of which the user is a member. It is unspecified for a user who gets no access.
    pub(super) role: Role,
    /// Whether the account can sign in, and so manage a room.
    pub(super) is_active: bool,
    /// Whether the user administers the other messenger.
    pub(super) is_admin: bool,
}

/// The accounts by the users' ids in the export.
pub(super) type Accounts = HashMap<String, Account>;

/// Returns the accounts of the matched users, and the locked accounts of the other authors.
pub(super) fn accounts(mapping: &Mapping, earlier: &Earlier) -> Accounts {
    let locked = mapping.placeholders().map(|user| {
        let person = earlier.locked_id(&user.id);
        (user.id.clone(), Account { person, role: Role::Unspecified, is_active: false, is_admin: false })
    });
    let matched = mapping.0.iter().filter_map(|participant| {
        let (user, person) = (&participant.user, participant.account.as_ref().ok()?);
        let role = match user {
            User { is_deactivated: true, .. } => Role::Unspecified,
            User { is_guest: true, .. } => Role::Guest,
            _ => Role::Member,
        };
        let is_active = !person.inactive && !person.bot;
        Some((user.id.clone(), Account { person: person.id.clone(), role, is_active, is_admin: user.is_admin }))
    });
    matched.chain(locked).collect()
}

/// Returns the request for a conversation's room. It lists all members, in the order in which the cluster admits them.
pub(super) fn request(room: &Activity, accounts: &Accounts, now_us: i64) -> ImportRoomRequest {
    let conversation = &room.conversation;
    let mut members: BTreeMap<&str, ImportedMember> = BTreeMap::new();
    let mut joined: Vec<&Account> = conversation.members.iter().filter_map(|id| accounts.get(id)).collect();
    // Slack may export an archived channel without members, and the first visitor would own its room.
    if conversation.kind == ConversationKind::Public && !lists_members(conversation) {
        let authors = room.authors.iter().chain(&conversation.creator).filter_map(|id| accounts.get(id));
        joined.extend(authors.filter(|account| account.role == Role::Member));
    }
    for account in joined {
        let member = ImportedMember { person: account.person.clone(), role: account.role.into(), silent: true };
        // Several users may be mapped to one account.
        if members.get(account.person.as_str()).is_none_or(|earlier| earlier.role() != Role::Member) {
            members.insert(&account.person, member);
        }
    }
    let (visibility, group_dm) = match conversation.kind {
        ConversationKind::Public => (Visibility::Public, false),
        ConversationKind::Direct if members.len() == 2 => (Visibility::Direct, false),
        ConversationKind::Direct => (Visibility::Private, (3..=MAX_GROUP_DM_MEMBERS).contains(&(members.len() as u64))),
        ConversationKind::Private => (Visibility::Private, false),
    };
    let is_dm = group_dm || visibility == Visibility::Direct;
    if is_dm {
        members.values_mut().for_each(|member| member.set_role(Role::Member));
    } else {
        for owner in owners(room, accounts, &members) {
            members.entry(owner).and_modify(|member| member.set_role(Role::Owner));
        }
    }
    for account in room.authors.iter().filter_map(|id| accounts.get(id)) {
        if let Some(member) = members.get_mut(account.person.as_str()) {
            member.silent = false;
        } else if visibility != Visibility::Direct {
            members.insert(&account.person, ImportedMember { person: account.person.clone(), ..Default::default() });
        }
    }
    let mut members: Vec<ImportedMember> = members.into_values().collect();
    members.retain(|member| !member.silent || member.role() != Role::Unspecified);
    // Under an information barrier, earlier entries win.
    members.sort_by_key(|member| (member.role() != Role::Unspecified, member.silent, member.role() != Role::Owner));
    let label = |text: &str| if is_dm { String::new() } else { text.trim().to_owned() };
    let author = |id: &String| Some(ImportedAuthor { person: accounts.get(id)?.person.clone(), source_id: id.clone() });
    let topics = conversation.topics.iter().map(|topic| ImportedTopic {
        text: label(&topic.text),
        author: topic.author.as_ref().and_then(author),
        time_us: topic.time_us.unwrap_or(0),
    });
    ImportRoomRequest {
        conversation: conversation.id.clone(),
        visibility: visibility.into(),
        group_dm,
        name: label(&conversation.name),
        topic: label(&conversation.topic),
        topics: topics.collect(),
        creator: conversation.creator.as_ref().and_then(author),
        members,
        created: conversation.created_us.filter(|created_us| (1..=now_us).contains(created_us)).map(survey::timestamp),
        ..ImportRoomRequest::default()
    }
}

/// Returns the owners who are still members and can sign in. If there are none, the administrators among
/// the members take their place. No other user does, because an owner can delete the messages of others.
fn owners<'a>(room: &Activity, accounts: &'a Accounts, members: &BTreeMap<&str, ImportedMember>) -> Vec<&'a str> {
    let eligible = |id: &String| {
        let account = accounts.get(id)?;
        let is_member = members.get(account.person.as_str())?.role() == Role::Member;
        (is_member && account.is_active).then_some(account.person.as_str())
    };
    let owners: Vec<&str> =
        room.conversation.owners.iter().chain(&room.conversation.creator).filter_map(eligible).collect();
    if !owners.is_empty() {
        return owners;
    }
    let Conversation { kind, members: ids, .. } = &room.conversation;
    let may_manage = |id: &&String| match kind {
        // A user's notes to themselves.
        ConversationKind::Direct => ids.len() == 1,
        _ => accounts.get(*id).is_some_and(|account| account.is_admin),
    };
    ids.iter().filter(may_manage).filter_map(eligible).collect()
}

/// Whether the export says who a conversation's members are. Slack may list none for an archived channel.
pub(super) fn lists_members(conversation: &Conversation) -> bool {
    !conversation.is_archived || !conversation.members.is_empty()
}

/// Returns the user under whose name a room is archived, because exports do not say who did it.
pub(super) fn archiver(request: &ImportRoomRequest) -> Option<&str> {
    let preference = [Role::Owner, Role::Member, Role::Guest, Role::Unspecified];
    let member = preference.iter().find_map(|role| request.members.iter().find(|member| member.role() == *role));
    member.map(|member| member.person.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a user. `d` is an administrator, `g` is a guest, and `x` has a locked account.
    fn plan(kind: ConversationKind, members: &str, owners: &str, authors: &str) -> ImportRoomRequest {
        plan_with(kind, members, owners, authors, false)
    }

    fn plan_with(
        kind: ConversationKind,
        members: &str,
        owners: &str,
        authors: &str,
        is_archived: bool,
    ) -> ImportRoomRequest {
        let ids = |letters: &str| letters.chars().map(String::from).collect::<Vec<_>>();
        let accounts = ids("abcdefghx").into_iter().map(|id| {
            let role = match id.as_str() {
                "g" => Role::Guest,
                "x" => Role::Unspecified,
                _ => Role::Member,
            };
            (id.clone(), Account { is_active: id != "x", is_admin: id == "d", person: id, role })
        });
        let conversation = Conversation {
            id: "C1".into(),
            kind,
            name: "name".into(),
            topic: String::new(),
            topics: Vec::new(),
            creator: None,
            members: ids(members),
            owners: ids(owners),
            created_us: None,
            is_archived,
        };
        let room = Activity { index: 0, conversation, authors: ids(authors).into_iter().collect(), last_us: None };
        request(&room, &accounts.collect(), 1)
    }

    fn roles(request: &ImportRoomRequest) -> Vec<(&str, Role)> {
        request.members.iter().map(|member| (member.person.as_str(), member.role())).collect()
    }

    #[test]
    fn former_authors_come_first_and_get_no_role() {
        let room = plan(ConversationKind::Private, "abgx", "bc", "abcx");
        let none = Role::Unspecified;
        assert_eq!(
            roles(&room),
            [("c", none), ("x", none), ("b", Role::Owner), ("a", Role::Member), ("g", Role::Guest)]
        );
        assert_eq!(archiver(&room), Some("b"));
    }

    #[test]
    fn only_an_administrator_replaces_an_owner_who_has_no_account() {
        assert_eq!(archiver(&plan(ConversationKind::Public, "xa", "x", "x")), Some("a"));
        let room = plan(ConversationKind::Public, "xgba", "x", "");
        assert_eq!(roles(&room), [("a", Role::Member), ("b", Role::Member), ("g", Role::Guest)]);
        assert_eq!(roles(&plan(ConversationKind::Private, "xad", "x", "")), [("d", Role::Owner), ("a", Role::Member)]);
        assert_eq!(roles(&plan(ConversationKind::Direct, "a", "", "")), [("a", Role::Owner)]);
    }

    #[test]
    fn authors_become_the_members_of_an_empty_archived_channel_only_if_it_is_public() {
        let none = Role::Unspecified;
        assert_eq!(roles(&plan_with(ConversationKind::Public, "", "", "ag", true)), [("g", none), ("a", Role::Member)]);
        assert_eq!(roles(&plan_with(ConversationKind::Private, "", "", "a", true)), [("a", none)]);
        assert_eq!(roles(&plan_with(ConversationKind::Public, "x", "", "a", true)), [("a", none)]);
    }

    #[test]
    fn number_of_members_decides_the_kind_of_a_direct_message() {
        let kind = |members: &str| {
            let room = plan(ConversationKind::Direct, members, "", "ah");
            (room.visibility(), room.group_dm, room.name.is_empty())
        };
        assert_eq!(kind("ax"), (Visibility::Direct, false, true));
        assert_eq!((kind("abx"), kind("abcdefg")), ((Visibility::Private, true, true), kind("abx")));
        assert_eq!((kind("a"), kind("abcdefgh")), ((Visibility::Private, false, false), kind("a")));
        assert_eq!(roles(&plan(ConversationKind::Direct, "ax", "", "ah")), [("a", Role::Member), ("x", Role::Member)]);
    }
}
