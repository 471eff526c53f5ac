//! Checks the cluster's delivery guarantees, without IO.
//!
//! Workers check the events that each session receives ([`Follows`]). The controller checks the stored messages against
//! the acks ([`RoomAudit`]). A digest of each room's messages links the two checks: every reader's digest must equal
//! that of the audit log. This shows that all readers saw the same message at each seq, in any worker and across any
//! number of sessions.

mod follows;
mod record;
#[cfg(test)]
mod tests;

pub(crate) use follows::Follows;
pub(crate) use record::{Findings, RoomAudit};
use serde::{Deserialize, Serialize};

use super::rng::mix;

/// The event kind of a user's message.
pub(crate) const MESSAGE: &str = "message";

/// The controller's view of a room.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RoomState {
    pub(crate) id: String,
    /// The seq that the room's followers must reach.
    pub(crate) head: u64,
    /// The digest of the room's stored messages, once they have been read back.
    pub(crate) digest: u64,
    /// The latest scheduled send of those messages, in microseconds since the scenario began.
    pub(crate) last_send: u64,
}

/// The outcome of a message, as reported to its sender.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Receipt {
    pub(crate) room: u32,
    pub(crate) person: u32,
    pub(crate) number: u32,
    /// The seq of the message that it replied to, or 0. With 32 bits, a receipt fits into 24 bytes.
    pub(crate) thread: u32,
    /// The acked seq, or `None` if the message was permanently refused.
    pub(crate) seq: Option<std::num::NonZeroU64>,
}

/// Adds a message to a digest. The digest is a sum and so ignores order, which is checked separately.
fn add_to_digest(digest: &mut u64, seq: u64, thread_seq: u64, sender: &str, text: &str) {
    let hash = [sender, text].into_iter().fold(mix(mix(seq) ^ thread_seq), |hash, field| {
        let (words, rest) = field.as_bytes().as_chunks::<8>();
        let words = words.iter().map(|word| u64::from_le_bytes(*word)).chain(rest.iter().map(|byte| u64::from(*byte)));
        words.fold(mix(hash ^ field.len() as u64), |hash, word| mix(hash ^ word))
    });
    *digest = digest.wrapping_add(hash);
}
