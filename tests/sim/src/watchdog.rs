//! Detects that simulated time is stalled, which means that a task of the product never yields.

use std::{process, thread, time::Duration};

use crate::os;

/// The real time allowed for one simulation step. A step takes milliseconds, or tens of them on a busy machine.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// Starts a thread that exits the process with a violation if simulated time stops advancing.
pub(crate) fn start(seed: u64) {
    thread::spawn(move || {
        let mut seen = None;
        loop {
            thread::sleep(STEP_TIMEOUT);
            let now = os::elapsed();
            if seen.replace(now) == Some(now) {
                println!("VIOLATION liveness: some task never yields, so time is stalled at {now:?}");
                println!("seed={seed} is stalled");
                process::exit(1);
            }
        }
    });
}
