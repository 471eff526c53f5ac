//! Legacy reads of approval requests and contacts. Their responses contain encoded rows, so they call the same typed
//! functions as the public reads.

use hansard_domain::{
    PersonId,
    meta::{
        accounts::Act,
        book::{Ask, Pair},
    },
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
};

use crate::rpc::{
    calls::limit,
    reads::{ReadContext, accounts, contacts},
};

pub(super) async fn acts(cx: &ReadContext<'_>, wanted: &wire::ScanActs) -> Result<wire::ActPage, Status> {
    let found = match wanted.act {
        0 => accounts::acts(cx, wanted.only_open, wanted.before, limit(wanted.limit)).await?,
        act => accounts::acts(cx, false, act.saturating_add(1), 1).await?,
    };
    let acts = found.items.into_iter().filter(|(act, _)| wanted.act == 0 || wanted.act == *act);
    let view = |(act, row): (u64, Act)| wire::ActView { act, row: row.encode().into() };
    Ok(wire::ActPage { acts: acts.map(view).collect(), more: found.more && wanted.act == 0 })
}

pub(super) async fn contacts(cx: &ReadContext<'_>, wanted: &wire::ScanContacts) -> Result<wire::PolicyView, Status> {
    let after: Vec<PersonId> = wanted.after.iter().map(|id| id_of_bytes("after", id)).collect::<Result<_, _>>()?;
    let found = contacts::contacts(cx, wanted.all, after.try_into().ok(), limit(wanted.limit)).await?;
    let view = |(pair, row): &Pair| wire::ContactView { people: pair.map(bytes).to_vec(), row: row.encode().into() };
    Ok(wire::PolicyView { contacts: found.items.iter().map(view).collect(), more: found.more, ..Default::default() })
}

pub(super) async fn asks(cx: &ReadContext<'_>, wanted: &wire::ScanAsks) -> Result<wire::PolicyView, Status> {
    let found = contacts::asks(cx, wanted.all, wanted.before, limit(wanted.limit)).await?;
    let view = |(ask, row): &(u64, Ask)| wire::AskView { ask: *ask, row: row.encode().into() };
    Ok(wire::PolicyView { asks: found.items.iter().map(view).collect(), more: found.more, ..Default::default() })
}
