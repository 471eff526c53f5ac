//! Determines the room names shown in pages and e-mails, as of each entry.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use hansard_domain::read::labels::placeholder;

use super::Entry;
use crate::Manifest;
use crate::people::People;

#[derive(Debug, Clone, Default)]
pub(super) struct Room {
    /// The name at the entry being written.
    pub(super) name: String,
    /// The name at the end of the export.
    pub(super) last_name: String,
    pub(super) is_direct: bool,
}

/// The names of all rooms of an export.
pub(super) struct Rooms<'a> {
    manifest: &'a Manifest,
    people: &'a People,
    /// The later names of each room, by the seq from which each applied.
    renamed: HashMap<String, BTreeMap<u64, String>>,
    current: HashMap<String, Room>,
}

impl<'a> Rooms<'a> {
    pub(super) fn new(manifest: &'a Manifest, people: &'a People) -> Self {
        let renamed = manifest.titles.iter().map(|(room, title)| (room.clone(), title.renamed.clone())).collect();
        Self { manifest, people, renamed, current: HashMap::new() }
    }

    /// Records the line if it renames a room. All lines are passed here before rendering, since a page's heading uses
    /// the last name.
    pub(super) fn add_line(&mut self, line: &str) {
        if line.contains("\"kind\":\"renamed\"")
            && let Ok(mut entry) = serde_json::from_str::<Entry>(line)
            && let Some(name) = entry.content.remove("name").or_else(|| erased_name(&entry))
        {
            self.renamed.entry(entry.room).or_default().insert(entry.seq, name);
        }
    }

    /// Returns the room's display information as of `entry`.
    pub(super) fn at(&mut self, entry: &Entry) -> &Room {
        let renamed = self.renamed.get(&entry.room);
        let name_at = |seq| Some(renamed?.range(..=seq).next_back()?.1);
        let room = self.current.entry(entry.room.clone()).or_insert_with(|| {
            let named_at = renamed.and_then(|names| names.keys().next().copied()).unwrap_or(u64::MAX);
            let (name, is_direct) = first_name(entry, self.manifest, self.people, named_at);
            Room { last_name: name_at(u64::MAX).unwrap_or(&name).clone(), name, is_direct }
        });
        if let Some(name) = name_at(entry.seq) {
            room.name.clone_from(name);
        }
        room
    }
}

/// Returns the placeholder for the room name in an erased entry.
fn erased_name(entry: &Entry) -> Option<String> {
    entry.room.parse().ok().filter(|_| entry.state == "erased").map(placeholder)
}

/// Returns a room's first name, and whether it is a direct message.
///
/// `entry` is the room's first exported entry, which in a partial export may not be the entry that named it. An unnamed
/// conversation is named after the users who joined before seq `named_at`.
fn first_name(entry: &Entry, manifest: &Manifest, people: &People, named_at: u64) -> (String, bool) {
    let (name, is_direct, is_group) = match manifest.titles.get(&entry.room) {
        _ if entry.kind == "room_created" => {
            if let Some(name) = erased_name(entry) {
                return (name, false);
            }
            let visibility = entry.visibility.as_deref();
            (entry.text("name"), visibility == Some("direct"), visibility == Some("group"))
        }
        Some(title) => (title.name.as_str(), title.is_direct, title.is_group),
        None => return (format!("Room {}", entry.room), false),
    };
    if !name.is_empty() {
        return (name.to_owned(), is_direct);
    }
    let periods = manifest.members.get(&entry.room).into_iter().flatten().filter(|period| period.from_seq < named_at);
    let members =
        periods.map(|period| period.person.as_str()).chain([entry.actor.as_str()]).chain(entry.person.as_deref());
    let mut names: Vec<String> =
        BTreeSet::from_iter(members).into_iter().map(|person| people.name(person, &entry.time)).collect();
    if is_group {
        names.sort_unstable();
        return (format!("Group DM with {}", names.join(", ")), false);
    }
    (format!("Direct messages between {}", names.join(" and ")), is_direct)
}
