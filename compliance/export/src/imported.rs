//! The mark of an imported entry, which is a claim of an import rather than an event that the cluster witnessed.

use hansard_domain::{Content, Header};
use serde::{Deserialize, Serialize};

use crate::line::time;

/// The `imported` field of a line. It repeats what the hashed header and content say, so verifiers recompute it, and it
/// must not change for existing entries.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportMark {
    /// Always true. It is all that remains after an erasure, and an empty object would count as false in some tools.
    pub claim: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import_number: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_author: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub original_time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub edited: Option<String>,
}

impl ImportMark {
    /// Returns the mark of an entry, or `None` if the entry was not imported.
    pub fn of(header: &Header, content: Option<&Content>) -> Option<Self> {
        if !header.is_imported() {
            return None;
        }
        let original_time = content.and_then(Content::written_us).map(time);
        let mark = Self { claim: true, original_time, ..Self::default() };
        let Some(claim) = content.and_then(Content::claim) else { return Some(mark) };
        let filled = |text: String| (!text.is_empty()).then_some(text);
        Some(Self {
            source: Some(claim.source),
            import_number: Some(claim.import),
            source_id: filled(claim.source_id),
            source_author: filled(claim.source_author),
            edited: claim.edited_us.map(time),
            ..mark
        })
    }

    /// Returns the values that are present, each with its name for readers.
    pub(crate) fn values(&self) -> impl Iterator<Item = (&'static str, String)> {
        let values = [
            ("source", self.source.clone()),
            ("import number", self.import_number.map(|number| number.to_string())),
            ("original time", self.original_time.clone()),
            ("edited", self.edited.clone()),
            ("source id", self.source_id.clone()),
            ("source author", self.source_author.clone()),
        ];
        values.into_iter().filter_map(|(name, value)| Some((name, value?)))
    }
}
