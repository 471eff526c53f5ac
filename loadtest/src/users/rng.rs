//! Deterministic randomness. A value depends only on the seed and on what is being decided, so all processes agree on
//! it.

/// The kind of random decision. Each kind has its own stream of numbers, so that decisions are not correlated.
#[derive(Clone, Copy, Debug)]
pub(super) enum Draw {
    Office,
    Habit,
    Rank,
    WorkingHours,
    Layer,
    Pause,
    Action,
    Churn,
    Stall,
    Storm,
    Speaker,
    Router,
    ReadMark,
    Text,
    File,
    Vocabulary,
    KeepAlive,
    OpenRoom,
    RoomToOpen,
    Inbox,
}

/// A SplitMix64 generator.
#[derive(Clone, Debug)]
pub(super) struct SeededRng(u64);

/// The SplitMix64 finaliser, which scrambles a number's bits.
pub(super) fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

impl SeededRng {
    /// Creates the generator for one decision about a `subject` (usually a user) on one `occasion` (usually a time).
    pub(super) fn new(seed: u64, draw: Draw, subject: u32, occasion: u64) -> Self {
        Self(mix(mix(mix(seed) ^ ((draw as u64 + 1) << 32 | u64::from(subject))) ^ occasion))
    }

    pub(super) fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// Returns a number below `end`, or 0 if `end` is 0.
    pub(super) fn below(&mut self, end: u64) -> u64 {
        ((u128::from(self.bits()) * u128::from(end)) >> 64) as u64
    }

    /// Returns a number in `0.0..1.0`.
    pub(super) fn unit(&mut self) -> f64 {
        (self.bits() >> 11) as f64 / (1_u64 << 53) as f64
    }

    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.unit() < probability
    }

    /// Returns the time until the next event of a Poisson process, which is at least 1.
    pub(super) fn exponential(&mut self, mean: f64) -> u64 {
        ((-(1.0 - self.unit()).ln() * mean) as u64).max(1)
    }

    /// Picks an index with a probability proportional to its weight. Returns `None` if all weights are 0.
    pub(super) fn weighted(&mut self, weights: impl Iterator<Item = f64> + Clone) -> Option<usize> {
        let mut rest = self.unit() * weights.clone().sum::<f64>();
        let mut chosen = None;
        for (index, weight) in weights.enumerate().filter(|(_, weight)| *weight > 0.0) {
            chosen = Some(index);
            rest -= weight;
            if rest < 0.0 {
                break;
            }
        }
        chosen
    }
}
