//! Hashes passwords with argon2id on a few blocking threads, so that a burst of sign-ins does not slow messages down.

use std::sync::Arc;
use std::time::Duration;

use argon2::{Algorithm, Argon2, Params, PasswordHash, PasswordHasher, PasswordVerifier, Version};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::{reason, refuse};
use hansard_runtime::Entropy;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tonic::Code;

use super::common_passwords::is_common;

const MIN_CHARACTERS: usize = 10;
const MAX_BYTES: usize = 1_024;
/// The memory per hash in KiB, and the number of passes. These are OWASP's recommendations, and take 20 to 40 ms on one
/// core.
const MEMORY_KIB: u32 = 19 * 1_024;
const PASSES: u32 = 2;
/// The maximum number of concurrent hashes.
const THREADS: usize = 2;
/// The maximum number of hashes that wait for a thread.
const WAITING: usize = 256;
/// How long a hash may wait for a thread.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);
/// A dummy hash, verified for accounts without a password so that timing does not reveal them.
const DUMMY_HASH: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$aGFuc2FyZC1ub2JvZHk$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Hashes and verifies passwords, a bounded number at a time.
#[derive(Debug)]
pub(crate) struct Passwords {
    threads: Arc<Semaphore>,
    waiting: Semaphore,
}

impl Default for Passwords {
    fn default() -> Self {
        Self { threads: Arc::new(Semaphore::new(THREADS)), waiting: Semaphore::new(WAITING) }
    }
}

impl Passwords {
    /// Hashes a new password for storage.
    pub(crate) async fn hash(&self, password: String, entropy: &dyn Entropy) -> Result<String, Status> {
        let mut salt = [0; 16];
        entropy.fill(&mut salt);
        let hashed =
            self.run(move || Some(hasher().hash_password_with_salt(password.as_bytes(), &salt).ok()?.to_string()));
        hashed.await?.ok_or_else(internal_error)
    }

    /// Verifies a password against the stored hash. Takes equally long if there is none.
    pub(crate) async fn verify(&self, password: String, stored: Option<String>) -> Result<bool, Status> {
        let verified = self.run(move || {
            let hash = PasswordHash::new(stored.as_deref().unwrap_or(DUMMY_HASH)).ok()?;
            Some(hasher().verify_password(password.as_bytes(), &hash).is_ok() && stored.is_some())
        });
        verified.await?.ok_or_else(internal_error)
    }

    async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Status> {
        let full = || refuse::overloaded("password checks", WAITING);
        let _waits = self.waiting.try_acquire().map_err(|_| full())?;
        let thread = timeout(QUEUE_TIMEOUT, self.threads.clone().acquire_owned()).await.map_err(|_| full())?;
        let done = tokio::task::spawn_blocking(move || {
            // The permit moves into the task, which keeps running if the client disconnects.
            let _thread = thread;
            work()
        });
        done.await.map_err(|_| internal_error())
    }
}

fn hasher() -> Argon2<'static> {
    let params = Params::new(MEMORY_KIB, PASSES, 1, None).expect("the parameters are valid");
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

fn internal_error() -> Status {
    status::new(Code::Internal, reason::INTERNAL, "the password could not be checked")
}

/// Refuses a new password that is too short, too long or easy to guess.
pub(crate) fn check_new(password: &str, user_name: &str) -> Result<(), Status> {
    let refused = |text: String| Err(refuse::frame(reason::BAD_PASSWORD, text));
    if password.chars().count() < MIN_CHARACTERS {
        return refused(format!(
            "choose a password of at least {MIN_CHARACTERS} characters; a sentence is easy to remember"
        ));
    }
    if password.len() > MAX_BYTES {
        return refused(format!("a password can have at most {MAX_BYTES} bytes"));
    }
    let mut characters: Vec<char> = password.chars().collect();
    characters.sort_unstable();
    characters.dedup();
    let name = user_name.split('@').next().unwrap_or_default().to_lowercase();
    if characters.len() < 5
        || (name.len() > 3 && password.to_lowercase().contains(&name) && password.len() < 2 * name.len() + 4)
    {
        return refused(
            "this password is too easy to guess: choose one that is more varied and not based on your name".to_owned(),
        );
    }
    if is_common(password) {
        let text = "this password is too common: choose another one; a sentence is easy to remember";
        return refused(text.to_owned());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use hansard_runtime::SeededEntropy;

    use super::*;

    #[tokio::test]
    async fn password_verifies_only_against_its_own_hash() {
        let (passwords, entropy) = (Passwords::default(), SeededEntropy::new(1));
        let stored = passwords.hash("correct horse".to_owned(), &entropy).await.unwrap();
        assert!(stored.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{stored}");
        assert_ne!(passwords.hash("correct horse".to_owned(), &entropy).await.unwrap(), stored, "salted");
        assert!(passwords.verify("correct horse".to_owned(), Some(stored.clone())).await.unwrap());
        assert!(!passwords.verify("Correct horse".to_owned(), Some(stored)).await.unwrap());
        let begun = Instant::now();
        assert!(!passwords.verify("correct horse".to_owned(), None).await.unwrap());
        assert!(begun.elapsed() > Duration::from_millis(2), "an account without a password takes as long");
    }

    #[test]
    fn weak_new_passwords_are_refused() {
        for bad in ["short", "aaaaaaaaaaaa", "alice.smith1", "Password123", &"x1y2z3".repeat(200)] {
            assert!(check_new(bad, "alice.smith@example.com").is_err(), "{bad}");
        }
        for good in [
            "correct horse battery",
            "my name is alice.smith and I like the sea",
            "\u{43f}\u{430}\u{440}\u{43e}\u{43b}\u{44c} \u{434}\u{43b}\u{44f}",
        ] {
            check_new(good, "alice.smith@example.com").unwrap();
        }
    }
}
