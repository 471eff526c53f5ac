//! Checks the e-mail, HTML and RSMF files of releases 0.2.0 and 0.3.0.
//!
//! Each file is rendered again from the verified lines, in the layout of its release, and must match byte for byte.
//! Comparing selected fields would miss an extra header, a forged note or a style that hides a message.
//!
//! The output of this module must never change, so it shares no rendering code with the current exporter.

mod eml;
mod html;
mod mime;
mod names;
mod room;
mod rsmf;
mod wording;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Result;
use hansard_export::people::People;
use hansard_export::{LAYOUT, Manifest, sums};

use self::room::{Release, Room};

const _: () = assert!(LAYOUT == 1, "add the previous layout to this module, so that its exports still verify");

/// Returns a finding for each file of `formats` that differs, is missing or was added. Only exports of 0.3.0 have
/// `people`.
pub(super) fn compare(
    folder: &Path,
    manifest: &Manifest,
    people: Option<&People>,
    formats: &[&str],
) -> Result<Vec<String>> {
    let rooms = room::locate(folder, manifest)?;
    let files = sums::files(folder)?;
    let (release, people) = match people {
        Some(people) => (Release::V0_3, people.clone()),
        None if manifest.is_full_export() => (Release::V0_2, names::from_log(folder)?),
        None => (Release::V0_2, names::from_renderings(folder, manifest, &rooms, &files)?),
    };
    let is_rendering = |name: &String| name.split_once('/').is_some_and(|(format, _)| formats.contains(&format));
    let mut remaining: BTreeSet<String> = files.into_iter().filter(is_rendering).collect();
    let mut findings = Vec::new();
    let mut expect = |name: String, expected: String| -> Result<()> {
        let path = folder.join(&name);
        if !remaining.remove(&name) {
            findings.push(format!("{name} is missing"));
        } else if fs::metadata(&path)?.len() != expected.len() as u64 || fs::read(&path)? != expected.as_bytes() {
            findings.push(format!("{name} does not match the verified entries"));
        }
        Ok(())
    };
    let (mut index, mut preceding) = (html::Index::default(), 0);
    for location in &rooms {
        let (id, entries) = (location.id.as_str(), location.read(folder)?);
        let titles = wording::titles(release, manifest, &people, &entries);
        let room = Room { release, folder, manifest, people: &people, id, entries, titles, preceding };
        preceding += room.entries.len() as u64;
        if formats.contains(&"eml") {
            for entry in room.entries.iter().filter(|entry| eml::is_rendered(release, entry)) {
                expect(format!("eml/{id}/{:09}.eml", entry.seq), eml::render(&room, entry)?)?;
            }
        }
        if formats.contains(&"html") {
            expect(format!("html/{id}.html"), html::render(&room))?;
            index.add(&room);
        }
        if formats.contains(&"rsmf") {
            for day in rsmf::days(&room) {
                expect(format!("rsmf/{id}/{}-{:09}.rsmf", day[0].date(), day[0].seq), rsmf::render(&room, day)?)?;
            }
        }
    }
    if release == Release::V0_3 && formats.contains(&"html") {
        expect("html/index.html".to_owned(), index.render(folder, manifest, &people)?)?;
    }
    findings.extend(remaining.iter().map(|name| format!("{name} was added: no entry corresponds to it")));
    Ok(findings)
}
