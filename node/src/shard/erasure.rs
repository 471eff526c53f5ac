//! Erasure and legal holds in a room shard. The leader decides here what to erase, because it can read the contents.
//! Each command names the revision of the holds and the last edit that the decision was based on, so a concurrent hold
//! or edit invalidates it.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::content::seqs_text;
use hansard_domain::level::{ACCOUNTS, EXPIRED_THROUGH, GOVERNED_CONTENT};
use hansard_domain::meta::accounts::audit::{ResolvedExtent, RetentionTarget, holds, retention};
use hansard_domain::read::profile::ProfileChanges;
use hansard_domain::read::profile_emoji::ProfileEmoji;
use hansard_domain::read::retention::{self, Due, Erasable};
use hansard_domain::read::{QueueCursor, reviews};
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, limits::MAX_ERASED};
use hansard_storage::ShardRows;
use tokio::time::Instant;

use super::{
    batch::Permitted,
    error::ProposeError,
    handle::{ShardHandle, unreadable},
    request::ProposeRequest,
    retention::Retention,
};

/// The maximum number of attempts at an erasure that concurrent holds or edits keep invalidating.
pub(super) const MAX_ATTEMPTS: usize = 20;
/// The pause between attempts while this node's view of the holds is older than the shard's.
pub(super) const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The maximum number of rooms that one expiry round checks.
const ROOMS_PER_ROUND: usize = 1_000;
/// The time limit of one expiry round, so that the shard's other periodic work is not starved.
const ROUND_TIME_LIMIT: Duration = Duration::from_secs(2);
/// Expiry is batched, so that a room is not notified of each message. It may run late by the retention period divided
/// by this number, and by a day at most.
pub(super) const EXPIRY_DELAY_DIVISOR: i64 = 30;
/// One day in microseconds, the limit on how late expiry may run. See [`EXPIRY_DELAY_DIVISOR`].
pub(super) const DAY_US: i64 = 24 * 3_600 * 1_000_000;

/// The messages to erase.
#[derive(Clone, Debug)]
pub enum ErasureTarget {
    /// The messages with these seqs.
    Messages(Vec<u64>),
    /// A user's messages after this seq, one page per call.
    Of(PersonId, u64),
}

/// The progress of expiry in one room.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// Nothing up to this seq is left to expire.
    done: u64,
    /// Where the current scan resumes, if one is in progress.
    at: Option<u64>,
    /// When the room is next due, in microseconds UTC. During a scan it covers only the part scanned so far.
    wake_us: i64,
}

/// The progress of expiry in all rooms, valid for one set of retention rules and one revision of the holds.
#[derive(Default)]
pub(super) struct Expiry {
    pub(super) rules: Vec<(RetentionTarget, u64)>,
    holds: u64,
    /// Whether the scans include room names and topics. They start again when this changes.
    with_labels: bool,
    rooms: HashMap<RoomId, Progress>,
    after: Option<RoomId>,
    /// Where and when (microseconds UTC) the scan of withheld texts resumes.
    pub(super) withheld: (QueueCursor, i64),
}

impl ShardHandle {
    /// Returns the revision and the legal holds that this node knows, after bringing the shard up to that revision.
    /// Returns `None` if the shard already has a newer revision. Fails while this node cannot reach `meta`, where a
    /// hold may have been placed.
    pub(super) async fn current_holds(&self) -> Result<Option<(u64, Vec<ResolvedExtent>)>, ProposeError> {
        if !self.holds_are_current() {
            return Err(ProposeError::MetaUnreachable);
        }
        self.known_holds().await
    }

    fn holds_are_current(&self) -> bool {
        self.guard.lease.can_reach_meta() || bug::is(Bug::RetentionGoesOnAlone)
    }

    async fn known_holds(&self) -> Result<Option<(u64, Vec<ResolvedExtent>)>, ProposeError> {
        let found = self.people().meta().and_then(|meta| meta.map_or(Ok((0, Vec::new())), |meta| holds(&meta)));
        let (revision, held) = found.map_err(unreadable)?;
        let shard_revision = retention::holds_revision(&self.rows()).map_err(unreadable)?;
        if shard_revision < revision {
            let follow =
                self.system_command(Action::FollowHolds { revision }, &Content::default(), RuleId::ClusterKeepsItself);
            self.put_system(follow).await?;
        }
        Ok((shard_revision <= revision).then_some((revision, held)))
    }

    /// Brings the shard up to the revision of legal holds that this node knows.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub async fn follow_holds(&self) -> Result<(), ProposeError> {
        self.known_holds().await?;
        self.wait_for_offsite().await
    }

    /// Erases the requested messages that no legal hold or minimum retention protects. Reports which were erased and
    /// which remain.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome; see [`ProposeError`].
    pub async fn erase(
        &self,
        officer: PersonId,
        request: RequestId,
        room: RoomId,
        wanted: ErasureTarget,
        reason: String,
    ) -> Result<Result<Erasable, Refusal>, ProposeError> {
        let by_steps = matches!(wanted, ErasureTarget::Of(..));
        let step = match wanted {
            ErasureTarget::Of(_, after) if after > 0 => {
                RequestId::from_parts(&[b"erasure by person", request.as_bytes(), &after.to_be_bytes()])
            }
            _ => request,
        };
        let mut request = step;
        let withheld = match wanted {
            ErasureTarget::Of(person, 0) => self.erase_withheld(officer, room, person, &reason).await?,
            _ => 0,
        };
        for _ in 0..MAX_ATTEMPTS {
            let Some((holds, held)) = self.current_holds().await? else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            // Read the minimum retention rules after the holds, because a change to these rules also raises the holds'
            // revision.
            let mut retention_check = self.min_retention_check(room, &wanted)?;
            let (wanted, none_held) = (wanted.clone(), held.is_empty() && retention_check.has_no_rules());
            let meta = self.people().meta().map_err(unreadable)?;
            let after = if let ErasureTarget::Of(_, after) = wanted { after } else { 0 };
            let scan = move |rows: &ShardRows| {
                let emoji = ProfileEmoji::load(rows, meta.as_ref(), room, after)?;
                let held = emoji.extend_holds(held);
                let mut min_retention =
                    |person, time_us| retention_check.check_with_emoji(person, time_us, emoji.last_use_us(time_us));
                let found = match wanted {
                    ErasureTarget::Messages(seqs) => retention::erasable(rows, room, &held, min_retention, &seqs),
                    ErasureTarget::Of(person, after) => {
                        let mut found = retention::erasable_by_author(
                            rows,
                            room,
                            &held,
                            &mut min_retention,
                            (person, after),
                            step,
                        )?;
                        if after == 0 {
                            reviews::list_protected(rows, (room, person), &held, min_retention, &mut found)?;
                        }
                        Ok(found)
                    }
                };
                retention_check.failed.map_or(found, Err)
            };
            let mut found = self.read(scan).await.map_err(|_| ProposeError::NotLeader { leader: None })?;
            found.gone += withheld;
            if found.seqs.is_empty() {
                return self.wait_for_offsite().await.map(|()| Ok(found));
            }
            let content =
                Content { gone: Some(seqs_text(&found.seqs)), reason: Some(reason.clone()), ..Content::default() };
            // Without holds or minimum retention no edit can be protected, so the check for edits is skipped. Otherwise
            // a writer could postpone the erasure by editing.
            let changed = if none_held { u64::MAX } else { found.changed };
            let action = Action::Erase { room, holds, changed };
            let wanted = ProposeRequest { actor: officer, operator: false, request, action, content: content.encode() };
            let item = Permitted::new(wanted, self.level(), RuleId::OfficersErase.number());
            match self.put_system(item).await? {
                Outcome::Committed { .. } => return Ok(Ok(found)),
                Outcome::Refused(Refusal::PolicyChanged) => {}
                // This request id already erased some of the user's messages and there are others now, so a new id is
                // needed.
                Outcome::Refused(Refusal::RequestReused) if by_steps => request = self.random_id(),
                Outcome::Refused(refusal) => return Ok(Err(refusal)),
            }
        }
        Ok(Err(Refusal::PolicyChanged))
    }

    /// Runs one round of erasing messages that are past their retention period. Failures are retried in the next round.
    pub(super) async fn expire(&self, expiry: &mut Expiry) {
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
        let until = Instant::now() + ROUND_TIME_LIMIT;
        while Instant::now() < until && expiry.withheld.1 <= now_us {
            match self.expire_withheld(expiry, now_us).await {
                Some(next) => expiry.withheld = next,
                None => return,
            }
        }
        let after = expiry.after;
        let Ok(rooms) = self.read_applied(move |rows| retention::rooms(rows, after, ROOMS_PER_ROUND)).await else {
            return;
        };
        expiry.after = rooms.items.last().copied().filter(|_| rooms.more);
        for room in rooms.items {
            let mut progress = expiry.rooms.get(&room).copied().unwrap_or_default();
            while Instant::now() < until && (progress.at.is_some() || progress.wake_us <= now_us) {
                match self.expire_some(room, expiry, &held, progress, now_us).await {
                    Some(next) => progress = next,
                    None => return,
                }
            }
            expiry.rooms.insert(room, progress);
        }
    }

    /// Runs one step of expiry in a room. Returns `None` if it cannot be done now.
    async fn expire_some(
        &self,
        room: RoomId,
        expiry: &Expiry,
        held: &[ResolvedExtent],
        before: Progress,
        now_us: i64,
    ) -> Option<Progress> {
        let held = if bug::is(Bug::ExpiryIgnoresHolds) { Vec::new() } else { held.to_vec() };
        let from = before.at.unwrap_or(before.done);
        let mut keep = Retention::new(&expiry.rules, self.people().meta().ok()?, self.rows()).ok()?;
        let shortest_us = keep.shortest_us(room);
        let meta = self.people().meta().ok()?;
        let scan = move |rows: &ShardRows| {
            let profile = meta.as_ref().map(|meta| ProfileChanges::load(rows, meta, room, from)).transpose()?;
            let emoji = ProfileEmoji::load(rows, meta.as_ref(), room, from)?;
            let (held, longest_us) = (emoji.extend_holds(held), keep.longest_us());
            let keep_us = |person, time_us: i64| {
                let (keep_us, age_us) = (keep.of(room, person, time_us), now_us.saturating_sub(time_us));
                let keep_us = keep_us.max(emoji.keep_us(time_us, now_us, longest_us));
                match profile.as_ref().map_or(Ok(false), |profile| profile.is_in_use(time_us, now_us)) {
                    Ok(false) => keep_us,
                    // A value that is in use stays until the next check.
                    Ok(true) => {
                        keep_us.max(age_us.saturating_add((shortest_us / EXPIRY_DELAY_DIVISOR).clamp(1, DAY_US)))
                    }
                    Err(error) => {
                        keep.failed = Some(error);
                        i64::MAX
                    }
                }
            };
            let due = retention::due(rows, room, &held, from, now_us, shortest_us, keep_us)?;
            keep.failed.map_or(Ok(due), Err)
        };
        let Due { seqs, changed, done, next, next_us, oldest_us, restate } = self.read_applied(scan).await.ok()?;
        if let Some((person, label)) = restate {
            let outcome = self
                .put_system(self.system_command(Action::Restate { room, person }, &label, RuleId::RetentionEnds))
                .await;
            return matches!(outcome, Ok(Outcome::Committed { .. })).then_some(before);
        }
        // Messages written from now on expire after the shortest retention period at the earliest.
        let mut wake_us = next_us.min(now_us.saturating_add(shortest_us));
        if before.at.is_some() {
            wake_us = wake_us.min(before.wake_us);
        }
        let late_us = oldest_us.saturating_add((shortest_us / EXPIRY_DELAY_DIVISOR).min(DAY_US));
        let postpone = seqs.len() < MAX_ERASED / 2 && late_us > now_us;
        let done = if from == before.done && !postpone { done } else { before.done };
        if postpone {
            wake_us = wake_us.min(late_us);
        } else if !seqs.is_empty() {
            // A network partition may have begun since the holds were read.
            if !self.holds_are_current() {
                return None;
            }
            // The progress is recorded so that a later leader does not scan from the start. The command's level
            // tells replicas whether the scan included names and topics.
            let level = self.level();
            let can_record = level >= EXPIRED_THROUGH && (expiry.with_labels || level < GOVERNED_CONTENT);
            let through = (done > before.done && can_record).then(|| done.to_string());
            let content = Content { gone: Some(seqs_text(&seqs)), through, ..Content::default() };
            let expire = Action::Expire { room, holds: expiry.holds, changed };
            let expire = Permitted { level, ..self.system_command(expire, &content, RuleId::RetentionEnds) };
            let Ok(Outcome::Committed { .. }) = self.put_system(expire).await else { return None };
        }
        Some(Progress { done, at: next, wake_us })
    }
}
