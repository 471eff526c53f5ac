//! The last steps of a rebuild. Each audit log records the restore, rooms skip the seqs that may already have been
//! issued, the cluster gets a new id and its first nodes, and the state is moved into place.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use hansard_domain::archive::PageId;
use hansard_domain::content::seqs_text;
use hansard_domain::level::NEWEST;
use hansard_domain::limits::{MAX_BATCH_COMMANDS, MAX_META_COMMANDS};
use hansard_domain::meta::compliance::profile_erasure;
use hansard_domain::meta::identity::social::{self, SocialAction};
use hansard_domain::meta::identity::{AccountAction, push};
use hansard_domain::meta::{MetaAction, MetaBatch, MetaCommand, MetaOutcome, MetaView};
use hansard_domain::restored::Statement;
use hansard_domain::tree::Hash;
use hansard_domain::{
    Action, Batch, ClusterId, Command, Content, Cursor, Envelope, HoldId, Outcome, PersonId, Refusal, RequestId,
    RoomId, RuleId, Salt, ShardId, Table, read,
};
use hansard_runtime::Entropy;
use hansard_storage::{AppliedMark, ShardRows, ShardStore, StoreError, Vote, put_in_place};

use super::{
    Rebuild, RebuildError, WORK_DIR,
    precautions::{self, Restored},
    replay::{apply, head, load},
};
use crate::raft::{
    Decoded, Machine, Member, Outcomes, encode_stored,
    types::{Membership, StoredMembership, log_id},
};
use crate::shard::resume::{SLACK_S, ids, resume_actions};

/// Routers treat a token as revoked if it was issued up to this many seconds after the revocation. Revocations are
/// backdated by this much, because users sign in again immediately.
const TOKEN_LEEWAY_S: i64 = 5;

/// The name of the backup worker. Further backup workers use it as a prefix, as in `backup-bucket`.
pub const BACKUPS: &str = "backup";

pub fn takes_backups(worker: &str) -> bool {
    worker.strip_prefix(BACKUPS).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

#[derive(Clone, Debug)]
pub struct RestoreOptions {
    /// The origin of the restored state: see [`Statement::source`].
    pub source: String,
    /// The two operators who authorise the restore.
    pub by: [String; 2],
    /// The time up to which the data is complete, in microseconds UTC. `None` means each shard's newest entry.
    pub until_us: Option<i64>,
    /// The shards that are complete only up to an earlier time than `until_us`, each with that time.
    pub older_shards: BTreeMap<ShardId, i64>,
    /// The current time, in microseconds UTC.
    pub now_us: i64,
    /// Whether to revoke all tokens issued so far, since some may have been revoked after the restore point.
    pub revoke_tokens: bool,
    /// Content that was erased after the restore point and must be erased again.
    pub erasures: Vec<Erasure>,
    /// Whether `meta` may have had later entries, so that later legal holds, retention changes and rejections may be
    /// lost.
    pub lacks_decisions: bool,
}

/// Content that was erased together.
#[derive(Clone, Debug)]
pub struct Erasure {
    /// The erased content, limited to as many items as fit in one command.
    pub contents: Contents,
    /// The legal ground for the erasure.
    pub ground: String,
}

/// Erased content in one shard.
#[derive(Clone, Debug)]
pub enum Contents {
    /// The content of a room's entries, by seq.
    Posted(RoomId, Vec<u64>),
    /// Texts that were held for review and never posted, by their number in the shard's queue. If an item's leaf hash
    /// differs from the one given here, it is another text that reused the number after an earlier restore.
    Unposted(ShardId, BTreeMap<u64, Hash>),
    /// A user's avatar.
    Avatar(PersonId),
}

/// Returns the numbers of those `items` whose text is still stored in the shard.
fn unposted(shard: ShardId, rows: &ShardRows, items: &BTreeMap<u64, Hash>) -> Result<Vec<u64>, StoreError> {
    let mut found = Vec::new();
    for (item, hash) in items {
        let is_held = read::review(rows, *item)?.is_some_and(|review| !review.held.is_empty());
        if is_held && read::leaf(rows, shard, *item)?.is_some_and(|leaf| leaf.hash() == *hash) {
            found.push(*item);
        }
    }
    Ok(found)
}

impl Rebuild {
    /// Completes the rebuild and returns the new cluster id. A node can then be started on the data directory.
    ///
    /// # Errors
    /// Fails unless the rebuild has exactly `meta` and [this node's shards](Self::own_shards), or on a storage error.
    pub fn finish(self, options: &RestoreOptions, entropy: &dyn Entropy) -> Result<ClusterId, RebuildError> {
        let (cluster, view) = (self.plan.cluster, self.view()?);
        let (own, given_up) = (self.own_shards(&view)?, self.plan.given_up.shards(&view)?);
        for shard in own.iter().filter(|shard| given_up.contains(shard)) {
            self.empty_shard(*shard, 1)?.end()?;
        }
        let shards = self.store.shards();
        if let Some(shard) = own.iter().find(|shard| !shards.contains(shard)) {
            return Err(RebuildError::Wrong(format!("no data was restored for shard {shard}: use another backup")));
        }
        if let Some(shard) = shards.iter().find(|shard| **shard != ShardId::META && !own.contains(shard)) {
            return Err(RebuildError::Wrong(format!("shard {shard} does not belong on this node")));
        }
        let before = view.cluster.unwrap_or_default();
        let finalizer =
            Finalizer { rebuild: &self, options, entropy, before, level: NEWEST, random: entropy.next_u64() };
        if self.node.id == self.plan.nodes[0].id {
            finalizer.cluster(&self.store.shard(ShardId::META)?, &view)?;
        } else {
            self.store.remove_shard(ShardId::META)?;
        }
        for shard in own {
            let until_us = if given_up.contains(&shard) { Some(0) } else { options.older_shards.get(&shard).copied() };
            finalizer.rooms(&self.store.shard(shard)?, until_us, None)?;
        }
        self.store.flush()?;
        for shard in self.store.shards() {
            let store = self.store.shard(shard)?;
            let at = store.rows().applied().expect("its audit log was just resumed").position();
            let vote = Vote { term: at.0, node: self.node.id, committed: false };
            let written = store.log().purge(at).wait().and_then(|()| store.log().save_vote(vote).wait());
            written.map_err(|error| RebuildError::log(shard, &error))?;
        }
        self.store.set_cluster(cluster)?;
        let Self { store, data, .. } = self;
        store.close()?;
        drop(store);
        put_in_place(&data.join(WORK_DIR), &data)?;
        Ok(cluster)
    }

    /// Resumes the audit log and the rooms of one shard for the running cluster of `view`. The rooms report the loss
    /// under `name`. Workers keep their cursors, as in a failover.
    pub(super) fn resume_lost_shard(
        &self,
        store: &ShardStore,
        view: &MetaView,
        name: String,
        options: &RestoreOptions,
        entropy: &dyn Entropy,
    ) -> Result<(), RebuildError> {
        let (before, level) = (view.cluster.unwrap_or_default(), view.level());
        let finalizer = Finalizer { rebuild: self, options, entropy, before, level, random: entropy.next_u64() };
        finalizer.rooms(store, None, Some(name))
    }
}

struct Finalizer<'a> {
    rebuild: &'a Rebuild,
    options: &'a RestoreOptions,
    entropy: &'a dyn Entropy,
    /// The cluster's id before the restore.
    before: ClusterId,
    /// The feature level of the commands in room shards.
    level: u64,
    /// The random number that is passed to [`resumes`].
    random: u64,
}

impl Finalizer<'_> {
    fn draw(&self) -> (RequestId, Salt) {
        let mut salt = [0; 32];
        self.entropy.fill(&mut salt);
        (RequestId::from_bytes(self.entropy.id()), Salt(salt))
    }

    /// Returns the time up to which the data is complete, and the restore statement for the audit log.
    fn statement(&self, machine: &Machine, own_until_us: Option<i64>) -> (i64, String) {
        let last_us = match machine {
            Machine::Rooms(shard) => shard.last_us(),
            Machine::Meta(meta, _) => meta.last_us(),
        };
        // Cap the time at the present, since a clock may have been ahead and timestamps in an audit log never decrease.
        let until_us = own_until_us.or(self.options.until_us).unwrap_or(last_us).min(self.options.now_us);
        let (record, RestoreOptions { source, by, .. }) = (head(machine), self.options);
        let statement = Statement {
            cluster: self.before,
            size: record.size,
            root: record.root,
            until_us,
            source: source.clone(),
            by: by.clone(),
        };
        (until_us, statement.to_string())
    }

    /// Returns the applied mark for the next entry, with this node as the only member.
    fn next_mark(&self, before: &AppliedMark, first: (u64, u64)) -> AppliedMark {
        let node = &self.rebuild.node;
        let member = Member { name: node.name.clone(), site: node.site.clone(), address: node.address.clone() };
        let membership = Membership::new(vec![BTreeSet::from([node.id])], BTreeMap::from([(node.id, member)]));
        let membership = membership.expect("the voter is a member");
        let stored = StoredMembership::new(Some(log_id(first.0, first.1)), membership);
        AppliedMark { term: first.0, index: before.index + 1, membership: encode_stored(&stored).into() }
    }

    /// Applies each batch as a separate entry, and passes the outcomes to `check`.
    fn run(
        &self,
        store: &ShardStore,
        machine: &mut Machine,
        batches: impl IntoIterator<Item = Decoded>,
        check: impl Fn(&Outcomes) -> Option<String>,
    ) -> Result<(), RebuildError> {
        let mut mark = store.rows().applied().ok_or_else(|| RebuildError::log(store.id(), &"the shard has no rows"))?;
        let first = (mark.term + 1, mark.index + 1);
        let (mut batches, mut repeats) = (batches.into_iter(), VecDeque::new());
        while let Some(batch) = repeats.pop_front().or_else(|| batches.next()) {
            mark = self.next_mark(&mark, first);
            let effects = apply(store, machine, vec![batch.clone()], mark.clone())?;
            if let Decoded::Room(batch) = &batch {
                repeats.extend(self.recall_and_repeat(store, batch, &effects.archived)?);
            }
            if let Some(refusal) = effects.outcomes.iter().find_map(&check) {
                return Err(RebuildError::Wrong(format!("cannot resume shard {}: {refusal}", store.id())));
            }
        }
        Ok(())
    }

    /// Returns the batches that recall the pages that commands of `batch` need, and then repeat those commands.
    fn recall_and_repeat(
        &self,
        store: &ShardStore,
        batch: &Batch,
        needed: &[(RequestId, PageId)],
    ) -> Result<Vec<Decoded>, RebuildError> {
        let is_waiting = |command: &&Command| needed.iter().any(|(request, _)| *request == command.request);
        let waiting: Vec<Command> = batch.commands.iter().filter(is_waiting).cloned().collect();
        let Some(model) = waiting.first().cloned() else { return Ok(Vec::new()) };
        let recalls = self.rebuild.recalls(store, needed.iter().map(|(_, page)| *page).collect())?;
        let recalls = recalls.into_iter().map(|recall| {
            let ((request, salt), content) = (self.draw(), Envelope::clear(recall.encode()));
            let (action, rule) = (Action::ChangeArchive {}, RuleId::ClusterKeepsItself.number());
            vec![Command { request, salt, content, action, rule, actor: PersonId::SYSTEM, ..model.clone() }]
        });
        Ok(recalls.chain([waiting]).map(|commands| Decoded::Room(Arc::new(Batch { commands }))).collect())
    }

    /// `lost` is the shard's name if it is restored by itself.
    fn rooms(&self, store: &ShardStore, own_until_us: Option<i64>, lost: Option<String>) -> Result<(), RebuildError> {
        let mut machine = load(store, self.rebuild.cache_bytes)?;
        let (until_us, statement) = self.statement(&machine, own_until_us);
        let rows = self.rebuild.rows_with_archive(store);
        let mut actions = vec![(Action::Restore {}, Content { reason: Some(statement), ..Content::default() })];
        let resumed = resume_actions(&rows, self.options.now_us, until_us, self.random)?;
        let is_single = lost.is_some();
        let notice =
            Content { lost_office: lost, lost_since: is_single.then(|| until_us.to_string()), ..Content::default() };
        actions.extend(resumed.into_iter().map(|action| (action, notice.clone())));
        actions.append(&mut self.erasures(store.id(), &rows)?);
        // Reset workers' cursors, since their own state, such as files, is from another point in time. Backup workers
        // keep their cursors and continue to report erasures.
        let is_reset = |cursor: &Cursor| !is_single && !takes_backups(&cursor.name);
        for Cursor { name, of, .. } in read::cursors(&rows)?.into_iter().filter(is_reset) {
            actions.push((Action::EndCursor { of }, Content { name: Some(name), ..Content::default() }));
        }
        let batches = actions.chunks(MAX_BATCH_COMMANDS).map(|actions| {
            let commands = actions.iter().map(|(action, content)| {
                let (request, salt) = self.draw();
                let worker = content.name.as_deref().filter(|_| matches!(action, Action::EndCursor { .. }));
                Command {
                    request,
                    actor: worker.map_or(PersonId::SYSTEM, PersonId::of_worker),
                    stamp_us: self.options.now_us,
                    level: self.level,
                    rule: RuleId::OperatorsRestore.number(),
                    policy: 0,
                    salt,
                    content: Envelope::clear(content.encode()),
                    action: *action,
                    mentioned: Vec::new(),
                    review: None,
                }
            });
            Decoded::Room(Arc::new(Batch { commands: commands.collect() }))
        });
        self.run(store, &mut machine, batches, |outcomes| match outcomes {
            Outcomes::Room(outcomes) => outcomes.iter().find_map(|outcome| match outcome {
                // `run` repeats a command that needs an archived page.
                Outcome::Committed { .. } | Outcome::Refused(Refusal::HistoryUnavailable) => None,
                Outcome::Refused(refusal) => Some(refusal.to_string()),
            }),
            _ => None,
        })
    }

    /// Builds the actions that erase restored contents which had been erased after the restore point.
    fn erasures(&self, shard: ShardId, rows: &ShardRows) -> Result<Vec<(Action, Content)>, RebuildError> {
        let (holds, mut known, mut found) = (read::retention::holds_revision(rows)?, BTreeSet::new(), Vec::new());
        for Erasure { contents, ground } in &self.options.erasures {
            if let Contents::Unposted(of, items) = contents
                && *of == shard
            {
                for (&index, hash) in items {
                    let leaf = read::leaf(rows, shard, index)?.filter(|leaf| leaf.hash() == *hash);
                    if leaf.is_some_and(|leaf| read::first_level::text_of(&leaf.header, &leaf.body).is_some())
                        && known.insert((None, index))
                    {
                        found.push((
                            Action::EraseEntry { index, holds },
                            Content { reason: Some(ground.clone()), ..Content::default() },
                        ));
                    }
                }
            }
            let (room, mut present) = match contents {
                Contents::Posted(room, seqs) => (Some(*room), read::retention::contents(rows, *room, seqs)?),
                Contents::Unposted(of, items) if *of == shard => (None, unposted(shard, rows, items)?),
                Contents::Unposted(..) | Contents::Avatar(_) => continue,
            };
            // Several backups may report the same erasure.
            present.retain(|content| known.insert((room, *content)));
            if present.is_empty() {
                continue;
            }
            let action = match room {
                None => Action::EraseUnposted { holds },
                Some(room) => Action::Erase { room, holds, changed: u64::MAX },
            };
            let (gone, reason) = (Some(seqs_text(&present)), Some(ground.clone()));
            found.push((action, Content { gone, reason, ..Content::default() }));
        }
        Ok(found)
    }

    /// Like `erasures`, for the profile entries of `meta`. A restored cluster reuses indexes, so the hash must match
    /// too.
    fn profile_erasures(&self, rows: &ShardRows) -> Result<Vec<MetaAction>, StoreError> {
        let (holds, mut found) = (read::retention::holds_revision(rows)?, BTreeMap::new());
        for Erasure { contents, ground } in &self.options.erasures {
            let Contents::Unposted(ShardId::META, entries) = contents else { continue };
            for (index, hash) in entries {
                let leaf = read::leaf(rows, ShardId::META, *index)?.filter(|leaf| leaf.hash() == *hash);
                let entry = leaf.and_then(|leaf| profile_erasure::ProfileEntry::of(&leaf.header, &leaf.body));
                found.extend(entry.map(|entry| (*index, entry.erasure(holds, ground))));
            }
        }
        Ok(found.into_values().collect())
    }

    fn cluster(&self, store: &ShardStore, view: &MetaView) -> Result<(), RebuildError> {
        let cluster = self.rebuild.plan.cluster;
        let mut machine = load(store, self.rebuild.cache_bytes)?;
        let (_, statement) = self.statement(&machine, None);
        let mut actions = vec![MetaAction::Restore { cluster, node: self.rebuild.node.clone(), statement }];
        actions.append(&mut self.rebuild.plan.actions(view)?);
        if self.options.revoke_tokens {
            let not_before_s = self.options.now_us / 1_000_000 - TOKEN_LEEWAY_S;
            let people = ids(&store.rows(), Table::Person)?.into_iter().map(PersonId::from_bytes);
            // The system user stands for those whose accounts were created after the restored time.
            let people = people.chain([PersonId::SYSTEM]);
            actions.extend(people.map(|person| MetaAction::RevokePerson { person, not_before_s }));
        }
        actions.append(&mut self.profile_erasures(&store.rows())?);
        for Erasure { contents, ground } in &self.options.erasures {
            if let Contents::Avatar(person) = *contents
                && (social::avatar(&store.rows(), person)?.is_some()
                    || !push::stored(&store.rows(), person)?.is_empty())
            {
                let erase = SocialAction::EraseAvatar { person, case: String::new(), ground: ground.clone() };
                actions.push(MetaAction::Account(AccountAction::Social(erase)));
            }
        }
        if self.options.lacks_decisions {
            // Add slack, since the contents may have been dated by a clock that was ahead.
            let until_us = self.options.now_us + SLACK_S as i64 * 1_000_000;
            let restored = Restored { cluster, source: &self.options.source, until_us };
            let hold = HoldId::from_bytes(self.entropy.id());
            actions.append(&mut precautions::precautions(&store.rows(), &restored, hold)?);
        }
        let batches = actions.chunks(MAX_META_COMMANDS).map(|actions| {
            let commands = actions.iter().map(|action| {
                let (request, salt) = self.draw();
                let (actor, rule) = (PersonId::SYSTEM, precautions::rule(action).number());
                let action = action.clone();
                MetaCommand { request, actor, stamp_us: self.options.now_us, level: NEWEST, rule, salt, action }
            });
            Decoded::Meta(Arc::new(MetaBatch { commands: commands.collect() }))
        });
        self.run(store, &mut machine, batches, |outcomes| match outcomes {
            Outcomes::Meta(outcomes) => outcomes.iter().find_map(|outcome| match outcome {
                MetaOutcome::Refused(refusal) => Some(refusal.to_string()),
                _ => None,
            }),
            _ => None,
        })
    }
}
