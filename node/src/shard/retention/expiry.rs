//! Erases the messages of a room shard that are past their retention period.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::content::seqs_text;
use hansard_domain::level::{ACCOUNTS, EXPIRED_THROUGH, GOVERNED_CONTENT};
use hansard_domain::limits::MAX_ERASED;
use hansard_domain::meta::compliance::audit::{ResolvedExtent, RetentionTarget, retention};
use hansard_domain::read::QueueCursor;
use hansard_domain::read::kept_ranges::KeptRanges;
use hansard_domain::read::profile::ProfileChanges;
use hansard_domain::read::profile_emoji::ProfileEmoji;
use hansard_domain::read::retention::{self, Due};
use hansard_domain::{Action, Content, Outcome, RoomId, RuleId};
use hansard_storage::{ShardRows, StoreError};
use tokio::time::{Instant, sleep, timeout};

use super::periods::{Retention, batch_time_us, max_expiry_delay_us};
use crate::shard::error::{ProposeError, ReadError};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;

const ROOMS_PER_ROUND: usize = 1_000;

/// The time limit of one expiry round, so that the shard's other periodic work is not starved.
const ROUND_TIME_LIMIT: Duration = Duration::from_secs(2);

/// After each erasure, expiry pauses for this many times its duration, up to `MAX_PAUSE`. Erasing reads cold rows during
/// apply, and all shards expire at the same time, so users' messages would otherwise queue behind them.
const PAUSE_FACTOR: u32 = 8;
const MAX_PAUSE: Duration = Duration::from_millis(500);

/// The progress of expiry in one room.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// Nothing up to this seq is left to expire.
    done: u64,
    /// Where the current scan resumes, if one is in progress.
    at: Option<u64>,
    /// When the room is next due, in microseconds UTC. During a scan it covers only the part scanned so far.
    wake_us: i64,
    /// The newest imported seq that the scans have covered, or that the current scan will cover.
    imported: u64,
}

impl Progress {
    /// Schedules a scan of the entries that were imported since the last one, up to the seq `imported`. They may be due
    /// at once, long before `wake_us`.
    fn with_imported(self, imported: u64, now_us: i64) -> Self {
        if self.at.is_some() || imported <= self.imported {
            return self;
        }
        let at = (self.wake_us > now_us).then_some(self.imported.max(self.done));
        Self { at, imported, ..self }
    }
}

enum Step {
    Done(Progress),
    /// An archived page is unavailable. Only this room waits for it.
    LacksHistory,
}

/// The progress of expiry in all rooms, valid for one set of retention rules and one revision of the holds.
#[derive(Default)]
pub(in crate::shard) struct Expiry {
    rules: Vec<(RetentionTarget, u64)>,
    holds: u64,
    /// Whether the scans include room names and topics. They start again when this changes.
    with_labels: bool,
    rooms: HashMap<RoomId, Progress>,
    kept: HashMap<RoomId, KeptRanges>,
    /// The holds for which `kept` is valid.
    held: Vec<ResolvedExtent>,
    after: Option<RoomId>,
    /// Where and when (microseconds UTC) the scan of withheld texts resumes.
    withheld: (QueueCursor, i64),
}

impl ShardHandle {
    /// Runs one round of erasing messages that are past their retention period. Failures are retried in the next round.
    pub(in crate::shard) async fn expire(&self, expiry: &mut Expiry) {
        if !self.leads().serving || self.level() < ACCOUNTS {
            return;
        }
        let rules = self.people().meta().and_then(|meta| meta.map_or(Ok(Vec::new()), |meta| retention(&meta)));
        let Ok(rules) = rules else { return };
        if rules.iter().all(|(_, seconds)| *seconds == 0) {
            *expiry = Expiry::default();
            return;
        }
        // Erasure is irreversible, so it runs only on a trusted clock.
        let Some(now_us) = self.trusted_us() else { return };
        let Ok(Some((revision, held))) = self.current_holds().await else { return };
        let Ok(with_labels) = retention::erases_labels(&self.rows()) else { return };
        if (&rules, revision, with_labels) != (&expiry.rules, expiry.holds, expiry.with_labels) {
            *expiry = Expiry { rules, holds: revision, with_labels, ..Expiry::default() };
        }
        if held != expiry.held {
            (expiry.held, expiry.kept) = (held, HashMap::new());
        }
        let until = Instant::now() + ROUND_TIME_LIMIT;
        while Instant::now() < until && expiry.withheld.1 <= now_us {
            match self.expire_withheld(&expiry.rules, expiry.withheld.0, now_us).await {
                Some(next) => expiry.withheld = next,
                None => return,
            }
        }
        let after = expiry.after;
        let list = move |rows: &ShardRows| {
            let rooms = retention::rooms(rows, after, ROOMS_PER_ROUND)?;
            let imported = rooms.items.iter().map(|room| retention::last_imported(rows, *room));
            let imported = imported.collect::<Result<Vec<u64>, _>>()?;
            Ok((rooms, imported))
        };
        let Ok((rooms, imported)) = self.read_applied(list).await else { return };
        expiry.after = rooms.items.last().copied().filter(|_| rooms.more);
        for (room, imported) in rooms.items.into_iter().zip(imported) {
            let mut progress = expiry.rooms.get(&room).copied().unwrap_or_default().with_imported(imported, now_us);
            while Instant::now() < until && (progress.at.is_some() || progress.wake_us <= now_us) {
                match self.expire_some(room, expiry, progress, now_us).await {
                    Some(Step::Done(next)) => progress = next,
                    Some(Step::LacksHistory) => {
                        // The wait must not use up the time of the later rooms in every round.
                        if Instant::now() >= until {
                            expiry.after = Some(room);
                        }
                        break;
                    }
                    None => {
                        expiry.rooms.insert(room, progress);
                        return;
                    }
                }
            }
            expiry.rooms.insert(room, progress);
        }
    }

    /// Runs one step of expiry in a room. Returns `None` if it cannot be done now.
    async fn expire_some(&self, room: RoomId, expiry: &mut Expiry, before: Progress, now_us: i64) -> Option<Step> {
        let held = if bug::is(Bug::ExpiryIgnoresHolds) { Vec::new() } else { expiry.held.clone() };

        let mut periods = Retention::new(&expiry.rules, self.people().meta().ok()?, self.rows()).ok()?;
        let shortest_us = periods.shortest_us(room);
        let meta = self.people().meta().ok()?;
        let mut kept = expiry.kept.remove(&room).unwrap_or_default();
        let had_kept = !kept.is_empty();
        let rows = if self.is_archive_failing() { self.rows_without_waiting() } else { self.rows() };
        let scan = move |_: &ShardRows| {
            let rows = &rows;
            if before.at.is_none() {
                kept.start_pass(before.done, |person, time_us| periods.of(room, person, time_us));
            }
            let ((from, last), skipped_us) = kept.next_scan(before.at.unwrap_or(before.done), now_us);
            let profile = meta.as_ref().map(|meta| ProfileChanges::load(rows, meta, room, from)).transpose()?;
            let emoji = ProfileEmoji::load(rows, meta.as_ref(), room, from)?;
            let (held, longest_us) = (emoji.extend_holds(held), periods.longest_us());
            let keep_us = |person, time_us: i64| {
                let (keep_us, age_us) = (periods.of(room, person, time_us), now_us.saturating_sub(time_us));
                kept.note_period(person, time_us, keep_us);
                let keep_us = keep_us.max(emoji.keep_us(time_us, now_us, longest_us));
                match profile.as_ref().map_or(Ok(false), |profile| profile.is_in_use(time_us, now_us)) {
                    Ok(false) => keep_us,
                    // A profile value that other users still see is kept until the next check.
                    Ok(true) => keep_us.max(age_us.saturating_add(max_expiry_delay_us(shortest_us).max(1))),
                    Err(error) => {
                        periods.failed = Some(error);
                        i64::MAX
                    }
                }
            };
            let due = retention::due(rows, room, &held, (from, last), now_us, shortest_us, keep_us)?;
            let due = Due { next_us: due.next_us.min(skipped_us), ..due };
            periods.failed.map_or(Ok((due, from, kept)), Err)
        };
        let (due, from, mut kept) = match self.read_applied(scan).await {
            Err(ReadError::Store(StoreError::NeedsPage(_))) => return Some(Step::LacksHistory),
            scanned => scanned.ok()?,
        };
        let Due { ref seqs, changed, done, kept_until_us, next, next_us, oldest_us, .. } = due;
        if let Some((person, label)) = due.restate {
            let outcome = self
                .put_system(self.system_command(Action::Restate { room, person }, &label, RuleId::RetentionEnds))
                .await;
            return matches!(outcome, Ok(Outcome::Committed { .. })).then_some(Step::Done(before));
        }
        // A scan must read some imported, held or longer-lived entries again. Instead of scanning at each expiry and
        // postponing the erasure, the scan itself is postponed, by the same delay.
        let is_unordered = before.done < before.imported || had_kept || kept_until_us.is_some() || from != before.done;
        let next_us = if is_unordered { batch_time_us(next_us, shortest_us) } else { next_us };
        // Messages written from now on expire after the shortest retention period at the earliest.
        let mut wake_us = next_us.min(now_us.saturating_add(shortest_us));
        if before.at.is_some() {
            wake_us = wake_us.min(before.wake_us);
        }
        let late_us = batch_time_us(oldest_us, shortest_us);
        let postpone = !is_unordered && seqs.len() < MAX_ERASED / 2 && late_us > now_us;
        let done = if from == before.done && !postpone { done } else { before.done };
        if postpone {
            wake_us = wake_us.min(late_us);
        } else if !seqs.is_empty() {
            // The wait is limited, so that a shard without a quorum does not stop the others.
            let turn = timeout(MAX_PAUSE, self.expiry_turns.acquire()).await;
            // A network partition may have begun since the holds were read.
            if !self.holds_are_current() {
                return None;
            }
            // The progress is recorded so that a later leader does not scan from the start. The command's level
            // tells replicas whether the scan included names and topics.
            let level = self.level();
            let can_record = level >= EXPIRED_THROUGH && (expiry.with_labels || level < GOVERNED_CONTENT);
            let through = (done > before.done && can_record).then(|| done.to_string());
            let content = Content { gone: Some(seqs_text(seqs)), through, ..Content::default() };
            let expire = Action::Expire { room, holds: expiry.holds, changed };
            let expire = Permitted { level, ..self.system_command(expire, &content, RuleId::RetentionEnds) };
            let started = Instant::now();
            match self.put_system(expire).await {
                Ok(Outcome::Committed { .. }) => {}
                Err(ProposeError::HistoryUnavailable { .. }) => return Some(Step::LacksHistory),
                _ => return None,
            }
            drop(turn);
            sleep((started.elapsed() * PAUSE_FACTOR).min(MAX_PAUSE)).await;
        }
        if is_unordered {
            kept.record(from.max(done), &due);
        }
        if !kept.is_empty() {
            expiry.kept.insert(room, kept);
        }
        Some(Step::Done(Progress { done, at: next, wake_us, ..before }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_newly_imported_entries_are_scanned_before_the_room_is_due() {
        let idle = Progress { done: 10, at: None, wake_us: 100, imported: 500 };
        let start = |progress: Progress, imported, now_us| {
            let progress = progress.with_imported(imported, now_us);
            (progress.at, progress.imported)
        };
        assert_eq!(start(idle, 500, 50), (None, 500));
        assert_eq!(start(idle, 900, 50), (Some(500), 900));
        assert_eq!(start(idle, 900, 100), (None, 900), "a room that is due is scanned from `done`");
        assert_eq!(start(Progress { at: Some(20), ..idle }, 900, 50), (Some(20), 500), "a running scan ends first");
    }
}
