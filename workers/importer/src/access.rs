//! Finds where access in Hansard differs from that in the source, and predicts the refusals that protect it.

use std::collections::{HashMap, HashSet};

use anyhow::Result;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_client::Client;
use hansard_client::v1::{Role, Visibility, Zone};
use hansard_domain::Refusal;
use hansard_import::{Conversation, ConversationKind};
use serde::Serialize;

use super::earlier::Earlier;
use super::mapping::{Mapping, Participant, account_name};
use super::members::{self, MemberChanges};
use super::rooms::{self, Account, Accounts};
use super::survey::{Activity, Survey};

/// The rooms that are previewed at the same time.
const CONCURRENT_PREVIEWS: usize = 8;

/// A difference between who can read or manage something in the source and in Hansard, or a correction of one.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AccessChange {
    /// The manual lists the kinds.
    pub kind: &'static str,
    /// The name of a room or an account.
    pub name: String,
    pub description: String,
    /// Whether a user gains access, which an operator should prevent first.
    pub is_wider: bool,
    /// Whether the change brings access in line with the export.
    pub is_correction: bool,
}

/// Something that the cluster is expected to refuse.
#[derive(Debug, Serialize)]
pub struct ExpectedRefusal {
    pub room: String,
    /// The reason that the report will have.
    pub reason: String,
    pub description: String,
}

/// What an export can do after a failover or the loss of a shard.
pub(super) const LOST_ERASURES: &str = "can add erased or deleted messages again, if a failover or a lost shard has lost \
                                        both their import and their removal; repeat those removals after the import";

fn correction(kind: &'static str, name: &str, description: String) -> AccessChange {
    AccessChange { kind, name: name.to_owned(), description, is_wider: false, is_correction: true }
}

/// Returns the changes of access that do not depend on existing rooms. Most are known only with a `cluster`.
pub(super) fn changes(survey: &Survey, cluster: Option<(&Mapping, &Earlier)>) -> Vec<AccessChange> {
    let mut changes = Vec::new();
    let mut add = |kind: &'static str, is_wider: bool, name: &str, description: &str| {
        changes.push(AccessChange { is_wider, is_correction: false, ..correction(kind, name, description.to_owned()) });
    };
    for restriction in &survey.restrictions {
        let description = match &restriction.outsider {
            Some(user) => format!("becomes private, because the export does not show that {user} could join it"),
            None => "becomes private, because the export's list of users is incomplete".to_owned(),
        };
        add("made_private", false, &restriction.name, &description);
    }
    let Some((mapping, earlier)) = cluster else { return changes };
    if earlier.is_outdated {
        let description = "is older than an export that was imported, so it changes no members, deletes nothing, and \
                           can add messages that were deleted since";
        add("older_export", false, "the export", description);
    }
    if earlier.may_have_lost_erasures {
        add("lost_erasures", true, "the export", LOST_ERASURES);
    }
    for Participant { user, account, .. } in &mapping.0 {
        let Ok(account) = account else { continue };
        let is_employee = !account.inactive && account.zone() != Zone::Outside;
        if user.is_guest && is_employee && survey.contents.public_channels > 0 {
            let description = "is a guest in the export, but this account can join every public room; make it an \
                               external user's account, or pass --private";
            add("guest_is_employee", true, account_name(account), description);
        }
    }
    let accounts = rooms::accounts(mapping, earlier);
    for room in survey.rooms.iter().filter(|room| room.conversation.kind != ConversationKind::Direct) {
        let Conversation { name, kind, is_archived, .. } = &room.conversation;
        let members = rooms::request(room, &accounts, survey.filter.now_us).members;
        let has_members = members.iter().any(|member| member.role() != Role::Unspecified);
        let is_public = *kind == ConversationKind::Public;
        if is_public && !has_members && !earlier.can_repair {
            let description = "has no member with an account, so the first user who joins becomes its owner; match a \
                               member, or pass --private";
            add("first_visitor_owns", true, name, description);
        } else if is_public && *is_archived && !earlier.can_repair {
            add("archived_for_members", false, name, "is archived, so only its members can read it");
        }
        if (has_members || (is_public && earlier.can_repair))
            && members.iter().all(|member| member.role() != Role::Owner)
        {
            add("no_owner", false, name, "has no owner, until an operator names one with `hansard room owner`");
        }
    }
    changes.extend(mapping.0.iter().filter(|_| earlier.can_repair).filter_map(|it| handover(it, earlier)));
    changes.sort_by_key(|change| !change.is_wider);
    changes
}

/// Describes a user's move to another account.
fn handover(Participant { user, account, .. }: &Participant, earlier: &Earlier) -> Option<AccessChange> {
    let before = earlier.last_account(&user.id)?;
    let after = account.as_ref().map_or_else(|_| earlier.locked_id(&user.id), |account| account.id.clone());
    let from = if before.id == earlier.locked_id(&user.id) { "a locked account" } else { account_name(before) };
    let to = account.as_ref().map_or("a locked account", account_name);
    let what = if earlier.is_outdated { "only their direct messages" } else { "their rooms and direct messages" };
    let description = format!("({}) moves from {from} to {to}, with {what}", user.id);
    (before.id != after).then(|| correction("handover", &user.name, description))
}

/// What the cluster's rooms and its policy mean for an import.
#[derive(Default)]
pub(super) struct Preview {
    pub(super) changes: Vec<AccessChange>,
    pub(super) refusals: Vec<ExpectedRefusal>,
    /// The ids of the rooms that the conversations already have.
    pub(super) imported: HashSet<String>,
    /// Whether the cluster's release cannot predict refusals.
    pub(super) is_unsupported: bool,
}

pub(super) async fn preview(client: &Client, survey: &Survey, mapping: &Mapping, earlier: &Earlier) -> Result<Preview> {
    let accounts = rooms::accounts(mapping, earlier);
    let mut names: HashMap<&str, &str> = earlier.people.values().map(|it| (it.id.as_str(), account_name(it))).collect();
    for Participant { user, account, .. } in &mapping.0 {
        if let Some(known) = accounts.get(&user.id) {
            names.insert(&known.person, account.as_ref().map_or(&user.name, account_name));
        }
    }
    let locked = earlier.people.values().filter(|it| it.issuer.starts_with("import:") && !it.name.is_empty());
    names.extend(locked.map(|it| (it.id.as_str(), it.name.as_str())));
    let context = Context { client, survey, earlier, accounts: &accounts, names };
    let rooms = stream::iter(&survey.rooms).map(|room| context.preview(room)).buffered(CONCURRENT_PREVIEWS);
    let merge = async |mut all: Preview, one: Preview| {
        all.changes.extend(one.changes);
        all.refusals.extend(one.refusals);
        all.imported.extend(one.imported);
        Ok(Preview { is_unsupported: all.is_unsupported || one.is_unsupported, ..all })
    };
    rooms.try_fold(Preview::default(), merge).await
}

struct Context<'a> {
    client: &'a Client,
    survey: &'a Survey,
    earlier: &'a Earlier,
    accounts: &'a Accounts,
    /// The accounts' names, by id.
    names: HashMap<&'a str, &'a str>,
}

impl Context<'_> {
    fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.names.get(id).copied().unwrap_or(id)
    }

    async fn preview(&self, room: &Activity) -> Result<Preview> {
        let (conversation, earlier) = (&room.conversation, self.earlier);
        let (request, mut found) = (rooms::request(room, self.accounts, self.survey.filter.now_us), Preview::default());
        let mut refuse = |reason: &str, description: String| {
            found.refusals.push(ExpectedRefusal {
                room: conversation.name.clone(),
                reason: reason.to_owned(),
                description,
            })
        };
        if request.visibility() == Visibility::Direct {
            let authors = room.authors.iter().filter_map(|id| Some((id, self.accounts.get(id)?)));
            for (id, Account { person, .. }) in authors {
                if *person != earlier.locked_id(id) && request.members.iter().all(|it| it.person != *person) {
                    refuse("NOT_MEMBER", format!("what {} wrote as a third user is left out", self.name(person)));
                }
            }
        }
        let existing = match earlier.has_rooms(0) {
            true => members::existing_room(self.client, earlier, &request).await?,
            false => None,
        };
        let lists_members = rooms::lists_members(conversation);
        let changes = existing.as_ref().map(|it| MemberChanges::new(&request, it, earlier, lists_members));
        let MemberChanges { removed, demoted, mut added, outsiders, is_too_public } = changes.unwrap_or_default();
        let refusals = members::refusals(self.client, earlier, &request).await?;
        found.is_unsupported = refusals.is_none();
        let refusals = refusals.unwrap_or_default();
        for (person, reason) in &refusals.members {
            refuse(reason, format!("{} does not become a member", self.name(person)));
        }
        for (person, reason) in &refusals.authors {
            refuse(
                reason,
                format!(
                    "new items of {} are left out, because the policy separates them from a member",
                    self.name(person)
                ),
            );
        }
        let Some(existing) = existing else { return Ok(found) };
        found.imported.insert(existing.room.clone());
        added.retain(|person| refusals.members.iter().all(|(refused, _)| refused != person));
        let (was_public, is_public) =
            (existing.visibility() == Visibility::Public, request.visibility() == Visibility::Public);
        if existing.closed {
            refuse(Refusal::ClosedForGood.reason(), "the room is closed, and accepts nothing".to_owned());
        } else if is_too_public {
            refuse("ROOM_EXISTS", "the channel has become private; make its room private first".to_owned());
        }
        for person in &outsiders {
            refuse("ALREADY_MEMBER", format!("{} is no longer listed; remove them from the room", self.name(person)));
        }
        if existing.unlisted_members > 0 && request.visibility() == Visibility::Private {
            let count = existing.unlisted_members;
            let description =
                format!("members who were added in Hansard: {count}; new history is refused if the export lacks one");
            refuse("ALREADY_MEMBER", description);
        }
        if existing.in_use && !earlier.can_repair {
            for person in added.drain(..) {
                refuse("ROOM_IN_USE", format!("{} does not become a member", self.name(&person)));
            }
        }
        let mut change = |kind, people: &[String], what: &str| {
            let describe = |id: &String| correction(kind, &conversation.name, format!("{} {what}", self.name(id)));
            found.changes.extend(people.iter().map(describe));
        };
        change("member_removed", &removed, "is removed, because no member in the export is matched to this account");
        change("role_lowered", &demoted, "gets the lower role that they have in the export");
        change("member_added", &added, "becomes a member, unless they have already been one in Hansard");
        if is_public && !was_public {
            let description = "stays private, because its room is private".to_owned();
            found.changes.push(AccessChange {
                is_correction: false,
                ..correction("made_private", &conversation.name, description)
            });
        }
        Ok(found)
    }
}
