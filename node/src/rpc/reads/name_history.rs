//! Reads users' former names from the audit log of `meta`, so that an export can show the name that a user had at the
//! time.

use std::collections::HashSet;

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
    audit_fields::{index_of_token, token_of_index},
    convert::{named, timestamp},
    fields,
    rpc::Status,
    status, v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{
    Read, ReadContext,
    proofs::{PAGES, has_to_do_with_record},
};
use crate::rpc::{people::replica, reply};

impl Read for v1::ListNamesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListNamesResponse, Status> {
        let people: HashSet<PersonId> = fields::people("people", &self.people)?.into_iter().collect();
        let (principal, mut next) = (cx.who, index_of_token(&self.page_token)?);
        let look = move |rows: &ShardRows| {
            if !has_to_do_with_record(rows, principal)? {
                return Ok(Err(Refusal::NotOfficer));
            }
            let mut names = Vec::new();
            for _ in 0..PAGES {
                let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
                if page.is_empty() {
                    return Ok(Ok((names, 0)));
                }
                next += page.len() as u64;
                for entry in &page {
                    if let Some((person, name)) = given(rows, entry)?.filter(|(person, _)| people.contains(person)) {
                        let time = Some(timestamp(entry.header.time_us));
                        names.push(v1::NameChange { person: named(person), name, time });
                    }
                }
                if names.len() >= MAX_PAGE {
                    break;
                }
            }
            Ok(Ok((names, next)))
        };
        let found = replica(cx.node)?.read(look).await.map_err(reply::reading)?;
        let (names, next) = found.map_err(status::from_refusal)?;
        Ok(v1::ListNamesResponse { names, next_page_token: token_of_index(next) })
    }
}

/// Returns the user and the new name, if the entry sets a user's name.
fn given(rows: &ShardRows, entry: &RecordEntry) -> Result<Option<(PersonId, String)>, StoreError> {
    let kind = entry.header.kind;
    if !matches!(kind, Kind::AccountCreated | Kind::AccountChanged | Kind::InvitationAccepted) {
        return Ok(None);
    }
    let (person, told) = match entry.content().and_then(|content| AccountAction::from_content(kind, &content).ok()) {
        Some(AccountAction::MakeAccount { person, issuer, subject, attributes }) => {
            // Entries from the first two feature levels contain a newly generated id even if the user already existed,
            // so look the user up by subject.
            (find_person(rows, &issuer, &subject)?.map_or(person, |holder| holder.person), attributes)
        }
        Some(AccountAction::ChangeAccount { person, changes, .. }) => (person, changes),
        Some(AccountAction::AcceptInvitation { person, attributes, .. }) => (person, attributes),
        _ => return Ok(None),
    };
    Ok(told.has(Attribute::Name).then(|| (person, told.text(Attribute::Name).to_owned())))
}
