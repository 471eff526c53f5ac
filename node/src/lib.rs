//! A node of the cluster: it keeps shards, agrees on them with the other nodes, and serves routers and workers.
//!
//! A module imports only from those before it in `floors` (Cargo.toml). `raft` and `shard` replicate one group;
//! `member` is this node's place in the cluster; the modules above it each do one job with the parts that they are
//! given; `state` puts the parts together for `rpc`, `metrics` and `jobs`; `run` starts and stops it all.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the tasks of a test end with it"))]

mod applied;
mod backup_barrier;
mod branches;
mod checkpoints;
mod clocks;
mod config;
mod counters;
mod discovery;
mod drain_turns;
mod error;
mod fanout;
mod incarnations;
mod inspect;
mod jobs;
mod links;
mod member;
mod meta;
mod metrics;
mod office;
mod outbox;
mod placement;
mod rpc;
mod run;
mod search_workers;
mod state;
mod sync;
mod throttles;
mod ticks;
mod timers;

pub mod raft;
pub mod rebuild;
pub mod shard;

pub use applied::AppliedPositions;
pub use clocks::{Clocks, DoubtedTime, WrongClock};
pub use config::{DEFAULT_SHARDS, MAX_SHARDS, Memory, NodeConfig, OpenStore, Seams};
pub use error::RunError;
pub use inspect::{Inspector, NodeReport};
pub use run::{NodeHandle, run};
pub use shard::Standing;
