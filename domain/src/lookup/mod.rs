//! Lookups in committed rows that both the state machines and the reads of clients need. They check no permissions.

pub(crate) mod events;
pub(crate) mod head;
pub mod leaf;
pub(crate) mod listing;
pub(crate) mod mark;
pub mod record;
