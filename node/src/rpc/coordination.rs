//! What the leader of meta remembers for all routers, and no disk: whose turn it is to do what one of them does for all, and how many
//! wrong passwords were tried. After a change of the leader it begins anew, and nothing is lost but that.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use bytes::Bytes;
use hansard_domain::PersonId;
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status};
use tokio::time::Instant;

use super::{
    calls::{Principal, nobody},
    people::replica,
    provider_keys::Kept,
    reply,
};
use crate::{
    error::invalid,
    state::Node,
    throttles::{directory_lockouts::Lockouts, mass_lockout, password_attempts::Guesses},
};

/// Things that one router does for all: more than there are.
const TURNS: usize = 64;
const MINUTE: Duration = Duration::from_secs(60);
/// The longest turn that need not be said again.
const LONGEST: Duration = Duration::from_secs(600);
/// Looks of an auditor that are refused in a minute and are entries of their own.
const VAIN_LOOKS: u32 = 10;
/// People whose refused looks are counted.
const LOOKERS: usize = 10_000;
/// People of one call who are to be locked out.
const LEAVERS: usize = 10_000;
/// Bytes of a text in these calls.
const TEXT_BYTES: usize = 1_024;

/// See the module.
#[derive(Default)]
pub(crate) struct Soft {
    turns: Mutex<HashMap<String, (Bytes, Instant)>>,
    guesses: Guesses,
    lockouts: Lockouts,
    looks: Mutex<HashMap<PersonId, (Instant, u32)>>,
    /// Which every node has, and not the leader of meta alone.
    pub(super) provider_keys: Kept,
}

impl Soft {
    /// Whether somebody has looked in vain too often within a minute for each look to be an entry of its own.
    pub(super) fn looks_in_vain(&self, person: PersonId, now: Instant) -> bool {
        let looks = self.looks.lock().unwrap_or_else(PoisonError::into_inner);
        looks.get(&person).is_some_and(|(since, count)| now < *since + MINUTE && *count >= VAIN_LOOKS)
    }

    /// Somebody has looked in vain.
    pub(super) fn looked_in_vain(&self, person: PersonId, now: Instant) {
        let mut looks = self.looks.lock().unwrap_or_else(PoisonError::into_inner);
        if looks.len() >= LOOKERS && !looks.contains_key(&person) {
            looks.retain(|_, (since, _)| now < *since + MINUTE);
            if looks.len() >= LOOKERS {
                looks.clear();
            }
        }
        let (since, count) = looks.entry(person).or_insert((now, 0));
        if now >= *since + MINUTE {
            (*since, *count) = (now, 0);
        }
        *count += 1;
    }

    /// Whether it is this router's turn: nobody else's, or still its own.
    fn take(&self, wanted: &wire::TakeTurn, now: Instant) -> bool {
        let mut turns = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, (_, until)| *until > now);
        let own = match turns.get(&wanted.what) {
            Some((router, _)) => *router == wanted.router,
            None => turns.len() < TURNS,
        };
        if own {
            let holds = Duration::from_secs(wanted.holds_s.into()).min(LONGEST);
            turns.insert(wanted.what.clone(), (wanted.router.clone(), now + holds));
        }
        own
    }
}

/// Whose turn something is.
pub(super) async fn take_turn(node: &Node, wanted: &wire::TakeTurn) -> Result<wire::Turn, Status> {
    if wanted.router.len() != 16 || wanted.what.len() > TEXT_BYTES {
        return Err(invalid("a turn is for a router that names itself by 16 bytes"));
    }
    confirm(node).await?;
    Ok(wire::Turn { own: node.soft.take(wanted, Instant::now()) })
}

/// Whether a password may be looked at.
pub(super) async fn count_guess(node: &Node, tried: &wire::CountGuess) -> Result<wire::Guess, Status> {
    let wire::CountGuess { account, address, right, most } = tried;
    if account.len() > TEXT_BYTES || address.len() > TEXT_BYTES {
        return Err(invalid("nobody has so long a name"));
    }
    confirm(node).await?;
    let (Soft { guesses, lockouts, .. }, now) = (&node.soft, Instant::now());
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

/// Whether so many people are locked out at once that it is held to be a mistake.
pub(super) async fn count_leavers(
    node: &Arc<Node>,
    principal: Option<Principal>,
    wanted: &wire::CountLeavers,
) -> Result<wire::Leavers, Status> {
    let who = principal.filter(|who| who.provision).ok_or_else(nobody)?;
    if wanted.people.len() > LEAVERS {
        return Err(invalid("say whether so many people may leave in parts"));
    }
    let people = wanted.people.iter().map(|id| id_of_bytes("people", id)).collect::<Result<Vec<PersonId>, _>>()?;
    let held = mass_lockout::are_held(node, &replica(node)?, who.person, &people, wanted.most as usize).await;
    Ok(wire::Leavers { held: held.map_err(reply::reading)? })
}

/// Only one node remembers: the one that leads meta, as a quorum confirms.
async fn confirm(node: &Node) -> Result<(), Status> {
    replica(node)?.read(|_| Ok(())).await.map_err(reply::reading)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn looks_in_vain_are_entries_of_their_own_ten_times_a_minute() {
        let (soft, start, ann) = (Soft::default(), Instant::now(), PersonId::from_bytes([1; 16]));
        let mut vain = 0;
        while !soft.looks_in_vain(ann, start) {
            soft.looked_in_vain(ann, start);
            vain += 1;
        }
        assert_eq!((vain, soft.looks_in_vain(PersonId::from_bytes([2; 16]), start)), (VAIN_LOOKS, false));
        assert!(!soft.looks_in_vain(ann, start + MINUTE));
        soft.looked_in_vain(ann, start + MINUTE);
        assert!(!soft.looks_in_vain(ann, start + MINUTE), "it begins anew");
    }

    #[test]
    fn a_turn_is_one_routers_until_it_is_silent() {
        let (soft, start) = (Soft::default(), Instant::now());
        let take = |router: u8, after_s: u64| {
            let wanted = wire::TakeTurn { what: "ldap".to_owned(), router: vec![router; 16].into(), holds_s: 20 };
            soft.take(&wanted, start + Duration::from_secs(after_s))
        };
        assert!(take(1, 0) && !take(2, 10) && take(1, 15));
        assert!(!take(2, 30) && take(2, 36) && !take(1, 37));
    }
}
