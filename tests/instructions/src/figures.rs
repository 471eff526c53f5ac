//! Stores instruction counts, and compares them with the baseline.

use std::fmt::{self, Write};

use anyhow::{Context, Result};

use crate::environment::Environment;

/// A larger increase than this percentage fails the check. Callgrind's counts vary by less than 1%, due to hash table
/// seeds.
const MAX_INCREASE_PERCENT: u64 = 5;
/// A decrease of this percentage should become the new baseline, or it could be lost again unnoticed.
const IMPROVEMENT_PERCENT: u64 = 10;

/// The result of one workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Figure {
    pub(crate) name: String,
    /// The instructions per operation.
    pub(crate) instructions: u64,
}

/// The results of all workloads, and the environment in which they were measured.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Figures {
    pub(crate) place: Environment,
    pub(crate) figures: Vec<Figure>,
}

/// The result of a comparison with the baseline.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Same,
    /// These workloads have improved, so the baseline should be updated.
    Less(Vec<String>),
    /// These workloads have regressed, or were added or removed.
    More(Vec<String>),
    /// The baseline is from a different environment.
    Elsewhere {
        known: Environment,
        here: Environment,
    },
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::Same => write!(f, "within {MAX_INCREASE_PERCENT} % of the baseline"),
            Verdict::Less(names) => {
                let names = names.join(", ");
                write!(
                    f,
                    "{names}: {IMPROVEMENT_PERCENT} % below the baseline; update it with `make instructions WRITE=1`"
                )
            }
            Verdict::More(names) => {
                let names = names.join(", ");
                write!(
                    f,
                    "FAILED: {names}: {MAX_INCREASE_PERCENT} % above the baseline, or added or removed; find the cause, or update it with \
                     `make instructions WRITE=1` and say why"
                )
            }
            Verdict::Elsewhere { known, here } => {
                write!(f, "cannot compare: the baseline is from [{known}], and this is [{here}]")
            }
        }
    }
}

impl Figures {
    /// Formats the figures as in the baseline file.
    pub(crate) fn to_text(&self) -> String {
        let Environment { compiler, libc, features } = &self.place;
        let mut text = format!("compiler\t{compiler}\nlibc\t{libc}\nfeatures\t{features}\n");
        for Figure { name, instructions } in &self.figures {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{name}\t{instructions}");
        }
        text
    }

    /// Parses the output of [`Figures::to_text`].
    pub(crate) fn from_text(text: &str) -> Result<Figures> {
        let mut found = Figures::default();
        for line in text.lines() {
            let (name, value) = line.split_once('\t').with_context(|| format!("no name and value: {line:?}"))?;
            match name {
                "compiler" => found.place.compiler = value.to_owned(),
                "libc" => found.place.libc = value.to_owned(),
                "features" => found.place.features = value.to_owned(),
                name => {
                    let instructions = value.parse().with_context(|| format!("no count: {line:?}"))?;
                    found.figures.push(Figure { name: name.to_owned(), instructions });
                }
            }
        }
        Ok(found)
    }

    fn known(&self, name: &str) -> Option<u64> {
        self.figures.iter().find(|figure| figure.name == name).map(|figure| figure.instructions)
    }

    /// Formats a table of these figures and the baseline.
    pub(crate) fn table(&self, known: &Figures) -> String {
        let mut text = format!("{:<44}{:>14}{:>14}{:>9}\n", "instructions for", "baseline", "now", "");
        for Figure { name, instructions } in &self.figures {
            let (before, change) = match known.known(name) {
                Some(before) if before > 0 => {
                    let percent = *instructions as f64 / before as f64 * 100.0 - 100.0;
                    (before.to_string(), format!("{percent:+.1} %"))
                }
                _ => ("-".to_owned(), "new".to_owned()),
            };
            let _ = writeln!(text, "{name:<44}{before:>14}{instructions:>14}{change:>9}");
        }
        text
    }

    /// Compares these figures with the baseline.
    pub(crate) fn verdict(&self, known: &Figures) -> Verdict {
        if self.place != known.place {
            return Verdict::Elsewhere { known: known.place.clone(), here: self.place.clone() };
        }
        let here = |name: &str| self.figures.iter().any(|figure| figure.name == name);
        let gone = known.figures.iter().filter(|figure| !here(&figure.name)).map(|figure| figure.name.clone());
        let (mut more, mut less): (Vec<String>, Vec<String>) = (gone.collect(), Vec::new());
        for Figure { name, instructions } in &self.figures {
            match known.known(name) {
                Some(before) if instructions * 100 <= before * (100 - IMPROVEMENT_PERCENT) => less.push(name.clone()),
                Some(before) if instructions * 100 <= before * (100 + MAX_INCREASE_PERCENT) => {}
                _ => more.push(name.clone()),
            }
        }
        match (more.is_empty(), less.is_empty()) {
            (false, _) => Verdict::More(more),
            (true, false) => Verdict::Less(less),
            (true, true) => Verdict::Same,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figures(figures: &[(&str, u64)]) -> Figures {
        let place = Environment { compiler: "rustc 1".into(), libc: "glibc 2".into(), features: "avx sha".into() };
        let figure = |(name, instructions): &(&str, u64)| Figure { name: (*name).into(), instructions: *instructions };
        Figures { place, figures: figures.iter().map(figure).collect() }
    }

    #[test]
    fn figures_round_trip_through_text() {
        let some = figures(&[("apply: a send", 1_000), ("b", 7)]);
        assert_eq!(Figures::from_text(&some.to_text()).unwrap(), some);
        assert!(Figures::from_text("a\tmany").is_err() && Figures::from_text("a").is_err());
    }

    #[test]
    fn regression_fails_and_improvement_asks_for_new_baseline() {
        let known = figures(&[("a", 1_000), ("b", 1_000)]);
        let verdict = |a, b| figures(&[("a", a), ("b", b)]).verdict(&known);
        assert_eq!(verdict(1_050, 901), Verdict::Same);
        assert_eq!(verdict(1_051, 500), Verdict::More(vec!["a".into()]));
        assert_eq!(verdict(1_000, 900), Verdict::Less(vec!["b".into()]));
        assert_eq!(figures(&[("a", 1_000)]).verdict(&known), Verdict::More(vec!["b".into()]), "one is gone");
        let more = figures(&[("a", 1_000), ("b", 1_000), ("c", 1)]);
        assert_eq!(more.verdict(&known), Verdict::More(vec!["c".into()]), "one is new");
        assert!(verdict(1_100, 1_000).to_string().starts_with("FAILED: a:"));
    }

    #[test]
    fn figures_from_another_environment_are_not_compared() {
        let known = figures(&[("a", 1_000)]);
        let mut other = figures(&[("a", 9_000)]);
        other.place.features = "avx".into();
        let verdict = other.verdict(&known);
        assert!(matches!(verdict, Verdict::Elsewhere { .. }) && verdict.to_string().contains("cannot compare"));
        assert!(other.table(&known).contains("+800.0 %"));
    }
}
