//! `hansard dev --offices`: three offices at their real distances, whose lines can be cut.
//!
//! Nodes and routers know nothing of it. The supervisor forwards between the offices, and they find it by `reach`.

mod lines;
pub(super) mod setup;
mod talk;
mod tally;

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use tokio::sync::Mutex;

pub(super) use self::lines::Lines;
use self::setup::{DemoSetup, OFFICES};
use self::talk::Talk;
use super::layout::Layout;
use super::plan::Plan;
use crate::os::files;

/// The offices of a running cluster.
pub(super) struct Offices {
    pub(super) lines: Lines,
    pub(super) setup: DemoSetup,
    layout: Layout,
    /// What people say during a cut. Whoever cuts or joins holds the lock.
    talk: Mutex<Option<Talk>>,
}

impl Offices {
    /// Starts to forward between the offices of `plan`.
    pub(super) async fn start(layout: &Layout, plan: &Plan, tokens: &BTreeMap<String, String>) -> Result<Arc<Self>> {
        let lines = Lines::start(plan).await.context("cannot forward between the offices")?;
        if let Some(office) = burnt(layout)? {
            lines.cut(office);
        }
        let setup = DemoSetup::new(plan.clone(), tokens.clone());
        Ok(Arc::new(Self { lines, setup, layout: layout.clone(), talk: Mutex::default() }))
    }

    /// Cuts an office off; returns what to tell the person. People talk if all three offices were linked until now.
    pub(super) async fn cut(&self, office: &str, quiet: bool) -> Result<String> {
        let office = self.standing(office)?;
        let (mut talk, flag) = (self.talk.lock().await, self.layout.flag());
        if self.lines.is_cut(office) {
            bail!("{office} is cut off already; end that with: hansard dev join {office}{flag}");
        }
        let quiet = quiet || OFFICES.iter().any(|other| self.lines.is_cut(other));
        let speakers = match quiet {
            true => None,
            false => Some(talk::gather(&self.setup, office).await.context("nothing was cut; --quiet needs nobody")?),
        };
        self.lines.cut(office);
        let mut told = format!("{office} is cut off.");
        if let Some(speakers) = speakers {
            *talk = Some(Talk::start(office, speakers));
            told.push_str(" People talk on both sides: see `hansard dev`, or a browser.");
        }
        Ok(format!("{told}\nEnd it with: hansard dev join {office}{flag}"))
    }

    /// Ends a cut, and checks what was said during it; returns what to tell the person.
    pub(super) async fn join(&self, office: &str) -> Result<String> {
        let office = self.standing(office)?;
        let mut talk = self.talk.lock().await;
        if !self.lines.is_cut(office) {
            bail!("{office} is not cut off");
        }
        let ended = talk.take_if(|talk| talk.office == office).map(Talk::end);
        self.lines.join(office);
        match ended {
            Some(ended) => ended.check(&self.setup).await,
            None => Ok(format!("{office} is back.")),
        }
    }

    /// Notes for good that an office has burnt, and cuts its line. Its processes and data are the supervisor's.
    pub(super) fn burn(&self, office: &str) -> Result<&'static str> {
        let office = self.standing(office)?;
        if let Some(first) = burnt(&self.layout)? {
            bail!("{first} has burnt already, and a cluster of three offices survives the loss of one");
        }
        files::write(&self.layout.offices(), office.as_bytes())?;
        self.lines.cut(office);
        // If a join is under way, it has taken the talk.
        if let Ok(mut talk) = self.talk.try_lock() {
            *talk = None;
        }
        Ok(office)
    }

    /// The office of this name, unless it has burnt.
    fn standing(&self, name: &str) -> Result<&'static str> {
        let office = setup::office(name)?;
        if burnt(&self.layout)? == Some(office) {
            bail!("{office} has burnt; remove {} to begin anew", self.layout.data().display());
        }
        Ok(office)
    }
}

/// The office that has burnt, if any.
pub(super) fn burnt(layout: &Layout) -> Result<Option<&'static str>> {
    let path = layout.offices();
    let text = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(OFFICES.into_iter().find(|office| *office == text))
}

/// Notes in a new data directory whether it has offices, and refuses one that was made the other way.
pub(super) fn settle(layout: &Layout, wanted: bool) -> Result<()> {
    let data = layout.data().display();
    match (layout.offices().exists(), wanted) {
        (true, false) => {
            bail!("the cluster in {data} has offices: add --offices, or name another directory with --data")
        }
        (false, true) if layout.ports().exists() => {
            bail!("the cluster in {data} was made without --offices: name another directory with --data")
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
    fn a_data_directory_has_offices_or_none_for_good() {
        for offices in [true, false] {
            let directory = tempfile::tempdir().unwrap();
            let layout = Layout::new(directory.path());
            files::private_directory(&layout.dev()).unwrap();
            settle(&layout, offices).unwrap();
            files::write(&layout.ports(), b"{}").unwrap();
            settle(&layout, offices).unwrap();
            assert!(settle(&layout, !offices).unwrap_err().to_string().contains("--offices"));
        }
    }
}
