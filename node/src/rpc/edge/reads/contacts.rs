//! Read handlers for contacts and contact requests.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::policy::{self, ContactRequest, Pair};
use hansard_domain::read::Listing;
use hansard_domain::{PersonId, Refusal};
use hansard_proto::{
    convert::people,
    fields::{self, PairPosition},
    rpc::Status,
    status, v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext, next_token};
use crate::rpc::{
    caller::Principal,
    edge::{compliance::audit, identity::visibility::Visibility},
    replicas::read_meta,
};

impl Read for v1::ListContactsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListContactsResponse, Status> {
        let after = fields::page_token(&self.page_token)?.map(|PairPosition(pair)| pair);
        let Listing { items, more } = contacts(cx, self.all, after, MAX_PAGE).await?;
        let contact_requests =
            if after.is_none() { contact_requests(cx, self.all, 0, MAX_PAGE).await?.items } else { Vec::new() };
        Ok(v1::ListContactsResponse {
            contacts: items.iter().map(people::contact).collect(),
            asks: contact_requests
                .into_iter()
                .map(|(number, request)| people::contact_request(number, request))
                .collect(),
            next_page_token: next_token(&items, more, |(pair, _)| PairPosition(*pair).to_string()),
        })
    }
}

/// Lists unexpired contacts: the caller's, or those of all users if `all` is set.
pub(crate) async fn contacts(
    cx: &ReadContext<'_>,
    all: bool,
    after: Option<[PersonId; 2]>,
    size: usize,
) -> Result<Listing<Pair>, Status> {
    let (of, now_us) = ((!all).then_some(cx.caller.person), cx.node.member.seams.clock.now_us());
    read(cx, all, "approved contacts of all users", move |rows| policy::contacts(rows, of, after, size, now_us)).await
}

/// Lists contact requests, newest first: the caller's, or all open requests if `all` is set.
pub(crate) async fn contact_requests(
    cx: &ReadContext<'_>,
    all: bool,
    before: u64,
    size: usize,
) -> Result<Listing<(u64, ContactRequest)>, Status> {
    let caller = cx.caller.person;
    let is_listed =
        move |request: &ContactRequest| if all { policy::is_open(request) } else { request.requester == caller };
    // Information barriers apply to the requester's texts even if the approver is an operator.
    let visibility = Visibility::of(cx.node, Some(Principal { operator: false, ..cx.caller }));
    let query = move |rows: &ShardRows| {
        let mut found = policy::contact_requests(rows, before, size, is_listed)?;
        for (_, request) in &mut found.items {
            if visibility.is_across_barrier(request.requester)? {
                request.name.clear();
                request.reason.clear();
            }
        }
        Ok(found)
    };
    let mut found = read(cx, all, "contact requests of all users", query).await?;
    if !all {
        // The requester must not learn whether a user has the requested name.
        found
            .items
            .iter_mut()
            .filter(|(_, request)| request.room.is_none())
            .for_each(|(_, request)| request.person = PersonId::SYSTEM);
    }
    Ok(found)
}

/// Runs `query` for the caller. Only approvers and operators may read the data of `all` users. An operator's access is
/// recorded in the audit log with `description`.
async fn read<T: Send + 'static>(
    cx: &ReadContext<'_>,
    all: bool,
    description: &str,
    query: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    let caller = cx.caller;
    let query = move |rows: &ShardRows| (!all || may_see_all(rows, caller)?).then(|| query(rows)).transpose();
    let found = read_meta(cx.node, query).await?;
    let found = found.ok_or_else(|| status::from_refusal(Refusal::NotApprover))?;
    if all && caller.operator {
        audit::record_list_access(cx.node, caller, description.to_owned()).await?;
    }
    Ok(found)
}

fn may_see_all(rows: &ShardRows, caller: Principal) -> Result<bool, StoreError> {
    if caller.operator {
        return Ok(true);
    }
    let Some((_, row)) = policy::active_policy(rows)? else { return Ok(false) };
    Ok(policy::segments_of(rows, &row.policy, caller.person)?.intersects(row.policy.spec().approvers))
}
