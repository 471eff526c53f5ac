//! Checks that every test target is listed in `tests/suites.toml`, and so runs in CI or in `make nightly`.

use crate::{finding::Finding, tree::Tree};

const PATH: &str = "tests/suites.toml";
/// The Makefile targets that need no suite of their own.
const EXEMPT_TARGETS: [&str; 18] = [
    "help",
    "deps",
    "deps-test",
    "deps-faults",
    "build",
    "dist",
    "up",
    "test",
    "test-all",
    // Its suite runs the compiled program, because a background stage must not hold cargo's lock.
    "instructions",
    "faults",
    "nightly",
    "bench",
    "lint",
    "gen",
    "web",
    "fmt",
    "env",
];

/// Build scripts, which both test targets and other targets call.
const BUILD_SCRIPTS: [&str; 3] = ["scripts/env.sh", "scripts/deps.sh", "scripts/cargo.sh"];

/// Checks that each suite is scheduled, and that each test target of the Makefile has a suite.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let Some(text) = tree.get(PATH) else { return vec![] };
    let table: toml::Table = match text.parse() {
        Ok(table) => table,
        Err(error) => return vec![Finding::file(PATH, error.to_string())],
    };
    let suites = table.get("suite").and_then(toml::Value::as_array).map(Vec::as_slice).unwrap_or_default();
    let mut findings = vec![];
    for suite in suites {
        let name = string_field(suite, "name").unwrap_or("a suite without a name");
        if string_field(suite, "stage").is_none() && string_field(suite, "nightly").is_none() {
            findings.push(Finding::file(PATH, format!("{name}: it has neither a stage nor a nightly part")));
        }
    }
    let commands: Vec<&str> = suites.iter().filter_map(|suite| string_field(suite, "run")).collect();
    for (target, recipe) in targets(tree.get("Makefile").unwrap_or_default()) {
        let scripts = recipe
            .split_whitespace()
            .map(|word| word.trim_start_matches('@'))
            .filter(|word| word.starts_with("scripts/") && !BUILD_SCRIPTS.contains(word));
        let by_script = |command: &&str| scripts.clone().any(|script| command.contains(script));
        let by_make = |command: &&str| command.contains(&format!("make --no-print-directory {target}"));
        if !EXEMPT_TARGETS.contains(&target) && !commands.iter().any(|command| by_make(command) || by_script(command)) {
            findings.push(Finding::file(PATH, format!("no suite runs `make {target}`")));
        }
    }
    findings
}

fn string_field<'suite>(suite: &'suite toml::Value, key: &str) -> Option<&'suite str> {
    suite.get(key).and_then(toml::Value::as_str)
}

/// Returns the Makefile targets that have help text, with their recipes.
fn targets(makefile: &str) -> impl Iterator<Item = (&str, String)> {
    let lines: Vec<&str> = makefile.lines().collect();
    let starts: Vec<usize> =
        (0..lines.len()).filter(|at| lines[*at].contains(": ") && lines[*at].contains(" ## ")).collect();
    starts.into_iter().map(move |at| {
        let target = lines[at].split(':').next().unwrap_or_default();
        let recipe = lines[at + 1..].iter().take_while(|line| line.starts_with('\t'));
        (target, recipe.copied().collect::<Vec<_>>().join("\n"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAKEFILE: &str = "up: build ## Run it\n\t@run\n\nsim: deps ## Simulate\n\t@scripts/cargo.sh build\n\nclippy: ## Lint\n\t@scripts/lint.sh\n";

    fn found(suites: &str) -> Vec<String> {
        let tree = Tree::of(&[(PATH, suites), ("Makefile", MAKEFILE)]);
        check(&tree).into_iter().map(|finding| finding.message).collect()
    }

    const LINT: &str = "[[suite]]\nname = 'lint'\nrun = 'scripts/lint.sh'\nstage = 'lint'\n";
    const SIM: &str = "[[suite]]\nname = 'sim'\nrun = 'make --no-print-directory sim'\nnightly = 'sim'\n";

    #[test]
    fn make_target_without_a_suite_is_reported() {
        assert_eq!(found(&format!("{LINT}{SIM}")), [""; 0]);
        assert_eq!(found(LINT), ["no suite runs `make sim`"]);
    }

    #[test]
    fn suite_without_stage_or_nightly_part_is_reported() {
        let unscheduled = SIM.replace("nightly = 'sim'", "");
        assert_eq!(found(&format!("{LINT}{unscheduled}")), ["sim: it has neither a stage nor a nightly part"]);
    }
}
