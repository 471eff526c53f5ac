//! A node of the cluster: keeps shards, agrees on them with the other nodes, and serves the routers.
//!
//! `raft` adapts openraft's traits; `shard` drives one group with its proposals and reads; `meta` founds the cluster,
//! places shards and moves them; `fanout` feeds rooms to routers; `links` are those routers; `rpc` converts and calls.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the tasks of a test end with it"))]

mod backup_barrier;
mod checkpoints;
mod clocks;
mod config;
mod counters;
mod discovery;
mod error;
mod fanout;
mod incarnations;
mod inspect;
mod jobs;
mod links;
mod member;
mod meta;
mod metrics;
mod outbox;
mod placement;
mod rpc;
mod run;
mod search_workers;
mod state;
mod sync;
mod throttles;

pub mod raft;
pub mod rebuild;
pub mod shard;

pub use clocks::{Clocks, DoubtedTime, WrongClock};
pub use config::{DEFAULT_SHARDS, MAX_SHARDS, Memory, NodeConfig, OpenStore, Seams};
pub use error::RunError;
pub use inspect::{Look, Looker};
pub use jobs::{Job, jobs};
pub use run::{NodeHandle, run};
