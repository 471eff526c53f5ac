//! Lookups in committed rows, shared by the state machines and client reads. They check no permissions.

pub(crate) mod entry_index;
pub(crate) mod events;
pub(crate) mod head;
pub mod leaf;
pub(crate) mod listing;
pub(crate) mod mark;
pub(crate) mod pages;
pub(crate) mod read_ahead;
pub mod record;
pub(crate) mod selection;
