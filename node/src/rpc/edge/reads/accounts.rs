//! Read handlers of `AccountService`.

use hansard_domain::meta::compliance::approvals::{self, ApprovalAction, ApprovalRequest};
use hansard_domain::meta::compliance::audit;
use hansard_domain::read::Listing;
use hansard_proto::{convert::people, fields, rpc::Status, v1};
use hansard_storage::ShardRows;

use super::{Read, ReadContext, imports, next_token};
use crate::rpc::edge::identity::{accounts::credentials_of, people::read_internal, visibility::Visibility};

impl Read for v1::ListCredentialsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListCredentialsResponse, Status> {
        let found =
            credentials_of(cx.node, cx.caller, fields::person_or(cx.caller.person, "person", &self.person)?).await?;
        let credentials = found.iter().map(|(id, row)| people::credential(*id, row)).collect();
        Ok(v1::ListCredentialsResponse { credentials })
    }
}

impl Read for v1::ListActsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListActsResponse, Status> {
        let size = fields::page_size(self.page_size)? as usize;
        let before = if self.page_token.is_empty() { 0 } else { fields::number("page_token", &self.page_token)? };
        let Listing { items, more } = approvals(cx, self.only_open, before, size).await?;
        let next_page_token = next_token(&items, more, |(number, _)| number.to_string());
        let of_imports = items.iter().filter(|(_, approval)| matches!(approval.action, ApprovalAction::Import(_)));
        let numbers = of_imports.map(|(number, _)| *number).collect();
        let mut manifests = imports::manifests(cx, numbers).await?;
        let convert = |(number, approval): (u64, ApprovalRequest)| v1::Act {
            import_manifest: manifests.remove(&number),
            ..people::approval_request(number, approval)
        };
        let acts = items.into_iter().map(convert).collect();
        Ok(v1::ListActsResponse { acts, next_page_token })
    }
}

/// Lists approval requests, newest first: either all open requests, or a page below the number `before`. Compliance
/// requests are visible only to records officers and operators, so that a user under investigation does not learn of it
/// here.
pub(crate) async fn approvals(
    cx: &ReadContext<'_>,
    only_open: bool,
    mut before: u64,
    size: usize,
) -> Result<Listing<(u64, ApprovalRequest)>, Status> {
    let caller = cx.caller;
    let query = move |rows: &ShardRows, _: &Visibility| {
        let is_officer = caller.operator || audit::is_officer(rows, caller.person)?;
        loop {
            let mut found = match only_open {
                true => Listing { items: approvals::open_approval_requests(rows)?, more: false },
                false => approvals::approval_requests(rows, before, size)?,
            };
            let last = found.items.last().map(|(number, _)| *number);
            found.items.retain(|(_, approval)| is_officer || !approval.action.is_compliance());
            match last {
                // Keep reading, because the caller would mistake an empty page for the last page.
                Some(last) if found.items.is_empty() && found.more => before = last,
                _ => return Ok(found),
            }
        }
    };
    Ok(read_internal(cx.node, caller, query).await?.unwrap_or(Listing { items: Vec::new(), more: false }))
}
