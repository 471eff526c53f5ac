//! The target for the container parser, which inspects uploaded files before they are scanned.

use std::fs;

use hansard_antivirus::fuzzing::is_plainly_packed;

use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 1] = [Target::new("files/containers", samples, containers)
    // A header of a few bytes may ask for a dictionary, up to the 80 MiB that docs/administer/virus-scanning.md
    // states.
    .allowed(81 << 20, 64)];

/// Archives, e-mails and documents created by common programs. They are stored with all bits inverted.
fn samples() -> Vec<Vec<u8>> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../platform/antivirus/tests/samples/ordinary");
    let entries = fs::read_dir(folder).expect("the samples of the crate antivirus");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("a sample").path()).collect();
    paths.sort();
    paths.iter().map(|path| fs::read(path).expect("a sample").iter().map(|byte| !byte).collect()).collect()
}

/// No file makes the parser panic or exceed its limits, however the file is split into chunks.
fn containers(input: &[u8]) -> Verdict {
    let piece_bytes = [100, 1_500, usize::MAX][input.len() % 3];
    Ok(if is_plainly_packed(input, piece_bytes) { Handled::Accepted } else { Handled::Refused })
}
