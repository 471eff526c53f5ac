//! The brake: detects that one account suddenly sends the same content to many rooms.
//!
//! Each node watches who writes in which room ([`Watch`]). Most people write in one room at a time, and nothing more is
//! checked for them. If a person writes in others too, their messages are fingerprinted and compared ([`carried`]).
//! Once the same content has appeared in a few rooms, the node asks the one counter for the whole cluster ([`Counts`]),
//! which decides when the limit is reached. All times are in seconds, by the clock of the node that counts.

mod counts;
mod fingerprint;
mod watch;

pub use counts::{Counts, LimitReached};
pub use fingerprint::{Carried, carried};
pub use watch::{BrakeDecision, CountRequest, Watch};

/// In how many talks the same may come within minutes from one account: more people than anybody writes the same to one by one.
pub const MOST: usize = 20;
/// How many times as many talks may get links from one account that are not the same: a worm may give everybody their own.
const OTHER_LINKS: usize = 5;
/// In how many talks somebody may speak within minutes of whom something was stopped.
pub const MOST_SLOWED: usize = 5;
/// What counts as "within minutes", seconds: whoever pauses for so long begins anew.
pub const PAUSE_S: u32 = 600;
/// Talks in which a node lets something pass before it asks: the only one that somebody speaks in, and the next one.
const UNASKED: usize = 2;

/// In how many talks something may come, as the place counts that all nodes ask: fewer, as each node may have let it pass in some others.
/// `reach`: what an operator has set for the account.
pub fn most(what: u64, reach: Option<u64>, nodes: usize) -> usize {
    let same = match reach {
        Some(reach) => usize::try_from(reach).unwrap_or(usize::MAX),
        None => MOST.saturating_sub(UNASKED * nodes).max(MOST / 4),
    };
    match what {
        Carried::ANYTHING => MOST_SLOWED,
        Carried::ANY_LINK => same.saturating_mul(OTHER_LINKS),
        _ => same,
    }
}
