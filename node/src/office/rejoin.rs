//! What an office makes up for once it hears `meta` again: it passes on what it has deferred, and records who was
//! revoked meanwhile and spoke here. Each step may be repeated, by this leader or the next.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{StreamExt, stream};
use hansard_domain::{
    Action, Content, PersonId, RequestId, ShardId,
    meta::{
        MetaAction, MetaCommand, MetaOutcome,
        deferred::{self, Deferred},
    },
    office, read,
};

use super::Deferrals;
use crate::{
    member::ClusterMember,
    meta,
    shard::{ShardHandle, Standing},
};

/// How often the shards that this node leads are looked at.
pub(crate) const PERIOD: Duration = Duration::from_millis(500);

/// People whose commands are passed on at once: each command takes two trips to another office.
const AT_ONCE: usize = 64;

/// How long this node's replica may take to apply what `meta` has committed.
const CATCHING_UP: Duration = Duration::from_secs(5);

/// For how long after a cut a revocation counts as one of the cut, in seconds. `meta` keeps a person's latest one
/// alone, and the office's own, which it passes on then, would hide an earlier one of another office.
const PASSING_ON_S: i64 = 60;

/// Runs until it is aborted.
pub(crate) async fn run(node: &ClusterMember, deferrals: &Deferrals) {
    // For each shard, the index at which the last cut began that was looked through.
    let mut checked: BTreeMap<ShardId, u64> = BTreeMap::new();
    loop {
        node.host.tick(PERIOD).await;
        if node.view().is_none_or(|view| view.offices.is_empty()) || !node.host.lease().hears_meta() {
            continue;
        }
        for shard in node.host.shards().into_iter().filter_map(|shard| node.host.get(shard)) {
            if shard.leadership().borrow().serving && matches!(shard.standing(), None | Some(Standing::Connected)) {
                pass_on_all(node, deferrals, &shard).await;
                note_who_spoke(node, &shard, &mut checked).await;
            }
        }
    }
}

/// Passes on the commands about each person in their order; first of those whom something was taken from.
async fn pass_on_all(node: &ClusterMember, deferrals: &Deferrals, shard: &ShardHandle) -> Option<()> {
    if deferred::head(&shard.rows()).ok()?.count == 0 {
        return None;
    }
    let mut by_holder: BTreeMap<Option<PersonId>, Vec<Deferred>> = BTreeMap::new();
    for waiting in shard.read(deferred::all).await.ok()? {
        by_holder.entry(waiting.holder).or_default().push(waiting);
    }
    let mut queues: Vec<_> = by_holder.into_values().collect();
    queues.sort_by_cached_key(|queue| queue.iter().all(|one| one.session().is_some()));
    let pass_on_queue = |queue: Vec<Deferred>| async move {
        for waiting in queue {
            if !node.host.lease().hears_meta() || pass_on(node, shard, waiting).await.is_none() {
                return;
            }
            deferrals.changed.notify_one();
        }
    };
    stream::iter(queues).for_each_concurrent(AT_ONCE, pass_on_queue).await;
    Some(())
}

/// `None`: it goes on waiting.
async fn pass_on(node: &ClusterMember, shard: &ShardHandle, waiting: Deferred) -> Option<()> {
    let session = waiting.session();
    let stands = session.is_none() || waiting.still_stands(&node.host.meta()?.rows()).ok()?;
    let Deferred { index, actor, request, rule, action, .. } = waiting;
    let done = stands && commit(node, MetaCommand { rule, ..meta::command(node, actor, request, action) }).await?;
    if !done && let Some((id, session)) = session {
        // Routers of this office know the session, and hear of its end as of any other.
        let end = MetaAction::RevokeToken { token: id.to_string(), expires_s: session.expires_s() };
        commit(node, meta::command(node, PersonId::SYSTEM, request, end)).await?;
    }
    let (request, none) = (RequestId::from_bytes(node.random_bytes()), Content::default());
    shard.record_for_meta(PersonId::SYSTEM, request, Action::PassOn { index }, &none).await.ok().map(drop)
}

/// Whether `meta` has done it, or refused it; `None` if that is not known. What is done is in this node's view, so that
/// routers are told of it before the office's own list lets go of it.
async fn commit(node: &ClusterMember, command: MetaCommand) -> Option<bool> {
    let kind = command.action.kind().name();
    match meta::propose(node, command).await.ok()? {
        MetaOutcome::Committed { revision, .. } => {
            let mut view = node.host.meta()?.view();
            let applied = tokio::time::timeout(CATCHING_UP, view.wait_for(|view| view.revision >= revision)).await;
            applied.ok()?.ok().map(|_| true)
        }
        outcome => {
            tracing::warn!(kind, ?outcome, "meta refused a change made while this office was isolated");
            Some(false)
        }
    }
}

/// Records each person who was revoked during the shard's last cut, and spoke in the shard during it.
async fn note_who_spoke(node: &ClusterMember, shard: &ShardHandle, checked: &mut BTreeMap<ShardId, u64>) -> Option<()> {
    let cut = office::state(&shard.rows()).ok()?.cut.filter(|cut| checked.get(&shard.id()) != Some(&cut.index))?;
    let (from_us, until_us) = (cut.since_us, cut.back?.time_us);
    let during = from_us.div_euclid(1_000_000)..=until_us.div_euclid(1_000_000) + PASSING_ON_S;
    let view = node.view()?;
    for (&person, _) in view.people.iter().filter(|(_, revoked)| during.contains(&revoked.not_before_s)) {
        let spoke = shard.read_applied(move |rows| read::sent::spoke_between(rows, person, from_us, until_us));
        if spoke.await.ok()? {
            let (request, note) = (deferred::spoke_request(from_us, person), Action::NoteRevokedSpoke { person });
            shard.record_for_meta(PersonId::SYSTEM, request, note, &Content::default()).await.ok()?;
        }
    }
    checked.insert(shard.id(), cut.index);
    Some(())
}
