//! The program's memory allocators. They have a crate of their own so that they are optimised in the local build,
//! unlike `cli`.
//!
//! Rust code uses mimalloc. RocksDB uses the C library's allocator.

#[cfg(target_env = "gnu")]
mod glibc;

#[cfg(target_env = "gnu")]
pub use glibc::trim_periodically;

/// Messages are many small allocations that one thread makes and another frees, which is slow with glibc's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
