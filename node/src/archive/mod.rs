//! Access to archived history (ADR 67): the interface to the stores, and the node's cache of pages.

mod cache;
mod health;
pub(crate) mod recall_limit;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use cache::{Consumer, PageCache, Reservation};
pub use store::{FetchError, HistoryStore, PageAddress};
