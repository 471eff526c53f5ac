//! Finds the webhooks of a shard that have events to deliver, and the links that need previews. Nothing here is
//! confirmed by a quorum: a claim checks everything again, and so does the record of a fetch.

use std::collections::BTreeMap;
use std::time::Duration;

use hansard_domain::hook::{Hook, HookKind};
use hansard_domain::limits::MAX_HOOK_SCAN;
use hansard_domain::{Action, Content, PersonId, RoomId, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes, v1::HookState};
use hansard_storage::{ShardRows, StoreError};
use tokio::time::Instant;

use super::access::{HookAccess, delivers};
use crate::member::ClusterMember;
use crate::office::Deferrals;
use crate::shard::{ReadError, ShardHandle};
use crate::ticks::TICK;

/// The number of webhooks that one job of a reader thread examines.
const CHUNK: usize = 256;
/// A response ends once it has this many due webhooks and notices.
const MAX_LISTED: usize = 256;
/// The age up to which the sender of an undelivered command is notified, in microseconds.
const NOTICE_AGE_US: i64 = 5 * 60 * 1_000_000;

/// The delay before a webhook whose next entries are archived is examined again, in microseconds.
const ARCHIVE_DELAY_US: i64 = 200_000;

/// A webhook's room and id.
pub(crate) type HookKey = (RoomId, PersonId);

#[derive(Default)]
struct Survey {
    response: wire::ListDueHooksResponse,
    /// The commands that record the fetches in the response.
    fetches: Vec<(Action, Content)>,
    /// The earliest time at which the result may change without a new entry.
    changes_us: Option<i64>,
}

impl Survey {
    fn listed(&self) -> usize {
        self.response.due.len() + self.response.notices.len() + self.response.links.len()
    }

    fn repeat_at(&mut self, time_us: i64) {
        self.changes_us = Some(self.changes_us.map_or(time_us, |earlier_us| earlier_us.min(time_us)));
    }

    fn add(
        &mut self,
        shard: &ShardHandle,
        rows: &ShardRows,
        access: &HookAccess,
        hook: &Hook,
    ) -> Result<(), StoreError> {
        if hook.ready_us() > access.now_us {
            self.repeat_at(hook.ready_us());
        }
        let may_claim = hook.is_ready(access.now_us, None);
        let is_command = hook.kind == HookKind::Command;
        if !(may_claim || is_command) || backlog(shard, rows, hook)? == Backlog::Empty {
            return Ok(());
        }
        let state = access.state(rows, hook)?;
        if may_claim && delivers(state) {
            self.response.due.push(key(hook));
        } else if is_command && matches!(state, HookState::Failing | HookState::Paused | HookState::Blocked) {
            self.add_notices(shard, rows, access.now_us, hook)?;
        }
        Ok(())
    }

    /// Lists the recent commands of a webhook that cannot deliver them, each once.
    fn add_notices(
        &mut self,
        shard: &ShardHandle,
        rows: &ShardRows,
        now_us: i64,
        hook: &Hook,
    ) -> Result<(), StoreError> {
        let after = shard.hook_marks.get(hook).reported_through;
        let pending = read::hooks::pending(rows, hook, after)?;
        if pending.through > after {
            shard.hook_marks.update(hook, |mark| mark.reported_through = pending.through);
            // More entries may follow.
            self.repeat_at(now_us);
        }
        let recent = pending.events.iter().filter(|event| now_us - event.entry.time_us <= NOTICE_AGE_US);
        self.response.notices.extend(recent.map(|event| wire::HookNotice {
            room: bytes(hook.room),
            hook: bytes(hook.id),
            seq: event.entry.seq,
            response_token: hook.response_token(event.entry.seq, now_us),
        }));
        Ok(())
    }
}

fn key(hook: &Hook) -> wire::HookKey {
    wire::HookKey { room: bytes(hook.room), hook: bytes(hook.id) }
}

/// What lies past a webhook's cursor.
#[derive(PartialEq, Eq)]
enum Backlog {
    /// No events, and too few other entries to justify a write.
    Empty,
    /// No events so far, but enough other entries to move the cursor past them.
    Skippable,
    /// Events, the oldest from this time.
    Events { since_us: i64 },
}

fn backlog(shard: &ShardHandle, rows: &ShardRows, hook: &Hook) -> Result<Backlog, StoreError> {
    let after = shard.hook_marks.get(hook).quiet_through;
    let pending = read::hooks::pending(rows, hook, after)?;
    if let Some(oldest) = pending.events.first() {
        return Ok(Backlog::Events { since_us: oldest.entry.time_us });
    }
    if pending.through > after {
        shard.hook_marks.update(hook, |mark| mark.quiet_through = pending.through);
    }
    let skippable = pending.through.saturating_sub(hook.cursor);
    // If the event that failed has been deleted since, only moving the cursor clears the failure.
    let needed = if hook.failure.is_some() { 1 } else { MAX_HOOK_SCAN as u64 };
    Ok(if skippable >= needed { Backlog::Skippable } else { Backlog::Empty })
}

/// Examines the webhooks that follow `after`, until the response is full. The last page has the links of up to
/// `max_links` messages.
async fn survey(
    member: &ClusterMember,
    deferrals: &Deferrals,
    shard: &ShardHandle,
    mut after: Option<HookKey>,
    max_links: usize,
) -> Result<Survey, ReadError> {
    let mut survey = Survey::default();
    loop {
        let (access, handle) = (HookAccess::new(member, deferrals)?, shard.clone());
        let examine = move |rows: &ShardRows| {
            let hooks = read::hooks::outbound(rows, after, CHUNK)?;
            let without_waiting = handle.rows_without_waiting();
            for hook in &hooks {
                match survey.add(&handle, &without_waiting, &access, hook) {
                    Err(StoreError::NeedsPage(_)) => survey.repeat_at(access.now_us + ARCHIVE_DELAY_US),
                    added => added?,
                }
                if survey.listed() >= MAX_LISTED {
                    survey.response.next = Some(key(hook));
                    return Ok((survey, None));
                }
            }
            let next = hooks.last().filter(|_| hooks.len() == CHUNK).map(|last| (last.room, last.id));
            let lists_links = next.is_none() && max_links > 0 && !access.is_confined(handle.id());
            if lists_links {
                match handle.take_due_links(rows, max_links.min(MAX_LISTED), &mut survey.response, &mut survey.fetches)
                {
                    Ok(true) => survey.repeat_at(access.now_us),
                    Ok(false) => {}
                    Err(StoreError::NeedsPage(_)) => survey.repeat_at(access.now_us + ARCHIVE_DELAY_US),
                    Err(error) => return Err(error),
                }
            }
            Ok((survey, next))
        };
        (survey, after) = shard.read_applied(examine).await?;
        if after.is_none() {
            shard.release_links(&mut survey.response.links, std::mem::take(&mut survey.fetches)).await;
            return Ok(survey);
        }
    }
}

/// Lists the due webhooks that follow `after`. If the shard has none at all, waits up to `wait` for one. An idle shard
/// is not read while the call waits, and a busy shard at most once per tick.
///
/// # Errors
/// Fails if this node does not lead the shard, or stops leading it.
pub(crate) async fn wait_for_due(
    member: &ClusterMember,
    deferrals: &Deferrals,
    shard: &ShardHandle,
    after: Option<HookKey>,
    max_links: usize,
    wait: Duration,
) -> Result<wire::ListDueHooksResponse, ReadError> {
    let until = Instant::now() + if after.is_some() { Duration::ZERO } else { wait };
    let (mut applied, mut leadership) = (shard.progress().applied(), shard.leadership());
    let mut policy_updates = member.host.rules().updates();
    loop {
        if !shard.is_leader() {
            return Err(ReadError::NotLeader { leader: shard.leads().leader.filter(|leader| *leader != shard.node()) });
        }
        let found = survey(member, deferrals, shard, after, max_links).await?;
        let (now, now_us) = (Instant::now(), member.seams.clock.now_us());
        let is_final = found.listed() > 0 || now >= until;
        let response = wire::ListDueHooksResponse { done: true, ..found.response };
        if is_final {
            return Ok(response);
        }
        let delay = found.changes_us.map(|time_us| Duration::from_micros((time_us - now_us).try_into().unwrap_or(0)));
        tokio::select! {
            biased;
            () = tokio::time::sleep_until(until) => return Ok(response),
            changed = applied.changed() => changed.map_err(|_| ReadError::Stopped)?,
            changed = leadership.changed() => changed.map_err(|_| ReadError::Stopped)?,
            _ = policy_updates.recv() => {}
            () = tokio::time::sleep(delay.unwrap_or_default()), if delay.is_some() => {}
        }
        tokio::time::sleep_until(until.min(now + TICK)).await;
    }
}

/// The condition of a shard's outgoing webhooks and slash commands.
#[derive(Default)]
pub(crate) struct Summary {
    pub(crate) states: BTreeMap<HookState, i64>,
    /// The longest time for which an event has waited although a worker could claim it, in microseconds.
    pub(crate) waiting_us: i64,
}

/// Summarises a shard's webhooks for metrics. Blocks while it reads the rows.
pub(crate) fn summary(shard: &ShardHandle, access: &HookAccess) -> Result<Summary, StoreError> {
    let (rows, mut summary, mut after) = (shard.rows(), Summary::default(), None);
    loop {
        let hooks = read::hooks::outbound(&rows, after, CHUNK)?;
        for hook in &hooks {
            let state = access.state(&rows, hook)?;
            *summary.states.entry(state).or_default() += 1;
            if !delivers(state) || !hook.is_ready(access.now_us, None) {
                continue;
            }
            // The node's count of failed fetches reports a webhook that waits for a history store.
            let backlog = match backlog(shard, &rows, hook) {
                Err(StoreError::NeedsPage(_)) => continue,
                backlog => backlog?,
            };
            if let Backlog::Events { since_us } = backlog {
                // If a claimable webhook seems to become ready later, a wrong clock has set that time.
                let ready_us = if hook.ready_us() > access.now_us { 0 } else { hook.ready_us() };
                summary.waiting_us = summary.waiting_us.max(access.now_us - since_us.max(ready_us));
            }
        }
        match hooks.last() {
            Some(last) if hooks.len() == CHUNK => after = Some((last.room, last.id)),
            _ => return Ok(summary),
        }
    }
}
