//! Snapshots of a shard. They are read from a point-in-time view, and installed as a new generation of rows.

pub(crate) mod format;
pub(crate) mod partial;
mod reader;
mod writer;

pub use format::{CHUNK_BYTES, ChunkHead};
pub use partial::{PartialSnapshot, SnapshotProgress};
pub use reader::{SnapshotReader, SnapshotSource};
pub use writer::SnapshotWriter;
pub(crate) use writer::{abandon, decode_rows};
