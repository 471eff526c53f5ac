//! Snapshots of a shard. They are read from a point-in-time view, and installed as a new generation of rows.

mod dedup;
pub(crate) mod format;
pub(crate) mod partial;
mod reader;
mod writer;

pub use dedup::ChunkFingerprint;
pub(crate) use dedup::rebuild_chunk;
pub use format::{CHUNK_BYTES, ChunkHead};
pub use partial::{PartialSnapshot, SnapshotProgress};
pub use reader::{SnapshotReader, SnapshotSource};
pub use writer::SnapshotWriter;
pub(crate) use writer::{abandon, decode_rows};
