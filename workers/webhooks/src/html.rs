//! Finds the title, description and site name in the start of an HTML page. It reads only `title` and `meta` tags, so
//! it needs no document tree. The results are untrusted plain text.

use hansard_domain::link_preview::LinkPreview;
use html5gum::{DefaultEmitter, Emitter, ForwardingEmitter, StartTag, State, Token, Tokenizer};

/// The bytes that are decoded of one text. A preview keeps far fewer.
const MAX_TEXT_BYTES: usize = 4 << 10;
/// The bytes at the start of a page in which it must declare its encoding.
const CHARSET_BYTES: usize = 1_024;

/// The names of the `meta` tags that are read.
const KEYS: [&str; 6] =
    ["og:title", "twitter:title", "og:description", "twitter:description", "description", "og:site_name"];

/// The value of each of [`KEYS`], and then the title. Missing ones are empty.
type Texts = [Vec<u8>; KEYS.len() + 1];

/// Builds the preview of `link` from the start of a response's body. Returns `None` unless it is an HTML page with a
/// title in UTF-8 or ISO 8859-1.
pub fn preview_of(link: &str, content_type: &str, page: &[u8]) -> Option<LinkPreview> {
    let media_type = content_type.split(';').next()?.trim().to_ascii_lowercase();
    if !matches!(media_type.as_str(), "text/html" | "application/xhtml+xml") {
        return None;
    }
    let is_latin = declares_latin(content_type.as_bytes()) || declares_latin(&page[..page.len().min(CHARSET_BYTES)]);
    let page = escape_invalid_references(page);
    let mut texts = scan(&page).map(|text| decode(&text));
    // Many pages that declare ISO 8859-1 are in UTF-8, so that is tried first.
    if is_latin && texts.contains(&None) {
        let converted: String = page.into_iter().map(char::from).collect();
        for (text, latin) in texts.iter_mut().zip(scan(converted.as_bytes())) {
            *text = text.take().or_else(|| decode(&latin));
        }
    }
    let [og_title, twitter_title, og_description, twitter_description, description, site, title] =
        texts.map(|text| text.filter(|text| !text.trim().is_empty()));
    let title = og_title.or(twitter_title).or(title)?;
    let description = og_description.or(twitter_description).or(description).unwrap_or_default();
    Some(LinkPreview::new(link, &title, &description, &site.unwrap_or_default()))
        .filter(|preview| !preview.title.is_empty())
}

fn declares_latin(text: &[u8]) -> bool {
    let text = String::from_utf8_lossy(text).to_ascii_lowercase();
    text.contains("iso-8859-1") || text.contains("windows-1252")
}

/// Discards syntax errors. The tokenizer would queue a token for each, which takes hundreds of bytes per byte of input.
#[derive(Default)]
struct WithoutErrors(DefaultEmitter);

impl ForwardingEmitter for WithoutErrors {
    type Token = Token;

    fn inner(&mut self) -> &mut impl Emitter<Token = Token> {
        &mut self.0
    }

    fn should_emit_errors(&mut self) -> bool {
        false
    }

    fn emit_error(&mut self, _: html5gum::Error) {}
}

/// Returns the first text of each kind that is not empty.
fn scan(page: &[u8]) -> Texts {
    let mut texts = Texts::default();
    let mut open_title: Option<Vec<u8>> = None;
    let mut tokenizer = Tokenizer::new_with_emitter(page, WithoutErrors::default());
    while let Some(Ok(token)) = tokenizer.next() {
        let mut found = None;
        match token {
            Token::StartTag(tag) => match tag.name.as_slice() {
                b"meta" => found = meta(&tag),
                b"title" => {
                    open_title = Some(Vec::new());
                    tokenizer.set_state(State::RcData);
                }
                // The content of these elements is not markup of the page itself.
                b"script" | b"style" | b"svg" | b"template" | b"textarea" | b"noscript" => {
                    tokenizer.set_state(State::RawText);
                }
                _ => {}
            },
            Token::String(text) => open_title.iter_mut().for_each(|title| title.extend_from_slice(&text)),
            Token::EndTag(_) => found = open_title.take().map(|title| (KEYS.len(), title)),
            _ => {}
        }
        if let Some((at, text)) = found.filter(|(at, _)| texts[*at].is_empty()) {
            texts[at] = text;
        }
    }
    texts
}

/// Returns the position of a `meta` tag's name in [`KEYS`], and its content.
fn meta(tag: &StartTag<()>) -> Option<(usize, Vec<u8>)> {
    let attribute = |name: &str| tag.attributes.get(name.as_bytes()).filter(|value| !value.is_empty());
    let key = attribute("property").or_else(|| attribute("name"))?;
    let at = KEYS.iter().position(|known| key.eq_ignore_ascii_case(known.as_bytes()))?;
    Some((at, attribute("content")?.to_vec()))
}

/// Keeps the tokenizer from turning numeric references into U+FFFD. A number that is no character stays as it is
/// written, and zero becomes an invisible character, which a preview omits.
fn escape_invalid_references(page: &[u8]) -> Vec<u8> {
    let mut parts = page.split(|byte| *byte == b'&');
    let mut escaped = parts.next().unwrap_or_default().to_vec();
    for part in parts {
        let (start, rest) = match numeric_reference(part) {
            Some((0, rest)) => ("\u{1}", rest),
            Some((number, _)) if char::from_u32(number).is_none() => ("&amp;", part),
            _ => ("&", part),
        };
        escaped.extend_from_slice(start.as_bytes());
        escaped.extend_from_slice(rest);
    }
    escaped
}

/// Parses the text after an ampersand, and returns the number and the text after the semicolon.
fn numeric_reference(text: &[u8]) -> Option<(u32, &[u8])> {
    let mut parts = text.strip_prefix(b"#")?.splitn(2, |byte| *byte == b';');
    let number = str::from_utf8(parts.next()?).ok()?;
    let (digits, radix) = number.strip_prefix(['x', 'X']).map_or((number, 10), |digits| (digits, 16));
    Some((u32::from_str_radix(digits, radix).ok()?, parts.next()?))
}

/// Decodes the start of a text. Returns `None` if it is not UTF-8, because it would be unreadable.
fn decode(bytes: &[u8]) -> Option<String> {
    let (is_cut, bytes) = (bytes.len() > MAX_TEXT_BYTES, &bytes[..bytes.len().min(MAX_TEXT_BYTES)]);
    let is_utf8 = str::from_utf8(bytes).err().is_none_or(|error| is_cut && error.error_len().is_none());
    is_utf8.then(|| String::from_utf8_lossy(bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINK: &str = "https://a.example";

    fn title(page: &[u8]) -> Option<String> {
        preview_of(LINK, "Text/HTML; charset=utf-8", page).map(|preview| preview.title)
    }

    #[test]
    fn open_graph_tags_take_precedence() {
        let page = br#"<!DOCTYPE html><title>Plain</title><meta name=description content=plain>
            <META content = 'a > "b"' name="x" PROPERTY="og:title"/><meta property="og:title" content="second">
            <meta property=og:description content=" "><body><meta property="og:site_name" content="Wiki">"#;
        assert_eq!(preview_of(LINK, "text/html", page), Some(LinkPreview::new(LINK, r#"a > "b""#, "plain", "Wiki")));
    }

    #[test]
    fn odd_markup_yields_the_title_as_plain_text() {
        for (page, expected) in [
            ("<!-- <title>no</title> --><title>yes</title>", "yes"),
            ("<script>'<title>no</title>'</SCRIPT><svg><title>no</title></svg><TITLE lang=en>yes</TITLE>", "yes"),
            ("a < b <a title='<title>no</title>' = == x><title>\n yes\t</title><title>no</title>", "yes"),
            ("<title><b>yes</b> &lt;img src=x&gt;</title>", "<b>yes</b> <img src=x>"),
            ("<title>&Agrave;&yuml;&szlig;&pound;&#8364;&#x1F44D; &amp;lt;</title>", "Àÿß£€👍 &lt;"),
            ("<title>a&b &unknown; &#xD800;&#99999999;&#0;&#x202e;&</title>", "a&b &unknown; &#xD800;&#99999999;&"),
            ("<title>yes</title><meta property=og:title content=\"cut o", "yes"),
        ] {
            assert_eq!(title(page.as_bytes()).as_deref(), Some(expected), "{page}");
        }
    }

    #[test]
    fn all_named_references_are_decoded() {
        assert_eq!(title(b"<title>&Scaron;koda c&oelig;ur</title>").as_deref(), Some("Škoda cœur"));
        assert_eq!(title(b"<meta name=og:title content='&Scaron;koda c&oelig;ur'>").as_deref(), Some("Škoda cœur"));
        let latin = title(b"<meta charset=iso-8859-1><title>\xbbSpa\xdf\xab &Scaron;</title>");
        assert_eq!(latin.as_deref(), Some("»Spaß« Š"));
    }

    #[test]
    fn page_without_a_complete_title_has_no_preview() {
        let unclosed = "<a '<!<title ".repeat(50_000);
        for page in
            ["", "<", "<title>", "<title>cut", "<title> &#8203; </title>", "<!--<title>x</title>", unclosed.as_str()]
        {
            assert_eq!(title(page.as_bytes()), None, "{page:.40}");
        }
        assert_eq!(preview_of(LINK, "text/plain", b"<title>x</title>"), None);
    }

    #[test]
    fn only_utf8_and_declared_latin_text_is_decoded() {
        assert_eq!(title(b"<meta charset=ISO-8859-1><title>K\xf6ln</title>").as_deref(), Some("Köln"));
        assert_eq!(title(b"<meta charset=shift_jis><title>\x93\xfa\x96\x7b</title>"), None);
        let long = title(format!("<title>{}</title>", "€".repeat(MAX_TEXT_BYTES)).as_bytes());
        assert_eq!(long, Some("€".repeat(65) + "…"));
    }
}
