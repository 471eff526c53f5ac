//! x

mod commands;
pub(crate) mod expiry;
pub(crate) mod levels;
mod proposing;
pub(crate) mod time;

pub(crate) use commands::{by_system, command, is_present, listed, other_name};
pub(crate) use proposing::{propose, register, targets as leaders_of_meta};
