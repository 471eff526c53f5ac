//! Shows progress on standard error: a bar on a terminal, and otherwise a line from time to time.

use std::io::{self, IsTerminal, Write};
use std::pin::pin;
use std::time::{Duration, Instant};

use tokio::time::timeout;

const BAR_INTERVAL: Duration = Duration::from_millis(250);
const LINE_INTERVAL: Duration = Duration::from_secs(10);
/// The width of the bar in characters. With the figures, the line fits a terminal of 80 columns.
const BAR_WIDTH: u64 = 20;
/// The time after which the rate is steady enough for an estimate.
const ESTIMATE_DELAY: Duration = Duration::from_secs(3);
/// Returns the cursor to the start of the line, and clears the line.
const CLEAR_LINE: &str = "\r\u{1b}[K";

/// Awaits `work`, and meanwhile shows `position`: how many of how many `unit` are done.
pub(super) async fn show<T>(unit: &str, work: impl Future<Output = T>, position: impl Fn() -> (u64, u64)) -> T {
    let (is_terminal, started, mut work) = (io::stderr().is_terminal(), Instant::now(), pin!(work));
    // A closed standard error must not stop the work.
    let write = |text: &str| drop(io::stderr().write_all(text.as_bytes()));
    loop {
        if let Ok(done) = timeout(if is_terminal { BAR_INTERVAL } else { LINE_INTERVAL }, work.as_mut()).await {
            write(if is_terminal { CLEAR_LINE } else { "" });
            return done;
        }
        let (done, total) = position();
        let figures = figures(unit, done, total, started.elapsed());
        write(&if is_terminal { format!("{CLEAR_LINE}{} {figures}", bar(done, total)) } else { figures + "\n" });
    }
}

fn bar(done: u64, total: u64) -> String {
    let filled = (done.min(total) * BAR_WIDTH).checked_div(total).unwrap_or(0);
    format!("[{}{}]", "#".repeat(filled as usize), "-".repeat((BAR_WIDTH - filled) as usize))
}

fn figures(unit: &str, done: u64, total: u64, elapsed: Duration) -> String {
    if total == 0 {
        return "opening the export".to_owned();
    }
    let mut line = format!("{done} of {total} {unit}");
    if done > 0 && done < total && elapsed >= ESTIMATE_DELAY {
        let left_s = elapsed.as_secs_f64() * (total - done) as f64 / done as f64;
        line += &format!(", {} left", duration(left_s.ceil() as u64));
    }
    line
}

/// Formats a duration no more precisely than an estimate deserves.
pub fn duration(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds.div_ceil(60)),
        _ => format!("{:.1} h", seconds as f64 / 3_600.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bar_and_estimate_follow_the_position() {
        assert_eq!(bar(1, 4), "[#####---------------]");
        assert_eq!((bar(0, 0), bar(9, 4)), (bar(0, 4), bar(4, 4)));
        assert_eq!(figures("messages", 1, 4, Duration::from_secs(60)), "1 of 4 messages, 3 min left");
        assert_eq!(figures("messages", 1, 4, Duration::from_secs(1)), "1 of 4 messages");
    }
}
