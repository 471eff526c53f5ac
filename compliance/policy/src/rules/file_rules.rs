//! The `[[files]]` sections of a policy file: rules that block attachments.

use std::fmt::Write;

use hansard_domain::meta::compliance::policy::{FileRule, Segments, is_type_pattern};
use serde::Deserialize;

use super::format::{list, quoted};
use super::text::{Draft, Name, TextError};

const MB: u64 = 1_000_000;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    name: Name,
    #[serde(default)]
    from: Vec<Name>,
    #[serde(default)]
    to: Vec<Name>,
    #[serde(default)]
    types: Vec<Name>,
    #[serde(default)]
    over_mb: u64,
    #[serde(default)]
    note: String,
}

/// Converts `[[files]]` sections into rules. An omitted `from` or `to` matches all users.
pub(super) fn rules(draft: &Draft, entries: &[Entry]) -> Result<Vec<FileRule>, TextError> {
    let rule = |entry: &Entry| {
        if let Some(invalid) = entry.types.iter().find(|wanted| !is_type_pattern(&wanted.get_ref().to_lowercase())) {
            return Err(draft.invalid_name(
                invalid,
                "invalid media type: expected a type such as image/png, or image/* for all images",
            ));
        }
        Ok(FileRule {
            name: entry.name.get_ref().clone(),
            from: draft.side_or_all(&entry.from)?,
            to: draft.side_or_all(&entry.to)?,
            types: entry.types.iter().map(|wanted| wanted.get_ref().to_lowercase()).collect(),
            over_bytes: entry.over_mb.saturating_mul(MB),
            note: entry.note.clone(),
        })
    };
    entries.iter().map(rule).collect()
}

/// Formats rules as `[[files]]` sections.
pub(super) fn write(rules: &[FileRule], names: impl Fn(Segments) -> String, out: &mut String) {
    for FileRule { name, from, to, types, over_bytes, note } in rules {
        let (name, from, to, types) = (quoted(name), names(*from), names(*to), list(types.iter()));
        let text = format!("\n[[files]]\nname = {name}\nfrom = {from}\nto = {to}\ntypes = {types}");
        writeln!(out, "{text}\nover_mb = {}\nnote = {}", over_bytes / MB, quoted(note))
            .expect("writing to a string cannot fail");
    }
}
