//! The cluster's own state machine: users, nodes, shards and their placement, and revocations.
//!
//! It runs in one Raft group, `meta`, on every initial node. All other nodes hold a copy of its [`MetaView`].

pub mod accounts;
mod apply;
pub mod book;
pub mod brake;
mod command;
pub mod deferred;
mod homes;
mod nodes;
mod office;
mod orders;
mod outcome;
mod people;
mod places;
mod read;
mod replay;
pub mod rescue;
mod restore;
mod revocation;
mod rows;
mod state;
mod view;

pub(crate) use rows::row;

pub use command::{MetaAction, MetaBatch, MetaCommand};
pub use office::{Form, FormerLease, Home, Office, OfficePlan, SiteName};
pub use orders::{Order, Orders, Shift};
pub use outcome::MetaOutcome;
pub use read::{PersonView, find_person, list_people, person};
pub use replay::Replay;
pub use revocation::{not_before, revoked_token, was_revoked};
pub use state::{Meta, MetaApplied};
pub use view::{MetaView, MovedRoom, Node, NodeInfo, NodeKey, NodeState, NoticeHead, PersonEpoch, ShardPlace};

#[cfg(test)]
mod tests;
