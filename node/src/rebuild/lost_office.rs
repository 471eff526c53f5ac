//! Reads the changes that a forced failover lost from the office's disks, and has the running cluster replay them (ADR
//! 37).

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::archive::{self, MergeError, Merged, PageSet};
use hansard_domain::meta::deferred;
use hansard_domain::read::replay::{self, LostEntry};
use hansard_domain::{Kind, PersonId, RoomId, Rows, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use hansard_runtime::net::{Tls, Transport};
use hansard_storage::StoreError;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;

use super::{RebuildError, SurvivingData};
use crate::archive::{HistoryStore, PageAddress, PageCache};
use crate::member::PeerClients;

/// The timeout for replaying one page. Its entries may all be in one room, in which case each needs its own commit.
const PAGE_TIMEOUT: Duration = Duration::from_secs(300);
/// How long to retry failing calls before the recovery stops.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// The result of replaying one lost change.
#[derive(Clone, Debug)]
pub struct LostChange {
    pub kind: Kind,
    pub actor: PersonId,
    /// The change's room, under the id that the office knew. `None` for a revocation.
    pub room: Option<RoomId>,
    /// When the change was made, in microseconds UTC.
    pub time_us: i64,
    /// How the cluster handled the change.
    pub result: wire::ReplayResult,
}

/// A client that replays lost changes into the running cluster, using a node's identity.
pub struct OfficeRecovery {
    clients: PeerClients,
    /// The addresses to try. The first is tried next.
    nodes: Vec<String>,
    pages: Arc<PageCache>,
}

impl OfficeRecovery {
    /// Creates a client that connects to one of `nodes` on first use. `nodes` must not be empty.
    pub fn new(transport: Arc<dyn Transport>, tls: Option<Arc<Tls>>, nodes: Vec<String>) -> Self {
        Self { clients: PeerClients::new(transport, tls), nodes, pages: PageCache::new(None, 0) }
    }

    /// Sets the stores from which the office's archived history is read.
    #[must_use]
    pub fn with_history(self, store: Option<Arc<dyn HistoryStore>>) -> Self {
        Self { pages: PageCache::new(store, 0), ..self }
    }

    /// Replays every change on these disks that a forced failover lost. Returns the number of their shards that had a
    /// failover.
    ///
    /// # Errors
    /// Fails if a disk is unreadable, or if the cluster refuses a request or does not respond. It is safe to run again.
    pub async fn run(
        &mut self,
        remains: &SurvivingData,
        report: &mut dyn FnMut(LostChange),
    ) -> Result<usize, RebuildError> {
        let (cluster, mut shards) = (bytes(remains.view.cluster.unwrap_or_default()), 0);
        for (&shard, copy) in remains.shards.iter().filter(|(shard, _)| **shard != ShardId::META) {
            let (cluster, node) = (cluster.clone(), remains.node(copy.at));
            let empty = wire::ReplayLostRequest { cluster, shard: bytes(shard), node, ..Default::default() };
            let Some(mut from) = self.call(empty.clone()).await?.kept else { continue };
            shards += 1;
            let rows = remains.newest_rows(shard)?;
            // Revocations come first, so that a revoked user receives no recovered message.
            let mut revocations = deferred::all(&rows)?;
            revocations.retain(|deferred| deferred.session().is_none());
            for page in revocations.chunks(replay::PAGE) {
                let revocations = page.iter().map(|deferred| deferred.encode().into()).collect();
                let response = self.call(wire::ReplayLostRequest { revocations, ..empty.clone() }).await?;
                for (it, result) in page.iter().zip(response.results) {
                    report(LostChange {
                        kind: it.action.kind(),
                        actor: it.actor,
                        room: None,
                        time_us: it.time_us,
                        result,
                    });
                }
            }
            loop {
                let (page, next) = self.read_lost(&rows, shard, from).await?;
                if std::mem::replace(&mut from, next) == next {
                    break;
                }
                let entries = page.iter().map(encode).collect();
                let response = self.call(wire::ReplayLostRequest { entries, ..empty.clone() }).await?;
                for (it, result) in page.iter().map(|lost| &lost.entry.header).zip(response.results) {
                    report(LostChange { kind: it.kind, actor: it.actor, room: it.room, time_us: it.time_us, result });
                }
            }
        }
        Ok(shards)
    }

    /// Reads the next lost entries. The office may have archived them, or the messages that they refer to.
    async fn read_lost(
        &self,
        rows: &impl Rows<Error = StoreError>,
        shard: ShardId,
        from: u64,
    ) -> Result<(Vec<LostEntry>, u64), RebuildError> {
        let mut fetched = PageSet::default();
        loop {
            let id = match replay::lost(&Merged::new(rows, &fetched), shard, from) {
                Ok(found) => return Ok(found),
                Err(MergeError::Store(error)) => return Err(error.into()),
                Err(MergeError::NeedsPage(id)) => id,
            };
            let (page, object) = archive::locate(rows, id)?.ok_or(StoreError::NeedsPage(id))?;
            let page = self.pages.fetch(PageAddress::new(shard, &object.name, &page.location), page.hash).await;
            fetched.insert(page.map_err(|error| {
                let advice = "pass the office's history stores with --history-stores";
                RebuildError::Wrong(format!("the office's archived history is unreadable; {advice}: {error}"))
            })?);
        }
    }

    /// Calls the shard's leader.
    async fn call(&mut self, request: wire::ReplayLostRequest) -> Result<wire::ReplayLostResponse, RebuildError> {
        let (expected, mut deadline) = (request.entries.len() + request.revocations.len(), None);
        loop {
            let address = self.nodes[0].clone();
            let failed = |why: &str| RebuildError::Wrong(format!("{address}: {why}"));
            let mut client = self.clients.client(&address).map_err(|error| failed(&error.to_string()))?;
            let error = match timeout(PAGE_TIMEOUT, client.replay_lost(request.clone())).await {
                Ok(Ok(response)) if !response.get_ref().leader.is_empty() => {
                    let leader = response.into_inner().leader;
                    self.nodes.retain(|node| *node != leader || *node == address);
                    self.nodes.insert(1, leader);
                    failed("the node does not lead the shard")
                }
                Ok(Ok(response)) if response.get_ref().results.len() == expected => return Ok(response.into_inner()),
                Ok(Ok(_)) => failed("the node has not learned of the failover yet"),
                Ok(Err(status)) => match status.code() {
                    Code::Unavailable | Code::Unknown | Code::Cancelled | Code::Internal => failed(status.message()),
                    Code::Unimplemented => return Err(failed("the node runs an earlier release; upgrade it")),
                    _ => return Err(failed(status.message())),
                },
                Err(_) => failed("the request to the node timed out"),
            };
            if Instant::now() >= *deadline.get_or_insert(Instant::now() + RETRY_TIMEOUT) {
                return Err(error);
            }
            self.nodes.rotate_left(1);
            sleep(RETRY_DELAY).await;
        }
    }
}

fn encode(lost: &LostEntry) -> wire::LostEntry {
    let LostEntry { branch_since, from_start, deleted, only_entry, .. } = *lost;
    let target = lost.target.as_ref().map(|header| header.encode().into()).unwrap_or_default();
    wire::LostEntry { entry: lost.entry.encode().into(), target, branch_since, from_start, deleted, only_entry }
}
