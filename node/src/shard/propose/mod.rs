//! Queues commands, batches them into Raft entries, and returns their outcomes.

pub(super) mod batch;
mod linger;
pub(super) mod pacer;
pub(super) mod proposer;
mod queue;
pub(super) mod responder;
