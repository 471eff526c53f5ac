//! Legacy reads of approval requests and contacts. Their responses contain encoded rows, so they call the same typed
//! functions as the public reads.

use hansard_domain::PersonId;
use hansard_domain::meta::compliance::approvals::ApprovalRequest;
use hansard_domain::meta::compliance::policy::{ContactRequest, Pair};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
};

use crate::rpc::{
    edge::reads::{ReadContext, accounts, contacts},
    params::limit,
};

pub(super) async fn approvals(cx: &ReadContext<'_>, params: &wire::ScanActs) -> Result<wire::ActPage, Status> {
    let found = match params.act {
        0 => accounts::approvals(cx, params.only_open, params.before, limit(params.limit)).await?,
        approval => accounts::approvals(cx, false, approval.saturating_add(1), 1).await?,
    };
    let approvals = found.items.into_iter().filter(|(approval, _)| params.act == 0 || params.act == *approval);
    let view = |(approval, row): (u64, ApprovalRequest)| wire::ActView { act: approval, row: row.encode().into() };
    Ok(wire::ActPage { acts: approvals.map(view).collect(), more: found.more && params.act == 0 })
}

pub(super) async fn contacts(cx: &ReadContext<'_>, params: &wire::ScanContacts) -> Result<wire::PolicyView, Status> {
    let after: Vec<PersonId> = params.after.iter().map(|id| id_of_bytes("after", id)).collect::<Result<_, _>>()?;
    let found = contacts::contacts(cx, params.all, after.try_into().ok(), limit(params.limit)).await?;
    let view = |(pair, row): &Pair| wire::ContactView { people: pair.map(bytes).to_vec(), row: row.encode().into() };
    Ok(wire::PolicyView { contacts: found.items.iter().map(view).collect(), more: found.more, ..Default::default() })
}

pub(super) async fn contact_requests(
    cx: &ReadContext<'_>,
    params: &wire::ScanAsks,
) -> Result<wire::PolicyView, Status> {
    let found = contacts::contact_requests(cx, params.all, params.before, limit(params.limit)).await?;
    let view = |(ask, row): &(u64, ContactRequest)| wire::AskView { ask: *ask, row: row.encode().into() };
    Ok(wire::PolicyView { asks: found.items.iter().map(view).collect(), more: found.more, ..Default::default() })
}
