//! The basic types that every other module uses: ids, entry kinds, refusals, and encoding primitives.

mod added_slot;
pub mod bug;
mod escapes;
pub(crate) mod hook_url;
pub mod ids;
pub mod kind;
pub(crate) mod links;
pub mod matching;
pub(crate) mod network;
pub mod part;
pub mod refusal;
pub mod stored_text;
pub(crate) mod wire;
