//! Runs work in a thread of low CPU priority.

/// With this nice value, a thread gets about a quarter of a CPU when it competes with a normal thread. That is enough
/// to keep up with new messages.
const NICE: i32 = 5;

/// Runs `work` in a low-priority thread. Threads that it spawns inherit the priority.
pub(crate) fn with_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let work = || {
        hansard_os::process::set_thread_nice(NICE);
        work()
    };
    std::thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use rustix::process::getpriority_process;

    use super::*;

    #[test]
    fn low_priority_is_inherited_but_spares_the_caller() {
        let priority = || getpriority_process(None).unwrap();
        let before = priority();
        assert_eq!(with_low_priority(|| std::thread::spawn(priority).join().unwrap()), NICE.max(before));
        assert_eq!(priority(), before);
    }
}
