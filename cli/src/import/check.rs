//! `hansard import check`: reports what an import would do, and changes nothing.

use anyhow::Result;
use hansard_importer::check::{self, Findings};
use hansard_importer::{Contents, Review, progress};

use super::args::{CheckArgs, ExportArgs};
use super::report;
use crate::connect::ConnectArgs;
use crate::exit::Failure;
use crate::output::print::{self, shell_word};
use crate::output::{Output, render};

pub(super) async fn run(options: &ConnectArgs, args: &CheckArgs) -> Result<()> {
    let input = args.export.input()?;
    let is_offline = args.offline || options.router.iter().all(String::is_empty);
    if is_offline && args.write_map.is_some() {
        return Err(Failure::usage("--write-map needs the cluster's accounts; set HANSARD_ROUTER or --router").into());
    }
    let client = if is_offline { None } else { Some(options.connect().await?) };
    let findings = check::run(client.as_ref(), &input, args.write_map.as_deref()).await?;
    match options.output {
        Output::Json => print::line(&serde_json::to_string(&findings)?),
        Output::Table => print_findings(&findings, &args.export),
    }
}

/// Returns a warning if a Slack export links to files that have not been downloaded.
pub(super) fn missing_files_warning(source: &str, missing: u64, args: &ExportArgs) -> Option<String> {
    let remedy = if source == "slack" {
        let directory = args.files.as_ref().map_or("DIR".into(), |directory| directory.to_string_lossy());
        let (file, directory) = (shell_word(&args.path().to_string_lossy()).into_owned(), shell_word(&directory));
        format!("Download them with `hansard import fetch {file} --files {directory}`, and pass the same --files here.")
    } else {
        "Make the export again with its attachments.".to_owned()
    };
    (missing > 0).then(|| format!("Missing files: {missing}. A later import can only add them in replies. {remedy}"))
}

fn print_findings(findings: &Findings, args: &ExportArgs) -> Result<()> {
    for (label, value) in summary(findings) {
        print::line(&format!("{label:<11}{}", render::printable(&value)))?;
    }
    if let Some(lines) = findings.review.as_ref().map(Review::match_lines).filter(|lines| !lines.is_empty()) {
        print::line(&format!("\n{}", lines.join("\n")))?;
    }
    let unmatched = findings.unmatched_users.as_deref().unwrap_or_default();
    let rows = unmatched.iter().map(|user| {
        let (email, reason) = (user.email.as_deref().unwrap_or_default(), user.reason.unwrap_or_default());
        [user.id.as_str(), &user.name, email, &user.messages.to_string(), reason].map(str::to_owned).to_vec()
    });
    report::print_section("Unmatched users", &["id", "name", "e-mail", "messages", "reason"], rows.collect())?;
    if let Some(review) = &findings.review {
        report::print_rooms_without_members(&review.rooms_without_members)?;
    }
    let rows = findings.access_changes.iter().map(|change| {
        let access = match (change.is_wider, change.is_correction) {
            (true, _) => "WIDER",
            (false, true) => "corrected",
            (false, false) => "narrower",
        };
        vec![access.to_owned(), change.name.clone(), change.description.clone()]
    });
    report::print_section("Changes of access", &["access", "name", "change"], rows.collect())?;
    let refusals = findings.expected_refusals.iter().flatten();
    let rows = refusals.map(|it| vec![it.room.clone(), it.reason.clone(), it.description.clone()]);
    report::print_section("Expected refusals", &["room", "reason", "explanation"], rows.collect())?;
    report::print_left_out(&findings.left_out)?;
    report::print_unusable(&findings.unusable_records)?;
    let rows = findings.existing_names.iter().flatten().map(|name| vec![name.clone()]);
    report::print_section("Channels whose name is already in use", &["name"], rows.collect())?;

    let mut notes: Vec<String> = report::loss_warnings(&findings.left_out).collect();
    if findings.contents.public_channels > 0 {
        notes.push(
            "Every employee can join the public rooms and read their history. To import them as private rooms \
             instead, pass --private."
                .to_owned(),
        );
    }
    if !unmatched.is_empty() {
        notes.push(
            "Create the accounts of unmatched users before the import, pass --create-accounts, or assign accounts with \
             --map. Otherwise they get their history only with a later import."
                .to_owned(),
        );
    }
    notes.extend(missing_files_warning(findings.source, findings.missing_files, args));
    if findings.existing_names.as_ref().is_some_and(|names| !names.is_empty()) {
        notes.push(
            "A channel is never merged into another room with the same name. Rename the existing room to avoid confusion."
                .to_owned(),
        );
    }
    notes.extend(findings.skipped.iter().map(|part| format!("Not checked: {part}.")));
    notes.push(format!("Nothing was changed. To request the import, run: {}", args.command_line("request")));
    notes.iter().try_for_each(|note| print::line(&format!("\n{}", render::printable(note))))
}

fn summary(findings: &Findings) -> Vec<(&'static str, String)> {
    let Contents { public_channels, private_channels, direct_messages, messages, replies, edited, .. } =
        findings.contents;
    let Contents { reactions, pins, files, file_bytes, .. } = findings.contents;
    let mut lines = vec![
        ("Export", format!("{}, workspace {}", findings.source, findings.workspace)),
        ("SHA-256", findings.sha256.clone()),
        ("Rooms", format!("{public_channels} public, {private_channels} private, {direct_messages} direct")),
        ("Messages", format!("{messages} (replies: {replies}, edited: {edited}, pinned: {pins})")),
        ("Reactions", reactions.to_string()),
        ("Files", format!("{files} ({:.1} MiB)", file_bytes as f64 / f64::from(1 << 20))),
    ];
    if let Some((first_us, last_us)) = findings.span_us {
        lines.push(("Written", format!("{} to {}", render::utc_time(first_us), render::utc_time(last_us))));
    }
    if let (Some(matched), Some(unmatched)) = (&findings.matched_users, &findings.unmatched_users) {
        let locked = unmatched.iter().filter(|user| user.gets_locked_account).count();
        let new = match matched.iter().filter(|user| user.gets_new_account).count() {
            0 => String::new(),
            count => format!(" (new accounts: {count})"),
        };
        let (matched, unmatched) = (matched.len(), unmatched.len());
        lines.push(("Users", format!("{matched} matched{new}, {unmatched} unmatched (locked accounts: {locked})")));
    }
    lines.extend(findings.mapping_sha256.clone().map(|hash| ("Mapping", hash)));
    lines.extend(findings.erased_by_retention.map(|erased| match erased {
        0 => ("Retention", "erases no message at once".to_owned()),
        _ => ("Retention", format!("ERASES {erased} of the messages at once, unless a legal hold covers them")),
    }));
    lines.push(("Duration", format!("about {}", progress::duration(findings.estimated_seconds))));
    lines
}
