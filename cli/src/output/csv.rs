//! CSV for spreadsheets.

/// A spreadsheet that expects another separator ignores the quotes, and starts a new cell after any of these.
const SEPARATORS: [char; 5] = [',', ';', '\t', '\r', '\n'];
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Quotes text as a CSV cell, and escapes it so that spreadsheets do not treat any part of it as a formula.
pub(crate) fn cell(text: &str) -> String {
    let mut guarded = String::from(if text.starts_with(['\t', '\r']) { "'" } else { "" });
    let mut rest = text;
    for part in text.split_inclusive(SEPARATORS) {
        let is_padding = |c: char| c.is_whitespace() || matches!(c, '"' | '\u{feff}');
        if rest.trim_start_matches(is_padding).starts_with(FORMULA_STARTS) {
            guarded.push('\'');
        }
        guarded.push_str(part);
        rest = &rest[part.len()..];
    }
    format!("\"{}\"", guarded.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    #[test]
    fn formula_is_guarded_after_any_separator() {
        for (text, expected) in [
            ("a;=1+1;b", "a;'=1+1;b"),
            (" ＝1,@b\n-c", "' ＝1,'@b\n'-c"),
            ("a\t\"+1", "a\t'\"\"+1"),
            ("a-b, c=d", "a-b, c=d"),
        ] {
            assert_eq!(super::cell(text), format!("\"{expected}\""));
        }
    }
}
