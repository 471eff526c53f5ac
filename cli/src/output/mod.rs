//! The terminal output of commands: lines, tables and JSON.

pub(crate) mod csv;
pub(crate) mod render;
pub(crate) mod waiting;

use clap::ValueEnum;
pub(crate) use hansard_command::print;

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub(crate) enum Output {
    /// Human-readable text.
    #[default]
    Table,
    /// ProtoJSON, one object per line.
    Json,
}
