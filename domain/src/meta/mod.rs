//! The cluster's own state machine: nodes and placement ([`cluster`]), users ([`identity`]) and their oversight
//! ([`compliance`]).
//!
//! It runs in one Raft group, `meta`, on every initial node. All other nodes hold a copy of its [`MetaView`].
//!
//! These three modules contain the commands and queries, and re-export the types that belong to them. They share the
//! layers below: `model` (stored types), `command` (actions), `context` and `rows` (row access). `apply` dispatches
//! each command to them.

mod apply;
pub mod cluster;
mod command;
pub mod compliance;
mod context;
pub mod deferred;
pub mod identity;
mod model;
mod outcome;
mod replay;
mod round_trip;
mod rows;
mod state;
#[cfg(test)]
mod testkit;
#[cfg(test)]
mod tests;
mod view;

pub use command::approval::Approval;
pub use command::shards::ShardAction;
pub use command::{MetaAction, MetaBatch, MetaCommand};
pub use identity::read::{PersonView, find_person, list_people, person};
pub use identity::revocation::{not_before, revoked_token, was_revoked};
pub use model::journal_map::{ChangedEntries, JournalMap};
pub use model::office::{Form, FormerLease, Home, Office, OfficePlan, SiteName};
pub use model::orders::{Order, Orders, Shift};
pub use model::placement::{Node, NodeInfo, NodeKey, NodeState, ShardPlace};
pub use model::revoked_tokens::RevokedTokens;
pub use model::shard_change::ShardChange;
pub use outcome::MetaOutcome;
pub use replay::Replay;
pub use state::{Meta, MetaApplied};
pub use view::{MetaView, NoticeHead, PersonEpoch};

pub(crate) use round_trip::{failover_row, policy_row, row};
