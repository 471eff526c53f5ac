//! Compares a conversation's members with those of its room. `check` shows the result, and a run acts on it.

use std::collections::{HashMap, HashSet};

use hansard_client::v1::{
    ImportRoomRequest, ImportedMember, ImportedRoomMember, PreviewImportRoomRequest, PreviewImportRoomResponse, Role,
    Visibility, Zone,
};
use hansard_client::{Client, ClientError};

use super::earlier::Earlier;
use super::retry::if_supported;

/// The most members in one request.
pub(super) const MAX_MEMBERS: usize = 500;

/// Returns the cluster's response to one page of a preview, or `None` if its release lacks the method.
async fn preview(
    client: &Client,
    earlier: &Earlier,
    conversation: &ImportRoomRequest,
    members: Vec<ImportedMember>,
    page_token: String,
) -> Result<Option<PreviewImportRoomResponse>, ClientError> {
    let request = PreviewImportRoomRequest {
        source: earlier.source.to_owned(),
        workspace: earlier.workspace.clone(),
        conversation: Some(ImportRoomRequest { members, ..without_members(conversation) }),
        page_token,
    };
    if_supported(async || client.preview_import_room(&request).await).await
}

fn without_members(request: &ImportRoomRequest) -> ImportRoomRequest {
    let ImportRoomRequest { import_number, visibility, group_dm, .. } = *request;
    let (conversation, name) = (request.conversation.clone(), request.name.clone());
    ImportRoomRequest { import_number, conversation, visibility, group_dm, name, ..ImportRoomRequest::default() }
}

/// Returns a conversation's room with all of its members, or `None` if no import has created it.
pub(super) async fn existing_room(
    client: &Client,
    earlier: &Earlier,
    request: &ImportRoomRequest,
) -> Result<Option<PreviewImportRoomResponse>, ClientError> {
    let pair = if request.visibility() == Visibility::Direct { request.members.clone() } else { Vec::new() };
    let Some(mut room) = preview(client, earlier, request, pair.clone(), String::new()).await? else { return Ok(None) };
    while !room.next_page_token.is_empty() {
        let token = std::mem::take(&mut room.next_page_token);
        let page = preview(client, earlier, request, pair.clone(), token).await?.unwrap_or_default();
        room.members.extend(page.members);
        room.unlisted_members += page.unlisted_members;
        room.next_page_token = page.next_page_token;
    }
    Ok(Some(room).filter(|room| !room.room.is_empty()))
}

/// The users whom the cluster would refuse, by id, each with the reason.
#[derive(Default)]
pub(super) struct Refusals {
    pub(super) members: Vec<(String, String)>,
    pub(super) authors: Vec<(String, String)>,
}

/// Predicts the refusals of a request. Returns `None` if the cluster's release cannot.
pub(super) async fn refusals(
    client: &Client,
    earlier: &Earlier,
    request: &ImportRoomRequest,
) -> Result<Option<Refusals>, ClientError> {
    let (mut found, mut rest, mut members) = (Refusals::default(), request.members.as_slice(), Vec::new());
    while !rest.is_empty() {
        // The users that stand for those of earlier calls come first.
        members.truncate(MAX_MEMBERS / 2);
        let (known, next) = (members.len(), rest.split_off(..rest.len().min(MAX_MEMBERS - members.len())));
        members.extend_from_slice(next.unwrap_or_default());
        let Some(page) = preview(client, earlier, request, members.clone(), String::new()).await? else {
            return Ok(None);
        };
        for (list, refused) in [(&mut found.members, page.refused), (&mut found.authors, page.refused_authors)] {
            let new = refused.into_iter().filter(|refusal| refusal.index as usize >= known);
            list.extend(new.filter_map(|it| Some((members.get(it.index as usize)?.person.clone(), it.reason))));
        }
        members = page.representatives.iter().filter_map(|index| members.get(*index as usize).cloned()).collect();
    }
    Ok(Some(found))
}

/// How the members of an existing room differ from those of its conversation. The lists hold ids.
#[derive(Default, Debug, PartialEq, Eq)]
pub(super) struct MemberChanges {
    /// The members whom an import added, and whom this export does not list.
    pub(super) removed: Vec<String>,
    /// The members whom an import gave a higher role than this export does.
    pub(super) demoted: Vec<String>,
    /// The listed users who are not members.
    pub(super) added: Vec<String>,
    /// The members who stay, although they could not read the conversation. The room must get no new history.
    pub(super) outsiders: Vec<String>,
    /// Whether the conversation has become private, so that an owner must first make its room private.
    pub(super) is_too_public: bool,
}

impl MemberChanges {
    /// `lists_members` is false if the export does not say who the conversation's members are.
    pub(super) fn new(
        request: &ImportRoomRequest,
        room: &PreviewImportRoomResponse,
        earlier: &Earlier,
        lists_members: bool,
    ) -> Self {
        let mut changes = Self::default();
        let is_empty = room.members.is_empty() && room.unlisted_members == 0 && !room.in_use;
        changes.is_too_public = room.visibility() == Visibility::Public
            && request.visibility() != Visibility::Public
            && !(is_empty && earlier.can_repair);
        if request.visibility() == Visibility::Direct || changes.is_too_public || room.closed {
            return changes;
        }
        let roles: HashMap<&String, Role> = request.members.iter().map(|it| (&it.person, it.role())).collect();
        let can_remove = earlier.can_repair && lists_members;
        for member @ ImportedRoomMember { person, imported, .. } in &room.members {
            let account = earlier.people.get(person);
            let needs_membership = request.visibility() != Visibility::Public
                || account.is_some_and(|account| account.zone() == Zone::Outside);
            // The roles are numbered from the owner downwards.
            let (given, listed) = (member.imported_role(), roles.get(person).copied().unwrap_or_default());
            let list = match listed {
                _ if *imported && earlier.is_outdated => continue,
                Role::Unspecified if *imported && can_remove && (needs_membership || given == Role::Owner) => {
                    &mut changes.removed
                }
                Role::Unspecified if needs_membership && account.is_none_or(|it| !it.inactive && !it.bot) => {
                    &mut changes.outsiders
                }
                Role::Member | Role::Guest if can_remove && given != Role::Unspecified && given < listed => {
                    &mut changes.demoted
                }
                _ => continue,
            };
            list.push(person.clone());
        }
        let current: HashSet<&String> = room.members.iter().map(|member| &member.person).collect();
        let listed = request.members.iter().filter(|it| it.role() != Role::Unspecified && !earlier.is_outdated);
        changes.added = listed.filter(|it| !current.contains(&it.person)).map(|it| it.person.clone()).collect();
        changes
    }
}
