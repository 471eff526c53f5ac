//! Read handlers for contacts and contact requests.

use hansard_domain::{
    PersonId, Refusal,
    limits::MAX_PAGE,
    meta::book::{self, Ask, Pair},
    read::Listing,
};
use hansard_proto::{
    convert::people,
    fields::{self, PairPosition},
    rpc::Status,
    status, v1,
};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext, next_token};
use crate::rpc::{audit, calls::Principal, people::read_meta, visibility::Visibility};

impl Read for v1::ListContactsRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListContactsResponse, Status> {
        let after = fields::page_token(&self.page_token)?.map(|PairPosition(pair)| pair);
        let Listing { items, more } = contacts(cx, self.all, after, MAX_PAGE).await?;
        let asks = if after.is_none() { asks(cx, self.all, 0, MAX_PAGE).await?.items } else { Vec::new() };
        Ok(v1::ListContactsResponse {
            contacts: items.iter().map(people::contact).collect(),
            asks: asks.into_iter().map(|(number, ask)| people::contact_ask(number, ask)).collect(),
            next_page_token: next_token(&items, more, |(pair, _)| PairPosition(*pair).to_string()),
        })
    }
}

/// Lists unexpired contacts: the caller's, or those of all users if `all` is set.
pub(in crate::rpc) async fn contacts(
    cx: &ReadContext<'_>,
    all: bool,
    after: Option<[PersonId; 2]>,
    size: usize,
) -> Result<Listing<Pair>, Status> {
    let (of, now_us) = ((!all).then_some(cx.who.person), cx.node.member.seams.clock.now_us());
    read(cx, all, "approved contacts of all users", move |rows| book::contacts(rows, of, after, size, now_us)).await
}

/// Lists contact requests, newest first: the caller's, or all open requests if `all` is set.
pub(in crate::rpc) async fn asks(
    cx: &ReadContext<'_>,
    all: bool,
    before: u64,
    size: usize,
) -> Result<Listing<(u64, Ask)>, Status> {
    let caller = cx.who.person;
    let theirs = move |ask: &Ask| if all { book::is_open(ask) } else { ask.asker == caller };
    // Information barriers apply to the requester's texts even if the approver is an operator.
    let visibility = Visibility::of(cx.node, Some(Principal { operator: false, ..cx.who }));
    let look = move |rows: &ShardRows| {
        let mut found = book::asks(rows, before, size, theirs)?;
        for (_, ask) in &mut found.items {
            if visibility.is_across_barrier(ask.asker)? {
                ask.name.clear();
                ask.reason.clear();
            }
        }
        Ok(found)
    };
    let mut found = read(cx, all, "contact requests of all users", look).await?;
    if !all {
        // The requester must not learn whether the requested user exists.
        found.items.iter_mut().for_each(|(_, ask)| ask.person = PersonId::SYSTEM);
    }
    Ok(found)
}

/// Runs `query` for the caller. Only approvers and operators may read the data of `all` users. An operator's access is
/// recorded in the audit log with `description`.
async fn read<T: Send + 'static>(
    cx: &ReadContext<'_>,
    all: bool,
    what: &str,
    look: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    let who = cx.who;
    let look = move |rows: &ShardRows| (!all || may_see_all(rows, who)?).then(|| look(rows)).transpose();
    let found = read_meta(cx.node, look).await?;
    let found = found.ok_or_else(|| status::from_refusal(Refusal::NotApprover))?;
    if all && who.operator {
        audit::note_look(cx.node, who, what.to_owned()).await?;
    }
    Ok(found)
}

/// Returns whether the caller may see the contacts of all users.
fn may_see_all(rows: &ShardRows, who: Principal) -> Result<bool, StoreError> {
    if who.operator {
        return Ok(true);
    }
    let Some((_, row)) = book::in_force(rows)? else { return Ok(false) };
    Ok(book::standing(rows, &row.book, who.person)?.meets(row.book.chapters().approvers))
}
