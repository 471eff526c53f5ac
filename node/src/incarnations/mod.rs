//! Whether this node goes on where it stopped, or from an older copy of its data.
//!
//! Each start of a node is a new life, which names those before it. Others note it, and how far the node's log was synced, before the
//! node takes part in any group again; so whoever goes on from a life that was gone on with already is found out by whoever noted that.

mod admission;
mod claim;
pub(crate) mod exchange;
mod ledger;
mod preflight;

pub(crate) use claim::Claim;
pub(crate) use exchange::answer;
pub(crate) use ledger::Ledger;
pub(crate) use preflight::ask_before_opening;
