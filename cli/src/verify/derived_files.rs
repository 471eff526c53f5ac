//! Checks what an export derives from its lines, and people read first: attachments, e-mails, pages, RSMF, names, and
//! the state in each line.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use hansard_domain::ShardId;
use hansard_export::formats;
use hansard_export::people::{NAME, People, named_in};
use hansard_export::{Manifest, RELEASE, attached, file_of, sums};

use super::report::Report;
use crate::export::changes::{self, Expected};
use crate::export::profiles;

/// Compares the derived files with the lines.
pub(super) fn check(folder: &Path, manifest: &Manifest, report: &mut Report) -> Result<()> {
    // Where lines are wrong, all that is made of them is, too.
    if !report.wrong.is_empty() {
        return Ok(());
    }
    let shards: Vec<ShardId> = manifest.shards.keys().map(|shard| shard.parse()).collect::<Result<_, _>>()?;
    let of_rooms = || shards.iter().copied().filter(|shard| *shard != ShardId::META);
    for shard in of_rooms() {
        states(folder, manifest, shard, report)?;
    }
    if shards.contains(&ShardId::META) {
        profile_erasures(folder, manifest, report)?;
    }
    let (mut present, mut wrong) = (BTreeMap::new(), Vec::new());
    for shard in of_rooms() {
        let (there, mut other) = attached::there(folder, shard)?;
        present.insert(shard, there);
        wrong.append(&mut other);
    }
    let is_ours = !manifest.release.is_empty();
    if is_ours {
        wrong.extend(sums::check(folder, &manifest.sums)?);
        report.signed.push(format!("SHA-256 of {}, which covers all files: {}", sums::NAME, manifest.sums));
    }
    let people = People::open(folder)?;
    if let Some(people) = people.as_ref().filter(|_| wrong.is_empty()) {
        let mut named = named_in(folder, shards.iter().copied())?;
        named.extend(manifest.members.values().flatten().map(|spell| spell.person.clone()));
        let is_other = manifest.is_whole() && profiles::directory(folder)?.people(Some(&named)) != *people;
        if is_other || people.newest() != manifest.people {
            wrong.push(format!("{NAME} does not match the user data in the entries"));
        } else if !manifest.is_whole() {
            let what =
                "user names, and the members of partially exported rooms, are reported by the cluster and not proved";
            report.unchecked.push(what.to_owned());
            if manifest.numbers.is_some() || !manifest.remarks.is_empty() {
                let what = "production numbers, notes and tags were added by the exporter and are not proved";
                report.unchecked.push(what.to_owned());
            }
        }
        if manifest.release == RELEASE {
            wrong.extend(formats::compare(folder, manifest, people, &present)?);
        }
    }
    if manifest.release != RELEASE && ["eml", "html", "rsmf"].iter().any(|name| folder.join(name).exists()) {
        let what = "the e-mail, HTML and RSMF files were written by another release and were not checked; rely on the JSON \
             Lines files";
        report.unchecked.push(what.to_owned());
    }
    if !is_ours && folder.join("files").exists() {
        report
            .unchecked
            .push("the attached files match their messages, but missing files cannot be detected".to_owned());
    }
    report.wrong.extend(wrong.into_iter().map(|what| format!("{what}; request the export again")));
    Ok(())
}

/// Checks that each profile entry without content was erased by a later entry.
fn profile_erasures(folder: &Path, manifest: &Manifest, report: &mut Report) -> Result<()> {
    for index in profiles::unexplained(folder)? {
        let what = format!("{}.jsonl, entry {index}: the content is missing", ShardId::META);
        if manifest.is_whole() {
            report.wrong.push(format!("{what}, but no entry records an erasure; request the export again"));
        } else {
            report.unchecked.push(format!("{what}, and this partial export does not contain its erasure entry"));
        }
    }
    Ok(())
}

/// Compares what lines say has become of their entries with the entries that changed them.
fn states(folder: &Path, manifest: &Manifest, shard: ShardId, report: &mut Report) -> Result<()> {
    let (mut gone, mut earlier) = (0, 0);
    for differs in changes::compare(&file_of(folder, shard), manifest.has_whole_rooms())? {
        let place = format!("{shard}.jsonl, seq {} of room {}", differs.seq, differs.room);
        match differs.due {
            Expected::Text if manifest.has_whole_rooms() => report.wrong.push(format!(
                "{place}: the text is missing, but no entry records an erasure: it was removed. Request the export \
                 again"
            )),
            Expected::Text => gone += 1,
            // Earlier releases went on with an export, and left lines as they were.
            Expected::State { was_so: true, .. } if manifest.release.is_empty() => earlier += 1,
            Expected::State { due, .. } => {
                let by = |seq| if seq > 0 { format!(" by {seq}") } else { String::new() };
                report.wrong.push(format!(
                    "{place}: marked as {}{}, but the other entries show that it is {}{}; request the export again",
                    differs.stated.state,
                    by(differs.stated.changed_by),
                    due.state,
                    by(due.changed_by),
                ));
            }
        }
    }
    if gone > 0 {
        let what =
            "texts are missing and marked as erased, but this partial export does not contain the erasure entries";
        report.unchecked.push(format!("shard {shard}: {gone} {what}; request an export of the complete rooms"));
    }
    if earlier > 0 {
        let what = "lines have an outdated `state`; later lines record the changes";
        report.unchecked.push(format!("shard {shard}: {earlier} {what}"));
    }
    Ok(())
}
