//! Writes results and notes. The reader may close standard output at any time, as `head` does, which is not an error.

use std::borrow::Cow;
use std::io::{self, Write};

use anyhow::Result;

/// Standard output was closed, so a command that only prints can stop.
#[derive(Debug, thiserror::Error)]
#[error("standard output was closed")]
pub struct ReaderGone;

/// Prints a line and flushes it, so that the reader of a pipe receives it immediately.
///
/// # Errors
/// Returns [`ReaderGone`] if standard output was closed, or another write error, such as a full disk.
pub fn line(text: &str) -> Result<()> {
    let mut out = io::stdout().lock();
    let written = out.write_all(text.as_bytes()).and_then(|()| out.write_all(b"\n")).and_then(|()| out.flush());
    written.map_err(|error| match error.kind() {
        io::ErrorKind::BrokenPipe => ReaderGone.into(),
        _ => anyhow::Error::new(error).context("cannot write to standard output"),
    })
}

/// Quotes an argument of a suggested command line, if a shell would otherwise split or expand it.
pub fn shell_word(text: &str) -> Cow<'_, str> {
    // Only NUL cannot be quoted, and it cannot be typed either.
    shlex::try_quote(text).unwrap_or(Cow::Borrowed(text))
}

/// Prints a note to standard error if a list is incomplete.
pub fn note_incomplete(incomplete: bool) {
    if incomplete {
        eprintln!("note: the results are incomplete, because an office is unreachable");
    }
}
