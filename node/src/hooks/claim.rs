//! Grants a worker's claim on a webhook: selects the events, records them, and only then returns their text.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::hook::{Hook, claim_content};
use hansard_domain::limits::HOOK_LEASE_S;
use hansard_domain::read::hooks::PendingEvent;
use hansard_domain::{Action, Content, Outcome, RequestId, read};
use hansard_policy::rules::Outbound;
use hansard_proto::{cluster::v1 as wire, convert};
use hansard_storage::{ShardRows, StoreError};

use super::access::{HookAccess, delivers};
use super::due::HookKey;
use crate::member::ClusterMember;
use crate::office::Deferrals;
use crate::shard::{ProposeError, ReadError, Rules, ShardHandle};

/// The next events of a webhook, as the policy divides them at one moment.
struct Selection {
    /// The webhook's cursor.
    after: u64,
    policy_version: u64,
    withheld: Vec<u64>,
    claim: wire::HookClaim,
}

impl Selection {
    fn sent(&self) -> Vec<u64> {
        self.claim.deliveries.iter().map(seq_of).collect()
    }

    /// Drops the events that arrived after `through`.
    fn until(mut self, through: u64) -> Self {
        self.claim.deliveries.retain(|delivery| seq_of(delivery) <= through);
        self.claim.through_seq = through;
        self
    }
}

fn seq_of(delivery: &wire::HookDelivery) -> u64 {
    delivery.event.as_ref().map_or(0, |event| event.seq)
}

/// Takes a webhook's lease for `worker`, and returns the events to deliver. Returns `None` without a lease if there are
/// none, if another worker holds the lease, or if the webhook may not deliver now.
///
/// # Errors
/// After an error the worker may hold the lease, and a retry renews it.
pub(crate) async fn claim(
    member: &ClusterMember,
    deferrals: &Deferrals,
    shard: &ShardHandle,
    (room, person): HookKey,
    worker: RequestId,
) -> Result<Option<wire::HookClaim>, ProposeError> {
    let select = || async move {
        let access = HookAccess::new(member, deferrals)?;
        let selector = Selector { shard: shard.clone(), rules: Arc::clone(member.host.rules()), access };
        shard.read_applied(move |rows| selector.select(rows, (room, person), worker)).await
    };
    shard.enforce_policy_in(room).await?;
    // The rows need no quorum confirmation: a deposed leader cannot commit the claim.
    let Some(recorded) = select().await.map_err(read_failed)? else { return Ok(None) };
    let (after, through, sent) = (recorded.after, recorded.claim.through_seq, recorded.sent());
    let action = Action::ClaimHook { room, person, worker, after, through, policy: recorded.policy_version };
    let outcome = shard.propose_for_hook(action, &claim_content(&sent, &recorded.withheld)).await?;
    if sent.is_empty() || !matches!(outcome, Outcome::Committed { seq: 1.., .. }) {
        return Ok(None);
    }
    // A message may have been erased, or the bot suspended, while the claim was being committed.
    let current = select().await.map_err(read_failed)?.map(|current| current.until(through));
    let is_unchanged = |current: &Selection| {
        (current.after, current.policy_version) == (after, recorded.policy_version) && current.sent() == sent
    };
    if let Some(current) = current.filter(is_unchanged) {
        return Ok(Some(current.claim));
    }
    let release =
        Action::SettleHook { room, person, worker, delivered: after, failure: None, status: 0, retry_after_ms: 0 };
    shard.propose_for_hook(release, &Content::default()).await.map(|_| None)
}

fn read_failed(error: ReadError) -> ProposeError {
    match error {
        ReadError::Store(error) => crate::shard::unreadable(error),
        _ => ProposeError::NotLeader { leader: None },
    }
}

struct Selector {
    shard: ShardHandle,
    rules: Arc<Rules>,
    access: HookAccess,
}

impl Selector {
    fn select(
        &self,
        rows: &ShardRows,
        (room, id): HookKey,
        worker: RequestId,
    ) -> Result<Option<Selection>, StoreError> {
        let Self { rules, access, .. } = self;
        let hook = read::hooks::hook(rows, room, id)?.filter(|hook| hook.is_ready(access.now_us, Some(worker)));
        let Some(hook) = hook else { return Ok(None) };
        let (Some(target), Some(secret)) = (access.target(&hook), hook.signing_secret()) else { return Ok(None) };
        let (policy, policy_version) = access.policy();
        // The content rules and the users' segments follow a new policy with a short delay.
        if rules.version() != policy_version || !delivers(access.state(rows, &hook)?) {
            return Ok(None);
        }
        let pending = read::hooks::pending(rows, &hook, hook.cursor)?;
        if pending.through <= hook.cursor {
            return Ok(None);
        }
        let screen = rules.screen();
        let outbound = Outbound { policy, screen: screen.as_deref(), target, room };
        let (mut deliveries, mut withheld) = (Vec::new(), Vec::new());
        for event in &pending.events {
            match self.delivery(&outbound, &hook, event)? {
                Some(delivery) => deliveries.push(delivery),
                None => withheld.push(event.entry.seq),
            }
        }
        let claim = wire::HookClaim {
            kind: hook.kind.number().into(),
            url: hook.url.clone(),
            signing_secret: Bytes::copy_from_slice(&secret),
            networks: target.networks.iter().map(ToString::to_string).collect(),
            command: hook.command.clone(),
            room_name: self.room_name(rows, &outbound, &hook)?,
            deliveries,
            through_seq: pending.through,
            lease_ms: u32::try_from(HOOK_LEASE_S * 1_000).unwrap_or(u32::MAX),
            failures: hook.failure.as_ref().map_or(0, |failure| u32::try_from(failure.attempts).unwrap_or(u32::MAX)),
        };
        Ok(Some(Selection { after: hook.cursor, policy_version, withheld, claim }))
    }

    /// Returns `None` if the policy withholds the event, or cannot be applied to it.
    fn delivery(
        &self,
        outbound: &Outbound<'_>,
        hook: &Hook,
        PendingEvent { entry, author }: &PendingEvent,
    ) -> Result<Option<wire::HookDelivery>, StoreError> {
        let (Ok(content), Ok(event)) = (Content::decode(&entry.content), convert::event(hook.room, entry)) else {
            tracing::error!(seq = entry.seq, "cannot decode an entry, so it is not sent to a webhook");
            return Ok(None);
        };
        // The reason for a deletion may have been written by a user other than the message's author.
        let mut writers = self.rules.segments_of(&[*author, entry.actor])?;
        writers.push(self.rules.segments_since((entry.actor, entry.time_us))?);
        writers.dedup();
        if writers.into_iter().any(|writer| outbound.withholds(writer, &content)) {
            return Ok(None);
        }
        Ok(Some(wire::HookDelivery {
            event: Some(event),
            sender_name: self.shard.title_for(hook.id, String::new(), Some(&[entry.actor]))?,
            response_token: hook.response_token(entry.seq, self.access.now_us),
        }))
    }

    /// Returns the room's name as the bot sees it, or a placeholder if the policy withholds the name from the target.
    fn room_name(&self, rows: &ShardRows, outbound: &Outbound<'_>, hook: &Hook) -> Result<String, StoreError> {
        let Ok(room) = read::room_view(rows, hook.id, hook.room)? else { return Ok(String::new()) };
        let [name, _] = self.shard.labels_for(rows, hook.id, (hook.room, room.head), [room.name, String::new()])?;
        let content = Content { name: Some(name.clone()), ..Content::default() };
        let is_withheld = outbound.withholds(self.rules.segments_of(&[hook.id])?[0], &content);
        Ok(if is_withheld { read::labels::placeholder(hook.room) } else { name })
    }
}
