//! Creates, renews and rotates the Secrets. Every update names the version that it read, so concurrent Jobs cannot
//! undo each other's work.

mod changes;
mod secret;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use hansard_command::print;
use hansard_dev::signing::now_s;

use self::changes::{CA, CLUSTER_KEY, Changes, JWKS, OPERATOR_KEY, PUBLIC, role_secret};
pub(crate) use self::changes::{CertificateArgs, KeyArgs, Origin};
use self::secret::Secret;
use crate::api::{Api, Object, SECRETS};
use crate::authority::{ROLES, Step};
use crate::rollout;

/// Is `true` on the CA's Secret until all pods have been replaced after a step.
const PENDING: &str = "hansard.internal/pods-outdated";

pub(crate) async fn prepare(api: &Api, certificates: &CertificateArgs, keys: &KeyArgs, origin: Origin) -> Result<()> {
    let mut changes = read(api, &[JWKS, OPERATOR_KEY, CLUSTER_KEY]).await?;
    changes.prepare(certificates, keys, origin)?;
    write(api, changes).await
}

pub(crate) async fn renew(api: &Api, certificates: &CertificateArgs) -> Result<()> {
    let mut changes = read(api, &[]).await?;
    changes.issue(certificates, false)?;
    write(api, changes).await
}

/// Finishes a replacement of the CA that is in progress, and performs another if `counter` has risen.
///
/// All pods are replaced after each step. That proves that they use the new files, which not all of them report, and
/// it closes the connections that a leaked key has opened.
pub(crate) async fn replace_authority(api: &Api, counter: u32) -> Result<()> {
    let mut secret = Secret(api.get(SECRETS, CA).await?.with_context(|| format!("the Secret {CA} is missing"))?);
    loop {
        let mut authority = secret.authority()?;
        if secret.0.annotation(PENDING) != "true" {
            let step = authority.next_step();
            if step == Step::Add {
                if secret.rotation() >= counter {
                    return print::line("the CA is up to date");
                }
                secret.set_rotation(counter);
            }
            read(api, &[]).await?.check_replaceable()?;
            authority.apply(step, now_s())?;
            secret.set_authority(&authority);
            secret.annotate(PENDING, "true");
            secret = Secret(api.save(SECRETS, &secret.0).await?);
        }
        print::line(match authority.next_step() {
            Step::Switch => "step 1 of 3: trusting both CAs",
            Step::Drop => "step 2 of 3: using certificates of the new CA",
            Step::Add => "step 3 of 3: trusting only the new CA",
        })?;
        renew(api, &CertificateArgs { internal: true, ..CertificateArgs::default() }).await?;
        rollout::replace_all(api).await?;
        secret.annotate(PENDING, "false");
        secret = Secret(api.save(SECRETS, &secret.0).await?);
    }
}

/// Reads the certificates, the CA and the Secrets in `others`.
async fn read(api: &Api, others: &[&str]) -> Result<Changes> {
    // The CA is read after the certificates. If it is outdated by then, so are they, and their update fails.
    let roles = ROLES.map(|(name, _)| role_secret(name));
    let mut current = BTreeMap::new();
    for name in roles.iter().map(String::as_str).chain([PUBLIC, CA]).chain(others.iter().copied()) {
        if let Some(secret) = api.get(SECRETS, name).await? {
            current.insert(name.to_owned(), Secret(secret));
        }
    }
    Ok(Changes::new(current, now_s()))
}

async fn write(api: &Api, changes: Changes) -> Result<()> {
    for secret in &changes.writes {
        api.save(SECRETS, &secret.0).await?;
        let verb = if secret.0.uid().is_empty() { "created" } else { "updated" };
        print::line(&format!("{verb} the Secret {}", secret.name()))?;
    }
    if changes.writes.is_empty() { print::line("the Secrets are up to date") } else { Ok(()) }
}
