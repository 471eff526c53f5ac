//! Data loss prevention: finds card, account and social security numbers in a text, and the words and patterns that
//! administrators list.
//!
//! A text is normalised and matched against all rules together, in a time that depends only on its length.
//! To ignore Markdown and spacing, callers check each form of the text from `hansard_domain::matching`.

mod cards;
mod finder;
mod fold;
mod ibans;
mod latin;
mod numbers;
mod ssns;

pub use finder::{Criteria, CriteriaError, Finder, MAX_PATTERN_BYTES, check_pattern};
pub use numbers::Number;
