//! A rough scanner for Rust source. The checks do not need a full parser.

use crate::tree::Tree;

/// Returns each line with its number, from 1, without the text after `//`. A `//` inside a string removes too much,
/// which can hide a finding but never causes a false one.
pub fn code_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().enumerate();
    lines.map(|(index, line)| (index + 1, line.split("//").next().unwrap_or_default()))
}

/// A name, `::`, or one other character of code.
#[derive(Debug, Clone, Copy)]
pub struct Token<'a> {
    /// The line number, from 1.
    pub line: usize,
    /// The source text.
    pub text: &'a str,
}

/// Returns the tokens of a file, without comments, strings and characters.
pub fn tokens(source: &str) -> Vec<Token<'_>> {
    let mut tokens = vec![];
    let mut line = 1;
    for text in lexemes(source) {
        if skipped_length(text).is_none() && !text.starts_with(char::is_whitespace) {
            tokens.push(Token { line, text });
        }
        line += text.matches('\n').count();
    }
    tokens
}

/// Separates a file into its string literals and the remaining source.
pub fn split_literals(source: &str) -> (Vec<&str>, String) {
    let (literals, rest): (Vec<_>, Vec<_>) =
        lexemes(source).partition(|text| text.starts_with(['"', 'r', 'b']) && text.contains('"'));
    (literals, rest.concat())
}

/// Splits a file into tokens, comments, strings and whitespace.
fn lexemes(mut rest: &str) -> impl Iterator<Item = &str> {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    std::iter::from_fn(move || {
        let first = rest.chars().next()?;
        let length = skipped_length(rest).unwrap_or_else(|| match first {
            ':' if rest.starts_with("::") => 2,
            first if is_part(first) => rest.find(|c| !is_part(c)).unwrap_or(rest.len()),
            first => first.len_utf8(),
        });
        let text;
        (text, rest) = rest.split_at(length);
        Some(text)
    })
}

/// Returns the length of the comment, string or quote character literal at the start of `text`, if there is one.
fn skipped_length(text: &str) -> Option<usize> {
    if text.starts_with("//") {
        return Some(text.find('\n').unwrap_or(text.len()));
    }
    if let Some(quote) = ["'\"'", "'\\\"'"].into_iter().find(|quote| text.starts_with(quote)) {
        return Some(quote.len());
    }
    if let Some(raw) = text.strip_prefix('r').or_else(|| text.strip_prefix("br")) {
        let (hashes, quoted) = raw.split_at(raw.len() - raw.trim_start_matches('#').len());
        let (_, after) = quoted.strip_prefix('"')?.split_once(&format!("\"{hashes}"))?;
        return Some(text.len() - after.len());
    }
    let mut is_escaped = false;
    let end = text.strip_prefix('"')?.find(|c| {
        let ends = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    })?;
    Some(end + 2)
}

/// Returns whether `word` occurs in `line` with no identifier character on either side.
pub fn has_word(line: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        let before = line[..at].chars().next_back();
        let after = line[at + word.len()..].chars().next();
        !before.is_some_and(is_part) && !after.is_some_and(is_part)
    })
}

/// Returns the test-only modules that a file declares, as `#[cfg(test)]` followed by `mod name;`.
fn test_modules(text: &str) -> impl Iterator<Item = &str> {
    let pairs = text.lines().zip(text.lines().skip(1));
    let tests = pairs.filter(|(attribute, _)| attribute.trim() == "#[cfg(test)]");
    tests.filter_map(|(_, line)| line.trim().strip_suffix(';')?.rsplit_once("mod ").map(|(_, name)| name))
}

/// Returns the path prefixes of modules that are compiled only for tests: `folder/name.rs` and `folder/name/`.
pub fn test_files(tree: &Tree) -> Vec<String> {
    let files = tree.with_extension("rs").flat_map(|(path, text)| {
        let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
        let below = match name {
            "lib.rs" | "main.rs" | "mod.rs" => folder,
            _ => path.trim_end_matches(".rs"),
        };
        test_modules(text).flat_map(move |module| [format!("{below}/{module}.rs"), format!("{below}/{module}/")])
    });
    files.collect()
}

/// Returns a file's text without its inline test module, which comes last by convention.
pub fn without_tests(text: &str) -> &str {
    let start = text.find("#[cfg(test)]\nmod tests {");
    start.map_or(text, |start| &text[..start])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_word_matches_only_whole_identifiers() {
        assert!(has_word("use rand::Rng;", "rand"));
        assert!(!has_word("let operand = 1;", "rand"));
        assert!(!has_word("random()", "rand"));
    }

    #[test]
    fn tokens_leave_out_comments_and_strings() {
        let text = "a::b // c\n'\"' \"d\\\"\ne\" br#\"f\"g\"# rest;";
        let found: Vec<_> = tokens(text).iter().map(|token| (token.line, token.text)).collect();
        assert_eq!(found, [(1, "a"), (1, "::"), (1, "b"), (3, "rest"), (3, ";")]);
    }

    #[test]
    fn code_lines_strip_comments() {
        let lines: Vec<_> = code_lines("a // b\n// c").collect();
        assert_eq!(lines, [(1, "a "), (2, "")]);
    }

    #[test]
    fn test_modules_are_separated_from_product_code() {
        let text = "#[cfg(test)]\nmod far;\nmod near;\n#[cfg(test)]\nmod tests {\n}";
        assert_eq!(test_modules(text).collect::<Vec<_>>(), ["far"]);
        assert_eq!(without_tests(text), "#[cfg(test)]\nmod far;\nmod near;\n");
    }
}
