//! Adds, rotates, resumes and revokes webhooks.

pub(super) mod delivery;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use super::{Allowed, Done, Draft, add_entry, add_entry_with};
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Envelope, Salt};
use crate::dedup::{Fingerprint, compared_content};
use crate::level::HOOK_AUDIT;
use crate::model::content::Content;
use crate::model::hook::{Hook, HookSecret, NewHook, logged_content};
use crate::model::row::Row;
use crate::proposal::outcome::Outcome;
use crate::read::hooks::has_space_for;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table};

pub(super) fn add(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, id): (RoomAt, PersonId),
    secret: HookSecret,
    allow_mentions: bool,
) -> Result<Done, ReadFailed> {
    let (command, others) = (allowed.command, all_in(stage, room.id())?);
    let content = command.content.open();
    let checked = NewHook::from_content(&Content::decode(&content).unwrap_or_default()).and_then(|new| {
        let is_valid = secret.suits(new.kind) && id != command.actor && others.iter().all(|other| other.id != id);
        if is_valid { has_space_for(&new, &others).map(|()| new) } else { Err(Refusal::InvalidAction) }
    });
    let NewHook { kind, command: word, url } = match checked {
        Ok(new) => new,
        Err(refusal) => return Ok(Done::Refused(refusal)),
    };
    // The entry and the deduplication row cover different bytes and are erased separately, so each has its own salt.
    let salt_for = |purpose: &str| Salt(command.salt.commit(purpose.as_bytes()).0);
    let (entry_salt, retry_salt) = (salt_for("hansard hook entry"), salt_for("hansard hook retry"));
    let logged = logged_content(&content, command.level >= HOOK_AUDIT);
    let commitment = entry_salt.commit(&logged);
    let body = (entry_salt, Envelope::clear(logged), commitment);
    let (seq, time_us) = add_entry_with(stage, allowed, Kind::HookAdded, room, about(id), body);
    let hook = Hook {
        id,
        room: room.id(),
        kind,
        creator: command.actor,
        created_us: time_us,
        added_seq: seq,
        allow_mentions,
        command: word,
        url,
        secret,
        issued_us: command.stamp_us,
        response_key: secret.response_key(&command.salt),
        cursor: if kind.is_outbound() { seq } else { 0 },
        paused: false,
        failure: None,
        retry_us: 0,
        lease: None,
        sent: Vec::new(),
        withheld: Vec::new(),
    };
    store(stage, &hook);
    let fingerprint = Fingerprint::Salted(retry_salt, retry_salt.commit(&compared_content(command)));
    Ok(Done::New(Outcome::Committed { seq, time_us, repeated: false }, fingerprint))
}

/// Replaces the secret, which also invalidates the response tokens. A failing delivery is retried now.
pub(super) fn rotate(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, id): (RoomAt, PersonId),
    secret: HookSecret,
) -> Result<Done, ReadFailed> {
    let Some(hook) = load(stage, room.id(), id)? else { return Ok(Done::Refused(Refusal::HookUnknown)) };
    if !secret.suits(hook.kind) {
        return Ok(Done::Refused(Refusal::InvalidAction));
    }
    let (issued_us, response_key) = (allowed.command.stamp_us, secret.response_key(&allowed.command.salt));
    store(stage, &Hook { secret, issued_us, response_key, retry_us: 0, ..hook });
    Ok(add_entry(stage, allowed, Kind::HookRotated, room, about(id)))
}

/// Ends a pause or a backoff. A running claim keeps its lease, so that deliveries stay in order.
pub(super) fn resume(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, id): (RoomAt, PersonId),
    skip: bool,
) -> Result<Done, ReadFailed> {
    let Some(hook) = load(stage, room.id(), id)? else { return Ok(Done::Refused(Refusal::HookUnknown)) };
    if !hook.kind.is_outbound() {
        return Ok(Done::Refused(Refusal::InvalidAction));
    }
    let draft = Draft { target: skip.then_some(hook.cursor), ..about(id) };
    let done = add_entry(stage, allowed, Kind::HookResumed, room, draft);
    let cursor = if skip { stage.room(room).expect("authorisation found the room").head } else { hook.cursor };
    store(stage, &Hook { cursor, paused: false, failure: None, retry_us: 0, ..hook });
    Ok(done)
}

/// Deletes a webhook. The entry points to the `hook_added` entry, which can then expire.
pub(super) fn revoke(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    (room, id): (RoomAt, PersonId),
) -> Result<Done, ReadFailed> {
    let Some(hook) = load(stage, room.id(), id)? else { return Ok(Done::Refused(Refusal::HookUnknown)) };
    stage.put(Table::Hook, &key_of(&hook), None);
    Ok(add_entry(stage, allowed, Kind::HookRemoved, room, Draft { target: Some(hook.added_seq), ..about(id) }))
}

/// Deletes the webhook whose `hook_added` entry at `seq` is being erased, because its row holds the same user's text.
pub(super) fn erase(stage: &mut Stage<'_>, room: RoomAt, seq: u64, added: &EventRow) -> Result<(), ReadFailed> {
    let Some(id) = added.person else { return Ok(()) };
    if let Some(hook) = load(stage, room.id(), id)?.filter(|hook| hook.added_seq == seq) {
        stage.put(Table::Hook, &key_of(&hook), None);
    }
    // Old versions of a revoked webhook's row may still be on disk.
    for is_outbound in [false, true] {
        stage.erased(Table::Hook, &keys::hook(is_outbound, room.id(), id));
    }
    Ok(())
}

fn about(id: PersonId) -> Draft {
    Draft { person: Some(id), ..Draft::default() }
}

fn key_of(hook: &Hook) -> [u8; 33] {
    keys::hook(hook.kind.is_outbound(), hook.room, hook.id)
}

fn store(stage: &mut Stage<'_>, hook: &Hook) {
    stage.put(Table::Hook, &key_of(hook), Some(hook.encode()));
}

fn load(stage: &Stage<'_>, room: RoomId, id: PersonId) -> Result<Option<Hook>, ReadFailed> {
    let get = |is_outbound| stage.get(Table::Hook, &keys::hook(is_outbound, room, id));
    let row = match get(true)? {
        None => get(false)?,
        found => found,
    };
    Ok(Hook::stored(Table::Hook, row))
}

/// Returns a room's webhooks, including uncommitted changes.
fn all_in(stage: &Stage<'_>, room: RoomId) -> Result<Vec<Hook>, ReadFailed> {
    let mut candidates = BTreeSet::new();
    for prefix in [false, true].map(|is_outbound| keys::hooks_of(is_outbound, room)) {
        candidates.extend(stage.changed(Table::Hook).filter(|key| key.starts_with(&prefix)).map(<[u8]>::to_vec));
        stage.rows.scan(Table::Hook, &prefix, &keys::end_of(&prefix), false, &mut |key, _| {
            candidates.insert(key.to_vec());
            true
        })?;
    }
    let mut hooks = Vec::new();
    for key in candidates {
        hooks.extend(Hook::stored(Table::Hook, stage.get(Table::Hook, &key)?));
    }
    Ok(hooks)
}
