//! Generates inputs for a target, and checks its property.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Once;
use std::time::{Duration, Instant};

use crate::meter;
use crate::mutate;
use crate::rng::InputRng;
use crate::shrink::shrink;
use crate::target::{Handled, Target};

/// A 64 KiB input is parsed in milliseconds, so this duration indicates superlinear behaviour.
const SLOW: Duration = Duration::from_secs(5);

/// The way in which an input failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// The target's property does not hold.
    Property(String),
    /// The parser panicked.
    Panic(String),
    /// The parser exceeded its memory allowance.
    Memory {
        /// The peak number of allocated bytes.
        peak: usize,
        /// The allowed number of bytes.
        allowed: usize,
    },
    /// The parser took far too long.
    Slow(Duration),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Property(message) => f.write_str(message),
            Self::Panic(what) => write!(f, "panic: {what}"),
            Self::Memory { peak, allowed } => write!(f, "{peak} bytes were live at once, {allowed} may be"),
            Self::Slow(time) => write!(f, "it took {time:?}"),
        }
    }
}

/// An input that fails a target's check.
#[derive(Debug, Clone)]
pub struct FailingInput {
    /// The input's number under the seed.
    pub number: u64,
    /// The input, after a limited amount of shrinking.
    pub input: Vec<u8>,
    /// The way in which it fails.
    pub failure: Failure,
}

/// The counts of a successful run.
#[derive(Debug, Clone, Copy, Default)]
pub struct Tally {
    /// The number of inputs.
    pub inputs: u64,
    /// The number of accepted inputs. The others were refused.
    pub accepted: u64,
}

/// A target with its seed inputs.
pub struct Prepared {
    /// The target to fuzz.
    pub target: Target,
    seeds: Vec<Vec<u8>>,
}

impl Prepared {
    /// Generates the seed inputs, and runs one check so that lazy initialisation is not charged to an input.
    ///
    /// # Panics
    /// Panics if the target has no seed inputs.
    pub fn new(target: Target) -> Self {
        watch_panics();
        let seeds = (target.seeds)();
        assert!(!seeds.is_empty(), "{} has no valid inputs to begin with", target.name);
        let prepared = Self { target, seeds };
        // Any failure is reported later, when this input is checked again.
        let _ = prepared.guarded(&prepared.seeds[0]);
        prepared
    }

    /// The valid inputs.
    pub fn seeds(&self) -> &[Vec<u8>] {
        &self.seeds
    }

    /// Returns the input with this number. The unmodified seed inputs come first, followed by mutations.
    pub fn input(&self, seed: u64, number: u64) -> Vec<u8> {
        if let Some(plain) = usize::try_from(number).ok().and_then(|number| self.seeds.get(number)) {
            return plain.clone();
        }
        mutate::mutated(&self.target, &self.seeds, &mut InputRng::new(seed, self.target.name, number))
    }

    /// Checks one input.
    ///
    /// # Errors
    /// Returns the way in which the input failed.
    pub fn check(&self, input: &[u8]) -> Result<Handled, Failure> {
        let begun = Instant::now();
        let (seen, peak) = meter::measure(|| self.guarded(input));
        let seen = seen?;
        let allowed = self.target.allowance.of(input.len());
        if peak > allowed {
            return Err(Failure::Memory { peak, allowed });
        }
        let elapsed = begun.elapsed();
        // Measure again before failing, because the machine may have paused.
        if elapsed > SLOW && timed(|| self.guarded(input)) > SLOW {
            return Err(Failure::Slow(elapsed));
        }
        Ok(seen)
    }

    /// Checks inputs from number `first` on, until `stop` returns `true` for the next number.
    ///
    /// # Errors
    /// Returns the first input that fails.
    pub fn run(&self, seed: u64, first: u64, mut stop: impl FnMut(u64) -> bool) -> Result<Tally, FailingInput> {
        let mut tally = Tally::default();
        for number in first.. {
            if stop(number) {
                break;
            }
            let input = self.input(seed, number);
            match self.check(&input) {
                Ok(seen) => {
                    tally.inputs += 1;
                    tally.accepted += u64::from(seen == Handled::Accepted);
                }
                Err(failure) => {
                    let input = shrink(input, |smaller| self.check(smaller).is_err());
                    let failure = self.check(&input).err().unwrap_or(failure);
                    return Err(FailingInput { number, input, failure });
                }
            }
        }
        Ok(tally)
    }

    fn guarded(&self, input: &[u8]) -> Result<Handled, Failure> {
        GUARDED.set(true);
        let checked = catch_unwind(AssertUnwindSafe(|| (self.target.check)(input)));
        GUARDED.set(false);
        match checked {
            Ok(verdict) => verdict.map_err(Failure::Property),
            Err(_) => Err(Failure::Panic(PANIC.take())),
        }
    }
}

fn timed<T>(work: impl FnOnce() -> T) -> Duration {
    let begun = Instant::now();
    drop(work());
    begun.elapsed()
}

thread_local! {
    static GUARDED: Cell<bool> = const { Cell::new(false) };
    static PANIC: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Installs a panic hook that captures the panics of parsers instead of printing them.
fn watch_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let print = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            if GUARDED.get() {
                PANIC.set(info.to_string().replace('\n', " "));
            } else {
                print(info);
            }
        }));
    });
}
