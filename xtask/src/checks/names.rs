//! Checks that types and modules do not have vague names.

use crate::{
    finding::Finding,
    source::{Token, tokens},
    tree::Tree,
};

/// Words that are banned as the whole name of a type or module, each group with advice. They are allowed as part of a
/// name, such as `HeldText`.
const BANNED: [(&[&str], &str); 4] = [
    (
        &[
            "asked", "found", "given", "gone", "heard", "held", "kept", "known", "made", "said", "seen", "shown",
            "taken", "told", "unsaid", "untold", "wanted",
        ],
        "name what it holds, such as `PermitCache` or `PendingUpdates`",
    ),
    (
        &["answer", "look", "place", "soft", "word", "words"],
        "be more specific, such as `ProposalOutcome` or `LogPosition`",
    ),
    (
        &["asker", "company", "desk", "era", "heirs", "judge", "kinship", "looker", "shelf"],
        "use a standard term, not a metaphor: `MentionResolver`, `BatchContext`",
    ),
    (&["alone", "besides", "telling", "watchful"], "name its job, such as `peer_probe`"),
];

/// The SDK and generated code are exempt because their names are published. Tests are exempt because their names are
/// only read in context.
fn is_exempt(path: &str) -> bool {
    path.starts_with("client/") || path.starts_with("tests/") || path.contains("/tests/") || path.contains("/src/gen/")
}

/// Checks the definitions in all Rust source.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = vec![];
    for (path, text) in tree.with_extension("rs").filter(|(path, _)| !is_exempt(path)) {
        for pair in tokens(text).windows(2) {
            let Token { line, text: name } = pair[1];
            if !["struct", "enum", "trait", "type", "mod"].contains(&pair[0].text) {
                continue;
            }
            let banned = BANNED.iter().find(|(words, _)| words.iter().any(|word| word.eq_ignore_ascii_case(name)));
            findings.extend(banned.map(|(_, advice)| Finding::at(path, line, format!("`{name}`: {advice}"))));
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(path: &str, text: &str) -> Vec<usize> {
        check(&Tree::of(&[(path, text)])).iter().map(|finding| finding.line).collect()
    }

    #[test]
    fn banned_word_is_reported_only_as_a_whole_name() {
        let text = "mod known;\npub struct KnownKeys;\n// enum Known\npub(crate) enum Answer {}\nlet known = 1;";
        assert_eq!(lines("node/src/lib.rs", text), [1, 4]);
    }

    #[test]
    fn sdk_is_exempt() {
        assert_eq!(lines("client/src/lib.rs", "pub struct Answer;"), [0; 0]);
    }
}
