//! Commands for the `meta` group, and the background jobs that propose the cluster's own commands: feature levels, the
//! trusted cluster time, and expiry.

mod commands;
pub(crate) mod expiry;
pub(crate) mod lease;
pub(crate) mod levels;
pub(crate) mod profile_expiry;
mod proposing;
mod reading;
pub(crate) mod time;

pub use commands::configured_name;
pub(crate) use commands::{by_system, command, fallback_name, is_present, listed};
pub(crate) use proposing::{propose, register, targets as leaders_of_meta};
pub(crate) use reading::{is_isolated, read};
