//! `hansard import check`: reports what an import would do, and changes nothing.

use std::collections::HashSet;

use anyhow::Result;
use hansard_client::v1::RoomFilter;
use hansard_client::{Client, ClientError};
use hansard_import::ConversationKind;
use serde::Serialize;

use super::args::{CheckArgs, ExportArgs};
use super::mapping::{self, Mapping, Participant};
use super::progress;
use super::report::{self, LeftOut};
use super::retention::RetentionRules;
use super::review::Review;
use super::survey::{self, Contents, MISSING_FILES, Survey};
use crate::connect::ConnectArgs;
use crate::exit::Failure;
use crate::output::print::{self, shell_word};
use crate::output::{Output, render};
use crate::pages;

/// The rates for the estimate, with the importer and `hansard dev` on the same two cores.
const ITEMS_PER_SECOND: u64 = 10_000;
const ROOMS_PER_SECOND: u64 = 20;
const FILES_PER_SECOND: u64 = 20;
const FILE_BYTES_PER_SECOND: u64 = 20 << 20;

/// The result of a check. A part that was skipped is `None`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Findings<'a> {
    source: &'a str,
    workspace: &'a str,
    sha256: &'a str,
    #[serde(flatten)]
    contents: &'a Contents,
    first: Option<String>,
    last: Option<String>,
    mapping_sha256: Option<String>,
    matched_users: Option<Vec<UserFinding<'a>>>,
    unmatched_users: Option<Vec<UserFinding<'a>>>,
    #[serde(flatten)]
    review: Option<Review>,
    left_out: Vec<LeftOut>,
    existing_names: Option<Vec<&'a str>>,
    erased_by_retention: Option<u64>,
    estimated_seconds: u64,
    skipped: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct UserFinding<'a> {
    id: &'a str,
    name: &'a str,
    email: Option<&'a str>,
    messages: u64,
    /// The id of the matched account.
    account: Option<&'a str>,
    /// Why no account matches.
    reason: Option<&'a str>,
    gets_locked_account: bool,
}

pub(super) async fn run(options: &ConnectArgs, args: &CheckArgs) -> Result<()> {
    let overrides = mapping::read_overrides(args.export.map.as_deref())?;
    let is_offline = args.offline || options.router.iter().all(String::is_empty);
    if is_offline && args.write_map.is_some() {
        return Err(Failure::usage("--write-map needs the cluster's accounts; set HANSARD_ROUTER or --router").into());
    }
    let client = if is_offline { None } else { Some(options.connect().await?) };
    let mut skipped = Vec::new();
    let rules = match &client {
        None => {
            skipped.push("users, room names and retention, because no cluster was used".to_owned());
            None
        }
        Some(client) => match RetentionRules::fetch(client).await {
            Err(ClientError::Refused(detail)) => {
                skipped.push(format!("retention, because the rules cannot be read: {}", detail.message));
                None
            }
            rules => Some(rules?),
        },
    };
    let cutoffs_us = rules.as_ref().map(RetentionRules::cutoffs_us).unwrap_or_default();
    let (_, survey) = survey::read(&args.export, cutoffs_us).await?;
    let (mut mapping, mut existing_names) = (None, None);
    if let Some(client) = &client {
        mapping = Some(Mapping::fetch(client, &survey, &overrides).await?);
        existing_names = Some(find_existing_names(client, &survey).await?);
    }
    if let (Some(mapping), Some(path)) = (&mapping, &args.write_map) {
        mapping.write(path)?;
    }
    let time = |time_us: i64| survey::timestamp(time_us).to_string();
    let findings = Findings {
        source: survey.source,
        workspace: &survey.workspace,
        sha256: &survey.sha256,
        contents: &survey.contents,
        first: survey.span_us.map(|(first_us, _)| time(first_us)),
        last: survey.span_us.map(|(_, last_us)| time(last_us)),
        mapping_sha256: mapping.as_ref().map(|mapping| mapping.sha256(&survey)),
        matched_users: mapping.as_ref().map(|mapping| users(&survey, mapping, true)),
        unmatched_users: mapping.as_ref().map(|mapping| users(&survey, mapping, false)),
        review: mapping.as_ref().map(|mapping| Review::new(&survey, mapping)),
        left_out: report::left_out(&survey.omitted),
        existing_names,
        erased_by_retention: rules.zip(mapping.as_ref()).map(|(rules, mapping)| rules.expired(&survey, mapping)),
        estimated_seconds: estimate_s(&survey),
        skipped,
    };
    match options.output {
        Output::Json => print::line(&serde_json::to_string(&findings)?),
        Output::Table => findings.print(&survey, &args.export),
    }
}

/// Returns the matched or the unmatched users, those with the most messages first.
fn users<'a>(survey: &Survey, mapping: &'a Mapping, matched: bool) -> Vec<UserFinding<'a>> {
    let finding = |Participant { user, account, is_in_history, .. }: &'a Participant| UserFinding {
        id: &user.id,
        name: &user.name,
        email: user.email.as_deref(),
        messages: survey.authors.get(&user.id).map_or(0, |author| author.messages),
        account: account.as_ref().ok().map(|account| account.id.as_str()),
        reason: account.as_ref().err().copied(),
        gets_locked_account: account.is_err() && *is_in_history,
    };
    let mut users: Vec<_> = mapping.0.iter().filter(|it| it.account.is_ok() == matched).map(finding).collect();
    users.sort_by_key(|user| std::cmp::Reverse(user.messages));
    users
}

/// Returns the names of the channels for which the operator can see a room with the same name.
async fn find_existing_names<'a>(client: &Client, survey: &'a Survey) -> Result<Vec<&'a str>> {
    let mut existing = HashSet::new();
    for filter in [RoomFilter::Public, RoomFilter::Joined] {
        let rooms = pages::all(async |size, token| {
            client.list_rooms(filter, size, token).await.map(|page| (page.rooms, page.next_page_token))
        });
        existing.extend(rooms.await?.iter().map(|room| room.name.to_lowercase()));
    }
    let channels = survey.rooms.iter().map(|room| &room.conversation).filter(|it| it.kind != ConversationKind::Direct);
    Ok(channels.map(|channel| channel.name.as_str()).filter(|name| existing.contains(&name.to_lowercase())).collect())
}

fn estimate_s(survey: &Survey) -> u64 {
    let Contents { messages, reactions, pins, files, file_bytes, .. } = survey.contents;
    1 + (messages + reactions + pins) / ITEMS_PER_SECOND
        + survey.rooms.len() as u64 / ROOMS_PER_SECOND
        + files / FILES_PER_SECOND
        + file_bytes / FILE_BYTES_PER_SECOND
}

/// Returns a warning if a Slack export links to files that have not been downloaded.
pub(super) fn missing_files_warning(survey: &Survey, args: &ExportArgs) -> Option<String> {
    let missing = survey.omitted.count(MISSING_FILES);
    let remedy = if survey.source == "slack" {
        let directory = args.files.as_ref().map_or("DIR".into(), |directory| directory.to_string_lossy());
        let (file, directory) = (shell_word(&args.path().to_string_lossy()).into_owned(), shell_word(&directory));
        format!("Download them with `hansard import fetch {file} --files {directory}`, and pass the same --files here.")
    } else {
        "Make the export again with its attachments.".to_owned()
    };
    (missing > 0).then(|| format!("Missing files: {missing}. A message does not get its files later. {remedy}"))
}

impl Findings<'_> {
    fn print(&self, survey: &Survey, args: &ExportArgs) -> Result<()> {
        for (label, value) in self.summary(survey) {
            print::line(&format!("{label:<11}{}", render::printable(&value)))?;
        }
        if let Some(lines) = self.review.as_ref().map(Review::match_lines).filter(|lines| !lines.is_empty()) {
            print::line(&format!("\n{}", lines.join("\n")))?;
        }
        let unmatched = self.unmatched_users.as_deref().unwrap_or_default();
        let rows = unmatched.iter().map(|user| {
            let (email, reason) = (user.email.unwrap_or_default(), user.reason.unwrap_or_default());
            [user.id, user.name, email, &user.messages.to_string(), reason].map(str::to_owned).to_vec()
        });
        report::print_section("Unmatched users", &["id", "name", "e-mail", "messages", "reason"], rows.collect())?;
        if let Some(review) = &self.review {
            report::print_rooms_without_members(&review.rooms_without_members)?;
        }
        report::print_left_out(&self.left_out)?;
        let rows = self.existing_names.iter().flatten().map(|name| vec![(*name).to_owned()]);
        report::print_section("Channels whose name is already in use", &["name"], rows.collect())?;

        let mut notes = Vec::new();
        if self.contents.public_channels > 0 {
            notes.push(
                "Every employee can join the public rooms and read their history. To import them as private rooms \
                 instead, pass --private."
                    .to_owned(),
            );
        }
        if !unmatched.is_empty() {
            notes.push(
                "Create the accounts of unmatched users before the import, or assign accounts with --map. History is \
                 not reassigned later."
                    .to_owned(),
            );
        }
        notes.extend(missing_files_warning(survey, args));
        if self.existing_names.as_ref().is_some_and(|names| !names.is_empty()) {
            notes.push(
                "A channel is never merged into a room with the same name, unless an earlier import of this workspace \
                 created that room. Rename the existing room to avoid confusion."
                    .to_owned(),
            );
        }
        notes.extend(self.skipped.iter().map(|part| format!("Not checked: {part}.")));
        notes.push(format!("Nothing was changed. To request the import, run: {}", args.command_line("request")));
        notes.iter().try_for_each(|note| print::line(&format!("\n{}", render::printable(note))))
    }

    fn summary(&self, survey: &Survey) -> Vec<(&'static str, String)> {
        let Contents { public_channels, private_channels, direct_messages, messages, replies, edited, .. } =
            self.contents;
        let Contents { reactions, pins, files, file_bytes, .. } = self.contents;
        let mut lines = vec![
            ("Export", format!("{}, workspace {}", self.source, self.workspace)),
            ("SHA-256", self.sha256.to_owned()),
            ("Rooms", format!("{public_channels} public, {private_channels} private, {direct_messages} direct")),
            ("Messages", format!("{messages} (replies: {replies}, edited: {edited}, pinned: {pins})")),
            ("Reactions", reactions.to_string()),
            ("Files", format!("{files} ({:.1} MiB)", *file_bytes as f64 / f64::from(1 << 20))),
        ];
        if let Some((first_us, last_us)) = survey.span_us {
            lines.push(("Written", format!("{} to {}", render::utc_time(first_us), render::utc_time(last_us))));
        }
        if let (Some(matched), Some(unmatched)) = (&self.matched_users, &self.unmatched_users) {
            let locked = unmatched.iter().filter(|user| user.gets_locked_account).count();
            let (matched, unmatched) = (matched.len(), unmatched.len());
            lines.push(("Users", format!("{matched} matched, {unmatched} unmatched (locked accounts: {locked})")));
        }
        lines.extend(self.mapping_sha256.clone().map(|hash| ("Mapping", hash)));
        lines.extend(self.erased_by_retention.map(|erased| match erased {
            0 => ("Retention", "erases no message at once".to_owned()),
            _ => ("Retention", format!("ERASES {erased} of the messages at once, unless a legal hold covers them")),
        }));
        lines.push(("Duration", format!("about {}", progress::duration(self.estimated_seconds))));
        lines
    }
}
