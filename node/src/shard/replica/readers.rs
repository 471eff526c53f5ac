//! A pool of threads that read rows for async code.
//!
//! A read may wait for the disk, so it must not run on a runtime thread. `block_in_place` would wake a replacement
//! thread for each read. On a busy machine those threads wake late, so a burst of reads can create two hundred threads
//! that hold a gigabyte of memory.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{Semaphore, oneshot};

/// The number of concurrent reads across all shards: enough to keep a disk busy.
const THREADS: usize = 8;

/// The maximum number of running or queued reads. Further callers wait for a permit.
const MAX_PENDING: usize = 5 * THREADS;

/// With this nice value, all threads together get about as much of a busy machine as one thread that handles messages.
const NICE: i32 = 10;

type Read = Box<dyn FnOnce() + Send>;

/// A node's pool of reader threads. They exit when the pool is dropped.
pub(in crate::shard) struct Readers {
    /// `None` in a single-threaded runtime, as in simulations, where reads run inline to stay deterministic.
    reads: Option<crossbeam_channel::Sender<Read>>,
    permits: Arc<Semaphore>,
}

impl Readers {
    /// Starts the threads, unless the current runtime is single-threaded.
    pub(in crate::shard) fn start() -> Arc<Readers> {
        let threaded = Handle::try_current().is_ok_and(|now| now.runtime_flavor() != RuntimeFlavor::CurrentThread);
        Arc::new(Readers { reads: threaded.then(threads), permits: Arc::new(Semaphore::new(MAX_PENDING)) })
    }

    /// Runs `read` on the pool. Returns `None` if it panicked.
    pub(in crate::shard) async fn run<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let Some(reads) = &self.reads else { return Some(read()) };
        let permit = self.permits.clone().acquire_owned().await.expect("the semaphore is never closed");
        let (sender, receiver) = oneshot::channel();
        let job = move || {
            // The caller may give up before or during the read.
            if !sender.is_closed() {
                let _ = sender.send(read());
            }
            drop(permit);
        };
        reads.try_send(Box::new(job)).expect("a permit guarantees queue space, and the threads outlive the sender");
        receiver.await.ok()
    }
}

fn threads() -> crossbeam_channel::Sender<Read> {
    let (reads, queue) = crossbeam_channel::bounded::<Read>(MAX_PENDING);
    for _ in 0..THREADS {
        let queue = queue.clone();
        let work = move || {
            hansard_os::process::set_thread_nice(NICE);
            for read in queue {
                // A panic must not end the thread, which serves other reads too.
                let _ = catch_unwind(AssertUnwindSafe(read));
            }
        };
        std::thread::Builder::new().name("row-reader".to_owned()).spawn(work).expect("a node has a few threads");
    }
    reads
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;

    use super::*;

    // Promise resources-are-bounded: Row reads use eight threads per node, however many are requested at once.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn many_reads_share_the_pool_without_blocking_the_runtime() {
        let (readers, gate) = (Readers::start(), Arc::new(Semaphore::new(0)));
        let (now, peak) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
        let handle = Handle::current();
        let reads = join_all((0..200).map(|number| {
            let (now, peak, gate, handle) = (now.clone(), peak.clone(), gate.clone(), handle.clone());
            readers.run(move || {
                peak.fetch_max(now.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
                handle.block_on(gate.acquire()).expect("the semaphore is open").forget();
                now.fetch_sub(1, Ordering::SeqCst);
                number
            })
        }));
        let open = async {
            // This loop runs only if the runtime stays responsive while all reader threads are blocked.
            while now.load(Ordering::SeqCst) < THREADS {
                tokio::task::yield_now().await;
            }
            gate.add_permits(200);
        };
        let (results, ()) = tokio::join!(reads, open);
        assert_eq!(results, (0..200).map(Some).collect::<Vec<_>>());
        assert_eq!(peak.load(Ordering::SeqCst), THREADS);
    }

    // Promise resources-are-bounded.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn pool_survives_cancelled_and_panicking_reads() {
        let readers = Readers::start();
        for _ in 0..3 * MAX_PENDING {
            let given_up = readers.run(|| std::thread::sleep(std::time::Duration::from_millis(1)));
            let _ = tokio::time::timeout(std::time::Duration::ZERO, given_up).await;
            tokio::task::yield_now().await;
        }
        for _ in 0..2 * THREADS {
            assert_eq!(readers.run(|| panic!("a faulty read")).await, None::<()>);
        }
        assert_eq!(readers.run(|| 7).await, Some(7));
    }

    #[tokio::test]
    async fn single_threaded_runtime_reads_inline() {
        let here = std::thread::current().id();
        assert_eq!(Readers::start().run(move || std::thread::current().id()).await, Some(here));
    }
}
