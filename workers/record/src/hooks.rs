//! The calls of the webhook worker.

use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::bytes;

use crate::error::RecordError;
use crate::link::{Record, call_leader};

/// The number of shards whose waiting calls share a connection. A node allows 64 calls at a time on each.
const SHARDS_PER_LANE: usize = 32;

/// The longest wait for a due webhook, which is shorter than the timeout of a call.
const MAX_WAIT: Duration = Duration::from_secs(8);

impl Record {
    /// Lists a shard's webhooks that are ready to be claimed, continuing at `after`. If the shard has none, waits up to
    /// `wait` for one, but at most 8 seconds. Also takes the links of up to `max_links` messages that need previews.
    ///
    /// The list is empty if the shard is confined to other sites, or if its leader's release has no webhooks.
    pub async fn due_hooks(
        &self,
        shard: ShardId,
        after: Option<wire::HookKey>,
        max_links: u32,
        wait: Duration,
    ) -> Result<wire::ListDueHooksResponse, RecordError> {
        let (info, wait) = (self.shared.room_shard(shard), wait.min(MAX_WAIT));
        let wait_ms = u32::try_from(wait.as_millis()).unwrap_or(u32::MAX);
        let request = &wire::ListDueHooksRequest { shard: bytes(shard), after, wait_ms, max_links };
        if !info.as_ref().is_some_and(|info| info.is_withheld) {
            let lane = 1 + info.map_or(0, |info| info.ordinal / SHARDS_PER_LANE);
            let response = self.shared.at_leader_on(lane, shard, |mut client| async move {
                let response = match client.list_due_hooks(request.clone()).await {
                    Err(status) if status.code() == tonic::Code::Unimplemented => return Ok(Ok(None)),
                    response => response?.into_inner(),
                };
                Ok(if response.done { Ok(Some(response)) } else { Err(response.leader) })
            });
            match response.await {
                Ok(Some(response)) => return Ok(response),
                // The shard may have lost this worker's site meanwhile.
                Err(error) if !self.is_withheld(shard) => return Err(error),
                _ => {}
            }
        }
        tokio::time::sleep(wait).await;
        Ok(wire::ListDueHooksResponse { done: true, ..Default::default() })
    }

    /// Takes a webhook's lease for `worker`, and returns the events to deliver. Returns `None` without a lease if there
    /// is nothing to deliver now.
    ///
    /// # Errors
    /// After an error, `worker` may hold the lease until it expires or is claimed again.
    pub async fn claim_hook(
        &self,
        shard: ShardId,
        key: &wire::HookKey,
        worker: [u8; 16],
    ) -> Result<Option<wire::HookClaim>, RecordError> {
        let (wire::HookKey { room, hook }, worker) = (key.clone(), Bytes::copy_from_slice(&worker));
        let request = wire::ClaimHookRequest { shard: bytes(shard), room, hook, worker };
        Ok(call_leader!(self, shard, claim_hook, request).await?.claim)
    }

    /// Reports the result of a claim, and releases its lease. Idempotent. The request's `shard` is filled in.
    pub async fn settle_hook(&self, shard: ShardId, request: wire::SettleHookRequest) -> Result<(), RecordError> {
        let request = wire::SettleHookRequest { shard: bytes(shard), ..request };
        call_leader!(self, shard, settle_hook, request).await.map(drop)
    }

    /// Records the previews of links that [`Record::due_hooks`] has returned. Idempotent.
    pub async fn record_link_previews(
        &self,
        shard: ShardId,
        links: &wire::DueLinks,
        previews: Vec<hansard_proto::v1::LinkPreview>,
    ) -> Result<(), RecordError> {
        let (room, seq, version) = (links.room.clone(), links.seq, links.version);
        let request = wire::RecordLinkPreviewsRequest { shard: bytes(shard), room, seq, version, previews };
        call_leader!(self, shard, record_link_previews, request).await.map(drop)
    }
}
