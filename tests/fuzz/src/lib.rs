//! The fuzz targets for parsers of external input. Each parser is a [`Target`] with a property beyond not panicking:
//! accepted input re-encodes to the same or to a stable form, refused input gives a typed error, and memory use is
//! proportional to the input.
//!
//! `make fuzz` runs the targets under libFuzzer, and the crate's tests run them on a fixed set of inputs.

#![warn(missing_docs)]
#![cfg_attr(not(feature = "server"), allow(dead_code, reason = "only the other targets use some of the helpers"))]

#[cfg(feature = "server")]
mod corpus;
mod dictionary;
mod meter;
mod property;
mod target;
pub mod targets;

pub use target::{Handled, MAX_INPUT_BYTES, Target, Verdict};
