//! Rebuilds `meta` as it was at an earlier time, by replaying its record up to then.

use super::accounts::AccountAction;
use super::book::BookAction;
use super::command::{MetaAction, MetaBatch, MetaCommand};
use super::state::Meta;
use crate::lookup::record::RecordEntry;
use crate::store::rows::MemRows;

/// `meta` rebuilt in memory from its record. It lacks what the record does not keep, such as passwords.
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
    /// Does what an entry tells. They come in the record's order.
    pub fn take(&mut self, entry: &RecordEntry) {
        let Some(mut command) = MetaCommand::of_entry(entry) else { return };
        match &mut command.action {
            // No question about the past depends on these.
            MetaAction::Account(
                AccountAction::UseCredential(_) | AccountAction::KeepNotes { .. } | AccountAction::Social(_),
            )
            | MetaAction::Book(BookAction::AskContact { .. } | BookAction::RefuseContact(_)) => return,
            // Erased entries are missing, so revisions and the numbers of requests differ from the original ones.
            MetaAction::Account(AccountAction::ChangeAccount { revision, .. }) => *revision = 0,
            MetaAction::Book(BookAction::AllowContact { ask, .. }) => *ask = 0,
            _ => {}
        }
        let Ok(applied) = self.meta.apply(&self.rows, &[&MetaBatch { commands: vec![command] }]);
        self.rows.commit(&applied.changes);
    }

    /// The rows as they are by now.
    pub fn rows(&self) -> &MemRows {
        &self.rows
    }
}
