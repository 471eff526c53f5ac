//! The RSMF events of one day. Edits, reactions and the deletion of a message of the same day are part of that
//! message's event, as the format prescribes. A change to an older message is a separate event.

use std::collections::{BTreeMap, HashMap};

use serde_json::{Value, json};

use super::Day;
use crate::formats::describe::written;
use crate::formats::parts::Part;
use crate::formats::{Entry, OutputContext};

/// The maximum length of a reaction in RSMF, in characters.
const MAX_REACTION_CHARS: usize = 30;

pub(super) fn events(context: &OutputContext<'_>, day: &Day) -> Vec<Value> {
    let messages = day.entries.iter().filter(|(entry, _)| entry.kind == "message");
    let messages: HashMap<u64, &Entry> = messages.map(|(entry, _)| (entry.seq, entry)).collect();
    let mut changes: BTreeMap<u64, Vec<&Entry>> = BTreeMap::new();
    let mut found = Vec::new();
    for (entry, parts) in &day.entries {
        let is_change = matches!(entry.kind.as_str(), "edit" | "redaction" | "reaction" | "reaction_ended");
        if let Some(message) = entry.target_seq.filter(|message| is_change && messages.contains_key(message)) {
            changes.entry(message).or_default().push(entry);
            continue;
        }
        let mut event = event(context, entry);
        event["body"] = (context.describe_entry(entry) + &parts.oversize_notes()).into();
        if entry.kind == "message"
            && let Some(parent) = entry.target_seq.filter(|parent| messages.contains_key(parent))
        {
            event["parent"] = parent.to_string().into();
        }
        if !parts.attached.is_empty() {
            let named = |part: &Part| json!({ "id": part.id(), "display": part.name(), "size": part.file.bytes });
            event["attachments"] = parts.attached.iter().map(named).collect();
        }
        found.push((entry, event));
    }
    let complete = |(entry, mut event): (&Entry, Value)| {
        if let Some(changes) = changes.get(&entry.seq).filter(|_| entry.kind == "message") {
            add_changes(context, entry, changes, &mut event);
        }
        event
    };
    found.into_iter().map(complete).collect()
}

/// Builds an event without its edits and reactions.
fn event(context: &OutputContext<'_>, entry: &Entry) -> Value {
    let joined = |person: &str| {
        context.members(&entry.room).iter().any(|period| period.person == person && period.from_seq == entry.seq)
    };
    // The participant of a join or leave event is the affected user, even if another user acted.
    let (kind, participant) = match (entry.kind.as_str(), entry.person.as_deref()) {
        ("message", _) => ("message", &*entry.actor),
        ("joined", _) => ("join", &*entry.actor),
        ("invited", Some(person)) if joined(person) => ("join", person),
        ("left", _) => ("leave", &*entry.actor),
        ("removed", Some(person)) => ("leave", person),
        _ => ("unknown", &*entry.actor),
    };
    let mut custom = vec![json!({ "name": "leaf", "value": entry.leaf })];
    if let Some(number) = context.numbered.of(&entry.room, entry.seq) {
        custom.push(json!({ "name": "number", "value": number }));
    }
    if let Some(written) = written(entry) {
        custom.push(json!({ "name": "written", "value": written }));
        custom
            .push(json!({ "name": "released by", "value": context.people.name(entry.text("reviewer"), &entry.time) }));
    }
    custom.extend(import_fields(entry, ""));
    json!({
        "id": entry.seq.to_string(),
        "type": kind,
        "participant": participant,
        "conversation": entry.room,
        "timestamp": entry.shown_time(),
        "deleted": matches!(entry.state.as_str(), "redacted" | "erased"),
        "custom": custom,
    })
}

/// Returns the custom fields that mark an imported entry, with `suffix` appended to their names.
fn import_fields(entry: &Entry, suffix: &str) -> Vec<Value> {
    let Some(mark) = &entry.imported else { return Vec::new() };
    let values = [("imported", entry.time.clone())].into_iter().chain(mark.values());
    values.map(|(name, value)| json!({ "name": format!("{name}{suffix}"), "value": value })).collect()
}

/// Adds a message's edits, reactions and deletion to its event, in order.
fn add_changes(context: &OutputContext<'_>, message: &Entry, changes: &[&Entry], event: &mut Value) {
    let (mut text, mut edits, mut custom) = (message.text("text"), Vec::new(), Vec::new());
    let mut reactions: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for entry in changes {
        let value: String = entry.text("reaction").chars().take(MAX_REACTION_CHARS).collect();
        match entry.kind.as_str() {
            "edit" => {
                let new = entry.text("text");
                let time = entry.shown_time();
                edits.push(json!({ "participant": entry.actor, "timestamp": time, "previous": text, "new": new }));
                text = new;
            }
            "reaction" if !value.is_empty() => reactions.entry(value).or_default().push(&entry.actor),
            "reaction_ended" => {
                if let Some(people) = reactions.get_mut(&value) {
                    people.retain(|person| *person != entry.actor);
                }
            }
            _ => {}
        }
        let of = format!("of {} {}", entry.kind, entry.seq);
        custom.push(json!({ "name": format!("leaf {of}"), "value": entry.leaf }));
        if let Some(number) = context.numbered.of(&entry.room, entry.seq) {
            custom.push(json!({ "name": format!("number {of}"), "value": number }));
        }
        custom.extend(import_fields(entry, &format!(" {of}")));
        // RSMF has no field for reasons or removed reactions, and limits the length of a reaction.
        for value in [entry.text("reaction"), entry.text("reason")].into_iter().filter(|value| !value.is_empty()) {
            custom.push(json!({ "name": format!("text {of}"), "value": value }));
        }
        for note in context.changes.delivery_notes(entry, context.people) {
            custom.push(json!({ "name": format!("delivery {of}"), "value": note }));
        }
    }
    let reaction = |(value, people): (String, Vec<&str>)| {
        (!people.is_empty()).then(|| json!({ "value": value, "count": people.len(), "participants": people }))
    };
    let reactions: Vec<Value> = reactions.into_iter().filter_map(reaction).collect();
    for (name, all) in [("edits", edits), ("reactions", reactions)] {
        if !all.is_empty() {
            event[name] = all.into();
        }
    }
    if let Some(all) = event["custom"].as_array_mut() {
        all.extend(custom);
    }
}
