//! Defines a workload, and the functions that mark for callgrind where counting begins and ends.

use std::hint::black_box;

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
pub(crate) fn run_all<'a>(workloads: impl Iterator<Item = &'a Workload>) {
    println!("features\t{}", environment::features());
    for workload in workloads {
        let operations = (workload.run)();
        written_down(workload);
        println!("{}\t{operations}", workload.name);
    }
}
