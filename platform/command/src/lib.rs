//! What all commands share, whichever crate implements them: exit codes, terminal output, and control of their own
//! process.

pub mod descriptors;
pub mod exit;
pub mod files;
pub mod parent;
pub mod print;
pub mod progress;
pub mod restart;
pub mod text;
