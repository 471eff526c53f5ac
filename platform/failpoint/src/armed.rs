//! The implementation of fail points, in builds that have the feature `failpoints`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{env, fs, io, io::Write, process, thread};

use super::{CONTROL, Point};

/// How often the control file is read.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long the `delay` action holds back an ack. It is longer than a short client timeout, and shorter than a long
/// one.
const DELAY: Duration = Duration::from_millis(1_500);
/// `EIO`.
const INPUT_OUTPUT_ERROR: i32 = 5;

/// Whether a test controls this process. Until one does, a fail point costs only the load of this flag.
static LISTENING: AtomicBool = AtomicBool::new(false);

/// Marks a fail point at which the process can crash or be delayed, but cannot get an error.
///
/// # Panics
/// Panics if the point is configured to return an error.
pub fn pass(point: Point) {
    io(point).unwrap_or_else(|_| panic!("fail point {} cannot return an error", point.name()));
}

/// Marks a fail point just before a fallible step.
///
/// # Errors
/// Returns `EIO` if the point is configured to fail.
pub fn io(point: Point) -> io::Result<()> {
    fail::fail_point!(point.name(), LISTENING.load(Ordering::Relaxed), |action| fire(
        point,
        action.as_deref().unwrap_or_default()
    ));
    Ok(())
}

/// Performs `action`. It is first logged to stderr, so that the test can see that the point fired.
fn fire(point: Point, action: &str) -> io::Result<()> {
    // Use a single write, because other threads also write to stderr.
    let line = format!("fail point {}: {action}\n", point.name());
    io::stderr().write_all(line.as_bytes())?;
    match action {
        "crash" => process::abort(),
        "error" => return Err(io::Error::from_raw_os_error(INPUT_OUTPUT_ERROR)),
        "delay" => thread::sleep(DELAY),
        _ => panic!("invalid fail point action {action:?}: expected crash, error or delay"),
    }
    Ok(())
}

/// Configures the fail points from the file that the variable [`CONTROL`] names, now and whenever the file changes.
/// Returns `false` if the variable is not set, in which case no point fires. `{pid}` in the path stands for the process
/// id, so that processes with the same environment can be controlled separately.
///
/// Each line configures one point in the syntax of the `fail` crate. For example, `log-sync=2*off->1*return(crash)`
/// crashes the process when it reaches that point for the third time.
///
/// # Panics
/// Panics if a line is invalid.
pub fn listen() -> bool {
    let Ok(path) = env::var(CONTROL) else { return false };
    let path = PathBuf::from(path.replace("{pid}", &process::id().to_string()));
    eprintln!("hansard: fail points are enabled for testing");
    LISTENING.store(true, Ordering::Relaxed);
    let mut armed = BTreeMap::new();
    arm(&path, &mut armed);
    thread::spawn(move || {
        loop {
            thread::sleep(POLL_INTERVAL);
            arm(&path, &mut armed);
        }
    });
    true
}

/// Applies the current content of the control file. A point whose line is unchanged keeps its hit count.
fn arm(path: &PathBuf, armed: &mut BTreeMap<String, String>) {
    let text = fs::read_to_string(path).unwrap_or_default();
    let lines = text.lines().filter_map(|line| line.split_once('='));
    let wanted: BTreeMap<String, String> = lines.map(|(name, actions)| (name.into(), actions.into())).collect();
    for name in armed.keys().filter(|name| !wanted.contains_key(*name)) {
        fail::remove(name);
    }
    for (name, actions) in wanted.iter().filter(|(name, actions)| armed.get(*name) != Some(actions)) {
        assert!(Point::ALL.iter().any(|point| point.name() == name), "there is no fail point {name:?}");
        fail::cfg(name, actions).unwrap_or_else(|error| panic!("{name}: {error}"));
    }
    *armed = wanted;
}
