//! Checks the conventions of the source tree, so that reviewers do not have to remember them.
//!
//! `cargo run -p xtask` prints the findings; `cargo test -p xtask` fails if there are any.
//! `cargo run -p xtask -- promises` lists the promises with their tests.

pub mod checks;
pub mod finding;
pub mod markdown;
pub mod modules;
pub mod source;
pub mod tree;
