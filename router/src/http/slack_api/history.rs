//! `conversations.history` and `conversations.replies`. A cursor is the seq at which the next page starts.

use std::collections::{BTreeSet, HashMap};

use hansard_domain::limits::MAX_PAGE;
use hansard_proto::rpc::Status;
use hansard_proto::{fields, v1};
use hansard_slack::outgoing::{Mentions, mrkdwn, reaction_name, ts};
use serde_json::{Value, json};

use super::arguments::{Call, page};
use super::{conversations, message_seq, read_event};
use crate::hooks::sender::display_name;

/// The maximum number of messages in a page. Each edited one needs another read.
const MAX_MESSAGES: usize = 200;
/// The maximum number of reads for one page, as most of a room's events may not be messages.
const MAX_READS: usize = 10;
/// The smallest `oldest` or `latest` that is a Unix time. No room has this many events.
const FIRST_TIME: f64 = 1e9;

/// `oldest` and `latest`, each a message's `ts` or a Unix time.
struct Period {
    oldest: Option<f64>,
    latest: Option<f64>,
    is_inclusive: bool,
}

impl Period {
    fn of(call: &Call<'_>) -> Result<Self, Status> {
        let bound = |name: &str| call.number::<f64>(name).map(|bound| bound.filter(|bound| *bound > 0.0));
        Ok(Self { oldest: bound("oldest")?, latest: bound("latest")?, is_inclusive: call.flag("inclusive") })
    }

    fn starts_after(&self, event: &v1::Event) -> bool {
        self.oldest.is_some_and(|oldest| self.is_beyond(oldest - position(event, oldest)))
    }

    fn ends_before(&self, event: &v1::Event) -> bool {
        self.latest.is_some_and(|latest| self.is_beyond(position(event, latest) - latest))
    }

    fn is_beyond(&self, distance: f64) -> bool {
        if self.is_inclusive { distance > 0.0 } else { distance >= 0.0 }
    }

    /// Whether an event is a message in this period. A deleted message has no text.
    fn has_message(&self, event: &v1::Event) -> bool {
        event.kind == "message" && !event.text.is_empty() && !self.starts_after(event) && !self.ends_before(event)
    }
}

/// Returns an event's seq or its time, whichever `bound` is.
fn position(event: &v1::Event, bound: f64) -> f64 {
    let time = event.time.unwrap_or_default();
    if bound < FIRST_TIME { event.seq as f64 } else { time.seconds as f64 + f64::from(time.nanos) / 1e9 }
}

#[derive(Default)]
struct Messages {
    events: Vec<v1::Event>,
    reactions: Vec<v1::MessageReactions>,
    threads: Vec<v1::Thread>,
}

pub(super) async fn history(call: &Call<'_>) -> Result<Value, Status> {
    let (room, period, limit) = (call.room().await?, Period::of(call)?, call.limit()?.min(MAX_MESSAGES));
    let mut next = match cursor(call)? {
        Some(seq) => seq,
        None => {
            let latest = period.latest.filter(|latest| *latest < FIRST_TIME).map_or(u64::MAX, |latest| latest as u64);
            conversations::read(call, room.to_string()).await?.head_seq.min(latest)
        }
    };
    let mut found = Messages::default();
    for _ in 0..MAX_READS {
        let (before_seq, page_size) = (next.saturating_add(1), MAX_MESSAGES as i32);
        let read = v1::ListHistoryRequest { room: room.to_string(), before_seq, page_size, ..Default::default() };
        let page = call.sender.call(&read).await?;
        let is_last = page.events.first().is_some_and(|event| period.starts_after(event));
        next = if is_last { 0 } else { page.from_seq.saturating_sub(1) };
        let is_shown = |event: &v1::Event| period.has_message(event) && (event.thread_seq == 0 || event.also_in_room);
        found.events.extend(page.events.into_iter().rev().filter(is_shown));
        found.reactions.extend(page.reactions);
        found.threads.extend(page.threads);
        if next == 0 || found.events.len() >= limit {
            break;
        }
    }
    next = found.events.get(limit).map_or(next, |event| event.seq);
    found.events.truncate(limit);
    for event in found.events.iter_mut().filter(|event| event.changed_by_seq > 0) {
        let edit = read_event(call.sender, room, event.changed_by_seq).await?.unwrap_or_default();
        let is_edit = edit.kind == "edit";
        event.text = if is_edit { edit.text } else { String::new() };
        (event.mentions, event.mention_all) = (edit.mentions, edit.mention_all);
    }
    found.events.retain(|event| !event.text.is_empty());
    respond(call, &found, next).await
}

pub(super) async fn replies(call: &Call<'_>) -> Result<Value, Status> {
    let (room, period) = (call.room().await?.to_string(), Period::of(call)?);
    let root_seq = message_seq(call.sender, "ts", call.arguments.get("ts").as_deref())?;
    let (after_seq, page_size) = (cursor(call)?.unwrap_or(0).saturating_sub(1), call.limit()?.min(MAX_MESSAGES) as i32);
    let page = call.sender.call(&v1::ListThreadRequest { room, root_seq, after_seq, before_seq: 0, page_size }).await?;
    let has_more =
        page.to_seq < page.head_seq && page.thread.as_ref().is_some_and(|thread| page.to_seq < thread.last_seq);
    let events = page.events.into_iter().filter(|event| period.has_message(event)).collect();
    let found = Messages { events, reactions: page.reactions, threads: page.thread.into_iter().collect() };
    respond(call, &found, if has_more { page.to_seq + 1 } else { 0 }).await
}

fn cursor(call: &Call<'_>) -> Result<Option<u64>, Status> {
    fields::page_token(&call.cursor()).map_err(|invalid| call.sender.refuse(invalid.into()))
}

/// `next` is 0 on the last page.
async fn respond(call: &Call<'_>, found: &Messages, next: u64) -> Result<Value, Status> {
    let ids = found.events.iter().flat_map(|event| event.mentions.iter().chain([&event.sender]));
    let ids: BTreeSet<&String> = ids.filter(|id| !id.is_empty()).collect();
    let read = v1::GetPeopleRequest { ids: ids.into_iter().take(MAX_PAGE).cloned().collect() };
    let people = call.sender.call(&read).await?.people;
    let people = people.iter().map(|person| (person.id.as_str(), person)).collect();
    let messages = found.events.iter().map(|event| message(event, found, &people, &call.origin)).collect();
    let mut response = page("messages", messages, &if next > 0 { next.to_string() } else { String::new() });
    response["has_more"] = json!(next > 0);
    Ok(response)
}

fn message(event: &v1::Event, found: &Messages, people: &HashMap<&str, &v1::Person>, origin: &str) -> Value {
    let name = |id: &str| people.get(id).copied().map_or("", display_name);
    let users = event.mentions.iter().map(|id| (id.as_str(), name(id))).collect();
    let text = mrkdwn(&event.text, &Mentions { users, everyone: event.mention_all });
    let mut message = json!({ "type": "message", "user": event.sender, "text": text, "ts": ts(event.seq) });
    if people.get(event.sender.as_str()).is_some_and(|person| person.bot) {
        message["bot_id"] = json!(event.sender);
    }
    if event.changed_by_seq > 0 {
        message["edited"] = json!({ "user": event.sender, "ts": ts(event.changed_by_seq) });
    }
    if event.thread_seq > 0 {
        message["thread_ts"] = json!(ts(event.thread_seq));
    }
    if event.also_in_room {
        message["subtype"] = json!("thread_broadcast");
    }
    if let Some(thread) = found.threads.iter().find(|thread| thread.seq == event.seq && thread.replies > 0) {
        (message["thread_ts"], message["latest_reply"]) = (json!(ts(thread.seq)), json!(ts(thread.last_seq)));
        (message["reply_count"], message["reply_users"]) = (json!(thread.replies), json!(thread.people));
    }
    if let Some(reactions) = found.reactions.iter().find(|reactions| reactions.seq == event.seq) {
        let count =
            |count: &v1::ReactionCount| json!({ "name": reaction_name(&count.reaction), "count": count.people });
        message["reactions"] = reactions.counts.iter().map(count).collect();
    }
    if !event.files.is_empty() {
        let file = |(file, number): (&v1::File, usize)| {
            let url = format!("{origin}/v1/files/{}/{}/{number}", event.room, event.seq);
            json!({ "name": file.name, "size": file.bytes, "mimetype": file.media_type, "url_private": url })
        };
        message["files"] = event.files.iter().zip(1..).map(file).collect();
    }
    message
}
