//! CSV for spreadsheets.

/// Quotes text as a CSV cell, and escapes it so that spreadsheets do not treat it as a formula.
pub(crate) fn cell(text: &str) -> String {
    let guard = if text.starts_with(['=', '+', '-', '@', '\t', '\r']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}
