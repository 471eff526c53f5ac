//! Keeps user-written text apart from the exporter's notes, which are lines that start with a bracket.

/// Marks a line as written by a user.
const MARK: &str = "| ";

/// Characters at which some viewers start a new line.
const LINE_ENDS: [char; 7] = ['\n', '\r', '\u{b}', '\u{c}', '\u{85}', '\u{2028}', '\u{2029}'];

/// The opening bracket, and characters that resemble it.
const BRACKETS: &str =
    "[\u{2045}\u{2308}\u{230a}\u{2772}\u{27e6}\u{298b}\u{298d}\u{298f}\u{3010}\u{3014}\u{301a}\u{ff3b}";

/// Marks the lines of a message that could be mistaken for a note, or for a marked line.
pub fn quote(text: &str) -> String {
    prefix_lines(text, MARK, |_, line| line.starts_with('|') || line.contains(|c| BRACKETS.contains(c)))
}

/// Marks the continuation lines of a note, which can only come from a user-written value in it.
pub(crate) fn note(text: &str) -> String {
    prefix_lines(text, MARK, |number, _| number > 0)
}

/// Indents the continuation lines of an entry in a transcript, so that they cannot be mistaken for another user's
/// entry.
pub(super) fn indent(text: &str) -> String {
    prefix_lines(text, "\t", |number, _| number > 0)
}

fn prefix_lines(text: &str, prefix: &str, applies: impl Fn(usize, &str) -> bool) -> String {
    let mut out = String::with_capacity(text.len());
    for (number, line) in text.split_inclusive(LINE_ENDS).enumerate() {
        let completes_crlf = line == "\n" && out.ends_with('\r');
        if !completes_crlf && applies(number, line) {
            out.push_str(prefix);
        }
        out.push_str(line);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Restores the original text by removing one mark from each line.
    fn unquote(text: &str) -> String {
        text.split_inclusive(LINE_ENDS).map(|line| line.strip_prefix(MARK).unwrap_or(line)).collect()
    }

    #[test]
    fn quoting_is_reversible_and_marks_every_imitated_note() {
        for end in LINE_ENDS.map(String::from).into_iter().chain(["\r\n".to_owned()]) {
            for line in ["[deleted]", "\u{200b}[deleted]", "\u{ff3b}deleted]", "| cell"] {
                let text = format!("hello{end}{line}{end}");
                for marked in [quote(&text), note(&text)] {
                    assert_eq!(marked, format!("hello{end}| {line}{end}"));
                    assert_eq!(unquote(&marked), text);
                }
            }
        }
    }
}
