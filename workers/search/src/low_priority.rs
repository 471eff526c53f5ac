//! Runs work in a thread of low CPU priority.

use rustix::process::setpriority_process;

/// Beside a thread that has not stepped back, one that has gets a quarter of a processor. It still keeps up with what people say.
const NICE: i32 = 5;

/// Does something in a thread that gives way, as do all threads that begin there.
pub(crate) fn with_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let work = || {
        // Linux takes this as the thread's own. Who may not do it is as fast as before.
        let _ = setpriority_process(None, NICE);
        work()
    };
    std::thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

#[cfg(test)]
mod tests {
    use rustix::process::getpriority_process;

    use super::*;

    #[test]
    fn threads_that_begin_in_it_give_way_and_no_others() {
        let here = || getpriority_process(None).unwrap();
        let before = here();
        assert_eq!(with_low_priority(|| std::thread::spawn(here).join().unwrap()), NICE.max(before));
        assert_eq!(here(), before);
    }
}
