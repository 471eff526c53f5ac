//! Makes the operating system's randomness and clocks deterministic.
//!
//! The product gets time and randomness through injectable interfaces, but its dependencies do not: hash maps seed
//! themselves, openraft draws election timeouts from `rand::rng`, and HTTP/2 adds dates. So this process implements
//! `getrandom` and `clock_gettime` itself, once [`intercept`] has been called.
#![allow(unsafe_code, unreachable_pub)]

use std::{
    ffi::{c_int, c_long, c_uint, c_void},
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::Duration,
};

/// The start of every simulation, 2026-01-01T00:00:00Z, in seconds since the Unix epoch.
pub(crate) const EPOCH_S: u64 = 1_767_225_600;

const CLOCK_REALTIME: c_int = 0;
const NANOS: u64 = 1_000_000_000;
/// The start of the monotonic clocks. It is in the kernel's past, so a thread that waits until a simulated time returns
/// at once.
const UPTIME_S: u64 = 1;

#[cfg(target_arch = "x86_64")]
const SYS: (c_long, c_long) = (318, 228);
#[cfg(target_arch = "aarch64")]
const SYS: (c_long, c_long) = (278, 113);

static INTERCEPTING: AtomicBool = AtomicBool::new(false);
static RNG_STATE: AtomicU64 = AtomicU64::new(0);
static ELAPSED_NS: AtomicU64 = AtomicU64::new(0);

/// `struct timespec`.
#[repr(C)]
pub(crate) struct Timespec {
    seconds: c_long,
    nanos: c_long,
}

unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
}

/// Makes the process's randomness and clocks follow the seed from now on. Existing threads keep their random state, so
/// run the simulation on a new thread.
pub(crate) fn intercept(seed: u64) {
    RNG_STATE.store(seed, Ordering::SeqCst);
    INTERCEPTING.store(true, Ordering::SeqCst);
}

pub(crate) fn set_elapsed(elapsed: Duration) {
    ELAPSED_NS.store(u64::try_from(elapsed.as_nanos()).unwrap_or(u64::MAX), Ordering::SeqCst);
}

pub(crate) fn elapsed() -> Duration {
    Duration::from_nanos(ELAPSED_NS.load(Ordering::SeqCst))
}

/// Returns the next splitmix64 value.
fn next_random() -> u64 {
    let mut z = RNG_STATE.fetch_add(0x9e37_79b9_7f4a_7c15, Ordering::SeqCst);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// See getrandom(2).
///
/// # Safety
/// `buffer` must be valid for writing `length` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getrandom(buffer: *mut c_void, length: usize, flags: c_uint) -> isize {
    if !INTERCEPTING.load(Ordering::SeqCst) {
        // SAFETY: the caller guarantees what the system call requires.
        return unsafe { syscall(SYS.0, buffer, length, flags) as isize };
    }
    // SAFETY: the caller guarantees that `buffer` is valid for `length` bytes.
    let bytes = unsafe { std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length) };
    for chunk in bytes.chunks_mut(8) {
        chunk.copy_from_slice(&next_random().to_ne_bytes()[..chunk.len()]);
    }
    length as isize
}

/// See clock_gettime(2).
///
/// # Safety
/// `time` must be valid for a write.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut Timespec) -> c_int {
    if !INTERCEPTING.load(Ordering::SeqCst) {
        // SAFETY: the caller guarantees what the system call requires.
        return unsafe { syscall(SYS.1, clock as c_long, time) as c_int };
    }
    let elapsed = ELAPSED_NS.load(Ordering::SeqCst);
    let start = if clock == CLOCK_REALTIME { EPOCH_S } else { UPTIME_S };
    let now = Timespec { seconds: (start + elapsed / NANOS) as c_long, nanos: (elapsed % NANOS) as c_long };
    // SAFETY: the caller guarantees that `time` is valid for a write.
    unsafe { time.write(now) };
    0
}
