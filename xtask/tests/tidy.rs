//! Runs all checks on the real source tree.

use xtask::{checks, tree::Tree};

#[test]
fn source_tree_has_no_findings() {
    let tree = Tree::read(&Tree::root()).unwrap();
    assert!(tree.files.len() > 50, "the tree was read");
    let findings: Vec<_> = checks::all(&tree).iter().map(ToString::to_string).collect();
    assert!(findings.is_empty(), "\n{}\n", findings.join("\n"));
}
