//! Collections: messages that an auditor gathers in a case, with notes and tags. They hold only rooms and seqs, so that
//! each reader of a collection sees only what their own scopes allow.
//!
//! A key in [`Table::Keeping`] consists of the row kind (1 byte), the collection id (16 bytes) and, for a message, its
//! room and seq.

use super::cases::check_can_read;
use crate::base::ids::{CollectionId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::{
    MAX_COLLECTED, MAX_COLLECTED_AT_ONCE, MAX_COLLECTIONS, MAX_NAME_BYTES, MAX_REASON_BYTES, MAX_TAG_BYTES, MAX_TAGS,
};
use crate::meta::context::{Checked, Cx};
use crate::meta::model::audit::{Collected, Collection, MessageAt};
use crate::meta::model::encoding::encode;
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::meta::rows::encoding::get;
use crate::stage::Stage;
use crate::store::rows::Table;

pub(super) fn collection_key(id: CollectionId) -> [u8; 17] {
    key(row_kind::COLLECTION, id.as_bytes())
}

/// Returns the key prefix of a collection's messages.
pub(super) fn collected_key(id: CollectionId) -> [u8; 17] {
    key(row_kind::COLLECTED, id.as_bytes())
}

impl MessageAt {
    fn key(&self, collection: CollectionId) -> Vec<u8> {
        [&collected_key(collection)[..], self.room.as_bytes(), &self.seq.to_be_bytes()].concat()
    }

    /// Parses the key of a [`Collected`] row.
    pub fn from_key(key: &[u8]) -> Option<Self> {
        let (rest, seq) = key.split_last_chunk()?;
        let room = RoomId::from_bytes(*rest.last_chunk()?);
        Some(Self { room, seq: u64::from_be_bytes(*seq) })
    }
}

/// Whether `text` is valid as a name or tag: not blank, within the length limit, and free of control characters.
fn is_line(text: &str, max_bytes: usize) -> bool {
    !text.trim().is_empty() && text.len() <= max_bytes && !text.chars().any(char::is_control)
}

fn put(stage: &mut Stage<'_>, id: CollectionId, collection: &Collection) {
    stage.put(Table::Keeping, &collection_key(id), Some(encode(collection)));
}

/// Creates a collection, or updates its note.
pub(super) fn save(cx: &mut Cx<'_, '_>, case: &str, name: &str, note: &str) -> Checked {
    if !is_line(name, MAX_NAME_BYTES) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if note.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if let Err(refusal) = check_can_read(cx, case)? {
        return Ok(Err(refusal));
    }
    let id = CollectionId::derive(case, name);
    let collection = match get::<Collection>(cx.stage, Table::Keeping, &collection_key(id))? {
        Some(before) => Collection { note: note.to_owned(), ..before },
        None => {
            let all = key(row_kind::COLLECTIONS, &[0; 16]);
            let count: u64 = get(cx.stage, Table::Keeping, &all)?.unwrap_or_default();
            if count >= MAX_COLLECTIONS {
                return Ok(Err(Refusal::TooMany));
            }
            cx.stage.put(Table::Keeping, &all, Some(encode(&(count + 1))));
            let (case, name, note) = (case.to_owned(), name.to_owned(), note.to_owned());
            Collection { case, name, note, created_by: cx.actor, created_us: cx.time_us, messages: 0 }
        }
    };
    put(cx.stage, id, &collection);
    Ok(Ok(()))
}

/// Adds messages to a collection or updates their annotation. Removes them if `annotation` is `None`.
pub(super) fn collect(
    cx: &mut Cx<'_, '_>,
    (case, name): (&str, &str),
    messages: &[MessageAt],
    annotation: Option<(&str, &[String])>,
) -> Checked {
    let (note, tags) = annotation.unwrap_or_default();
    let fits = (1..=MAX_COLLECTED_AT_ONCE).contains(&messages.len()) && tags.len() <= MAX_TAGS;
    if !fits || !tags.iter().all(|tag| is_line(tag, MAX_TAG_BYTES)) {
        return Ok(Err(Refusal::InvalidContent));
    }
    if note.len() > MAX_REASON_BYTES {
        return Ok(Err(Refusal::TextTooLong));
    }
    if let Err(refusal) = check_can_read(cx, case)? {
        return Ok(Err(refusal));
    }
    let id = CollectionId::derive(case, name);
    let Some(mut collection) = get::<Collection>(cx.stage, Table::Keeping, &collection_key(id))? else {
        return Ok(Err(Refusal::CollectionUnknown));
    };
    let annotation = annotation.map(|(note, tags)| {
        let (note, tags) = (note.to_owned(), tags.to_vec());
        encode(&Collected { note, tags, by: cx.actor, time_us: cx.time_us })
    });
    let mut changes: Vec<Vec<u8>> = Vec::with_capacity(messages.len());
    for message in messages {
        let key = message.key(id);
        if changes.contains(&key) {
            continue;
        }
        let existed = get::<Collected>(cx.stage, Table::Keeping, &key)?.is_some();
        match (existed, annotation.is_some()) {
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
        cx.stage.put(Table::Keeping, &key, annotation.clone());
    }
    put(cx.stage, id, &collection);
    Ok(Ok(()))
}
