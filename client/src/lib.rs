//! The Rust SDK: one session over gRPC that reconnects automatically.
//!
//! - [`Client::send`] and every mutating call keep one request id until the outcome is known or the deadline passes, so
//!   a retry never creates a duplicate. An outcome is committed, refused or unknown: see [`ClientError`].
//! - An isolated office gives provisional acks. The client keeps such messages, and sends them again if a failover
//!   loses them: see [`Client::settled`].
//! - [`Client::follow`] delivers a room's events and gaps in order, exactly once, across reconnects. It reports any
//!   missing seqs.
//! - [`Bot`] calls a handler for each message, and posts each of its replies exactly once, even across restarts.
//! - If there are routers at several sites, the session moves to the site with the lowest latency.
//! - All buffers are bounded. A slow reader blocks neither other follows nor sends.
//! - [`wire`] provides low-level sessions, for load generators that hold very many.

mod accounts;
mod acknowledgements;
mod addresses;
mod as_of;
mod audit;
mod backoff;
mod bot;
mod calls;
mod change;
mod checkpoints;
mod client;
mod cluster;
mod config;
mod core;
mod dial;
mod directory;
mod draft;
mod driver;
mod error;
mod files;
mod follow;
mod follows;
mod heartbeat;
mod hooks;
mod id;
mod imports;
mod layout;
mod messages;
mod nearest;
mod operators;
mod outgoing;
pub mod pages;
mod people;
mod policy;
mod provisional;
mod requests;
mod rng;
mod rooms;
mod saved_drafts;
mod schedule;
mod search;
mod sessionless;
mod threads;
mod tracker;
pub mod v1;
pub mod wire;

#[cfg(test)]
mod fake;
#[cfg(test)]
mod tests;

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use accounts::Issued;
pub use as_of::AsOf;
pub use bot::{Bot, HandlerError, Incoming};
pub use checkpoints::HistoryError;
pub use client::{Client, Receipt, Stats};
pub use config::{Config, Connector, Io, IoFuture, Token, TokenFuture};
pub use draft::Draft;
pub use error::{ClientError, Detail};
pub use files::{Attachment, FilePlace};
pub use follow::{Follow, Item, Start};
pub use hansard_evidence::History;
pub use hooks::HookSecret;
pub use id::RequestId;
/// The traits that generic callers of [`Client::call`] need.
pub use prost::{Message, Name};
pub use provisional::{Settled, Settlement};
pub use sessionless::{accept_notice, look_at_cluster, read_notice};

/// Locks `mutex`, even if a thread panicked while holding it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
