//! Checks import rules that manifests cannot express, such as that pure crates use no clock, file, socket, thread or
//! environment.

use crate::{
    finding::Finding,
    source::{code_lines, has_word, test_files, without_tests},
    tree::Tree,
};

/// The stateful crates, which router code must not mention.
const STATEFUL: &[&str] = &["rocksdb", "openraft", "hansard_node", "hansard_storage"];

/// For each source folder: the paths that it must not mention, and the reason.
const FORBIDDEN: [(&str, &[&str], &str); 8] = [
    (
        "domain/src/",
        &[
            "std::time",
            "std::fs",
            "std::net",
            "std::thread",
            "std::env",
            "std::process",
            "SystemTime",
            "Instant",
            "tokio",
            "tonic",
            "prost",
            "rand",
            "f32",
            "f64",
        ],
        "replicas must reach the same state from the same log",
    ),
    (
        "compliance/policy/src/",
        &["std::time", "std::fs", "std::net", "std::thread", "std::env", "SystemTime", "Instant", "tokio"],
        "decisions are pure",
    ),
    ("node/src/", &["rocksdb"], "storage is the sole user of rocksdb"),
    ("router/src/", STATEFUL, "routers are stateless"),
    ("router/base/src/", STATEFUL, "routers are stateless"),
    ("router/identity/src/", STATEFUL, "routers are stateless"),
    ("router/session/src/", STATEFUL, "routers are stateless"),
    ("storage/src/", &["openraft", "tonic", "hansard_proto"], "storage handles only tables of bytes"),
];

/// Checks the folders in `FORBIDDEN`, excluding test code.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = vec![];
    let tests = test_files(tree);
    for (folder, words, reason) in FORBIDDEN {
        for (path, text) in tree.with_extension("rs").filter(|(path, _)| path.starts_with(folder)) {
            if tests.iter().any(|test| path.starts_with(test)) {
                continue;
            }
            for (line, code) in code_lines(without_tests(text)) {
                let named = words.iter().filter(|word| has_word(code, word));
                findings.extend(
                    named.map(|word| Finding::at(path, line, format!("`{word}` is not allowed here: {reason}"))),
                );
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_import_in_domain_is_reported() {
        let tree = Tree::of(&[("domain/src/a.rs", "// std::time is fine here\nuse std::time::SystemTime;\n")]);
        let lines: Vec<_> = check(&tree).iter().map(|finding| finding.line).collect();
        assert_eq!(lines, [2, 2]);
    }

    #[test]
    fn unlisted_crates_are_not_checked() {
        let tree = Tree::of(&[("runtime/src/clock.rs", "use std::time::SystemTime;")]);
        assert_eq!(check(&tree), []);
    }

    #[test]
    fn test_code_is_not_checked() {
        let tree = Tree::of(&[
            ("domain/src/lib.rs", "#[cfg(test)]\nmod far;\nmod near;"),
            ("domain/src/far/golden.rs", "use std::fs;"),
            ("domain/src/near.rs", "use std::fs;\n#[cfg(test)]\nmod tests {\n    use std::env;\n}"),
        ]);
        let found: Vec<_> = check(&tree).into_iter().map(|finding| (finding.path, finding.line)).collect();
        assert_eq!(found, [("domain/src/near.rs".to_owned(), 1)]);
    }
}
