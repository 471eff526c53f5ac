//! The program's memory allocator. It has a crate of its own so that it is optimised in the local build, unlike `cli`.

/// Messages are many small allocations that one thread makes and another frees, which is slow with glibc's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
