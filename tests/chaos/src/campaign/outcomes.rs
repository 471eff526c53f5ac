//! Counts and prints the outcomes of the `corruption` campaign.

use std::collections::BTreeMap;

use crate::damage::{Manner, Target};

/// The result of opening corrupted data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    /// All data is intact.
    Unharmed,
    /// The state is older, and the log contains all missing entries.
    Replayed,
    /// Opening failed, and changed no file.
    Refused,
    /// The process exited when it read the corrupted data.
    Ended,
    /// Any other result. The run fails.
    Wrong,
}

const NAMES: [(Outcome, &str); 5] = [
    (Outcome::Unharmed, "unharmed"),
    (Outcome::Replayed, "replayed"),
    (Outcome::Refused, "refused"),
    (Outcome::Ended, "ended when read"),
    (Outcome::Wrong, "WRONG"),
];

/// The number of each outcome, by target and manner of corruption.
#[derive(Default)]
pub(super) struct Table {
    rows: BTreeMap<(&'static str, Manner), BTreeMap<Outcome, u64>>,
}

impl Table {
    pub(super) fn note(&mut self, target: &Target, manner: Manner, outcome: Outcome) {
        *self.rows.entry((target.name, manner)).or_default().entry(outcome).or_default() += 1;
    }

    pub(super) fn count(&self) -> u64 {
        self.rows.values().flat_map(BTreeMap::values).sum()
    }
}

impl std::fmt::Display for Table {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut sums: BTreeMap<Outcome, u64> = BTreeMap::new();
        for ((target, manner), counts) in &self.rows {
            counts.iter().for_each(|(outcome, count)| *sums.entry(*outcome).or_default() += count);
            let manner = format!("{manner:?}").to_lowercase();
            writeln!(out, "  {target:<12} {manner:<9} {}", format_counts(counts))?;
        }
        writeln!(out, "corruptions={}: {}", self.count(), format_counts(&sums))
    }
}

fn format_counts(counts: &BTreeMap<Outcome, u64>) -> String {
    let of = |(outcome, name)| format!("{:>4} {name}", counts.get(outcome).copied().unwrap_or(0), name = name);
    NAMES.iter().map(|(outcome, name)| of((outcome, name))).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::damage::TARGETS;

    #[test]
    fn table_counts_corruptions_by_outcome() {
        let mut table = Table::default();
        table.note(&TARGETS[0], Manner::Flip, Outcome::Refused);
        table.note(&TARGETS[0], Manner::Flip, Outcome::Refused);
        table.note(&TARGETS[1], Manner::Zero, Outcome::Wrong);
        assert_eq!(table.count(), 3);
        let text = table.to_string();
        assert!(text.ends_with("2 refused,    0 ended when read,    1 WRONG\n"), "{text}");
    }
}
