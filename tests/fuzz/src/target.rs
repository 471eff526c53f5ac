//! Describes a fuzz target: a parser, its property, and the shape of its inputs.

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

/// The structure of a target's inputs, which selects the mutations.
#[derive(Debug, Clone, Copy)]
pub enum Shape {
    /// Binary data with fixed-size integers, lengths and varints.
    Bytes,
    /// A protobuf message.
    Protobuf,
    /// Text, with a dictionary of meaningful words.
    Text(&'static [&'static str]),
}

/// The peak memory allowed while an input is checked, including the check's own copies.
#[derive(Debug, Clone, Copy)]
pub struct Allowance {
    /// The bytes allowed for any input.
    pub base: usize,
    /// The additional bytes allowed per byte of input.
    pub per_byte: usize,
}

impl Allowance {
    /// Returns the allowance for an input of this length.
    pub fn of(self, input: usize) -> usize {
        self.base + self.per_byte * input
    }
}

/// A parser of external input.
#[derive(Clone, Copy)]
pub struct Target {
    /// The name, as `area/format`.
    pub name: &'static str,
    /// Returns the seed inputs, which are as valid as they can be without context.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Parses an input, and checks the property.
    pub check: fn(&[u8]) -> Verdict,
    /// The structure of the inputs.
    pub shape: Shape,
    /// Repairs the checksums of a mutated input, so that it reaches the code behind them.
    pub fix_checksums: Option<fn(&mut [u8])>,
    /// The memory limit.
    pub allowance: Allowance,
}

impl Target {
    /// Creates a target for binary inputs without checksums, with an allowance of 64 bytes per byte of input.
    pub const fn new(name: &'static str, seeds: fn() -> Vec<Vec<u8>>, check: fn(&[u8]) -> Verdict) -> Self {
        let allowance = Allowance { base: 16 << 10, per_byte: 64 };
        Self { name, seeds, check, shape: Shape::Bytes, fix_checksums: None, allowance }
    }

    /// Sets the shape of the inputs.
    pub const fn shaped(self, shape: Shape) -> Self {
        Self { shape, ..self }
    }

    /// Sets the function that repairs checksums.
    pub const fn with_checksums(self, fix_checksums: fn(&mut [u8])) -> Self {
        Self { fix_checksums: Some(fix_checksums), ..self }
    }

    /// Sets the memory limit.
    pub const fn allowed(self, base: usize, per_byte: usize) -> Self {
        Self { allowance: Allowance { base, per_byte }, ..self }
    }
}
