//! Checks that the code contains no markers of unfinished work and no ignored tests.

use crate::{
    finding::Finding,
    tree::{Tree, is_generated},
};

/// The forbidden markers, each with advice. They are written in two halves, so that this file passes its own check.
const WORDS: [(&str, &str); 6] = [
    (concat!("to", "do!"), "finish it or leave it out"),
    (concat!("unimple", "mented!"), "finish it or leave it out"),
    (concat!("TO", "DO"), "implement it, or document the omission in the manual"),
    (concat!("FIX", "ME"), "fix it"),
    (concat!("db", "g!"), "use tracing"),
    (concat!("#[ign", "ore"), "an ignored test proves nothing: fix it or remove it"),
];

/// The extensions of the files to check.
const CODE: [&str; 6] = ["rs", "proto", "sh", "py", "toml", "yaml"];

/// Checks all code, comments included.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let files = CODE.iter().flat_map(|extension| tree.with_extension(extension));
    let own = files.filter(|(path, _)| !is_generated(path));
    own.flat_map(|(path, text)| {
        text.lines().enumerate().flat_map(move |(index, line)| {
            let found = WORDS.iter().filter(move |(word, _)| line.contains(word));
            found.map(move |(word, advice)| Finding::at(path, index + 1, format!("`{word}`: {advice}")))
        })
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_marker_is_reported() {
        for (word, _) in WORDS {
            let text = format!("fn a() {{\n    {word}\n}}");
            let found = check(&Tree::of(&[("a/src/lib.rs", &text)]));
            assert!(found.iter().any(|finding| finding.line == 2), "{word}");
        }
    }

    #[test]
    fn clean_code_has_no_findings() {
        assert_eq!(check(&Tree::of(&[("a/src/lib.rs", "fn a() {}")])), []);
    }
}
