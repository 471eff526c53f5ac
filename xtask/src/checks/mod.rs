//! The checks. Each has tests that show that it can fail.

pub mod alerts;
pub mod crate_layers;
pub mod imports;
pub mod length;
pub mod links;
pub mod module_layers;
pub mod names;
pub mod orphans;
pub mod promises;
pub mod readme;
pub mod seeded;
pub mod suites;
pub mod terms;
pub mod unfinished;

use crate::{finding::Finding, tree::Tree};

/// Runs all checks, and returns their findings grouped by check.
pub fn all(tree: &Tree) -> Vec<Finding> {
    let checks = [
        alerts::check,
        crate_layers::check,
        imports::check,
        module_layers::check,
        length::check,
        links::check,
        names::check,
        orphans::check,
        promises::check,
        readme::check,
        seeded::check,
        suites::check,
        terms::check,
        unfinished::check,
    ];
    checks.iter().flat_map(|check| check(tree)).collect()
}
