//! The retention and backup workload. Messages are kept for two hours, so a node with a wrong clock could consider them
//! expired. Two rooms have a retention of seconds, and a legal hold protects one of them. So only the [other
//! room](crate::expiring) may be erased, and the checker reports any other missing text. Backups run throughout, and
//! the last one must contain the complete audit log.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hansard_client::v1::retention::Of;
use hansard_client::v1::{Extent, PlaceHoldRequest, Retention, SaveCaseRequest, SetRetentionRequest};

use crate::host::process::Process;
use crate::host::{network, shell};
use crate::load::connect;
use crate::rig::Rig;
use crate::slot::{PORTS, listen_address};

/// The default retention. It is longer than a run, but no longer than the offset of a `clock_ahead` fault.
const DEFAULT_RETENTION: Duration = Duration::from_secs(2 * 3_600);
/// The retention of the held room and the expiring room.
const SHORT_RETENTION: Duration = Duration::from_secs(2);
const CASE: &str = "chaos";
/// The last octet of the backup worker's address.
const ADDRESS: usize = 60;
/// The time allowed for taking the last backup, and for verifying it.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(120);

/// The running backup worker.
pub(crate) struct RetentionWorkload {
    schedule: Process,
    nodes: String,
}

impl RetentionWorkload {
    /// Sets the retention rules and the legal hold, and starts the backup worker.
    pub(crate) fn start(rig: &Rig, held: &str, expiring: &str) -> Result<Self> {
        rig.block_on(configure_retention(rig, held, expiring)).context("setting the retention rules")?;
        let ports = || PORTS.into_iter();
        let nodes = rig.slots.iter().flat_map(|slot| ports().map(|port| listen_address(&slot.address, port)));
        let nodes = nodes.collect::<Vec<_>>().join(",");
        network::attach("backups", 0, &network::address(ADDRESS))?;
        // The worker tolerates unreachable nodes for longer than any fault lasts.
        let schedule_flags = ["--every", "10s", "--full-every", "1m", "--keep", "3m", "--patience-seconds", "600"];
        let mut command = vec![rig.hansard.clone(), "worker".into(), "backup".into(), "--store".into()];
        command.extend([rig.paths.backups.display().to_string(), "--nodes".into(), nodes.clone()]);
        command.extend(schedule_flags.map(str::to_owned));
        let schedule = Process {
            namespace: network::namespace("backups"),
            command,
            environment: Default::default(),
            cgroups: vec![],
            log: rig.paths.logs.join("backups.log"),
            child: None.into(),
        };
        schedule.start()?;
        Ok(Self { schedule, nodes })
    }

    /// Takes and verifies a last backup, after all faults are repaired.
    pub(crate) fn finish(self, rig: &Rig) -> Result<()> {
        if let Some(status) = self.schedule.take_exit_status() {
            rig.journal.fail(format!("backups ended with {status}: {}", self.schedule.last_log_line()));
        }
        self.schedule.kill()?;
        if rig.paths.backups.read_dir()?.next().is_none() {
            rig.journal.fail(format!("no backup was taken under faults: {}", self.schedule.last_log_line()));
        }
        backup(rig, "create", &["--nodes", &self.nodes])?;
        backup(rig, "verify", &["--scratch", &rig.paths.root.display().to_string()])?;
        rig.journal.log("the last backup was restored, and contains the complete audit log");
        std::fs::remove_dir_all(&rig.paths.backups).context("removing backups")
    }
}

fn backup(rig: &Rig, what: &str, more: &[&str]) -> Result<()> {
    let mut command = shell::command("timeout");
    command
        .arg(BACKUP_TIMEOUT.as_secs().to_string())
        .args([&rig.hansard, "backup", what, "--store"])
        .arg(&rig.paths.backups);
    let done = command.args(more).output().context("starting hansard backup")?;
    let stderr = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "hansard backup {what} ended with {}: {}", done.status, stderr.trim());
    Ok(())
}

async fn configure_retention(rig: &Rig, held: &str, expiring: &str) -> Result<()> {
    let officer = connect(&rig.issuer.token("officer", &["operator"])?, 0).await?;
    let other = connect(&rig.issuer.token("second", &["operator"])?, 1).await?;
    let (case, reason) = (CASE.to_owned(), "what is said here is due at once".to_owned());
    officer.save_case(SaveCaseRequest { number: case.clone(), title: reason.clone(), ..Default::default() }).await?;
    let extent = Some(Extent { rooms: vec![held.to_owned()], ..Default::default() });
    officer.place_hold(PlaceHoldRequest { case, reason, extent, ..Default::default() }).await?;
    for (of, keep) in [
        (Of::Everything(true), DEFAULT_RETENTION),
        (Of::Room(held.to_owned()), SHORT_RETENTION),
        (Of::Room(expiring.to_owned()), SHORT_RETENTION),
    ] {
        let retention = Some(Retention { of: Some(of), keep: Some(keep.try_into()?) });
        let response = officer.set_retention(SetRetentionRequest { retention, ..Default::default() }).await?;
        let approval = response.act.context("a shorter retention needs approval")?;
        other.confirm_act(&approval.id).await?;
    }
    let rules = officer.retention(&Default::default()).await?.retention;
    ensure!(rules.len() == 3, "three rules were set, and {} are there", rules.len());
    Ok(())
}
