//! Calls through which routers coordinate: task leases, counts of wrong passwords and lockouts, and the identity
//! provider's keys.
//!
//! The state is in memory. Except for the keys, only the leader of `meta` holds it, and it resets when the leader
//! changes. In an isolated office, the leader of the office's first shard counts password attempts.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status};
use tokio::time::Instant;

use super::{
    calls::{Principal, nobody},
    people::replica,
    reply,
};
use crate::{
    error::invalid,
    office,
    state::Node,
    throttles::{Throttles, mass_lockout},
};

/// The maximum number of users that one call may report for deprovisioning.
const LEAVERS: usize = 10_000;
/// The maximum length of a key set's origin, in bytes.
const ORIGIN_BYTES: usize = 2_048;
/// The maximum size of a key set, in bytes. Routers apply the same limit.
const KEYS_BYTES: usize = 256 << 10;
/// The maximum length of a text field in these calls, in bytes.
const TEXT_BYTES: usize = 1_024;

/// Grants or renews a router's lease on a task that only one router should run.
pub(super) async fn take_turn(node: &Node, wanted: &wire::TakeTurn) -> Result<wire::Turn, Status> {
    if wanted.router.len() != 16 || wanted.what.len() > TEXT_BYTES {
        return Err(invalid("the router id must be 16 bytes, and the task name must be within its length limit"));
    }
    confirm(node).await?;
    Ok(wire::Turn { own: node.routers.turns.take(wanted, Instant::now()) })
}

/// Counts a password attempt, and returns how long the caller must wait before the password may be checked.
pub(super) async fn count_guess(node: &Node, tried: &wire::CountGuess) -> Result<wire::Guess, Status> {
    let wire::CountGuess { account, address, right, most } = tried;
    if account.len() > TEXT_BYTES || address.len() > TEXT_BYTES {
        return Err(invalid("the account name or address is too long"));
    }
    match office::standing_in(&node.member) {
        Some((first, _)) => first.read_index().await.map_err(reply::reading)?,
        None => confirm(node).await?,
    }
    let (Throttles { password_attempts: guesses, directory_lockouts: lockouts, .. }, now) =
        (&node.throttles, Instant::now());
    let told = match (*most > 0, *right) {
        (false, false) => guesses.begin(account, address, now),
        (false, true) => {
            guesses.was_right(account, address, now);
            Ok(())
        }
        (true, false) => lockouts.begin(account, address, *most, now),
        (true, true) => {
            lockouts.was_right(account, address);
            Ok(())
        }
    };
    let wait = told.err().unwrap_or_default();
    Ok(wire::Guess { wait_ms: u32::try_from(wait.as_millis()).unwrap_or(u32::MAX) })
}

/// Returns whether so many users are being deprovisioned at once that the change is blocked as a likely mistake.
pub(super) async fn count_leavers(
    node: &Arc<Node>,
    principal: Option<Principal>,
    wanted: &wire::CountLeavers,
) -> Result<wire::Leavers, Status> {
    let who = principal.filter(|who| who.provision).ok_or_else(nobody)?;
    if wanted.people.len() > LEAVERS {
        return Err(invalid("too many users to deprovision in one request: split the request"));
    }
    let people = wanted.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<Vec<PersonId>, _>>()?;
    let held = mass_lockout::is_suspect(
        &node.member,
        &node.throttles.mass_lockout,
        &replica(node)?,
        who.person,
        &people,
        wanted.most as usize,
    )
    .await;
    Ok(wire::Leavers { held: held.map_err(reply::reading)? })
}

/// Confirms with a quorum that this node leads `meta`, since only the leader holds the coordination state.
async fn confirm(node: &Node) -> Result<(), Status> {
    replica(node)?.read(|_| Ok(())).await.map_err(reply::reading)
}

/// Stores a router's identity provider keys, and returns the newest known key set.
pub(super) fn share_keys(node: &Node, told: &wire::ProviderKeys) -> Result<wire::ProviderKeys, Status> {
    if told.origin.len() > ORIGIN_BYTES || told.keys.len() > KEYS_BYTES {
        return Err(invalid("the identity provider's key set or origin is too large"));
    }
    Ok(node.routers.provider_keys.share(told, node.member.seams.clock.now_us()))
}
