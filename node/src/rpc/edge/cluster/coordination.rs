//! Calls through which routers coordinate: task leases, counts of wrong passwords and lockouts, and the identity
//! provider's keys.
//!
//! The state is in memory. Except for the keys, only the leader of `meta` holds it, and it resets when the leader
//! changes. In an isolated office, the leader of the office's first shard counts password attempts.

use std::sync::Arc;

use hansard_domain::PersonId;
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status};
use tokio::time::Instant;

use crate::{
    error::invalid,
    office,
    rpc::{
        caller::{Principal, no_principal},
        replicas::replica,
        reply,
    },
    state::Node,
    throttles::{Throttles, mass_lockout},
};

/// The maximum number of users that one call may report for deprovisioning.
const MAX_DEPROVISIONED: usize = 10_000;
const MAX_ORIGIN_BYTES: usize = 2_048;
/// The maximum size of a key set, in bytes. Routers apply the same limit.
const MAX_KEY_SET_BYTES: usize = 256 << 10;
const MAX_TEXT_BYTES: usize = 1_024;

/// Grants or renews a router's lease on a task that only one router should run.
pub(crate) async fn take_turn(node: &Node, params: &wire::TakeTurn) -> Result<wire::Turn, Status> {
    if params.router.len() != 16 || params.what.len() > MAX_TEXT_BYTES {
        return Err(invalid("the router id must be 16 bytes, and the task name must be within its length limit"));
    }
    confirm_meta_leader(node).await?;
    Ok(wire::Turn { own: node.routers.turns.take(params, Instant::now()) })
}

/// Grants or releases the lease on creating a group DM. It only avoids duplicates, so leadership is not confirmed.
pub(crate) fn lease_group_dm(node: &Node, params: &wire::TakeTurn) -> Result<wire::Turn, Status> {
    if params.router.len() != 16 || params.what.len() > MAX_TEXT_BYTES {
        return Err(invalid("the request id must be 16 bytes, and the lease's name must be within its length limit"));
    }
    Ok(wire::Turn { own: node.routers.group_dm_leases.take(params, Instant::now()) })
}

/// Counts a password attempt, and returns how long the caller must wait before the password may be checked.
pub(crate) async fn count_password_attempt(node: &Node, attempt: &wire::CountGuess) -> Result<wire::Guess, Status> {
    match office::acting_for_meta(&node.member) {
        Some((first, _)) => first.read_index().await.map_err(reply::reading)?,
        None => confirm_meta_leader(node).await?,
    }
    count_attempt(node, attempt)
}

/// Counts an attempt that another node has decided, so that the counts survive a change of leader.
pub(crate) fn copy_password_attempt(node: &Node, attempt: &wire::CountGuess) -> Result<wire::Guess, Status> {
    let has_decided = node.member.serving_meta().is_some() || office::acting_for_meta(&node.member).is_some();
    if has_decided { Ok(wire::Guess::default()) } else { count_attempt(node, attempt) }
}

fn count_attempt(node: &Node, attempt: &wire::CountGuess) -> Result<wire::Guess, Status> {
    let wire::CountGuess { account, address, right, most } = attempt;
    if account.len() > MAX_TEXT_BYTES || address.len() > MAX_TEXT_BYTES {
        return Err(invalid("the account name or address is too long"));
    }
    let (Throttles { password_attempts, directory_lockouts, .. }, now) = (&node.throttles, Instant::now());
    let result = match (*most > 0, *right) {
        (false, false) => password_attempts.begin(account, address, now),
        (false, true) => {
            password_attempts.record_success(account, address, now);
            Ok(())
        }
        (true, false) => directory_lockouts.begin(account, address, *most, now),
        (true, true) => {
            directory_lockouts.record_success(account, address);
            Ok(())
        }
    };
    let wait = result.err().unwrap_or_default();
    Ok(wire::Guess { wait_ms: u32::try_from(wait.as_millis()).unwrap_or(u32::MAX) })
}

/// Returns whether so many users are being deprovisioned at once that the change is blocked as a likely mistake.
pub(crate) async fn count_deprovisioned(
    node: &Arc<Node>,
    principal: Option<Principal>,
    params: &wire::CountLeavers,
) -> Result<wire::Leavers, Status> {
    let caller = principal.filter(|caller| caller.provision).ok_or_else(no_principal)?;
    if params.people.len() > MAX_DEPROVISIONED {
        return Err(invalid("too many users to deprovision in one request: split the request"));
    }
    let people = params.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<Vec<PersonId>, _>>()?;
    let held = mass_lockout::is_suspect(
        &node.member,
        &node.throttles.mass_lockout,
        &replica(node)?,
        caller.person,
        &people,
        params.most as usize,
    )
    .await;
    Ok(wire::Leavers { held: held.map_err(reply::reading)? })
}

/// Confirms with a quorum that this node leads `meta`, since only the leader holds the coordination state.
async fn confirm_meta_leader(node: &Node) -> Result<(), Status> {
    replica(node)?.read(|_| Ok(())).await.map_err(reply::reading)
}

/// Stores a router's identity provider keys, and returns the newest known key set.
pub(crate) fn share_keys(node: &Node, key_set: &wire::ProviderKeys) -> Result<wire::ProviderKeys, Status> {
    if key_set.origin.len() > MAX_ORIGIN_BYTES || key_set.keys.len() > MAX_KEY_SET_BYTES {
        return Err(invalid("the identity provider's key set or origin is too large"));
    }
    Ok(node.routers.provider_keys.share(key_set, node.member.seams.clock.now_us()))
}
