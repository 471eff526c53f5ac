//! `ClusterService.GetCheckpoints`: the checkpoints of all shards' records.

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::ShardId;
use hansard_domain::limits::MAX_SHARDS;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{ReadRecordCheckpoint, RecordSize};
use hansard_proto::convert::{self, bytes};
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, wrong_answer};

use super::Cx;

/// Shards that are asked at once.
const AT_ONCE: usize = 16;

pub(super) async fn get(cx: &Cx<'_>, asked: v1::GetCheckpointsRequest) -> Result<v1::GetCheckpointsResponse, Fault> {
    if asked.known.len() > MAX_SHARDS + 1 {
        return Err(field(reason::INVALID_ARGUMENT, "known", "`known` has more checkpoints than a cluster has shards"));
    }
    let known = asked.known.iter().map(|known| {
        let wrong = |_| field(reason::BAD_ID, "known", "`shard` must be a shard's id; GetClusterStatus lists them");
        let shard: ShardId = known.shard.parse().map_err(wrong)?;
        Ok(RecordSize { shard: bytes(shard), size: known.size })
    });
    let call = ReadRecordCheckpoint { known: known.collect::<Result<_, Fault>>()? };
    let targets = std::iter::once(Target::Meta).chain((0..cx.edge.directory.shards()).map(Target::Ordinal));
    let asks = targets.map(|target| {
        let call = Call::ReadRecordCheckpoint(call.clone());
        async move {
            match cx.ask(target, call).await? {
                Outcome::RecordCheckpoint(told) => Ok(told),
                _ => Err(wrong_answer()),
            }
        }
    });
    let answers: Vec<_> = stream::iter(asks).buffered(AT_ONCE).try_collect().await?;
    let checkpoints = answers.into_iter().filter(|told| !told.note.is_empty()).map(|told| v1::RecordCheckpoint {
        shard: ShardId::from_slice(&told.shard).map(convert::text).unwrap_or_default(),
        note: told.note,
        consistency: told.consistency,
        voters: told.voters,
        made: (told.made_us > 0).then(|| hansard_router_base::convert::timestamp(told.made_us)),
    });
    Ok(v1::GetCheckpointsResponse { checkpoints: checkpoints.collect() })
}
