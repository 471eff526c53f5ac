//! Extracts prose, links and anchors from Markdown. This covers the syntax that the manual uses, not all of CommonMark.

use std::collections::BTreeSet;

/// Returns the page without code blocks and code spans. Line numbers are preserved.
pub fn without_code(page: &str) -> String {
    let page = without_blocks(page);
    let mut rest = page.as_str();
    let mut prose = String::new();
    while let Some(start) = rest.find('`') {
        prose.push_str(&rest[..start]);
        let delimiter = backticks(&rest[start..]);
        rest = &rest[start + delimiter.len()..];
        // A span may wrap, but it ends within its paragraph.
        if let Some((code, after)) = rest.split_once(delimiter).filter(|(code, _)| !code.contains("\n\n")) {
            // The placeholder keeps the words on either side from reading as one phrase.
            prose.push_str(" code ");
            prose.extend(code.matches('\n'));
            rest = after;
        }
    }
    prose + rest
}

/// Returns the line number and target of each link, image and link definition.
pub fn links(page: &str) -> Vec<(usize, String)> {
    let mut links = vec![];
    for (line, number) in without_code(page).lines().zip(1..) {
        let inline = line.split("](").skip(1);
        let definition = line.strip_prefix('[').and_then(|rest| rest.split_once("]: "));
        let defined = definition.filter(|(label, _)| !label.starts_with('^')).map(|(_, target)| target);
        let targets = inline.chain(defined).filter_map(|rest| rest.split([')', ' ']).next());
        links.extend(targets.map(|target| (number, target.to_owned())));
    }
    links
}

/// Returns the anchors of all headings and `<a id="…">` tags. Repeated headings are numbered, as mdBook numbers them.
pub fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for line in without_blocks(page).lines() {
        anchors.extend(line.split("<a id=\"").skip(1).filter_map(|rest| rest.split('"').next()).map(str::to_owned));
        if let Some(heading) = line.strip_prefix('#').and_then(|rest| rest.trim_start_matches('#').strip_prefix(' ')) {
            let base = slug(heading);
            let (mut anchor, mut repeat) = (base.clone(), 0);
            while !anchors.insert(anchor) {
                repeat += 1;
                anchor = format!("{base}-{repeat}");
            }
        }
    }
    anchors
}

fn slug(heading: &str) -> String {
    let mut parts = heading.trim().split("](");
    let first = parts.next();
    let after_targets = parts.filter_map(|part| Some(part.split_once(')')?.1));
    let text: String = first.into_iter().chain(after_targets).collect();
    text.to_lowercase().replace(' ', "-").replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
}

/// Replaces fenced code blocks with empty lines.
fn without_blocks(page: &str) -> String {
    let mut open_fence = None;
    let mut text = String::new();
    for line in page.lines() {
        let content = line.trim_start_matches([' ', '>']);
        let fence = backticks(content).len();
        match open_fence {
            Some(length) if fence >= length => open_fence = None,
            Some(_) => {}
            None if fence >= 3 && !content[fence..].contains('`') => open_fence = Some(fence),
            None => text.push_str(line),
        }
        text.push('\n');
    }
    text
}

/// Returns the backticks at the start of `text`.
fn backticks(text: &str) -> &str {
    &text[..text.len() - text.trim_start_matches('`').len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_in_code_are_ignored() {
        let page = "`[a](a)\nb` `` ` [b](b) `` [`c`](c \"title\")\n> ````\n> ```\n> [d](d)\n> ````\n[e]: e\n[^1]: note";
        assert_eq!(links(page), [(2, "c".to_owned()), (7, "e".to_owned())]);
    }

    #[test]
    fn an_unmatched_backtick_hides_no_link() {
        assert_eq!(links("` [a](a)\n\n`b`"), [(1, "a".to_owned())]);
    }

    #[test]
    fn anchors_follow_headings() {
        let page = "# 1. Set `a_b`, [now](x.md)!\n## Fix\n## Fix\n```\n# comment\n```\n<a id=\"old\"></a>";
        assert_eq!(Vec::from_iter(anchors(page)), ["1-set-a_b-now", "fix", "fix-1", "old"]);
    }
}
