//! What is proposed to a room shard's log, and the outcome that comes back.

pub(crate) mod action;
mod action_table;
pub(crate) mod batch;
pub mod command;
pub mod outcome;
pub(crate) mod review;
