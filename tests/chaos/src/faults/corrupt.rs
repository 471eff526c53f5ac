//! Corrupts the files of a stopped node. The node must refuse to start and leave the files unchanged, so that an
//! operator can repair them. A node that starts anyway cannot be trusted, and is wiped and replaced.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::{Fault, Kind, Lane, Outcome, claimed_node};
use crate::claims::Needs;
use crate::damage::{MANNERS, Manner, TARGETS, Target, copy, damage, restore_file};
use crate::members::{await_gone, replace};
use crate::progress::of_node;
use crate::rig::Rig;
use crate::slot::{STOP_TIMEOUT, Slot};

pub(super) const KIND: Kind = Kind {
    name: "corrupt",
    lane: Lane::Displace,
    needs: Needs::Node,
    seconds: 0..=0,
    draw: |rng, _| Box::new(Corrupt { rng: StdRng::seed_from_u64(rng.random()), old: vec![] }),
};

/// The number of corruptions. Each is repaired before the next.
const ROUNDS: usize = 6;
/// The time allowed for a node either to refuse its data, or to open it and respond to probes.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for a running node to hit corruption that it did not detect at startup.
const LATE_EXIT_WAIT: Duration = Duration::from_secs(2);
/// The age of the older copies.
const AGE: Duration = Duration::from_secs(2);

struct Corrupt {
    rng: StdRng,
    /// The ids of the nodes that were replaced.
    old: Vec<u64>,
}

impl Fault for Corrupt {
    fn install(&mut self, rig: &Rig, nodes: &[usize]) -> Result<Outcome> {
        let slot = claimed_node(rig, nodes)?;
        let saved = SavedFiles::new(&rig.paths.root, slot)?;
        saved.keep_older(slot)?;
        rig.sleep(AGE);
        match self.rng.random() {
            true => slot.process.kill()?,
            false => slot.process.stop(STOP_TIMEOUT)?,
        }
        let (mut damages, mut refusals) = (0, 0);
        for round in 0..ROUNDS {
            let manner = MANNERS[(round + self.rng.random_range(0..MANNERS.len())) % MANNERS.len()];
            let Some((target, path)) = self.pick(slot, manner, &saved)? else { continue };
            let original = saved.original();
            copy(&path, &original)?;
            let older = saved.older(&path);
            let Some(how) = damage(&path, target, manner, older.as_deref(), &mut self.rng)? else { continue };
            damages += 1;
            let refused = refuses_to_start(rig, slot)?;
            let file = path.strip_prefix(slot.data()).unwrap_or(&path).display();
            let words = if refused { slot.process.last_log_line() } else { "it runs".to_owned() };
            rig.journal.log(format!("{}: {file} {how}: {words}", slot.name));
            if !refused {
                rig.journal.log(format!("{} runs on damaged data: it is replaced", slot.name));
                self.old = replace(rig, slot)?;
                break;
            }
            refusals += 1;
            restore_file(&original, &path)?;
        }
        slot.process.start()?;
        let what = format!("{}: {damages} files damaged in turn, {refusals} refused and restored", slot.name);
        Ok(if damages > 0 { Outcome::Installed(what) } else { Outcome::Indeterminate(what) })
    }

    fn undo(&mut self, rig: &Rig, _: &[usize]) -> Result<()> {
        await_gone(rig, &self.old)
    }
}

impl Corrupt {
    /// Chooses a file to corrupt. All kinds of files are equally likely, however many files each has.
    fn pick(&mut self, slot: &Slot, manner: Manner, saved: &SavedFiles) -> Result<Option<(&'static Target, PathBuf)>> {
        static ALL: [Target; TARGETS.len()] = TARGETS;
        let vital: Vec<&Target> = ALL.iter().filter(|target| target.vital).collect();
        let target = *vital.choose(&mut self.rng).context("targets")?;
        let files = target.files(&slot.data())?.into_iter().map(|file| slot.data().join(file));
        let fits = |path: &PathBuf| manner != Manner::Stale || saved.older(path).is_some();
        let files: Vec<PathBuf> = files.filter(fits).collect();
        Ok(files.choose(&mut self.rng).map(|path| (target, path.clone())))
    }
}

/// Starts a node, and returns whether it exits instead of serving.
pub(crate) fn refuses_to_start(rig: &Rig, slot: &Slot) -> Result<bool> {
    slot.process.start()?;
    let ended = || slot.process.pid().is_none() || slot.process.take_exit_status().is_some();
    rig.wait(STARTUP_TIMEOUT, || ended() || of_node(&slot.address).is_ok());
    Ok(rig.wait(LATE_EXIT_WAIT, ended))
}

struct SavedFiles {
    directory: PathBuf,
}

impl SavedFiles {
    fn new(root: &Path, slot: &Slot) -> Result<Self> {
        let directory = root.join(format!("{}.aside", slot.name));
        if directory.exists() {
            fs::remove_dir_all(&directory)?;
        }
        fs::create_dir_all(&directory)?;
        Ok(Self { directory })
    }

    /// Saves copies that can later be restored as stale files.
    fn keep_older(&self, slot: &Slot) -> Result<()> {
        for target in TARGETS {
            for file in target.files(&slot.data())? {
                // RocksDB may just have removed it.
                let _ = copy(&slot.data().join(&file), &self.directory.join(file.file_name().unwrap_or_default()));
            }
        }
        Ok(())
    }

    /// Returns the older copy of a file, if it exists and differs.
    fn older(&self, path: &Path) -> Option<PathBuf> {
        let older = self.directory.join(path.file_name()?);
        let differs = fs::read(&older).ok()? != fs::read(path).ok()?;
        differs.then_some(older)
    }

    /// Returns the path of the backup of the file that is being corrupted.
    fn original(&self) -> PathBuf {
        self.directory.join("original")
    }
}

impl Drop for SavedFiles {
    fn drop(&mut self) {
        // The next instance removes any leftovers.
        let _ = fs::remove_dir_all(&self.directory);
    }
}
