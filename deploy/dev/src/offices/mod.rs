//! `hansard dev --offices`: three offices with realistic latencies, whose WAN links can be blocked.
//!
//! Nodes and routers are unaware of the simulation. Their `reach` setting routes traffic between offices through
//! forwarders in the supervisor.

mod links;
mod outages;
mod setup;
mod tally;
mod traffic;

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use hansard_command::files;
use tokio::sync::Mutex;

use self::links::WanLinks;
use self::setup::DemoSetup;
use self::traffic::DemoTraffic;
use super::demo::{self, OFFICES};
use super::layout::Layout;
use super::plan::Plan;

pub(super) struct Offices {
    pub(super) links: WanLinks,
    pub(super) setup: DemoSetup,
    layout: Layout,
    /// The demo traffic during a fault. The lock serialises `isolate` and `repair`.
    traffic: Mutex<Option<DemoTraffic>>,
}

impl Offices {
    /// Starts forwarding traffic between the offices of `plan`.
    pub(super) async fn start(layout: &Layout, plan: &Plan, tokens: &BTreeMap<String, String>) -> Result<Arc<Self>> {
        let links = WanLinks::start(plan).await.context("cannot set up the links between the offices")?;
        if let Some(office) = destroyed_office(layout)? {
            links.isolate(office);
        }
        let setup = DemoSetup::new(plan.clone(), tokens.clone());
        Ok(Arc::new(Self { links, setup, layout: layout.clone(), traffic: Mutex::default() }))
    }

    /// Isolates an office, and returns the text to print.
    pub(super) async fn isolate(&self, office: &str, quiet: bool) -> Result<String> {
        let office = self.surviving_office(office)?;
        let (mut traffic, flag) = (self.traffic.lock().await, self.layout.flag());
        if self.links.outages().isolated.contains(office) {
            bail!("{office} is already isolated; reconnect it with: hansard dev join {office}{flag}");
        }
        let sides = [office, demo::other_than(office)];
        let hints = self.inject(&mut traffic, sides, quiet, || self.links.isolate(office)).await?;
        Ok(format!(
            "{office} is isolated. After about 10 s its own rooms give provisional acks, unless it is in strict mode.\n\
             {hints}"
        ))
    }

    /// Blocks the link between two offices, or only its direction towards `office`. Returns the text to print.
    pub(super) async fn block_link(&self, office: &str, from: &str, one_way: bool, quiet: bool) -> Result<String> {
        let (office, from) = (self.surviving_office(office)?, self.surviving_office(from)?);
        if office == from {
            bail!("--from must name an office other than {office}, such as {}", demo::other_than(office));
        }
        let (directions, link) = match one_way {
            true => (vec![[from, office]], format!("link from {from} to {office}")),
            false => (vec![[from, office], [office, from]], format!("link between {from} and {office}")),
        };
        let mut traffic = self.traffic.lock().await;
        let (outages, flag) = (self.links.outages(), self.layout.flag());
        if directions.iter().all(|direction| outages.blocks(*direction)) {
            let end = if outages.isolated.contains(from) { from } else { office };
            bail!("the {link} is already down; repair it with: hansard dev join {end}{flag}");
        }
        let hints = self.inject(&mut traffic, [office, from], quiet, || self.links.block(&directions)).await?;
        let can_relay = |third| [office, from].into_iter().all(|end| end != third && outages.connects([end, third]));
        let effect = match OFFICES.into_iter().find(|third| can_relay(*third)) {
            Some(third) => format!("Nodes and routers relay through {third} within about 10 s."),
            None => "Another link is down too, so no office can relay between them.".to_owned(),
        };
        Ok(format!("The {link} is down. {effect}\n{hints}"))
    }

    /// Applies a fault, and starts demo traffic on both sides if it is the only fault. Returns hints for the user.
    async fn inject(
        &self,
        traffic: &mut Option<DemoTraffic>,
        sides: [&'static str; 2],
        quiet: bool,
        fault: impl FnOnce(),
    ) -> Result<String> {
        let repair = format!("Repair it with: hansard dev join {}{}", sides[0], self.layout.flag());
        if quiet || !self.links.outages().is_empty() {
            fault();
            return Ok(repair);
        }
        let senders = traffic::connect_senders(&self.setup, sides).await;
        let senders =
            senders.context("no link was blocked, because the demo users cannot connect (--quiet skips them)")?;
        fault();
        *traffic = Some(DemoTraffic::start(sides, senders));
        Ok(format!("Demo users send messages on both sides: see `hansard dev`, or a browser.\n{repair}"))
    }

    /// Repairs an office's links, and verifies the demo traffic once its sides are connected. Returns the text to
    /// print.
    pub(super) async fn repair(&self, office: &str) -> Result<String> {
        let office = self.surviving_office(office)?;
        let mut traffic = self.traffic.lock().await;
        let was_isolated = self.links.outages().isolated.contains(office);
        if !self.links.repair(office) {
            bail!("{office} is not isolated, and none of its links was blocked with --from");
        }
        let repaired =
            if was_isolated { format!("{office} is back") } else { format!("{office}'s links are repaired") };
        let outages = self.links.outages();
        let mut text = match traffic.take_if(|traffic| outages.connects(traffic.sides)) {
            Some(traffic) => traffic.stop().check(&self.setup, &repaired).await?,
            None => format!("{repaired}."),
        };
        for other in outages.isolated {
            text.push_str(&format!("\n{other} is still unreachable."));
        }
        Ok(text)
    }

    /// Permanently marks an office as destroyed, and blocks its links. The supervisor kills its processes and deletes
    /// their data.
    pub(super) fn destroy(&self, office: &str) -> Result<&'static str> {
        let office = self.surviving_office(office)?;
        if let Some(first) = destroyed_office(&self.layout)? {
            bail!("{first} is already destroyed, and a cluster of three offices survives the loss of only one");
        }
        files::write(&self.layout.offices(), office.as_bytes())?;
        self.links.isolate(office);
        // If the lock is held by a repair in progress, that repair has already taken the traffic.
        if let Ok(mut traffic) = self.traffic.try_lock() {
            *traffic = None;
        }
        Ok(office)
    }

    /// Resolves an office name. Fails if the office is unknown or destroyed.
    fn surviving_office(&self, name: &str) -> Result<&'static str> {
        let office = demo::office(name)?;
        if destroyed_office(&self.layout)? == Some(office) {
            bail!("{office} is destroyed; delete {} to start with a new cluster", self.layout.data().display());
        }
        Ok(office)
    }
}

pub(super) fn destroyed_office(layout: &Layout) -> Result<Option<&'static str>> {
    let path = layout.offices();
    let text = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(OFFICES.into_iter().find(|office| *office == text))
}

/// Records in a new data directory whether the cluster has offices. Fails if an existing cluster was created in the
/// other mode.
pub(super) fn check_or_record_mode(layout: &Layout, wanted: bool) -> Result<()> {
    let data = layout.data().display();
    match (layout.offices().exists(), wanted) {
        (true, false) => {
            bail!("the cluster in {data} has offices: add --offices, or choose another directory with --data")
        }
        (false, true) if layout.ports().exists() => {
            bail!("the cluster in {data} was created without --offices: choose another directory with --data")
        }
        (false, true) => files::write(&layout.offices(), b""),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise bad-input-is-refused.
    #[test]
    fn data_directory_rejects_change_of_offices_mode() {
        for offices in [true, false] {
            let directory = tempfile::tempdir().unwrap();
            let layout = Layout::new(directory.path());
            files::private_directory(&layout.dev()).unwrap();
            check_or_record_mode(&layout, offices).unwrap();
            files::write(&layout.ports(), b"{}").unwrap();
            check_or_record_mode(&layout, offices).unwrap();
            assert!(check_or_record_mode(&layout, !offices).unwrap_err().to_string().contains("--offices"));
        }
    }
}
