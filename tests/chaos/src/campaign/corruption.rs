//! The `corruption` campaign. A node is stopped under load, and one file at a time is corrupted in a copy of its data.
//! The product's storage code must then either read the same content as from the pristine copy, or refuse to open the
//! copy and leave it unchanged.
//!
//! Finally the node itself is started, first on corruption that it must refuse, and then on corruption that it must
//! tolerate. It stays in the cluster, so the checker examines its audit log.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::copies::{Copies, remove};
use super::outcomes::{Outcome, Table};
use super::repeat::recover;
use crate::args;
use crate::claims::Needs;
use crate::damage::{MANNERS, Manner, TARGETS, Target, damage, restore_file};
use crate::faults::Outcome as Installation;
use crate::faults::corrupt::refuses_to_start;
use crate::host::PREFIX;
use crate::inspect::{Inspection, Shard, inspect_in_subprocess};
use crate::journal::Journal;
use crate::load::Load;
use crate::rig::Rig;
use crate::slot::{STOP_TIMEOUT, Slot, lose_power};
use crate::verdict::FaultCounts;

/// The number of corruptions tried each time a node is stopped.
const ROUND: u64 = 25;
/// The number of corruptions tried concurrently. Most of their time is spent waiting.
const WORKERS: usize = 6;
/// How long to wait for a node that is claimed elsewhere.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(60);
/// The age of a node's first older copy.
const AGE: Duration = Duration::from_secs(3);

/// The content of each shard, by id.
type Shards = BTreeMap<String, Shard>;

/// A repeatable corruption.
struct Damage {
    target: &'static Target,
    manner: Manner,
    /// The path, relative to the data directory.
    file: PathBuf,
    seed: u64,
}

impl Damage {
    /// Corrupts the file in the directory `data`. Returns a description, or `None` if there is nothing to corrupt.
    fn apply(&self, data: &Path, copies: &Copies) -> Result<Option<String>> {
        let older = copies.older(&self.file);
        damage(
            &data.join(&self.file),
            self.target,
            self.manner,
            older.as_deref(),
            &mut StdRng::seed_from_u64(self.seed),
        )
    }
}

struct Campaign<'a> {
    rig: &'a Rig,
    load: &'a Load,
    /// The directory for the copies. It is in memory, because each copy is synced several times.
    copies: PathBuf,
    rng: StdRng,
    faults: FaultCounts,
    table: Table,
}

/// Runs until the number of corruptions or the time limit is reached.
pub(super) fn run(rig: &Rig, load: &Load, args: &args::Run, seed: u64) -> Result<FaultCounts> {
    let rng = StdRng::seed_from_u64(seed);
    let copies = Path::new("/dev/shm").join(format!("{PREFIX}-copies"));
    let mut campaign = Campaign { rig, load, copies, rng, faults: FaultCounts::default(), table: Table::default() };
    let until = Instant::now() + Duration::from_secs_f64(args.minutes * 60.0);
    remove(&campaign.copies)?;
    while campaign.table.count() < args.count && Instant::now() < until && !rig.is_ending() {
        campaign.round(args.count - campaign.table.count())?;
    }
    remove(&campaign.copies)?;
    print!("{}", campaign.table);
    Ok(campaign.faults)
}

impl Campaign<'_> {
    /// Stops a node, damages copies of its data, and starts it again.
    fn round(&mut self, max_count: u64) -> Result<()> {
        let rig = self.rig;
        let claim =
            rig.claims.take(Needs::Node, self.rng.random_range(0..1_000), CLAIM_TIMEOUT).context("no node is free")?;
        let slot = &rig.slots[*claim.numbers().first().context("no node was given")?];
        let copies = Copies::of(&self.copies, slot);
        let first = !copies.older.exists();
        if first {
            copies.keep_older(&slot.data())?;
            rig.sleep(AGE);
        }
        let how = self.stop(slot, first)?;
        copies.take(&slot.data())?;
        let Inspection::Complete(pristine) = inspect_in_subprocess(&copies.work).context("without damage")? else {
            bail!("{} does not open without damage", slot.name)
        };
        rig.journal.log(format!("{} {how}: {} shards are read", slot.name, pristine.len()));
        let (mut tolerated, mut refused) = (None, None);
        for (damage, outcome) in self.try_out(&copies, &pristine, max_count.min(ROUND))? {
            self.table.note(damage.target, damage.manner, outcome);
            self.faults.note("corruption", &Installation::Installed(String::new()));
            match outcome {
                Outcome::Refused => refused = Some(damage),
                // Prefer a corruption that causes a replay, since most harmless ones hit bytes that are never read.
                Outcome::Replayed => tolerated = Some(damage),
                Outcome::Unharmed => tolerated = tolerated.or(Some(damage)),
                Outcome::Ended | Outcome::Wrong => {}
            }
        }
        self.start(slot, &copies, tolerated, refused)?;
        drop(claim);
        copies.rotate()?;
        if recover(rig, self.load).is_none() && !rig.is_aborted() {
            bail!("{} does not recover", slot.name);
        }
        Ok(())
    }

    /// Stops a node in one of three ways, and returns a description. The `first` stop is graceful, so that the state is
    /// flushed and there are files to corrupt.
    fn stop(&mut self, slot: &Slot, first: bool) -> Result<&'static str> {
        Ok(match self.rng.random_range(0..3) {
            way if first || way == 0 => {
                slot.process.stop(STOP_TIMEOUT)?;
                "was stopped"
            }
            1 => {
                slot.process.kill()?;
                "was killed"
            }
            _ => {
                lose_power(&[slot])?;
                "lost its power"
            }
        })
    }

    /// Tries `count` corruptions on copies, several at a time.
    fn try_out(&mut self, copies: &Copies, pristine: &Shards, count: u64) -> Result<Vec<(Damage, Outcome)>> {
        let planned = (0..count).map(|_| self.draw(copies)).collect::<Result<Vec<_>>>()?;
        let (planned, judged) = (Mutex::new(planned.into_iter().flatten()), Mutex::new(vec![]));
        let next = || planned.lock().unwrap_or_else(PoisonError::into_inner).next();
        let journal = &self.rig.journal;
        thread::scope(|scope| {
            let work = |worker| -> Result<()> {
                let copies = copies.of_worker(worker);
                copies.reset()?;
                while let Some(damage) = next() {
                    if let Some(outcome) = try_damage(journal, &copies, pristine, &damage)? {
                        judged.lock().unwrap_or_else(PoisonError::into_inner).push((damage, outcome));
                    }
                }
                remove(&copies.work)
            };
            let workers: Vec<_> = (0..WORKERS).map(|worker| scope.spawn(move || work(worker))).collect();
            workers.into_iter().try_for_each(|worker| worker.join().map_err(|_| anyhow!("a worker panicked"))?)
        })?;
        Ok(judged.into_inner().unwrap_or_else(PoisonError::into_inner))
    }

    /// Chooses a random corruption. Returns `None` if no suitable file exists.
    fn draw(&mut self, copies: &Copies) -> Result<Option<Damage>> {
        static ALL: [Target; TARGETS.len()] = TARGETS;
        let target = ALL.choose(&mut self.rng).context("targets")?;
        let manner = *MANNERS.choose(&mut self.rng).context("manners")?;
        let mut files = target.files(&copies.pristine)?;
        files.retain(|file| manner != Manner::Stale || copies.older(file).is_some());
        let seed = self.rng.random();
        Ok(files.choose(&mut self.rng).map(|file| Damage { target, manner, file: file.clone(), seed }))
    }

    /// Starts the node on corruption that it must refuse, repairs the file, and then starts it on corruption that it
    /// must tolerate.
    fn start(
        &mut self,
        slot: &Slot,
        copies: &Copies,
        tolerated: Option<Damage>,
        refused: Option<Damage>,
    ) -> Result<()> {
        let rig = self.rig;
        if let Some(damage) = refused {
            damage.apply(&slot.data(), copies)?;
            let last_line = if refuses_to_start(rig, slot)? { slot.process.last_log_line() } else { String::new() };
            // A refusal must print the storage layer's error, so an empty line means that the node did not refuse.
            if last_line.is_empty() && !rig.is_aborted() {
                rig.journal.fail(format!("{} runs, although {} is damaged", slot.name, damage.file.display()));
            }
            slot.process.kill()?;
            restore_file(&copies.pristine.join(&damage.file), &slot.data().join(&damage.file))?;
        }
        if let Some(damage) = tolerated {
            let how = damage.apply(&slot.data(), copies)?;
            rig.journal.log(format!("{} continues with {} {how:?}", slot.name, damage.file.display()));
        }
        slot.process.start()
    }
}

/// Applies one corruption and returns the outcome, or `None` if there was nothing to corrupt.
fn try_damage(journal: &Journal, copies: &Copies, pristine: &Shards, damage: &Damage) -> Result<Option<Outcome>> {
    let Some(how) = damage.apply(&copies.work, copies)? else { return Ok(None) };
    let before = copies.stamps()?;
    let found = inspect_in_subprocess(&copies.work);
    let (outcome, message) = judge(found, pristine, before == copies.stamps()?);
    let what = format!("{} {how}: {outcome:?}: {message}", damage.file.display());
    if outcome == Outcome::Wrong {
        journal.fail(what);
    } else {
        journal.log(what);
    }
    match outcome {
        Outcome::Refused => copies.restore_file(&damage.file)?,
        _ => copies.reset()?,
    }
    Ok(Some(outcome))
}

/// Compares the result of opening a corrupted copy with the pristine content. `untouched` means that opening changed no
/// file.
fn judge(found: Result<Inspection>, pristine: &Shards, untouched: bool) -> (Outcome, String) {
    match found {
        Err(error) => (Outcome::Wrong, format!("{error:#}")),
        Ok(Inspection::Refused(message)) if !untouched => (Outcome::Wrong, format!("files were changed: {message}")),
        // Every error for operators must give instructions, and each instruction contains "keep", "check" or "start".
        Ok(Inspection::Refused(message) | Inspection::Exited(message))
            if !["eep", "check", "start"].iter().any(|word| message.contains(word)) =>
        {
            (Outcome::Wrong, format!("the error gives no instructions: {message}"))
        }
        Ok(Inspection::Exited(message)) => (Outcome::Ended, message),
        Ok(Inspection::Refused(message)) => (Outcome::Refused, message),
        Ok(Inspection::Complete(shards)) => compare(&shards, pristine),
    }
}

fn compare(found: &Shards, pristine: &Shards) -> (Outcome, String) {
    if found.keys().ne(pristine.keys()) {
        return (Outcome::Wrong, format!("shards {:?} of {:?}", found.keys(), pristine.keys()));
    }
    let mut outcome = (Outcome::Unharmed, String::new());
    for ((id, found), pristine) in found.iter().zip(pristine.values()) {
        if found.log != pristine.log {
            return (Outcome::Wrong, format!("the log of shard {id} is {}, was {}", found.log, pristine.log));
        }
        if found.applied > pristine.applied || found.applied == pristine.applied && found.rows != pristine.rows {
            return (Outcome::Wrong, format!("the rows of shard {id} differ: {found:?}, {pristine:?}"));
        }
        if found.applied < pristine.applied {
            outcome = (Outcome::Replayed, format!("shard {id} resumes from {} of {}", found.applied, pristine.applied));
        }
    }
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shards(log: &str, applied: u64, rows: &str) -> Shards {
        BTreeMap::from([("a".to_owned(), Shard { log: log.to_owned(), last: 9, applied, rows: rows.to_owned() })])
    }

    #[test]
    fn only_intact_replayed_or_cleanly_refused_data_passes() {
        let pristine = shards("log", 7, "rows");
        let judged = |found| judge(Ok(found), &pristine, true).0;
        assert_eq!(judged(Inspection::Complete(pristine.clone())), Outcome::Unharmed);
        assert_eq!(judged(Inspection::Complete(shards("log", 5, "fewer"))), Outcome::Replayed);
        assert_eq!(judged(Inspection::Complete(shards("shorter", 7, "rows"))), Outcome::Wrong);
        assert_eq!(judged(Inspection::Complete(shards("log", 7, "others"))), Outcome::Wrong);
        assert_eq!(judged(Inspection::Complete(shards("log", 8, "more"))), Outcome::Wrong);
        assert_eq!(judged(Inspection::Complete(Shards::new())), Outcome::Wrong);
        assert_eq!(judged(Inspection::Refused("Keep this directory".into())), Outcome::Refused);
        assert_eq!(judged(Inspection::Refused("no".into())), Outcome::Wrong);
        assert_eq!(judge(Ok(Inspection::Refused("Keep it".into())), &pristine, false).0, Outcome::Wrong);
        assert_eq!(judge(Err(anyhow::anyhow!("SIGSEGV")), &pristine, true).0, Outcome::Wrong);
    }
}
