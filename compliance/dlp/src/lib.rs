//! Data loss prevention: finds card, account and social security numbers in a text, and the words and patterns that
//! administrators list.
//!
//! A text is normalised once and matched against all rules together, in a time that depends only on its length.

mod cards;
mod finder;
mod fold;
mod ibans;
mod numbers;
mod ssns;

pub use finder::{Finder, MAX_PATTERN_BYTES, Sought, SoughtError, check_pattern};
pub use numbers::Number;
