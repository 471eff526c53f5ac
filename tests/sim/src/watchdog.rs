//! Detects that simulated time is stalled, which means that a task of the product never yields.

use std::{fs, process, thread, time::Duration};

use crate::os;

/// The real time allowed for one simulation step. A step takes milliseconds, or tens of them on a busy machine.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns how long this process's threads have waited for a CPU. At idle priority, that can be most of the time.
fn time_without_cpu() -> Duration {
    let waited = |task: fs::DirEntry| {
        fs::read_to_string(task.path().join("schedstat")).ok()?.split(' ').nth(1)?.parse::<u64>().ok()
    };
    Duration::from_nanos(fs::read_dir("/proc/self/task").into_iter().flatten().flatten().filter_map(waited).sum())
}

/// Starts a thread that exits the process with a violation if simulated time stops advancing.
pub(crate) fn start(seed: u64) {
    thread::spawn(move || {
        let (mut seen, mut stalled) = (None, Duration::ZERO);
        loop {
            let before = time_without_cpu();
            thread::sleep(STEP_TIMEOUT);
            let (now, usable) = (os::elapsed(), STEP_TIMEOUT.saturating_sub(time_without_cpu().saturating_sub(before)));
            stalled = if seen.replace(now) == Some(now) { stalled + usable } else { Duration::ZERO };
            if stalled >= STEP_TIMEOUT {
                println!("VIOLATION liveness: some task never yields, so time is stalled at {now:?}");
                println!("seed={seed} is stalled");
                process::exit(1);
            }
        }
    });
}
