//! Rebuilds `meta` as it was at an earlier time, by replaying its audit log up to then.

use super::command::account::AccountAction;
use super::command::policy::PolicyAction;
use super::command::{MetaAction, MetaBatch, MetaCommand};
use super::state::Meta;
use crate::lookup::record::RecordEntry;
use crate::store::rows::MemRows;

/// `meta` rebuilt in memory from its audit log. It lacks the data that the log omits, such as passwords.
pub struct Replay {
    meta: Meta,
    rows: MemRows,
}

impl Default for Replay {
    fn default() -> Self {
        let rows = MemRows::default();
        let Ok(meta) = Meta::load(&rows);
        Self { meta, rows }
    }
}

impl Replay {
    /// Replays an entry. Entries must be passed in the order of the audit log.
    pub fn apply_entry(&mut self, entry: &RecordEntry) {
        let Some(mut command) = MetaCommand::of_entry(entry) else { return };
        match &mut command.action {
            // No historical query depends on these actions.
            MetaAction::Account(
                AccountAction::UseCredential(_) | AccountAction::SaveNotes { .. } | AccountAction::Social(_),
            )
            | MetaAction::Policy(PolicyAction::RequestContact { .. } | PolicyAction::RefuseContact(_)) => return,
            // Erased entries are missing, so revisions and contact request numbers differ from the original ones.
            MetaAction::Account(AccountAction::ChangeAccount { revision, .. }) => *revision = 0,
            MetaAction::Policy(
                PolicyAction::AllowContact { request, .. } | PolicyAction::AllowInRoom { request, .. },
            ) => {
                *request = 0;
            }
            _ => {}
        }
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        self.rows.commit(&applied.changes);
    }

    /// Returns the rows as of the last replayed entry.
    pub fn rows(&self) -> &MemRows {
        &self.rows
    }
}
