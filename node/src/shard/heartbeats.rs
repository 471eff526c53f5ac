//! Replaces openraft's per-group timer while a shard has a stable leader (ADR 41).
//!
//! That timer fires ten times a second, at a different moment in each group. It only sends heartbeats and starts
//! elections. Here all leaders on a node send their heartbeats together, and a follower runs the timer only when its
//! leader has gone quiet.

use std::convert::Infallible;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::{Instant, RaftState, ServerState};

use crate::raft::types::{Group, Types};
use crate::ticks::Ticks;

/// Runs until the group stops.
pub(super) async fn run(group: Group, ticks: Ticks) -> Result<Infallible, Fatal<Types>> {
    let heartbeat = Duration::from_millis(group.config().heartbeat_interval);
    // An election is due after a lease plus an election timeout. Two of these periods are shorter, so none is delayed.
    let check = Duration::from_millis(group.config().election_timeout_min);
    let hears_leader = move |state: &RaftState<Types>| {
        state.vote_ref().committed && state.vote_last_modified().is_some_and(|at| at.elapsed() < check)
    };
    let (mut server, mut was_stable) = (group.server_metrics(), false);
    loop {
        let leads = server.borrow_watched().state == ServerState::Leader;
        let is_stable = tokio::select! {
            biased;
            changed = server.changed() => changed.map(|()| false).map_err(|_| Fatal::Stopped)?,
            () = ticks.next(if leads { heartbeat } else { check }) => {
                if leads {
                    group.trigger().heartbeat().await?;
                }
                leads || group.with_raft_state(hears_leader).await?
            }
        };
        if std::mem::replace(&mut was_stable, is_stable) != is_stable {
            group.runtime_config().tick(!is_stable);
        }
    }
}
