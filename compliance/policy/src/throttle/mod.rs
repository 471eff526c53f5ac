//! The spam throttle: detects an account that suddenly sends the same content to many rooms.
//!
//! Each node tracks who writes in which room ([`SenderTracker`]). Most users write in one room at a time, and need no
//! further checks. If a user writes in other rooms too, their messages are fingerprinted and compared
//! ([`fingerprints`]). Once the same content has appeared in a few rooms, the node consults the single cluster-wide
//! counter ([`Counts`]), which decides when the limit is reached. All times are in seconds, by the clock of the
//! counting node.

mod counts;
mod fingerprint;
mod watch;

pub use counts::{Counts, LimitReached};
pub use fingerprint::{Fingerprint, fingerprints};
pub use watch::{CountRequest, SenderTracker, ThrottleDecision};

/// The maximum number of rooms to which one account may send the same content without pausing. It is more than a user
/// would send by hand.
pub const MAX_ROOMS: usize = 20;
/// The factor by which the limit is higher for links that differ. They are limited too, since a worm may send each
/// recipient a unique link.
const DISTINCT_LINK_FACTOR: usize = 5;
/// The maximum number of rooms in which a user may write without pausing, once the throttle has blocked some of their
/// content.
pub const MAX_ROOMS_THROTTLED: usize = 5;
/// The idle time, in seconds, after which the count for a sender, or for one content of theirs, is reset.
pub const IDLE_RESET_S: u32 = 600;
/// The number of rooms in which a node lets content pass before it consults the counter: the sender's first room, and
/// the next.
const UNCOUNTED_ROOMS: usize = 2;

/// Returns the room limit that the cluster-wide counter applies to a fingerprint. The default limit is reduced, since
/// each node may let the content pass in some rooms uncounted. `reach` is an operator's override for the account.
pub fn room_limit(hash: u64, reach: Option<u64>, nodes: usize) -> usize {
    let limit = match reach {
        Some(reach) => usize::try_from(reach).unwrap_or(usize::MAX),
        None => MAX_ROOMS.saturating_sub(UNCOUNTED_ROOMS * nodes).max(MAX_ROOMS / 4),
    };
    match hash {
        Fingerprint::ANYTHING => MAX_ROOMS_THROTTLED,
        Fingerprint::ANY_LINK => limit.saturating_mul(DISTINCT_LINK_FACTOR),
        _ => limit,
    }
}
