//! A replica's part in a forced failover. It is stopped while its shard's successor is chosen, and then resumes as that
//! successor or as its follower.
//!
//! `meta` determines the role. The replica's vote is written last, and shows whether the takeover is complete on this
//! node. After a crash at any point, the next opening of the replica therefore repeats the work.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::level::FAILOVER_REPORTS;
use hansard_domain::limits::MAX_BATCH_COMMANDS;
use hansard_domain::meta::MetaView;
use hansard_domain::meta::cluster::failover::{ShardFailover, Successor};
use hansard_domain::read::retention::holds_revision;
use hansard_domain::read::scheduled::{due_timers, send_request};
use hansard_domain::restored::{Statement, failover_source};
use hansard_domain::{Action, Content, PersonId, Refusal, RequestId, RuleId, Shard, ShardId, Task, Timer};
use hansard_storage::{LogEntry, LogPosition, ShardRows, ShardStore, StoreError, Vote};
use openraft::storage::{RaftLogReader, RaftStateMachine};
use tokio::sync::{oneshot, watch};

use super::backup_copy;
use super::resume::resume_actions;
use super::seams::HostSeams;
use crate::raft::blocking::blocking;
use crate::raft::entry::encode_payload;
use crate::raft::types::{Membership, Payload};
use crate::raft::{LogStore, Member, NoSink, StateMachine};
use crate::shard::error::HostError;
use crate::shard::propose::batch::{Item, Permitted, Seams};
use crate::shard::request::ProposeRequest;

impl HostSeams {
    /// Opens a replica's store, and applies any pending forced failover to it. Also returns the term in which the shard
    /// resumed after its last forced failover, or 0.
    pub(super) async fn open_store(&self, shard: ShardId, view: &MetaView) -> Result<(ShardStore, u64), HostError> {
        if view.awaits_successor(shard) {
            return Err(HostError::Failover { shard, why: "a surviving replica is being selected".to_owned() });
        }
        let store = blocking(|| self.store.shard(shard)).map_err(|source| HostError::Store { shard, source })?;
        if last_entry(&store).is_some_and(backup_copy::ends_at)
            && view.place(shard).is_none_or(|place| !place.has_replica(self.local.id))
        {
            let why = "this node's copy from a backup waits for `hansard cluster declare-lost`".to_owned();
            return Err(HostError::Failover { shard, why });
        }
        let Some(failover) = view.shard_failovers.get(&shard) else { return Ok((store, 0)) };
        let successor = &failover.successor;
        if store.log().vote().is_none_or(|vote| vote.term < successor.term) {
            let failed = |error: io::Error| HostError::Failover { shard, why: error.to_string() };
            if successor.node == self.local.id && last_entry(&store).unwrap_or(Successor::EMPTY_LOG) >= successor.last {
                self.take_over(&store, view, failover).await.map_err(failed)?;
                tracing::info!(%shard, office = failover.site.as_str(), index = successor.last.1, "shard failed over to this node");
            }
            // This vote makes the replica reject all leaders from before the failover.
            store
                .log()
                .save_vote(Vote { term: successor.term, node: successor.node, committed: false })
                .await
                .map_err(failed)?;
        }
        Ok((store, successor.term))
    }

    /// Appends the entries with which the shard resumes. They are in the log before the replica runs, so no command
    /// precedes them, and followers receive them by normal replication.
    async fn take_over(&self, store: &ShardStore, view: &MetaView, failover: &ShardFailover) -> io::Result<()> {
        let (log, successor) = (store.log(), &failover.successor);
        let membership = encode_payload(&Payload::Membership(members(view, store.id(), successor.node)?));
        if last_entry(store).is_none() {
            append(store, &[LogEntry::new(0, 0, &membership)]).await?;
        }
        if log.bounds().last < Some(successor.last) {
            // A snapshot was installed, but the log has not been purged up to it yet.
            blocking(|| self.store.flush()).map_err(io::Error::other)?;
            log.purge(successor.last).await?;
        }
        // An earlier attempt may have left some of its entries.
        log.truncate_after(Some(successor.last.1)).await?;
        self.apply_up_to(store, successor.last.1).await?;
        let mut payloads = vec![membership];
        payloads.append(&mut blocking(|| self.first_commands(store, view, failover))?);
        let entries = payloads.iter().zip(successor.last.1 + 1..);
        let entries: Vec<LogEntry> =
            entries.map(|(payload, index)| LogEntry::new(successor.term, index, payload)).collect();
        append(store, &entries).await
    }

    /// Applies the whole log, because an entry may have been acknowledged even though this replica never learnt that it
    /// was committed.
    async fn apply_up_to(&self, store: &ShardStore, last: u64) -> io::Result<()> {
        let (tuning, view) = (&self.tuning, watch::Sender::default());
        let loaded = blocking(|| StateMachine::load(store.clone(), view, Arc::new(NoSink), Arc::default(), tuning));
        let mut machine = loaded.map_err(io::Error::other)?;
        let mut log = LogStore::new(store.log(), tuning.append_bytes);
        let mut next = store.rows().applied().map_or(0, |mark| mark.index + 1);
        while next <= last {
            let entries = log.limited_get_log_entries(next, last + 1).await?;
            let newest =
                entries.last().ok_or_else(|| io::Error::other(format!("entry {next} is missing from the log")))?;
            next = newest.position().index + 1;
            machine.apply(futures_util::stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await?;
        }
        Ok(())
    }

    /// Builds the first batches after a failover. They record the point from which the audit log resumes, and make each
    /// room skip the seqs that may have been issued.
    fn first_commands(&self, store: &ShardStore, view: &MetaView, failover: &ShardFailover) -> io::Result<Vec<Bytes>> {
        let seams = Seams { clocks: self.clocks.clone(), entropy: self.entropy.clone() };
        let now_us = seams.clocks.stamp().map_err(|wrong| io::Error::other(wrong.to_string()))?;
        let rows = store.rows();
        let state = Shard::load(store.id(), &rows).map_err(io::Error::other)?;
        let until_us = state.last_us().min(now_us);
        let statement = Statement {
            cluster: view.cluster.unwrap_or_default(),
            size: state.record_size(),
            root: state.record_root(),
            until_us,
            source: failover_source(failover.site.as_str(), failover.destroyed, &failover.successor.lost),
            by: failover.by.map(|person| person.to_string()),
        };
        let mut actions =
            vec![(Action::Restore {}, Content { reason: Some(statement.to_string()), ..Content::default() })];
        let rooms = resume_actions(&rows, now_us, until_us, seams.entropy.next_u64()).map_err(io::Error::other)?;
        let (mut loss, mut held) = (Content::default(), Vec::new());
        if view.level() >= FAILOVER_REPORTS {
            (loss.lost_office, loss.lost_since) = (Some(failover.site.as_str().to_owned()), Some(until_us.to_string()));
            held = hold_scheduled(&rows).map_err(io::Error::other)?;
        }
        actions.extend(rooms.into_iter().map(|action| (action, loss.clone())).chain(held));
        if failover.successor.last == Successor::EMPTY_LOG || backup_copy::ends_at(failover.successor.last) {
            // Without this, a later leader with an outdated view of the legal holds could erase held messages.
            let meta = self.store.shard(ShardId::META).map_err(io::Error::other)?;
            let revision = holds_revision(&meta.rows()).map_err(io::Error::other)?;
            actions.extend((revision > 0).then(|| (Action::FollowHolds { revision }, Content::default())));
        }
        let permitted = |(action, content): &(Action, Content)| {
            let (actor, request) = (PersonId::SYSTEM, RequestId::from_bytes(seams.entropy.id()));
            let request =
                ProposeRequest { actor, request, action: *action, content: content.encode(), operator: false };
            Permitted::new(request, view.level(), RuleId::OperatorsRestore.number())
        };
        // Half the usual number of commands keeps a batch within its size limit, however long the office's name is.
        let batches = actions.chunks(MAX_BATCH_COMMANDS / 2).map(|actions| actions.iter().map(permitted).collect());
        Ok(batches.map(|batch| Permitted::entry(batch, now_us, &seams).payload).collect())
    }
}

async fn append(store: &ShardStore, entries: &[LogEntry]) -> io::Result<()> {
    let (done, durable) = oneshot::channel();
    store.log().append(entries, Box::new(move |result| drop(done.send(result))));
    durable.await.map_err(io::Error::other)?
}

/// Returns the commands that suspend all scheduled messages until their authors confirm them.
fn hold_scheduled(rows: &ShardRows) -> Result<Vec<(Action, Content)>, StoreError> {
    let (refusal, mut held) = (Refusal::ScheduleUnconfirmed, Vec::new());
    for Timer { task, room, seq, .. } in due_timers(rows, i64::MAX, usize::MAX)? {
        if task == Task::Send
            && let Some(message) = send_request(rows, room, seq)?
        {
            let action = Action::SettleScheduled { room, person: message.author, seq, refusal: refusal.number() };
            held.push((action, Content { reason: Some(refusal.reason().to_owned()), ..Content::default() }));
        }
    }
    Ok(held)
}

/// Returns the position of a replica's last entry, in its log or in a snapshot that it has just installed.
pub(super) fn last_entry(store: &ShardStore) -> Option<LogPosition> {
    store.log().bounds().last.max(store.rows().applied().map(|mark| mark.position()))
}

/// Builds a membership with the successor as the only voter, and the shard's other replicas as learners.
fn members(view: &MetaView, shard: ShardId, successor: u64) -> io::Result<Membership> {
    let replicas = view.place(shard).into_iter().flat_map(|place| place.replicas()).chain([successor]);
    let nodes = replicas.filter_map(|id| view.nodes.get(&id)).map(|node| node.info.clone());
    let nodes: BTreeMap<u64, Member> =
        nodes.map(|node| (node.id, Member { name: node.name, site: node.site, address: node.address })).collect();
    Membership::new(vec![BTreeSet::from([successor])], nodes).map_err(|error| io::Error::other(error.to_string()))
}
