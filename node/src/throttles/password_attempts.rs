//! Limits wrong passwords across all routers: by account, and by address, behind which there may be a whole office.
//! Attempts from elsewhere do not block an owner at an address that they have signed in from before, and no block is
//! permanent.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use hansard_runtime::bucket::Bucket;

/// Wrong passwords allowed for one account: the burst, and the rate per minute.
const ACCOUNT: (u32, u32) = (10, 1);
/// Wrong passwords allowed from one address: the burst, and the rate per minute.
const ADDRESS: (u32, u32) = (100, 20);
/// The tokens that one attempt costs. Buckets refill per second, so a cost of 60 turns their rate into one per minute.
const GUESS: u32 = 60;
/// Accounts and addresses that are remembered, each.
const REMEMBERED: usize = 65_536;

/// Token buckets by account and by address.
#[derive(Debug, Default)]
pub(crate) struct PasswordAttempts(Mutex<Buckets>);

#[derive(Debug, Default)]
struct Buckets {
    /// Buckets for attempts on an account from unknown addresses.
    accounts: HashMap<String, Bucket>,
    addresses: HashMap<String, Bucket>,
    /// Buckets for attempts on an account from an address where its owner has signed in.
    homes: HashMap<(String, String), Bucket>,
}

impl PasswordAttempts {
    /// Counts an attempt before the password is checked; an error says how long to wait.
    pub(crate) fn begin(&self, account: &str, address: &str, now: Instant) -> Result<(), Duration> {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let home = known.homes.get_mut(&(account.to_owned(), address.to_owned()));
        let of_account = match home {
            Some(home) => home,
            None => bucket(&mut known.accounts, account.to_owned(), ACCOUNT, now),
        };
        of_account.take(GUESS, now)?;
        bucket(&mut known.addresses, address.to_owned(), ADDRESS, now).take(GUESS, now)
    }

    /// The guess was right: it does not count, and its address is one of the owner's.
    pub(crate) fn was_right(&self, account: &str, address: &str, now: Instant) {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(of_address) = known.addresses.get_mut(address) {
            of_address.give(GUESS);
        }
        let home = known.homes.remove(&(account.to_owned(), address.to_owned()));
        if let (None, Some(of_account)) = (home, known.accounts.get_mut(account)) {
            of_account.give(GUESS);
        }
        bucket(&mut known.homes, (account.to_owned(), address.to_owned()), ACCOUNT, now);
    }
}

fn bucket<K: Eq + Hash>(
    all: &mut HashMap<K, Bucket>,
    key: K,
    (burst, a_minute): (u32, u32),
    now: Instant,
) -> &mut Bucket {
    if all.len() >= REMEMBERED && !all.contains_key(&key) {
        // Those that are full again say nothing. If there are none, whoever fills this table has only forgotten guesses
        // of others.
        all.retain(|_, bucket| !bucket.is_full(now));
        if all.len() >= REMEMBERED {
            all.clear();
        }
    }
    all.entry(key).or_insert_with(|| Bucket::new(a_minute, burst * GUESS, now))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise sign-in-is-safe: Wrong passwords are counted over all routers.
    #[test]
    fn guesses_are_bounded_and_the_owner_still_comes_in_from_home() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        guesses.begin("alice", "home", start).unwrap();
        guesses.was_right("alice", "home", start);
        let tried = (0..100).take_while(|_| guesses.begin("alice", "elsewhere", start).is_ok()).count();
        assert_eq!(tried, ACCOUNT.0 as usize);
        let wait = guesses.begin("alice", "a third place", start).unwrap_err();
        assert!(wait <= Duration::from_secs(60), "the lockout is not permanent: {wait:?}");
        guesses.begin("alice", "a third place", start + wait).unwrap();
        guesses.begin("alice", "home", start).expect("at home the owner is not concerned");
        guesses.begin("bob", "elsewhere", start).expect("nor are others");
    }

    #[test]
    fn an_address_tries_so_many_and_right_ones_do_not_count() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        for person in 0..10 * ADDRESS.0 {
            guesses.begin(&person.to_string(), "office", start).expect("an office comes to work");
            guesses.was_right(&person.to_string(), "office", start);
        }
        let tried = (0..10_000).take_while(|n| guesses.begin(&format!("x{n}"), "office", start).is_ok()).count();
        assert_eq!(tried, ADDRESS.0 as usize);
    }

    #[test]
    fn what_is_remembered_is_bounded() {
        let (guesses, start) = (PasswordAttempts::default(), Instant::now());
        for number in 0..2 * REMEMBERED {
            let _ = guesses.begin(&number.to_string(), &number.to_string(), start);
        }
        assert!(guesses.0.lock().unwrap().accounts.len() <= REMEMBERED);
    }
}
