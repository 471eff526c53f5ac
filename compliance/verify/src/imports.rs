//! Counts the entries that are claims of an import, and finds out which imports they belong to.

use std::collections::BTreeMap;

use hansard_command::text;
use hansard_domain::meta::MetaAction;
use hansard_domain::meta::compliance::imports::ImportAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{Body, Content, Header, Kind, PersonId};
use serde_json::{Value, json};

/// What the proof of an imported entry does not cover.
pub(super) const NOT_WITNESSED: &str = "Hansard did not witness the original authors, times and texts";

#[derive(Debug, Default)]
pub(super) struct Imports {
    /// The number of entries whose hashed header marks them as imported.
    pub(super) claims: u64,
    /// The users' names, by id, if the verified data has them.
    pub(super) names: BTreeMap<String, String>,
    by_number: BTreeMap<u64, Import>,
    /// The file names in the requests for imports, by the import's number.
    file_names: BTreeMap<u64, String>,
}

#[derive(Debug, Default)]
struct Import {
    source: String,
    claims: u64,
    /// The earliest `imported` entry. A partial export may have none.
    start: Option<Start>,
}

#[derive(Debug)]
struct Start {
    operator: PersonId,
    time_us: i64,
    sha256: String,
}

impl Imports {
    /// Counts an entry. Each entry must be passed once, in any order.
    pub(super) fn add(&mut self, header: &Header, body: &Body) {
        self.claims += u64::from(header.is_imported());
        let Body::Kept { content, .. } = body else { return };
        if header.kind == Kind::ImportRequested {
            if let Ok(MetaAction::Account(AccountAction::Import(ImportAction::Request { manifest }))) =
                MetaAction::of_entry(header.kind, &content.open())
            {
                self.file_names.extend(header.epoch.map(|number| (number, manifest.file_name)));
            }
        } else if (header.is_imported() || header.kind == Kind::Imported)
            && let Some(claim) = Content::decode(&content.open()).ok().and_then(|content| content.claim())
        {
            let import = self.by_number.entry(claim.import).or_default();
            import.source = claim.source;
            if header.is_imported() {
                import.claims += 1;
            } else if import.start.as_ref().is_none_or(|start| header.time_us < start.time_us) {
                import.start = Some(Start { operator: header.actor, time_us: header.time_us, sha256: claim.source_id });
            }
        }
    }

    /// Returns a line for each import, and one for the claims that no longer name their import.
    pub(super) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for (number, Import { source, claims, start }) in &self.by_number {
            let mut note = format!("import {number} from {source}: {claims} entries");
            if let Some(Start { operator, time_us, sha256 }) = start {
                let operator = operator.to_string();
                let by = self.names.get(&operator).map_or_else(|| operator.clone(), |it| format!("{it} ({operator})"));
                let file = self.file_names.get(number).map_or_else(|| "a file".to_owned(), |name| format!("{name:?}"));
                let time = text::utc_time(*time_us);
                note += &format!(", begun at {time} by {by}, from {file} with SHA-256 {sha256}");
            }
            notes.push(text::printable(&note));
        }
        let unknown = self.claims - self.by_number.values().map(|import| import.claims).sum::<u64>();
        if unknown > 0 {
            notes.push(format!("{unknown} imported entries are erased or masked, so their import is not proved"));
        }
        notes
    }

    pub(super) fn to_json(&self) -> Value {
        let describe = |(number, import): (&u64, &Import)| {
            let start = import.start.as_ref();
            json!({
                "number": number, "source": import.source, "entries": import.claims,
                "operator": start.map(|start| start.operator.to_string()),
                "time": start.map(|start| hansard_export::line::time(start.time_us)),
                "sha256": start.map(|start| &start.sha256),
                "fileName": self.file_names.get(number),
            })
        };
        self.by_number.iter().map(describe).collect()
    }
}
