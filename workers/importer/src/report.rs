//! Counts what a run has imported and left out.

use std::collections::BTreeMap;

use hansard_client::v1::{EndImportRequest, ImportCount};
use hansard_import::{Omitted, Unusable};
use serde::Serialize;

/// The most reasons that EndImport accepts, and the most bytes in each.
const MAX_RECORDED_REASONS: usize = 64;
const MAX_REASON_BYTES: usize = 64;

/// Something in the export that cannot be imported.
#[derive(Debug, Serialize)]
pub struct LeftOut {
    pub reason: &'static str,
    pub description: &'static str,
    pub count: u64,
    pub examples: Vec<String>,
}

pub(super) fn left_out(omitted: &Omitted) -> Vec<LeftOut> {
    let entries = omitted.0.iter().map(|(&reason, omission)| LeftOut {
        reason,
        description: omission.description,
        count: omission.count,
        examples: omission.examples.clone(),
    });
    entries.collect()
}

/// What happened to the items of one kind.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcomes {
    pub added: u64,
    pub edited: u64,
    pub already_present: u64,
    pub refused: u64,
}

impl Outcomes {
    fn imported(&self) -> u64 {
        self.added + self.edited + self.already_present
    }

    pub(super) fn total(&self) -> u64 {
        self.imported() + self.refused
    }
}

/// The items of one kind that the cluster refused in one conversation, for one reason.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Refused {
    /// The conversation's name.
    pub room: String,
    /// The conversation's id in the export.
    pub conversation: String,
    /// `rooms`, `members`, `messages`, `reactions`, `pins`, `files`, `deletions` or `archiving`.
    pub kind: &'static str,
    /// The cluster's reason, such as `KEPT_APART`.
    pub reason: String,
}

/// A room that gets no history until its access matches the export's.
#[derive(Debug, Serialize)]
pub struct BlockedRoom {
    /// The conversation's name.
    pub room: String,
    /// The conversation's id in the export.
    pub conversation: String,
    /// What is wrong, and what to do.
    pub advice: String,
}

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub import: u64,
    pub finished: bool,
    /// An earlier run finished the import, so this one did nothing.
    pub already_finished: bool,
    pub locked_accounts: u64,
    /// The conversations that are completely imported, apart from refused items.
    pub rooms: u64,
    pub messages: Outcomes,
    pub reactions: Outcomes,
    pub pins: Outcomes,
    pub files: Outcomes,
    /// The messages that were deleted, because the export no longer has them.
    pub deleted_messages: u64,
    /// The messages that were taken out of the direct message of a user's earlier account.
    pub moved_messages: u64,
    /// The messages that an earlier import has filed under another user's account.
    pub messages_of_other_accounts: u64,
    pub removed_members: u64,
    pub rooms_without_members: Vec<String>,
    pub left_out: Vec<LeftOut>,
    pub unusable_records: Unusable,
    pub blocked_rooms: Vec<BlockedRoom>,
    #[serde(serialize_with = "with_counts")]
    pub refused: BTreeMap<Refused, u64>,
}

fn with_counts<S: serde::Serializer>(refused: &BTreeMap<Refused, u64>, to: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Counted<'a> {
        #[serde(flatten)]
        refused: &'a Refused,
        count: u64,
    }
    to.collect_seq(refused.iter().map(|(refused, &count)| Counted { refused, count }))
}

impl Report {
    /// Returns the counters of each kind of item.
    pub fn outcomes(&self) -> [(&'static str, &Outcomes); 4] {
        [("messages", &self.messages), ("reactions", &self.reactions), ("pins", &self.pins), ("files", &self.files)]
    }

    /// Returns the counters for a [`Refused::kind`], if it has any.
    pub(super) fn outcomes_of(&mut self, kind: &str) -> Option<&mut Outcomes> {
        match kind {
            "messages" => Some(&mut self.messages),
            "reactions" => Some(&mut self.reactions),
            "pins" => Some(&mut self.pins),
            "files" => Some(&mut self.files),
            _ => None,
        }
    }

    /// Returns the request that records this report. It names no room and no user.
    pub(super) fn to_end_request(&self) -> EndImportRequest {
        let count = |name: &str, count: u64| ImportCount { name: name.to_owned(), count };
        let mut imported = vec![count("rooms", self.rooms), count("locked_accounts", self.locked_accounts)];
        for (kind, outcomes) in self.outcomes() {
            imported.push(count(kind, outcomes.imported()));
            imported.push(count(&format!("{kind}_added_by_last_run"), outcomes.added));
        }
        imported.push(count("messages_edited_by_last_run", self.messages.edited));
        let corrections = [
            count("messages_deleted_by_last_run", self.deleted_messages),
            count("messages_moved_by_last_run", self.moved_messages),
            count("members_removed_by_last_run", self.removed_members),
        ];
        imported.extend(corrections.into_iter().filter(|entry| entry.count > 0));
        let mut reasons: BTreeMap<String, u64> =
            self.left_out.iter().map(|entry| (entry.reason.to_owned(), entry.count)).collect();
        for (refused, number) in &self.refused {
            let name = format!("{}_{}", refused.kind, refused.reason).to_ascii_lowercase();
            let name = name.chars().filter(|c| matches!(c, 'a'..='z' | '_')).take(MAX_REASON_BYTES).collect();
            *reasons.entry(name).or_default() += number;
        }
        let mut omitted: Vec<ImportCount> = reasons.iter().map(|(name, number)| count(name, *number)).collect();
        if omitted.len() > MAX_RECORDED_REASONS {
            let rest = omitted.drain(MAX_RECORDED_REASONS - 1..).map(|entry| entry.count).sum();
            omitted.push(count("other_reasons", rest));
        }
        EndImportRequest { import_number: self.import, imported, omitted, ..EndImportRequest::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recorded_reasons_fit_the_request_and_keep_their_total() {
        let refused = |length: usize| Refused {
            room: "secret".into(),
            conversation: "C1".into(),
            kind: if length.is_multiple_of(2) { "pins" } else { "files" },
            reason: format!("{}-1", "X".repeat(length / 2)),
        };
        let report = Report { refused: (0..200).map(|length| (refused(length), 2)).collect(), ..Report::default() };
        let request = report.to_end_request();
        assert_eq!((request.omitted.len(), request.omitted.iter().map(|it| it.count).sum::<u64>()), (64, 400));
        assert!(request.imported.len() <= 16);
        for ImportCount { name, .. } in request.omitted.iter().chain(&request.imported) {
            assert!(name.len() <= 64 && name.chars().all(|c| c.is_ascii_lowercase() || c == '_'), "{name}");
        }
    }
}
