//! People's former names, from meta's record: an export calls people what they were called at the time.

use std::{collections::HashSet, sync::Arc};

use hansard_domain::{
    Kind, PersonId, Refusal, ShardId,
    limits::{MAX_PAGE, MAX_PAGE_BYTES},
    meta::{
        accounts::{AccountAction, Attribute},
        find_person,
    },
    read::{self, RecordEntry},
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};

use super::{audit_search, calls::Principal, people::replica, reply};
use crate::{error::invalid, state::Node};

/// The names of some people in a part of the record, and where to go on.
pub(super) async fn read(
    node: &Arc<Node>,
    principal: Principal,
    wanted: &wire::ReadNames,
) -> Result<wire::NamePage, Status> {
    if wanted.people.len() > MAX_PAGE {
        return Err(invalid(format!("the names of at most {MAX_PAGE} people can be asked for at once")));
    }
    let people = wanted.people.iter().map(|id| id_of_bytes("people", id));
    let (people, mut next) = (people.collect::<Result<HashSet<PersonId>, _>>()?, wanted.from);
    let look = move |rows: &ShardRows| {
        if !audit_search::has_to_do_with_record(rows, principal)? {
            return Ok(Err(Refusal::NotOfficer));
        }
        let mut names = Vec::new();
        for _ in 0..audit_search::PAGES {
            let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
            if page.is_empty() {
                return Ok(Ok(wire::NamePage { names, next: 0 }));
            }
            next += page.len() as u64;
            for entry in &page {
                if let Some((person, name)) = given(rows, entry)?.filter(|(person, _)| people.contains(person)) {
                    names.push(wire::GivenName { person: bytes(person), name, time_us: entry.header.time_us });
                }
            }
            if names.len() >= MAX_PAGE {
                break;
            }
        }
        Ok(Ok(wire::NamePage { names, next }))
    };
    replica(node)?.read(look).await.map_err(reply::reading)?.map_err(status::from_refusal)
}

/// The person that an entry names and the name that it gives them, if any.
fn given(rows: &ShardRows, entry: &RecordEntry) -> Result<Option<(PersonId, String)>, StoreError> {
    let kind = entry.header.kind;
    if !matches!(kind, Kind::AccountCreated | Kind::AccountChanged | Kind::InvitationAccepted) {
        return Ok(None);
    }
    let (person, told) = match entry.content().and_then(|content| AccountAction::from_content(kind, &content).ok()) {
        Some(AccountAction::MakeAccount { person, issuer, subject, attributes }) => {
            // Entries of the first two feature levels carry a freshly drawn id even if the person already existed, so
            // the person is looked up by subject.
            (find_person(rows, &issuer, &subject)?.map_or(person, |holder| holder.person), attributes)
        }
        Some(AccountAction::ChangeAccount { person, changes, .. }) => (person, changes),
        Some(AccountAction::AcceptInvitation { person, attributes, .. }) => (person, attributes),
        _ => return Ok(None),
    };
    Ok(told.has(Attribute::Name).then(|| (person, told.text(Attribute::Name).to_owned())))
}
