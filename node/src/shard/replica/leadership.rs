//! Tracks a shard's leader, and whether this replica may serve requests.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ShardId;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant, ServerState};
use tokio::sync::watch;

use super::names::Names;
use crate::raft::types::Group;
use crate::raft::{Detector, Progress};
use crate::ticks::Ticks;

/// A shard's leadership, as this replica sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    /// The newest term.
    pub term: u64,
    /// The leader of that term, once known. It may since have been deposed or lost.
    pub leader: Option<u64>,
    /// On a follower: whether the leader's node is reachable. On the leader: whether a quorum has responded recently,
    /// or has just elected it.
    pub in_contact: bool,
    /// Whether this replica may serve requests. It must lead, have applied an entry of its own term (and so everything
    /// ever acknowledged), and have had a response from a quorum within the election timeout.
    pub serving: bool,
}

pub(super) struct Watch {
    pub(super) shard: ShardId,
    pub(super) names: Names,
    pub(super) group: Group,
    pub(super) progress: Arc<Progress>,
    pub(super) detector: Arc<Detector>,
    pub(super) ticks: Ticks,
    /// How often a leader checks that a quorum still responds.
    pub(super) tick: Duration,
    /// How long a quorum's response remains valid.
    pub(super) quorum_timeout: Duration,
}

/// Publishes leadership changes to `sender` until the group stops.
pub(super) async fn track(watch: Watch, sender: watch::Sender<Leadership>) {
    let Watch { shard, names, group, progress, detector, ticks, tick, quorum_timeout } = watch;
    let mut server = group.server_metrics();
    let mut applied = progress.applied();
    let mut nodes = detector.changed();
    let mut term_started = tokio::time::Instant::now();
    loop {
        let mut seen = observe(&group, applied.borrow().0, quorum_timeout);
        let leads = seen.leader == Some(*group.node_id());
        // A newly elected leader counts as in contact: a quorum has just voted for it, and its first appends are still
        // in flight.
        if seen.term != sender.borrow().term {
            term_started = tokio::time::Instant::now();
        }
        seen.in_contact = match seen.leader {
            Some(_) if leads => seen.in_contact || term_started.elapsed() < quorum_timeout,
            Some(leader) => !detector.lost(leader),
            None => false,
        };
        sender.send_if_modified(|now| {
            let changed = *now != seen;
            if (now.term, now.leader, now.serving) != (seen.term, seen.leader, seen.serving) {
                log_change(shard, &names, *now, seen, leads);
            }
            *now = seen;
            changed
        });
        tokio::select! {
            changed = server.changed() => if changed.is_err() { break },
            // This cannot fail, because `detector` keeps the sender alive.
            _ = nodes.changed() => {}
            // Only a new leader waits for apply, until the first entry of its term is applied.
            _ = applied.wait_for(|(term, _)| *term >= seen.term), if leads && !seen.serving && !caught_up(&progress, seen.term) => {}
            // Poll, because no event signals that contact with a node is restored.
            () = ticks.next(tick), if leads || !seen.in_contact => {}
        }
    }
    sender.send_modify(|now| *now = Leadership { leader: None, in_contact: false, serving: false, ..*now });
}

/// Logs each new leader, and a leader's loss of its quorum, at info level. Intermediate states go to debug level.
fn log_change(shard: ShardId, names: &Names, before: Leadership, now: Leadership, leads: bool) {
    let Leadership { term, leader, serving, .. } = now;
    let lost = before.serving && !serving && before.term == term;
    if serving || lost || leader.is_some() && !leads {
        tracing::info!(shard_name = names.get(shard), %shard, term, leader, serving, "leadership");
    } else {
        tracing::debug!(shard_name = names.get(shard), %shard, term, leader, serving, "leadership");
    }
}

fn caught_up(progress: &Progress, term: u64) -> bool {
    progress.applied().borrow().0 >= term
}

/// Reads the leadership from openraft's metrics. In the result, `in_contact` only says whether a quorum responds to
/// this replica.
fn observe(group: &Group, applied_term: u64, quorum_timeout: Duration) -> Leadership {
    let (term, leader, leads, is_sole_voter) = {
        let server = group.server_metrics();
        let server = server.borrow_watched();
        let leads = server.state == ServerState::Leader && server.vote.committed;
        let mut voters = server.membership_config.voter_ids();
        let is_sole_voter = voters.next() == Some(server.id) && voters.next().is_none();
        // `vote` is the durable vote, while `current_leader` comes from the vote in memory, which has a later term if
        // it could not be written. The leader counts only if both agree.
        let elected = server.vote.committed.then_some(server.vote.leader_id.voted_for);
        let leader = server.current_leader.filter(|leader| Some(*leader) == elected);
        (server.vote.leader_id.term, leader, leads, is_sole_voter)
    };
    let confirmed = is_sole_voter || {
        let data = group.data_metrics();
        let data = data.borrow_watched();
        data.last_quorum_acked.as_ref().is_some_and(|at| at.elapsed() < quorum_timeout)
    };
    let serving = leads && applied_term >= term && confirmed;
    Leadership { term, leader, in_contact: confirmed, serving }
}
