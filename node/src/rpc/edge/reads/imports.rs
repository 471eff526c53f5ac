//! Read handlers of `ImportService`.

use std::collections::HashMap;

use hansard_domain::Refusal;
use hansard_domain::meta::compliance::{audit, imports};
use hansard_domain::read::Listing;
use hansard_proto::{convert::import_request, fields, rpc::Status, status, v1};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, next_token, proofs::has_compliance_role};
use crate::rpc::replicas::read_meta;

impl Read for v1::ListImportsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListImportsResponse, Status> {
        let (caller, size) = (cx.caller, fields::page_size(self.page_size)? as usize);
        let before: u64 = fields::page_token(&self.page_token)?.unwrap_or(0);
        let query = move |rows: &ShardRows| {
            has_compliance_role(rows, caller)?.then(|| imports::list(rows, before, size)).transpose()
        };
        let found = read_meta(cx.node, query).await?;
        let Listing { items, more } = found.ok_or_else(|| status::from_refusal(Refusal::NotOfficer))?;
        let next_page_token = next_token(&items, more, |(number, _)| number.to_string());
        let now_us = cx.node.member.seams.clock.now_us();
        let imports = items.into_iter().map(|(number, import)| import_request::import(number, import, now_us));
        Ok(v1::ListImportsResponse { imports: imports.collect(), next_page_token })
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
    read_meta(cx.node, query).await
}
