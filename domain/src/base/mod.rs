//! The vocabulary that every other module uses: ids, kinds of entries, refusals, and the primitives of all formats.

pub mod bug;
pub mod ids;
pub mod kind;
pub mod matching;
pub mod refusal;
pub mod stored_text;
pub(crate) mod wire;
