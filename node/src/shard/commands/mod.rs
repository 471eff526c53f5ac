//! The commands of a room shard: users' requests and their refusals, and the commands that operators, workers and
//! timers issue.

mod action_checks;
mod archive;
mod branches;
mod containment;
mod hooks;
pub(super) mod imports;
mod internal;
mod membership;
mod message_effects;
mod prepare;
mod profile_history;
mod refuse;
mod replay;
mod submit;
mod timers;
