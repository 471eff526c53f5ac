//! Checks that every promise has a test, and that tests name only existing promises.
//!
//! `docs/contribute/promises.md` has one list item per promise, starting with its id in backticks. A test names its
//! promise in a plain comment: `Promise ID: SENTENCE`, or `Promise ID.` if the test's name is enough.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use crate::{finding::Finding, tree::Tree};

const PAGE: &str = "docs/contribute/promises.md";

/// The extensions of the files that can hold tests, each with its comment marker.
const COMMENT_MARKS: [(&str, &str); 6] =
    [("rs", "// "), ("ts", "// "), ("tsx", "// "), ("py", "# "), ("sh", "# "), ("toml", "# ")];

/// A promise from the page, with the tests that name it.
#[derive(Debug)]
pub struct Promise<'a> {
    id: &'a str,
    line: usize,
    text: String,
    tests: Vec<Tag<'a>>,
}

/// A comment by which a test names a promise.
#[derive(Debug)]
struct Tag<'a> {
    id: &'a str,
    path: &'a str,
    line: usize,
    /// The comment's sentence, or else the test's name. Empty if the tag covers a whole file and has no sentence.
    text: String,
}

impl fmt::Display for Promise<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}: {}", self.id, self.text)?;
        self.tests.iter().try_for_each(|Tag { path, line, text, .. }| {
            let colon = if text.is_empty() { "" } else { ": " };
            writeln!(f, "  {path}:{line}{colon}{text}")
        })
    }
}

/// Reports promises without a test, duplicate ids, and comments that name an unknown promise.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let (promises, unknown) = collect(tree);
    let mut findings = vec![];
    let mut ids = BTreeSet::new();
    for Promise { id, line, tests, .. } in promises {
        if !ids.insert(id) {
            findings.push(Finding::at(PAGE, line, format!("`{id}` is the id of an earlier promise: choose another")));
        } else if tests.is_empty() {
            findings.push(Finding::at(PAGE, line, format!("`{id}` has no test: write `// Promise {id}.` above one")));
        }
    }
    for Tag { id, path, line, .. } in unknown {
        findings.push(Finding::at(path, line, format!("there is no promise `{id}` in {PAGE}")));
    }
    findings
}

/// Returns the promises in page order, each with its tests sorted by path.
pub fn list(tree: &Tree) -> Vec<Promise<'_>> {
    collect(tree).0
}

/// Returns the promises with their tests, and the tags that match no promise.
fn collect(tree: &Tree) -> (Vec<Promise<'_>>, Vec<Tag<'_>>) {
    let mut tags_by_id: BTreeMap<&str, Vec<Tag<'_>>> = BTreeMap::new();
    for tag in tree.files.iter().flat_map(|(path, text)| tags(path, text)) {
        tags_by_id.entry(tag.id).or_default().push(tag);
    }
    let mut promises = promises(tree.get(PAGE).unwrap_or_default());
    for promise in &mut promises {
        promise.tests = tags_by_id.remove(promise.id).unwrap_or_default();
    }
    (promises, tags_by_id.into_values().flatten().collect())
}

/// Parses the page's list items, without their tests. An item includes the indented lines below it.
fn promises(page: &str) -> Vec<Promise<'_>> {
    let mut promises = vec![];
    let mut lines = page.lines().zip(1..).peekable();
    while let Some((item, line)) = lines.next() {
        let Some((id, rest)) = item.strip_prefix("- `").and_then(|rest| rest.split_once('`')) else { continue };
        let mut parts = vec![rest.trim_start_matches([':', ' '])];
        while let Some((more, _)) = lines.next_if(|(next, _)| next.starts_with(' ')) {
            parts.push(more.trim());
        }
        promises.push(Promise { id, line, text: parts.join(" "), tests: vec![] });
    }
    promises
}

/// Returns a file's comments that name a promise. A sentence continues until the comment ends or the next tag begins.
fn tags<'a>(path: &'a str, text: &'a str) -> Vec<Tag<'a>> {
    let extension = path.rsplit('.').next().unwrap_or_default();
    let Some(&(_, mark)) = COMMENT_MARKS.iter().find(|(kind, _)| *kind == extension) else { return vec![] };
    let mut tags = vec![];
    // The tags whose following line of code has not been reached yet.
    let mut pending: Vec<Tag<'a>> = vec![];
    let mut in_sentence = false;
    for (source, line) in text.lines().map(str::trim).zip(1..) {
        let comment = source.strip_prefix(mark);
        if let Some((id, sentence)) = comment.and_then(split_tag) {
            in_sentence = !sentence.is_empty();
            pending.push(Tag { id, path, line, text: sentence.to_owned() });
        } else if let (Some(more), Some(tag)) = (comment.filter(|_| in_sentence), pending.last_mut()) {
            tag.text.push(' ');
            tag.text.push_str(more);
        } else {
            in_sentence = false;
            if !source.starts_with(['/', '#']) {
                for tag in pending.iter_mut().filter(|tag| tag.text.is_empty()) {
                    tag.text.push_str(test_name(source).unwrap_or_default());
                }
                tags.append(&mut pending);
            }
        }
    }
    tags.append(&mut pending);
    tags
}

/// Splits a comment into its promise id and sentence. Returns `None` for prose that merely starts with the same word.
fn split_tag(comment: &str) -> Option<(&str, &str)> {
    let rest = comment.strip_prefix("Promise ")?;
    let (id, sentence) = rest.split_once(':').unwrap_or((rest.trim_end_matches('.'), ""));
    (!id.contains(' ')).then_some((id, sentence.trim()))
}

/// Extracts a test's name from a function signature, or from an entry of a macro that defines tests.
fn test_name(code: &str) -> Option<&str> {
    match code.split_once("fn ") {
        Some((_, signature)) => signature.split(['(', '<']).next(),
        None => code.strip_suffix(','),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWO_PROMISES: &str = "# Promises\n\n- `durable`: Nothing\n  is lost.\n- `ordered`: One order.\n";

    fn findings(page: &str, path: &str, text: &str) -> Vec<String> {
        check(&Tree::of(&[(PAGE, page), (path, text)])).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn both_tag_forms_are_accepted_in_code_and_scripts() {
        for (path, mark) in [("a.rs", "    //"), ("a.ts", "//"), ("a.sh", "#"), ("a.py", "#"), ("a.toml", "#")] {
            let text = format!("{mark} Promise durable: It is kept.\n{mark} Promise ordered.");
            assert_eq!(findings(TWO_PROMISES, path, &text), [""; 0], "{path}");
        }
    }

    #[test]
    fn refuses_a_promise_without_a_test() {
        assert_eq!(
            findings(TWO_PROMISES, "a.rs", "// Promise durable.\nfn a() {}"),
            ["docs/contribute/promises.md:5: `ordered` has no test: write `// Promise ordered.` above one"]
        );
    }

    #[test]
    fn refuses_an_unknown_promise() {
        let text = "// Promise durable.\n// Promise ordered.\n// Promise Durable: It is kept.\nfn a() {}";
        assert_eq!(
            findings(TWO_PROMISES, "a.rs", text),
            ["a.rs:3: there is no promise `Durable` in docs/contribute/promises.md"]
        );
    }

    #[test]
    fn refuses_an_id_that_is_used_twice() {
        assert_eq!(
            findings("- `durable`: One.\n- `durable`: Two.", "a.rs", "// Promise durable."),
            ["docs/contribute/promises.md:2: `durable` is the id of an earlier promise: choose another"]
        );
    }

    #[test]
    fn prose_strings_and_markdown_are_not_tags() {
        let text = "// Promise nothing here: it may fail.\n/// Promise a.\nlet text = \"// Promise b.\";";
        assert_eq!(findings("", "a.rs", text), [""; 0]);
        assert_eq!(findings("", "a.md", "// Promise a.\n# Promise b."), [""; 0]);
    }

    #[test]
    fn lists_each_test_by_its_promise_comment_or_else_its_name() {
        let code = [
            "// Promise durable: It is kept",
            "// over a restart.",
            "// Promise ordered.",
            "/// No part of a sentence.",
            "#[tokio::test]",
            "async fn restarts() {}",
            "both! {",
            "    // Promise ordered.",
            "    pipelines,",
            "}",
        ]
        .join("\n");
        let tree = Tree::of(&[(PAGE, TWO_PROMISES), ("a.rs", &code), ("b.sh", "# Promise durable.\nset -e")]);
        let listed: Vec<_> = list(&tree).iter().map(ToString::to_string).collect();
        assert_eq!(
            listed,
            [
                "durable: Nothing is lost.\n  a.rs:1: It is kept over a restart.\n  b.sh:1\n",
                "ordered: One order.\n  a.rs:3: restarts\n  a.rs:8: pipelines\n",
            ]
        );
    }
}
