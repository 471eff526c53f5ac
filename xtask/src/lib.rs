//! Checks the conventions of the source tree, so that reviewers do not have to remember them.
//!
//! `cargo run --release -p xtask` prints the findings; `cargo test --release -p xtask` fails if there are any.
//! `cargo run --release -p xtask -- promises` lists the promises with their tests.

pub mod checks;
pub mod finding;
pub mod markdown;
pub mod modules;
pub mod source;
pub mod tree;
