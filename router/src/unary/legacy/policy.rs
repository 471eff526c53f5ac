//! Legacy reads of the policy and of contacts.

use std::collections::HashMap;

use bytes::Bytes;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::policy::{Contact, ContactRequest, Pair};
use hansard_domain::{GroupId, PersonId};
use hansard_policy::rules::write;
use hansard_proto::cluster::v1::{self as wire, node_call::Call, read_policy::About};
use hansard_proto::convert::{bytes, people};
use hansard_proto::fields::{self, PairPosition};
use hansard_proto::v1;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};

use crate::unary::Cx;
use crate::unary::policy::{decode_policy, groups_of, query_policy};

pub(super) async fn get(
    cx: &Cx<'_>,
    target: Target,
    req: v1::GetPolicyRequest,
) -> Result<v1::GetPolicyResponse, Fault> {
    let view = query_policy(cx, About::Version(req.version)).await?;
    if view.version == 0 {
        return Ok(v1::GetPolicyResponse::default());
    }
    let policy = decode_policy(&view.book)?;
    let segments = &policy.spec().segments;
    let groups: Vec<Bytes> = segments.iter().flat_map(|segment| &segment.groups).map(|group| bytes(*group)).collect();
    let named: Vec<Bytes> = segments.iter().flat_map(|segment| &segment.people).map(|person| bytes(*person)).collect();
    let (mut group_names, mut person_names) = (HashMap::new(), HashMap::new());
    for groups in groups.chunks(MAX_PAGE) {
        let wanted = wire::ReadGroups { groups: groups.to_vec(), ..wire::ReadGroups::default() };
        group_names.extend(groups_of(cx, wanted).await?.0);
    }
    for named in named.chunks(MAX_PAGE) {
        let wanted = wire::ReadPeople { people: named.to_vec(), only_open: false };
        let (found, _) = super::people::read_people(cx, target, Call::ReadPeople(wanted)).await?;
        person_names.extend(found.iter().map(|person| (person.person, people::name_in_policy(person))));
    }
    let group = |id: GroupId| group_names.get(&id).cloned().unwrap_or_else(|| id.to_string());
    let person = |id: PersonId| person_names.get(&id).cloned().unwrap_or_else(|| id.to_string());
    let since = (view.since_us != 0).then(|| convert::timestamp(view.since_us));
    Ok(v1::GetPolicyResponse {
        source: String::new(),
        version: view.version,
        text: write(&policy, group, person),
        since,
    })
}

pub(super) async fn contacts(
    cx: &Cx<'_>,
    _: Target,
    req: v1::ListContactsRequest,
) -> Result<v1::ListContactsResponse, Fault> {
    let (all, limit, after) = (req.all, MAX_PAGE as u32, fields::page_token(&req.page_token)?);
    let after = after.map(|PairPosition(pair)| pair.map(bytes).to_vec()).unwrap_or_default();
    let page = query_policy(cx, About::Contacts(wire::ScanContacts { all, after, limit })).await?;
    let asks = match req.page_token.is_empty() {
        true => query_policy(cx, About::Asks(wire::ScanAsks { all, before: 0, limit })).await?.asks,
        false => Vec::new(),
    };
    let contacts: Vec<Pair> =
        page.contacts.iter().map(contact).collect::<Option<_>>().ok_or_else(unexpected_response)?;
    let next = contacts.last().filter(|_| page.more).map(|(pair, _)| PairPosition(*pair).to_string());
    let to_contact_request =
        |view: &wire::AskView| Some(people::contact_request(view.ask, ContactRequest::decode(&view.row).ok()?));
    Ok(v1::ListContactsResponse {
        contacts: contacts.iter().map(people::contact).collect(),
        asks: asks.iter().map(to_contact_request).collect::<Option<_>>().ok_or_else(unexpected_response)?,
        next_page_token: next.unwrap_or_default(),
    })
}

fn contact(view: &wire::ContactView) -> Option<Pair> {
    let [one, other] = view.people.as_slice() else { return None };
    Some(([convert::person(one)?, convert::person(other)?], Contact::decode(&view.row).ok()?))
}
