//! Checks that a crate depends only on crates in lower layers, and on no third-party crate that is reserved for
//! another.

use toml::Table;

use crate::{finding::Finding, tree::Tree};

/// Each crate, by the last component of its folder, with the workspace crates that it may depend on. Crates under
/// `tests/` use [`TESTS`] instead.
const LAYERS: [(&str, &[&str]); 46] = [
    ("allocator", &[]),
    ("domain", &[]),
    ("failpoint", &[]),
    ("os", &[]),
    ("text", &[]),
    ("zip", &[]),
    ("slack", &[]),
    ("import", &["slack"]),
    ("egress", &["text"]),
    ("runtime", &["os", "text"]),
    ("web", &[]),
    ("proto", &["domain"]),
    ("storage", &["domain", "failpoint", "os", "text"]),
    ("policy", &["dlp", "domain"]),
    ("evidence", &["domain"]),
    ("export", &["domain", "evidence", "proto", "zip"]),
    ("ldap", &["text"]),
    ("objects", &["text"]),
    ("antivirus", &["zip"]),
    ("dlp", &[]),
    ("files", &["objects"]),
    ("node", &["domain", "evidence", "failpoint", "os", "policy", "proto", "runtime", "storage"]),
    ("base", &["domain", "failpoint", "ldap", "proto", "runtime"]),
    ("session", &["domain", "proto", "router-base", "runtime"]),
    ("identity", &["domain", "ldap", "proto", "router-base", "runtime"]),
    (
        "router",
        &[
            "domain",
            "export",
            "files",
            "identity",
            "policy",
            "proto",
            "router-base",
            "runtime",
            "session",
            "slack",
            "web",
        ],
    ),
    ("client", &["domain", "evidence", "proto", "text"]),
    ("record", &["domain", "proto", "runtime"]),
    ("digest", &["domain", "proto", "record", "runtime"]),
    ("push", &["domain", "egress", "proto", "record", "runtime"]),
    ("webhooks", &["domain", "egress", "proto", "record", "runtime", "slack"]),
    ("scan", &["antivirus", "domain", "files", "record", "runtime"]),
    ("search", &["domain", "os", "proto", "record", "runtime"]),
    ("loadtest", &["client", "domain", "proto", "text"]),
    ("command", &["domain", "runtime"]),
    ("exporter", &["command", "domain", "evidence", "export", "files", "record", "runtime"]),
    ("verify", &["client", "command", "domain", "evidence", "export", "exporter", "record", "runtime"]),
    ("backup", &["command", "domain", "files", "node", "objects", "record", "runtime", "storage"]),
    ("dev", &["client", "command", "loadtest", "node", "os", "proto", "runtime", "storage"]),
    ("kubernetes", &["command", "dev", "egress", "runtime", "storage"]),
    ("importer", &["client", "command", "domain", "egress", "import", "runtime"]),
    ("cleanup", &["domain", "files", "record", "runtime"]),
    ("witness", &["client", "command", "domain", "evidence", "objects", "record", "verify"]),
    ("reports", &["command", "domain", "export", "exporter", "policy", "record"]),
    (
        "cli",
        &[
            "allocator",
            "antivirus",
            "backup",
            "cleanup",
            "client",
            "command",
            "dev",
            "digest",
            "domain",
            "evidence",
            "export",
            "exporter",
            "failpoint",
            "files",
            "importer",
            "kubernetes",
            "loadtest",
            "node",
            "objects",
            "os",
            "proto",
            "push",
            "record",
            "reports",
            "router",
            "runtime",
            "scan",
            "search",
            "storage",
            "verify",
            "webhooks",
            "witness",
        ],
    ),
    ("xtask", &[]),
];

const TESTS: &[&str] = &[
    "antivirus",
    "backup",
    "checker",
    "client",
    "dlp",
    "domain",
    "evidence",
    "failpoint",
    "import",
    "loadtest",
    "node",
    "objects",
    "patience",
    "policy",
    "proto",
    "record",
    "router",
    "runtime",
    "slack",
    "storage",
    "tokens",
    "webhooks",
];

/// The crates that any crate may use as a dev-dependency.
const EVERY_TEST: &[&str] = &["patience"];

/// Third-party crates (by name prefix) that only the listed crates may depend on, with the reason.
const RESERVED: [(&str, &[&str], &str); 3] = [
    ("rocksdb", &["storage"], "only storage may use rocksdb, so that the engine can be replaced"),
    ("openraft", &["node"], "node is the sole user of openraft, whose API changes often"),
    (
        "anyhow",
        &[
            "backup",
            "cleanup",
            "cli",
            "command",
            "dev",
            "exporter",
            "importer",
            "kubernetes",
            "loadtest",
            "reports",
            "verify",
            "witness",
            "xtask",
        ],
        "libraries have typed errors (thiserror), unless they implement commands",
    ),
];

/// The only third-party dependencies allowed in the pure crates. Workspace dependencies are checked by `LAYERS`.
const PURE: [(&str, &[&str]); 2] =
    [("domain", &["bytes", "hmac", "rpds", "sha2", "thiserror"]), ("policy", &["serde", "thiserror", "toml"])];

/// Crates, each with a crate that it must not reach even through others, and the reason.
const UNREACHABLE: [(&str, &str, &str); 1] = [("verify", "storage", "verifying an export must not need RocksDB")];

/// Checks every crate's manifest. Dev-dependencies may include more third-party crates, but must also respect the
/// layers.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let manifests = tree.files.iter().filter_map(|(path, text)| {
        let folder = path.strip_suffix("/Cargo.toml")?;
        Some((folder, path, text))
    });
    let mut findings = vec![];
    for (from, to, reason) in UNREACHABLE.into_iter().filter(|(from, to, _)| may_reach(from, to)) {
        findings.push(Finding::file(file!(), format!("the layers let {from} depend on {to}: {reason}")));
    }
    for (folder, path, text) in manifests {
        match text.parse::<Table>() {
            Ok(manifest) => findings.extend(check_manifest(folder, path, &manifest)),
            Err(error) => findings.push(Finding::file(path, error.to_string())),
        }
    }
    findings
}

/// Returns whether [`LAYERS`] allows a chain of dependencies between two crates.
fn may_reach(from: &str, to: &str) -> bool {
    let mut lower = LAYERS.iter().filter(|(name, _)| *name == from).flat_map(|(_, lower)| *lower);
    lower.any(|name| *name == to || may_reach(name.trim_start_matches("router-"), to))
}

fn check_manifest(folder: &str, path: &str, manifest: &Table) -> Vec<Finding> {
    let is_test = folder.starts_with("tests/");
    let folder = folder.rsplit('/').next().unwrap_or(folder);
    let listed = LAYERS.iter().find(|(name, _)| *name == folder).map(|(_, lower)| *lower);
    let Some(lower) = is_test.then_some(TESTS).or(listed) else {
        return vec![Finding::file(path, "this crate has no layer: assign one in xtask/src/checks/crate_layers.rs")];
    };
    let normal = names(manifest, "dependencies");
    let tests = names(manifest, "dev-dependencies");
    let mut findings = vec![];
    for name in normal.iter().chain(&tests) {
        if let Some(internal) = name.strip_prefix("hansard-")
            && !lower.contains(&internal)
            && (normal.contains(name) || !EVERY_TEST.contains(&internal))
        {
            let message = format!("{folder} must not depend on {internal}: it is not in a lower layer");
            findings.push(Finding::file(path, message));
        }
        for (start, users, reason) in RESERVED {
            let in_tests = (is_test || !normal.contains(name)) && start == "anyhow";
            if name.starts_with(start) && !users.contains(&folder) && !in_tests {
                findings.push(Finding::file(path, format!("{folder} must not depend on {name}: {reason}")));
            }
        }
    }
    for (_, allowed) in PURE.iter().filter(|(name, _)| *name == folder) {
        let foreign = normal.iter().filter(|name| !name.starts_with("hansard-") && !allowed.contains(&name.as_str()));
        findings
            .extend(foreign.map(|name| Finding::file(path, format!("{folder} is pure and must not depend on {name}"))));
    }
    findings
}

fn names(manifest: &Table, section: &str) -> Vec<String> {
    let table = manifest.get(section).and_then(toml::Value::as_table);
    table.into_iter().flat_map(|table| table.keys().cloned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(folder: &str, manifest: &str) -> Vec<String> {
        let path = format!("{folder}/Cargo.toml");
        let findings = check(&Tree::of(&[(&path, manifest)]));
        findings.into_iter().map(|finding| finding.message).collect()
    }

    #[test]
    fn dev_dependency_on_higher_layer_is_reported() {
        let found = found("router", "[dev-dependencies]\nhansard-node.workspace = true");
        assert_eq!(found, ["router must not depend on node: it is not in a lower layer"]);
    }

    #[test]
    fn reserved_third_party_dependency_is_reported() {
        assert!(found("node", "[dependencies]\nrocksdb = \"1\"")[0].starts_with("node must not depend on rocksdb"));
        assert!(found("storage", "[dependencies]\nopenraft = \"1\"")[0].contains("sole user"));
        assert!(found("client", "[dependencies]\nanyhow = \"1\"")[0].contains("typed errors"));
        assert_eq!(found("client", "[dev-dependencies]\nanyhow = \"1\""), [""; 0]);
    }

    #[test]
    fn unlisted_dependency_of_pure_crate_is_reported() {
        assert_eq!(found("domain", "[dependencies]\nserde = \"1\""), ["domain is pure and must not depend on serde"]);
        assert_eq!(found("domain", "[dependencies]\nbytes = \"1\"\n[dev-dependencies]\nproptest = \"1\""), [""; 0]);
    }

    #[test]
    fn test_crates_may_use_node_but_not_openraft() {
        assert_eq!(found("tests/sim", "[dependencies]\nhansard-node = \"1\"\nanyhow = \"1\""), [""; 0]);
        assert!(found("tests/sim", "[dependencies]\nopenraft = \"1\"")[0].contains("sole user"));
    }

    #[test]
    fn indirect_dependency_is_found() {
        assert!(may_reach("verify", "objects"));
        assert!(!may_reach("verify", "node"));
    }

    #[test]
    fn crate_without_a_layer_is_reported() {
        assert!(found("attic", "[package]\nname = \"attic\"")[0].contains("no layer"));
    }
}
