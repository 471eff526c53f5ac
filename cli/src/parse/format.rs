//! The export formats as command-line values.

use clap::ValueEnum;
use hansard_export::formats::Format;

/// An export format.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum FormatName {
    /// One line of JSON per entry. Always written.
    Jsonl,
    /// One e-mail per message, edit and deletion.
    Eml,
    /// One printable page per room.
    Html,
    /// Relativity's Short Message Format 2.0: a file for each room and day.
    Rsmf,
}

pub(crate) fn formats(names: &[FormatName]) -> Vec<Format> {
    let format = |name: &FormatName| match name {
        FormatName::Jsonl => Format::Jsonl,
        FormatName::Eml => Format::Eml,
        FormatName::Html => Format::Html,
        FormatName::Rsmf => Format::Rsmf,
    };
    names.iter().map(format).collect()
}
