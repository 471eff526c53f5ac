//! Extracts an excerpt around the matches in a text.

use std::ops::Range;

use hansard_proto::cluster::v1::Piece;

/// The maximum length of an excerpt in characters, about three lines.
const MAX_CHARS: usize = 240;

/// The number of characters shown before the first match.
const CONTEXT_CHARS: usize = 60;

const ELLIPSIS: &str = "…";

/// Returns the excerpt as pieces, each of which is either a match or the text between matches.
pub(crate) fn excerpt(text: &str, matches: &[Range<usize>]) -> Vec<Piece> {
    let Some(first) = matches.first() else { return Vec::new() };
    let fits = text.char_indices().nth(MAX_CHARS).is_none();
    let from = match text[..first.start].char_indices().rev().nth(CONTEXT_CHARS) {
        Some((at, _)) if !fits => {
            // Start after a space if possible, instead of inside a word.
            let before = &text[at..first.start];
            first.start - before.split_once(char::is_whitespace).map_or(before, |(_, rest)| rest).len()
        }
        _ => 0,
    };
    let to = text[from..].char_indices().nth(MAX_CHARS).map_or(text.len(), |(at, _)| from + at);
    let mut pieces = Vec::new();
    let mut put = |range: Range<usize>, is_match: bool| {
        if !range.is_empty() {
            pieces.push(Piece { text: text[range].to_owned(), r#match: is_match });
        }
    };
    let mut at = from;
    for found in matches.iter().filter(|found| found.start < to) {
        put(at..found.start, false);
        put(found.start..found.end.min(to), true);
        at = found.end.min(to);
    }
    put(at..to, false);
    let ellipsis = || Piece { text: ELLIPSIS.to_owned(), r#match: false };
    if from > 0 {
        pieces.insert(0, ellipsis());
    }
    if to < text.len() {
        pieces.push(ellipsis());
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tokenizer::{match_ranges, parts};

    fn shown(text: &str, word: &str) -> String {
        let pieces = excerpt(text, &match_ranges(text, &[parts(word)]));
        pieces
            .iter()
            .map(|piece| if piece.r#match { format!("[{}]", piece.text) } else { piece.text.clone() })
            .collect()
    }

    #[test]
    fn long_text_is_trimmed_around_first_match() {
        assert_eq!(shown("all is well", "is"), "all [is] well");
        assert_eq!(shown("all is well", "bad"), "");
        let long = format!("{}needle{}", "héy ".repeat(5_000), "　草".repeat(5_000));
        let shortened = shown(&long, "needle");
        assert!(
            shortened.starts_with("…héy ") && shortened.contains(" [needle]　草") && shortened.ends_with('…'),
            "{shortened}"
        );
        assert!(shortened.chars().count() <= MAX_CHARS + 4, "{shortened}");
        let one_word = "草".repeat(5_000) + " needle";
        assert!(shown(&one_word, "needle").starts_with("…草") || shown(&one_word, "needle").starts_with("…[needle]"));
    }
}
