//! Checks that links work both in the repository and on the rendered site, and that source files cite existing pages.

use std::collections::{BTreeMap, BTreeSet};

use crate::{finding::Finding, markdown, source::without_tests, tree::Tree};

/// The source folder of the site.
const SITE: &str = "docs/";
/// The site's table of contents. mdBook renders only the pages that it lists.
const SUMMARY: &str = "docs/SUMMARY.md";
/// Paths of fixtures, golden files and copies of earlier releases. They may cite pages that no longer exist.
const FROZEN: [&str; 4] = ["/fixtures/", "/golden/", "tests/compat/", "/program_of_"];

/// Reports broken links, broken references in source files, and pages that are missing from the site.
pub fn check(tree: &Tree) -> Vec<Finding> {
    let targets = Targets::new(tree);
    let mut findings = unlisted_pages(tree);
    for (path, text) in &tree.files {
        let (base, links) = match path.ends_with(".md") {
            true => (path.as_str(), markdown::links(text)),
            false => ("", references(path, text)),
        };
        for (line, link) in links {
            if let Err(problem) = targets.verify(base, &link) {
                findings.push(Finding::at(path, line, format!("{link}: {problem}")));
            }
        }
    }
    findings
}

/// Everything that a link can point to.
struct Targets<'a> {
    files: BTreeSet<&'a str>,
    folders: BTreeSet<&'a str>,
    anchors: BTreeMap<&'a str, BTreeSet<String>>,
}

impl<'a> Targets<'a> {
    fn new(tree: &'a Tree) -> Self {
        let files: BTreeSet<&str> = tree.files.keys().chain(&tree.others).map(String::as_str).collect();
        let folders = files.iter().flat_map(|&path| path.match_indices('/').map(|(at, _)| &path[..at])).collect();
        let anchors = tree.with_extension("md").map(|(path, text)| (path, markdown::anchors(text))).collect();
        Self { files, folders, anchors }
    }

    fn verify(&self, from: &str, link: &str) -> Result<(), &'static str> {
        if link.contains("://") || link.starts_with("mailto:") {
            return Ok(());
        }
        let (relative, anchor) = link.split_once('#').unwrap_or((link, ""));
        let site_page = from.strip_prefix(SITE);
        if site_page.is_some_and(|page| resolve(page, relative).is_none()) {
            return Err("the link leaves the site; write the path in a code span instead");
        }
        let path = resolve(from, relative).ok_or("the link leaves the repository")?;
        if self.folders.contains(path.as_str()) {
            return site_page.map_or(Ok(()), |_| Err("the site has no folder listings; link to a page"));
        }
        if !self.files.contains(path.as_str()) {
            return Err("no such file");
        }
        match self.anchors.get(path.as_str()) {
            Some(anchors) if !anchor.is_empty() && !anchors.contains(anchor) => Err("no such heading"),
            _ => Ok(()),
        }
    }
}

fn unlisted_pages(tree: &Tree) -> Vec<Finding> {
    let links = markdown::links(tree.get(SUMMARY).unwrap_or_default());
    let listed: BTreeSet<String> = links.iter().filter_map(|(_, link)| resolve(SUMMARY, link)).collect();
    let pages = tree.with_extension("md").map(|(path, _)| path);
    let unlisted = pages.filter(|&path| path.starts_with(SITE) && path != SUMMARY && !listed.contains(path));
    unlisted.map(|path| Finding::file(path, format!("the page is not on the site; add it to {SUMMARY}"))).collect()
}

/// Returns the line number and path, with any anchor, of each manual page that a source file mentions.
fn references(path: &str, text: &str) -> Vec<(usize, String)> {
    if FROZEN.iter().any(|frozen| path.contains(frozen)) {
        return vec![];
    }
    // The tests of these checks use made-up pages.
    let text = if path.starts_with("xtask/") { without_tests(text) } else { text };
    let mut references = vec![];
    for (line, number) in text.lines().zip(1..).filter(|(line, _)| line.contains(SITE)) {
        let words = line.split(|c: char| !c.is_alphanumeric() && !"/.#-_".contains(c));
        let paths = words.map(|word| word.trim_matches(['.', '/'])).filter(|word| word.starts_with(SITE));
        let pages = paths.filter(|word| word.ends_with(".md") || word.contains(".md#"));
        references.extend(pages.map(|page| (number, page.to_owned())));
    }
    references
}

/// Resolves `relative` against the file `from`. Returns `None` if the path climbs above the root.
fn resolve(from: &str, relative: &str) -> Option<String> {
    if relative.is_empty() {
        return Some(from.to_owned());
    }
    let mut parts: Vec<_> = from.split('/').collect();
    parts.pop();
    for part in relative.trim_end_matches('/').split('/') {
        if part == ".." {
            parts.pop()?;
        } else if part != "." {
            parts.push(part);
        }
    }
    Some(parts.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks a valid site in which one file is added or replaced.
    fn findings(path: &str, text: &str) -> Vec<String> {
        let tree = Tree::of(&[
            ("README.md", ""),
            (SUMMARY, "- [A](a.md)\n  - [B](use/b.md)"),
            ("docs/a.md", "# A\n## Back up"),
            ("docs/use/b.md", ""),
            (path, text),
        ]);
        check(&tree).into_iter().map(|finding| finding.message).collect()
    }

    #[test]
    fn valid_links_pass() {
        assert_eq!(findings("README.md", "[a](docs/a.md#back-up) [b](docs/) [c](https://x.y/z)"), [""; 0]);
        assert_eq!(findings("docs/use/b.md", "# Top\n[a](../a.md#back-up) [b](#top)"), [""; 0]);
    }

    #[test]
    fn missing_files_and_headings_fail() {
        assert_eq!(
            findings("README.md", "[a](gone.md) [b](docs/a.md#gone) [c](#gone)"),
            ["gone.md: no such file", "docs/a.md#gone: no such heading", "#gone: no such heading"]
        );
    }

    #[test]
    fn links_that_work_only_in_the_repository_fail_on_the_site() {
        assert!(findings("docs/a.md", "[a](../README.md)")[0].contains("leaves the site"));
        assert!(findings("docs/a.md", "[a](../docs/a.md)")[0].contains("leaves the site"));
        assert!(findings("docs/a.md", "[a](use)")[0].contains("no folder listings"));
    }

    #[test]
    fn a_page_missing_from_the_summary_fails() {
        assert_eq!(findings("docs/new.md", ""), ["the page is not on the site; add it to docs/SUMMARY.md"]);
    }

    #[test]
    fn references_in_source_files_must_resolve() {
        assert_eq!(findings("a.rs", "// See docs/a.md#back-up. https://x.y/docs/z.md docs/{page}.md"), [""; 0]);
        assert_eq!(
            findings("cli/a.rs", "// See docs/a.md#gone.\ninclude_str!(\"../docs/gone.md\")"),
            ["docs/a.md#gone: no such heading", "docs/gone.md: no such file"]
        );
        assert_eq!(findings("cli/tests/golden/a.txt", "docs/gone.md"), [""; 0]);
    }
}
