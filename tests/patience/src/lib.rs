//! Timeouts for tests of time guarantees.

use std::time::Duration;

/// The factor by which a limit is extended on a machine that is busy with other tests.
const BUSY_FACTOR: u32 = 10;

/// Returns the time that a test allows for something guaranteed within `promised`. That is exactly `promised` if
/// `TIMES_COUNT` is set, as on an otherwise idle machine. Elsewhere it is ten times as long, so that a busy machine
/// does not fail the test.
pub fn within(promised: Duration) -> Duration {
    if std::env::var_os("TIMES_COUNT").is_some() { promised } else { promised * BUSY_FACTOR }
}
