//! Read handlers for operators.

use hansard_domain::{limits::MAX_PAGE, read};
use hansard_proto::{audit_fields, convert, fields, rpc::Status, v1};

use super::{Read, ReadContext, next_token};
use crate::{
    error::invalid,
    rpc::{
        edge::{
            cluster::preview,
            compliance::{abuse, audit},
        },
        params::limit,
    },
};

impl Read for v1::ListStoppedRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListStoppedResponse, Status> {
        let after = (!self.page_token.is_empty()).then(|| fields::person("page_token", &self.page_token)).transpose();
        let (found, more) = abuse::list_blocked_senders(cx.node, cx.caller, after, MAX_PAGE).await?;
        let stopped: Vec<_> =
            found.iter().map(|(person, stop)| convert::audit::blocked_sender(*person, stop)).collect();
        let next_page_token = next_token(&stopped, more, |stopped| stopped.person.clone());
        Ok(v1::ListStoppedResponse { stopped, next_page_token })
    }
}

/// The router always sets `since`, so that the calls to all shards share one audit event.
impl Read for v1::ListBusiestRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::ListBusiestResponse, Status> {
        let id = cx.shard()?.id();
        cx.caller.require_operator(cx.node).await?;
        let (since_us, limit) = (audit_fields::time_us("since", self.since)?, limit(self.limit));
        if since_us < cx.node.member.seams.clock.now_us() - abuse::UNSCOPED_LOOKBACK_US {
            return Err(invalid("`since` must be within the last day: older activity is not counted"));
        }
        let ranked = if self.rooms { "rooms" } else { "users" };
        let description = format!("most active {ranked} since {}", convert::timestamp(since_us));
        audit::record_list_access(cx.node, cx.caller, description).await?;
        let response = v1::ListBusiestResponse { since: self.since, ..Default::default() };
        if self.rooms {
            let found = cx.rows(move |rows| read::busiest_rooms(rows, id, since_us, limit)).await?;
            let rooms = found.ranked.into_iter().map(|(room, written)| v1::BusyRoom {
                room: room.map(|room| room.to_string()).unwrap_or_default(),
                messages: written.messages,
                others: written.others,
                bytes: written.bytes,
            });
            return Ok(v1::ListBusiestResponse { rooms: rooms.collect(), estimated: found.is_estimate, ..response });
        }
        let found = cx.rows(move |rows| read::busiest(rows, id, since_us, limit)).await?;
        let people = found.ranked.into_iter().map(|(person, written)| v1::BusyPerson {
            person: person.to_string(),
            messages: written.messages,
            others: written.others,
            bytes: written.bytes,
        });
        Ok(v1::ListBusiestResponse { people: people.collect(), estimated: found.is_estimate, ..response })
    }
}

impl Read for v1::PreviewLayoutRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::PreviewLayoutResponse, Status> {
        cx.caller.require_operator(cx.node).await?;
        preview::preview(cx.node, self.change).await
    }
}
