//! Fuzzes parsers of external input with structure-aware mutations of valid inputs. Each parser is a [`Target`]
//! with a property beyond not panicking: accepted input re-encodes to the same or to a stable form, refused input gives
//! a typed error, and memory use is proportional to the input.
//!
//! An input depends only on the seed, the target's name and the input's number, so it can always be reproduced.

#![warn(missing_docs)]

mod corpus;
mod meter;
mod mutate;
mod property;
mod rng;
mod run;
mod shrink;
mod target;
pub mod targets;

pub use run::{FailingInput, Failure, Prepared, Tally};
pub use target::{Allowance, Handled, Shape, Target, Verdict};
