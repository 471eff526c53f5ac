//! Compares encodings with golden files, so that on-disk formats do not change by accident.

use std::fmt::Write;

/// Compares `bytes` with `tests/golden/<name>.hex`. With `HANSARD_BLESS=1`, writes the file first.
pub(crate) fn check(name: &str, bytes: &[u8]) {
    let path = format!("{}/tests/golden/{name}.hex", env!("CARGO_MANIFEST_DIR"));
    let mut hex = String::new();
    for line in bytes.chunks(32) {
        for byte in line {
            write!(hex, "{byte:02x}").expect("writing to a string cannot fail");
        }
        hex.push('\n');
    }
    if std::env::var_os("HANSARD_BLESS").is_some() {
        std::fs::write(&path, &hex).expect("golden files can be written");
    }
    let golden = std::fs::read_to_string(&path).expect("the golden file exists");
    assert_eq!(hex, golden, "{name} changed: a new format needs a new version");
}
