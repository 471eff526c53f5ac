//! Counts what a run has imported and left out, and prints the result.

use std::collections::BTreeMap;

use anyhow::Result;
use hansard_client::v1::{EndImportRequest, ImportCount};
use hansard_domain::Refusal;
use hansard_import::Omitted;
use serde::Serialize;

use crate::output::{Output, print, render};

/// The most rows that a table shows. JSON output has all of them.
const MAX_ROWS: usize = 50;
/// The most examples that a table shows for one reason.
const MAX_EXAMPLES: usize = 3;
/// The most reasons that EndImport accepts, and the most bytes in each.
const MAX_RECORDED_REASONS: usize = 64;
const MAX_REASON_BYTES: usize = 64;

/// Something in the export that cannot be imported.
#[derive(Debug, Serialize)]
pub(super) struct LeftOut {
    reason: &'static str,
    description: &'static str,
    count: u64,
    examples: Vec<String>,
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

pub(super) fn print_left_out(left_out: &[LeftOut]) -> Result<()> {
    let rows = left_out.iter().map(|entry| {
        let more = if entry.examples.len() > MAX_EXAMPLES { ", ..." } else { "" };
        let examples = entry.examples[..entry.examples.len().min(MAX_EXAMPLES)].join(", ") + more;
        vec![entry.count.to_string(), entry.description.to_owned(), examples]
    });
    print_section("Left out", &["count", "what", "examples"], rows.collect())
}

pub(super) fn print_rooms_without_members(names: &[String]) -> Result<()> {
    let heading = "Private rooms and direct messages that only auditors can open, because no member can sign in";
    print_section(heading, &["name"], names.iter().map(|name| vec![name.clone()]).collect())
}

/// Prints a table below a heading, unless it has no rows.
pub(super) fn print_section(heading: &str, columns: &[&str], rows: Vec<Vec<String>>) -> Result<()> {
    if rows.is_empty() {
        return Ok(());
    }
    let hidden = rows.len().saturating_sub(MAX_ROWS);
    print::line(&format!("\n{heading}:"))?;
    render::table(columns, rows.into_iter().take(MAX_ROWS))?;
    if hidden > 0 {
        print::line(&format!(" ... and {hidden} more, which --output json lists"))?;
    }
    Ok(())
}

/// What happened to the items of one kind.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Outcomes {
    pub(super) added: u64,
    pub(super) edited: u64,
    pub(super) already_present: u64,
    pub(super) refused: u64,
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
pub(super) struct Refused {
    /// The conversation's name.
    pub(super) room: String,
    /// The conversation's id in the export.
    pub(super) conversation: String,
    /// `rooms`, `members`, `messages`, `reactions`, `pins`, `files` or `archiving`.
    pub(super) kind: &'static str,
    /// The cluster's reason, such as `KEPT_APART`.
    pub(super) reason: String,
}

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Report {
    pub(super) import: u64,
    pub(super) finished: bool,
    /// An earlier run finished the import, so this one did nothing.
    pub(super) already_finished: bool,
    pub(super) locked_accounts: u64,
    /// The conversations that are completely imported, apart from refused items.
    pub(super) rooms: u64,
    pub(super) messages: Outcomes,
    pub(super) reactions: Outcomes,
    pub(super) pins: Outcomes,
    pub(super) files: Outcomes,
    pub(super) rooms_without_members: Vec<String>,
    pub(super) left_out: Vec<LeftOut>,
    #[serde(serialize_with = "with_counts")]
    pub(super) refused: BTreeMap<Refused, u64>,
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
    fn outcomes(&self) -> [(&'static str, &Outcomes); 4] {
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

    pub(super) fn print(&self, output: Output) -> Result<()> {
        if output == Output::Json {
            return print::line(&serde_json::to_string(self)?);
        }
        let state = if self.finished { "has finished" } else { "has NOT finished" };
        let (number, rooms, accounts) = (self.import, self.rooms, self.locked_accounts);
        print::line(&format!("Import {number} {state}. Complete rooms: {rooms}. Locked accounts: {accounts}.\n"))?;
        let rows = self.outcomes().map(|(kind, it)| {
            let counts = [it.added, it.already_present, it.edited, it.refused].map(|count| count.to_string());
            [kind.to_owned()].into_iter().chain(counts).collect::<Vec<_>>()
        });
        render::table(&["", "added", "already present", "edited", "refused"], rows)?;
        if self.files.already_present > 0 {
            print::line(
                "\nA file counts as already present if its message is. If an earlier import left the file out, it is \
                 still missing, so keep your copy.",
            )?;
        }
        print_rooms_without_members(&self.rooms_without_members)?;
        print_left_out(&self.left_out)?;
        let rows = self.refused.iter().map(|(refused, count)| {
            vec![refused.room.clone(), refused.kind.to_owned(), count.to_string(), explain(&refused.reason)]
        });
        print_section("Refused by the cluster", &["room", "what", "count", "reason"], rows.collect())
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

/// Adds an explanation to a reason. The cluster's own messages address a user, rather than an importing operator.
fn explain(reason: &str) -> String {
    let explanation = match Refusal::ALL.iter().find(|refusal| refusal.reason() == reason) {
        Some(Refusal::KeptApart) => "an information barrier separates the users".to_owned(),
        Some(Refusal::ContactNeeded) => "the policy requires an approved contact between the users".to_owned(),
        Some(refusal) => refusal.to_string().split(':').next().unwrap_or_default().to_owned(),
        None => return reason.to_owned(),
    };
    format!("{reason}: {explanation}")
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
