//! Builds HTML in which all text is escaped. Only this program's string literals can become tags.

use std::fmt;

/// HTML that is already escaped.
#[derive(Clone, Default)]
pub(super) struct Markup(pub(super) String);

/// Like `format!`, but escapes every argument that is not a [`Markup`]. Captured names in the literal do not compile,
/// because they would bypass escaping.
macro_rules! markup {
    ($literal:literal $(, $argument:expr)* $(,)?) => {
        Markup(format!(concat!($literal) $(, $crate::results::html::markup::Content::escaped(&$argument))*))
    };
}
pub(super) use markup;

/// A value that can be placed between tags or in a double-quoted attribute.
pub(super) trait Content {
    fn escaped(&self) -> String;
}

impl Content for Markup {
    fn escaped(&self) -> String {
        self.0.clone()
    }
}

impl<T: fmt::Display> Content for T {
    fn escaped(&self) -> String {
        self.to_string().replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
    }
}

impl FromIterator<Markup> for Markup {
    fn from_iter<I: IntoIterator<Item = Self>>(pieces: I) -> Self {
        Self(pieces.into_iter().map(|piece| piece.0).collect())
    }
}

/// Renders a table, or nothing if there are no rows. A heading that starts with `<` marks a text column. A heading that
/// starts with `?` marks a column that is hidden on phones.
pub(super) fn table<const N: usize>(headings: [&str; N], rows: impl Iterator<Item = [Markup; N]>) -> Markup {
    let classes = headings.map(|heading| match heading.chars().next() {
        Some('<') => markup!(" class=text"),
        Some('?') => markup!(" class=extra"),
        _ => Markup::default(),
    });
    let row = |cells: [Markup; N]| {
        let cells: Markup =
            cells.iter().zip(&classes).map(|(cell, class)| markup!("<td{}>{}", *class, *cell)).collect();
        markup!("<tr>{}\n", cells)
    };
    let body: Markup = rows.map(row).collect();
    if body.0.is_empty() {
        return body;
    }
    let head = headings.iter().zip(&classes);
    let head: Markup =
        head.map(|(text, class)| markup!("<th{}>{}", *class, text.trim_start_matches(['<', '?']))).collect();
    markup!("<div class=\"card table\" tabindex=0><table><thead><tr>{}<tbody>{}</table></div>", head, body)
}

pub(super) fn text(text: impl fmt::Display) -> Markup {
    markup!("{}", text)
}
