//! Runs the commands of docs/comply/tutorial.md in one shell, in their documented order.

use std::{path::Path, process::Command};

use crate::harness::{Cluster, binary};
use crate::manual::commands;

// Promise manual-works.
#[test]
fn comply_tutorial_verifies_its_export_and_rejects_an_altered_copy() {
    let commands = commands(include_str!("../../../../docs/comply/tutorial.md"));
    let (start, steps) = commands.split_first().unwrap();
    let options: Vec<&str> = start.strip_prefix("hansard dev ").unwrap().split(' ').collect();
    let cluster = Cluster::start(&options);
    cluster.wait_applied();

    let programs = Path::new(binary()).parent().unwrap().display();
    let data = cluster.data();
    let folder = data.parent().unwrap();
    let mut shell = Command::new("sh");
    shell.args(["-exc", &steps.join("\n")]).current_dir(folder);
    let output = shell.env_clear().env("PATH", format!("{programs}:/usr/bin:/bin")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let printed = String::from_utf8(output.stdout).unwrap();
    for expected in ["12% off", "my first offer", "partial export", "exit status 3", "Check for changes"] {
        assert!(printed.contains(expected), "{expected:?} is missing in:\n{printed}");
    }
    assert!(folder.join("offer/html/index.html").is_file());
}
