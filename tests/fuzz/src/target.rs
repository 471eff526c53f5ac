//! A fuzz target: a parser, its property, its limits and its seed inputs.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use crate::{dictionary, meter};

/// The maximum length of a generated input, which is the size of a client's frame.
pub const MAX_INPUT_BYTES: usize = 64 << 10;
/// A 64 KiB input is parsed in milliseconds, so this duration indicates superlinear behaviour.
const SLOW: Duration = Duration::from_secs(5);

/// How a parser handled an input for which the property holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Handled {
    /// The input was accepted.
    Accepted,
    /// The input was refused with a typed error.
    Refused,
}

/// The result of a check: how the input was handled, or how the property was violated.
pub type Verdict = Result<Handled, String>;

/// A parser of external input.
#[derive(Clone, Copy)]
pub struct Target {
    /// The name, as `area/format`.
    pub name: &'static str,
    /// Returns inputs that are as valid as they can be without context.
    seeds: fn() -> Vec<Vec<u8>>,
    /// Parses an input, and checks the property.
    property: fn(&[u8]) -> Verdict,
    /// The meaningful words of a text format.
    words: Option<&'static [&'static str]>,
    fix_checksums: Option<fn(&mut [u8])>,
    /// The memory that any input may use, including the check's own copies.
    base_bytes: usize,
    /// The additional memory per byte of input.
    bytes_per_byte: usize,
}

impl Target {
    /// Creates a target for binary inputs without checksums, with an allowance of 64 bytes per byte of input.
    pub const fn new(name: &'static str, seeds: fn() -> Vec<Vec<u8>>, property: fn(&[u8]) -> Verdict) -> Self {
        Self { name, seeds, property, words: None, fix_checksums: None, base_bytes: 16 << 10, bytes_per_byte: 64 }
    }

    /// Marks the inputs as text, in which these words are meaningful.
    pub const fn text(self, words: &'static [&'static str]) -> Self {
        Self { words: Some(words), ..self }
    }

    /// Sets the function that repairs checksums, so that a mutated input reaches the code behind them.
    pub const fn with_checksums(self, fix_checksums: fn(&mut [u8])) -> Self {
        Self { fix_checksums: Some(fix_checksums), ..self }
    }

    /// Sets the memory limit.
    pub const fn allowed(self, base_bytes: usize, bytes_per_byte: usize) -> Self {
        Self { base_bytes, bytes_per_byte, ..self }
    }

    /// Returns the words that mutations insert. A binary format has none.
    pub fn dictionary(&self) -> Vec<&'static str> {
        self.words.map_or_else(Vec::new, |words| [words, &dictionary::NUMBERS, &dictionary::PIECES].concat())
    }

    /// Returns the seed inputs, followed by the files in `corpus/NAME`.
    pub fn corpus(&self) -> Vec<Vec<u8>> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(self.name);
        let mut paths = Vec::new();
        if folder.exists() {
            paths.extend(fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path()));
        }
        paths.sort();
        (self.seeds)().into_iter().chain(paths.iter().map(|path| fs::read(path).expect("a file"))).collect()
    }

    /// Parses the first seed input, so that lazy initialisation is not charged to a later input.
    pub fn warm_up(&self) {
        // Any failure is reported later, when this input is checked.
        let _ = (self.property)((self.seeds)().first().expect("a target has seed inputs"));
    }

    /// Checks the property and the limits of memory and time. An input with invalid checksums is checked twice: as it
    /// is, and with its checksums repaired.
    pub fn check(&self, input: &[u8]) -> Verdict {
        let handled = self.check_once(input)?;
        let Some(fix_checksums) = self.fix_checksums else { return Ok(handled) };
        let mut repaired = input.to_vec();
        fix_checksums(&mut repaired);
        if repaired == input { Ok(handled) } else { self.check_once(&repaired) }
    }

    fn check_once(&self, input: &[u8]) -> Verdict {
        let run = || {
            let begun = Instant::now();
            (meter::measure(|| (self.property)(input)), begun.elapsed())
        };
        let ((verdict, peak), elapsed) = run();
        let handled = verdict?;
        let allowed = self.base_bytes + self.bytes_per_byte * input.len();
        if peak > allowed {
            return Err(format!("it allocated {peak} bytes at once, and the limit is {allowed}"));
        }
        // Measure again before failing, because the machine may have paused.
        if elapsed > SLOW && run().1 > SLOW {
            return Err(format!("it took {elapsed:?}"));
        }
        Ok(handled)
    }
}
