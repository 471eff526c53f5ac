//! Cuts an excerpt from a text, around its matches.

use std::ops::Range;

use hansard_proto::cluster::v1::Piece;

/// Letters that are shown: some three lines.
const LETTERS: usize = 240;

/// Of these, before the first place.
const BEFORE: usize = 60;

/// What stands where something was left out.
const CUT: &str = "…";

/// Cuts a text into pieces, those that were looked for apart from others.
pub(crate) fn excerpt(text: &str, places: &[Range<usize>]) -> Vec<Piece> {
    let Some(first) = places.first() else { return Vec::new() };
    let whole = text.char_indices().nth(LETTERS).is_none();
    let from = match text[..first.start].char_indices().rev().nth(BEFORE) {
        Some((at, _)) if !whole => {
            // Rather at a blank than within a word.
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
    fn long_texts_are_cut_around_the_first_place() {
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
