//! The actions that write imported history, and their content.

use super::Action;
use crate::model::content::Content;
use crate::model::import::Claim;

impl Action {
    /// Whether the action is part of an import. No client can request such an action.
    pub const fn is_import(&self) -> bool {
        matches!(
            self,
            Self::ImportRoom { .. }
                | Self::BeginImport { .. }
                | Self::ImportMember { .. }
                | Self::ImportMessage { .. }
                | Self::ImportEdit { .. }
                | Self::ImportReaction { .. }
                | Self::ImportPin { .. }
                | Self::ImportTopic { .. }
                | Self::ImportArchive { .. }
                | Self::ImportLateMember { .. }
                | Self::ImportRemoval { .. }
                | Self::ImportDeletion { .. }
                | Self::ImportPrivate { .. }
        )
    }

    /// Adds the claim and the original time to the content of an import action. An entry that cannot be erased gets no
    /// ids from the export, because those can be user names.
    pub fn imported_content(&self, base: Content, claim: &Claim, written_us: Option<i64>) -> Content {
        let imported = match self {
            Self::ImportMember { .. }
            | Self::ImportLateMember { .. }
            | Self::ImportPin { .. }
            | Self::ImportArchive { .. } => {
                Claim { source: claim.source.clone(), import: claim.import, ..Claim::default() }.format()
            }
            _ => claim.format(),
        };
        Content { imported: Some(imported), written: written_us.map(|time_us| time_us.to_string()), ..base }
    }
}
