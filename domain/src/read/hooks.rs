//! Reads webhooks: for members, for routers that verify a URL, and for the worker that delivers events.

use super::history::{HistoryRequest, history};
use super::labels;
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_HOOK_DELIVERIES, MAX_HOOK_SCAN, MAX_HOOKS, MAX_PAGE_BYTES};
use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::hook::{Hook, HookKind, HookSecret, NewHook, ResponseToken, command_arguments};
use crate::model::member::Member;
use crate::model::room::{Role, Room};
use crate::model::row::Row;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

pub fn hook<R: Rows>(rows: &R, room: RoomId, id: PersonId) -> Result<Option<Hook>, R::Error> {
    let get = |is_outbound| rows.get(Table::Hook, &keys::hook(is_outbound, room, id));
    let row = match get(true)? {
        None => get(false)?,
        found => found,
    };
    Ok(Hook::stored(Table::Hook, row))
}

/// A room's webhooks, oldest first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HookList {
    pub hooks: Vec<Hook>,
    /// Whether the reader owns the room, and so may see URLs and delivery details.
    pub is_owner: bool,
}

/// Lists a room's webhooks for a current member.
pub fn list<R: Rows>(rows: &R, person: PersonId, room: RoomId) -> Result<Result<HookList, Refusal>, R::Error> {
    Ok(match super::require_member(rows, room, person)? {
        Ok((_, member)) => Ok(HookList { hooks: all_in(rows, room)?, is_owner: member.role == Role::Owner }),
        Err(refusal) => Err(refusal),
    })
}

/// Returns up to `limit` of the shard's outgoing webhooks and slash commands, ordered by room and id.
pub fn outbound<R: Rows>(rows: &R, after: Option<(RoomId, PersonId)>, limit: usize) -> Result<Vec<Hook>, R::Error> {
    let prefix = [u8::from(true)];
    let from = after.map_or(prefix.to_vec(), |(room, id)| keys::after(&keys::hook(true, room, id)));
    scan(rows, &from, &prefix, limit)
}

/// Whether the webhook's bot is a member of its room, and the room is not closed.
pub fn has_access<R: Rows>(rows: &R, hook: &Hook) -> Result<bool, R::Error> {
    Ok(is_usable(super::room(rows, hook.room)?.as_ref(), super::member(rows, hook.room, hook.id)?.as_ref()))
}

/// See [`has_access`]. Owners cannot revoke the webhooks of a closed room, so closing it must stop them.
pub(crate) fn is_usable(room: Option<&Room>, bot: Option<&Member>) -> bool {
    room.is_some_and(|room| !room.closed) && bot.is_some_and(Member::is_current)
}

/// Checks a new webhook against the room's limit and its other command words. The caller must authorise the user first.
pub fn check_new<R: Rows>(rows: &R, room: RoomId, new: &NewHook) -> Result<Result<(), Refusal>, R::Error> {
    Ok(has_space_for(new, &all_in(rows, room)?))
}

pub(crate) fn has_space_for(new: &NewHook, others: &[Hook]) -> Result<(), Refusal> {
    if new.kind == HookKind::Command && others.iter().any(|other| other.command == new.command) {
        return Err(Refusal::CommandTaken);
    }
    if others.len() < MAX_HOOKS { Ok(()) } else { Err(Refusal::TooManyHooks) }
}

/// Finds the incoming webhook whose secret has this hash, if it has access to its room.
pub fn resolve_incoming<R: Rows>(rows: &R, room: RoomId, secret_hash: &[u8]) -> Result<Option<Hook>, R::Error> {
    let Ok(secret) = secret_hash.try_into().map(HookSecret::Hash) else { return Ok(None) };
    let prefix = keys::hooks_of(false, room);
    // The comparison need not take constant time, because a hash does not reveal its secret.
    let found = scan(rows, &prefix, &prefix, MAX_HOOKS)?.into_iter().find(|hook| hook.secret == secret);
    let Some(hook) = found else { return Ok(None) };
    Ok(has_access(rows, &hook)?.then_some(hook))
}

/// The event that a valid response token refers to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Answered {
    pub hook: Hook,
    pub seq: u64,
    /// The event's sender.
    pub author: PersonId,
    /// The root of the thread that the event's message is in.
    pub thread: Option<u64>,
}

/// Verifies a response token. Returns `None` if it is invalid or expired, or if its webhook has no access to the room.
pub fn resolve_response<R: Rows>(rows: &R, token: &ResponseToken, now_us: i64) -> Result<Option<Answered>, R::Error> {
    let (room, seq) = (token.room, token.seq);
    let Some(hook) = hook(rows, room, token.hook)?.filter(|hook| token.is_valid(hook, now_us)) else { return Ok(None) };
    let Some(event) = super::event(rows, room, seq)? else { return Ok(None) };
    let author = event.actor;
    let message = match event.target {
        Some(target) if !event.kind.is_message() => super::event(rows, room, target)?,
        _ => Some(event),
    };
    let thread = message.filter(|message| message.kind == Kind::Reply).and_then(|reply| reply.target);
    Ok(has_access(rows, &hook)?.then_some(Answered { hook, seq, author, thread }))
}

/// The next events for a webhook's receiver.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Pending {
    pub events: Vec<PendingEvent>,
    /// The last seq that was examined.
    pub through: u64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingEvent {
    /// A message, an edit or a deletion, as the webhook's bot sees it.
    pub entry: Entry,
    /// The author of the message, who differs from the entry's actor if another user deletes it.
    pub author: PersonId,
}

/// Returns the next events above `after` that the webhook subscribes to, and that its bot may read now. The caller must
/// still apply the policy, and check the bot's account.
pub fn pending<R: Rows>(rows: &R, hook: &Hook, after: u64) -> Result<Pending, R::Error> {
    let mut found = Pending { events: Vec::new(), through: after };
    if !hook.kind.is_outbound() || !has_access(rows, hook)? {
        return Ok(found);
    }
    let request =
        HistoryRequest { after, before: 0, limit: MAX_HOOK_SCAN, limit_bytes: MAX_PAGE_BYTES, from_now: false };
    let Ok(page) = history(rows, hook.id, hook.room, &request)? else { return Ok(found) };
    found.through = page.to;
    for entry in page.entries {
        let Some(author) = subscribed_author(rows, hook, &entry)? else { continue };
        let seq = entry.seq;
        found.events.push(PendingEvent { entry, author });
        if found.events.len() == MAX_HOOK_DELIVERIES {
            found.through = seq;
            break;
        }
    }
    Ok(found)
}

/// Returns the author of an entry's message if the webhook subscribes to the entry. No webhook receives what programs
/// write, so that two of them cannot answer each other for ever. Nor does one receive imported history.
fn subscribed_author<R: Rows>(rows: &R, hook: &Hook, entry: &Entry) -> Result<Option<PersonId>, R::Error> {
    let is_change = hook.kind == HookKind::Outgoing && matches!(entry.kind, Kind::Edit | Kind::Redaction);
    let is_deleted = entry.content.is_empty() && entry.kind != Kind::Redaction;
    if !(entry.kind.is_message() || is_change) || is_deleted || entry.actor == hook.id || entry.is_imported() {
        return Ok(None);
    }
    if is_change {
        let Some(target) = entry.target.filter(|target| *target > hook.added_seq) else { return Ok(None) };
        let is_subscribed =
            |row: &EventRow| row.actor != hook.id && !row.is_imported() && labels::content(row).automatic.is_none();
        return Ok(super::event(rows, hook.room, target)?.filter(is_subscribed).map(|row| row.actor));
    }
    let is_match = hook.kind == HookKind::Outgoing
        || Content::text_in(&entry.content).and_then(|text| command_arguments(text, &hook.command)).is_some();
    let is_subscribed = is_match && Content::decode(&entry.content).is_ok_and(|content| content.automatic.is_none());
    Ok(is_subscribed.then_some(entry.actor))
}

/// Returns a room's webhooks, without an access check.
pub fn all_in<R: Rows>(rows: &R, room: RoomId) -> Result<Vec<Hook>, R::Error> {
    let mut hooks = Vec::new();
    for prefix in [false, true].map(|is_outbound| keys::hooks_of(is_outbound, room)) {
        hooks.extend(scan(rows, &prefix, &prefix, MAX_HOOKS)?);
    }
    hooks.sort_by_key(|hook| hook.added_seq);
    Ok(hooks)
}

/// Reads up to `limit` rows whose keys start with `prefix`, beginning at `from`.
fn scan<R: Rows>(rows: &R, from: &[u8], prefix: &[u8], limit: usize) -> Result<Vec<Hook>, R::Error> {
    let mut hooks = Vec::new();
    rows.scan(Table::Hook, from, &keys::end_of(prefix), false, &mut |_, row| {
        hooks.push(expect_intact(Hook::decode(row), Table::Hook));
        hooks.len() < limit
    })?;
    Ok(hooks)
}
