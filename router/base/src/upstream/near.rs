//! Reads from the nearest replica, either with bounded staleness or as of the replica's last contact with its leader.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::{Refusal, ShardId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{Done, NodeCall};
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_runtime::telemetry;
use tokio::sync::Notify;
use tokio::time::Instant;
use tonic::Code;

use super::{Conn, Upstream};
use crate::directory::Target;
use crate::principal::Principal;

/// How long the nearest replica may take to respond before the router calls the leader. The replica itself calls the
/// leader, with a shorter timeout.
const NEAR_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long to wait for the leader before asking the nearest replica whether it has lost contact with the leader. The
/// question is repeated at this interval.
pub(super) const HEAD_START: Duration = Duration::from_millis(700);
/// The number of pings per measurement. The fastest counts, since the others were delayed by queueing.
const PINGS: usize = 3;
/// The minimum interval between two measurements of a link.
const MEASURE_INTERVAL: Duration = Duration::from_secs(30);

/// A link's round-trip time. It is measured only while clients read from nearby replicas.
#[derive(Debug, Default)]
pub(super) struct RoundTrip {
    measured: Mutex<Option<Duration>>,
    wanted: Notify,
}

impl RoundTrip {
    /// Returns the last measurement, and requests a new one.
    fn get(&self) -> Option<Duration> {
        self.wanted.notify_one();
        *self.measured.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Conn {
    /// Returns the time that the node takes to respond to a ping, or `None` if it does not respond. A node that does
    /// not support pings refuses them just as fast.
    pub(super) async fn ping(&self) -> Option<Duration> {
        let ping =
            NodeCall { shard: bytes(ShardId::META), call: Some(Call::Ping(Done::default())), ..NodeCall::default() };
        let sent = Instant::now();
        self.call(ShardId::META, ping, sent + NEAR_TIMEOUT).await.ok().map(|_| sent.elapsed())
    }

    /// Measures the round-trip time whenever it is requested. Never returns.
    pub async fn measure_round_trips(&self) {
        loop {
            self.round_trip.wanted.notified().await;
            let mut quickest = NEAR_TIMEOUT;
            for _ in 0..PINGS {
                quickest = quickest.min(self.ping().await.unwrap_or(NEAR_TIMEOUT));
            }
            *self.round_trip.measured.lock().unwrap_or_else(PoisonError::into_inner) = Some(quickest);
            tokio::time::sleep(MEASURE_INTERVAL).await;
        }
    }
}

impl Upstream {
    /// Reads a page from the nearest replica of the target's shard, without retrying.
    ///
    /// `None` means that the caller must read from the leader: no replica is linked, the replica did not respond in
    /// time, or the user has too many paged reads in flight.
    pub async fn read_near(&self, who: &Principal, target: Target, call: Call) -> Option<Outcome> {
        let _held = self.try_page_permit(who, target)?;
        self.call_nearest(who, target, call, false).await.filter(|outcome| !matches!(outcome, Outcome::Status(_)))
    }

    /// Reads from the leader of the target's shard. If the nearest replica has lost contact with that leader, reads
    /// from the replica instead, which responds with [`Outcome::AsOf`].
    ///
    /// # Errors
    /// See [`Upstream::call`]. Also fails with `OUT_OF_REACH` if no reachable replica may serve the read.
    pub async fn call_as_of(&self, who: &Principal, target: Target, call: Call) -> Result<Outcome, Status> {
        if !self.directory.has_homes() || self.directory.lacks_shard_of(target) {
            return self.call(Some(who), target, call).await;
        }
        if self.nearest(target).is_none() {
            return Err(status::from_refusal(Refusal::OutOfReach));
        }
        // One permit covers both the leader and the replica, since only one of them returns the page.
        let _held = self.page_permit(Some(who), target, &call).await?;
        let near = || async {
            match self.call_nearest(who, target, call.clone(), true).await? {
                outcome @ Outcome::AsOf(_) => Some(Ok(outcome)),
                Outcome::Status(why) if status::has_reason(&why, Refusal::OutOfReach.reason()) => Some(Err(why)),
                _ => None,
            }
        };
        let leader = self.directory.route(target).and_then(|route| self.conn(route.leader?));
        let mut pause = if leader.is_some() { HEAD_START } else { Duration::ZERO };
        let from_leader = self.call_permitted(Some(who), target, call.clone(), None);
        let from_near = async {
            loop {
                tokio::time::sleep(std::mem::replace(&mut pause, HEAD_START)).await;
                if let Some(response) = near().await {
                    return response;
                }
            }
        };
        let response = tokio::select! {
            biased;
            response = from_leader => response,
            response = from_near => return response,
        };
        match response {
            Err(why) if status::code_of(&why) == Code::Unavailable => near().await.unwrap_or(Err(why)),
            response => response,
        }
    }

    async fn call_nearest(&self, who: &Principal, target: Target, call: Call, as_of: bool) -> Option<Outcome> {
        let (started, route, conn) = (Instant::now(), self.directory.route(target)?, self.nearest(target)?);
        let call = NodeCall {
            shard: bytes(route.shard),
            epoch: route.epoch,
            principal: Some(self.on_behalf_of(who)),
            traceparent: telemetry::traceparent(&tracing::Span::current()).unwrap_or_default(),
            deadline_ms: u32::try_from(NEAR_TIMEOUT.as_millis()).unwrap_or(u32::MAX),
            as_of,
            call: Some(call),
            ..NodeCall::default()
        };
        let outcome = conn.call(route.shard, call, started + NEAR_TIMEOUT).await.ok()?;
        if !matches!(outcome, Outcome::Status(_)) {
            self.metrics.upstream_seconds.observe(started.elapsed().as_secs_f64());
        }
        Some(outcome)
    }

    /// Returns the link with the shortest round-trip time to a voter or observer of the target's shard.
    fn nearest(&self, target: Target) -> Option<Arc<Conn>> {
        let here = self.directory.nodes_at(&self.hello.site);
        let linked = self.directory.replicas(target).into_iter().filter_map(|node| self.conn(node));
        linked.min_by_key(|conn| distance(conn.round_trip.get(), here.contains(&conn.id.node)))
    }
}

/// Returns the distance by which links are ranked. An unmeasured link is nearest if it is at this site, and farthest
/// otherwise.
fn distance(round_trip: Option<Duration>, is_own_site: bool) -> Duration {
    round_trip.unwrap_or(if is_own_site { Duration::ZERO } else { Duration::MAX })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measured_round_trip_takes_precedence_over_site() {
        let [quick, slow] = [2, 220].map(|ms| Some(Duration::from_millis(ms)));
        assert!(distance(quick, false) < distance(slow, true));
        assert!(distance(None, true) < distance(quick, false));
        assert!(distance(slow, false) < distance(None, false));
    }
}
