//! Checks that test-only features, namely deliberately seeded bugs and fail points, stay out of release builds.

use crate::{finding::Finding, tree::Tree};

/// The strings by which manifests refer to these features.
const FEATURE_NAMES: [&str; 4] = ["seeded-bugs", "\"failpoints\"", "fail/failpoints", "hansard-failpoint/failpoints"];
/// The only manifest lines that may mention these features. None of them enables a feature by default.
const ALLOWED: [(&str, &str); 4] = [
    ("domain/Cargo.toml", "seeded-bugs = []"),
    ("tests/sim/Cargo.toml", "seeded-bugs = [\"hansard-domain/seeded-bugs\"]"),
    ("platform/failpoint/Cargo.toml", "failpoints = [\"fail/failpoints\"]"),
    ("cli/Cargo.toml", "failpoints = [\"hansard-failpoint/failpoints\"]"),
];
/// The binary's entry point, and the assertion with which it refuses to build with seeded bugs.
const RELEASE_GUARD: (&str, &str) = ("cli/src/main.rs", "assert!(!hansard_domain::bug::PLANTED");

/// Checks every manifest, and that the binary still contains its assertion.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = vec![];
    for (path, text) in tree.files.iter().filter(|(path, _)| path.ends_with("Cargo.toml")) {
        for (index, line) in text.lines().enumerate() {
            if FEATURE_NAMES.iter().any(|name| line.contains(name)) && !ALLOWED.contains(&(path, line.trim())) {
                let message =
                    "only the tests listed in xtask/src/checks/seeded.rs may enable planted bugs and fail points";
                findings.push(Finding::at(path, index + 1, message));
            }
        }
    }
    let (path, assertion) = RELEASE_GUARD;
    if tree.get(path).is_some_and(|text| !text.contains(assertion)) {
        findings.push(Finding::file(
            path,
            format!("`{assertion}` is missing: production builds must not contain planted bugs"),
        ));
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(files: &[(&str, &str)]) -> usize {
        check(&Tree::of(files)).len()
    }

    #[test]
    fn only_the_simulation_may_enable_seeded_bugs() {
        let domain = "[features]\nseeded-bugs = []";
        let sim = "[features]\nseeded-bugs = [\"hansard-domain/seeded-bugs\"]";
        assert_eq!(found(&[("domain/Cargo.toml", domain), ("tests/sim/Cargo.toml", sim)]), 0);
        assert_eq!(found(&[("node/Cargo.toml", domain)]), 1);
        assert_eq!(found(&[("domain/Cargo.toml", "[features]\ndefault = [\"seeded-bugs\"]\nseeded-bugs = []")]), 1);
        let enables = "[dependencies]\nhansard-domain = { workspace = true, features = [\"seeded-bugs\"] }";
        assert_eq!(found(&[("cli/Cargo.toml", enables)]), 1);
    }

    #[test]
    fn fail_points_cannot_be_enabled_by_default() {
        let cli = "[features]\nfailpoints = [\"hansard-failpoint/failpoints\"]";
        assert_eq!(found(&[("cli/Cargo.toml", cli)]), 0);
        assert_eq!(found(&[("cli/Cargo.toml", "[features]\ndefault = [\"failpoints\"]")]), 1);
        assert_eq!(found(&[("node/Cargo.toml", cli)]), 1);
    }

    #[test]
    fn missing_release_guard_is_reported() {
        assert_eq!(found(&[("cli/src/main.rs", "const _: () = assert!(!hansard_domain::bug::PLANTED);")]), 0);
        assert_eq!(found(&[("cli/src/main.rs", "fn main() {}")]), 1);
    }
}
