//! Moves old history from the nodes to the history stores, verifies it there, and brings it back on request (ADR 67).

mod format;
mod pass;
mod restored;
mod stores;

pub use pass::{Archiver, DEFAULT_AGE, Mode};
pub(crate) use restored::{check_restored, warn_if_unreadable};
pub use stores::HistoryStores;
