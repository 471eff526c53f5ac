//! Keeps non-standard terms out of Markdown, comments, messages, interface strings and Rust function names.

use std::collections::BTreeMap;

use crate::{
    finding::Finding,
    markdown, source,
    tree::{Tree, is_generated},
};

/// The word list. Each line has the forms of a term, a tab, and what to write instead.
const TERMS: &str = "xtask/terms.tsv";
/// Names and texts that contain a term, but cannot change. Each line has one, a tab, and the reason.
const FROZEN: &str = "xtask/frozen-terms.tsv";
const EXTENSIONS: [&str; 12] = ["md", "rs", "proto", "ts", "tsx", "mjs", "ftl", "py", "sh", "toml", "yaml", "css"];
/// Paths of generated files and of German text.
const EXEMPT: [&str; 4] = ["/gen/", "web/dist/", "deploy/helm/hansard/files/", "/de.ftl"];
/// The modules whose string literals are part of a stored format and cannot be reworded.
const STORED_MODULES: [&str; 2] = ["compliance/verify/src/legacy/wording.rs", "domain/src/base/stored_text.rs"];

/// Reports each occurrence of a term.
pub fn check(tree: &Tree) -> Vec<Finding> {
    // Maps the first word of each form to the form's words and its replacement.
    let mut index: BTreeMap<&str, Vec<(Vec<&str>, &str)>> = BTreeMap::new();
    for (forms, instead) in rows(tree, TERMS) {
        for form in forms.split(", ") {
            let words: Vec<&str> = form.split(' ').collect();
            index.entry(words[0]).or_default().push((words, instead));
        }
    }
    let test_files = source::test_files(tree);
    let mut findings = vec![];
    let files = EXTENSIONS.iter().flat_map(|extension| tree.with_extension(extension));
    for (path, text) in
        files.filter(|(path, _)| !is_generated(path) && !EXEMPT.iter().any(|exempt| path.contains(exempt)))
    {
        let is_test =
            path.split('/').any(|part| part == "tests") || test_files.iter().any(|test| path.starts_with(test));
        let text = rows(tree, FROZEN).fold(text.to_owned(), |text, (frozen, _)| text.replace(frozen, "name"));
        for passage in passages(path, &text, is_test) {
            let passage = passage.to_lowercase();
            let words = words(&passage);
            for (at, word) in words.iter().enumerate() {
                let forms = index.get(word).into_iter().flatten();
                for (form, instead) in forms.filter(|(form, _)| words[at..].starts_with(form)) {
                    let form = form.join(" ");
                    findings.push(Finding::file(path, format!("non-standard term \"{form}\"; write: {instead}")));
                }
            }
        }
    }
    findings
}

fn rows<'a>(tree: &'a Tree, path: &str) -> impl Iterator<Item = (&'a str, &'a str)> {
    tree.get(path).unwrap_or_default().lines().filter_map(|line| line.split_once('\t'))
}

/// Returns the prose of a file, without code spans.
fn passages(path: &str, text: &str, is_test: bool) -> Vec<String> {
    match path.rsplit('.').next() {
        Some("md") => vec![markdown::without_code(text)],
        Some("ftl") => text.lines().map(|line| message_prose(fluent_value(line))).collect(),
        Some("rs") if !is_test => {
            let (product, tests) = text.split_at(source::without_tests(text).len());
            let (literals, code) = source::split_literals(product);
            let is_message = |literal: &&str| literal.contains(' ') && !STORED_MODULES.contains(&path);
            literals.into_iter().filter(is_message).map(message_prose).chain([code_prose(&(code + tests))]).collect()
        }
        _ => vec![code_prose(text)],
    }
}

/// Splits prose into words, without link targets and paths.
fn words(prose: &str) -> Vec<&str> {
    let chunks = prose.split_whitespace().filter_map(|chunk| chunk.split("](").next());
    let words = chunks.filter(|chunk| !chunk.contains('/')).flat_map(|chunk| chunk.split(|c: char| !c.is_alphabetic()));
    words.filter(|word| !word.is_empty()).collect()
}

/// Returns a line of a Fluent file without its message id or variant key.
fn fluent_value(line: &str) -> &str {
    line.split_once(['=', ']']).filter(|(key, _)| !key.trim().contains(' ')).map_or(line, |(_, value)| value)
}

/// Returns a message without its placeholders, code spans, variables and snake_case names.
fn message_prose(message: &str) -> String {
    let parts: Vec<_> = message.split('{').map(|part| part.split_once('}').map_or(part, |(_, after)| after)).collect();
    let prose = markdown::without_code(&parts.join(" value ").replace("\\n", " "));
    let words = prose.split_whitespace().map(|word| if word.contains(['_', '$']) { "name" } else { word });
    words.collect::<Vec<_>>().join(" ")
}

fn code_prose(code: &str) -> String {
    let sentences = code.lines().flat_map(sentences_in_code);
    sentences.flat_map(|sentence| sentence.split('`').step_by(2)).collect::<Vec<_>>().join(" ")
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

    fn findings(path: &str, text: &str) -> Vec<Finding> {
        check(&Tree::of(&[(TERMS, "frob, frobs, frobbed up\tfix\n"), (FROZEN, "set_frob\tSDK\n"), (path, text)]))
    }

    fn total(path: &str, text: &str) -> usize {
        findings(path, text).len()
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
    fn message_ids_and_placeholders_do_not_count() {
        assert_eq!(total("web/en.ftl", "frob-title = { $frob ->\n   *[frob] Fix { $frob }\n}"), 0);
        assert_eq!(total("a/b.rs", "fail(\"invalid frob_seconds {frob}: run `frob`\")"), 0);
    }

    #[test]
    fn wrapped_and_raw_literals_count() {
        assert_eq!(total("a/b.rs", "f(\"it is frobbed \\\n    up\\nfrob\", r#\"a \"b\"\nfrob\"#)"), 3);
    }

    #[test]
    fn finding_names_the_replacement() {
        for (path, text) in [("a.md", "It frobs."), ("web/en.ftl", "title = Frobs"), ("a/tests/b.rs", "\"it frobs\"")] {
            assert_eq!(findings(path, text), [Finding::file(path, "non-standard term \"frobs\"; write: fix")]);
        }
    }

    #[test]
    fn stored_modules_may_have_terms_only_in_literals() {
        assert_eq!(total(STORED_MODULES[0], "fail(\"cannot frob\")"), 0);
        assert_eq!(total(STORED_MODULES[0], "// It frobs."), 1);
    }

    #[test]
    fn frozen_names_are_accepted() {
        assert_eq!(total("a/b.rs", "fn set_frob() {}\nfn get_frob() {}"), 1);
    }
}
