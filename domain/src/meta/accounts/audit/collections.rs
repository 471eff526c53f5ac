//! Collections: messages that an auditor gathers in a case, with notes and tags. They hold only rooms and seqs, so that
//! each reader of a collection sees only what their own scopes show.
//!
//! Their keys in [`Table::Keeping`]: the kind of row u8, the collection's id of 16 bytes, and for a message its room
//! and seq.

use super::cases::{get, is_reading};
use super::keeping::{key, what};
use super::rows::encode;
use crate::base::ids::{CollectionId, PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::base::wire::{CodecError, Reader};
use crate::limits::{
    MAX_COLLECTED, MAX_COLLECTED_AT_ONCE, MAX_COLLECTIONS, MAX_NAME_BYTES, MAX_REASON_BYTES, MAX_TAG_BYTES, MAX_TAGS,
};
use crate::meta::accounts::{Checked, Cx};
use crate::model::field::{Field, coded};
use crate::stage::Stage;
use crate::store::rows::Table;

coded! {
    /// A named set of messages.
    struct Collection {
        /// The number of the case.
        case: String,
        /// What it is called, which no other collection of the case is.
        name: String,
        /// What it is for.
        note: String,
        /// Who made it.
        made_by: PersonId,
        /// When, microseconds UTC.
        made_us: i64,
        /// Messages in it.
        messages: u64,
    }

    /// What is said of a message in a collection.
    struct Collected {
        /// Why it is there.
        note: String,
        /// By what it is found again.
        tags: Vec<String>,
        /// Who put it there, or said this last.
        by: PersonId,
        /// When, microseconds UTC.
        time_us: i64,
    }

    /// Where a message is.
    struct MessageAt {
        /// The room.
        room: RoomId,
        /// Its seq there.
        seq: u64,
    }
}

pub(super) fn collection_key(id: CollectionId) -> [u8; 17] {
    key(what::COLLECTION, id.as_bytes())
}

/// What the keys of a collection's messages begin with.
pub(super) fn collected_key(id: CollectionId) -> [u8; 17] {
    key(what::COLLECTED, id.as_bytes())
}

impl MessageAt {
    fn key(&self, of: CollectionId) -> Vec<u8> {
        [&collected_key(of)[..], self.room.as_bytes(), &self.seq.to_be_bytes()].concat()
    }

    /// Of the key of a [`Collected`].
    pub fn of_key(key: &[u8]) -> Option<Self> {
        let (rest, seq) = key.split_last_chunk()?;
        let room = RoomId::from_bytes(*rest.last_chunk()?);
        Some(Self { room, seq: u64::from_be_bytes(*seq) })
    }
}

/// A line that people read: a name, or a tag.
fn is_line(text: &str, most: usize) -> bool {
    !text.trim().is_empty() && text.len() <= most && !text.chars().any(char::is_control)
}

fn put(stage: &mut Stage<'_>, id: CollectionId, collection: &Collection) {
    stage.put(Table::Keeping, &collection_key(id), Some(encode(collection)));
}

/// Makes a collection, or says anew what it is for.
pub(super) fn save(cx: &mut Cx<'_, '_>, case: &str, name: &str, note: &str) -> Checked {
    if !is_line(name, MAX_NAME_BYTES) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if note.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if let Err(refusal) = is_reading(cx, case)? {
        return Ok(Err(refusal));
    }
    let id = CollectionId::derive(case, name);
    let collection = match get::<Collection>(cx.stage, Table::Keeping, &collection_key(id))? {
        Some(before) => Collection { note: note.to_owned(), ..before },
        None => {
            let all = key(what::COLLECTIONS, &[0; 16]);
            let count: u64 = get(cx.stage, Table::Keeping, &all)?.unwrap_or_default();
            if count >= MAX_COLLECTIONS {
                return Ok(Err(Refusal::TooMany));
            }
            cx.stage.put(Table::Keeping, &all, Some(encode(&(count + 1))));
            let (case, name, note) = (case.to_owned(), name.to_owned(), note.to_owned());
            Collection { case, name, note, made_by: cx.actor, made_us: cx.time_us, messages: 0 }
        }
    };
    put(cx.stage, id, &collection);
    Ok(Ok(()))
}

/// Puts messages into a collection, says something else of those that are there, or takes them out.
pub(super) fn collect(
    cx: &mut Cx<'_, '_>,
    (case, name): (&str, &str),
    messages: &[MessageAt],
    said: Option<(&str, &[String])>,
) -> Checked {
    let (note, tags) = said.unwrap_or_default();
    let fits = (1..=MAX_COLLECTED_AT_ONCE).contains(&messages.len()) && tags.len() <= MAX_TAGS;
    if !fits || !tags.iter().all(|tag| is_line(tag, MAX_TAG_BYTES)) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if note.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if let Err(refusal) = is_reading(cx, case)? {
        return Ok(Err(refusal));
    }
    let id = CollectionId::derive(case, name);
    let Some(mut collection) = get::<Collection>(cx.stage, Table::Keeping, &collection_key(id))? else {
        return Ok(Err(Refusal::CollectionUnknown));
    };
    let said = said.map(|(note, tags)| {
        let (note, tags) = (note.to_owned(), tags.to_vec());
        encode(&Collected { note, tags, by: cx.actor, time_us: cx.time_us })
    });
    let mut changes: Vec<Vec<u8>> = Vec::with_capacity(messages.len());
    for message in messages {
        let key = message.key(id);
        // Naming one twice names it once.
        if changes.contains(&key) {
            continue;
        }
        let was_there = get::<Collected>(cx.stage, Table::Keeping, &key)?.is_some();
        match (was_there, said.is_some()) {
            (false, true) => collection.messages += 1,
            (true, false) => collection.messages = collection.messages.saturating_sub(1),
            _ => {}
        }
        changes.push(key);
    }
    if collection.messages > MAX_COLLECTED {
        return Ok(Err(Refusal::TooMany));
    }
    for key in changes {
        cx.stage.put(Table::Keeping, &key, said.clone());
    }
    put(cx.stage, id, &collection);
    Ok(Ok(()))
}
