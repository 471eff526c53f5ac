//! Tests of an export that starts while a node's signing key changes.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;

use hansard_client::{Message, Name, v1};
use hansard_domain::ShardId;
use hansard_domain::meta::MetaAction;
use hansard_domain::read::RecordEntry;
use hansard_evidence::{Checkpoint, Note, Origin, Signer, node_name, succession};
use hansard_export::collection::{Cluster, signed};
use hansard_export::{ExportError, Writer, attached};
use hansard_exporter::proofs::{Checkpoints, ShardEnd, ends};

use super::{CLUSTER, SHARD, entry, records, signer};

/// A cluster whose first checkpoint of the shard is signed with a key that `meta` has already replaced.
struct Rotating(Cell<bool>);

fn new_key() -> Signer {
    Signer::new(node_name(CLUSTER, 1), &[9; 32])
}

fn checkpoint(shard: ShardId, first: Signer) -> v1::RecordCheckpoint {
    let text = Checkpoint { origin: Origin { cluster: CLUSTER, shard }, size: 5, root: [0; 32] }.to_string();
    let signatures = [first, signer(CLUSTER, 2)].map(|key| key.verifier().line(&key.sign(&text))).into();
    v1::RecordCheckpoint { note: Note { text, signatures }.to_string(), ..Default::default() }
}

/// The entries of `meta`. The last one replaces the key of node 1.
fn meta() -> Vec<RecordEntry> {
    let ([(_, mut meta), _], key) = (records(CLUSTER, &[]), new_key().verifier().key);
    let signature = Some(signer(CLUSTER, 1).sign(&succession(&node_name(CLUSTER, 1), &key)));
    let change = MetaAction::SetNodeKey { node: 1, key, signature };
    meta.push(entry(ShardId::META, 4, change.kind(), change.content()));
    meta
}

impl Cluster for Rotating {
    type Error = ExportError;

    async fn call<Request: Message + Name, Response: Message + Name + Default>(
        &self,
        method: &str,
        _: &Request,
    ) -> Result<Response, ExportError> {
        let bytes = if method.ends_with("GetCheckpoints") {
            let key = if self.0.replace(true) { new_key() } else { signer(CLUSTER, 1) };
            let checkpoints = vec![checkpoint(ShardId::META, new_key()), checkpoint(SHARD, key)];
            v1::GetCheckpointsResponse { checkpoints }.encode_to_vec()
        } else {
            let entries = meta().iter().map(|entry| entry.encode().into()).collect();
            v1::ListSignersResponse { entries, next_page_token: String::new() }.encode_to_vec()
        };
        Ok(Response::decode(&bytes[..]).unwrap())
    }

    async fn download(
        &self,
        _: &v1::Look,
        _: &attached::Message,
        _: usize,
        _: &mut Writer<'_>,
    ) -> Result<Option<String>, ExportError> {
        unreachable!("the test exports no files")
    }
}

#[tokio::test]
async fn export_waits_for_checkpoints_with_new_key() {
    let found = signed(&Rotating(Cell::new(false)), &BTreeMap::from([(SHARD, BTreeMap::new())])).await.unwrap();
    assert_eq!(found.ends[&SHARD].note, checkpoint(SHARD, new_key()).note);
}

/// Nodes whose first checkpoint of the given shard predates the key change, while the other shard's checkpoint is from
/// after it.
struct Lagging(Cell<Option<ShardId>>);

impl Checkpoints for Lagging {
    async fn latest(&self) -> anyhow::Result<BTreeMap<ShardId, ShardEnd>> {
        let lagging = self.0.take();
        Ok(BTreeMap::from([ShardId::META, SHARD].map(|shard| {
            let (size, key) = if lagging == Some(shard) { (4, signer(CLUSTER, 1)) } else { (5, new_key()) };
            (shard, ShardEnd { size, note: Some(checkpoint(shard, key).note) })
        })))
    }

    async fn signers(&self, range: Range<u64>) -> anyhow::Result<Vec<RecordEntry>> {
        Ok(meta().into_iter().filter(|entry| range.contains(&entry.header.index)).collect())
    }
}

#[tokio::test]
async fn export_worker_retries_until_all_checkpoints_have_new_key() {
    for lagging in [ShardId::META, SHARD] {
        for (shard, end) in ends(&Lagging(Cell::new(Some(lagging)))).await.unwrap() {
            assert_eq!(end.note, Some(checkpoint(shard, new_key()).note), "{lagging}");
        }
    }
}
