//! Counts non-standard terms in each part of the tree. A count may only fall, so that new text uses the standard terms.

use std::collections::BTreeMap;

use crate::{finding::Finding, tree::Tree};

/// The word list. Each line has the forms of a term, a tab, and what to write instead.
const TERMS: &str = "xtask/terms.tsv";
/// The allowed counts. Each line has an area, a term and a count.
pub const COUNTS: &str = "xtask/term-counts.tsv";
const EXTENSIONS: [&str; 12] = ["md", "rs", "proto", "ts", "tsx", "mjs", "ftl", "py", "sh", "toml", "yaml", "css"];
/// Paths of generated files, of German text, and of the page that explains the old terms.
const EXEMPT: [&str; 5] = ["/gen/", "web/dist/", "deploy/helm/hansard/files/", "/de.ftl", "docs/glossary.md"];

/// Counts by area and term. An area is a top-level folder, or `manual` for all Markdown.
type Counts<'a> = BTreeMap<(&'a str, &'a str), usize>;

/// Reports every count that differs from the recorded one.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let (found, allowed) = (count(tree), recorded(tree));
    let advice: BTreeMap<_, _> = terms(tree).map(|(forms, instead)| (forms[0], instead)).collect();
    let mut findings = vec![];
    for (key @ (area, term), count) in &found {
        let limit = allowed.get(key).unwrap_or(&0);
        if count > limit {
            let what =
                format!("the count of \"{term}\" in {area} rose from {limit} to {count}; write: {}", advice[term]);
            findings.push(Finding::file(COUNTS, what));
        }
    }
    if allowed.iter().any(|(key, limit)| found.get(key).unwrap_or(&0) < limit) {
        findings.push(Finding::file(COUNTS, "some counts have fallen; record that with `make terms`"));
    }
    findings
}

/// Returns the new content of [`COUNTS`]. It never raises a count.
pub fn lowered(tree: &Tree) -> String {
    let allowed = recorded(tree);
    let row = |(key @ (area, term), count): ((&str, &str), usize)| {
        Some(format!("{area}\t{term}\t{}\n", count.min(*allowed.get(&key)?)))
    };
    count(tree).into_iter().filter_map(row).collect()
}

fn terms(tree: &Tree) -> impl Iterator<Item = (Vec<&str>, &str)> {
    let rows = tree.get(TERMS).unwrap_or_default().lines().filter_map(|line| line.split_once('\t'));
    rows.map(|(forms, instead)| (forms.split(", ").collect(), instead))
}

fn recorded(tree: &Tree) -> Counts<'_> {
    let rows = tree.get(COUNTS).unwrap_or_default().lines().map(|line| line.split('\t'));
    rows.filter_map(|mut cells| Some(((cells.next()?, cells.next()?), cells.next()?.parse().ok()?))).collect()
}

fn count(tree: &Tree) -> Counts<'_> {
    // Each form as words, with its term, by its first word.
    let mut index: BTreeMap<&str, Vec<(Vec<&str>, &str)>> = BTreeMap::new();
    for (forms, _) in terms(tree) {
        for form in &forms {
            let words: Vec<&str> = form.split(' ').collect();
            index.entry(words[0]).or_default().push((words, forms[0]));
        }
    }
    let mut counts = Counts::new();
    let files = EXTENSIONS.iter().flat_map(|extension| tree.with_extension(extension));
    for (path, text) in files.filter(|(path, _)| !EXEMPT.iter().any(|exempt| path.contains(exempt))) {
        let area = if path.ends_with(".md") { "manual" } else { path.split('/').next().unwrap_or(path) };
        let prose = prose(path, text).to_lowercase();
        let words: Vec<&str> = prose.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).collect();
        for (at, word) in words.iter().enumerate() {
            for (_, term) in index.get(word).into_iter().flatten().filter(|(form, _)| words[at..].starts_with(form)) {
                *counts.entry((area, term)).or_default() += 1;
            }
        }
    }
    counts
}

/// Returns the text that counts. Code spans and uses of existing names do not, because public names cannot change.
fn prose(path: &str, text: &str) -> String {
    let is_document = path.ends_with(".md") || path.ends_with(".ftl");
    let mut in_block = false;
    let mut parts = vec![];
    for line in text.lines() {
        in_block ^= is_document && line.trim_start().starts_with("```");
        if in_block {
            continue;
        }
        let sentences = if is_document { vec![line] } else { sentences_in_code(line) };
        let outside_spans = sentences.into_iter().flat_map(|sentence| sentence.split('`').step_by(2));
        // A link's target is a name too.
        let words = outside_spans.flat_map(str::split_whitespace).filter_map(|word| word.split("](").next());
        parts.extend(words.filter(|word| !word.contains('/')));
    }
    parts.join(" ")
}

/// Returns a line's comment, its strings of several words, and the name of a Rust function that it declares.
fn sentences_in_code(line: &str) -> Vec<&str> {
    let start = ["// ", "//! ", "/* ", "/** ", "# "].iter().filter_map(|marker| line.find(marker)).min();
    let (code, comment) =
        line.split_at(if line.trim_start().starts_with("* ") { 0 } else { start.unwrap_or(line.len()) });
    let quote = if code.contains('"') { '"' } else { '\'' };
    let strings = code.split(quote).skip(1).step_by(2).filter(|string| string.contains(' '));
    let function = code.split_once("fn ").and_then(|(_, rest)| rest.split(['(', '<']).next());
    strings.chain(function).chain([comment]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tree(counts: &str, path: &str, text: &str) -> Tree {
        Tree::of(&[(TERMS, "frob, frobs, frobbed up\tfix\n"), (COUNTS, counts), (path, text)])
    }

    fn total(path: &str, text: &str) -> usize {
        count(&tree("", path, text)).values().sum()
    }

    #[test]
    fn markdown_counts_outside_code_and_link_targets() {
        assert_eq!(total("a.md", "Frob it. It is frobbed\nup, not frobbed down."), 2);
        assert_eq!(total("a.md", "`frob` [a](frob.md) frobnicate\n```\nfrob\n```\nfrobs"), 1);
    }

    #[test]
    fn code_counts_comments_messages_and_function_names() {
        assert_eq!(total("a/b.rs", "/// Frobs it.\nfn node_frobs() { fail(\"cannot frob\") }"), 3);
        assert_eq!(total("a/b.rs", "let x = Frob::new(\"frob\").frob(); // See `frob`."), 0);
    }

    #[test]
    fn a_higher_count_fails_and_cannot_be_recorded() {
        let tree = tree("manual\tfrob\t1\n", "a.md", "frob frob");
        assert_eq!(check(&tree)[0].what, "the count of \"frob\" in manual rose from 1 to 2; write: fix");
        assert_eq!(lowered(&tree), "manual\tfrob\t1\n");
    }

    #[test]
    fn a_lower_count_must_be_recorded() {
        let fallen = tree("manual\tfrob\t2\nnode\tfrob\t1\n", "a.md", "frob");
        assert_eq!(check(&fallen).len(), 1);
        assert_eq!(check(&tree(&lowered(&fallen), "a.md", "frob")), []);
    }
}
