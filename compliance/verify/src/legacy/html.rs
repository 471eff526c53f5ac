//! Renders room pages as releases 0.2.0 and 0.3.0 did, and the index page of 0.3.0.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Result;
use hansard_export::Manifest;
use hansard_export::people::People;
use serde::Deserialize;

use super::room::{Entry, MetaLine, Release, Room};
use super::wording::{self, utc};

const HEAD_0_2: &str = "<!doctype html>\n<meta charset=\"utf-8\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
<style>body{max-width:50em;margin:2em auto;font:1em/1.5 sans-serif}article{margin:.8em 0;break-inside:avoid}p{margin:0;white-space:pre-wrap;overflow-wrap:anywhere}\
header,.redacted,.edited{color:#555}.redacted p,.edited p{text-decoration:line-through}code{font-size:.7em;color:#777}</style>\n";

const HEAD_0_3: &str = "<!doctype html>\n<meta charset=\"utf-8\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
<style>body{max-width:60em;margin:2em auto;padding:0 1em;font:1em/1.5 sans-serif}p{margin:0;white-space:pre-wrap;overflow-wrap:anywhere}\
article{padding:.5em .8em;border-top:1px solid #ddd;border-inline-start:4px solid transparent;break-inside:avoid}\
.edited{border-inline-start-color:#c90}.redacted,.erased{border-inline-start-color:#c33}header{color:#555;font-size:.875em}code{font-size:.8em;color:#666}\
table{width:100%;margin-bottom:2em;border-collapse:collapse;font-size:.875em}th,td{padding:.3em 1em .3em 0;border-bottom:1px solid #ddd;text-align:start;vertical-align:top}\
caption{text-align:start;font-size:1.25em;font-weight:bold}</style>\n";

/// The number of characters of a message that the index page shows.
const EXCERPT_CHARS: usize = 100;

const ENTITIES: [(&str, &str); 5] = [("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&quot;"), ("'", "&#39;")];

fn escape(text: &str) -> String {
    ENTITIES.into_iter().fold(text.to_owned(), |text, (plain, entity)| text.replace(plain, entity))
}

pub(super) fn unescape(text: &str) -> String {
    ENTITIES.into_iter().rev().fold(text.to_owned(), |text, (plain, entity)| text.replace(entity, plain))
}

fn heading(head: &str, title: &str) -> String {
    let title = escape(title);
    format!("{head}<title>{title}</title>\n<h1 dir=\"auto\">{title}</h1>\n")
}

fn table(caption: &str, columns: &[&str], rows: &str) -> String {
    format!("<table><caption>{caption}</caption><tr><th>{}\n{rows}</table>\n", columns.join("<th>"))
}

fn optional_table(caption: &str, columns: &[&str], rows: &str) -> String {
    if rows.is_empty() { String::new() } else { table(caption, columns, rows) }
}

pub(super) fn render(room: &Room<'_>) -> String {
    let mut page = match room.release {
        Release::V0_2 => heading(HEAD_0_2, room.title(u64::MAX)),
        Release::V0_3 => heading(HEAD_0_3, room.title(u64::MAX)) + &members(room),
    };
    for entry in &room.entries {
        let Entry { seq, state, leaf, time, .. } = entry;
        let time = if room.release == Release::V0_2 { time.clone() } else { utc(time) };
        let (author, text) = (escape(&room.author(entry)), escape(&wording::page_text(room, entry)));
        page += &format!(
            "<article id=\"{seq}\" class=\"{state}\"><header>{seq} &middot; <time>{time}</time> &middot; \
             <bdi>{author}</bdi></header><p dir=\"auto\">{text}</p><code>{leaf}</code></article>\n"
        );
    }
    page
}

fn members(room: &Room<'_>) -> String {
    let (is_collection, mut rows) = (room.manifest.collection.is_some(), String::new());
    for member in room.members() {
        let until = match (member.to_seq, &member.to) {
            (Some(seq), Some(time)) => {
                format!("{} &middot; {}", seq.saturating_sub(is_collection.into()), escape(&utc(time)))
            }
            _ => "the end".to_owned(),
        };
        let earlier = member.reads_from_seq.map_or_else(String::new, |seq| format!(", and back to {seq}"));
        let (name, seq) = (escape(&room.people.name(&member.person, &member.from)), member.from_seq);
        let (id, role, from) = (escape(&member.person), escape(&member.role), escape(&utc(&member.from)));
        rows += &format!(
            "<tr><td><bdi>{name}</bdi><td><code>{id}</code><td>{role}<td>{seq} &middot; {from}{earlier}<td>{until}\n"
        );
    }
    let (from, until) = if is_collection { ("first entry", "last entry") } else { ("from", "until") };
    optional_table("Who could read it", &["name", "id", "role", from, until], &rows)
}

/// Table rows, sorted by the room's position if there are production numbers, and then by shard and index.
type EntryRows = BTreeMap<(Option<u64>, String, u64), String>;

#[derive(Default)]
pub(super) struct Index {
    rooms: BTreeMap<(String, String), String>,
    messages: EntryRows,
    masked: EntryRows,
}

impl Index {
    pub(super) fn add(&mut self, room: &Room<'_>) {
        let (id, title, count) = (room.id, room.title(u64::MAX), room.entries.len());
        let (name, from, until) = (escape(title), utc(&room.entries[0].time), utc(&room.entries[count - 1].time));
        let row = format!("<tr><td><a href=\"{id}.html\"><bdi>{name}</bdi></a><td>{count}<td>{from}<td>{until}\n");
        self.rooms.insert((title.to_lowercase(), id.to_owned()), row);
        if room.manifest.collection.is_some() {
            room.entries.iter().for_each(|entry| self.add_entry(room, entry));
        }
    }

    fn add_entry(&mut self, room: &Room<'_>, entry: &Entry) {
        let key = (room.manifest.numbers.is_some().then_some(room.preceding), entry.shard.clone(), entry.index);
        let (id, seq, time, author) = (room.id, entry.seq, utc(&entry.time), escape(&room.author(entry)));
        let number = escape(&room.number(entry).unwrap_or_else(|| seq.to_string()));
        let row = |cells: &[String]| {
            let mut row = format!("<tr><td><a href=\"{id}.html#{seq}\">{number}</a><td>{time}<td><bdi>{author}</bdi>");
            row.extend(cells.iter().map(|cell| format!("<td dir=\"auto\">{}", escape(cell))));
            row + "\n"
        };
        if !entry.blackened.is_empty() {
            let to: Vec<String> =
                room.recipients(entry).iter().map(|user| room.people.name(user, &entry.time)).collect();
            self.masked.insert(key.clone(), row(&[to.join(", "), entry.blackened.join(", ")]));
        }
        let (text, remark) = (wording::describe(room, entry), room.remark(entry));
        let mut excerpt: String = text.lines().next().unwrap_or_default().chars().take(EXCERPT_CHARS).collect();
        if excerpt.len() < text.len() {
            excerpt.push('…');
        }
        self.messages.insert(key, row(&[excerpt, remark.note, remark.tags.join(", ")]));
    }

    pub(super) fn render(self, folder: &Path, manifest: &Manifest, people: &People) -> Result<String> {
        let title = match (&manifest.collection, &manifest.person) {
            (Some(collection), _) => collection.clone(),
            (None, Some(user)) => format!("What is kept of {}", people.name(user, "~")),
            (None, None) => "What was said".to_owned(),
        };
        let mut page = heading(HEAD_0_3, &title);
        page += &table("Rooms", &["name", "entries", "from", "until"], &self.rooms.into_values().collect::<String>());
        if manifest.person.is_some() {
            page += &table("The account", &["time", "by", "what"], &account_rows(folder, people)?);
            page += &optional_table("Held for review, and never said", &["time", "state", "what"], &held_rows(folder)?);
        }
        let [messages, masked] = [self.messages, self.masked].map(|rows| rows.into_values().collect::<String>());
        page += &optional_table("Messages", &["number", "time", "by", "what", "note", "tags"], &messages);
        page += &optional_table("Kept back", &["number", "time", "by", "to", "ground"], &masked);
        Ok(page)
    }
}

fn account_rows(folder: &Path, people: &People) -> Result<String> {
    let mut rows = String::new();
    MetaLine::for_each(folder, |line| {
        let details = line.action().map(|action| wording::account_details(&action)).unwrap_or_default();
        let colon = if details.is_empty() { "" } else { ": " };
        let what = escape(&format!("{}{colon}{details}", line.kind.replace('_', " ")));
        let (time, actor) = (utc(&line.time), escape(&people.name(&line.actor, &line.time)));
        rows += &format!("<tr><td>{time}<td><bdi>{actor}</bdi><td dir=\"auto\">{what}\n");
    })?;
    Ok(rows)
}

fn held_rows(folder: &Path) -> Result<String> {
    #[derive(Deserialize)]
    struct HeldMessage {
        written: String,
        state: String,
        content: BTreeMap<String, String>,
    }
    let (path, mut rows) = (folder.join("unsaid.jsonl"), String::new());
    let lines = if path.exists() { fs::read_to_string(path)? } else { String::new() };
    for line in lines.lines() {
        let HeldMessage { written, state, content } = serde_json::from_str(line)?;
        let texts = ["text", "name", "topic", "reason", "reaction"].iter().filter_map(|name| content.get(*name));
        let what = texts.map(|text| escape(text)).collect::<Vec<_>>().join("<br>");
        rows += &format!("<tr><td>{}<td>{}<td dir=\"auto\">{what}\n", escape(&utc(&written)), escape(&state));
    }
    Ok(rows)
}
