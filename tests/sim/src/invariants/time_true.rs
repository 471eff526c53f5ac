//! An entry's time is close to the true time, since most clocks are either correct or jumped together.

use super::{Evidence, History};
use crate::os::EPOCH_S;

/// The tolerated error. Jumps of up to 30 s can add up, whereas a clock that is far ahead is off by hours.
const NEAR_US: i64 = 120_000_000;

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        let Some((ended, seq)) = done.ended.as_ref().map(|(ended, _)| *ended).zip(done.acked()) else { continue };
        let Some(entry) = evidence.entry(&done.room, seq) else { continue };
        let at = entry.time_us - (EPOCH_S * 1_000_000) as i64;
        let (begun, ended) = (done.begun.as_micros() as i64, ended.as_micros() as i64);
        let is_near = |at: i64| (begun - NEAR_US..=ended + NEAR_US).contains(&at);
        if !is_near(at) && !is_near(at - history.leapt_us) {
            violations.push(format!("{done:?} is dated {at} us after the begin of the simulation"));
        }
    }
    violations
}
