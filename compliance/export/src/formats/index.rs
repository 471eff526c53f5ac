//! The HTML index page. It lists the rooms; for a collection, each message with its number, notes and tags; and for a
//! user, their account history.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::io::Write as _;

use hansard_domain::file::files;

use super::describe::{time_label, utc};
use super::html::{HEAD, escaped};
use super::{Entry, OutputContext, Room, USER_TEXT_FIELDS, account};
use crate::error::Result;
use crate::held_messages::{self, HeldMessage};

/// The number of characters of a message that the index page shows.
const EXCERPT_CHARS: usize = 100;

/// Collects the content of the index page.
#[derive(Default)]
pub(super) struct Index {
    rooms: BTreeMap<String, RoomSummary>,
    messages: Rows,
    masked: Rows,
}

/// Table rows keyed by the length and text of their production numbers, which sorts them numerically. Without numbers,
/// rows stay in input order.
type Rows = BTreeMap<(usize, String), String>;

struct RoomSummary {
    name: String,
    entries: u64,
    from: String,
    until: String,
}

impl Index {
    /// Adds the next entry. Returns whether it is the first entry of its room.
    pub(super) fn add(&mut self, context: &OutputContext<'_>, room: &Room, entry: &Entry) -> Result<bool> {
        if context.manifest.collection.is_some() {
            let number = context.numbered.of(&entry.room, entry.seq).unwrap_or_default();
            let key = || (number.len(), number.to_owned());
            write_message(self.messages.entry(key()).or_default(), context, entry)?;
            write_masked(self.masked.entry(key()).or_default(), context, entry)?;
        }
        let time = entry.shown_time();
        if let Some(listed) = self.rooms.get_mut(&entry.room) {
            listed.entries += 1;
            listed.from = time.min(listed.from.as_str()).to_owned();
            listed.until = time.max(listed.until.as_str()).to_owned();
            return Ok(false);
        }
        let (name, from, until) = (room.last_name.clone(), time.to_owned(), time.to_owned());
        self.rooms.insert(entry.room.clone(), RoomSummary { name, entries: 1, from, until });
        Ok(true)
    }

    pub(super) fn write(self, context: &OutputContext<'_>) -> Result<()> {
        let title = match &context.manifest.collection {
            Some(collection) => escaped(collection),
            None => match &context.manifest.person {
                Some(person) => format!("Personal data of {}", escaped(&context.people.newest_name(person))),
                None => "Conversations".to_owned(),
            },
        };
        let mut page = format!("{HEAD}<title>{title}</title>\n<h1 dir=\"auto\">{title}</h1>\n");
        if !context.manifest.skipped.is_empty() {
            writeln!(page, "<p>This export is incomplete: it omits the rooms that are confined to other sites.")?;
        }
        writeln!(page, "<table><caption>Rooms</caption><tr><th>name<th>entries<th>from<th>until")?;
        let mut rooms: Vec<(String, RoomSummary)> = self.rooms.into_iter().collect();
        rooms.sort_by_cached_key(|(room, listed)| (listed.name.to_lowercase(), room.clone()));
        for (room, RoomSummary { name, entries, from, until }) in rooms {
            let (name, from, until) = (escaped(&name), escaped(&utc(&from)), escaped(&utc(&until)));
            writeln!(page, "<tr><td><a href=\"{room}.html\"><bdi>{name}</bdi></a><td>{entries}<td>{from}<td>{until}")?;
        }
        writeln!(page, "</table>")?;
        if context.manifest.person.is_some() {
            write_account(&mut page, context)?;
            write_held_messages(&mut page, context)?;
        }
        let [messages, masked] = [self.messages, self.masked].map(|rows| rows.into_values().collect::<String>());
        if !messages.is_empty() {
            let head = "<th>number<th>time<th>author<th>content<th>note<th>tags";
            writeln!(page, "<table><caption>Messages</caption><tr>{head}\n{messages}</table>")?;
        }
        if !masked.is_empty() {
            let head = "<th>number<th>time<th>author<th>recipients<th>ground";
            writeln!(page, "<table><caption>Masked content</caption><tr>{head}\n{masked}</table>")?;
        }
        let mut out = context.open("index.html", true)?;
        out.write_all(page.as_bytes())?;
        Ok(out.flush()?)
    }
}

fn write_account(page: &mut String, context: &OutputContext<'_>) -> Result<()> {
    writeln!(page, "<table><caption>Account history</caption><tr><th>time<th>user<th>event")?;
    for account::AccountEvent { time, actor, what } in account::read(context.export)? {
        let (author, what) = (escaped(&context.people.name(&actor, &time)), escaped(&what));
        writeln!(page, "<tr><td>{}<td><bdi>{author}</bdi><td dir=\"auto\">{what}", escaped(&utc(&time)))?;
    }
    Ok(writeln!(page, "</table>")?)
}

/// Writes the user's messages that were held for review and never delivered.
fn write_held_messages(page: &mut String, context: &OutputContext<'_>) -> Result<()> {
    let held = held_messages::read(context.export)?;
    if held.is_empty() {
        return Ok(());
    }
    writeln!(page, "<table><caption>Held for review and not delivered</caption><tr><th>time<th>state<th>content")?;
    for HeldMessage { written, state, content, .. } in held {
        let attached = content.get("files").map(|text| files(text).unwrap_or_default()).unwrap_or_default();
        let typed = USER_TEXT_FIELDS.iter().filter_map(|name| content.get(*name));
        let what = typed
            .chain(attached.iter().map(|file| &file.name))
            .map(|text| escaped(text))
            .collect::<Vec<_>>()
            .join("<br>");
        writeln!(page, "<tr><td>{}<td>{}<td dir=\"auto\">{what}", escaped(&utc(&written)), escaped(&state))?;
    }
    Ok(writeln!(page, "</table>")?)
}

/// Writes a row about a masked entry, with the details that another party needs to challenge the masking.
fn write_masked(rows: &mut String, context: &OutputContext<'_>, entry: &Entry) -> fmt::Result {
    if entry.blackened.is_empty() {
        return Ok(());
    }
    let Entry { room, seq, time, blackened: mask_grounds, .. } = entry;
    let number = context.numbered.of(room, *seq).map_or_else(|| seq.to_string(), str::to_owned);
    let name = |person: &str| escaped(&context.people.name(person, time));
    let to: Vec<String> = context.readers(entry).into_iter().map(name).collect();
    let (number, time, grounds) = (escaped(&number), escaped(&time_label(entry)), escaped(&mask_grounds.join(", ")));
    let (by, to) = (name(&entry.actor), to.join(", "));
    writeln!(
        rows,
        "<tr><td><a href=\"{room}.html#{seq}\">{number}</a><td>{time}<td><bdi>{by}</bdi><td dir=\"auto\">{to}<td dir=\"auto\">{grounds}"
    )
}

fn write_message(rows: &mut String, context: &OutputContext<'_>, entry: &Entry) -> fmt::Result {
    let Entry { room, seq, time, .. } = entry;
    let description = super::describe::describe_entry(entry, context.people, context.changes);
    let (mut excerpt, line) = (String::new(), description.lines().next().unwrap_or_default());
    excerpt.extend(line.chars().take(EXCERPT_CHARS));
    if excerpt.len() < description.len() {
        excerpt.push('…');
    }
    let number = context.numbered.of(room, *seq).map_or_else(|| seq.to_string(), str::to_owned);
    let remark = context.remark(entry).cloned().unwrap_or_default();
    let author = context.people.name(&entry.actor, time);
    let [author, excerpt, note, tags] =
        [author, excerpt, remark.note, remark.tags.join(", ")].map(|text| escaped(&text));
    writeln!(
        rows,
        "<tr><td><a href=\"{room}.html#{seq}\">{}</a><td>{}<td><bdi>{author}</bdi><td dir=\"auto\">{excerpt}<td dir=\"auto\">{note}<td dir=\"auto\">{tags}",
        escaped(&number),
        escaped(&time_label(entry)),
    )
}
