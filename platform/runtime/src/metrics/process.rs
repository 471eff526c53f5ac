//! The standard Prometheus process metrics, read from `/proc/self` on each scrape.

use std::fmt;
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::{Registry, Unit};

/// Clock ticks per second in `/proc`; fixed at 100 on every Linux that Rust supports.
const TICKS_PER_SECOND: f64 = 100.0;

#[derive(Debug)]
struct Process {
    started_s: f64,
    /// The last known limit on open file descriptors, as the bits of an `f64`.
    max_files: AtomicU64,
}

pub(super) fn register(registry: &mut Registry) {
    let started_s = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64());
    let max_files = AtomicU64::new(max_open_files().unwrap_or(f64::INFINITY).to_bits());
    registry.register_collector(Box::new(Process { started_s, max_files }));
}

impl Collector for Process {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        // Reading `/proc` needs a free descriptor. A value that cannot be read is omitted instead of reported as 0.
        if let Some(cpu) = cpu_seconds().map(ConstCounter::new) {
            let help = "CPU time used, user and system";
            cpu.encode(encoder.encode_descriptor("process_cpu", help, Some(&Unit::Seconds), cpu.metric_type())?)?;
        }
        let (open, limit) = self.files(open_files(), max_open_files());
        let (memory, mapped) = resident_bytes().unzip();
        let gauges = [
            ("process_resident_memory", "Resident memory size", Some(Unit::Bytes), memory),
            ("process_resident_memory_file", "Resident memory in mapped files", Some(Unit::Bytes), mapped),
            ("process_open_fds", "Open file descriptors", None, Some(open)),
            ("process_max_fds", "Maximum number of open file descriptors", None, Some(limit)),
            ("process_start_time", "Process start time, Unix time", Some(Unit::Seconds), Some(self.started_s)),
        ];
        for (name, help, unit, value) in gauges {
            let Some(value) = value else { continue };
            let gauge = ConstGauge::new(value);
            gauge.encode(encoder.encode_descriptor(name, help, unit.as_ref(), gauge.metric_type())?)?;
        }
        Ok(())
    }
}

impl Process {
    /// Returns the number of open descriptors and their limit. If they cannot be counted, assumes that all are in use.
    fn files(&self, open: Option<usize>, limit: Option<f64>) -> (f64, f64) {
        if let Some(limit) = limit {
            self.max_files.store(limit.to_bits(), Ordering::Relaxed);
        }
        let limit = f64::from_bits(self.max_files.load(Ordering::Relaxed));
        (open.map_or(limit, |open| open as f64), limit)
    }
}

fn cpu_seconds() -> Option<f64> {
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    // The second field is the program's name, which may contain spaces. It ends at the last parenthesis.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(11);
    let user: f64 = fields.next()?.parse().ok()?;
    let system: f64 = fields.next()?.parse().ok()?;
    Some((user + system) / TICKS_PER_SECOND)
}

/// Returns all resident memory, and the part of it that is in mapped files.
fn resident_bytes() -> Option<(f64, f64)> {
    let statm = fs::read_to_string("/proc/self/statm").ok()?;
    let bytes = |field| {
        Some(statm.split_whitespace().nth(field)?.parse::<f64>().ok()? * hansard_os::memory::page_bytes() as f64)
    };
    bytes(1).zip(bytes(2))
}

fn open_files() -> Option<usize> {
    Some(fs::read_dir("/proc/self/fd").ok()?.count())
}

/// Returns the soft limit on open files, or `None` if it is unlimited or cannot be read.
fn max_open_files() -> Option<f64> {
    let limits = fs::read_to_string("/proc/self/limits").ok()?;
    let soft = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?.split_whitespace().next()?;
    soft.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uncountable_descriptors_are_reported_as_all_open() {
        let process = Process { started_s: 0.0, max_files: AtomicU64::new(64f64.to_bits()) };
        assert_eq!(process.files(Some(9), Some(128.0)), (9.0, 128.0));
        assert_eq!(process.files(None, None), (128.0, 128.0));
    }
}
