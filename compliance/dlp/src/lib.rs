//! Finds what may not pass in a text: numbers of cards, accounts and people, words, and patterns that administrators write.
//!
//! A text is folded once, and all rules look at it together, in time that grows with its length and with nothing else.

mod cards;
mod finder;
mod fold;
mod ibans;
mod numbers;
mod ssns;

pub use finder::{Finder, MAX_PATTERN_BYTES, Sought, SoughtError, check_pattern};
pub use numbers::Number;
