//! The state machine of a room shard. [`Shard::apply`] is its sole transition.

use std::collections::BTreeMap;

use crate::audit_log::event::{ContentState, target_of};
use crate::base::ids::{PersonId, RoomId, ShardId};
use crate::base::refusal::Refusal;
use crate::commands::{self, Allowed, Done, Loaded, archive, erase_contents};
use crate::crypto::tree::Frontier;
use crate::dedup::{DedupRow, Fingerprint, requests};
use crate::level::FIRST;
use crate::limits::{CACHED_MEMBERS, CACHED_ROOMS};
use crate::lookup::head::load_head;
use crate::lookup::pages::pages;
use crate::meta::compliance::policy;
use crate::model::time_index;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::rules::authorize::{Facts, authorize};
use crate::rules::import::provenance_for;
use crate::rules::meeting::Meeting;
use crate::rules::rule_id::{COUNTED_REFUSAL, RuleId};
use crate::rules::target::needs_target;
use crate::stage::updates::RoomUpdates;
use crate::stage::{Stage, WarmState};
use crate::store::dyn_rows::{DynRows, ErrorTrap, ReadFailed};
use crate::store::merged::PageTrap;
use crate::store::overlay::Overlay;
use crate::store::pages::PageId;
use crate::store::rows::{Change, Key, Rows, Table};

/// A room shard's in-memory state: its head, its audit log's Merkle tree, and recently used rooms and members.
pub struct Shard {
    id: ShardId,
    warm: WarmState,
    /// Whether a batch failed half-way, so that the memory may be ahead of the rows.
    poisoned: bool,
    /// The capacities of the caches of rooms and of members.
    capacities: (usize, usize),
}

/// Consecutive commands of a batch.
#[derive(Clone, Copy)]
struct Part<'a> {
    /// The batch's position among the batches that are committed together.
    number: u32,
    /// The first command's position in the batch.
    first: u32,
    commands: &'a [Command],
}

#[derive(Debug, Default)]
pub struct Applied {
    /// One outcome per command, in order.
    pub outcomes: Vec<Outcome>,
    /// One change per row. They must be committed atomically before anything else is applied.
    pub changes: Vec<Change>,
    /// The new entries. Only a serving replica sends them to followers, after the changes are committed.
    pub updates: RoomUpdates,
    /// The rows from which content was erased. Their old versions, and the log up to this point, must be removed from
    /// disk within the deadline.
    pub erased: Vec<(Table, Key)>,
    /// The position in `outcomes` of each [`Refusal::HistoryUnavailable`], and a page that its command needs. The
    /// command has had no effect, and can be repeated after the page is recalled.
    pub archived: Vec<(usize, PageId)>,
}

impl Shard {
    pub fn load<R: Rows>(id: ShardId, rows: &R) -> Result<Self, R::Error> {
        Self::load_with_caches(id, rows, CACHED_ROOMS, CACHED_MEMBERS)
    }

    /// Like [`Self::load`], with cache capacities given as numbers of rows.
    pub fn load_with_caches<R: Rows>(id: ShardId, rows: &R, rooms: usize, members: usize) -> Result<Self, R::Error> {
        let (head, tail) = load_head(id, rows)?;
        let mut warm = WarmState::new(head, tail, rooms, members);
        warm.policy = policy::version_of_shard(rows)?;
        warm.has_time_index = rows.get(Table::TimeIndex, time_index::PROGRESS)?.is_some();
        warm.has_pages = !pages(rows, None, 1)?.is_empty();
        Ok(Self { id, warm, poisoned: false, capacities: (rooms, members) })
    }

    pub fn id(&self) -> ShardId {
        self.id
    }

    /// The audit log's Merkle tree.
    pub fn record(&self) -> &Frontier {
        &self.warm.head.frontier
    }

    pub fn record_size(&self) -> u64 {
        self.warm.head.frontier.size()
    }

    /// The RFC 6962 root of the audit log.
    pub fn record_root(&self) -> [u8; 32] {
        self.warm.head.frontier.root()
    }

    pub fn level(&self) -> u64 {
        self.warm.head.level.max(FIRST)
    }

    /// The number of rooms, members and users' newest requests in the cache.
    pub fn cached_rows(&self) -> usize {
        self.warm.cached_rows()
    }

    /// The time of the newest entry, in microseconds UTC.
    pub fn last_us(&self) -> i64 {
        self.warm.head.last_us
    }

    /// Applies batches in order to `rows`, which must contain the changes of all earlier batches.
    ///
    /// The result is deterministic. The same commands in the same order give the same outcomes however they are split
    /// into batches. The same batches give the same rows however many are applied together. The one exception is a
    /// repeated read mark, which may get a newer outcome.
    ///
    /// After an error, a further call panics: call [`Shard::load`] again.
    pub fn apply<R: Rows>(&mut self, rows: &R, batches: &[&Batch]) -> Result<Applied, R::Error> {
        assert!(!self.poisoned, "a batch failed half-way: load the shard again");
        self.poisoned = true;
        let guard = ErrorTrap::new(rows);
        let parts = batches.iter().zip(0..).map(|(batch, number)| Part { number, first: 0, commands: &batch.commands });
        let parts: Vec<_> = parts.collect();
        let reads_committed = |command: &Command| match command.action {
            Action::ForgetMarks {} | Action::BuildEntryIndex {} => batches.len() > 1,
            action => matches!(action, Action::ChangeArchive {}),
        };
        let applied = match parts.iter().any(|part| part.commands.iter().any(reads_committed)) {
            true => self.apply_one_by_one(DynRows::new(&guard), &parts),
            false => self.apply_together(DynRows::new(&guard), &parts),
        };
        let applied = guard.release(applied)?;
        self.poisoned = false;
        Ok(applied)
    }

    /// Applies each batch as if those before it were committed. `ForgetMarks` needs this, since what it deletes depends
    /// on how requests are grouped into blocks. So does `BuildEntryIndex`, which reads only committed entries.
    /// `ChangeArchive` replaces committed rows, so it also divides its batch.
    fn apply_one_by_one(&mut self, rows: DynRows<'_>, batches: &[Part<'_>]) -> Result<Applied, ReadFailed> {
        let (mut overlay, mut all) = (Overlay::new(rows), Applied::default());
        let changes_archive = |command: &Command| matches!(command.action, Action::ChangeArchive {});
        for batch in batches {
            let mut first = 0;
            for commands in batch.commands.chunk_by(|one, next| !changes_archive(one) && !changes_archive(next)) {
                if changes_archive(&commands[0]) {
                    all.outcomes.push(archive::apply(&mut overlay, &self.warm.head, &commands[0], &mut all.erased)?);
                    self.warm.has_pages = !pages(&overlay, None, 1)?.is_empty();
                } else {
                    let applied = self.apply_together(overlay.as_dyn(), &[Part { first, commands, ..*batch }])?;
                    overlay.add(applied.changes);
                    all.archived.extend(applied.archived.iter().map(|(at, page)| (all.outcomes.len() + at, *page)));
                    all.outcomes.extend(applied.outcomes);
                    all.updates.append(applied.updates);
                    all.erased.extend(applied.erased);
                }
                first += commands.len() as u32;
            }
        }
        Ok(Applied { changes: overlay.finish(), ..all })
    }

    /// Applies batches in one stage. If a command reaches an archived row after it has changed something, the stage is
    /// discarded and repeated without that command.
    fn apply_together(&mut self, rows: DynRows<'_>, parts: &[Part<'_>]) -> Result<Applied, ReadFailed> {
        let mut archived = BTreeMap::new();
        loop {
            if let Some(applied) = self.try_stage(rows, parts, &mut archived)? {
                return Ok(applied);
            }
            self.warm = Self::load_with_caches(self.id, &rows, self.capacities.0, self.capacities.1)?.warm;
        }
    }

    /// Skips the commands in `archived`, and adds those that need a page. Returns `None` if the stage was discarded.
    fn try_stage(
        &mut self,
        rows: DynRows<'_>,
        parts: &[Part<'_>],
        archived: &mut BTreeMap<usize, PageId>,
    ) -> Result<Option<Applied>, ReadFailed> {
        let (commands, trap) = (parts.iter().map(|part| part.commands.len()).sum(), PageTrap::new(rows));
        let rows = if self.warm.has_pages { trap.as_dyn() } else { rows };
        let mut stage = Stage::new(self.id, rows, &mut self.warm, commands);
        let mut outcomes = Vec::with_capacity(commands);
        for (position, part) in parts.iter().enumerate() {
            if position > 0 {
                stage.end_batch();
            }
            stage.begin_batch(part.number, part.commands);
            for (command, at) in part.commands.iter().zip(part.first..) {
                stage.begin(at, command);
                if archived.is_empty() || !is_skipped(archived, part, (at - part.first) as usize, outcomes.len()) {
                    if let Ok(outcome) = apply_one(&mut stage, command) {
                        outcomes.push(outcome);
                        continue;
                    }
                    archived.insert(outcomes.len(), trap.take().ok_or(ReadFailed)?);
                    if stage.has_changed {
                        return Ok(None);
                    }
                }
                // The first attempt may have got this far, and the result must not depend on the number of attempts.
                adopt_versions(&mut stage, command);
                outcomes.push(Outcome::Refused(Refusal::HistoryUnavailable));
            }
        }
        let (changes, updates, erased) = stage.finish();
        Ok(Some(Applied {
            outcomes,
            changes,
            updates,
            erased,
            archived: std::mem::take(archived).into_iter().collect(),
        }))
    }

    /// Erases the content at `seq` without a command, for tests of erasure's cleanup. Real replicas erase only by
    /// command.
    #[doc(hidden)]
    pub fn erase_for_tests<R: Rows>(&mut self, rows: &R, room: RoomId, seq: u64) -> Result<Applied, R::Error> {
        let guard = ErrorTrap::new(rows);
        let mut erase = || {
            let mut stage = Stage::new(self.id, DynRows::new(&guard), &mut self.warm, 1);
            let room = stage.load_room(room)?;
            erase_contents::entries(&mut stage, room, &[seq], 0, ContentState::Redacted)?;
            let (changes, updates, erased) = stage.finish();
            Ok(Applied { changes, updates, erased, ..Applied::default() })
        };
        let applied = erase();
        guard.release(applied)
    }
}

/// Whether a command needs a page. Imported items keep their order, so one also needs the page that the item before it
/// in its batch needs. The command is at `offset` in its part, and at `position` among all commands.
#[cold]
fn is_skipped(archived: &mut BTreeMap<usize, PageId>, part: &Part<'_>, offset: usize, position: usize) -> bool {
    let follows_import = offset > 0 && part.commands[offset - 1..=offset].iter().all(|it| it.action.is_import());
    if follows_import && let Some(page) = archived.get(&(position - 1)).copied() {
        archived.insert(position, page);
    }
    archived.contains_key(&position)
}

fn apply_one(stage: &mut Stage<'_>, command: &Command) -> Result<Outcome, ReadFailed> {
    let is_counted = command.rule & COUNTED_REFUSAL != 0;
    let unflagged = is_counted.then(|| Box::new(Command { rule: command.rule & !COUNTED_REFUSAL, ..command.clone() }));
    let command = unflagged.as_deref().unwrap_or(command);
    if command.action.is_import() {
        adopt_versions(stage, command);
        return commands::import::apply(stage, command);
    }
    let owner = requests::owner(command);
    if let Some(row) = stage.stored_outcome(&owner, command.request)? {
        let outcome = row.resolve_retry(command, |seq| match command.action.place() {
            Some(room) => {
                let room = stage.load_room(room)?;
                stage.event(room, seq)
            }
            None => Ok(None),
        })?;
        if outcome == Outcome::Refused(Refusal::RequestReused) && !is_counted {
            commands::refused::record(stage, command, Refusal::RequestReused);
        }
        return Ok(outcome);
    }
    adopt_versions(stage, command);
    let loaded = load(stage, command)?;
    let done = match reauthorize(stage, command, loaded)? {
        Ok(rule) => match commands::review::check(stage, command)? {
            None => commands::apply(stage, &Allowed { command, rule: rule.number() }, loaded)?,
            Some(refusal) => Done::Refused(refusal),
        },
        Err(refusal) => Done::Refused(refusal),
    };
    let (outcome, fingerprint) = match done {
        Done::New(outcome, fingerprint) => (outcome, fingerprint),
        Done::Already(outcome) => return Ok(outcome),
        Done::Refused(refusal) => {
            let fingerprint =
                if is_counted { Fingerprint::Nothing } else { commands::refused::record(stage, command, refusal) };
            if !refusal.is_final() {
                return Ok(Outcome::Refused(refusal));
            }
            (Outcome::Refused(refusal), fingerprint)
        }
    };
    commands::review::record_result(stage, command, &outcome)?;
    stage.store_outcome(&owner, command.request, |out| {
        let action = crate::dedup::canonical_action(&command.action);
        DedupRow::encode_to(out, action.number(), &outcome, &fingerprint, |out| action.encode_fields(out));
    })?;
    Ok(outcome)
}

/// Raises the shard's feature level and policy version to those of the command. Neither ever decreases. The level is
/// normally raised by `RaiseLevel`.
#[inline]
fn adopt_versions(stage: &mut Stage<'_>, command: &Command) {
    if command.level > stage.warm.head.level {
        stage.warm.head.level = command.level;
        commands::time_index::start_if_empty(stage);
        stage.start_entry_index_if_empty();
    }
    if command.policy > stage.warm.policy {
        stage.set_policy(command.policy);
    }
}

/// Loads the room and memberships that a command refers to, if it runs in a room.
fn load(stage: &mut Stage<'_>, command: &Command) -> Result<Option<Loaded>, ReadFailed> {
    let Some(room) = command.action.place() else { return Ok(None) };
    let room = stage.load_room(room)?;
    let actor = stage.load_member(room, command.actor)?;
    let subject = match command.action.person() {
        Some(person) => Some(stage.load_member(room, person)?),
        None => None,
    };
    Ok(Some(Loaded { room, actor, subject }))
}

/// Authorises the command again, since the state may have changed after the permit. Returns the rule that allows it.
fn reauthorize(
    stage: &Stage<'_>,
    command: &Command,
    loaded: Option<Loaded>,
) -> Result<Result<RuleId, Refusal>, ReadFailed> {
    let level = stage.warm.head.level;
    let Some(Loaded { room, actor, subject }) = loaded else {
        return Ok(authorize(command.actor, &command.action, &Facts { level, ..Facts::default() }));
    };
    // The policy does not apply to the cluster itself, its workers, or the actions of records officers and reviewers.
    let policy_applies = || {
        let is_compliance = matches!(
            command.action,
            Action::Erase { .. } | Action::JudgeFile { .. } | Action::ReleaseFile { .. } | Action::Review { .. }
        );
        (command.actor != PersonId::SYSTEM || matches!(command.action, Action::AddByGroup { .. })) && !is_compliance
    };
    if command.policy < stage.warm.policy && policy_applies() {
        return Ok(Err(Refusal::PolicyChanged));
    }
    let mut facts = Facts {
        level,
        // Replicas see no tokens. The permit's rule shows that the proposer saw an operator's token.
        operator: command.rule == RuleId::OperatorsOperate.number(),
        room: stage.room(room),
        actor: stage.member(actor),
        subject: subject.and_then(|subject| stage.member(subject)),
        target: None,
        // Replicas do not know users' groups either. The rule carries the policy's verdict.
        meeting: Meeting::from_rule(command.rule),
        policy: command.policy,
        redacts: command.rule == RuleId::OperatorsRedact.number(),
        provenance: provenance_for(&command.action, stage.room(room), |key| stage.get(Table::Imported, key))?,
    };
    // A command that is refused anyway must not cause a recall.
    if let Some(seq) = command.action.target()
        && (!stage.warm.has_pages || needs_target(command.actor, &command.action, &facts))
    {
        facts.target = stage.event(room, seq)?.as_ref().map(target_of);
    }
    Ok(match authorize(command.actor, &command.action, &facts) {
        // The proposer refused this command without consulting the policy. If the room's rules now allow it, it must be
        // retried so that the policy is consulted.
        Ok(_) if command.rule == 0 && command.policy > 0 => Err(Refusal::PolicyChanged),
        // Replicas cannot evaluate the spam throttle or the file rules, so the rule carries those refusals.
        Ok(rule) => RuleId::refuses(command.rule).map_or(Ok(rule), Err),
        refused => refused,
    })
}
