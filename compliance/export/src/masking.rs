//! Masks passages in an exported collection, replacing each with the ground for withholding it. The export's lines omit
//! the passages, and all other formats are derived from the lines. The audit log is not changed.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hansard_domain::file::{files_text, is_name};
use hansard_domain::link_preview::LinkPreview;
use hansard_domain::matching::{forms, is_invisible, variants};
use hansard_domain::read::RecordEntry;
use hansard_domain::{Content, File, FileKey, Header, Kind, PersonId, RoomId};
use unicode_normalization::char::{canonical_combining_class, decompose_canonical};

use crate::mask_table::{self, Row, SEPARATORS};
use crate::people::People;

/// The maximum length of a ground in bytes. It is short because it also appears in file names.
const MAX_GROUND_BYTES: usize = 80;

/// The maximum number of unmasked occurrences of masked passages to list.
const MAX_LISTED: usize = 10;

/// The part of a message that is masked.
#[derive(Clone)]
enum Extent {
    All,
    Text(String),
    /// The file with this position and name.
    File(usize, String),
}

struct Passage {
    extent: Extent,
    ground: String,
}

#[derive(Default)]
pub struct Masks {
    /// The passages to mask, by room and seq.
    messages: BTreeMap<(RoomId, u64), Vec<Passage>>,
    /// The users whose names and addresses are masked, each with the ground.
    people: BTreeMap<PersonId, String>,
    /// The names and addresses that were removed.
    names: Vec<String>,
}

pub struct MaskedContent {
    pub content: Content,
    /// The grounds on which the masked parts are withheld.
    pub grounds: Vec<String>,
}

impl Masks {
    /// Parses a CSV mask table, and checks it against `entries`.
    ///
    /// # Errors
    /// Fails if a row is invalid or does not match the entries. The message names the row, and explains how to correct
    /// it.
    pub fn from_csv(text: &str, entries: &[&RecordEntry]) -> Result<Self, String> {
        let mut found = Self::default();
        for row in mask_table::parse(text)? {
            let in_row = |error| format!("row {}: {error}", row.number);
            if !row.person.is_empty() {
                found.people.insert(person(&row).map_err(in_row)?, row.ground);
                continue;
            }
            let (message, passage) = passage(&row, entries).map_err(in_row)?;
            found.messages.entry(message).or_default().push(passage);
        }
        for preview in entries.iter().filter(|entry| entry.header.kind == Kind::LinkPreview) {
            if let Some((place, inherited)) = message_of(&preview.header).zip(found.inherited(preview, entries)) {
                found.messages.entry(place).or_default().extend(inherited);
            }
        }
        Ok(found)
    }

    /// Returns the masks that a link preview takes from its message. A page's title reveals its link, so a passage that
    /// covers any part of a link masks the entire entry.
    fn inherited(&self, preview: &RecordEntry, entries: &[&RecordEntry]) -> Option<Vec<Passage>> {
        let message = preview.header.room.zip(preview.header.target)?;
        let passages = self.messages.get(&message)?;
        let pages = LinkPreview::parse_all(&content_of(preview)?.previews?).unwrap_or_default();
        let versions = entries.iter().filter(|entry| message_of(&entry.header) == Some(message));
        let texts: Vec<String> = versions.filter_map(|entry| content_of(entry)?.text).collect();
        let inherit = |passage: &Passage| {
            let covers_link = texts.iter().any(|text| {
                let masked = mask_text(text, std::slice::from_ref(passage), &mut BTreeSet::new());
                pages.iter().any(|page| masked.matches(&page.url).count() < text.matches(&page.url).count())
            });
            let extent = if covers_link { Extent::All } else { passage.extent.clone() };
            Passage { extent, ground: passage.ground.clone() }
        };
        Some(passages.iter().map(inherit).collect())
    }

    /// Replaces the masked users' names and addresses. The start of each id still tells the users apart.
    pub(crate) fn mask_people(&mut self, people: &mut People) -> Result<(), String> {
        for (person, ground) in &self.people {
            let id = person.to_string();
            let name = format!("{} {}", marker(&BTreeSet::from([ground.as_str()])), &id[..8]);
            let unknown = || format!("the collection does not name the user {id}: correct the id, or remove the row");
            self.names.extend(people.replace(&id, name).ok_or_else(unknown)?);
        }
        Ok(())
    }

    /// Returns the entry's masked content, or `None` if nothing in it is masked.
    pub fn apply(&self, entry: &RecordEntry) -> Option<MaskedContent> {
        let (passages, author) = (self.passages(entry), self.people.get(&entry.header.actor));
        if !is_maskable(entry.header.kind) || (passages.is_empty() && author.is_none()) {
            return None;
        }
        let (mut content, mut grounds) = (content_of(entry)?, BTreeSet::new());
        let Content { text, name, topic, reason, reaction, host, url, previews, .. } = &mut content;
        for text in [text, name, topic, reason, reaction, host, url, previews].into_iter().flatten() {
            *text = mask_text(text, passages, &mut grounds);
        }
        let mut files = content.attached();
        for (file, position) in files.iter_mut().zip(1..) {
            mask_file(file, position, passages, &mut grounds);
        }
        if let Some(mut claim) = content.claim() {
            for id in [&mut claim.source_id, &mut claim.source_author] {
                // An id has a size limit that a marker with its grounds could exceed.
                if mask_text(id, passages, &mut grounds) != *id || (author.is_some() && !id.is_empty()) {
                    grounds.extend(author.cloned());
                    "[masked]".clone_into(id);
                }
            }
            content.imported = Some(claim.format());
        }
        // A picture cannot be masked in part, and may show the masked passage.
        if content.picture.take().is_some() {
            grounds.extend(passages.iter().map(|passage| &passage.ground).chain(author).cloned());
        }
        if grounds.is_empty() {
            return None;
        }
        content.files = (!files.is_empty()).then(|| files_text(&files));
        // Mentions could reveal a masked name.
        (content.mentions, content.groups) = (None, None);
        Some(MaskedContent { content, grounds: grounds.into_iter().collect() })
    }

    /// Masks a room's title wherever it repeats a masked part of an entry that named the room.
    pub(crate) fn title(&self, room: &str, title: &str, entries: &[&RecordEntry]) -> String {
        let mut parts = Vec::new();
        for entry in entries.iter().filter(|entry| entry.header.kind.is_label()) {
            let Some(Content { name: Some(name), branch, .. }) = content_of(entry) else { continue };
            if branch.or_else(|| entry.header.room.map(|id| id.to_string())).as_deref() != Some(room) {
                continue;
            }
            for Passage { extent, ground } in self.passages(entry) {
                let part = if let Extent::Text(part) = extent { part } else { &name };
                parts.push(Passage { extent: Extent::Text(part.clone()), ground: ground.clone() });
            }
        }
        mask_text(title, &parts, &mut BTreeSet::new())
    }

    fn passages(&self, entry: &RecordEntry) -> &[Passage] {
        message_of(&entry.header).and_then(|message| self.messages.get(&message)).map_or(&[], Vec::as_slice)
    }

    /// Lists where masked passages still appear unmasked, ignoring case: in other messages, or in `names`, the names of
    /// rooms, users and the collection.
    pub fn unmasked_occurrences<'a>(
        &self,
        entries: &[&RecordEntry],
        names: impl Iterator<Item = &'a str>,
    ) -> Option<String> {
        let fold = |text: &str| normalised(&text.to_lowercase()).into_iter().map(|(c, _)| c).collect::<String>();
        let texts = self.messages.values().flatten().filter_map(|passage| match &passage.extent {
            Extent::Text(text) | Extent::File(_, text) => Some(fold(text)),
            Extent::All => None,
        });
        let texts: Vec<String> = texts.chain(self.names.iter().map(|name| fold(name))).collect();
        let texts: BTreeSet<_> = texts.iter().flat_map(|text| forms(text)).collect();
        // An entirely masked text may be as short as "ok", so only exact copies count.
        let mut entire = BTreeSet::<String>::new();
        for entry in entries {
            if self.passages(entry).iter().any(|passage| matches!(passage.extent, Extent::All)) {
                entire.extend(content_of(entry).iter().flat_map(texts_of).map(|text| fold(&text)));
            }
        }
        let has = |candidate: &str| {
            let folded = fold(candidate);
            forms(&folded).any(|form| entire.contains(&*form) || texts.iter().any(|text| form.contains(&**text)))
        };
        let mut places = Vec::new();
        for entry in entries {
            let remaining =
                self.apply(entry).map(|remaining| remaining.content).or_else(|| content_of(entry)).unwrap_or_default();
            if texts_of(&remaining).into_iter().chain(source_ids(&remaining)).any(|text| has(&text))
                && let Some(room) = entry.header.room
            {
                places.push(match entry.header.seq {
                    Some(seq) => format!("seq {seq} of room {room}"),
                    None => format!("the host of a webhook delivery in room {room}"),
                });
            }
        }
        places.extend(names.filter(|name| has(name)).map(|name| format!("the name {name:?}")));
        let more = places.len().saturating_sub(MAX_LISTED);
        places.truncate(MAX_LISTED);
        let more = if more > 0 { format!("\n  and {more} more") } else { String::new() };
        (!places.is_empty()).then(|| format!("{}{more}", places.join("\n  ")))
    }
}

/// Whether entries of this kind can be masked.
pub fn is_maskable(kind: Kind) -> bool {
    kind.is_erasable() || matches!(kind, Kind::Erased | Kind::Closed | Kind::OwnerNamed)
}

/// Returns the non-empty texts and file names that a user wrote.
fn texts_of(content: &Content) -> Vec<String> {
    let names = content.attached().into_iter().map(|file| file.name);
    content.typed().map(str::to_owned).chain(names).filter(|text| !text.is_empty()).collect()
}

/// Returns the ids that an imported entry had in the other messenger. They may contain a user name.
fn source_ids(content: &Content) -> Vec<String> {
    let ids = content.claim().into_iter().flat_map(|claim| [claim.source_id, claim.source_author]);
    ids.filter(|id| !id.is_empty()).collect()
}

/// Returns the room and seq whose masks apply: the target message for an edit or a deletion, and otherwise the entry
/// itself.
fn message_of(header: &Header) -> Option<(RoomId, u64)> {
    let changes = matches!(header.kind, Kind::Edit | Kind::Redaction);
    let seq = if changes { header.target } else { header.seq.filter(|_| is_maskable(header.kind)) };
    header.room.zip(seq)
}

/// Decodes an entry's content, unless it was erased.
fn content_of(entry: &RecordEntry) -> Option<Content> {
    Content::decode(&entry.content()?).ok()
}

fn check_ground(ground: &str) -> Result<(), String> {
    if ground.is_empty() || ground.len() > MAX_GROUND_BYTES || ground.chars().any(char::is_control) {
        return Err(format!(
            "`ground` must give the reason for masking, in one line of at most {MAX_GROUND_BYTES} bytes"
        ));
    }
    Ok(())
}

/// Validates a row that masks a user's names.
fn person(row: &Row) -> Result<PersonId, String> {
    check_ground(&row.ground)?;
    if [&row.room, &row.seq, &row.passage, &row.file].iter().any(|cell| !cell.is_empty()) {
        return Err("a user is masked in the entire export: fill only `person` and `ground`".to_owned());
    }
    row.person.parse().map_err(|_| format!("{:?} is not a user id: copy it from people.json", row.person))
}

/// Validates a row, and returns its message and the passage to mask.
fn passage(row: &Row, entries: &[&RecordEntry]) -> Result<((RoomId, u64), Passage), String> {
    let Row { room, seq, passage: text, file, ground, .. } = row;
    let place: (RoomId, u64) = match (room.parse(), integer(seq).parse()) {
        (Ok(room), Ok(seq)) => (room, seq),
        _ => return Err(format!("{room:?} and {seq:?} are not a room id and a seq: copy them from an export")),
    };
    check_ground(ground)?;
    let of = entries.iter().find(|entry| entry.header.room.zip(entry.header.seq) == Some(place));
    let of = of.ok_or_else(|| {
        format!("the collection has no message {seq} of room {room}: see `hansard audit collection show`")
    })?;
    let message = message_of(&of.header);
    let versions: Vec<Content> =
        entries.iter().filter(|entry| message_of(&entry.header) == message).filter_map(|it| content_of(it)).collect();
    let texts: Vec<String> = versions.iter().flat_map(texts_of).collect();
    let message = message.filter(|_| !texts.is_empty()).ok_or_else(|| {
        format!("entry {seq} of room {room} has no content that can be masked: correct the seq, or remove the row")
    })?;
    let extent = match (text.as_str(), file.as_str()) {
        ("", "") => Extent::All,
        (text, "") => {
            let ids: Vec<String> = versions.iter().flat_map(source_ids).collect();
            if texts.iter().chain(&ids).all(|within| occurrences(within, text).is_empty()) {
                let advice = "copy it exactly from an unmasked export";
                return Err(format!("{text:?} was not found in message {seq} of room {room}: {advice}"));
            }
            if texts.iter().any(|within| continues_with(within, text, ground)) {
                let advice = "put the entire passage in double quotes, and give another ground";
                return Err(format!("the ground {ground:?} is the text that follows the passage: {advice}"));
            }
            Extent::Text(text.to_owned())
        }
        ("", file) => {
            let mut files = versions.iter().flat_map(|version| version.attached().into_iter().zip(1_usize..));
            let Some((found, position)) = files.find(|(_, at)| integer(file).parse::<usize>() == Ok(*at)) else {
                return Err(format!("message {seq} of room {room} has no file {file}: files are numbered from 1"));
            };
            Extent::File(position, found.name)
        }
        _ => {
            let advice = "use a separate row for each, and put a passage that contains commas in double quotes";
            return Err(format!("both `passage` and `file` are filled: {advice}"));
        }
    };
    Ok((message, Passage { extent, ground: ground.clone() }))
}

/// Removes the `.0` that some spreadsheet programs add to integers. `1.000` is kept, because it may mean a thousand.
fn integer(cell: &str) -> &str {
    cell.strip_suffix(".0").unwrap_or(cell)
}

/// Whether `ground` follows `passage` after a separator, which suggests that an unquoted passage was split in two.
fn continues_with(text: &str, passage: &str, ground: &str) -> bool {
    let grounds = occurrences(text, ground);
    occurrences(text, passage).into_iter().any(|found| {
        let rest = text[found.end..].trim_start_matches(' ').strip_prefix(SEPARATORS);
        rest.is_some_and(|rest| grounds.iter().any(|next| next.start == text.len() - rest.trim_start().len()))
    })
}

/// Converts a text to Unicode NFD with LF line endings, plain spaces and straight quotes. Each character comes with its
/// byte range in the original.
fn normalised(text: &str) -> Vec<(char, Range<usize>)> {
    let mut chars: Vec<(char, Range<usize>)> = Vec::new();
    for (at, c) in text.char_indices().filter(|(at, _)| !text[*at..].starts_with("\r\n")) {
        let plain = match c {
            '\r' => '\n',
            '\u{a0}' | '\u{202f}' => ' ',
            '\u{2018}'..='\u{201b}' => '\'',
            '\u{201c}'..='\u{201f}' => '"',
            c => c,
        };
        decompose_canonical(plain, |part| chars.push((part, at..at + c.len_utf8())));
    }
    for cluster in chars.chunk_by_mut(|_, next| canonical_combining_class(next.0) != 0) {
        cluster.sort_by_key(|(c, _)| canonical_combining_class(*c));
    }
    chars
}

/// Returns the byte ranges at which a passage occurs in a text or its variants, regardless of Unicode normalisation and
/// line endings.
fn occurrences(text: &str, passage: &str) -> Vec<Range<usize>> {
    let (text, mut passage) = (normalised(text), normalised(passage));
    let mut found = exact_occurrences(&text, &passage);
    passage.retain(|(c, _)| !is_invisible(*c));
    for variant in variants(&text) {
        found.extend(exact_occurrences(&variant, &passage));
    }
    found.sort_unstable_by_key(|range| (range.start, range.end));
    found.dedup();
    found
}

fn exact_occurrences(text: &[(char, Range<usize>)], passage: &[(char, Range<usize>)]) -> Vec<Range<usize>> {
    let match_at = |start: usize| {
        let end = start + passage.len();
        let found = text.get(start..end).filter(|found| found.iter().zip(passage).all(|(a, b)| a.0 == b.0))?;
        let range = found.iter().map(|(_, at)| at.start).min()?..found.iter().map(|(_, at)| at.end).max()?;
        // A match must not end inside a composed character.
        text.get(end).is_none_or(|(_, next)| !range.contains(&next.start)).then_some(range)
    };
    (0..text.len()).filter_map(match_at).collect()
}

fn marker(grounds: &BTreeSet<&str>) -> String {
    format!("[masked: {}]", Vec::from_iter(grounds.iter().copied()).join(", "))
}

/// Replaces each passage in `text` with a marker, and adds the grounds used to `grounds`.
fn mask_text(text: &str, passages: &[Passage], grounds: &mut BTreeSet<String>) -> String {
    let mut found: Vec<(Range<usize>, BTreeSet<&str>)> = Vec::new();
    for Passage { extent, ground } in passages {
        let places = match extent {
            Extent::All if !text.is_empty() => std::iter::once(0..text.len()).collect(),
            Extent::Text(part) => occurrences(text, part),
            // The text of a message that has only files lists their names, one per line.
            Extent::File(_, name) => {
                let is_edge = |c: Option<char>| c.is_none_or(|c| c == '\n');
                let mut lines = occurrences(text, name);
                lines.retain(|at| {
                    is_edge(text[..at.start].chars().next_back()) && is_edge(text[at.end..].chars().next())
                });
                lines
            }
            Extent::All => Vec::new(),
        };
        found.extend(places.into_iter().map(|range| (range, BTreeSet::from([ground.as_str()]))));
    }
    found.sort_by_key(|(range, _)| (range.start, range.end));
    // Overlapping passages share one marker.
    let mut marks: Vec<(Range<usize>, BTreeSet<&str>)> = Vec::new();
    for (range, why) in found {
        match marks.last_mut() {
            Some((last, all)) if range.start < last.end => {
                last.end = last.end.max(range.end);
                all.extend(why);
            }
            _ => marks.push((range, why)),
        }
    }
    let (mut out, mut at) = (String::new(), 0);
    for (range, why) in marks {
        out += &text[at..range.start];
        out += &marker(&why);
        at = range.end;
        grounds.extend(why.into_iter().map(str::to_owned));
    }
    out + &text[at..]
}

/// Masks an attachment's metadata. If the entire file is masked, only the fact that it existed remains.
fn mask_file(file: &mut File, position: usize, passages: &[Passage], grounds: &mut BTreeSet<String>) {
    let all = passages.iter().filter(|passage| match passage.extent {
        Extent::All => true,
        Extent::File(at, _) => at == position,
        Extent::Text(_) => false,
    });
    let why: BTreeSet<&str> = all.map(|passage| passage.ground.as_str()).collect();
    if why.is_empty() {
        file.name = mask_text(&file.name, passages, grounds);
    } else {
        (file.key, file.sha256, file.bytes) = (FileKey::default(), [0; 32], 0);
        (file.media_type, file.name) = ("application/octet-stream".to_owned(), marker(&why));
        grounds.extend(why.into_iter().map(str::to_owned));
    }
    if !is_name(&file.name) {
        file.name = "[masked]".to_owned();
    }
}

/// Whether an attachment is entirely masked.
pub fn is_masked(file: &File) -> bool {
    file.key == FileKey::default()
}

#[cfg(test)]
mod tests;
