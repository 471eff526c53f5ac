//! The commands that are proposed to a room shard's log, and their outcomes.

pub(crate) mod action;
mod action_table;
pub(crate) mod archive;
pub(crate) mod batch;
pub mod command;
pub mod outcome;
pub(crate) mod review;
