//! Verifies the parts of an export that are derived from its lines, and that reviewers usually read: attachments,
//! e-mails, HTML pages, RSMF files, user names, and each line's state.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use hansard_domain::ShardId;
use hansard_export::formats;
use hansard_export::people::{NAME, People, named_in};
use hansard_export::{LAYOUT, Manifest, attached, shard_file_path, sums};
use hansard_exporter::changes::{self, Expected};
use hansard_exporter::profiles;

use super::report::Report;
use super::{attachments, legacy};

const FORMATS: [&str; 3] = ["eml", "html", "rsmf"];

pub(super) fn check(folder: &Path, manifest: &Manifest, report: &mut Report) -> Result<()> {
    // If the lines are invalid, there is no point in checking the files derived from them.
    if !report.findings.is_empty() {
        return Ok(());
    }
    let shards: Vec<ShardId> = manifest.shards.keys().map(|shard| shard.parse()).collect::<Result<_, _>>()?;
    let room_shards = || shards.iter().copied().filter(|shard| *shard != ShardId::META);
    for shard in room_shards() {
        check_states(folder, manifest, shard, report)?;
    }
    for shard in &shards {
        check_erasures_outside_rooms(folder, manifest, *shard, report)?;
    }
    let (mut present, mut findings) = (BTreeMap::new(), Vec::new());
    for shard in room_shards() {
        let (attachments, mut mismatches) = attached::check_present(folder, shard)?;
        present.insert(shard, attachments);
        findings.append(&mut mismatches);
    }
    findings.extend(attachments::check(folder, manifest, &shards, report)?);
    if !manifest.release.is_empty() || !manifest.sums.is_empty() {
        findings.extend(sums::check(folder, &manifest.sums)?);
        report.details.push(format!("SHA-256 of {}, which covers all files: {}", sums::NAME, manifest.sums));
    }
    let people = People::open(folder)?;
    if let Some(people) = people.as_ref().filter(|_| findings.is_empty()) {
        let mut named = named_in(folder, shards.iter().copied())?;
        named.extend(manifest.members.values().flatten().map(|period| period.person.clone()));
        let differs = manifest.is_full_export() && profiles::directory(folder)?.people(Some(&named)) != *people;
        if differs || people.newest() != manifest.people {
            findings.push(format!("{NAME} does not match the user data in the entries"));
        } else if !manifest.is_full_export() {
            let what =
                "user names, and the members of partially exported rooms, are reported by the cluster and not proved";
            report.unchecked.push(what.to_owned());
            if manifest.numbers.is_some() || !manifest.remarks.is_empty() {
                let what = "production numbers, notes and tags were added by the exporter and are not proved";
                report.unchecked.push(what.to_owned());
            }
        }
    }
    findings.extend(irregularities(folder, manifest));
    if findings.is_empty() {
        findings = check_renderings(folder, manifest, people.as_ref(), &present, report)?;
    }
    if let found @ [first, ..] = stray_files(folder, manifest)?.as_slice() {
        let count = found.len();
        report
            .unchecked
            .push(format!("{count} files look like evidence but are not part of the export, such as {first:?}"));
    }
    if folder.join("unsaid.jsonl").metadata().is_ok_and(|file| file.len() > 0) {
        report
            .unchecked
            .push("the held messages in unsaid.jsonl are not in the audit log and are not proved".to_owned());
    }
    report.findings.extend(findings.into_iter().map(|what| format!("{what}; request the export again")));
    Ok(())
}

/// Finds e-mail, HTML, RSMF and JSON Lines files that no comparison covers, because they are hidden or in another
/// directory.
fn stray_files(folder: &Path, manifest: &Manifest) -> Result<Vec<String>> {
    let listed = sums::files(folder)?;
    let is_covered = |name: &String| match name.split_once('/') {
        Some(("proof", rest)) => rest == "meta.jsonl",
        Some(_) => listed.binary_search(name).is_ok(),
        None => name.strip_suffix(".jsonl").is_some_and(|stem| stem == "unsaid" || manifest.shards.contains_key(stem)),
    };
    let (mut found, mut directories) = (Vec::new(), vec![String::new()]);
    while let Some(directory) = directories.pop() {
        // A volume's own directories, such as `lost+found`, may be unreadable.
        let Ok(entries) = folder.join(&directory).read_dir() else { continue };
        for entry in entries {
            let entry = entry?;
            let name = format!("{directory}{}", entry.file_name().to_string_lossy());
            let extension = name.rsplit('.').next().unwrap_or_default().to_lowercase();
            if entry.file_type()?.is_dir() {
                directories.push(name + "/");
            } else if matches!(extension.as_str(), "eml" | "htm" | "html" | "rsmf" | "jsonl") && !is_covered(&name) {
                found.push(name);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Checks that a later entry records each erasure outside rooms.
fn check_erasures_outside_rooms(folder: &Path, manifest: &Manifest, shard: ShardId, report: &mut Report) -> Result<()> {
    for index in profiles::unexplained(folder, shard)? {
        let what = format!("{shard}.jsonl, entry {index}: the content is missing");
        if manifest.is_full_export() {
            report.findings.push(format!("{what}, but no entry records an erasure; request the export again"));
        } else {
            report.unchecked.push(format!("{what}, and this partial export does not contain its erasure entry"));
        }
    }
    Ok(())
}

/// Finds anomalies that no exporter produces, and that could let forged content pass the file comparison.
fn irregularities(folder: &Path, manifest: &Manifest) -> Vec<String> {
    let links = FORMATS.into_iter().chain([attached::FOLDER]).filter(|name| folder.join(name).is_symlink());
    let mut findings: Vec<String> = links.map(|name| format!("{name} was replaced with a symbolic link")).collect();
    if manifest.has_whole_rooms() && !manifest.titles.is_empty() {
        findings.push("room names were added to manifest.json".to_owned());
    }
    if manifest.collection.is_none() && (manifest.numbers.is_some() || !manifest.remarks.is_empty()) {
        findings.push("production numbers, notes or tags were added to manifest.json".to_owned());
    }
    if !manifest.people.is_empty() && !folder.join(NAME).exists() {
        findings.push(format!("{NAME} is missing"));
    }
    findings
}

/// Compares the e-mail, HTML and RSMF files with the lines. The manifest is not signed, so it may select the layout but
/// never disable the comparison.
fn check_renderings(
    folder: &Path,
    manifest: &Manifest,
    people: Option<&People>,
    present: &BTreeMap<ShardId, attached::Present>,
    report: &mut Report,
) -> Result<Vec<String>> {
    let included: Vec<&str> = FORMATS.into_iter().filter(|name| folder.join(name).is_dir()).collect();
    if included.is_empty() {
        return Ok(Vec::new());
    }
    if people.is_none() && !manifest.is_full_export() {
        let what = "user names and addresses are not proved, because this partial export has no account data";
        report.unchecked.push(what.to_owned());
    }
    let findings = match (manifest.layout, people) {
        (0, _) => legacy::compare(folder, manifest, people, &included)?,
        (LAYOUT, Some(people)) => formats::compare(folder, manifest, people, present)?,
        (LAYOUT, None) => vec![format!("{NAME} is missing")],
        (layout, _) => vec![format!(
            "manifest.json has the unknown layout {layout}: it was changed, or verification needs a later release"
        )],
    };
    if findings.is_empty() {
        report.details.push(format!("the files in these formats match the entries: {}", included.join(", ")));
    }
    Ok(findings)
}

/// Compares each line's stated state with the entries that changed it.
fn check_states(folder: &Path, manifest: &Manifest, shard: ShardId, report: &mut Report) -> Result<()> {
    let (mut unexplained, mut outdated) = (0, 0);
    for mismatch in changes::compare(&shard_file_path(folder, shard), manifest.has_whole_rooms())? {
        let place = format!("{shard}.jsonl, seq {} of room {}", mismatch.seq, mismatch.room);
        match mismatch.expected {
            Expected::Text if manifest.has_whole_rooms() => report.findings.push(format!(
                "{place}: the text is missing, but no entry records an erasure: it was removed. Request the export \
                 again"
            )),
            Expected::Text => unexplained += 1,
            // Earlier releases did not update existing lines when they resumed an export.
            Expected::State { is_outdated: true, .. } if manifest.release.is_empty() && manifest.people.is_empty() => {
                outdated += 1
            }
            Expected::State { expected: due, .. } => {
                let by = |seq| if seq > 0 { format!(" by {seq}") } else { String::new() };
                report.findings.push(format!(
                    "{place}: marked as {}{}, but the other entries show that it is {}{}; request the export again",
                    mismatch.stated.state,
                    by(mismatch.stated.changed_by),
                    due.state,
                    by(due.changed_by),
                ));
            }
        }
    }
    if unexplained > 0 {
        let what =
            "texts are missing and marked as erased, but this partial export does not contain the erasure entries";
        report.unchecked.push(format!("shard {shard}: {unexplained} {what}; request an export of the complete rooms"));
    }
    if outdated > 0 {
        let what = "lines have an outdated `state`; later lines record the changes";
        report.unchecked.push(format!("shard {shard}: {outdated} {what}"));
    }
    Ok(())
}
