//! LDAP integration: users sign in with their directory password, and their accounts are synced from the directory's
//! entries.
//!
//! Every router checks passwords against the directory. One router at a time holds a lease, and polls for users who
//! were added, changed or removed.

mod accounts;
mod sync;

use std::time::Duration;

use hansard_ldap::{Directory, DirectoryError, SignIn};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::config::LdapConfig;
use hansard_router_base::principal::Principal;
use hansard_router_base::{reason, refuse};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tonic::Code;

pub use sync::LEASE_RENEWAL;

use crate::accounts::Holder;
use crate::context::Identity;
use crate::deprovision;

const MAX_CONCURRENT_CHECKS: usize = 32;
/// How long a password check may wait for a slot.
const CHECK_QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

/// The client for the company's directory, with its settings.
pub struct Ldap {
    directory: Directory,
    sync_interval: Duration,
    max_deprovisioned: usize,
    /// How many wrong passwords for one account are passed to the directory before further attempts must wait.
    wrong_passwords: u32,
    checks: Semaphore,
}

impl Ldap {
    pub fn new(config: &LdapConfig) -> Option<Self> {
        // Invalid settings were already reported when the configuration was checked.
        let directory = config.is_set().then(|| config.directory().ok()).flatten()?;
        let (sync_interval, max_deprovisioned) = (Duration::from_secs(config.look_seconds.max(1)), config.most_leavers);
        let wrong_passwords = config.wrong_passwords.max(1);
        Some(Self {
            directory,
            sync_interval,
            max_deprovisioned,
            wrong_passwords,
            checks: Semaphore::new(MAX_CONCURRENT_CHECKS),
        })
    }

    /// Checks a name and password against the directory. The password is never stored.
    ///
    /// Returns the user and whether the directory makes them an operator, or `None` if the credentials are wrong. A
    /// first sign-in creates the account. `address` is the client's address.
    ///
    /// # Errors
    /// Fails if the directory or the cluster is unavailable, or if so many attempts failed that the directory would
    /// soon lock the account.
    pub async fn check(
        &self,
        identity: &Identity,
        (name, password): (&str, &str),
        address: &str,
    ) -> Result<Option<(Holder, bool)>, Status> {
        if password.is_empty() {
            return Ok(None);
        }
        let full = || refuse::overloaded("LDAP password checks", MAX_CONCURRENT_CHECKS);
        let _permit =
            timeout(CHECK_QUEUE_TIMEOUT, self.checks.acquire()).await.ok().and_then(Result::ok).ok_or_else(full)?;
        let failed = |error: DirectoryError| {
            identity.metrics.ldap_failures.inc();
            tracing::warn!(%error, "LDAP sign-in is unavailable");
            refuse::unavailable(
                reason::SIGN_IN_UNAVAILABLE,
                "the company directory is unreachable; try again in a minute",
            )
        };
        let claimant = self.directory.find(name).await.map_err(failed)?;
        // Count by account, whichever name was used. Unknown names count too, or the response would reveal which exist.
        let id = claimant.as_ref().map_or_else(|| name.to_lowercase(), |claimant| claimant.person().id.clone());
        let (account, max_attempts) = (format!("ldap {id}"), self.wrong_passwords);
        if let Some(wait) = identity.accounts().count_guess(&account, address, false, max_attempts).await? {
            let text =
                "too many wrong passwords: wait before trying again, or the company directory may lock the account";
            return Err(status::retryable(Code::ResourceExhausted, reason::RATE_LIMITED, text, wait));
        }
        let Some(claimant) = claimant else { return Ok(None) };
        match claimant.check(password).await.map_err(failed)? {
            SignIn::Refused => Ok(None),
            SignIn::MustChange => {
                identity.accounts().count_guess(&account, address, true, max_attempts).await?;
                let text = "you must change your password first: change it where you sign in to your computer";
                Err(refuse::unauthenticated(reason::SIGN_IN_REFUSED, text))
            }
            SignIn::Accepted { person, operator } => {
                identity.accounts().count_guess(&account, address, true, max_attempts).await?;
                let sync_principal = self.sync_principal(identity).await?;
                Ok(Some((accounts::import_account(identity, &sync_principal, &person, false).await?, operator)))
            }
        }
    }

    /// Returns the principal under which the sync changes accounts. The audit log thus attributes the changes to the
    /// directory, and an operator can stop them by locking this account out.
    async fn sync_principal(&self, identity: &Identity) -> Result<Principal, Status> {
        let (directory, holder) = deprovision::directory_principal(identity).await?;
        holder.check_active()?;
        Ok(directory)
    }
}
