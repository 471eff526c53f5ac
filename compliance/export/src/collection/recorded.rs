//! Fetches entries as the audit log stores them, and their proofs.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use hansard_evidence::{Checkpoint, Hash, Ledger, Note, Subtree};
use hansard_proto::v1;
use tokio::time::{Instant, sleep};

use super::Cluster;
use crate::error::{ExportError, Result};
use crate::proofs::is_accepted;

/// The maximum number of hashes that a router returns per request.
const HASHES_PER_REQUEST: usize = 1_000;

/// How long to wait for checkpoints that cover the newest entries. Checkpoints are normally signed within a second.
const CHECKPOINT_TIMEOUT: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The maximum number of missing messages to list in an error.
const MAX_LISTED: usize = 10;

/// Audit log entries by shard and index.
pub type Entries = BTreeMap<ShardId, BTreeMap<u64, RecordEntry>>;

/// A shard's latest checkpoint.
pub struct End {
    pub checkpoint: Checkpoint,
    /// The checkpoint as a signed note.
    pub note: String,
}

/// Checkpoints, with the keys and voters that verify them.
pub struct Signed {
    pub ends: BTreeMap<ShardId, End>,
    /// The entries of `meta` that define keys and voters, up to its checkpoint.
    pub signers: BTreeMap<u64, RecordEntry>,
    /// The ledger built from `signers`.
    pub ledger: Ledger,
}

fn unreadable(error: impl ToString) -> ExportError {
    ExportError::Unreadable(error.to_string())
}

fn decode(entries: &[Bytes]) -> Result<Vec<RecordEntry>> {
    entries.iter().map(|bytes| RecordEntry::decode(bytes).map_err(unreadable)).collect()
}

/// Fetches all pages of the requested messages. Fails if any message is outside the auditor's scopes.
pub async fn messages<C: Cluster>(cluster: &C, mut request: v1::ExportMessagesRequest) -> Result<Entries, C::Error> {
    let (mut entries, mut missing) = (Entries::new(), Vec::new());
    loop {
        let page: v1::ExportMessagesResponse = cluster.call("hansard.v1.AuditService/ExportMessages", &request).await?;
        for entry in decode(&page.entries)? {
            entries.entry(entry.header.shard).or_default().insert(entry.header.index, entry);
        }
        missing.extend(page.missing);
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            break;
        }
    }
    if missing.is_empty() {
        return Ok(entries);
    }
    let named = missing.iter().take(MAX_LISTED).map(|at| format!("\n  seq {} of room {}", at.seq, at.room));
    let more =
        if missing.len() > MAX_LISTED { format!("\n  and {} more", missing.len() - MAX_LISTED) } else { String::new() };
    let what = "nothing was exported, because these messages are outside your scopes in this case:";
    Err(ExportError::Refused(format!("{what}{}{more}", named.collect::<String>())).into())
}

/// Waits for checkpoints that cover these entries, and whose signers match the checkpoint of `meta`.
pub async fn signed<C: Cluster>(cluster: &C, entries: &Entries) -> Result<Signed, C::Error> {
    let (deadline, request) = (Instant::now() + CHECKPOINT_TIMEOUT, v1::GetCheckpointsRequest::default());
    loop {
        let response: v1::GetCheckpointsResponse =
            cluster.call("hansard.v1.ClusterService/GetCheckpoints", &request).await?;
        let mut ends = BTreeMap::new();
        for v1::RecordCheckpoint { note, .. } in response.checkpoints {
            let checkpoint = Note::parse(&note).and_then(|note| Checkpoint::parse(&note.text)).map_err(unreadable)?;
            ends.insert(checkpoint.origin.shard, End { checkpoint, note });
        }
        let covers = |shard: &ShardId, last: u64| ends.get(shard).is_some_and(|end| end.checkpoint.size > last);
        let last = |of: &BTreeMap<u64, RecordEntry>| of.last_key_value().map_or(0, |(index, _)| *index);
        if covers(&ShardId::META, 0) && entries.iter().all(|(shard, of)| covers(shard, last(of))) {
            let size = ends[&ShardId::META].checkpoint.size;
            let (signers, ledger) = signers(cluster, size).await?;
            if entries.keys().chain([&ShardId::META]).all(|shard| is_accepted(&ledger, &ends[shard].note)) {
                return Ok(Signed { ends, signers, ledger });
            }
        }
        if Instant::now() > deadline {
            return Err(ExportError::Unsigned.into());
        }
        sleep(POLL_INTERVAL).await;
    }
}

pub async fn hashes<C: Cluster>(cluster: &C, shard: ShardId, wanted: &[Subtree]) -> Result<Vec<Hash>, C::Error> {
    let mut found: Vec<Hash> = Vec::with_capacity(wanted.len());
    for chunk in wanted.chunks(HASHES_PER_REQUEST) {
        let subtrees = chunk.iter().map(|at| v1::RecordSubtree { height: at.height, index: at.index }).collect();
        let request = v1::ListRecordHashesRequest { shard: shard.to_string(), subtrees };
        let response: v1::ListRecordHashesResponse =
            cluster.call("hansard.v1.AuditService/ListRecordHashes", &request).await?;
        found.extend(response.hashes.as_chunks().0);
    }
    if found.len() != wanted.len() {
        return Err(unreadable(format!("the router returned {} of {} hashes", found.len(), wanted.len())).into());
    }
    Ok(found)
}

/// Fetches the entries that define the signers, among the first `size` entries of `meta`, and builds the ledger from
/// them.
async fn signers<C: Cluster>(cluster: &C, size: u64) -> Result<(BTreeMap<u64, RecordEntry>, Ledger), C::Error> {
    let (mut found, mut ledger, mut request) = (BTreeMap::new(), Ledger::default(), v1::ListSignersRequest::default());
    loop {
        let page: v1::ListSignersResponse = cluster.call("hansard.v1.AuditService/ListSigners", &request).await?;
        for entry in decode(&page.entries)?.into_iter().filter(|entry| entry.header.index < size) {
            ledger.take(entry.header.kind, &entry.content().unwrap_or_default()).map_err(unreadable)?;
            found.insert(entry.header.index, entry);
        }
        request.page_token = page.next_page_token;
        if request.page_token.is_empty() {
            return Ok((found, ledger));
        }
    }
}
