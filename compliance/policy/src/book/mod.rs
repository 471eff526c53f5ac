//! The rule book as people write it, and what follows from it for rooms.

mod files;
mod parting;
mod screen;
mod text;
mod texts;

pub use parting::{Present, finds_public, who_leaves};
pub use screen::{Found, Screen};
pub use text::{Draft, TextError, write};
