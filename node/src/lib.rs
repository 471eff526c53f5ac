//! A cluster node, which stores shards, replicates them with Raft, and serves routers and workers.
//!
//! A module may import only from the modules before it in `floors` (Cargo.toml). `raft` and `shard` replicate one
//! group. `member` holds this node's membership in the cluster. Each module above it does one job with the components
//! that it is given. `state` combines the components for `rpc`, `metrics` and `jobs`, and `run` starts and stops the
//! node.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "a test's tasks end with the test"))]

mod applied;
mod archive;
mod backup_barrier;
mod bots;
mod branches;
mod checkpoints;
mod clocks;
mod config;
mod counters;
mod discovery;
mod drain_turns;
mod error;
mod fanout;
mod hooks;
mod incarnations;
mod inspect;
mod jobs;
mod links;
mod member;
mod meta;
mod metrics;
mod office;
mod older_workers;
mod outbox;
mod placement;
mod repair;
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
pub use archive::{FetchError, HistoryStore, PageAddress};
pub use clocks::{Clocks, UntrustedTime, WrongClock};
pub use config::{DEFAULT_SHARDS, MAX_SHARDS, Memory, NodeConfig, OpenStore, Seams};
pub use error::RunError;
pub use inspect::{Inspector, NodeReport};
pub use meta::configured_name;
pub use run::{NodeHandle, run};
pub use shard::LeaseState;
