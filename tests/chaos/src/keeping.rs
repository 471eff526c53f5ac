//! What has to be kept, under faults. Contents are due after two hours, which nodes with wrong clocks take for over; what is said in two rooms is
//! due after seconds, and a hold keeps one of them. So nothing may be erased but in the [other](crate::expiring), and the checker misses each
//! text that is gone. Backups go on all the while, and the last one must hold the whole record.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hansard_client::v1::retention::Of;
use hansard_client::v1::{Extent, PlaceHoldRequest, Retention, SaveCaseRequest, SetRetentionRequest};

use crate::host::network;
use crate::host::process::Process;
use crate::load::connect;
use crate::rig::Rig;
use crate::slot::{PORTS, listens};

/// Less than clocks that go wrong for minutes are ahead, and more than a run takes.
const KEPT: Duration = Duration::from_secs(2 * 3_600);
/// See the module.
const SOON: Duration = Duration::from_secs(2);
const CASE: &str = "chaos";
/// The last number of the address from which backups are taken.
const ADDRESS: usize = 60;
/// How long a last backup and its trial may take.
const LAST: Duration = Duration::from_secs(120);

/// The schedule of backups.
pub(crate) struct Keeping {
    schedule: Process,
    nodes: String,
}

impl Keeping {
    /// Says what is kept, also in a room whose texts a hold keeps and in one where they go, and begins to take backups.
    pub(crate) fn start(rig: &Rig, held: &str, expiring: &str) -> Result<Self> {
        rig.block_on(say(rig, held, expiring)).context("saying what is kept")?;
        let ports = || PORTS.into_iter();
        let nodes = rig.slots.iter().flat_map(|slot| ports().map(|port| listens(&slot.address, port)));
        let nodes = nodes.collect::<Vec<_>>().join(",");
        network::attach("backups", 0, &network::address(ADDRESS))?;
        // Longer than any fault keeps all nodes away.
        let often = ["--every", "10s", "--full-every", "1m", "--keep", "3m", "--patience-seconds", "600"];
        let mut command = vec![rig.hansard.clone(), "worker".into(), "backup".into(), "--store".into()];
        command.extend([rig.paths.backups.display().to_string(), "--nodes".into(), nodes.clone()]);
        command.extend(often.map(str::to_owned));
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

    /// Once all is healed: a last backup, which is tried.
    pub(crate) fn finish(self, rig: &Rig) -> Result<()> {
        if let Some(status) = self.schedule.ended() {
            rig.journal.fail(format!("backups ended with {status}: {}", self.schedule.last_words()));
        }
        self.schedule.kill()?;
        if rig.paths.backups.read_dir()?.next().is_none() {
            rig.journal.fail(format!("no backup was taken under faults: {}", self.schedule.last_words()));
        }
        backup(rig, "create", &["--nodes", &self.nodes])?;
        backup(rig, "verify", &["--scratch", &rig.paths.root.display().to_string()])?;
        rig.journal.say("the last backup was restored, and holds the whole record");
        std::fs::remove_dir_all(&rig.paths.backups).context("removing backups")
    }
}

fn backup(rig: &Rig, what: &str, more: &[&str]) -> Result<()> {
    let mut command = Command::new("timeout");
    command.arg(LAST.as_secs().to_string()).args([&rig.hansard, "backup", what, "--store"]).arg(&rig.paths.backups);
    let done = command.args(more).output().context("starting hansard backup")?;
    let said = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "hansard backup {what} ended with {}: {}", done.status, said.trim());
    Ok(())
}

async fn say(rig: &Rig, held: &str, expiring: &str) -> Result<()> {
    let officer = connect(&rig.issuer.token("officer", &["operator"])?, 0).await?;
    let other = connect(&rig.issuer.token("second", &["operator"])?, 1).await?;
    let (case, reason) = (CASE.to_owned(), "what is said here is due at once".to_owned());
    officer.save_case(SaveCaseRequest { number: case.clone(), title: reason.clone(), ..Default::default() }).await?;
    let extent = Some(Extent { rooms: vec![held.to_owned()], ..Default::default() });
    officer.place_hold(PlaceHoldRequest { case, reason, extent, ..Default::default() }).await?;
    for (of, keep) in
        [(Of::Everything(true), KEPT), (Of::Room(held.to_owned()), SOON), (Of::Room(expiring.to_owned()), SOON)]
    {
        let retention = Some(Retention { of: Some(of), keep: Some(keep.try_into()?) });
        let asked = officer.set_retention(SetRetentionRequest { retention, ..Default::default() }).await?;
        let act = asked.act.context("less time than for ever waits for a second person")?;
        other.confirm_act(&act.id).await?;
    }
    let rules = officer.retention(&Default::default()).await?.retention;
    ensure!(rules.len() == 3, "three rules were set, and {} are there", rules.len());
    Ok(())
}
