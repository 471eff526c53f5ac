//! Lookups in committed rows that both the state machines and the reads of clients need. They check no permissions.

pub(crate) mod events;
pub mod leaf;
pub(crate) mod mark;
pub mod record;
