//! Extracts an excerpt around the matches in a text.

use std::ops::Range;

use hansard_proto::cluster::v1::Piece;

/// The maximum length of an excerpt in characters, about three lines.
const LETTERS: usize = 240;

/// The number of characters shown before the first match.
const BEFORE: usize = 60;

/// Marks omitted text.
const CUT: &str = "…";

/// Returns the excerpt as pieces, each of which is either a match or the text between matches.
pub(crate) fn excerpt(text: &str, places: &[Range<usize>]) -> Vec<Piece> {
    let Some(first) = places.first() else { return Vec::new() };
    let whole = text.char_indices().nth(LETTERS).is_none();
    let from = match text[..first.start].char_indices().rev().nth(BEFORE) {
        Some((at, _)) if !whole => {
            // Start after a space if possible, instead of inside a word.
            let before = &text[at..first.start];
            first.start - before.split_once(char::is_whitespace).map_or(before, |(_, rest)| rest).len()
        }
        _ => 0,
    };
    let to = text[from..].char_indices().nth(LETTERS).map_or(text.len(), |(at, _)| from + at);
    let mut pieces = Vec::new();
    let mut put = |range: Range<usize>, is_match: bool| {
        if !range.is_empty() {
            pieces.push(Piece { text: text[range].to_owned(), r#match: is_match });
        }
    };
    let mut at = from;
    for place in places.iter().filter(|place| place.start < to) {
        put(at..place.start, false);
        put(place.start..place.end.min(to), true);
        at = place.end.min(to);
    }
    put(at..to, false);
    let cut = || Piece { text: CUT.to_owned(), r#match: false };
    if from > 0 {
        pieces.insert(0, cut());
    }
    if to < text.len() {
        pieces.push(cut());
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tokenizer::{parts, places};

    fn shown(text: &str, word: &str) -> String {
        let pieces = excerpt(text, &places(text, &[parts(word)]));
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
        let cut = shown(&long, "needle");
        assert!(cut.starts_with("…héy ") && cut.contains(" [needle]　草") && cut.ends_with('…'), "{cut}");
        assert!(cut.chars().count() <= LETTERS + 4, "{cut}");
        let one_word = "草".repeat(5_000) + " needle";
        assert!(shown(&one_word, "needle").starts_with("…草") || shown(&one_word, "needle").starts_with("…[needle]"));
    }
}
