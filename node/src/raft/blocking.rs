//! Runs calls that may wait for a disk from async code.

use tokio::runtime::{Handle, RuntimeFlavor};

/// Runs `work` on the current thread, moving the thread's other tasks elsewhere so that they are not starved. In a
/// single-threaded runtime, as in simulations, `work` runs inline to stay deterministic.
pub(crate) fn blocking<T>(work: impl FnOnce() -> T) -> T {
    match Handle::current().runtime_flavor() {
        RuntimeFlavor::CurrentThread => work(),
        _ => tokio::task::block_in_place(work),
    }
}
