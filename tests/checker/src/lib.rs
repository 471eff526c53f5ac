//! Checks a cluster's guarantees using only recorded histories. The checker shares no code with the servers: it
//! implements the formats, hashes and Merkle tree from their descriptions.
//!
//! [`format`] describes the input, and [`Violation`] the checks. Each file is read sequentially, in linear time. Memory
//! use is about [`BYTES_PER_ENTRY`] bytes per audit log entry, whatever the length of the texts. Splitting a check into
//! `parts` divides the memory use: each part covers some of the rooms, and reads all files again.

mod check;
mod clients;
mod files;
mod followers;
pub mod format;
mod header;
mod ids;
mod nodes;
mod offices;
mod order;
mod placement;
mod provisional;
mod record;
mod report;
mod rooms;
pub mod tree;
mod write;

pub use check::{Summary, check_files};
pub use header::Header;
pub use ids::{digest, hex_id};
pub use report::{Report, Violation};
pub use rooms::BYTES_PER_ENTRY;
pub use write::Writer;
