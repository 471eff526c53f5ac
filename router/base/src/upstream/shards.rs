//! Reads many shards with one call to each node that leads some of them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::try_join_all;
use hansard_domain::NodeId;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{NodeCall, ReadShards, ShardRequest};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_runtime::telemetry;
use tokio::time::Instant;
use tonic::Code;

use super::call::UNKNOWN_OUTCOME_TEXT;
use super::near::HEAD_START;
use super::{Conn, Upstream};
use crate::directory::{Route, Target};
use crate::inbox::Lost;
use crate::limits::{CALL_TIMEOUT, LINK_CALLS};
use crate::principal::Principal;
use crate::refuse;

/// A public request for several shards.
pub struct BatchedRead {
    /// The method's path.
    pub method: &'static str,
    /// The shards, each with its encoded request.
    pub requests: Vec<(Target, Bytes)>,
    /// For a paged list, the maximum number of items per node. Otherwise 0.
    pub limit: usize,
    /// Whether the caller accepts old data from shards whose leader is unreachable.
    pub as_of: bool,
}

/// The result of a [`BatchedRead`] for one shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShardReply {
    /// The encoded public response.
    Response(Bytes),
    /// The node's page ended before this shard.
    Skipped,
    /// The shard needs its own call: its leader is unknown, has changed, runs an older release or refused the read.
    Failed,
}

/// The shards that one node leads, with their indices in the requests.
struct Group {
    conn: Arc<Conn>,
    shards: Vec<(usize, Route)>,
}

impl Upstream {
    /// Calls each leader once, without retries, and returns one reply per request.
    ///
    /// # Errors
    /// Fails if a node denies permission, is overloaded or does not reply in time. Separate calls would only add to its
    /// load.
    pub async fn read_shards(&self, who: &Principal, read: BatchedRead) -> Result<Vec<ShardReply>, Status> {
        let mut groups: BTreeMap<NodeId, Group> = BTreeMap::new();
        for (index, (target, _)) in read.requests.iter().enumerate() {
            if let Ok(Some(route)) = self.directory.route_now(*target)
                && let Some(conn) = route.leader.and_then(|leader| self.conn(leader))
                && conn.supports_batched_reads()
            {
                let group = groups.entry(conn.id.node).or_insert_with(|| Group { conn, shards: Vec::new() });
                group.shards.push((index, route));
            }
        }
        let calls = try_join_all(groups.into_values().map(|group| self.read_group(who, &read, group))).boxed();
        let mut replies = vec![ShardReply::Failed; read.requests.len()];
        for (index, reply) in calls.await?.into_iter().flatten() {
            replies[index] = reply;
        }
        Ok(replies)
    }

    /// Returns no replies if all shards of the group need their own calls.
    async fn read_group(
        &self,
        who: &Principal,
        read: &BatchedRead,
        group: Group,
    ) -> Result<Vec<(usize, ShardReply)>, Status> {
        // The call counts against the limits of one shard. Users are spread over the node's shards.
        let (index, route) = group.shards[usize::from(who.person.slot()) % group.shards.len()];
        let (target, call) = (read.requests[index].0, Call::ReadShards(to_wire(read, &group.shards)));
        // Only separate calls can use a nearby replica in place of a silent leader.
        let patience = (read.as_of && self.directory.has_homes()).then_some(HEAD_START);
        let reply = self.call_once(who, &group.conn, (target, route), call, patience).await?;
        let Some(Outcome::ShardResponses(responses)) = reply else { return Ok(Vec::new()) };
        let mut replies =
            responses.shards.into_iter().map(|shard| shard.response.map_or(ShardReply::Failed, ShardReply::Response));
        Ok(group.shards.iter().map(|(index, _)| (*index, replies.next().unwrap_or(ShardReply::Skipped))).collect())
    }

    /// Makes one attempt at a batched read. Returns `None` if its parts need separate calls, which is also the case if
    /// no reply arrives within `patience`.
    pub(super) async fn call_once(
        &self,
        who: &Principal,
        conn: &Conn,
        (target, route): (Target, Route),
        call: Call,
        patience: Option<Duration>,
    ) -> Result<Option<Outcome>, Status> {
        let _held = self.page_permit(Some(who), target, &call).await?;
        let call = NodeCall {
            shard: bytes(route.shard),
            epoch: route.epoch,
            principal: Some(self.on_behalf_of(who)),
            traceparent: telemetry::traceparent(&tracing::Span::current()).unwrap_or_default(),
            deadline_ms: CALL_TIMEOUT.as_millis() as u32,
            call: Some(call),
            ..NodeCall::default()
        };
        let started = Instant::now();
        let reply = conn.call(route.shard, call, started + CALL_TIMEOUT);
        let reply = match patience {
            Some(patience) => tokio::time::timeout(patience, reply).await.unwrap_or(Err(Lost::Unknown)),
            None => reply.await,
        };
        let result = match reply {
            Ok(Outcome::Status(why)) if is_final(&why) => Err(why),
            Ok(Outcome::Status(_)) | Err(Lost::Down | Lost::Unknown) => return Ok(None),
            Ok(outcome) => Ok(outcome),
            Err(Lost::Full) => Err(refuse::overloaded("calls to a node", LINK_CALLS)),
            Err(Lost::Late) => Err(self.with_office_name(target, status::unknown_outcome(UNKNOWN_OUTCOME_TEXT))),
        };
        self.metrics.upstream(&result, Some(started.elapsed()));
        result.map(Some)
    }
}

fn is_final(why: &Status) -> bool {
    matches!(status::code_of(why), Code::PermissionDenied | Code::ResourceExhausted | Code::DeadlineExceeded)
}

fn to_wire(read: &BatchedRead, routes: &[(usize, Route)]) -> ReadShards {
    let (mut shards, mut previous) = (Vec::new(), None);
    for (index, route) in routes {
        let encoded = &read.requests[*index].1;
        let request = (previous != Some(encoded)).then(|| encoded.clone());
        previous = Some(encoded);
        shards.push(ShardRequest { shard: bytes(route.shard), epoch: route.epoch, request });
    }
    ReadShards { method: read.method.to_owned(), shards, limit: u32::try_from(read.limit).unwrap_or(u32::MAX) }
}
