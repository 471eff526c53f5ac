//! Targets for link previews: the links in a message, and the pages that they lead to.

use hansard_domain::limits::MAX_PREVIEWS_BYTES;
use hansard_domain::link_preview::{LinkPreview, link_target, links};
use hansard_webhooks::preview_of;

use crate::property::require;
use crate::target::{Handled, Target, Verdict};

const HTML: &[&str] = &[
    "<title>",
    "</title>",
    "<meta ",
    "content=",
    "property=",
    "og:title",
    "<!--",
    "-->",
    "<script>",
    "</script>",
    "\"",
    "'",
    ">",
    "/",
    "&amp;",
    "&#x",
    "&#10;",
    ";",
    "iso-8859-1",
    "é",
];
const MARKUP: &[&str] = &["https://", "http://", "`", "```", "[", "](", "(", ")", "#", "@", ".", " ", "é", "”"];

pub(super) const TARGETS: [Target; 2] =
    [Target::new("preview/page", pages, page).text(HTML), Target::new("preview/links", texts, text).text(MARKUP)];

fn pages() -> Vec<Vec<u8>> {
    [
        "<!-- a --><script>b</script><title>c &amp; &#233;</title><meta name=description content='d'>",
        r#"<meta property="og:title" content="a"/><meta property="og:site_name" content="b"><svg></svg>"#,
        "<!DOCTYPE html><?a b?><![CDATA[c]]><title>&Scaron; &not &#xD800;&#0;</title><noscript><p></noscript>",
    ]
    .map(Into::into)
    .into_iter()
    .chain([b"<meta charset=iso-8859-1><title>K\xf6ln &euro;</title>".to_vec()])
    // Each byte of this value is a syntax error, which must cost no memory.
    .chain([format!("<a b={}>", "=".repeat(1_000)).into()])
    .collect()
}

fn texts() -> Vec<Vec<u8>> {
    ["see https://a.example/b_(c)?d#e.", "`a` [b](http://[2001:db8::1]:8080/) ```https://c.example```"]
        .map(Into::into)
        .to_vec()
}

/// A preview is bounded, has no control characters, and is stored without change.
fn page(input: &[u8]) -> Verdict {
    let Some(preview) = preview_of("https://a.example", "text/html", input) else { return Ok(Handled::Refused) };
    let texts = [&preview.title, &preview.description, &preview.site];
    require(!texts.iter().any(|text| text.contains(char::is_control)), || format!("a control is in {preview:?}"))?;
    let previews = vec![preview; 3];
    let stored = LinkPreview::format_all(&previews);
    require(stored.len() <= MAX_PREVIEWS_BYTES, || format!("the previews have {} bytes", stored.len()))?;
    require(LinkPreview::parse_all(&stored) == Some(previews), || format!("{stored:?} does not round-trip"))?;
    Ok(Handled::Accepted)
}

/// Each link is a valid URL that the text contains.
fn text(input: &[u8]) -> Verdict {
    let text = String::from_utf8_lossy(input);
    let found = links(&text);
    let is_valid = |link: &&str| text.contains(*link) && link_target(link).is_some();
    require(found.iter().all(is_valid), || format!("one of {found:?} is not a link in the text"))?;
    Ok(if found.is_empty() { Handled::Refused } else { Handled::Accepted })
}
