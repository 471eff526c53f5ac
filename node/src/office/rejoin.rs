//! Catches up after an office can reach `meta` again: forwards the deferred commands, and records which users posted in
//! the office during the partition although they were revoked during it. Every step is idempotent, also across leader
//! changes.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{StreamExt, stream};
use hansard_domain::{
    Action, Content, PersonId, RequestId, ShardId,
    meta::{
        MetaAction, MetaCommand, MetaOutcome,
        deferred::{self, Deferred, Logout},
        identity::AccountAction,
    },
    office, read,
};

use super::Deferrals;
use crate::{
    member::ClusterMember,
    meta,
    shard::{LeaseState, ShardHandle},
};

pub(crate) const PERIOD: Duration = Duration::from_millis(500);

/// The maximum number of users whose commands are forwarded concurrently. Each command takes two trips to another
/// office.
const CONCURRENCY: usize = 64;

/// How long to wait for this node's replica to apply a command that `meta` has committed.
const APPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// For how long after a partition a revocation still counts as made during the partition, in seconds. `meta` keeps only
/// a user's latest revocation, so a revocation that this office forwards afterwards would hide an earlier one from
/// another office.
const FORWARDING_WINDOW_S: i64 = 60;

/// Catches up periodically while `meta` is reachable. Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember, deferrals: &Deferrals) {
    // For each shard, the start index of the last partition that was checked.
    let mut checked: BTreeMap<ShardId, u64> = BTreeMap::new();
    loop {
        node.host.tick(PERIOD).await;
        if node.view().is_none_or(|view| view.offices.is_empty()) || !node.host.lease().can_reach_meta() {
            continue;
        }
        for shard in node.host.shards().into_iter().filter_map(|shard| node.host.get(shard)) {
            if shard.leadership().borrow().serving && matches!(shard.lease_state(), None | Some(LeaseState::Connected))
            {
                forward_all(node, deferrals, &shard).await;
                record_revoked_senders(node, &shard, &mut checked).await;
            }
        }
    }
}

/// Forwards each user's deferred commands in order. Users whose commands only start sessions go last, so that
/// revocations take effect first.
async fn forward_all(node: &ClusterMember, deferrals: &Deferrals, shard: &ShardHandle) -> Option<()> {
    if deferred::head(&shard.rows()).ok()?.count == 0 {
        return None;
    }
    let mut by_holder: BTreeMap<Option<PersonId>, Vec<Deferred>> = BTreeMap::new();
    for waiting in shard.read(deferred::all).await.ok()? {
        by_holder.entry(waiting.holder).or_default().push(waiting);
    }
    let mut queues: Vec<_> = by_holder.into_values().collect();
    queues.sort_by_cached_key(|queue| queue.iter().all(|one| one.session().is_some()));
    let forward_queue = |queue: Vec<Deferred>| async move {
        for waiting in queue {
            if !node.host.lease().can_reach_meta() || forward(node, shard, waiting).await.is_none() {
                return;
            }
            deferrals.changed.notify_one();
        }
    };
    stream::iter(queues).for_each_concurrent(CONCURRENCY, forward_queue).await;
    Some(())
}

/// Forwards one deferred command. Returns `None` if the command stays deferred.
async fn forward(node: &ClusterMember, shard: &ShardHandle, waiting: Deferred) -> Option<()> {
    let (session, logout) = (waiting.session(), Logout::recorded_by(&waiting.action));
    let is_valid = session.is_none() || waiting.is_sign_in_valid(&node.host.meta()?.rows()).ok()?;
    let Deferred { index, actor, request, rule, action, .. } = waiting;
    let done = is_valid && commit(node, MetaCommand { rule, ..meta::command(node, actor, request, action) }).await?;
    // A session and its logout can come from two offices. Each is checked after its commit, so the later one finds the
    // earlier one in `meta`.
    if let Some(logout) = logout {
        for id in logout.open_sessions(&node.host.meta()?.rows(), &*node.view()?).ok()? {
            let (request, end) = (RequestId::of_sign_out(node.random_bytes()), AccountAction::EndCredential(id));
            commit(node, meta::command(node, PersonId::SYSTEM, request, MetaAction::Account(end))).await?;
        }
    }
    if let Some((id, session)) = session
        && (!done || Logout::has_ended(&*node.view()?, &session))
    {
        let (request, end) = match done {
            true => {
                (RequestId::of_sign_out(*request.as_bytes()), MetaAction::Account(AccountAction::EndCredential(id)))
            }
            // The office's routers already know the session, so revoke its token to notify them in the usual way.
            false => (request, MetaAction::RevokeToken { token: id.to_string(), expires_s: session.expires_s() }),
        };
        commit(node, meta::command(node, PersonId::SYSTEM, request, end)).await?;
    }
    let (request, none) = (RequestId::from_bytes(node.random_bytes()), Content::default());
    shard.record_for_meta(PersonId::SYSTEM, request, Action::PassOn { index }, &none).await.ok().map(drop)
}

/// Returns `Some(true)` if `meta` committed the command, `Some(false)` if it refused, and `None` if the outcome is
/// unknown. Waits until this node's view has the command, so that routers see it before it leaves the deferred
/// commands.
async fn commit(node: &ClusterMember, command: MetaCommand) -> Option<bool> {
    let kind = command.action.kind().name();
    match meta::propose(node, command).await.ok()? {
        MetaOutcome::Committed { revision, .. } => {
            let mut view = node.host.meta()?.view();
            let applied = tokio::time::timeout(APPLY_TIMEOUT, view.wait_for(|view| view.revision >= revision)).await;
            applied.ok()?.ok().map(|_| true)
        }
        outcome => {
            tracing::warn!(kind, ?outcome, "meta refused a change made while this office was isolated");
            Some(false)
        }
    }
}

/// Records each user who was revoked during the shard's last partition and posted in the shard during that partition.
async fn record_revoked_senders(
    node: &ClusterMember,
    shard: &ShardHandle,
    checked: &mut BTreeMap<ShardId, u64>,
) -> Option<()> {
    let partition = office::state(&shard.rows())
        .ok()?
        .partition
        .filter(|partition| checked.get(&shard.id()) != Some(&partition.index))?;
    let (from_us, until_us) = (partition.since_us, partition.end?.time_us);
    let during = from_us.div_euclid(1_000_000)..=until_us.div_euclid(1_000_000) + FORWARDING_WINDOW_S;
    let view = node.view()?;
    for (&person, _) in view.people.iter().filter(|(_, revoked)| during.contains(&revoked.not_before_s)) {
        let has_posted = shard.read_applied(move |rows| read::sent::has_sent_between(rows, person, from_us, until_us));
        if has_posted.await.ok()? {
            let (request, note) =
                (deferred::revoked_activity_request(from_us, person), Action::NoteRevokedPosted { person });
            shard.record_for_meta(PersonId::SYSTEM, request, note, &Content::default()).await.ok()?;
        }
    }
    checked.insert(shard.id(), partition.index);
    Some(())
}
