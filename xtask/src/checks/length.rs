//! Checks that source files stay small enough to read in one sitting.

use crate::{
    finding::Finding,
    tree::{Tree, is_generated},
};

/// A longer file usually covers more than one topic.
const MAX_LINES: usize = 500;

/// The extensions of the source files to check.
const CODE: [&str; 7] = ["rs", "sh", "py", "js", "ts", "tsx", "css"];

/// Checks all source files except generated ones.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let files = CODE.iter().flat_map(|extension| tree.with_extension(extension));
    let own =
        files.filter(|(path, _)| !is_generated(path) && !path.contains("/golden/") && !path.contains("web/dist/"));
    own.filter_map(|(path, text)| {
        let lines = text.lines().count();
        (lines > MAX_LINES).then(|| {
            Finding::file(path, format!("{lines} lines exceed the limit of {MAX_LINES}: split the file by topic"))
        })
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_file_is_reported_unless_generated() {
        let long = "x\n".repeat(MAX_LINES + 1);
        let fits = "x\n".repeat(MAX_LINES);
        let tree = Tree::of(&[("a/src/long.rs", &long), ("a/src/fits.rs", &fits), ("a/src/gen/x.rs", &long)]);
        let found: Vec<_> = check(&tree).into_iter().map(|finding| finding.path).collect();
        assert_eq!(found, ["a/src/long.rs"]);
    }

    #[test]
    fn only_the_generated_part_of_the_python_sdk_is_exempt() {
        let long = "x\n".repeat(MAX_LINES + 1);
        let tree = Tree::of(&[("sdk/python/hansard/client.py", &long), ("sdk/python/hansard/v1/room_pb2.py", &long)]);
        let found: Vec<_> = check(&tree).into_iter().map(|finding| finding.path).collect();
        assert_eq!(found, ["sdk/python/hansard/client.py"]);
    }
}
