//! Runs the compiled binary.
//!
//! `cargo test` builds a package's binary only if it runs one of that package's integration tests. The tests in
//! `tests/system` need the binary, so they are built together with this one.

use std::process::Command;

#[test]
fn binary_prints_its_version() {
    let output = Command::new(env!("CARGO_BIN_EXE_hansard")).arg("--version").output().unwrap();
    assert!(output.status.success());
    assert!(String::from_utf8(output.stdout).unwrap().contains(env!("CARGO_PKG_VERSION")));
}
