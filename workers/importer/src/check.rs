//! Predicts what an import would do, and changes nothing.

use std::collections::HashSet;
use std::path::Path;

use anyhow::Result;
use hansard_client::v1::RoomFilter;
use hansard_client::{Client, ClientError, pages};
use hansard_import::{ConversationKind, Unusable};
use serde::Serialize;

use super::access::{self, AccessChange, ExpectedRefusal};
use super::approval;
use super::earlier::Earlier;
use super::input::Input;
use super::mapping::{Mapping, Participant};
use super::report::{self, LeftOut};
use super::retention::RetentionRules;
use super::review::Review;
use super::survey::{self, Contents, Survey};

/// The rates for the estimate, with the importer and `hansard dev` on the same two cores.
const ITEMS_PER_SECOND: u64 = 10_000;
const ROOMS_PER_SECOND: u64 = 20;
const FILES_PER_SECOND: u64 = 20;
const FILE_BYTES_PER_SECOND: u64 = 20 << 20;

/// The result of a check. A part that was skipped is `None`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Findings {
    pub source: &'static str,
    pub workspace: String,
    pub sha256: String,
    #[serde(flatten)]
    pub contents: Contents,
    pub first: Option<String>,
    pub last: Option<String>,
    pub mapping_sha256: Option<String>,
    pub matched_users: Option<Vec<UserFinding>>,
    pub unmatched_users: Option<Vec<UserFinding>>,
    #[serde(flatten)]
    pub review: Option<Review>,
    pub left_out: Vec<LeftOut>,
    pub unusable_records: Unusable,
    pub access_changes: Vec<AccessChange>,
    pub expected_refusals: Option<Vec<ExpectedRefusal>>,
    pub existing_names: Option<Vec<String>>,
    pub erased_by_retention: Option<u64>,
    pub estimated_seconds: u64,
    pub skipped: Vec<String>,
    /// The times `first` and `last`, in microseconds UTC.
    #[serde(skip)]
    pub span_us: Option<(i64, i64)>,
    /// The number of attachments whose content the export lacks.
    #[serde(skip)]
    pub missing_files: u64,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct UserFinding {
    pub id: String,
    pub name: String,
    pub email: Option<String>,
    pub messages: u64,
    /// The id of the matched account.
    pub account: Option<String>,
    /// Why no account matches.
    pub reason: Option<&'static str>,
    pub gets_locked_account: bool,
    /// Whether the import creates the account, which the user's first sign-in claims.
    pub gets_new_account: bool,
}

/// Checks an export. With a `client`, it also checks the export against the cluster, and writes the mapping of users to
/// the new file `write_map`.
pub async fn run(client: Option<&Client>, input: &Input, write_map: Option<&Path>) -> Result<Findings> {
    let mut skipped = Vec::new();
    let rules = match client {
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
    let (_, survey) = survey::read(input, cutoffs_us).await?;
    let (mut mapping, mut existing_names, mut expected_refusals) = (None, None, None);
    let mut access_changes = access::changes(&survey, None);
    if let Some(client) = client {
        let earlier = match approval::all(client).await {
            Ok(imports) => Earlier::fetch(client, &survey, &imports).await,
            Err(error) => Err(error),
        };
        let (earlier, is_operator) = match earlier {
            Err(error) if matches!(error.downcast_ref(), Some(ClientError::Refused(_))) => {
                skipped.push(format!("earlier imports and the policy, because they cannot be read: {error}"));
                (Earlier::unknown(client, &survey).await?, false)
            }
            earlier => (earlier?, true),
        };
        let mapping = &*mapping.insert(Mapping::new(&survey, &earlier, input)?);
        let mut imported = HashSet::new();
        access_changes = access::changes(&survey, Some((mapping, &earlier)));
        if is_operator {
            let preview = access::preview(client, &survey, mapping, &earlier).await?;
            if preview.is_unsupported {
                skipped.push("the policy and existing rooms, because the cluster runs an older release".to_owned());
            }
            access_changes.extend(preview.changes);
            (expected_refusals, imported) = (Some(preview.refusals), preview.imported);
        }
        let public = room_names(client, RoomFilter::Public, &imported).await?;
        let joined = room_names(client, RoomFilter::Joined, &imported).await?;
        let channels =
            survey.rooms.iter().map(|room| &room.conversation).filter(|it| it.kind != ConversationKind::Direct);
        let is_in_use = |name: &String| [&public, &joined].iter().any(|names| names.contains(&name.to_lowercase()));
        existing_names = Some(channels.map(|channel| channel.name.clone()).filter(is_in_use).collect());
    }
    if let (Some(mapping), Some(path)) = (&mapping, write_map) {
        mapping.write(path)?;
    }
    let time = |time_us: i64| survey::timestamp(time_us).to_string();
    Ok(Findings {
        first: survey.span_us.map(|(first_us, _)| time(first_us)),
        last: survey.span_us.map(|(_, last_us)| time(last_us)),
        mapping_sha256: mapping.as_ref().map(|mapping| mapping.sha256(&survey)),
        matched_users: mapping.as_ref().map(|mapping| users(&survey, mapping, true)),
        unmatched_users: mapping.as_ref().map(|mapping| users(&survey, mapping, false)),
        review: mapping.as_ref().map(|mapping| Review::new(&survey, mapping)),
        left_out: report::left_out(&survey.omitted),
        access_changes,
        expected_refusals,
        existing_names,
        erased_by_retention: rules.zip(mapping.as_ref()).map(|(rules, mapping)| rules.expired(&survey, mapping)),
        estimated_seconds: estimate_s(&survey),
        skipped,
        missing_files: survey.missing_files(),
        span_us: survey.span_us,
        source: survey.source,
        workspace: survey.workspace,
        sha256: survey.sha256,
        contents: survey.contents,
        unusable_records: survey.unusable,
    })
}

/// Returns the matched or the unmatched users, those with the most messages first.
fn users(survey: &Survey, mapping: &Mapping, matched: bool) -> Vec<UserFinding> {
    let finding = |Participant { user, account, is_in_history, is_new, .. }: &Participant| UserFinding {
        id: user.id.clone(),
        name: user.name.clone(),
        email: user.email.clone(),
        messages: survey.authors.get(&user.id).map_or(0, |author| author.messages),
        account: account.as_ref().ok().map(|account| account.id.clone()),
        reason: account.as_ref().err().copied(),
        gets_locked_account: account.is_err() && *is_in_history,
        gets_new_account: *is_new,
    };
    let mut users: Vec<_> = mapping.0.iter().filter(|it| it.account.is_ok() == matched).map(finding).collect();
    users.sort_by_key(|user| std::cmp::Reverse(user.messages));
    users
}

/// Returns the names of rooms, in lower case.
async fn room_names(client: &Client, filter: RoomFilter, except: &HashSet<String>) -> Result<HashSet<String>> {
    let rooms = pages::all(async |size, token| {
        client.list_rooms(filter, size, token).await.map(|page| (page.rooms, page.next_page_token))
    });
    Ok(rooms.await?.iter().filter(|room| !except.contains(&room.id)).map(|room| room.name.to_lowercase()).collect())
}

fn estimate_s(survey: &Survey) -> u64 {
    let Contents { messages, reactions, pins, files, file_bytes, .. } = survey.contents;
    1 + (messages + reactions + pins) / ITEMS_PER_SECOND
        + survey.rooms.len() as u64 / ROOMS_PER_SECOND
        + files / FILES_PER_SECOND
        + file_bytes / FILE_BYTES_PER_SECOND
}
