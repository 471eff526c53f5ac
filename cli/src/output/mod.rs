//! What commands write to the terminal: lines, tables, JSON and progress.

pub(crate) mod print;
pub(crate) mod progress;
pub(crate) mod render;
