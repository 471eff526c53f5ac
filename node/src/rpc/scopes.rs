//! Resolves what an auditor's scopes cover, from the local replica of `meta`.

use std::sync::Arc;

use hansard_domain::meta::compliance::audit::{self, Grant, ResolvedExtent};
use hansard_domain::{PersonId, Refusal, read};
use hansard_proto::{rpc::Status, status};
use hansard_storage::ShardRows;

use super::{replicas::replica, reply};
use crate::{
    shard::{MetaShard, ReadError},
    state::Node,
};

/// Waits until the local replica of `meta` has applied its audit log up to `time_us`.
pub(super) async fn catch_up(meta: &MetaShard, time_us: i64) -> Result<(), Status> {
    let mut applied = meta.progress().applied();
    loop {
        applied.borrow_and_update();
        if meta.read_applied(read::last_us).await.map_err(reply::reading)? >= time_us {
            return Ok(());
        }
        applied.changed().await.map_err(|_| reply::reading(ReadError::Stopped))?;
    }
}

/// Returns what an auditor's scopes in a case covered at `time_us`, when the audited access was committed. First waits
/// for the local replica of `meta` to reach that time. Only scopes that include `grant` count.
pub(super) async fn reaches(
    node: &Arc<Node>,
    auditor: PersonId,
    case: &str,
    time_us: i64,
    grant: Grant,
) -> Result<Vec<ResolvedExtent>, Status> {
    catch_up(&replica(node)?, time_us).await?;
    known_reaches(node, auditor, case, time_us, grant).await
}

/// Like `reaches`, but does not wait: uses the scopes that this node has applied so far.
pub(super) async fn known_reaches(
    node: &Arc<Node>,
    auditor: PersonId,
    case: &str,
    time_us: i64,
    grant: Grant,
) -> Result<Vec<ResolvedExtent>, Status> {
    let (meta, case) = (replica(node)?, case.to_owned());
    let query = move |rows: &ShardRows| {
        let scopes = audit::scopes(rows, auditor, &case, time_us, grant)?;
        scopes.iter().map(|scope| audit::resolve_scope(rows, scope)).collect::<Result<Option<Vec<ResolvedExtent>>, _>>()
    };
    let reaches = meta.read_applied(query).await.map_err(reply::reading)?;
    reaches.ok_or_else(|| status::from_refusal(Refusal::TooMany))
}
