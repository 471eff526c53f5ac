//! Handles calls about accounts, credentials, groups and approval requests, all of which are stored in `meta`.

use std::sync::Arc;

use hansard_domain::level::UPLOAD_SECRET;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::cluster::failover::OFFICE_REACHABLE;
use hansard_domain::meta::compliance::approvals::{self, ApprovalAction};
use hansard_domain::meta::compliance::imports::is_locked_account;
use hansard_domain::meta::identity::{self, AccountAction, CredentialKind, InvitationAction, NotesKind};
use hansard_domain::meta::{self as domain, Approval, MetaAction, MetaCommand, MetaOutcome};
use hansard_domain::read::Listing;
use hansard_domain::{CredentialId, GroupId, Kind, PersonId, Refusal, RequestId};
use hansard_policy::decide_meta;
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{
    deferrals,
    people::{read_internal, view},
    profile,
    profile_changes::ProfileBefore,
    social,
    visibility::Visibility,
};
use crate::{
    error::invalid,
    meta, office,
    placement::failover,
    rpc::{
        caller::{Principal, no_principal},
        edge::compliance::audit,
        params::limit,
        refusals,
        replicas::{read_meta, replica},
        reply,
    },
    state::Node,
};

/// The maximum number of index chunks that one search scans for users visible to the caller. A chunk has thousands of
/// words.
const MAX_SEARCH_CHUNKS: usize = 8;

/// Applies an account change if the caller is authorised. Without a principal, a router can only accept an
/// invitation, or request a guest's password reset.
pub(crate) async fn change(
    node: &Arc<Node>,
    principal: Option<Principal>,
    params: &wire::ChangeMeta,
) -> Result<wire::MetaChanged, Status> {
    let replica = replica(node)?;
    let request: RequestId = id_of_bytes("request_id", &params.request_id)?;
    let kind = u16::try_from(params.kind).ok().and_then(Kind::from_number).ok_or_else(|| invalid("no such kind"))?;
    let action = MetaAction::decode_user_action(kind, &params.content).map_err(|error| invalid(error.to_string()))?;
    // Replicas that run an earlier release could not decode this action.
    if !node.member.has_level(action.min_level()) {
        return Err(status::from_refusal(Refusal::LevelTooLow));
    }
    let caller = match (principal, &action) {
        (Some(principal), _) => Some(principal.into()),
        (None, MetaAction::Account(AccountAction::AcceptInvitation { person, .. })) => {
            Some(hansard_policy::Principal { person: *person, operator: false, provision: false })
        }
        (None, MetaAction::Account(AccountAction::Invitation(InvitationAction::RequestLink { .. }))) => None,
        (None, _) => return Err(no_principal()),
    };
    let actor = caller.map_or(PersonId::SYSTEM, |caller| caller.person);
    let permit = match decide_meta(caller.as_ref(), action.clone()) {
        Ok(permit) => permit,
        Err(refusal) => return Err(refusals::refuse(node, actor, refusal).await),
    };
    let rule = if failover::targets_reachable_office(&node.member, &replica, &action).await.map_err(reply::reading)? {
        OFFICE_REACHABLE
    } else {
        permit.rule().number()
    };
    let command = MetaCommand { rule, ..meta::command(&node.member, permit.actor(), request, permit.into_action()) };
    if let Some(office) = office::acting_for_meta(&node.member) {
        return deferrals::defer_command(node, office, command).await;
    }
    if let (Some(caller), MetaAction::Account(AccountAction::Social(action))) = (principal, &command.action) {
        social::check(node, caller, action).await?;
    }
    profile::check_status_end(node, &command).await?;
    let is_in_history = profile::record(node, &command).await?;
    let before = ProfileBefore::read(&replica, &action).await?;
    let (time_us, repeated) = match replica.propose(command).await.map_err(reply::proposing)? {
        MetaOutcome::Committed { time_us, repeated, .. } => (time_us, repeated),
        MetaOutcome::Refused(refusal) => {
            if is_in_history && refusal.is_final() {
                profile::note_refused(node, actor, request, refusal).await;
            }
            return Err(refusals::recorded(refusal));
        }
        MetaOutcome::Enrolled { .. } => return Err(status::unknown_outcome("unexpected response type from meta")),
    };
    let read_result = move |rows: &ShardRows| {
        let person = match &action {
            MetaAction::Account(AccountAction::MakeAccount { issuer, subject, .. }) => {
                domain::find_person(rows, issuer, subject)?
            }
            MetaAction::Account(AccountAction::AcceptInvitation { invitation, person, .. }) => {
                let created = domain::person(rows, *person)?;
                // If no account was created, the invitation set a new password for an existing account.
                created.or(domain::find_person(rows, identity::OWN_ISSUER, &invitation.to_string())?)
            }
            MetaAction::Account(action) => {
                action.person().map(|person| domain::person(rows, person)).transpose()?.flatten()
            }
            _ => None,
        };
        let act = match (&action, action.approval()) {
            (MetaAction::Account(AccountAction::Approve(act) | AccountAction::Reject(act)), _) => Some(*act),
            (_, Approval::Required | Approval::Conditional) => approvals::approval_requested_at(rows, time_us)?,
            (_, Approval::NotNeeded | Approval::Implicit | Approval::Prior) => None,
        };
        let row = act.map(|act| approvals::approval_request(rows, act)).transpose()?.flatten();
        Ok((person, act, row))
    };
    let (person, act, row) = replica.read_applied(read_result).await.map_err(reply::reading)?;
    if let Some((before, after)) = before.zip(person.as_ref()) {
        before.announce(node, after, repeated);
    }
    // The row of an import's request lacks the manifest. Without the row, the router reads the request from the list.
    let row = row.filter(|row| !matches!(row.action, ApprovalAction::Import(_)));
    let (act, act_row) = (act.unwrap_or_default(), row.map(|row| row.encode().into()).unwrap_or_default());
    Ok(wire::MetaChanged { time_us, repeated, person: person.map(view), act, act_row })
}

/// Finds users by user name, external id or search query.
pub(crate) async fn find(
    node: &Arc<Node>,
    caller: Option<Principal>,
    params: &wire::FindAccounts,
) -> Result<wire::PersonPage, Status> {
    let (criteria, limit, visibility) = (params.clone(), limit(params.limit), Visibility::of(node, caller));
    let read_rows = move |rows: &ShardRows| {
        if criteria.user_name.is_empty() && criteria.external_id.is_empty() {
            return search(rows, &visibility, &criteria.query, criteria.after.to_vec(), limit);
        }
        let found = match criteria.user_name.is_empty() {
            false => identity::person_by_user_name(rows, &criteria.user_name)?,
            true => identity::person_by_external_id(rows, &criteria.external_id)?,
        };
        Ok(identity::SearchPage { items: visibility.filter_visible(found.into_iter().collect())?, next: Vec::new() })
    };
    let found = read_meta(node, read_rows).await?;
    let people = found.items.into_iter().map(view).collect();
    Ok(wire::PersonPage { people, more: !found.next.is_empty(), next: found.next.into(), total: 0 })
}

/// Returns one page of a user search. The cursor contains a word and a user id, so it must point at a user on the page
/// to avoid revealing a hidden one. If that is not possible, the search ends without a cursor.
pub(crate) fn search(
    rows: &ShardRows,
    visibility: &Visibility,
    query: &str,
    mut after: Vec<u8>,
    limit: usize,
) -> Result<identity::SearchPage<domain::PersonView>, StoreError> {
    let (mut items, lists_imported) = (Vec::new(), visibility.lists_imported(rows)?);
    let is_listed = |person: PersonId| -> Result<bool, StoreError> {
        Ok(visibility.sees(person)? && (lists_imported || !is_locked_account(rows, person)?))
    };
    for _ in 0..MAX_SEARCH_CHUNKS {
        let remaining = limit - items.len();
        let found = identity::find_people(rows, query, &after, remaining, is_listed)?;
        items.extend(found.items);
        if !visibility.is_limited() || items.len() == limit || found.next.is_empty() {
            return Ok(identity::SearchPage { items, next: found.next });
        }
        after = found.next;
    }
    Ok(identity::SearchPage { items, next: Vec::new() })
}

/// Reads credentials by id, with the users they authenticate, or lists one user's credentials. Reading by id needs no
/// principal, because a router does so to authenticate a client.
pub(crate) async fn credentials(
    node: &Arc<Node>,
    principal: Option<Principal>,
    params: &wire::ReadCredentials,
) -> Result<wire::CredentialPage, Status> {
    let replica = replica(node)?;
    if let Some(person) = optional_id_of_bytes::<PersonId>("person", &params.person)? {
        let caller = principal.ok_or_else(no_principal)?;
        let found = credentials_of(node, caller, person).await?;
        let required = replica.view().borrow().policy.spec().second_factor;
        let user = replica.read_applied(move |rows| domain::person(rows, person)).await.map_err(reply::reading)?;
        let second_factor_required = user.is_some_and(|user| {
            let account = &user.account.attributes;
            let has_role = account.has(identity::Attribute::Operator) || account.has(identity::Attribute::Officer);
            required.applies(caller.operator || has_role, identity::delegation::is_guest(account))
        });
        let to_view = |(id, row): (CredentialId, identity::Credential)| {
            // A listing does not need password hashes, so they are left out.
            let row = identity::Credential { data: Default::default(), ..row };
            wire::CredentialView { id: bytes(id), row: row.encode().into(), person: None }
        };
        return Ok(wire::CredentialPage {
            credentials: found.into_iter().map(to_view).collect(),
            second_factor_required,
        });
    }
    if params.ids.len() > MAX_PAGE {
        return Err(invalid(format!("a request can name at most {MAX_PAGE} credentials")));
    }
    let mut ids: Vec<CredentialId> = params.ids.iter().map(|id| id_of_bytes("ids", id)).collect::<Result<_, _>>()?;
    if !params.session.is_empty() {
        let session = params.session.clone();
        ids.extend(read_meta(node, move |rows| identity::credential_by_session(rows, &session)).await?);
    }
    if ids == [identity::UPLOAD_SECRET_ID] {
        create_upload_secret(node).await?;
    }
    let read_rows = |ids: Vec<CredentialId>| {
        move |rows: &ShardRows| -> Result<Vec<_>, StoreError> {
            let mut found = Vec::with_capacity(ids.len());
            for id in ids {
                let Some(row) = identity::credential(rows, id)? else { continue };
                let person = domain::person(rows, row.person)?;
                found.push((id, row, person));
            }
            Ok(found)
        }
    };
    // Any replica can return a credential that it has. A miss must be confirmed by the leader, because this replica may
    // lag.
    let mut found = match params.confirmed {
        true => Vec::new(),
        false => replica.read_applied(read_rows(ids.clone())).await.map_err(reply::reading)?,
    };
    if found.len() < ids.len() {
        found = read_meta(node, read_rows(ids)).await?;
    }
    let now_s = node.member.seams.clock.now_us().div_euclid(1_000_000);
    let credentials = found.into_iter().map(|(id, row, person)| {
        if should_record_use(&row, now_s) && !meta::is_isolated(&node.member) {
            record_use(node, id);
        }
        wire::CredentialView { id: bytes(id), row: row.encode().into(), person: person.map(view) }
    });
    Ok(wire::CredentialPage { credentials: credentials.collect(), second_factor_required: false })
}

/// Creates the cluster's upload secret when a router first asks for it.
async fn create_upload_secret(node: &Node) -> Result<(), Status> {
    let (replica, id, kind) = (replica(node)?, identity::UPLOAD_SECRET_ID, CredentialKind::UploadSecret);
    let stored = replica.read_applied(move |rows| identity::credential(rows, id)).await.map_err(reply::reading)?;
    if stored.is_some_and(|row| row.kind == kind) || !node.member.has_level(UPLOAD_SECRET) {
        return Ok(());
    }
    let secret: [u8; 32] = node.member.random_bytes();
    let (person, attributes, data) = (PersonId::SYSTEM, Default::default(), secret.to_vec().into());
    let create = MetaAction::Account(AccountAction::MakeCredential { id, kind, person, attributes, data });
    replica.propose(meta::by_system(&node.member, create)).await.map(drop).map_err(reply::proposing)
}

/// Lists a user's credentials. The caller must be that user, the bot's owner or an operator.
pub(crate) async fn credentials_of(
    node: &Arc<Node>,
    caller: Principal,
    person: PersonId,
) -> Result<Vec<(CredentialId, identity::Credential)>, Status> {
    let read_rows = move |rows: &ShardRows| {
        let known = domain::person(rows, person)?;
        let owner = known.and_then(|known| known.account.attributes.id(identity::Attribute::Owner));
        let own = caller.person == person || owner == Some(caller.person);
        match own || caller.operator {
            true => Ok(Some((identity::credentials_of(rows, person)?, own))),
            false => Ok(None),
        }
    };
    let found = read_meta(node, read_rows).await?;
    let (found, own) = found.ok_or_else(|| status::from_refusal(Refusal::NotOperator))?;
    if !own {
        audit::record_list_access(node, caller, format!("credentials of {person}")).await?;
    }
    deferrals::with_deferred_changes(node, person, found).await
}

/// Returns whether this is an unexpired session or token with no recorded use in the last 24 hours.
fn should_record_use(row: &identity::Credential, now_s: i64) -> bool {
    let last_used_s = row.attributes.number(identity::Attribute::UsedS).unwrap_or(i64::MIN);
    let is_reusable = matches!(row.kind, CredentialKind::Browser | CredentialKind::Token);
    is_reusable && last_used_s <= now_s - 24 * 3_600 && row.expires_s() > now_s
}

/// Records in the background that a credential was used, so that its owner can spot the unused ones.
#[expect(clippy::disallowed_methods, reason = "ends with one proposal")]
fn record_use(node: &Arc<Node>, id: CredentialId) {
    let node = node.clone();
    tokio::spawn(async move {
        let used = MetaAction::Account(AccountAction::UseCredential(id));
        if let Err(error) = meta::propose(&node.member, meta::by_system(&node.member, used)).await {
            tracing::debug!(%error, "failed to record credential use");
        }
    });
}

/// Reads groups by id, name, external id or word prefix, or lists a page of all groups.
pub(crate) async fn groups(
    node: &Arc<Node>,
    caller: Principal,
    params: &wire::ReadGroups,
) -> Result<wire::GroupPage, Status> {
    let ids: Vec<GroupId> = params.groups.iter().map(|id| id_of_bytes("groups", id)).collect::<Result<_, _>>()?;
    if ids.len() > MAX_PAGE {
        return Err(invalid(format!("a request can name at most {MAX_PAGE} groups")));
    }
    let (limit, criteria) = (limit(params.limit), params.clone());
    if !criteria.query.is_empty() {
        let found = read_internal(node, caller, move |rows, _| {
            identity::find_groups(rows, &criteria.query, &criteria.after, limit)
        });
        let Some(found) = found.await? else { return Ok(wire::GroupPage::default()) };
        let (more, next) = (!found.next.is_empty(), found.next.into());
        return Ok(wire::GroupPage { groups: found.items.into_iter().map(group_view).collect(), more, next });
    }
    let after = optional_id_of_bytes("after", &params.after)?;
    let read_rows = move |rows: &ShardRows, _: &Visibility| {
        if !criteria.name.is_empty() || !criteria.external_id.is_empty() {
            let found = identity::find_group(rows, &criteria.name, &criteria.external_id)?;
            return Ok(Listing { items: found.into_iter().collect(), more: false });
        }
        if ids.is_empty() {
            return identity::groups(rows, after, limit);
        }
        let mut items = Vec::with_capacity(ids.len());
        for id in ids {
            items.extend(identity::group(rows, id)?);
        }
        Ok(Listing { items, more: false })
    };
    let Some(found) = read_internal(node, caller, read_rows).await? else { return Ok(wire::GroupPage::default()) };
    let groups = found.items.into_iter().map(group_view).collect();
    Ok(wire::GroupPage { groups, more: found.more, ..wire::GroupPage::default() })
}

fn group_view((id, row): identity::Group) -> wire::GroupView {
    wire::GroupView { group: bytes(id), row: row.encode().into() }
}

/// Lists a group's members, or a user's groups.
pub(crate) async fn memberships(
    node: &Arc<Node>,
    caller: Principal,
    params: &wire::ScanMemberships,
) -> Result<wire::MembershipPage, Status> {
    let of: PersonId = id_of_bytes("of", &params.of)?;
    let after: Option<PersonId> = optional_id_of_bytes("after", &params.after)?;
    let (groups, limit) = (params.groups, limit(params.limit));
    let read_rows = move |rows: &ShardRows, _: &Visibility| {
        let after = after.as_ref().map(PersonId::as_bytes);
        match groups {
            true => identity::groups_of(rows, of, after, limit),
            false => identity::members_of(rows, GroupId::from_bytes(*of.as_bytes()), after, limit),
        }
    };
    let Some(found) = read_internal(node, caller, read_rows).await? else { return Ok(wire::MembershipPage::default()) };
    let ids = found.items.into_iter().map(|id| bytes(PersonId::from_bytes(id))).collect();
    Ok(wire::MembershipPage { ids, more: found.more })
}

/// Reads the notes stored with accounts. Settings are readable only by their owner, and directory notes only by the
/// provisioner and operators.
pub(crate) async fn notes(
    node: &Arc<Node>,
    principal: Principal,
    params: &wire::ReadNotes,
) -> Result<wire::NotesPage, Status> {
    let people: Vec<PersonId> = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    if people.len() > MAX_PAGE {
        return Err(invalid(format!("a request can name at most {MAX_PAGE} users")));
    }
    let kind = u8::try_from(params.kind).ok().and_then(NotesKind::from_number);
    let kind = kind.ok_or_else(|| invalid("no such kind"))?;
    let is_allowed = match kind {
        NotesKind::Settings => people.iter().all(|person| *person == principal.person),
        NotesKind::Directory => principal.provision || principal.operator,
        // These notes belong to the digest worker.
        NotesKind::Digest => false,
    };
    if !is_allowed {
        return Err(status::from_refusal(Refusal::NotAllowed));
    }
    let read_rows = move |rows: &ShardRows| {
        let found = people.iter().map(|person| identity::notes(rows, *person, kind));
        found.collect::<Result<Vec<_>, _>>()
    };
    let found = read_meta(node, read_rows).await?;
    let notes = found.into_iter().map(|(revision, text)| wire::NotesView { revision, text }).collect();
    Ok(wire::NotesPage { notes })
}
