//! Moves old history from the nodes to the history stores, verifies it there, brings it back on request, and deletes
//! the objects that nothing needs (ADR 67).

mod archiver;
mod collection;
mod counters;
mod format;
mod kept_backups;
mod pass;
mod restored;
mod stores;
#[cfg(test)]
mod test_cluster;
#[cfg(test)]
mod tests;
mod verification;

pub use archiver::{Archiver, DEFAULT_AGE, Mode, REQUEST_ID_NOTICE};
pub use collection::KeptBackups;
pub use counters::Counters;
pub use format::{is_intact, open_in};
pub use kept_backups::ScheduledBackups;
pub(crate) use restored::{check_restored, warn_if_unreadable};
pub use stores::HistoryStores;
