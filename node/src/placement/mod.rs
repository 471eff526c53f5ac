//! Placement.

pub(crate) mod balance;
pub(crate) mod controller;
pub(crate) mod hosting;
mod leader_calls;
mod leaders;
pub(crate) mod membership;
mod meta_voters;
pub(crate) mod replica_reports;

pub(crate) use controller::{move_replica, transfer_leader};
pub(crate) use hosting::Hosting;
pub(crate) use leaders::leaders;
