//! Finds where access in Hansard differs from that in the source, and predicts the refusals that protect it.

use std::collections::{HashMap, HashSet};

use hansard_client::v1::{Import, Role, Zone};
use hansard_import::{Conversation, ConversationKind, Export};
use serde::Serialize;

use super::mapping::{Mapping, Participant, account_name};
use super::rooms;
use super::survey::Survey;

/// A difference between who can read or manage something in the source and in Hansard.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AccessChange {
    /// `guest_is_employee`, `first_visitor_owns`, `made_private`, `archived_for_members` or `no_owner`.
    pub kind: &'static str,
    /// The name of a room or an account.
    pub name: String,
    pub description: String,
    /// Whether a user gains access, which an operator should prevent first.
    pub is_wider: bool,
}

/// Something that the cluster is expected to refuse.
#[derive(Debug, Serialize)]
pub struct ExpectedRefusal {
    pub room: String,
    /// The reason that the report will have.
    pub reason: &'static str,
    pub description: String,
}

/// Returns the changes of access, the wider ones first. Most are known only with a `mapping`.
pub(super) fn changes(survey: &Survey, mapping: Option<&Mapping>) -> Vec<AccessChange> {
    let mut changes = Vec::new();
    let mut add = |kind: &'static str, is_wider: bool, name: &str, description: &str| {
        changes.push(AccessChange { kind, name: name.to_owned(), description: description.to_owned(), is_wider });
    };
    for restriction in &survey.restrictions {
        let description = match &restriction.outsider {
            Some(user) => format!("becomes private, because the export does not show that {user} could join it"),
            None => "becomes private, because the export's list of users is incomplete".to_owned(),
        };
        add("made_private", false, &restriction.name, &description);
    }
    let Some(mapping) = mapping else { return changes };
    for Participant { user, account, .. } in &mapping.0 {
        let Ok(account) = account else { continue };
        let is_employee = !account.inactive && account.zone() != Zone::Outside;
        if user.is_guest && is_employee && survey.contents.public_channels > 0 {
            let description = "is a guest in the export, but this account can join every public room; make it an \
                               external user's account, or pass --private";
            add("guest_is_employee", true, account_name(account), description);
        }
    }
    let accounts = rooms::matched_accounts(mapping);
    for room in survey.rooms.iter().filter(|room| room.conversation.kind != ConversationKind::Direct) {
        let Conversation { name, kind, is_archived, .. } = &room.conversation;
        let members = rooms::request(room, &accounts, survey.filter.now_us).members;
        let has_members = members.iter().any(|member| member.role() != Role::Unspecified);
        if *kind == ConversationKind::Public && !has_members {
            let description = "has no member with an account, so the first user who joins becomes its owner; match a \
                               member, or pass --private";
            add("first_visitor_owns", true, name, description);
        } else if *kind == ConversationKind::Public && *is_archived {
            add("archived_for_members", false, name, "is archived, so only its members can read it");
        }
        if has_members && members.iter().all(|member| member.role() != Role::Owner) {
            add("no_owner", false, name, "has no owner, until an operator names one with `hansard room owner`");
        }
    }
    changes.sort_by_key(|change| !change.is_wider);
    changes
}

/// Returns the approved imports of the export's workspace, which may have created its rooms.
pub(super) fn approved_imports<'a>(imports: &'a [Import], survey: &'a Survey) -> impl Iterator<Item = &'a Import> {
    imports.iter().filter(|import| {
        let manifest = import.manifest.as_ref();
        import.expires.is_some()
            && manifest.is_some_and(|it| it.source == survey.source && it.workspace == survey.workspace)
    })
}

/// Predicts refusals from what an operator can see. `public_names` has the public rooms' names in lower case.
pub(super) fn expected_refusals(
    export: &Export,
    survey: &Survey,
    mapping: &Mapping,
    imports: &[Import],
    public_names: &HashSet<String>,
) -> Vec<ExpectedRefusal> {
    let accounts: HashMap<&str, _> =
        mapping.0.iter().filter_map(|it| Some((it.user.id.as_str(), it.account.as_ref().ok()?))).collect();
    let is_member = |conversation: &Conversation, account: &str| {
        conversation.members.iter().any(|id| accounts.get(id.as_str()).is_some_and(|member| member.id == account))
    };
    let earlier: Vec<_> = approved_imports(imports, survey).filter_map(|import| import.manifest.as_ref()).collect();
    // A user who left after the oldest of these exports may have been imported as a member.
    let since_us = earlier.iter().filter(|it| it.sha256 != survey.sha256).filter_map(|it| it.last);
    let since_us = since_us.map(|last| last.seconds.saturating_mul(1_000_000)).min().unwrap_or(i64::MAX);
    let mut departed: HashMap<&str, Vec<&str>> = HashMap::new();
    for (conversation, user, _) in export.departures().filter(|(.., time_us)| *time_us >= since_us) {
        departed.entry(conversation).or_default().push(user);
    }
    let mut refusals = Vec::new();
    for room in &survey.rooms {
        let conversation = &room.conversation;
        let mut add = |reason, description| {
            refusals.push(ExpectedRefusal { room: conversation.name.clone(), reason, description })
        };
        let outsider = |id: &str| accounts.get(id).copied().filter(|account| !is_member(conversation, &account.id));
        if conversation.kind == ConversationKind::Direct && conversation.members.len() == 2 {
            for account in room.authors.iter().filter_map(|id| outsider(id)) {
                add("NOT_MEMBER", format!("what {} wrote as a third user is left out", account_name(account)));
            }
        }
        if conversation.kind != ConversationKind::Private {
            continue;
        }
        if !earlier.is_empty() && public_names.contains(&conversation.name.to_lowercase()) {
            let description =
                "a public room has this name; if an earlier import created it, make the room private first";
            add("ROOM_EXISTS", description.to_owned());
        }
        let mut users = departed.remove(conversation.id.as_str()).unwrap_or_default();
        users.sort_unstable();
        for account in users.into_iter().filter_map(outsider).filter(|account| !account.inactive) {
            let name = account_name(account);
            add("ALREADY_MEMBER", format!("{name} has left since an earlier import; remove them from the room first"));
        }
    }
    refusals
}
