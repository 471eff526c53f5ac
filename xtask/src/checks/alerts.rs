//! Checks that alerts use only existing metrics, and that each alert has a runbook page.

use crate::{finding::Finding, source::code_lines, tree::Tree};

const RULES: &str = "deploy/k8s/base/shared/alerts.yaml";

/// Each process's metric prefix, and the path where its metrics are registered. Counters are exposed with a `_total`
/// suffix.
const PREFIXES: [(&str, &str); 2] =
    [("hansard_node_", "node/src/metrics"), ("hansard_router_", "router/base/src/metrics")];

/// The folder of the runbook pages.
const PAGES: &str = "docs/runbook";

/// Checks every `hansard_…` metric in the rules, and every alert.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let Some(rules) = tree.get(RULES) else { return vec![] };
    let mut findings = vec![];
    for (index, line) in rules.lines().enumerate() {
        if let Some(alert) = line.trim().strip_prefix("- alert: ") {
            if tree.get(&format!("{PAGES}/{alert}.md")).is_none() {
                findings.push(Finding::at(RULES, index + 1, format!("{alert} has no page in {PAGES}")));
            }
            if !rules.contains(&format!("/runbook/{alert}.md\n")) {
                findings.push(Finding::at(RULES, index + 1, format!("{alert} does not link its page")));
            }
        }
        for word in line.split(|c: char| !c.is_alphanumeric() && c != '_') {
            let Some((prefix, place)) = PREFIXES.iter().find(|(prefix, _)| word.starts_with(prefix)) else { continue };
            let name = word.trim_start_matches(prefix).trim_end_matches("_total").trim_end_matches("_bucket");
            if !is_registered(tree, place, name) {
                findings.push(Finding::at(RULES, index + 1, format!("no metric {word} is registered in {place}")));
            }
        }
    }
    findings
}

/// Returns whether a file under `place` registers the metric, with or without its process prefix and unit suffix.
fn is_registered(tree: &Tree, place: &str, name: &str) -> bool {
    let names = [name, name.trim_end_matches("_seconds")];
    let quoted = names.map(|name| ["", "node_", "router_"].map(|process| format!("\"{process}{name}\""))).concat();
    let mut files = tree.with_extension("rs").filter(|(path, _)| path.starts_with(place));
    files.any(|(_, text)| code_lines(text).any(|(_, line)| quoted.iter().any(|name| line.contains(name))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unregistered_metric_is_reported() {
        let rules = "expr: sum(hansard_node_links) == 0\nexpr: rate(hansard_router_lost_total[5m]) > process_start_time_seconds";
        let tree = Tree::of(&[
            (RULES, rules),
            ("node/src/metrics.rs", "(\"node_links\", \"Routers\")"),
            ("router/base/src/metrics.rs", "// \"lost\""),
        ]);
        let lines: Vec<_> = check(&tree).iter().map(|finding| finding.line).collect();
        assert_eq!(lines, [2]);
    }

    #[test]
    fn alert_without_runbook_page_or_link_is_reported() {
        let rules = "- alert: Good\nrunbook_url: https://x/runbook/Good.md\n- alert: Lost\n- alert: Unlinked\n";
        let tree = Tree::of(&[(RULES, rules), ("docs/runbook/Good.md", ""), ("docs/runbook/Unlinked.md", "")]);
        let lines: Vec<_> = check(&tree).iter().map(|finding| finding.line).collect();
        assert_eq!(lines, [3, 3, 4]);
    }
}
