//! Adapts openraft's traits to `storage`, `domain` and the wire protocol. The only other module that uses openraft is
//! `shard`, which drives it.
//!
//! All shards share one consensus stream to each peer, and one failure detector monitors nodes rather than shards.
//! Applied entries go to an [`ApplySink`] in log order, after their rows are committed.

pub(crate) mod abandoned_snapshots;
mod admission;
pub(crate) mod blocking;
pub(crate) mod candidate_order;
pub(crate) mod confinement;
pub(crate) mod detector;
pub mod entry;
#[doc(hidden)]
pub mod fuzzing;
pub mod handshake;
pub(crate) mod lease;
mod link;
mod log;
mod machine;
mod membership;
mod network;
mod node_info;
mod peers;
mod pipeline;
mod progress;
mod proposal;
mod receive_snapshot;
mod send_snapshot;
pub mod service;
mod sink;
mod snapshot;
mod snapshot_cache;
mod state;
mod term_checks;
mod timings;
mod transfers;
mod tuning;
pub mod types;
mod wire;

pub use admission::Admission;
pub use detector::{Detector, InboundStream};
pub use log::LogStore;
pub use machine::{Effects, Machine, MachineError, RecordHead};
pub use membership::voters_of;
pub(crate) use membership::{decode_stored, encode_stored};
pub use network::Network;
pub use node_info::{Member, NodeInfo};
pub use peers::{Dial, MAX_MESSAGE_BYTES, PeerError, Peers};
pub use progress::Progress;
pub use proposal::{Decoded, Outcomes, Proposal};
pub use sink::{Applied, ApplySink, NoSink};
pub use state::{StartError, StateMachine};
pub(crate) use term_checks::{Claim, Verdict, check_claims};
pub use timings::Timings;
pub use transfers::Transfers;
pub use tuning::{CATCH_UP_LAG, Tuning};
pub use wire::WireError;

#[cfg(test)]
pub(crate) mod test_store;
#[cfg(test)]
mod tests;
