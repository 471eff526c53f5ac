//! Full-text search over the audit log. A separate index supplies candidates, and the audit log decides which are
//! shown.
//!
//! The index returns no text, only the positions of messages. Each hit is read again for the searching user, by the
//! same rules as history. So even an index that lags cannot reveal text that was edited away, redacted or erased, or
//! that was sent before the user joined.

mod columns;
mod documents;
mod error;
mod excerpt;
mod find;
mod folder;
mod index;
mod low_priority;
mod query;
mod run;
mod service;
mod tokenizer;

pub use error::SearchError;
pub use find::{Audience, Hit, SortKey};
pub use index::Index;
pub use query::SearchQuery;
pub use run::run;
