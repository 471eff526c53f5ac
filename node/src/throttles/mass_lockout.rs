//! Guards against the company's directory deactivating many users at once, which is probably a mistake such as a
//! changed filter. Further lockouts are held until an operator confirms them or a day has passed. The hold is stored in
//! `meta` as a spam throttle block, so that operators see it and the next leader knows of it.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_domain::meta::compliance::throttle::{self, MASS_DEACTIVATION, ThrottleAction};
use hansard_domain::meta::identity::{Attribute, count_users};
use hansard_domain::meta::{MetaAction, MetaOutcome, person};
use hansard_storage::{ShardRows, StoreError};
use tokio::time::Instant;

use crate::{
    member::ClusterMember,
    meta,
    shard::{MetaShard, ReadError},
};

/// How long an allowed lockout counts towards the limit.
const ALLOWED_WINDOW: Duration = Duration::from_secs(3_600);
/// How long a held lockout counts towards the limit. If the directory keeps requesting the lockout, it is held again
/// after the previous block has expired.
const HELD_WINDOW: Duration = Duration::from_secs(12 * 3_600);
/// This many lockouts are always allowed within `ALLOWED_WINDOW`, however small the company is.
const MIN_LIMIT: usize = 10;
const MAX_TRACKED: usize = 100_000;

/// The users who were recently reported for lockout, with the time and whether the lockout was held.
#[derive(Default)]
pub(crate) struct MassLockoutGuard(Mutex<HashMap<PersonId, (Instant, bool)>>);

impl MassLockoutGuard {
    /// Records lockouts of these users. Returns the current count, and whether the lockouts are held because the count
    /// is over the limit or a block is in force.
    fn add(&self, people: &[PersonId], limit: usize, stopped: bool, now: Instant) -> (usize, bool) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|_, (at, held)| {
            now.saturating_duration_since(*at) < if *held { HELD_WINDOW } else { ALLOWED_WINDOW }
        });
        let others = known.keys().filter(|person| !people.contains(person)).count();
        let all = others + people.len();
        let held = stopped || all > limit;
        if all <= MAX_TRACKED {
            known.extend(people.iter().map(|person| (*person, (now, held))));
        }
        (all, held)
    }

    /// Clears the counts once an operator has confirmed that the lockouts are intended.
    fn reset(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}

/// Whether locking out these users too suggests that the directory is misconfigured. Up to `limit` lockouts per hour
/// are accepted, or half of the users in a small company.
pub(crate) async fn is_suspect(
    node: &ClusterMember,
    guard: &MassLockoutGuard,
    replica: &MetaShard,
    directory: PersonId,
    people: &[PersonId],
    limit: usize,
) -> Result<bool, ReadError> {
    let query = move |rows: &ShardRows| {
        let reach = person(rows, directory)?.and_then(|known| known.account.attributes.number(Attribute::Reach));
        Ok::<_, StoreError>((throttle::send_block(rows, directory)?, reach, count_users(rows)?))
    };
    let (stop, reach, users) = replica.read(query).await?;
    let now_us = node.seams.clock.now_us();
    let stop = stop.filter(|stop| stop.fingerprint == MASS_DEACTIVATION);
    if stop.as_ref().is_some_and(|stop| stop.is_released(now_us)) {
        guard.reset();
        return Ok(false);
    }
    let half = usize::try_from(users / 2).unwrap_or(usize::MAX).max(MIN_LIMIT);
    let limit = reach.and_then(|reach| usize::try_from(reach).ok()).unwrap_or(limit.min(half));
    let stopped = stop.is_some_and(|stop| stop.is_active(now_us));
    let (count, held) = guard.add(people, limit, stopped, Instant::now());
    if held && !stopped {
        commit_stop(node, replica, directory, count).await;
    }
    Ok(held)
}

/// Commits the block, so that operators see it and the next leader knows of it.
async fn commit_stop(node: &ClusterMember, replica: &MetaShard, directory: PersonId, count: usize) {
    let stop = ThrottleAction::Stop {
        person: directory,
        fingerprint: MASS_DEACTIVATION,
        host: String::new(),
        conversations: count as u64,
    };
    match replica.propose(meta::by_system(node, MetaAction::Throttle(stop))).await {
        Ok(MetaOutcome::Refused(refusal)) => {
            tracing::warn!(%refusal, "mass deactivation blocked, but operators could not be notified")
        }
        Ok(_) => tracing::warn!(
            count,
            "blocked the company directory from deactivating too many users at once: see `hansard operator stopped`"
        ),
        Err(error) => {
            tracing::debug!(%error, "failed to record a blocked mass deactivation; retrying with the next attempt")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn people(numbers: std::ops::Range<u8>) -> Vec<PersonId> {
        numbers.map(|number| PersonId::from_bytes([number; 16])).collect()
    }

    // Promise directory-is-synced: A mass deactivation by SCIM or LDAP is held until an operator releases it.
    #[test]
    fn directory_deactivations_above_the_limit_are_held() {
        let (guard, start) = (MassLockoutGuard::default(), Instant::now());
        for person in people(0..5) {
            assert!(!guard.add(&[person], 5, false, start).1, "one after the other");
        }
        assert!(!guard.add(&people(0..5), 5, false, start).1, "a repeated user counts once");
        assert_eq!(guard.add(&people(5..6), 5, false, start), (6, true));
        assert!(!guard.add(&people(6..7), 5, false, start + HELD_WINDOW).1, "old lockouts have expired");
        assert_eq!(
            guard.add(&people(10..20), 5, false, start + HELD_WINDOW),
            (11, true),
            "one LDAP sync counts as a whole"
        );
    }

    // Promise directory-is-synced.
    #[test]
    fn repeated_mass_lockout_stays_held_after_block_expires() {
        let (guard, start) = (MassLockoutGuard::default(), Instant::now());
        let day = Duration::from_secs(24 * 3_600);
        for hour in 0..24 {
            let now = start + Duration::from_secs(3_600 * hour);
            assert!(people(0..9).iter().all(|person| guard.add(&[*person], 5, true, now).1));
        }
        assert!(guard.add(&people(0..1), 5, false, start + day).1);
        assert!(!guard.add(&people(0..1), 5, false, start + day + HELD_WINDOW).1, "the directory was fixed");
    }
}
