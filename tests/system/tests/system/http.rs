//! Runs the commands in docs/integrate/http.md and docs/integrate/tutorial.md.

use std::{
    os::unix::fs::symlink,
    process::{Command, Stdio},
};

use crate::harness::{binary, repository_root, shared};

/// Returns whether a line of output matches the output that the manual shows, where `…` is a wildcard.
fn is_shown(line: &str, shown: &str) -> bool {
    let mut parts = shown.split('…');
    let Some(mut rest) = parts.next().and_then(|start| line.strip_prefix(start)) else { return false };
    for part in parts {
        let Some(at) = rest.find(part) else { return false };
        rest = &rest[at + part.len()..];
    }
    rest.is_empty() || shown.ends_with('…')
}

#[test]
fn commands_in_the_http_guide_print_the_documented_output() {
    run_page("docs/integrate/http.md", 4);
}

#[test]
fn integration_tutorial_sends_a_message_with_the_example_client() {
    run_page("docs/integrate/tutorial.md", 1);
}

/// Runs a page's console blocks in one shell, and compares the output with the `output_lines` lines that they show.
fn run_page(path: &str, output_lines: usize) {
    let root = repository_root();
    let page = std::fs::read_to_string(root.join(path)).unwrap();
    let blocks = page.split("```console\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let (typed, shown): (Vec<&str>, Vec<&str>) = blocks.flat_map(str::lines).partition(|line| line.starts_with("$ "));
    let script: Vec<&str> = typed.iter().map(|line| &line[2..]).collect();

    // Set up a working directory like the one after `make up`.
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(dir.path().join("target/release")).unwrap();
    symlink(binary(), dir.path().join("target/release/hansard")).unwrap();
    symlink(shared().data(), dir.path().join("data")).unwrap();
    symlink(root.join("examples"), dir.path().join("examples")).unwrap();
    let mut shell = Command::new("bash");
    shell.args(["-euo", "pipefail", "-c", &script.join("\n")]).current_dir(dir.path()).stdin(Stdio::null());
    let output = shell.output().unwrap();
    let (stdout, stderr) = (String::from_utf8(output.stdout).unwrap(), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success() && shown.len() == output_lines, "{stdout}\n{stderr}");
    assert_eq!(stdout.lines().count(), shown.len(), "{stdout}\n{stderr}");
    for (line, shown) in stdout.lines().zip(shown) {
        assert!(is_shown(line, shown), "the page shows {shown}\nand the router says {line}");
    }
}
