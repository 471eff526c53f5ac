//! Restores a backup onto the first node's volume, before the chart creates the nodes.
//!
//! Helm and Argo CD would recreate a hook at every sync. This module therefore creates the claim and the restore Job
//! itself, and only in a namespace without data.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use chrono::NaiveDate;
use hansard_command::print;
use serde_json::{Value, json};

use crate::api::{Api, CLAIMS, CONFIG_MAPS, JOBS, Object, STATEFUL_SETS};
use crate::progress::Progress;

/// The name of the Job, and of the ConfigMap that records its success.
const NAME: &str = "hansard-restore";
/// Identifies the `restore` values, on the claim, the Job and the ConfigMap.
const REQUEST: &str = "hansard.internal/restore";

/// For how many days before and after its date an approval is valid. This stops values that were left in place from
/// restoring an old backup again, when the namespace is lost with its ConfigMap.
const APPROVAL_DAYS: i64 = 3;
/// The longest wait for the Job. It keeps running afterwards.
const JOB_TIMEOUT: Duration = Duration::from_secs(48 * 3_600);

#[derive(Clone, Debug)]
pub(crate) struct Restore {
    /// A digest of the values.
    id: String,
    approved: NaiveDate,
    claim: Value,
    job: Value,
}

impl Restore {
    pub(crate) fn parse(text: &str) -> Result<Self> {
        let request: Value = serde_json::from_str(text)?;
        let approved = request.text("/date").parse().context("`restore.date` must be a date such as 2026-12-20")?;
        let id = request.text("/id").to_owned();
        let [claim, job] = ["claim", "job"].map(|key| request[key].clone());
        ensure!(!id.is_empty() && !claim.name().is_empty() && job.name() == NAME, "expected an id, a claim and a Job");
        Ok(Self { id, approved, claim, job })
    }

    /// Returns whether the restore still has to run. Fails if it must not.
    pub(crate) async fn is_due(&self, api: &Api, claims: &[Value], today: NaiveDate) -> Result<bool> {
        let has_nodes = api.list(STATEFUL_SETS).await?.iter().any(|set| set.component() == "node");
        self.decide(api.get(CONFIG_MAPS, NAME).await?.as_ref(), has_nodes, claims, today)
    }

    fn decide(&self, record: Option<&Value>, has_nodes: bool, claims: &[Value], today: NaiveDate) -> Result<bool> {
        if record.is_some_and(|record| record.annotation(REQUEST) == self.id) {
            ensure!(
                !claims.is_empty(),
                "this backup was already restored here, but its volumes are gone: to restore it again, delete the \
                 ConfigMap {NAME}"
            );
            return Ok(false);
        }
        let is_own = |claim: &Value| claim.name() == self.claim.name() && !claim.annotation(REQUEST).is_empty();
        ensure!(
            !has_nodes && claims.iter().all(is_own),
            "cannot restore, because this namespace has nodes or their volumes: use an empty namespace, or remove \
             `restore` from the values"
        );
        ensure!(
            (today - self.approved).num_days().abs() <= APPROVAL_DAYS,
            "`restore.date` is more than {APPROVAL_DAYS} days from today: if both operators still want this backup, \
             set it to {today}"
        );
        Ok(true)
    }

    /// Starts the Job, or resumes waiting for it. The Job itself refuses a volume that has a node's data.
    pub(crate) async fn run(&self, api: &Api) -> Result<()> {
        let has_claim = api.get(CLAIMS, self.claim.name()).await?.is_some();
        let mut job = api.get(JOBS, NAME).await?;
        let is_obsolete =
            |job: &mut Value| !has_claim || job.annotation(REQUEST) != self.id || job.condition("Failed").is_some();
        if let Some(obsolete) = job.take_if(is_obsolete) {
            api.delete(JOBS, &obsolete, "Foreground").await?;
        }
        if !has_claim {
            api.save(CLAIMS, &self.marked(self.claim.clone())).await?;
        }
        if job.is_none() {
            api.save(JOBS, &self.marked(self.job.clone())).await?;
        }
        let mut progress = Progress::new(JOB_TIMEOUT);
        loop {
            let job = api.get(JOBS, NAME).await?.with_context(|| format!("the Job {NAME} was deleted"))?;
            if job.condition("Complete").is_some() {
                break;
            }
            if job.condition("Failed").is_some() {
                let logs = format!("kubectl -n {} logs job/{NAME}", api.namespace);
                bail!("the restore failed: read `{logs}`, fix the problem, and repeat the command");
            }
            progress.wait_for(&format!("the Job {NAME}")).await?;
        }
        let record = api.get(CONFIG_MAPS, NAME).await?;
        let metadata = json!({"name": NAME, "labels": {"app.kubernetes.io/name": "hansard"}});
        api.save(CONFIG_MAPS, &self.marked(record.unwrap_or_else(|| json!({"metadata": metadata})))).await?;
        print::line(&format!("restored the backup onto {}", self.claim.name()))
    }

    fn marked(&self, mut object: Value) -> Value {
        object["metadata"]["annotations"][REQUEST] = self.id.as_str().into();
        object
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str) -> Value {
        json!({"metadata": {"name": name}})
    }

    fn restore(id: &str) -> Restore {
        let request =
            json!({"id": id, "date": "2027-01-04", "claim": named("data-hansard-node-0"), "job": named(NAME)});
        Restore::parse(&request.to_string()).unwrap()
    }

    #[test]
    fn restore_runs_only_without_other_data() {
        let restore = restore("first");
        let decide = |has_nodes, claims: &[Value]| restore.decide(None, has_nodes, claims, restore.approved).ok();
        let own = restore.marked(named("data-hansard-node-0"));
        assert_eq!(decide(false, &[]), Some(true));
        assert_eq!(decide(false, std::slice::from_ref(&own)), Some(true));
        assert_eq!(decide(true, &[]), None);
        assert_eq!(decide(false, &[named("data-hansard-node-0")]), None);
        assert_eq!(decide(false, &[own, named("data-hansard-node-1")]), None);
    }

    #[test]
    fn values_left_in_place_never_restore_again() {
        let (first, later) = (restore("first"), "2027-01-08".parse().unwrap());
        let (record, claims) = (first.marked(named(NAME)), [named("data-hansard-node-1")]);
        assert!(!first.decide(Some(&record), true, &claims, later).unwrap());
        assert!(first.decide(Some(&record), false, &[], first.approved).is_err());
        assert!(first.decide(None, false, &[], later).unwrap_err().to_string().contains("2027-01-08"));
        assert!(restore("second").decide(Some(&record), true, &claims, first.approved).is_err());
    }
}
