//! Finds attachments that were added to an export or deleted from it. It relies on the verified lines, because a forger
//! can adjust `SHA256SUMS`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use anyhow::Result;
use hansard_domain::{FileState, ShardId, Verdict, file};
use hansard_export::attached::{FOLDER, attachment_path};
use hansard_export::{Manifest, shard_file_path, sums};
use serde::Deserialize;

use super::report::Report;

#[derive(Deserialize)]
struct Line {
    room: String,
    seq: u64,
    kind: String,
    target_seq: Option<u64>,
    content: LineContent,
}

#[derive(Deserialize)]
struct LineContent {
    files: Option<String>,
    verdict: Option<String>,
}

struct Attachment {
    path: String,
    /// The latest scan result among the exported entries.
    state: Option<FileState>,
}

/// Returns a finding for each attachment that is missing or was added. Adds anything that cannot be checked to
/// `report`.
pub(super) fn check(
    folder: &Path,
    manifest: &Manifest,
    shards: &[ShardId],
    report: &mut Report,
) -> Result<Vec<String>> {
    let mut remaining: BTreeSet<String> =
        sums::files(folder)?.into_iter().filter(|name| Path::new(name).starts_with(FOLDER)).collect();
    // A collection may omit any file, for example to mask it.
    let has_all_clean_files = folder.join(FOLDER).exists() && manifest.collection.is_none();
    let (mut findings, mut absent) = (Vec::new(), 0);
    for shard in shards.iter().filter(|shard| **shard != ShardId::META) {
        for Attachment { path, state } in read(&shard_file_path(folder, *shard))? {
            if remaining.remove(&path) {
                continue;
            }
            match state {
                Some(FileState::Clean) if has_all_clean_files => {
                    findings.push(format!("{path} is missing: it was deleted, or the exporter could not read it"));
                }
                Some(FileState::Clean) => absent += 1,
                None if !manifest.has_whole_rooms() => absent += 1,
                // Files that have not passed the scanner are never exported.
                _ => {}
            }
        }
    }
    if absent > 0 {
        report.unchecked.push(format!("{absent} attachments are absent: they were not exported, or were deleted"));
    }
    findings.extend(remaining.iter().map(|name| format!("{name} was added: no exported message has this attachment")));
    Ok(findings)
}

fn read(lines: &Path) -> Result<Vec<Attachment>> {
    let mut found: BTreeMap<(String, u64, usize), Attachment> = BTreeMap::new();
    for line in BufReader::new(File::open(lines)?).lines() {
        let Ok(Line { room, seq, kind, target_seq, content }) = serde_json::from_str::<Line>(&line?) else { continue };
        let files = content.files.map(|files| file::files(&files).unwrap_or_default()).unwrap_or_default();
        for (file, position) in files.into_iter().zip(1..) {
            let path = attachment_path(&room, seq, position, &file.name);
            found.insert((room.clone(), seq, position), Attachment { path, state: None });
        }
        if matches!(kind.as_str(), "file_judged" | "file_released")
            && let Some(verdict) = content.verdict.as_deref().and_then(Verdict::read)
            && let Some(attachment) = found.get_mut(&(room, target_seq.unwrap_or_default(), verdict.file))
        {
            attachment.state = Some(verdict.state);
        }
    }
    Ok(found.into_values().collect())
}
