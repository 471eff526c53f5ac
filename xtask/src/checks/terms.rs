//! Keeps non-standard terms out of the tree.
//!
//! Markdown, messages and the web client's strings may contain none. Other text has recorded counts, which may only
//! fall.

use std::collections::BTreeMap;

use crate::{finding::Finding, markdown, source, tree::Tree};

/// The word list. Each line has the forms of a term, a tab, and what to write instead.
const TERMS: &str = "xtask/terms.tsv";
/// The allowed counts. Each line has an area, a term and a count.
pub const COUNTS: &str = "xtask/term-counts.tsv";
const EXTENSIONS: [&str; 12] = ["md", "rs", "proto", "ts", "tsx", "mjs", "ftl", "py", "sh", "toml", "yaml", "css"];
/// Paths of generated files and of German text.
const EXEMPT: [&str; 4] = ["/gen/", "web/dist/", "deploy/helm/hansard/files/", "/de.ftl"];

/// The area of all Markdown.
const MANUAL: &str = "manual";
/// The area of the web client's strings.
const INTERFACE: &str = "interface";
/// The area of Rust string literals outside tests.
const MESSAGES: &str = "messages";
/// The area of the string literals in [`STORED_MODULES`].
const STORED: &str = "stored";
/// The modules whose text is part of a stored format and cannot be reworded.
const STORED_MODULES: [&str; 2] = ["cli/src/verify/legacy/wording.rs", "domain/src/base/stored_text.rs"];

/// An area and a term. Comments, tests and scripts belong to the area named after their top-level folder.
type Key<'a> = (&'a str, &'a str);

/// Reports every count that differs from the recorded one.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let (found, allowed) = (occurrences(tree), recorded(tree));
    let advice: BTreeMap<_, _> = terms(tree).map(|(forms, instead)| (forms[0], instead)).collect();
    let mut findings = vec![];
    for (&(area, term), places) in &found {
        let (count, limit, instead) = (places.len(), *allowed.get(&(area, term)).unwrap_or(&0), advice[term]);
        if count > limit && limit > 0 {
            let message = format!("the count of \"{term}\" in {area} rose from {limit} to {count}; write: {instead}");
            findings.push(Finding::file(COUNTS, message));
        }
        if limit == 0 {
            for Occurrence { path, form } in places {
                findings.push(Finding::file(path, format!("non-standard term \"{form}\"; write: {instead}")));
            }
        }
    }
    if allowed.iter().any(|(key, limit)| found.get(key).map_or(0, Vec::len) < *limit) {
        findings.push(Finding::file(COUNTS, "some counts have fallen; record that with `make terms`"));
    }
    findings
}

/// Returns the new content of [`COUNTS`]. It never raises a count.
pub fn lowered(tree: &Tree) -> String {
    let allowed = recorded(tree);
    let row = |(key @ (area, term), places): (Key<'_>, Vec<_>)| {
        Some(format!("{area}\t{term}\t{}\n", places.len().min(*allowed.get(&key)?)))
    };
    occurrences(tree).into_iter().filter_map(row).collect()
}

fn terms(tree: &Tree) -> impl Iterator<Item = (Vec<&str>, &str)> {
    let rows = tree.get(TERMS).unwrap_or_default().lines().filter_map(|line| line.split_once('\t'));
    rows.map(|(forms, instead)| (forms.split(", ").collect(), instead))
}

/// Returns the allowed counts. Rows for the manual, the interface and messages are ignored: their limit is always 0.
fn recorded(tree: &Tree) -> BTreeMap<Key<'_>, usize> {
    let rows = tree.get(COUNTS).unwrap_or_default().lines().map(|line| line.split('\t'));
    let counts = rows.filter_map(|mut cells| Some(((cells.next()?, cells.next()?), cells.next()?.parse().ok()?)));
    counts.filter(|((area, _), _)| ![MANUAL, INTERFACE, MESSAGES].contains(area)).collect()
}

struct Occurrence<'a> {
    path: &'a str,
    form: String,
}

fn occurrences(tree: &Tree) -> BTreeMap<Key<'_>, Vec<Occurrence<'_>>> {
    // Maps the first word of each form to the form's words and its term.
    let mut index: BTreeMap<&str, Vec<(Vec<&str>, &str)>> = BTreeMap::new();
    for (forms, _) in terms(tree) {
        for form in &forms {
            let words: Vec<&str> = form.split(' ').collect();
            index.entry(words[0]).or_default().push((words, forms[0]));
        }
    }
    let test_modules = source::test_files(tree);
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let files = EXTENSIONS.iter().flat_map(|extension| tree.with_extension(extension));
    for (path, text) in files.filter(|(path, _)| !EXEMPT.iter().any(|exempt| path.contains(exempt))) {
        let is_test =
            path.split('/').any(|part| part == "tests") || test_modules.iter().any(|module| path.starts_with(module));
        for (area, passage) in passages(path, text, is_test) {
            let passage = passage.to_lowercase();
            let words = words(&passage);
            for (at, word) in words.iter().enumerate() {
                let forms = index.get(word).into_iter().flatten();
                for (form, term) in forms.filter(|(form, _)| words[at..].starts_with(form)) {
                    found.entry((area, *term)).or_default().push(Occurrence { path, form: form.join(" ") });
                }
            }
        }
    }
    found
}

/// Returns the prose of a file, by area. Code spans and identifiers are left out, because public names cannot change.
fn passages<'a>(path: &'a str, text: &str, is_test: bool) -> Vec<(&'a str, String)> {
    let folder = path.split('/').next().unwrap_or(path);
    match path.rsplit('.').next() {
        Some("md") => vec![(MANUAL, markdown::without_code(text))],
        Some("ftl") => text.lines().map(|line| (INTERFACE, message_prose(fluent_value(line)))).collect(),
        Some("rs") if !is_test => {
            let (product, tests) = text.split_at(source::without_tests(text).len());
            let (literals, code) = source::split_literals(product);
            let messages = literals.into_iter().filter(|literal| literal.contains(' '));
            let area = if STORED_MODULES.contains(&path) { STORED } else { MESSAGES };
            let messages = messages.map(|message| (area, message_prose(message)));
            messages.chain([(folder, code_prose(&(code + tests)))]).collect()
        }
        _ => vec![(folder, code_prose(text))],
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

    fn tree(counts: &str, path: &str, text: &str) -> Tree {
        Tree::of(&[(TERMS, "frob, frobs, frobbed up\tfix\n"), (COUNTS, counts), (path, text)])
    }

    fn total(path: &str, text: &str) -> usize {
        occurrences(&tree("", path, text)).values().map(Vec::len).sum()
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
    fn manual_and_interface_allow_no_term_even_if_recorded() {
        for (path, text) in [("a.md", "It frobs."), ("web/en.ftl", "title = Frobs")] {
            let tree = tree("manual\tfrob\t1\ninterface\tfrob\t1\n", path, text);
            assert_eq!(check(&tree), [Finding::file(path, "non-standard term \"frobs\"; write: fix")]);
            assert_eq!(lowered(&tree), "");
        }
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
    fn only_stored_modules_have_an_allowance_for_literals() {
        let code = "fail(\"cannot frob\")";
        for area in ["cli", MESSAGES, STORED] {
            assert_eq!(check(&tree(&format!("{area}\tfrob\t1\n"), "cli/a.rs", code))[0].path, "cli/a.rs");
        }
        assert_eq!(check(&tree("stored\tfrob\t1\n", STORED_MODULES[0], code)), []);
        assert_eq!(check(&tree("stored\tfrob\t1\n", STORED_MODULES[0], &code.repeat(2))).len(), 1);
    }

    #[test]
    fn literals_in_tests_are_not_messages() {
        let tree = Tree::of(&[
            (TERMS, "frob\tfix\n"),
            (COUNTS, "cli\tfrob\t3\n"),
            ("cli/src/lib.rs", "#[cfg(test)]\nmod fake;\n#[cfg(test)]\nmod tests {\n\"a frob\" }"),
            ("cli/src/fake.rs", "\"a frob\""),
            ("cli/tests/a.rs", "\"a frob\""),
        ]);
        assert_eq!(check(&tree), []);
    }

    #[test]
    fn a_higher_count_fails_and_cannot_be_recorded() {
        let tree = tree("cli\tfrob\t1\n", "cli/a.rs", "// frob frob");
        assert_eq!(check(&tree)[0].message, "the count of \"frob\" in cli rose from 1 to 2; write: fix");
        assert_eq!(lowered(&tree), "cli\tfrob\t1\n");
    }

    #[test]
    fn a_lower_count_must_be_recorded() {
        let fallen = tree("cli\tfrob\t2\nnode\tfrob\t1\n", "cli/a.rs", "// frob");
        assert_eq!(check(&fallen).len(), 1);
        assert_eq!(check(&tree(&lowered(&fallen), "cli/a.rs", "// frob")), []);
    }
}
