//! Finds the users and groups that a message mentions by name, such as `@bob` or `<!subteam^S1|@oncall>`.
//!
//! A name can match only a member of the room, or a group that the policy lets the sender see. The text stays as it was
//! sent, and the sender never learns what was found.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::limits::{MAX_MENTION_GROUPS, MAX_MENTIONS, MAX_PAGE};
use hansard_domain::{GroupId, PersonId, RoomId};
use hansard_proto::rpc::Status;
use hansard_proto::v1;
use hansard_router_base::principal::Principal;
use hansard_slack::{Message, Reference};
use tokio::time::timeout;

use super::sender::Sender;

/// How long a message waits for its lookups. An alert is then posted with the mentions that were found so far.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);
/// The most pages of a room's members, and of custom groups, that are read for one message.
const MAX_PAGES: usize = 5;
/// The most names that are looked up among directory groups for one message. Each takes a call.
const MAX_GROUP_QUERIES: usize = 2 * MAX_MENTION_GROUPS;
/// The longest name that is looked up, in bytes. It is the limit of a query.
const MAX_NAME_BYTES: usize = 128;

/// Adds the ids for a message's `references` to its `mentioned` and `mentioned_groups`.
pub(super) async fn resolve(sender: &Sender<'_>, room: RoomId, message: &mut Message) {
    let mut open = std::mem::take(&mut message.references);
    open.retain(|reference| match (reference.is_group, reference.id.parse::<GroupId>()) {
        (true, Ok(group)) => {
            add(&mut message.mentioned_groups, &group.to_string(), MAX_MENTION_GROUPS);
            false
        }
        _ => reference.id.parse::<PersonId>().is_err(),
    });
    if open.is_empty() {
        return;
    }
    // Nodes let a webhook's bot only post (ADR 54), so that its secret gives no access to the directory. These reads
    // are the router's own. They keep the bot's id, so that information barriers and zones apply.
    let reader = Principal { owner: None, operator: false, ..sender.who.clone() };
    let reader = Sender { who: &reader, ..*sender };
    let lookups = async {
        let users = find_users(&reader, room, &mut open, &mut message.mentioned).await;
        find_groups(&reader, open, &mut message.mentioned_groups).await.and(users)
    };
    match timeout(LOOKUP_TIMEOUT, lookups).await {
        Ok(Ok(())) => {}
        Ok(Err(why)) => tracing::warn!(%room, error = why.message, "cannot look up mentions; posting without them"),
        Err(_) => tracing::warn!(%room, "the lookup of mentions timed out; posting without them"),
    }
}

/// Moves the references that name exactly one active member from `open` to `found`.
async fn find_users(
    reader: &Sender<'_>,
    room: RoomId,
    open: &mut Vec<Reference>,
    found: &mut Vec<String>,
) -> Result<(), Status> {
    let names = open.iter().filter(|reference| !reference.is_group).flat_map(keys);
    let mut candidates: HashMap<String, Vec<(Match, String)>> = names.map(|key| (key, Vec::new())).collect();
    if candidates.is_empty() {
        return Ok(());
    }
    let mut list = v1::ListMembersRequest { room: room.to_string(), page_size: MAX_PAGE as i32, ..Default::default() };
    for _ in 0..MAX_PAGES {
        let page = reader.call(&list).await?;
        let ids = page.members.into_iter().map(|member| member.person).collect();
        for person in reader.call(&v1::GetPeopleRequest { ids }).await?.people.iter().filter(|person| !person.inactive)
        {
            for (quality, handle) in handles(person) {
                if let Some(matches) = candidates.get_mut(&handle) {
                    matches.push((quality, person.id.clone()));
                }
            }
        }
        list.page_token = page.next_page_token;
        if list.page_token.is_empty() {
            break;
        }
    }
    open.retain(|reference| {
        let user = keys(reference).filter(|_| !reference.is_group).find_map(|key| only_best(candidates.get(&key)?));
        user.inspect(|user| add(found, user, MAX_MENTIONS)).is_none()
    });
    Ok(())
}

/// How a name matches a user, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Whole,
    /// The part of an address before the `@`.
    LocalPart,
    FullName,
}

fn handles(person: &v1::Person) -> Vec<(Match, String)> {
    let mut handles = vec![(Match::FullName, key(&person.name))];
    for handle in [&person.user_name, &person.subject, &person.email, &person.slack_id] {
        handles.push((Match::Whole, key(handle)));
        handles.extend(handle.split_once('@').map(|(local, _)| (Match::LocalPart, key(local))));
    }
    handles
}

/// Returns the user with the best match, unless another user's is as good.
fn only_best(matches: &[(Match, String)]) -> Option<&str> {
    let (quality, user) = matches.iter().min()?;
    matches.iter().all(|other| other.0 != *quality || other.1 == *user).then_some(user)
}

async fn find_groups(reader: &Sender<'_>, mut open: Vec<Reference>, found: &mut Vec<String>) -> Result<(), Status> {
    if open.is_empty() {
        return Ok(());
    }
    // Words such as `@timestamp` must not use up the queries for a certain mention.
    open.sort_by_key(|reference| !reference.is_group);
    let mut groups = HashMap::new();
    let mut list = v1::ListCustomGroupsRequest { page_size: MAX_PAGE as i32, ..Default::default() };
    for _ in 0..MAX_PAGES {
        let page = reader.call(&list).await?;
        groups
            .extend(page.groups.into_iter().filter(|group| !group.shadowed).map(|group| (key(&group.name), group.id)));
        list.page_token = page.next_page_token;
        if list.page_token.is_empty() {
            break;
        }
    }
    let mut queries = 0;
    for reference in &open {
        for name in keys(reference) {
            if !groups.contains_key(&name) && queries < MAX_GROUP_QUERIES {
                queries += 1;
                let query = name.replace('-', " ");
                let list = v1::ListGroupsRequest { query, page_size: MAX_PAGE as i32, ..Default::default() };
                groups.extend(reader.call(&list).await?.groups.into_iter().map(|group| (key(&group.name), group.id)));
            }
            if let Some(group) = groups.get(&name) {
                add(found, group, MAX_MENTION_GROUPS);
                break;
            }
        }
    }
    Ok(())
}

/// Returns the names to try for a reference, in order. The id of another messenger serves as a name too.
fn keys(reference: &Reference) -> impl Iterator<Item = String> {
    let is_valid = |name: &String| name.len() <= MAX_NAME_BYTES && name.contains(char::is_alphanumeric);
    [key(&reference.id), key(&reference.name)].into_iter().filter(is_valid)
}

/// Ignores case, and lets a hyphen stand for the space that a mention cannot contain.
fn key(name: &str) -> String {
    name.trim().to_lowercase().replace(' ', "-")
}

fn add(ids: &mut Vec<String>, id: &str, max_ids: usize) {
    if ids.len() < max_ids && !ids.iter().any(|other| other == id) {
        ids.push(id.to_owned());
    }
}
