//! Detects a node that was started from an older copy of its data.
//!
//! Each start of a node is a new incarnation (a `Life` on disk and on the wire), which lists its predecessors. Before
//! the node takes part in any Raft group again, other nodes record the incarnation and how far its log was synced. A
//! start from data that a later incarnation has already modified contradicts the recorded state, and is refused.

mod admission;
mod claim;
pub(crate) mod exchange;
mod ledger;
mod preflight;

pub(crate) use claim::Claim;
pub(crate) use exchange::{handle_announcement, may_bind};
pub(crate) use ledger::Ledger;
pub(crate) use preflight::check_before_opening;
