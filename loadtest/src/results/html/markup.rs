//! HTML in which all text is escaped: only string literals of this program become tags.

use std::fmt;

/// A piece of a page.
#[derive(Clone, Default)]
pub(super) struct Markup(pub(super) String);

/// As `format!`, but every argument that is no [`Markup`] is escaped. Names in the literal do not compile, as they
/// would get past that.
macro_rules! markup {
    ($literal:literal $(, $argument:expr)* $(,)?) => {
        Markup(format!(concat!($literal) $(, $crate::results::html::markup::Content::escaped(&$argument))*))
    };
}
pub(super) use markup;

/// What can stand between tags, or in an attribute in double quotes.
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

/// A table, or nothing if it has no rows. A heading that begins with `<` is that of a column of text, and one that
/// begins with `?` that of a column for which a phone has no room.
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

/// Text as markup.
pub(super) fn text(text: impl fmt::Display) -> Markup {
    markup!("{}", text)
}
