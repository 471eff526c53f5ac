//! Reads users' former names from the audit log of `meta`, so that an export can show the name that a user had at the
//! time.

use std::collections::HashSet;

use hansard_domain::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use hansard_domain::meta::compliance::imports::ImportAction;
use hansard_domain::meta::find_person;
use hansard_domain::meta::identity::{AccountAction, Attribute};
use hansard_domain::read::{self, RecordEntry};
use hansard_domain::{Kind, PersonId, Refusal, ShardId};
use hansard_proto::{
    audit_fields::{index_of_token, token_of_index},
    convert::{person_text, timestamp},
    fields,
    rpc::Status,
    status, v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{
    Read, ReadContext,
    proofs::{MAX_SCANNED_PAGES, has_compliance_role},
};
use crate::rpc::{replicas::replica, reply};

impl Read for v1::ListNamesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListNamesResponse, Status> {
        let people: HashSet<PersonId> = fields::people("people", &self.people)?.into_iter().collect();
        let (principal, mut next) = (cx.caller, index_of_token(&self.page_token)?);
        let query = move |rows: &ShardRows| {
            if !has_compliance_role(rows, principal)? {
                return Ok(Err(Refusal::NotOfficer));
            }
            let mut names = Vec::new();
            for _ in 0..MAX_SCANNED_PAGES {
                let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
                if page.is_empty() {
                    return Ok(Ok((names, 0)));
                }
                next += page.len() as u64;
                for entry in &page {
                    if let Some((person, name)) =
                        name_change(rows, entry)?.filter(|(person, _)| people.contains(person))
                    {
                        let time = Some(timestamp(entry.header.time_us));
                        names.push(v1::NameChange { person: person_text(person), name, time });
                    }
                }
                if names.len() >= MAX_PAGE {
                    break;
                }
            }
            Ok(Ok((names, next)))
        };
        let found = replica(cx.node)?.read(query).await.map_err(reply::reading)?;
        let (names, next) = found.map_err(status::from_refusal)?;
        Ok(v1::ListNamesResponse { names, next_page_token: token_of_index(next) })
    }
}

/// Returns the user and the new name, if the entry sets a user's name.
fn name_change(rows: &ShardRows, entry: &RecordEntry) -> Result<Option<(PersonId, String)>, StoreError> {
    let kind = entry.header.kind;
    if !matches!(kind, Kind::AccountCreated | Kind::AccountChanged | Kind::InvitationAccepted | Kind::AccountImported) {
        return Ok(None);
    }
    let (person, attributes_set) =
        match entry.content().and_then(|content| AccountAction::from_content(kind, &content).ok()) {
            Some(AccountAction::MakeAccount { person, issuer, subject, attributes }) => {
                // Entries from the first two feature levels contain a newly generated id even if the user already
                // existed, so look the user up by subject.
                (find_person(rows, &issuer, &subject)?.map_or(person, |holder| holder.person), attributes)
            }
            Some(AccountAction::ChangeAccount { person, changes, .. }) => (person, changes),
            Some(AccountAction::AcceptInvitation { person, attributes, .. }) => (person, attributes),
            Some(AccountAction::Import(ImportAction::AddUser { person, name, .. })) => return Ok(Some((person, name))),
            _ => return Ok(None),
        };
    Ok(attributes_set.has(Attribute::Name).then(|| (person, attributes_set.text(Attribute::Name).to_owned())))
}
