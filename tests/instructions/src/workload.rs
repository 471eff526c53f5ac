//! Defines a workload, and the functions that mark for callgrind where counting begins and ends.

use std::hint::black_box;
use std::sync::{RwLock, mpsc};
use std::thread;

use crate::environment;

/// A fixed piece of work.
pub(crate) struct Workload {
    pub(crate) name: &'static str,
    /// Prepares, warms up, calls [`counted`], and returns the number of operations.
    pub(crate) run: fn() -> u64,
}

/// Callgrind counts only the instructions inside this function, which it identifies by name.
#[inline(never)]
pub(crate) fn counted(work: &mut dyn FnMut()) {
    black_box(work)();
}

/// Callgrind dumps and resets its counts when this function is called. It identifies the function by name.
#[inline(never)]
fn written_down(workload: &Workload) {
    black_box(workload.name);
}

/// Runs the workloads, and prints the number of operations of each.
///
/// The cost of an allocation depends on the heap's free blocks. Each workload therefore runs in its own thread, for
/// which glibc creates an empty heap. The threads stay alive, because a later one would reuse the heap.
pub(crate) fn run_all<'a>(workloads: impl Iterator<Item = &'a Workload>) {
    println!("features\t{}", environment::features());
    let end = &RwLock::new(());
    thread::scope(|scope| {
        let _running = end.write();
        for workload in workloads {
            let (sender, receiver) = mpsc::channel();
            scope.spawn(move || {
                sender.send((workload.run)()).expect("the main thread is waiting");
                drop(end.read());
            });
            let operations = receiver.recv().expect("the workload has panicked");
            written_down(workload);
            println!("{}\t{operations}", workload.name);
        }
    });
}
