//! Reads by auditors. The node records each read in the audit log before it responds.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use hansard_domain::{RequestId, RoomId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::{audit::conversation_entry, bytes};
use hansard_proto::{audit_fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};

use super::search::{audit_search, excerpt};
use super::walk::{RECORDED_READS, Walk};
use super::{Cx, Serve};

/// The maximum number of room ids, and likewise user ids, listed in the audit entry of a search.
const MAX_LISTED_IDS: usize = 10;

pub(super) fn access_request(cx: &Cx<'_>, look: Option<v1::Look>) -> Result<wire::LookAtShard, Fault> {
    let v1::Look { case, reason } = audit_fields::audited_access(look)?;
    let request_id = bytes(RequestId::from_bytes(cx.edge.entropy().id()));
    Ok(wire::LookAtShard { request_id, case, reason, ..wire::LookAtShard::default() })
}

pub(super) async fn audited_read(
    cx: &Cx<'_>,
    target: Target,
    wanted: wire::LookAtShard,
) -> Result<wire::LookPage, Fault> {
    match cx.call_node(target, Call::LookAtShard(wanted)).await? {
        Outcome::Look(page) => Ok(page),
        _ => Err(unexpected_response()),
    }
}

pub(super) fn entry(room: RoomId, of: &wire::LookEntry) -> Result<v1::TalkEntry, Fault> {
    let entry = of.entry.as_ref().ok_or_else(unexpected_response)?;
    Ok(conversation_entry(convert::event(room, entry), of.state))
}

impl Serve for v1::ListScopedRoomsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let read = |shard, page_size, page_token| {
            let request = v1::ListScopedRoomsRequest { page_size, page_token, ..self.clone() };
            async move { cx.read(shard, &request).await.map(|page| (page.rooms, page.next_page_token)) }
        };
        let walk = Walk { shards: cx.confirmed_shards().await?, reads: RECORDED_READS, first_token: "" };
        let (rooms, next_page_token) = walk.page(self.page_size, &self.page_token, read).await?;
        Ok(v1::ListScopedRoomsResponse { rooms, next_page_token })
    }
}

impl Serve for v1::ListAuthoredRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let read = |shard, page_size, page_token| {
            let request = v1::ListAuthoredRequest { page_size, page_token, ..self.clone() };
            async move { cx.read(shard, &request).await.map(|page| (page.messages, page.next_page_token)) }
        };
        let walk = Walk { shards: cx.confirmed_shards().await?, reads: RECORDED_READS, first_token: "" };
        let (messages, next_page_token) = walk.page(self.page_size, &self.page_token, read).await?;
        Ok(v1::ListAuthoredResponse { messages, next_page_token })
    }
}

impl Serve for v1::SearchRecordRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let wire::LookAtShard { request_id, case, reason, .. } = access_request(cx, self.look)?;
        let wanted = self.search.unwrap_or_default();
        let text = wanted.text.clone();
        // A search that is refused as invalid is not recorded as an audited access.
        let Some(search) = audit_search(cx, wanted).await? else { return Ok(v1::SearchRecordResponse::default()) };
        let what = describe_search(&text, &search);
        let call = Call::SearchRecord(wire::SearchRecord { request_id, case, reason, what, search: Some(search) });
        let Outcome::Found(found) = cx.edge.upstream.call_any(cx.who, call).await.map_err(Fault::Node)? else {
            return Err(unexpected_response());
        };
        let hits = found.messages.into_iter().filter_map(|message| {
            let entry =
                conversation_entry(convert::event(convert::room(&message.room)?, &message.entry?), message.state);
            Some(v1::RecordHit { entry: Some(entry), excerpt: excerpt(message.excerpt) })
        });
        Ok(v1::SearchRecordResponse {
            hits: hits.collect(),
            next_page_token: HEXLOWER.encode(&found.next),
            searched_until: (found.searched_us > 0).then(|| convert::timestamp(found.searched_us)),
        })
    }
}

/// Describes a search in words, for the audit log.
fn describe_search(text: &str, search: &wire::Search) -> String {
    let mut parts = vec![format!("search for {text}")];
    let mut add_ids = |what: &str, ids: &[Bytes]| {
        let named: Vec<String> = ids.iter().take(MAX_LISTED_IDS).map(convert::person_text).collect();
        let more = if ids.len() > MAX_LISTED_IDS {
            format!(" and {} more", ids.len() - MAX_LISTED_IDS)
        } else {
            String::new()
        };
        if !named.is_empty() {
            parts.push(format!("{what} {}{more}", named.join(", ")));
        }
    };
    add_ids("in rooms", &search.rooms);
    add_ids("by users", &search.senders);
    for (what, us) in [("from", search.from_us), ("until", search.until_us)] {
        if us > 0 {
            parts.push(format!("{what} {}", convert::timestamp(us)));
        }
    }
    if !search.after.is_empty() {
        parts.push("the next page".to_owned());
    }
    parts.join("; ")
}
