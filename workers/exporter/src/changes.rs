//! Derives each entry's final state from the edits, redactions and erasures among an export's lines.
//!
//! A changed entry's own line repeats that state in `state` and `changed_by_seq`. These fields are not hashed, so they
//! are trusted only as far as the other lines confirm them.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, BufWriter, Write};
use std::path::Path;

use anyhow::{Context, Result};
use hansard_domain::Kind;
use hansard_domain::content::seqs;
use serde::Deserialize;
use serde::de::IgnoredAny;

/// The state fields of an entry's line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EntryState {
    /// `shown`, `edited`, `redacted` or `erased`.
    pub state: String,
    /// The seq of the entry that last changed this entry, or 0.
    pub changed_by: u64,
}

/// An entry whose stated state differs from the state that the other lines imply.
#[derive(Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub room: String,
    pub seq: u64,
    pub stated: EntryState,
    pub expected: Expected,
}

/// The expectation that a mismatched line violates.
#[derive(Debug, PartialEq, Eq)]
pub enum Expected {
    /// The line should have the state `expected`. `is_outdated` is true if the stated state was correct at an earlier
    /// time.
    State { expected: EntryState, is_outdated: bool },
    /// The line should have its text, since no entry records an erasure.
    Text,
}

#[derive(Deserialize)]
struct Line<'a> {
    #[serde(borrow)]
    room: Option<&'a str>,
    seq: Option<u64>,
    kind_number: Option<u16>,
    target_seq: Option<u64>,
    state: String,
    #[serde(default)]
    changed_by_seq: u64,
    commitment: Option<&'a str>,
    blackened: Option<IgnoredAny>,
    #[serde(default)]
    content: Content,
}

#[derive(Default, Deserialize)]
struct Content {
    gone: Option<String>,
}

/// An edit, or an entry that was changed or is marked as changed.
struct Entry {
    stated: EntryState,
    /// For an edit, the seq of the edited message.
    edits: Option<u64>,
    is_message: bool,
    has_text: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    Edit,
    Redaction,
    Erasure,
}

#[derive(Default)]
struct Room {
    /// Keyed by seq. Omits unchanged entries, which are the majority.
    entries: BTreeMap<u64, Entry>,
    /// Maps an entry's seq to the seq and kind of its latest change.
    changes: HashMap<u64, (u64, Change)>,
}

/// Finds the mismatches in a shard's file. `has_whole_rooms` means that the file has all entries of its rooms, so no
/// change is missing.
pub fn compare(path: &Path, has_whole_rooms: bool) -> Result<Vec<Mismatch>> {
    let mut rooms: BTreeMap<String, Room> = BTreeMap::new();
    let file = BufReader::new(File::open(path).with_context(|| format!("cannot open {}", path.display()))?);
    for line in file.lines() {
        let line = line.with_context(|| format!("cannot read {}", path.display()))?;
        // Malformed lines are reported elsewhere, and entries outside rooms have no changes.
        let Ok(line) = serde_json::from_str::<Line<'_>>(&line) else { continue };
        if let (Some(room), Some(seq), Some(kind)) = (line.room, line.seq, line.kind_number.and_then(Kind::from_number))
        {
            if !rooms.contains_key(room) {
                rooms.insert(room.to_owned(), Room::default());
            }
            rooms.get_mut(room).expect("inserted above").add_line(seq, kind, &line);
        }
    }
    let mismatches = |(room, found): (String, Room)| {
        let mismatches = found.mismatches(has_whole_rooms).into_iter();
        mismatches.map(move |(seq, stated, expected)| Mismatch { room: room.clone(), seq, stated, expected })
    };
    Ok(rooms.into_iter().flat_map(mismatches).collect())
}

impl Room {
    fn add_line(&mut self, seq: u64, kind: Kind, line: &Line<'_>) {
        match (kind, line.target_seq) {
            (Kind::Edit, Some(target)) => self.change(target, seq, Change::Edit),
            (Kind::Redaction, Some(target)) => self.change(target, seq, Change::Redaction),
            (Kind::Erased | Kind::Expired, _) => {
                for erased in line.content.gone.as_deref().and_then(seqs).unwrap_or_default() {
                    self.change(erased, seq, Change::Erasure);
                }
            }
            _ => {}
        }
        let has_text = line.commitment.is_none() || line.blackened.is_some();
        let edits = line.target_seq.filter(|_| kind.is_part_of_target());
        if line.state != "shown" || line.changed_by_seq > 0 || !has_text || edits.is_some() {
            let stated = EntryState { state: line.state.clone(), changed_by: line.changed_by_seq };
            self.entries.insert(seq, Entry { stated, edits, is_message: kind.is_written(), has_text });
        }
    }

    fn change(&mut self, target: u64, by: u64, change: Change) {
        let newest = self.changes.entry(target).or_insert((by, change));
        // An erasure is final: no later change replaces it.
        if newest.1 != Change::Erasure {
            *newest = (by, change);
        }
    }

    fn mismatches(mut self, has_whole_rooms: bool) -> Vec<(u64, EntryState, Expected)> {
        let shown = || EntryState { state: "shown".to_owned(), changed_by: 0 };
        for target in
            self.changes.iter().filter(|(_, (_, change))| *change != Change::Erasure).map(|(target, _)| *target)
        {
            // Only messages are edited or redacted. In a partial export the target may be absent, so it is not checked.
            if has_whole_rooms {
                let entry = || Entry { stated: shown(), edits: None, is_message: true, has_text: true };
                self.entries.entry(target).or_insert_with(entry);
            }
        }
        let mut found = Vec::new();
        for (seq, entry) in &self.entries {
            let change = self.changes.get(seq).copied();
            let of_message = entry.edits.and_then(|message| self.changes.get(&message).copied());
            let erased =
                |change: Option<(u64, Change)>| change.is_some_and(|(by, of)| of == Change::Erasure && by > *seq);
            if !entry.has_text {
                if !erased(change) && !erased(of_message) {
                    found.push((*seq, entry.stated.clone(), Expected::Text));
                    continue;
                }
            } else if erased(change) || erased(of_message) {
                // The text was exported before it was erased, so the line is kept as it is.
                continue;
            }
            let expected = match (entry.has_text, change, of_message) {
                (false, Some((by, _)), _) if entry.is_message => {
                    EntryState { state: "erased".to_owned(), changed_by: by }
                }
                (false, ..) => EntryState { state: "erased".to_owned(), changed_by: 0 },
                (true, Some((by, Change::Edit)), _) => EntryState { state: "edited".to_owned(), changed_by: by },
                (true, Some((by, _)), _) => EntryState { state: "redacted".to_owned(), changed_by: by },
                (true, None, Some((_, Change::Redaction))) => {
                    EntryState { state: "redacted".to_owned(), changed_by: 0 }
                }
                (true, None, _) => shown(),
            };
            if expected == entry.stated || !has_whole_rooms && self.is_plausible(*seq, entry, change) {
                continue;
            }
            let is_edit = |by: u64| self.entries.get(&by).is_some_and(|edit| edit.edits == Some(*seq));
            let is_outdated =
                entry.stated == shown() || entry.stated.state == "edited" && is_edit(entry.stated.changed_by);
            found.push((*seq, entry.stated.clone(), Expected::State { expected, is_outdated }));
        }
        found
    }

    /// Whether the stated state is plausible in a partial export, which omits changes that other users made.
    fn is_plausible(&self, seq: u64, entry: &Entry, change: Option<(u64, Change)>) -> bool {
        let by = entry.stated.changed_by;
        let is_later = by > change.map_or(seq, |(newest, _)| newest);
        let hidden_with_message = entry.edits.is_some() && entry.stated.state == "redacted";
        is_later && !self.entries.contains_key(&by) || hidden_with_message
    }
}

/// Returns `line` with its state fields replaced.
pub fn with_state(line: &str, stated: &EntryState) -> Option<String> {
    // Quotes within texts are escaped, so this pattern occurs only once in a line.
    let (before, rest) = line.split_once("\"state\":\"")?;
    let (_, mut rest) = rest.split_once('"')?;
    if let Some(after) = rest.strip_prefix(",\"changed_by_seq\":") {
        rest = after.trim_start_matches(|c: char| c.is_ascii_digit());
    }
    let by = if stated.changed_by > 0 { format!(",\"changed_by_seq\":{}", stated.changed_by) } else { String::new() };
    Some(format!("{before}\"state\":\"{}\"{by}{rest}", stated.state))
}

/// Updates the states in a shard's file, since entries that an earlier run wrote may have changed. Returns the number
/// of erased texts whose erasure entries are not in the file yet. If there are any, the caller must read more of the
/// audit log.
pub fn update_states(path: &Path) -> Result<u64> {
    let (mut expected, mut unexplained): (HashMap<(String, u64), EntryState>, _) = (HashMap::new(), 0);
    for mismatch in compare(path, true)? {
        match mismatch.expected {
            Expected::State { expected: stated, .. } => drop(expected.insert((mismatch.room, mismatch.seq), stated)),
            Expected::Text => unexplained += 1,
        }
    }
    if expected.is_empty() {
        return Ok(unexplained);
    }
    let temporary = path.with_extension("new");
    let write_error = || format!("cannot write {} (check the free disk space and retry)", temporary.display());
    let from = BufReader::new(File::open(path).with_context(|| format!("cannot open {}", path.display()))?);
    let mut to = BufWriter::new(File::create(&temporary).with_context(write_error)?);
    for line in from.lines() {
        let line = line.with_context(|| format!("cannot read {}", path.display()))?;
        let place = serde_json::from_str::<RoomSeq>(&line).ok().and_then(|RoomSeq { room, seq }| room.zip(seq));
        let stated = place.and_then(|place| expected.get(&place));
        let line = stated.and_then(|stated| with_state(&line, stated)).unwrap_or(line);
        writeln!(to, "{line}").with_context(write_error)?;
    }
    to.into_inner().map_err(|error| error.into_error()).and_then(|file| file.sync_all()).with_context(write_error)?;
    fs::rename(&temporary, path).with_context(write_error)?;
    Ok(unexplained)
}

#[derive(Deserialize)]
struct RoomSeq {
    room: Option<String>,
    seq: Option<u64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(seq: u64, kind: Kind, target: Option<u64>, rest: &str) -> String {
        let target = target.map_or_else(String::new, |target| format!("\"target_seq\":{target},"));
        format!("{{\"index\":{seq},\"room\":\"r\",\"seq\":{seq},\"kind_number\":{},{target}{rest}}}\n", kind.number())
    }

    #[test]
    fn line_states_are_updated_from_later_changes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.jsonl");
        let shown = "\"state\":\"shown\",\"content\":{\"text\":\"\\\"state\\\":\\\"\"}";
        let gone = "\"state\":\"erased\",\"changed_by_seq\":8,\"commitment\":\"00\"";
        let lines = [
            line(2, Kind::Message, None, shown),
            line(3, Kind::Message, None, shown),
            line(4, Kind::Message, None, gone),
            line(5, Kind::Edit, Some(2), shown),
            line(6, Kind::Edit, Some(3), shown),
            line(7, Kind::Redaction, Some(3), "\"state\":\"shown\""),
        ];
        std::fs::write(&path, lines.concat()).unwrap();
        assert_eq!(update_states(&path).unwrap(), 1, "the erasure entry is not exported yet");
        let erased = line(8, Kind::Erased, None, "\"state\":\"shown\",\"content\":{\"gone\":\"4\"}");
        std::fs::write(&path, lines.concat() + &erased).unwrap();
        assert_eq!(update_states(&path).unwrap(), 0);
        assert_eq!(compare(&path, true).unwrap(), []);
        let text = std::fs::read_to_string(&path).unwrap();
        let states: Vec<EntryState> = text
            .lines()
            .map(|line| {
                let line: serde_json::Value = serde_json::from_str(line).unwrap();
                let changed_by = line["changed_by_seq"].as_u64().unwrap_or_default();
                EntryState { state: line["state"].as_str().unwrap().to_owned(), changed_by }
            })
            .collect();
        let state = |state: &str, changed_by| EntryState { state: state.to_owned(), changed_by };
        let wanted =
            [state("edited", 5), state("redacted", 7), state("erased", 8), state("shown", 0), state("redacted", 0)];
        assert_eq!(states[..5], wanted);
    }
}
