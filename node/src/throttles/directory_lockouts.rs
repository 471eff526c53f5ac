//! Limits the wrong passwords that reach the company's directory, across all routers. A directory locks an account for
//! all its uses after a few wrong passwords, and resets its count only after a quiet period (Active Directory's "reset
//! account lockout counter after"). Once the limit is reached, no attempt is therefore forwarded for that long.

use std::collections::{HashMap, HashSet};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::eviction::evict_least_tried;

/// How long a directory remembers wrong passwords, unless it is configured for longer than the Windows default.
const RESET_AFTER: Duration = Duration::from_secs(31 * 60);
/// The maximum number of accounts to track, and separately the maximum number of known sign-in addresses.
const MAX_TRACKED: usize = 65_536;

#[derive(Debug, Default)]
pub(crate) struct DirectoryLockouts(Mutex<Attempts>);

#[derive(Debug, Default)]
struct Attempts {
    accounts: HashMap<String, Tries>,
    /// The addresses from which each account's owner has signed in.
    known_addresses: HashSet<(String, String)>,
}

#[derive(Debug, Clone, Copy)]
struct Tries {
    /// Attempts from addresses that the owner has not signed in from.
    elsewhere: Count,
    all: Count,
}

/// The number of attempts, and the time of the last attempt.
#[derive(Debug, Clone, Copy)]
struct Count(u32, Instant);

impl Count {
    /// Checks that another attempt is allowed. The error is the time to wait.
    fn check(&mut self, max_attempts: u32, now: Instant) -> Result<(), Duration> {
        let since = now.saturating_duration_since(self.1);
        if since >= RESET_AFTER {
            self.0 = 0;
        }
        if self.0 < max_attempts { Ok(()) } else { Err(RESET_AFTER - since) }
    }

    fn add(&mut self, now: Instant) {
        *self = Self(self.0 + 1, now);
    }
}

impl DirectoryLockouts {
    /// Counts an attempt before it reaches the directory. The error is the time to wait. Unknown addresses share
    /// `max_attempts` attempts, so that as many remain for the owner.
    pub(crate) fn begin(&self, account: &str, address: &str, max_attempts: u32, now: Instant) -> Result<(), Duration> {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if known.accounts.len() >= MAX_TRACKED && !known.accounts.contains_key(account) {
            let recent = |Count(count, last)| if now.saturating_duration_since(last) < RESET_AFTER { count } else { 0 };
            evict_least_tried(&mut known.accounts, |tries| recent(tries.all));
        }
        let is_known_address = known.known_addresses.contains(&(account.to_owned(), address.to_owned()));
        let none = Count(0, now);
        let tries = known.accounts.entry(account.to_owned()).or_insert(Tries { elsewhere: none, all: none });
        tries.all.check(max_attempts.saturating_mul(2), now)?;
        if !is_known_address {
            tries.elsewhere.check(max_attempts, now)?;
            tries.elsewhere.add(now);
        }
        tries.all.add(now);
        Ok(())
    }

    /// Records a correct password, which also resets the directory's own count of failures.
    pub(crate) fn record_success(&self, account: &str, address: &str) {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.accounts.remove(account);
        if known.known_addresses.len() >= MAX_TRACKED {
            known.known_addresses.clear();
        }
        known.known_addresses.insert((account.to_owned(), address.to_owned()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise sign-in-is-safe: The sign-in page cannot lock a user out of Windows.
    #[test]
    fn wrong_passwords_never_reach_directory_lockout_threshold() {
        let (lockouts, start) = (DirectoryLockouts::default(), Instant::now());
        lockouts.record_success("ann", "home");
        // Simulate Active Directory's own count, with the threshold from Microsoft's baseline and CIS.
        let (mut counted, mut last) = (0, start);
        for minute in 0..24 * 60 {
            let now = start + Duration::from_secs(60 * minute);
            for address in ["elsewhere", "a third place", "home"] {
                if lockouts.begin("ann", address, 3, now).is_ok() {
                    counted = if now - last > Duration::from_secs(30 * 60) { 1 } else { counted + 1 };
                    last = now;
                }
                assert!(counted < 10, "locked after {minute} minutes");
            }
        }
    }

    #[test]
    fn full_table_stays_bounded_and_keeps_a_blocked_account() {
        let (lockouts, start) = (DirectoryLockouts::default(), Instant::now());
        while lockouts.begin("ann", "elsewhere", 3, start).is_ok() {}
        (0..2 * MAX_TRACKED).for_each(|number| lockouts.begin(&number.to_string(), "elsewhere", 3, start).unwrap());
        assert!(lockouts.0.lock().unwrap().accounts.len() <= MAX_TRACKED);
        assert_eq!(lockouts.begin("ann", "elsewhere", 3, start), Err(RESET_AFTER));
    }

    #[test]
    fn directory_password_limit_spares_owners_known_address_and_other_accounts() {
        let (lockouts, start) = (DirectoryLockouts::default(), Instant::now());
        lockouts.record_success("ann", "home");
        let tried = (0..100).take_while(|_| lockouts.begin("ann", "elsewhere", 3, start).is_ok()).count();
        assert_eq!(tried, 3);
        assert_eq!(lockouts.begin("ann", "a third place", 3, start), Err(RESET_AFTER));
        lockouts.begin("ann", "home", 3, start).unwrap();
        lockouts.begin("ben", "elsewhere", 3, start).unwrap();
        lockouts.record_success("ann", "home");
        lockouts.begin("ann", "elsewhere", 3, start).expect("a correct password resets the count");
    }
}
