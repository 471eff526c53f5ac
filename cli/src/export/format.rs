//! The formats of an export, as command lines name them.

use clap::ValueEnum;
use hansard_export::formats::Format;

/// See the module.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum FormatName {
    /// A line of JSON for each entry. They are always there.
    Jsonl,
    /// An e-mail for each message, edit and redaction.
    Eml,
    /// A page for each room, to be read and printed.
    Html,
    /// Relativity's Short Message Format 2.0: a file for each room and day.
    Rsmf,
}

/// The formats of these names.
pub(crate) fn formats(names: &[FormatName]) -> Vec<Format> {
    let format = |name: &FormatName| match name {
        FormatName::Jsonl => Format::Jsonl,
        FormatName::Eml => Format::Eml,
        FormatName::Html => Format::Html,
        FormatName::Rsmf => Format::Rsmf,
    };
    names.iter().map(format).collect()
}
