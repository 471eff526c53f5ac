//! Full-text search over the record: an index beside the log that proposes, while the record decides what is shown.
//!
//! The index stores no text. It names places, and each is read anew by the same rules as history, for whom it is to be shown. So what was
//! edited away, redacted or erased, and what was said before somebody came, can't be shown even when the index is late.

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
