//! The actions that request and end imports, and create their locked accounts.

use super::action_enum::action_enum;
use crate::base::ids::PersonId;
use crate::base::kind::Kind;
use crate::base::wire::{CodecError, Reader};
use crate::meta::model::import::{ImportCount, Manifest};
use crate::model::field::Field;

action_enum! {
    /// An operator's action on an import.
    enum ImportAction;

    /// Requests an import, and creates its approval request.
    Request {
        manifest: Manifest,
    } makes ImportRequested;

    /// Ends an import, and records what the importer reported.
    End {
        number: u64,
        cancel: bool,
        imported: Vec<ImportCount>,
        omitted: Vec<ImportCount>,
    } makes ImportEnded;

    /// Creates a locked account. Each account has an entry of its own, so that its name can be erased.
    AddUser {
        number: u64,
        person: PersonId,
        /// The user's id in the export.
        source_id: String,
        name: String,
    } makes AccountImported;

    /// Records which account a user of the other messenger has. Their earlier history is handed to that account.
    MatchUser {
        number: u64,
        /// The id that the user's locked account has, or would have.
        imported_user: PersonId,
        /// The account. It equals `imported_user` if the user has none.
        person: PersonId,
        /// Empty for other messengers, whose ids are names.
        slack_id: String,
    } makes UserMatched;
}

impl ImportAction {
    /// Returns the user whom the action affects.
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::AddUser { person, .. } | Self::MatchUser { person, .. } => Some(*person),
            Self::Request { .. } | Self::End { .. } => None,
        }
    }

    /// Returns the action's content as readable values for exports. Verifiers recompute them, so they must not change.
    pub fn texts(&self) -> Vec<String> {
        match self {
            Self::Request { manifest } => {
                let counts = [
                    ("matched_users", manifest.matched_users),
                    ("unmatched_users", manifest.unmatched_users),
                    ("rooms", manifest.rooms),
                    ("messages", manifest.messages),
                    ("files", manifest.files),
                ];
                let mut texts = vec![
                    format!("source={}", manifest.source),
                    format!("workspace={}", manifest.workspace),
                    format!("file_name={}", manifest.file_name),
                    format!("sha256={}", manifest.sha256),
                    format!("mapping_sha256={}", manifest.mapping_sha256),
                ];
                texts.extend(counts.map(|(name, count)| format!("{name}={count}")));
                texts.extend(manifest.first_us.map(|time_us| format!("first_us={time_us}")));
                texts.extend(manifest.last_us.map(|time_us| format!("last_us={time_us}")));
                texts
            }
            Self::End { number, cancel, imported, omitted } => {
                let mut texts = vec![format!("import={number}"), format!("cancelled={cancel}")];
                for (list, counts) in [("imported", imported), ("omitted", omitted)] {
                    texts.extend(counts.iter().map(|ImportCount { name, count }| format!("{list}.{name}={count}")));
                }
                texts
            }
            Self::MatchUser { number, imported_user, slack_id, .. } => {
                vec![
                    format!("import={number}"),
                    format!("imported_user={imported_user}"),
                    format!("slack_id={slack_id}"),
                ]
            }
            Self::AddUser { number, source_id, name, .. } => {
                vec![format!("import={number}"), format!("source_id={source_id}"), format!("name={name}")]
            }
        }
    }
}
