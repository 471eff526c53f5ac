//! The HTML format: a page for each room with its messages in order, and an index page. The pages load no resources and
//! run no scripts.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Write as _;

use data_encoding::BASE64;

use super::describe::{time_label, utc};
use super::index::Index;
use super::{Entry, OutputContext, Room, Writer};
use crate::error::Result;

/// The number of bytes buffered across all rooms' pages before they are flushed.
const MAX_BUFFERED_BYTES: usize = 32 << 20;

pub(super) const HEAD: &str = "<!doctype html>\n<meta charset=\"utf-8\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; img-src data:\">\n\
<style>body{max-width:60em;margin:2em auto;padding:0 1em;font:1em/1.5 sans-serif}p{margin:0;white-space:pre-wrap;overflow-wrap:anywhere}\
article{padding:.5em .8em;border-top:1px solid #ddd;border-inline-start:4px solid transparent;break-inside:avoid}\
.edited{border-inline-start-color:#c90}.redacted,.erased{border-inline-start-color:#c33}header{color:#555;font-size:.875em}code{font-size:.8em;color:#666}\
table{width:100%;margin-bottom:2em;border-collapse:collapse;font-size:.875em}th,td{padding:.3em 1em .3em 0;border-bottom:1px solid #ddd;text-align:start;vertical-align:top}\
caption{text-align:start;font-size:1.25em;font-weight:bold}</style>\n";

pub(super) struct HtmlWriter<'a> {
    context: OutputContext<'a>,
    buffered: BTreeMap<String, String>,
    bytes: usize,
    index: Index,
}

impl<'a> HtmlWriter<'a> {
    pub(super) fn new(context: OutputContext<'a>) -> Self {
        Self { context, buffered: BTreeMap::new(), bytes: 0, index: Index::default() }
    }

    fn flush(&mut self) -> Result<()> {
        self.bytes = 0;
        for (room, text) in std::mem::take(&mut self.buffered) {
            let mut page = self.context.open(&format!("{room}.html"), false)?;
            page.write_all(text.as_bytes())?;
            page.flush()?;
        }
        Ok(())
    }
}

/// Escapes text for use in HTML content and attribute values.
pub(super) fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 16);
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            c => out.push(c),
        }
    }
    out
}

/// Writes the table of a room's members, with one row for each membership period.
fn write_members(page: &mut String, context: &OutputContext<'_>, room: &str) -> std::fmt::Result {
    let members = context.members(room);
    if members.is_empty() {
        return Ok(());
    }
    // A collection shows only which of its entries a user could read, not when the user joined or left.
    let is_collection = context.manifest.collection.is_some();
    let span = if is_collection { "<th>first entry<th>last entry" } else { "<th>from<th>until" };
    writeln!(page, "<table><caption>Members</caption><tr><th>name<th>id<th>role{span}")?;
    for period in members {
        let until = match (period.to_seq, &period.to) {
            (Some(seq), Some(time)) => {
                format!("{} &middot; {}", seq.saturating_sub(is_collection.into()), escaped(&utc(time)))
            }
            _ => "end of export".to_owned(),
        };
        let earlier = period.reads_from_seq.map_or_else(String::new, |seq| format!(", with history from entry {seq}"));
        let (name, id, role) = (context.people.name(&period.person, &period.from), &period.person, &period.role);
        let (name, id, role, from) = (escaped(&name), escaped(id), escaped(role), escaped(&utc(&period.from)));
        writeln!(
            page,
            "<tr><td><bdi>{name}</bdi><td><code>{id}</code><td>{role}<td>{} &middot; {from}{earlier}<td>{until}",
            period.from_seq
        )?;
    }
    writeln!(page, "</table>")
}

impl Writer for HtmlWriter<'_> {
    fn write_entry(&mut self, room: &Room, entry: &Entry) -> Result<()> {
        let page = self.buffered.entry(entry.room.clone()).or_default();
        let before = page.len();
        if self.index.add(&self.context, room, entry)? {
            let name = escaped(&room.last_name);
            write!(page, "{HEAD}<title>{name}</title>\n<h1 dir=\"auto\">{name}</h1>\n")?;
            write_members(page, &self.context, &entry.room)?;
        }
        let (author, class) = (escaped(&self.context.people.name(&entry.actor, &entry.time)), escaped(&entry.state));
        let text = escaped(&self.context.describe_entry(entry));
        let image = entry.picture().map_or_else(String::new, |picture| {
            format!("<img alt=\"\" src=\"data:{};base64,{}\">", picture.media_type(), BASE64.encode(&picture.data))
        });
        let (seq, time, leaf) = (entry.seq, escaped(&time_label(entry)), escaped(&entry.leaf));
        writeln!(
            page,
            "<article id=\"{seq}\" class=\"{class}\"><header>{seq} &middot; <time>{time}</time> &middot; <bdi>{author}</bdi></header>\
             <p dir=\"auto\">{text}</p>{image}<code>{leaf}</code></article>"
        )?;
        self.bytes += page.len() - before;
        if self.bytes > MAX_BUFFERED_BYTES { self.flush() } else { Ok(()) }
    }

    fn finish(&mut self) -> Result<bool> {
        self.flush()?;
        std::mem::take(&mut self.index).write(&self.context)?;
        Ok(false)
    }
}
