//! Access to archived history (ADR 67): the interface to the stores, and the node's cache of pages.

mod cache;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use cache::PageCache;
pub use store::{FetchError, HistoryStore, PageAddress};
