//! Counts violations by kind, and keeps the first examples of each.

use std::collections::BTreeMap;
use std::fmt;

/// The number of examples kept per kind.
const EXAMPLES: usize = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Violation {
    /// An acked send is not in the audit log.
    Lost,
    /// A send is in the audit log more than once.
    Doubled,
    /// An acked send is not at the seq in its ack, or the audit log contradicts an order that clients observed.
    Reordered,
    /// The audit log has a message that was never sent, has a different text, or was refused.
    Phantom,
    /// The seqs of a room or the indexes of an audit log are not consecutive, or times do not increase.
    Gap,
    /// A subscriber missed an entry, or received it twice, changed or out of order.
    Stream,
    /// Two replicas of a shard differ, or one is missing.
    Replica,
    /// A Merkle root does not match its leaves.
    Tree,
    /// An entry's time is far from the time of its send.
    Time,
    /// An isolated office committed a message that was sent after its lease expired.
    Overstayed,
    /// An isolated office committed a message, but its audit log does not mark the isolation.
    Unmarked,
}

#[derive(Debug, Default, Clone)]
pub struct Report {
    counts: BTreeMap<Violation, u64>,
    examples: Vec<(Violation, String)>,
}

impl Report {
    /// Counts a violation. `describe` is called only if the violation is kept as an example.
    pub(crate) fn add(&mut self, violation: Violation, describe: impl FnOnce() -> String) {
        let count = self.counts.entry(violation).or_default();
        *count += 1;
        if *count <= EXAMPLES as u64 {
            self.examples.push((violation, describe()));
        }
    }

    pub fn count(&self, violation: Violation) -> u64 {
        self.counts.get(&violation).copied().unwrap_or(0)
    }

    /// Returns the number of violations other than lost, doubled, reordered and phantom messages.
    pub fn others(&self) -> u64 {
        use Violation::{Doubled, Lost, Phantom, Reordered};
        self.total() - [Lost, Doubled, Reordered, Phantom].map(|violation| self.count(violation)).iter().sum::<u64>()
    }

    pub fn total(&self) -> u64 {
        self.counts.values().sum()
    }

    /// Returns the first violations of each kind.
    pub fn examples(&self) -> &[(Violation, String)] {
        &self.examples
    }

    pub(crate) fn merge(&mut self, other: Report) {
        for (violation, count) in other.counts {
            *self.counts.entry(violation).or_default() += count;
        }
        self.examples.extend(other.examples);
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (violation, what) in &self.examples {
            writeln!(f, "{violation:?}: {what}")?;
        }
        for (violation, count) in self.counts.iter().filter(|(_, count)| **count > EXAMPLES as u64) {
            writeln!(f, "{violation:?}: {count} in all")?;
        }
        Ok(())
    }
}
