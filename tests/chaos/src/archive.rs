//! Archives the histories and logs of a few earlier runs, for diagnosing failures and for trying new checks.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};

/// The number of passed runs that are kept, and likewise of failed runs.
const MAX_RUNS: usize = 3;
/// The maximum total size of the archive. A single larger run is kept by itself.
const MAX_BYTES: u64 = 8 << 30;
/// The name of the marker file among the histories of a passed run.
const PASSED: &str = "passed";

struct ArchivedRun {
    /// The last component is the time of archiving, so newer runs sort later.
    path: PathBuf,
    passed: bool,
    bytes: u64,
}

/// Moves the previous run's histories and logs, if any, into `earlier`, and prunes the archive.
pub(crate) fn archive_previous(histories: &Path, logs: &Path, earlier: &Path) -> Result<()> {
    if !histories.exists() {
        return Ok(());
    }
    for log in fs::read_dir(logs).into_iter().flatten() {
        let log = log?;
        fs::rename(log.path(), histories.join(log.file_name())).context("archiving the last run's logs")?;
    }
    fs::create_dir_all(earlier).with_context(|| format!("making {}", earlier.display()))?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
    fs::rename(histories, earlier.join(now.to_string())).context("putting the last run's histories aside")?;
    prune(earlier, MAX_BYTES)
}

/// Marks a run as passed. Failed runs take priority when the archive is pruned.
pub(crate) fn mark_passed(histories: &Path) -> Result<()> {
    fs::write(histories.join(PASSED), "").context("noting that the run passed")
}

/// Keeps the newest runs within the limits, and prefers failed runs.
fn prune(earlier: &Path, bytes: u64) -> Result<()> {
    let mut runs = fs::read_dir(earlier)?.map(|run| read_run(run?.path())).collect::<Result<Vec<ArchivedRun>>>()?;
    runs.sort_by(|a, b| (a.passed, &b.path).cmp(&(b.passed, &a.path)));
    let (mut kept, mut taken) = ([0; 2], 0);
    for run in runs {
        let kept = &mut kept[usize::from(run.passed)];
        // A run that ended before it wrote any history does not use up a place.
        if run.bytes > 0 && *kept < MAX_RUNS && (taken == 0 || taken + run.bytes <= bytes) {
            *kept += 1;
            taken += run.bytes;
        } else {
            fs::remove_dir_all(&run.path).with_context(|| format!("removing {}", run.path.display()))?;
        }
    }
    Ok(())
}

fn read_run(path: PathBuf) -> Result<ArchivedRun> {
    let sizes = fs::read_dir(&path)?.map(|file| Ok(file?.metadata()?.len()));
    let bytes = sizes.sum::<Result<u64>>().with_context(|| format!("reading {}", path.display()))?;
    Ok(ArchivedRun { passed: path.join(PASSED).exists(), path, bytes })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Prunes runs given as `(passed, bytes)`, oldest first, and returns the indexes of those that remain.
    fn kept(runs: &[(bool, usize)], bytes: u64) -> Vec<usize> {
        let earlier = tempfile::tempdir().unwrap();
        for (number, (passed, bytes)) in runs.iter().enumerate() {
            let run = earlier.path().join(number.to_string());
            fs::create_dir(&run).unwrap();
            fs::write(run.join("client-c0.history"), vec![b' '; *bytes]).unwrap();
            if *passed {
                mark_passed(&run).unwrap();
            }
        }
        prune(earlier.path(), bytes).unwrap();
        (0..runs.len()).filter(|number| earlier.path().join(number.to_string()).exists()).collect()
    }

    #[test]
    fn failed_run_is_kept_until_three_newer_failures() {
        let (passed, failed) = ((true, 10), (false, 10));
        assert_eq!(kept(&[failed, passed, passed, passed, passed, passed], 1_000), [0, 3, 4, 5]);
        assert_eq!(kept(&[failed, failed, passed, failed, failed], 1_000), [1, 2, 3, 4]);
        // Runs without histories do not displace it either.
        assert_eq!(kept(&[failed, (false, 0), (false, 0), (false, 0)], 1_000), [0]);
    }

    #[test]
    fn size_limit_always_keeps_the_latest_failure() {
        assert_eq!(kept(&[(false, 40), (false, 40), (false, 40), (true, 10)], 100), [1, 2, 3]);
        assert_eq!(kept(&[(false, 500), (true, 10), (true, 10)], 100), [0]);
    }

    #[test]
    fn archiving_moves_the_histories_and_logs() {
        let root = tempfile::tempdir().unwrap();
        let [histories, logs, earlier] = ["histories", "logs", "earlier"].map(|name| root.path().join(name));
        archive_previous(&histories, &logs, &earlier).unwrap();
        fs::create_dir(&histories).unwrap();
        fs::write(histories.join("client-c0.history"), "said").unwrap();
        fs::create_dir(&logs).unwrap();
        fs::write(logs.join("node0.log"), "logged").unwrap();
        archive_previous(&histories, &logs, &earlier).unwrap();
        assert!(!histories.exists());
        let run = fs::read_dir(&earlier).unwrap().next().unwrap().unwrap().path();
        assert_eq!(fs::read_to_string(run.join("client-c0.history")).unwrap(), "said");
        assert_eq!(fs::read_to_string(run.join("node0.log")).unwrap(), "logged");
    }
}
