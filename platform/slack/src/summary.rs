//! Converts a message's `text` together with its blocks.
//!
//! Next to blocks, `text` usually repeats or summarises them for notifications. Only its sentences that have a word or
//! an address of their own are shown.

use std::collections::HashSet;

use serde_json::Value;

use crate::document::{Document, Line, Role, Span, flattened};
use crate::mrkdwn::{self, Syntax};
use crate::{blocks, json};

/// What Slack writes in `text` if the sender has left it out.
const PLACEHOLDERS: [&str; 2] = ["This content can't be displayed.", "[no preview available]"];
/// The words that Slack adds when it derives `text` from the blocks.
const DERIVED_WORDS: [&str; 4] = ["button", "elements", "interactive", "with"];
/// The types of the elements that `text` spells out in another way than they are shown, and the field with that text.
const SPELLED_OUT: [(&str, &str); 2] = [("emoji", "name"), ("link", "url")];
/// The longest number of a list item, such as `xviii`, in bytes.
const MAX_ITEM_NUMBER_BYTES: usize = 5;

/// Adds the blocks, after what only the texts say. `links_names` applies to a text that accompanies blocks.
pub(crate) fn convert(texts: &[(&Value, Syntax)], blocks: &[Value], links_names: bool, document: &mut Document<'_>) {
    if !blocks.is_empty() {
        texts.iter().for_each(|(text, _)| document.learn_labels(json::string(text)));
    }
    let start = document.lines.len();
    blocks::convert(blocks, document);
    document.show_hidden_links();
    let add_texts = |document: &mut Document<'_>| {
        texts.iter().for_each(|(text, syntax)| mrkdwn::add(text, *syntax, document));
        document.show_hidden_links();
    };
    if document.lines.len() == start {
        return add_texts(document);
    }
    let lines = document.linking_names(links_names, |document| document.capture(add_texts));
    if document.is_full() || texts.iter().any(|(text, _)| PLACEHOLDERS.contains(&json::string(text).trim())) {
        return;
    }
    let mut shown: HashSet<String> = DERIVED_WORDS.map(str::to_owned).into();
    for spans in document.lines[start..].iter().map(|line| flattened([line.clone()], " ")) {
        // A style can change inside a word, which `text` then writes with or without a mark.
        shown.extend(words(&spans));
        shown.extend(spans.chunks(1).flat_map(words));
    }
    blocks.iter().for_each(|block| add_spellings(block, &mut shown));
    let is_new = |spans: &[Span]| words(spans).any(|word| !shown.contains(&word));
    let mut kept = Vec::new();
    for table_or_line in lines.chunk_by(|one, next| is_tabular(one) && is_tabular(next)) {
        match table_or_line {
            [Line::Text { prefix, spans }] => {
                let own: Vec<Span> =
                    sentences(spans).into_iter().filter(|sentence| is_new(sentence)).flatten().collect();
                kept.extend((!own.is_empty()).then(|| Line::Text { prefix: prefix.clone(), spans: own }));
            }
            lines if is_new(&flattened(lines.to_vec(), " ")) => kept.extend([lines, &[Line::Blank]].concat()),
            _ => {}
        }
    }
    if matches!((kept.last(), &document.lines[start]), (Some(Line::Text { .. }), Line::Row(_))) {
        kept.push(Line::Blank);
    }
    document.insert(start, kept);
}

fn add_spellings(element: &Value, shown: &mut HashSet<String>) {
    if let Some((_, field)) = SPELLED_OUT.iter().find(|(kind, _)| element["type"] == *kind) {
        shown.extend(words(&[Span::text(json::string(&element[*field]))]));
    }
    json::items(&element["elements"]).iter().for_each(|inner| add_spellings(inner, shown));
}

fn is_tabular(line: &Line) -> bool {
    matches!(line, Line::Row(_) | Line::Rule(_))
}

/// Returns the words of a text and of its addresses, in lower case.
fn words(spans: &[Span]) -> impl Iterator<Item = String> + use<> {
    let mut text: String = spans.iter().map(|span| span.text.as_str()).collect();
    for span in spans {
        if let Role::Link(url) = &span.role {
            text.extend([" ", url]);
        }
    }
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect::<Vec<_>>().into_iter()
}

/// Splits a line after each sentence. The number of a nested list item, such as `a.`, is left out.
fn sentences(spans: &[Span]) -> Vec<Vec<Span>> {
    let (mut sentences, mut current) = (Vec::new(), Vec::new());
    for (index, span) in spans.iter().enumerate() {
        let mut rest = span.text.as_str();
        if let Some((number, item)) = rest.strip_prefix("    ").and_then(|item| item.trim_start().split_once(". "))
            && index == 0
            && number.len() <= MAX_ITEM_NUMBER_BYTES
        {
            rest = item;
        }
        while span.role == Role::Text
            && let Some(at) =
                rest.as_bytes().windows(2).position(|pair| matches!(pair, [b'.' | b'!' | b'?' | b':', b' ']))
        {
            current.push(Span { text: rest[..at + 2].to_owned(), style: span.style, role: Role::Text });
            sentences.push(std::mem::take(&mut current));
            rest = &rest[at + 2..];
        }
        current.push(Span { text: rest.to_owned(), style: span.style, role: span.role.clone() });
    }
    sentences.push(current);
    sentences
}
