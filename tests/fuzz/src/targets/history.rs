//! The target for the checker's history parser. Unreadable input must never pass the check.

use std::fs;

use hansard_checker::check_files;
use tempfile::TempDir;

use crate::corpus::histories;
use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

pub(super) const TARGETS: [Target; 1] = [Target::new("history/files", || vec![histories::run()], history)
    .text(&["invoke", "ack", "refused", "unknown", "event", "missing", "entry", "erased", "end", "start"])
    // Each file has a 1 MiB buffer, and each title line starts a file.
    .allowed(32 << 20, 4_096)];

/// The start of a title line.
const TITLE: &[u8] = b"{\"hansard_history\"";
/// The maximum number of files per input.
const FILES: usize = 16;

/// If the check passes, there are no more acked sends than entries.
fn history(input: &[u8]) -> Verdict {
    thread_local! {
        static DIRECTORY: TempDir = tempfile::tempdir().expect("a directory");
    }
    let paths = DIRECTORY.with(|directory| {
        let files = files(input).into_iter().take(FILES).enumerate();
        let paths = files.map(|(number, file)| {
            let path = directory.path().join(format!("{number}.history"));
            fs::write(&path, file).expect("a file");
            path
        });
        paths.collect::<Vec<_>>()
    });
    match check_files(&paths, 1) {
        Err(error) => refused(input, &format!("{error:#}")),
        Ok(summary) if summary.report.total() > 0 => Ok(Handled::Refused),
        Ok(summary) => {
            require(summary.acked <= summary.entries, || format!("all is well with {summary:?}"))?;
            Ok(Handled::Accepted)
        }
    }
}

/// Splits the input before each title line.
fn files(input: &[u8]) -> Vec<&[u8]> {
    let mut starts: Vec<usize> =
        input.windows(TITLE.len()).enumerate().filter(|(_, w)| *w == TITLE).map(|(at, _)| at).collect();
    starts.push(input.len());
    starts.windows(2).map(|edges| &input[edges[0]..edges[1]]).collect()
}
