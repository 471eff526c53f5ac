//! Decides whether the cluster kept its promises, without IO.
//!
//! Workers check what each session gets ([`Follows`]); the controller checks what is stored against what was acked
//! ([`RoomAudit`]). A digest of each room's messages joins the two: every reader's must equal that of the record, so
//! all readers saw the same message at each seq, in whichever worker and over however many sessions.

mod follows;
mod record;
#[cfg(test)]
mod tests;

pub(crate) use follows::Follows;
pub(crate) use record::{Findings, RoomAudit};
use serde::{Deserialize, Serialize};

use super::dice::mix;

/// The kind of the events that people write.
pub(crate) const MESSAGE: &str = "message";

/// What the controller knows of a room.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RoomState {
    pub(crate) id: String,
    /// The seq up to which its followers have to come.
    pub(crate) head: u64,
    /// Of its stored messages, once they are read back.
    pub(crate) digest: u64,
    /// The latest scheduled send of those messages, in microseconds since the scenario began.
    pub(crate) last_send: u64,
}

/// What a sender was told of a message.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Receipt {
    pub(crate) room: u32,
    pub(crate) person: u32,
    pub(crate) number: u32,
    /// Where it is; `None` if it was refused for good.
    pub(crate) seq: Option<std::num::NonZeroU64>,
}

/// Adds a message to a digest. A sum does not depend on the order, which is checked apart.
fn add_to_digest(digest: &mut u64, seq: u64, sender: &str, text: &str) {
    let hash = [sender, text].into_iter().fold(mix(seq), |hash, field| {
        let (words, rest) = field.as_bytes().as_chunks::<8>();
        let words = words.iter().map(|word| u64::from_le_bytes(*word)).chain(rest.iter().map(|byte| u64::from(*byte)));
        words.fold(mix(hash ^ field.len() as u64), |hash, word| mix(hash ^ word))
    });
    *digest = digest.wrapping_add(hash);
}
