//! Legacy reads of users, groups, credentials and approval requests.

use bytes::Bytes;
use hansard_domain::PersonId;
use hansard_domain::meta::PersonView;
use hansard_proto::cluster::v1::{self as wire, node_call::Call, node_reply::Outcome};
use hansard_proto::convert::{bytes, people};
use hansard_proto::fields::{self, WordPosition};
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};

use crate::unary::{Cx, views};

/// Parses a pagination token, which holds the id of the last user or group on the previous page.
pub(super) fn after(token: &str) -> Result<Bytes, Fault> {
    Ok(fields::page_token::<PersonId>(token)?.map(bytes).unwrap_or_default())
}

fn after_word(token: &str) -> Result<Bytes, Fault> {
    Ok(token.parse::<WordPosition>()?.0.into())
}

/// Reads a page of users. Also returns the position of the next page, if there is one.
pub(super) async fn read_people(
    cx: &Cx<'_>,
    target: Target,
    call: Call,
) -> Result<(Vec<PersonView>, Option<Bytes>), Fault> {
    let Outcome::People(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let next = if page.next.is_empty() { page.people.last().map(|last| last.person.clone()) } else { Some(page.next) };
    Ok((page.people.iter().map(views::person).collect(), next.filter(|_| page.more)))
}

fn listed(cx: &Cx<'_>, found: &[PersonView]) -> Vec<v1::Person> {
    people::listed(found, cx.who.operator, cx.edge.clock().now_us())
}

pub(super) async fn get(
    cx: &Cx<'_>,
    target: Target,
    req: v1::GetPeopleRequest,
) -> Result<v1::GetPeopleResponse, Fault> {
    let wanted = if req.ids.is_empty() { vec![cx.who.person] } else { fields::people("ids", &req.ids)? };
    let wanted = wire::ReadPeople { people: wanted.into_iter().map(bytes).collect(), only_open: false };
    let (found, _) = read_people(cx, target, Call::ReadPeople(wanted)).await?;
    let shown = |person| people::seen_by(cx.who.person, person, cx.edge.clock().now_us());
    Ok(v1::GetPeopleResponse { people: found.iter().map(shown).collect() })
}

pub(super) async fn list(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListPeopleRequest,
) -> Result<v1::ListPeopleResponse, Fault> {
    let (limit, after) = (fields::page_size(req.page_size)?, after(&req.page_token)?);
    let (found, last) =
        read_people(cx, target, Call::ScanPeople(wire::ScanPeople { after, limit, users: false })).await?;
    let next_page_token = people::token_after(last.as_ref().and_then(convert::person), &found);
    Ok(v1::ListPeopleResponse { people: listed(cx, &found), next_page_token })
}

pub(super) async fn find(
    cx: &Cx<'_>,
    target: Target,
    req: v1::FindPeopleRequest,
) -> Result<v1::FindPeopleResponse, Fault> {
    let (query, limit) = (fields::query(&req.query)?.to_owned(), fields::page_size(req.page_size)?);
    let wanted = wire::FindAccounts { query, after: after_word(&req.page_token)?, limit, ..Default::default() };
    let (found, next) = read_people(cx, target, Call::FindAccounts(wanted)).await?;
    let next_page_token = WordPosition(next.unwrap_or_default().into()).to_string();
    Ok(v1::FindPeopleResponse { people: listed(cx, &found), next_page_token })
}

pub(super) async fn groups(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListGroupsRequest,
) -> Result<v1::ListGroupsResponse, Fault> {
    let (query, limit) = (fields::query(&req.query)?, fields::page_size(req.page_size)?);
    let after = if query.is_empty() { after(&req.page_token)? } else { after_word(&req.page_token)? };
    let wanted = wire::ReadGroups { query: query.to_owned(), after, limit, ..Default::default() };
    let Outcome::Groups(page) = cx.call_node(target, Call::ReadGroups(wanted)).await? else {
        return Err(unexpected_response());
    };
    let found: Vec<_> = page.groups.iter().map(views::group).collect::<Result<_, _>>()?;
    let next_page_token = match query {
        "" => found.last().filter(|_| page.more).map(|(id, _)| id.to_string()).unwrap_or_default(),
        _ => WordPosition(page.next.into()).to_string(),
    };
    Ok(v1::ListGroupsResponse { groups: found.iter().map(people::group).collect(), next_page_token })
}

pub(super) async fn group_members(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListGroupMembersRequest,
) -> Result<v1::ListGroupMembersResponse, Fault> {
    let (of, limit) = (bytes(fields::person("group", &req.group)?), fields::page_size(req.page_size)?);
    let call =
        Call::ScanMemberships(wire::ScanMemberships { of, after: after(&req.page_token)?, limit, groups: false });
    let Outcome::Memberships(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let last = page.ids.last().filter(|_| page.more).and_then(convert::person);
    let (found, _) =
        read_people(cx, target, Call::ReadPeople(wire::ReadPeople { people: page.ids, only_open: true })).await?;
    Ok(v1::ListGroupMembersResponse { people: listed(cx, &found), next_page_token: people::token_after(last, &found) })
}

pub(super) async fn credentials(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListCredentialsRequest,
) -> Result<v1::ListCredentialsResponse, Fault> {
    let person = bytes(fields::person_or(cx.who.person, "person", &req.person)?);
    let call = Call::ReadCredentials(wire::ReadCredentials { person, ..Default::default() });
    let Outcome::Credentials(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let credentials = page.credentials.iter().map(views::credential).collect::<Result<_, _>>()?;
    Ok(v1::ListCredentialsResponse { credentials })
}

pub(super) async fn approval_requests(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListActsRequest,
) -> Result<v1::ListActsResponse, Fault> {
    let limit = fields::page_size(req.page_size)?;
    let before = if req.page_token.is_empty() { 0 } else { fields::number("page_token", &req.page_token)? };
    let call = Call::ScanActs(wire::ScanActs { only_open: req.only_open, before, limit, act: 0 });
    let Outcome::Acts(page) = cx.call_node(target, call).await? else { return Err(unexpected_response()) };
    let approval_requests: Vec<_> =
        page.acts.iter().map(|view| views::approval_request(view.act, &view.row)).collect::<Result<_, _>>()?;
    let next_page_token = approval_requests.last().filter(|_| page.more).map(|act| act.id.clone()).unwrap_or_default();
    Ok(v1::ListActsResponse { acts: approval_requests, next_page_token })
}
