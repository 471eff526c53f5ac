//! Standard output. Whoever reads it may have enough at any time, as `head` has: that is no error.

use std::borrow::Cow;
use std::io::{self, Write};

use anyhow::Result;

/// Nobody reads any more: there is no point in going on that is only there to be read.
#[derive(Debug, thiserror::Error)]
#[error("nobody reads standard output any more")]
pub(crate) struct ReaderGone;

/// Prints a line and flushes it, so that whoever reads a pipe has it at once.
///
/// # Errors
/// [`ReaderGone`], or what else became of standard output, such as a full disk.
pub(crate) fn line(text: &str) -> Result<()> {
    let mut out = io::stdout().lock();
    let written = out.write_all(text.as_bytes()).and_then(|()| out.write_all(b"\n")).and_then(|()| out.flush());
    written.map_err(|error| match error.kind() {
        io::ErrorKind::BrokenPipe => ReaderGone.into(),
        _ => anyhow::Error::new(error).context("cannot write to standard output"),
    })
}

/// A word of a command that is printed to be typed: quoted where a shell would take it apart.
pub(crate) fn shell_word(text: &str) -> Cow<'_, str> {
    // A zero character alone cannot be quoted, and nobody can type it.
    shlex::try_quote(text).unwrap_or(Cow::Borrowed(text))
}
