//! Runs the binary with a fake clock.

use std::process::Command;

use super::hansard;

/// Returns a `hansard` command whose clock is set back eight days by libfaketime.
pub fn eight_days_ago() -> Command {
    let places = std::fs::read_dir("/usr/lib").unwrap().flatten();
    let mut libraries = places.map(|place| place.path().join("faketime/libfaketimeMT.so.1"));
    let library = libraries.find(|path| path.exists()).expect("`make deps-test` installs libfaketime");
    let mut command = hansard();
    command.env("LD_PRELOAD", library).env("FAKETIME", "-8d").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    command
}
