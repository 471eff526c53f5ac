//! Prints what an import has written and left out.

use anyhow::Result;
use hansard_domain::Refusal;
use hansard_importer::Unusable;
use hansard_importer::report::{LeftOut, Report};

use crate::output::{Output, print, render};

/// The most rows that a table shows. JSON output has all of them.
const MAX_ROWS: usize = 50;
/// The most examples that a table shows for one reason.
const MAX_EXAMPLES: usize = 3;

pub(super) fn print_report(report: &Report, output: Output) -> Result<()> {
    if output == Output::Json {
        return print::line(&serde_json::to_string(report)?);
    }
    let state = if report.finished { "has finished" } else { "has NOT finished" };
    let (number, rooms, accounts) = (report.import, report.rooms, report.locked_accounts);
    print::line(&format!("Import {number} {state}. Complete rooms: {rooms}. Locked accounts: {accounts}.\n"))?;
    let rows = report.outcomes().map(|(kind, it)| {
        let counts = [it.added, it.already_present, it.edited, it.refused].map(|count| count.to_string());
        [kind.to_owned()].into_iter().chain(counts).collect::<Vec<_>>()
    });
    render::table(&["", "added", "already present", "edited", "refused"], rows)?;
    print_rooms_without_members(&report.rooms_without_members)?;
    print_left_out(&report.left_out)?;
    print_unusable(&report.unusable_records)?;
    let rows = report.refused.iter().map(|(refused, count)| {
        vec![refused.room.clone(), refused.kind.to_owned(), count.to_string(), explain(&refused.reason)]
    });
    print_section("Refused by the cluster", &["room", "what", "count", "reason"], rows.collect())?;
    let rows = report.blocked_rooms.iter().map(|blocked| vec![blocked.room.clone(), blocked.advice.clone()]);
    print_section(
        "Rooms that get no history until their access is corrected",
        &["room", "what to do"],
        rows.collect(),
    )?;
    let corrections = [
        (report.removed_members, "members were removed, because the export no longer lists them"),
        (report.deleted_messages, "messages were deleted, because the export no longer has them"),
        (report.moved_messages, "messages were moved from the direct message of an earlier account"),
        (
            report.messages_of_other_accounts,
            "messages keep the account of an earlier import as their author; to change that, withdraw that import, and \
             import again",
        ),
    ];
    let rows = corrections.iter().filter(|(count, _)| *count > 0);
    let rows = rows.map(|(count, what)| vec![count.to_string(), (*what).to_owned()]);
    print_section("Differences from earlier imports", &["count", "what"], rows.collect())
}

/// Describes the unusable records below a heading, if there are any.
pub(super) fn unusable_lines(unusable: &Unusable) -> Vec<String> {
    let mut lines = Vec::new();
    for records in &unusable.0 {
        lines.push(format!(" {} ({}):", records.reason, records.count));
        lines.extend(records.places.iter().take(MAX_ROWS).map(|place| format!("   {place}")));
        if records.count > MAX_ROWS as u64 {
            let hidden = records.count - MAX_ROWS as u64;
            lines.push(format!("   ... and {hidden} more; `hansard import check --output json` lists up to 1,000"));
        }
    }
    if !lines.is_empty() {
        lines.insert(0, "\nUnusable records, which are left out:".to_owned());
    }
    lines
}

pub(super) fn print_unusable(unusable: &Unusable) -> Result<()> {
    unusable_lines(unusable).iter().try_for_each(|line| print::line(line))
}

/// Returns a warning for each reason for which messages may be lost.
pub(super) fn loss_warnings(left_out: &[LeftOut]) -> impl Iterator<Item = String> {
    left_out.iter().filter_map(|LeftOut { reason, count, examples, .. }| match *reason {
        "unusable_records" => {
            Some(format!("Unusable records: {count}. Approving this import also approves leaving them out."))
        }
        "unlisted_messages" => Some(format!(
            "Messages that belong to no listed conversation: {count}, in {}. To import them, unpack the export, and \
             give each directory the name of its conversation.",
            examples.join(", ")
        )),
        _ => None,
    })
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

/// Adds an explanation to a reason. The cluster's own messages address a user, rather than an importing operator.
fn explain(reason: &str) -> String {
    let explanation = match Refusal::ALL.iter().find(|refusal| refusal.reason() == reason) {
        Some(Refusal::KeptApart) => "an information barrier separates the users".to_owned(),
        Some(Refusal::RoomExists) => "the conversation is private, but its room is public".to_owned(),
        Some(Refusal::AlreadyMember) => "the room has members whom the export does not list".to_owned(),
        Some(Refusal::ContactNeeded) => "the policy requires an approved contact between the users".to_owned(),
        Some(refusal) => refusal.to_string().split(':').next().unwrap_or_default().to_owned(),
        None if reason == "FILES_MISSING" => "the first copy stays until a run has its files".to_owned(),
        None => return reason.to_owned(),
    };
    format!("{reason}: {explanation}")
}
