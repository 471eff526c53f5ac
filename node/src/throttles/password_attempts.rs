//! Limits wrong passwords across all routers, by account and by address. A whole office may share one address. Attempts
//! from other addresses do not block an account's owner at an address from which they have signed in before, and no
//! block is permanent.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use hansard_runtime::bucket::Bucket;

use super::eviction::evict_least_tried;

/// Wrong passwords allowed for one account: the burst, and the rate per minute.
const ACCOUNT_LIMIT: (u32, u32) = (10, 1);
/// Wrong passwords allowed from one address: the burst, and the rate per minute.
const ADDRESS_LIMIT: (u32, u32) = (100, 20);
/// The number of tokens that one attempt costs. Buckets refill per second, so a cost of 60 turns their rate into a rate
/// per minute.
const ATTEMPT_COST: u32 = 60;
/// The maximum number of buckets in each table.
const MAX_TRACKED: usize = 65_536;

#[derive(Debug, Default)]
pub(crate) struct PasswordAttempts(Mutex<Buckets>);

#[derive(Debug, Default)]
struct Buckets {
    /// Buckets for attempts on an account from unknown addresses.
    accounts: HashMap<String, Bucket>,
    addresses: HashMap<String, Bucket>,
    /// Buckets for attempts on an account from an address where its owner has signed in.
    known_addresses: HashMap<(String, String), Bucket>,
}

impl PasswordAttempts {
    /// Counts an attempt before the password is checked. The error is the time to wait.
    pub(crate) fn begin(&self, account: &str, address: &str, now: Instant) -> Result<(), Duration> {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // The address is checked first, so that a blocked address can neither fill the table nor block more accounts.
        let of_address = bucket(&mut known.addresses, address.to_owned(), ADDRESS_LIMIT, now);
        of_address.take(ATTEMPT_COST, now)?;
        let home = known.known_addresses.get_mut(&(account.to_owned(), address.to_owned()));
        let of_account = match home {
            Some(home) => home,
            None => bucket(&mut known.accounts, account.to_owned(), ACCOUNT_LIMIT, now),
        };
        of_account.take(ATTEMPT_COST, now).inspect_err(|_| of_address.refund(ATTEMPT_COST))
    }

    /// Records a correct password: refunds the attempt, and remembers the address as one of the owner's.
    pub(crate) fn record_success(&self, account: &str, address: &str, now: Instant) {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(of_address) = known.addresses.get_mut(address) {
            of_address.refund(ATTEMPT_COST);
        }
        let home = known.known_addresses.remove(&(account.to_owned(), address.to_owned()));
        if let (None, Some(of_account)) = (home, known.accounts.get_mut(account)) {
            of_account.refund(ATTEMPT_COST);
        }
        bucket(&mut known.known_addresses, (account.to_owned(), address.to_owned()), ACCOUNT_LIMIT, now);
    }
}

fn bucket<K: Eq + Hash>(
    all: &mut HashMap<K, Bucket>,
    key: K,
    (burst, per_minute): (u32, u32),
    now: Instant,
) -> &mut Bucket {
    if all.len() >= MAX_TRACKED && !all.contains_key(&key) {
        evict_least_tried(all, |bucket| bucket.used(now));
    }
    all.entry(key).or_insert_with(|| Bucket::new(per_minute, burst * ATTEMPT_COST, now))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise sign-in-is-safe: Wrong passwords are counted over all routers.
    #[test]
    fn wrong_password_limit_per_account_spares_owners_known_address() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        guesses.begin("alice", "home", start).unwrap();
        guesses.record_success("alice", "home", start);
        let tried = (0..100).take_while(|_| guesses.begin("alice", "elsewhere", start).is_ok()).count();
        assert_eq!(tried, ACCOUNT_LIMIT.0 as usize);
        let wait = guesses.begin("alice", "a third place", start).unwrap_err();
        assert!(wait <= Duration::from_secs(60), "the lockout is not permanent: {wait:?}");
        guesses.begin("alice", "a third place", start + wait).unwrap();
        guesses.begin("alice", "home", start).expect("the owner's known address is unaffected");
        guesses.begin("bob", "elsewhere", start).expect("other accounts are unaffected");
    }

    #[test]
    fn address_limit_counts_only_wrong_passwords() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        for person in 0..10 * ADDRESS_LIMIT.0 {
            guesses.begin(&person.to_string(), "office", start).expect("a whole office signs in");
            guesses.record_success(&person.to_string(), "office", start);
        }
        let tried = (0..10_000).take_while(|n| guesses.begin(&format!("x{n}"), "office", start).is_ok()).count();
        assert_eq!(tried, ADDRESS_LIMIT.0 as usize);
    }

    #[test]
    fn blocked_address_does_not_use_up_an_accounts_attempts() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        (0..ADDRESS_LIMIT.0).for_each(|number| guesses.begin(&number.to_string(), "blocked", start).unwrap());
        assert!((0..100).all(|_| guesses.begin("alice", "blocked", start).is_err()));
        guesses.begin("alice", "elsewhere", start).unwrap();
    }

    #[test]
    fn full_table_stays_bounded_and_keeps_a_blocked_account() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        while guesses.begin("alice", "elsewhere", start).is_ok() {}
        for number in 0..2 * MAX_TRACKED {
            let _ = guesses.begin(&number.to_string(), &number.to_string(), start);
        }
        assert!(guesses.0.lock().unwrap().accounts.len() <= MAX_TRACKED);
        guesses.begin("alice", "a third place", start).unwrap_err();
    }
}
