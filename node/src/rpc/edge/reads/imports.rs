//! Read handlers of `ImportService`.

use std::collections::{BTreeSet, HashMap};

use hansard_domain::Refusal;
use hansard_domain::import::Claim;
use hansard_domain::level::IMPORT_REPAIRS;
use hansard_domain::limits::{MAX_IMPORTED_USERS, MAX_PAGE};
use hansard_domain::meta::compliance::{audit, imports};
use hansard_domain::read::{Listing, imported};
use hansard_proto::convert::{bytes, import_request};
use hansard_proto::{fields, rpc::Status, status, v1};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, next_token, proofs::has_compliance_role};
use crate::error::invalid;
use crate::rpc::edge::rooms::imports::authorise;
use crate::rpc::replicas::{read_meta, replica};
use crate::rpc::reply;

impl Read for v1::ListImportsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListImportsResponse, Status> {
        let (caller, size) = (cx.caller, fields::page_size(self.page_size)? as usize);
        let before: u64 = fields::page_token(&self.page_token)?.unwrap_or(0);
        let now_us = cx.node.member.seams.clock.now_us();
        let query = move |rows: &ShardRows| {
            if !has_compliance_role(rows, caller)? {
                return Ok(None);
            }
            let Listing { items, more } = imports::list(rows, before, size)?;
            let next_page_token = next_token(&items, more, |(number, _)| number.to_string());
            let mut listed = Vec::new();
            for (number, import) in items {
                listed.push(import_request::import(number, import, imports::withdrawn_us(rows, number)?, now_us));
            }
            Ok(Some(v1::ListImportsResponse { imports: listed, next_page_token }))
        };
        read_meta(cx.node, query).await?.ok_or_else(|| status::from_refusal(Refusal::NotOfficer))
    }
}

impl Read for v1::GetUserMatchesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetUserMatchesResponse, Status> {
        cx.caller.require_operator(cx.node).await?;
        if !cx.node.member.has_level(IMPORT_REPAIRS) {
            return Err(status::from_refusal(Refusal::LevelTooLow));
        }
        if self.source_ids.len() > MAX_IMPORTED_USERS {
            return Err(invalid(format!("a request can name at most {MAX_IMPORTED_USERS} users")));
        }
        let query = move |rows: &ShardRows| {
            let mut matches = Vec::new();
            for source_id in self.source_ids {
                let user = imports::locked_account_id(&self.source, &self.workspace, &source_id);
                let found = imports::imported_user(rows, user)?;
                let person = found.as_ref().map(|found| found.person).filter(|person| *person != user);
                matches.push(v1::UserMatch {
                    source_id,
                    person: person.map(|person| person.to_string()).unwrap_or_default(),
                    former_people: found.iter().flat_map(|found| &found.former).map(ToString::to_string).collect(),
                });
            }
            Ok(v1::GetUserMatchesResponse { matches })
        };
        read_meta(cx.node, query).await
    }
}

impl Read for v1::ListImportedMessagesRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListImportedMessagesResponse, Status> {
        let (room, after) = (fields::room(&self.room)?, fields::page_token(&self.page_token)?.unwrap_or(0));
        let own = authorise(cx.node, cx.caller, self.import_number).await?;
        let (found, next) = cx.rows(move |rows| imported::messages(rows, room, after, MAX_PAGE)).await?;
        let numbers = found.iter().filter_map(|message| Some(message.claim.as_ref()?.import));
        let manifests = manifests(cx, Vec::from_iter(numbers.collect::<BTreeSet<u64>>())).await?;
        // A direct message can have the history of several workspaces.
        let is_own = |claim: &Claim| {
            manifests.get(&claim.import).is_some_and(|it| it.source == own.source && it.workspace == own.workspace)
        };
        let convert = |message: imported::Message| v1::ImportedMessage {
            id: bytes(message.id),
            author: message.author.to_string(),
            time_us: if message.claim.is_some() { message.time_us } else { 0 },
            source_id: message.claim.map(|claim| claim.source_id).unwrap_or_default(),
            removed: message.is_removed,
            file_bytes: message.file_bytes,
        };
        let messages = found.into_iter().filter(|message| message.claim.as_ref().is_none_or(is_own)).map(convert);
        let next_page_token = next.map(|seq| seq.to_string()).unwrap_or_default();
        Ok(v1::ListImportedMessagesResponse { messages: messages.collect(), next_page_token })
    }
}

/// Returns the manifests of these imports, for their approval requests. All internal users can list those requests, but
/// only operators and records officers see more than the source.
pub(super) async fn manifests(
    cx: &ReadContext<'_>,
    numbers: Vec<u64>,
) -> Result<HashMap<u64, v1::ImportManifest>, Status> {
    if numbers.is_empty() {
        return Ok(HashMap::new());
    }
    let caller = cx.caller;
    let query = move |rows: &ShardRows| {
        let (sees_all, mut found) = (caller.operator || audit::is_officer(rows, caller.person)?, HashMap::new());
        for number in numbers {
            let Some(import) = imports::import(rows, number)? else { continue };
            let shown = match sees_all {
                true => import_request::manifest(import.manifest),
                false => v1::ImportManifest { source: import.manifest.source, ..v1::ImportManifest::default() },
            };
            found.insert(number, shown);
        }
        Ok(found)
    };
    // A manifest never changes, and the leader of a room's shard need not lead `meta`.
    replica(cx.node)?.read_applied(query).await.map_err(reply::reading)
}
