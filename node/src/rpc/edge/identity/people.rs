//! Resolves, reads and lists the users in `meta`.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::level::DAILY_QUOTAS;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::imports::expected_account;
use hansard_domain::meta::identity::{self, AccountAction, Attribute};
use hansard_domain::meta::{self as domain, MetaAction, MetaOutcome};
use hansard_domain::placement::HomeSlots;
use hansard_domain::read::Listing;
use hansard_domain::{PersonId, Refusal, RequestId};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{profile, visibility::Visibility};
use crate::rpc::refusals;
use crate::{
    error::invalid,
    meta,
    rpc::{
        caller::Principal,
        params::limit,
        replicas::{read_meta, replica},
        reply,
    },
    shard::MetaShard,
    state::Node,
};

/// Resolves an issuer and subject to a user, and creates the user unless `only_known` is set. Any replica can resolve
/// an existing user. `caller` is `None` for a user who is signing in.
pub(crate) async fn resolve(
    node: &Arc<Node>,
    caller: Option<Principal>,
    params: &wire::ResolvePerson,
) -> Result<wire::PersonView, Status> {
    let replica = replica(node)?;
    let visibility = Visibility::of(node, caller);
    if caller.is_some() && !params.verified_email.is_empty() {
        return Err(invalid("only a user who signs in has a verified address"));
    }
    if visibility.is_limited() {
        // A user that the policy hides is reported as unknown, and a restricted caller's lookup never creates a user.
        let found = known(node, params).await?;
        let person = id_of_bytes("person", &found.person)?;
        let is_visible = replica.read_applied(move |_| visibility.sees(person)).await.map_err(reply::reading)?;
        return if is_visible { Ok(found) } else { Err(status::from_refusal(Refusal::PersonUnknown)) };
    }
    let (issuer, subject) = (params.issuer.clone(), params.subject.clone());
    let (lookup, former) = (params.clone(), params.former_subject.clone());
    let now_us = node.member.seams.clock.now_us();
    let query = move |rows: &ShardRows| {
        let known = domain::find_person(rows, &lookup.issuer, &lookup.subject)?;
        let before = match former.is_empty() {
            true => None,
            false => domain::find_person(rows, &lookup.issuer, &former)?,
        };
        let expected = match known.is_none() && before.is_none() && !lookup.verified_email.is_empty() {
            true => expected_account(rows, &lookup.verified_email, now_us)?,
            false => None,
        };
        Ok((known, before.map(|before| before.person).or(expected)))
    };
    let found =
        if params.confirmed { meta::read(&node.member, query).await } else { replica.read_applied(query).await };
    match found.map_err(reply::reading)? {
        (Some(known), before) if before.is_none_or(|before| before == known.person) => {
            let signs_in = caller.is_none() && !params.only_known;
            if signs_in && known.account.attributes.has(Attribute::Awaited) {
                // Record the first sign-in before admitting the user. After that, a change in the directory is not
                // enough to give the account to someone else.
                let (person, changes) = (known.person, identity::first_sign_in_change());
                let first_sign_in = AccountAction::ChangeAccount { person, revision: 0, changes };
                return change_and_resolve(node, &replica, params, first_sign_in).await;
            }
            return Ok(view(known));
        }
        (_, Some(person)) => {
            // The user exists under a former subject, or an import expects them, so link the subject to that account.
            let link = AccountAction::LinkSubject { person, issuer, subject };
            return change_and_resolve(node, &replica, params, link).await;
        }
        (_, None) => {}
    }
    if params.only_known {
        return known(node, params).await;
    }
    let births = node.member.view().map(|view| HomeSlots::of(&view)).unwrap_or_default();
    let person = births.person(&params.site, PersonId::from_bytes(node.member.random_bytes()));
    let action = MetaAction::EnrollPerson { person, issuer: issuer.clone(), subject: subject.clone() };
    let bounded = node.member.has_level(DAILY_QUOTAS);
    let actor = caller.filter(|_| bounded).map_or(PersonId::SYSTEM, |caller| caller.person);
    let command = meta::command(&node.member, actor, RequestId::from_bytes(node.member.random_bytes()), action);
    if caller.is_some_and(|caller| !caller.operator && !caller.provision) {
        // Confirm leadership before recording the subject, so that attempts in an isolated office do not fill the
        // profile history.
        replica.read(|_| Ok(())).await.map_err(reply::reading)?;
        Box::pin(profile::record(node, &command)).await?;
    }
    let outcome = replica.propose(command).await.map_err(reply::proposing)?;
    match outcome {
        MetaOutcome::Enrolled { person, epoch, not_before_s, .. } => Ok(wire::PersonView {
            person: bytes(person),
            epoch,
            issuer,
            subject,
            not_before_s,
            ..wire::PersonView::default()
        }),
        MetaOutcome::Refused(refusal) => Err(refusals::recorded(refusal)),
        MetaOutcome::Committed { .. } => Err(status::unknown_outcome("unexpected response type from meta")),
    }
}

/// Applies an account change as the system, then resolves the subject again.
async fn change_and_resolve(
    node: &Node,
    replica: &MetaShard,
    params: &wire::ResolvePerson,
    change: AccountAction,
) -> Result<wire::PersonView, Status> {
    match replica.propose(meta::by_system(&node.member, MetaAction::Account(change))).await.map_err(reply::proposing)? {
        MetaOutcome::Refused(refusal) => Err(refusals::recorded(refusal)),
        _ => known(node, params).await,
    }
}

/// Looks up an existing user. A miss is never reported from a replica that may lag.
async fn known(node: &Node, params: &wire::ResolvePerson) -> Result<wire::PersonView, Status> {
    let (issuer, subject) = (params.issuer.clone(), params.subject.clone());
    let found = read_meta(node, move |rows| domain::find_person(rows, &issuer, &subject)).await?;
    found.map(view).ok_or_else(|| status::from_refusal(Refusal::PersonUnknown))
}

/// Reads users by id, omitting unknown ids. Routers read a single id to check that the user exists. An isolated office
/// cannot deny that, because the user may have been created elsewhere during the partition.
pub(crate) async fn read(
    node: &Arc<Node>,
    caller: Principal,
    params: &wire::ReadPeople,
) -> Result<wire::PersonPage, Status> {
    if params.people.len() > MAX_PAGE {
        return Err(invalid(format!("a request can name at most {MAX_PAGE} users")));
    }
    let ids: Vec<PersonId> = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<_, _>>()?;
    let only_open = params.only_open;
    let query = move |rows: &ShardRows, visibility: &Visibility| match only_open {
        true => visibility.filter_visible(by_ids(rows, ids)?),
        false => by_ids(rows, ids)?.into_iter().map(|person| visibility.restrict_profile(person)).collect(),
    };
    let is_isolated = meta::is_isolated(&node.member);
    let people = read_as(node, caller, query).await?;
    if is_isolated && people.is_empty() && params.people.len() == 1 && !only_open {
        return Err(status::office_isolated(&node.member.local.site));
    }
    Ok(wire::PersonPage { people: people.into_iter().map(view).collect(), ..wire::PersonPage::default() })
}

/// Returns the users with these ids in the same order, omitting unknown ids. Does not check visibility.
pub(crate) fn by_ids(
    rows: &ShardRows,
    ids: impl IntoIterator<Item = PersonId>,
) -> Result<Vec<domain::PersonView>, StoreError> {
    ids.into_iter().filter_map(|id| domain::person(rows, id).transpose()).collect()
}

/// Lists a page of the users that the caller may see. `params.users` leaves out bots and accounts without a user name.
pub(crate) async fn scan(
    node: &Arc<Node>,
    caller: Principal,
    params: &wire::ScanPeople,
) -> Result<wire::PersonPage, Status> {
    let (after, limit, users) = (optional_id_of_bytes("after", &params.after)?, limit(params.limit), params.users);
    let query = move |rows: &ShardRows, visibility: &Visibility| {
        let (mut people, last) = page(rows, visibility, after, limit)?;
        if users {
            people.retain(|person| {
                let known = &person.account.attributes;
                known.has(Attribute::UserName) && !known.has(Attribute::Bot)
            });
        }
        Ok((people, last, if users { identity::count_users(rows)? } else { 0 }))
    };
    let (people, last, total) = read_as(node, caller, query).await?;
    let (more, next) = (last.is_some(), last.map(bytes).unwrap_or_default());
    Ok(wire::PersonPage { people: people.into_iter().map(view).collect(), more, next, total })
}

/// Returns the users on a page that the caller may see. If there are more pages, also returns the last user scanned,
/// who may be hidden from the caller.
pub(crate) fn page(
    rows: &ShardRows,
    visibility: &Visibility,
    after: Option<PersonId>,
    limit: usize,
) -> Result<(Vec<domain::PersonView>, Option<PersonId>), StoreError> {
    let Listing { mut items, more } = domain::list_people(rows, after, limit)?;
    let last = items.last().filter(|_| more).map(|person| person.person);
    if !visibility.lists_imported(rows)? {
        items.retain(|person| !person.account.attributes.has(Attribute::Imported));
    }
    Ok((visibility.filter_visible(items)?, last))
}

/// Like [`read_meta`], but also passes the caller's visibility filter to `query`.
pub(crate) async fn read_as<T: Send + 'static>(
    node: &Node,
    caller: Principal,
    query: impl FnOnce(&ShardRows, &Visibility) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    let visibility = Visibility::of(node, Some(caller));
    read_meta(node, move |rows| query(rows, &visibility)).await
}

/// Like [`read_as`], but returns `None` for external users. Use it for internal data, such as the company's groups.
pub(crate) async fn read_internal<T: Send + 'static>(
    node: &Node,
    caller: Principal,
    query: impl FnOnce(&ShardRows, &Visibility) -> Result<T, StoreError> + Send + 'static,
) -> Result<Option<T>, Status> {
    read_as(node, caller, |rows, visibility| (!visibility.is_external()?).then(|| query(rows, visibility)).transpose())
        .await
}

pub(crate) fn view(person: domain::PersonView) -> wire::PersonView {
    wire::PersonView {
        person: bytes(person.person),
        epoch: person.epoch.epoch,
        issuer: person.issuer,
        subject: person.subject,
        not_before_s: person.epoch.not_before_s,
        account: if person.account.revision == 0 { Bytes::new() } else { person.account.encode().into() },
        notice: person.notice,
    }
}
