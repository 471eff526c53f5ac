//! Claims and settles the deliveries of outgoing webhooks and slash commands.
//!
//! Both commands are idempotent, so they store no deduplication row. Workers compete for claims, so a claim that is not
//! granted is not recorded as a refusal: its outcome has seq 0.

use super::{load, store};
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::commands::{Allowed, Done, add_extra_entry};
use crate::level::HOOK_AUDIT;
use crate::limits::{HOOK_LEASE_S, MAX_HOOK_BACKOFF_S, MAX_HOOK_DELIVERIES};
use crate::model::content::{Content, seqs};
use crate::model::hook::{Failure, Hook, Lease, SECOND_US, claim_content};
use crate::proposal::command::Action;
use crate::read::hooks::is_usable;
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

/// The HTTP status with which a receiver asks for no more requests.
const GONE: u16 = 410;

/// Records the events that are about to leave the cluster, and grants a lease to deliver them. If there are none, only
/// moves the cursor.
pub(in crate::commands) fn claim(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    bot: MemberAt,
) -> Result<Done, ReadFailed> {
    let Action::ClaimHook { worker, after, through, policy, .. } = allowed.command.action else {
        unreachable!("dispatched by the action");
    };
    let now_us = allowed.command.stamp_us;
    let content = Content::decode(&allowed.command.content.open()).unwrap_or_default();
    let [sent, withheld] = [content.sent, content.withheld].map(|list| list.as_deref().and_then(seqs));
    let (sent, withheld) = (sent.unwrap_or_default(), withheld.unwrap_or_default());
    let is_valid = after < through
        && stage.room(room).is_some_and(|room| through <= room.head)
        && sent.len() + withheld.len() <= MAX_HOOK_DELIVERIES
        && sent.iter().chain(&withheld).all(|seq| (after + 1..=through).contains(seq));
    let is_allowed = policy >= stage.warm.policy && is_usable(stage.room(room), stage.member(bot));
    let is_due = |hook: &Hook| hook.cursor == after && hook.is_ready(now_us, Some(worker));
    let Some(mut hook) = load(stage, room.id(), bot.person())?.filter(|hook| is_valid && is_allowed && is_due(hook))
    else {
        return Ok(Done::Already(allowed.committed(0, false)));
    };
    record(stage, allowed, &hook, (&sent, &withheld), policy);
    if sent.is_empty() {
        (hook.cursor, hook.failure, hook.lease) = (through, None, None);
    } else {
        hook.lease = Some(Lease { worker, until_us: now_us + HOOK_LEASE_S * SECOND_US, through });
    }
    store(stage, &Hook { sent, withheld, ..hook });
    Ok(Done::Already(allowed.committed(through, false)))
}

/// Adds a `hook_sent` entry for the seqs that the previous claim did not cover. Retries therefore add nothing, but an
/// event that was withheld is recorded again if a new policy lets it through.
fn record(stage: &mut Stage<'_>, allowed: &Allowed<'_>, hook: &Hook, (sent, withheld): (&[u64], &[u64]), policy: u64) {
    let unrecorded = |seqs: &[u64], recorded: &[u64]| -> Vec<u64> {
        seqs.iter().copied().filter(|seq| !recorded.contains(seq)).collect()
    };
    let (sent, withheld) = (unrecorded(sent, &hook.sent), unrecorded(withheld, &hook.withheld));
    if sent.is_empty() && withheld.is_empty() {
        return;
    }
    let content = Content { host: hook.target().map(|url| url.authority()), ..claim_content(&sent, &withheld) };
    let header = add_extra_entry(stage, allowed.command, Kind::HookSent, &content, |header| {
        (header.rule, header.epoch) = (allowed.rule, Some(policy));
        (header.room, header.person) = (Some(hook.room), Some(hook.id));
    });
    if allowed.command.level >= HOOK_AUDIT {
        for seq in sent.into_iter().chain(withheld) {
            let key = [&keys::event(hook.room, seq)[..], &header.index.to_be_bytes()].concat();
            stage.put(Table::HookDelivery, &key, Some(vec![1]));
        }
    }
}

/// Moves the cursor and releases the lease, unless another worker has taken it over. The outcome's seq is the cursor.
pub(in crate::commands) fn settle(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, id): (RoomAt, PersonId),
) -> Result<Done, ReadFailed> {
    let Action::SettleHook { worker, delivered, failure, status, retry_after_ms, .. } = allowed.command.action else {
        unreachable!("dispatched by the action");
    };
    let Some(mut hook) = load(stage, room.id(), id)? else { return Ok(Done::Already(allowed.committed(0, false))) };
    if let Some(lease) = hook.lease.take_if(|lease| lease.worker == worker) {
        let (time_us, delivered) = (allowed.command.stamp_us, delivered.min(lease.through));
        if delivered > hook.cursor {
            (hook.cursor, hook.failure) = (delivered, None);
        }
        // If an owner has skipped the failed event in the meantime, its failure no longer matters.
        if let Some(code) = failure.filter(|_| hook.cursor <= lease.through) {
            let attempts = hook.failure.map_or(1, |failure| failure.attempts + 1);
            let delay_ms = retry_after_ms.min(MAX_HOOK_BACKOFF_S as u64 * 1_000);
            hook.failure = Some(Failure { code, status, time_us, attempts });
            (hook.paused, hook.retry_us) = (status == GONE, time_us + delay_ms as i64 * 1_000);
        }
        store(stage, &hook);
    }
    Ok(Done::Already(allowed.committed(hook.cursor, false)))
}
