//! A pool of threads that read rows for async code.
//!
//! A read may wait for the disk, so it must not run on a runtime thread. `block_in_place` would wake a replacement
//! thread for each read. On a busy machine those threads wake late, so a burst of reads can create two hundred threads
//! that hold a gigabyte of memory.
//!
//! A read that must wait for an archived page takes its thread out of the pool, and a new thread replaces it. Other
//! reads therefore never wait for a history store.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use crate::archive::PageCache;

/// The number of concurrent reads across all shards: enough to keep a disk busy.
const THREADS: usize = 8;

/// The maximum number of running or queued reads. Further callers wait for a permit.
const MAX_PENDING: usize = 5 * THREADS;

/// With this nice value, all threads together get about as much of a busy machine as one thread that handles messages.
const NICE: i32 = 10;

/// The maximum number of reads that have left the pool. Further reads that need a page fail, and are retried.
const MAX_WAITING: usize = 32;

/// How long one request may wait for pages. A router gives up after five seconds, and must hear the reason before that.
pub(in crate::shard) const MAX_WAIT: Duration = Duration::from_secs(3);

/// A read, with its place among the pending reads.
type Read = (Box<dyn FnOnce() + Send>, OwnedSemaphorePermit);

/// What the threads of a pool share.
#[derive(Clone)]
struct Pool {
    queue: crossbeam_channel::Receiver<Read>,
    waiting: Arc<Semaphore>,
}

/// The read that a thread is running.
struct Running {
    pool: Pool,
    /// A place among the pending reads or, once there is a deadline, among the waiting ones.
    permit: OwnedSemaphorePermit,
    deadline: Option<Instant>,
}

thread_local!(static RUNNING: RefCell<Option<Running>> = const { RefCell::new(None) });

/// A node's pool of reader threads. They exit when the pool is dropped.
pub(in crate::shard) struct Readers {
    /// `None` in a single-threaded runtime, as in simulations, where reads run inline to stay deterministic.
    reads: Option<crossbeam_channel::Sender<Read>>,
    permits: Arc<Semaphore>,
    pub(in crate::shard) pages: Arc<PageCache>,
}

impl Readers {
    /// Starts the threads, unless the current runtime is single-threaded.
    pub(in crate::shard) fn start(pages: Arc<PageCache>) -> Arc<Readers> {
        let threaded = Handle::try_current().is_ok_and(|now| now.runtime_flavor() != RuntimeFlavor::CurrentThread);
        Arc::new(Readers { reads: threaded.then(threads), permits: Arc::new(Semaphore::new(MAX_PENDING)), pages })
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
        };
        reads
            .try_send((Box::new(job), permit))
            .expect("a permit guarantees queue space, and the threads outlive the sender");
        receiver.await.ok()
    }
}

fn threads() -> crossbeam_channel::Sender<Read> {
    let (reads, queue) = crossbeam_channel::bounded::<Read>(MAX_PENDING);
    let pool = Pool { queue, waiting: Arc::new(Semaphore::new(MAX_WAITING)) };
    for _ in 0..THREADS {
        pool.clone().add_thread().expect("a node has a few threads");
    }
    reads
}

impl Pool {
    fn add_thread(self) -> std::io::Result<()> {
        let work = move || {
            hansard_os::process::set_thread_nice(NICE);
            for (read, permit) in &self.queue {
                RUNNING.set(Some(Running { pool: self.clone(), permit, deadline: None }));
                // A panic must not end the thread, which serves other reads too.
                let _ = catch_unwind(AssertUnwindSafe(read));
                if RUNNING.take().is_some_and(|running| running.deadline.is_some()) {
                    return;
                }
            }
        };
        std::thread::Builder::new().name("row-reader".to_owned()).spawn(work).map(drop)
    }
}

/// Takes this thread out of the pool for the rest of its read, and calls `wait` with the deadline for all waits of that
/// read. Does nothing on any other thread, or if too many reads are waiting.
pub(super) fn wait_outside_pool(wait: impl FnOnce(Instant)) {
    let deadline = RUNNING.with_borrow_mut(|running| {
        let running = running.as_mut()?;
        if running.deadline.is_none() {
            let permit = running.pool.waiting.clone().try_acquire_owned().ok()?;
            running.pool.clone().add_thread().ok()?;
            running.permit = permit;
            running.deadline = Some(Instant::now() + MAX_WAIT);
        }
        running.deadline
    });
    if let Some(deadline) = deadline {
        wait(deadline);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;

    use super::*;

    fn start() -> Arc<Readers> {
        Readers::start(PageCache::new(None, 0))
    }

    // Promise resources-are-bounded: Reads that wait for a history store are limited, and delay no other read.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn waiting_reads_leave_the_pool_up_to_a_limit() {
        let (readers, waiting) = (start(), Arc::new(AtomicUsize::new(0)));
        let (open, gate) = crossbeam_channel::bounded::<()>(0);
        let read = || {
            let (gate, waiting) = (gate.clone(), waiting.clone());
            readers.run(move || {
                let mut has_waited = false;
                wait_outside_pool(|_| {
                    waiting.fetch_add(1, Ordering::SeqCst);
                    has_waited = gate.recv().is_err();
                });
                has_waited
            })
        };
        let others = async {
            while waiting.load(Ordering::SeqCst) < MAX_WAITING {
                tokio::task::yield_now().await;
            }
            let more = join_all((0..2 * MAX_PENDING).map(|_| read())).await;
            drop(open);
            more
        };
        let (first, more) = tokio::join!(join_all((0..MAX_WAITING).map(|_| read())), others);
        assert_eq!((first, more), (vec![Some(true); MAX_WAITING], vec![Some(false); 2 * MAX_PENDING]));
        wait_outside_pool(|_| panic!("a runtime thread must not wait"));
    }

    // Promise resources-are-bounded: Row reads use eight threads per node, however many are requested at once.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn many_reads_share_the_pool_without_blocking_the_runtime() {
        let (readers, gate) = (start(), Arc::new(Semaphore::new(0)));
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
        let readers = start();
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
        assert_eq!(start().run(move || std::thread::current().id()).await, Some(here));
    }
}
