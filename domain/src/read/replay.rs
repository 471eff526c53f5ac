//! Turns the entries that a failover lost into requests to the surviving shard (ADR 37).
//!
//! A request keeps its original id, so it takes effect once, whether the sender's device or the office's disk delivers
//! it first. Seqs differ between the two histories, so an entry that another refers to is found by its request id.

mod imported;

use super::{RecordEntry, expiring_requests, record};
use crate::audit_log::record::Header;
use crate::base::ids::{PersonId, RequestId, RoomId, ShardId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Body, Envelope};
use crate::dedup::requests;
use crate::level::NEWEST;
use crate::limits::MAX_PAGE_BYTES;
use crate::model::content::Content;
use crate::model::member::Member;
use crate::model::room::{Role, Visibility};
use crate::proposal::command::Action;
use crate::proposal::outcome::Outcome;
use crate::quota::DAY_US;
use crate::rules::authorize::{Facts, authorize};
use crate::rules::rule_id::RuleId;
use crate::store::keys;
use crate::store::rows::Rows;

/// The maximum number of entries that one call reads or replays.
pub const PAGE: usize = 256;

/// Replaces a deleted text, which members would otherwise see until its redaction is replayed.
const DELETED: &str = "(deleted before the failover)";

/// An entry of a room in the lost history, with the context that its replay needs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LostEntry {
    pub entry: RecordEntry,
    /// The header of the entry's target, if it has one.
    pub target: Option<Header>,
    /// In a branch: the origin's newest seq when the branch was created.
    pub branch_since: u64,
    /// In a branch: whether the author could read the branch from its start.
    pub from_start: bool,
    /// Whether the message that the entry belongs to was deleted later.
    pub deleted: bool,
    /// Whether this is the only entry of its room.
    pub only_entry: bool,
}

/// Reads what users did in rooms from the lost history, starting at an index. Also returns the next index, which equals
/// `from` at the end.
pub fn lost<R: Rows>(rows: &R, shard: ShardId, from: u64) -> Result<(Vec<LostEntry>, u64), R::Error> {
    let page = record(rows, shard, from, PAGE, MAX_PAGE_BYTES)?;
    let (next, mut found) = (from + page.len() as u64, Vec::new());
    for entry in page {
        let entry = if entry.header.seq.is_some() { Some(entry) } else { held_request(rows, entry)? };
        let Some(entry) = entry else { continue };
        let Header { room: Some(room), actor, kind, target, .. } = entry.header else { continue };
        // The surviving shard does its own maintenance, and scans files again.
        if actor == PersonId::SYSTEM || kind == Kind::FileJudged {
            continue;
        }
        let referred = target.map(|seq| super::event(rows, room, seq)).transpose()?.flatten();
        let message_state = referred.as_ref().filter(|_| kind == Kind::Edit).map_or(entry.state, |row| row.state);
        let state = super::room(rows, room)?;
        found.push(LostEntry {
            only_entry: state.as_ref().is_some_and(|room| room.head == 1),
            target: referred.zip(target).map(|(row, seq)| row.header(shard, room, seq)),
            branch_since: state.and_then(|room| room.origin).map_or(0, |origin| origin.since),
            from_start: super::member(rows, room, actor)?.is_some_and(|member| member.sees(1)),
            deleted: message_state.is_hidden(),
            entry,
        });
    }
    Ok((found, next))
}

/// If `entry` holds a request that still waits for its review, returns the entry that the request would have made.
fn held_request<R: Rows>(rows: &R, entry: RecordEntry) -> Result<Option<RecordEntry>, R::Error> {
    if entry.header.kind != Kind::ContentFound || !was_held(&entry.header) {
        return Ok(None);
    }
    let item = super::review(rows, entry.header.index)?.filter(|item| item.decided.is_none());
    let (Some(item), Body::Kept { salt, .. }) = (item, entry.body) else { return Ok(None) };
    let (kind, target) = match item.action {
        Action::SendMessage { .. } => (Kind::Message, None),
        Action::Reply { target, .. } => (Kind::Reply, Some(target)),
        Action::EditMessage { target, .. } => (Kind::Edit, Some(target)),
        _ => (Kind::ContentFound, None),
    };
    let body = Body::Kept { salt, content: Envelope::clear(item.held) };
    Ok(Some(RecordEntry { header: Header { kind, target, person: None, ..entry.header }, body, ..entry }))
}

/// Whether a lost request was waiting for a review. Holding it again then recovers it.
pub fn was_held(header: &Header) -> bool {
    header.rule == RuleId::ContentIsHeld.number()
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Plan {
    /// The shard already has the entry or its effect.
    Present,
    /// The entry cannot be replayed, for the given reason.
    Skip(String),
    /// Propose this request on behalf of the entry's author.
    Propose(RequestId, Action, Box<Content>),
}

/// The surviving history of a shard.
pub struct Survivor<'a, R> {
    pub rows: &'a R,
    /// How many entries the two histories share.
    pub kept: u64,
    /// The number of failovers that the ids of newly created rooms are derived from.
    pub failovers: u64,
}

impl<R: Rows> Survivor<'_, R> {
    /// Plans the replay of an entry. All earlier entries of its room must have been replayed.
    pub fn plan(&self, lost: &LostEntry) -> Result<Plan, R::Error> {
        let header = &lost.entry.header;
        let room = self.room_now(header.room.unwrap_or_default())?;
        if header.is_imported() || header.kind == Kind::Imported {
            return imported::plan(self.rows, room, lost);
        }
        let request = match self.find_outcome(room, header)? {
            (_, Some(Outcome::Committed { .. })) => return Ok(Plan::Present),
            (_, Some(Outcome::Refused(Refusal::HeldForReview))) if was_held(header) => return Ok(Plan::Present),
            (_, Some(Outcome::Refused(refusal))) => return Ok(refused(refusal)),
            (request, None) => request,
        };
        let Some(content) = lost.entry.content().and_then(|bytes| Content::decode(&bytes).ok()) else {
            return Ok(Plan::Skip("its content was erased".to_owned()));
        };
        let action = match self.action(room, lost, &content)? {
            Ok(action) => action,
            Err(plan) => return Ok(plan),
        };
        // A device may have resent the request, under an id that has expired since. The margin is for the lost office's
        // clocks. A repeated deletion does no harm.
        let expired_us = expiring_requests::expired_until_us(self.rows)?;
        if header.kind != Kind::Redaction && expired_us.is_some_and(|until_us| header.time_us - DAY_US <= until_us) {
            return Ok(Plan::Skip(
                "it may be present already, because archiving deleted request ids of its age".into(),
            ));
        }
        // A refusal in the log would be final. This check lets a later run succeed, once the cause is fixed.
        let redacts = header.rule == RuleId::OperatorsRedact.number();
        let facts = super::facts::load(self.rows, header.actor, &action, redacts)?;
        Ok(match authorize(header.actor, &action, &Facts { level: NEWEST, redacts, ..facts.facts() }) {
            Ok(_) => Plan::Propose(request, action, Box::new(marked(lost, content))),
            Err(Refusal::TargetRedacted) if !header.kind.is_message() => Plan::Present,
            Err(refusal) => refused(refusal),
        })
    }

    /// The id that a room of the lost history has now, or gets when it is created again.
    fn room_now(&self, lost: RoomId) -> Result<RoomId, R::Error> {
        for room in (0..self.failovers).map(|failovers| lost.after_failovers(failovers)) {
            if super::room(self.rows, room)?.is_some() {
                return Ok(room);
            }
        }
        Ok(lost.after_failovers(self.failovers))
    }

    /// Returns the request id to use for an entry, and its outcome so far. The original id may have been refused since
    /// the failover, such as when a device resent a message before its sender's invitation was replayed.
    fn find_outcome(&self, room: RoomId, header: &Header) -> Result<(RequestId, Option<Outcome>), R::Error> {
        let owner = keys::person_room(header.actor, room);
        let find = |request| Ok((request, requests::find(self.rows, &owner, request)?.map(|row| row.outcome)));
        match find(header.request)? {
            (_, Some(Outcome::Refused(refusal))) if refusal != Refusal::HeldForReview => {
                find(header.request.for_replay())
            }
            first => Ok(first),
        }
    }

    /// The seq that an entry of the lost history has now.
    fn seq_now(&self, room: RoomId, header: &Header) -> Result<Option<u64>, R::Error> {
        if header.index < self.kept {
            return Ok(header.seq);
        }
        if header.is_imported() {
            return Ok(super::imported::item(self.rows, room, header.request)?.map(|item| item.seq));
        }
        Ok(match self.find_outcome(room, header)?.1 {
            Some(Outcome::Committed { seq, .. }) => Some(seq),
            _ => None,
        })
    }

    /// Whether the entry at this seq was made after the failover, and not by an import or by a replay of a text.
    fn is_newer(&self, room: RoomId, seq: u64) -> Result<bool, R::Error> {
        let row = super::event(self.rows, room, seq)?;
        Ok(row.is_some_and(|row| row.index >= self.kept && !row.is_recovered() && !row.is_imported()))
    }

    fn action(&self, room: RoomId, lost: &LostEntry, content: &Content) -> Result<Result<Action, Plan>, R::Error> {
        let header = &lost.entry.header;
        let skip = |reason: &str| Ok(Err(Plan::Skip(reason.to_owned())));
        let target = lost.target.as_ref().map(|target| self.seq_now(room, target)).transpose()?.flatten();
        let (person, role) = (header.person.unwrap_or(header.actor), header.role.unwrap_or(Role::Member));
        let (state, member) = (super::room(self.rows, room)?, super::member(self.rows, room, person)?);
        let role_now = member.as_ref().filter(|member| member.is_current()).map(|member| member.role);
        let is_done = match header.kind {
            Kind::RoomCreated => state.is_some(),
            Kind::Joined | Kind::Invited => role_now.is_some(),
            Kind::Left | Kind::Removed => role_now.is_none(),
            Kind::Role => role_now.is_none_or(|now| now == role),
            Kind::Edit => lost.deleted,
            Kind::HookRemoved => super::hooks::hook(self.rows, room, person)?.is_none(),
            _ => false,
        };
        if is_done {
            return Ok(Err(Plan::Present));
        }
        Ok(Ok(match (header.kind, target) {
            (Kind::RoomCreated, _) => match content.origin.as_ref().and_then(|origin| origin.parse().ok()) {
                Some(origin) => Action::CreateBranch { room, origin, since: lost.branch_since, role },
                // If the creator got no response, their retry may have created the room in another shard. A DM has the
                // same id everywhere.
                None if lost.only_entry && header.person.is_none() => {
                    return skip("the room was never used, and its creator may have created it again");
                }
                None => {
                    let visibility = header.visibility.unwrap_or(Visibility::Private);
                    Action::CreateRoom { room, visibility, peer: header.person }
                }
            },
            (Kind::Reply, Some(target)) if self.is_shown(room, target)? => Action::Reply { room, target },
            (Kind::Message | Kind::Reply, _) => Action::SendMessage { room },
            (Kind::Edit, Some(target)) if self.was_edited_since(room, target)? => {
                return skip("the message was edited after the failover");
            }
            (Kind::Edit, Some(target)) => Action::EditMessage { room, target },
            (Kind::Redaction, Some(target)) => Action::RedactMessage { room, target },
            (Kind::Reaction, Some(target)) => Action::React { room, target },
            (Kind::ReactionEnded, Some(target)) => Action::Unreact { room, target },
            (Kind::LinkPreviewRemoved, Some(target)) => Action::RemovePreviews { room, target },
            (Kind::ScheduleCancelled, Some(seq)) => Action::CancelScheduled { room, seq },
            (Kind::Joined | Kind::Invited, _) if self.has_left_since(room, member.as_ref())? => {
                return skip("the user left or was removed after the failover");
            }
            (Kind::Joined, _) if state.is_some_and(|state| state.origin.is_some()) => {
                Action::JoinBranch { room, role, from_start: lost.from_start }
            }
            (Kind::Joined, _) => Action::Join { room },
            (Kind::Invited, _) => Action::Invite { room, person, role },
            (Kind::Left, _) => Action::Leave { room },
            (Kind::Removed, _) => Action::Remove { room, person },
            // Only demotions are replayed: a promotion could undo a later decision.
            (Kind::Role, _) if role == Role::Guest || role_now == Some(Role::Owner) => {
                Action::SetRole { room, person, role }
            }
            (Kind::MadePrivate, _) => Action::MakePrivate { room },
            (Kind::HistoryUnshared, _) => Action::UnshareHistory { room },
            (Kind::GroupUnlinked, _) => Action::UnlinkGroup { room },
            (Kind::HookRemoved, _) => Action::RevokeHook { room, person },
            (Kind::Draft, _) => return skip("a draft is not replayed, because it may have been sent since"),
            (Kind::HookAdded, _) => return skip("the audit log does not store a webhook's secret: create it again"),
            (Kind::HookRotated, _) => return skip("the webhook's previous secret is valid again: rotate it again"),
            (_, None) if lost.target.is_some() => return skip("the entry that it refers to is missing"),
            _ => return skip("this kind of change is not replayed"),
        }))
    }

    fn is_shown(&self, room: RoomId, seq: u64) -> Result<bool, R::Error> {
        Ok(super::event(self.rows, room, seq)?.is_some_and(|row| !row.state.is_hidden()))
    }

    fn was_edited_since(&self, room: RoomId, seq: u64) -> Result<bool, R::Error> {
        let edited = super::event(self.rows, room, seq)?.filter(|row| row.changed_by > 0 && !row.state.is_hidden());
        edited.map_or(Ok(false), |row| self.is_newer(room, row.changed_by))
    }

    fn has_left_since(&self, room: RoomId, member: Option<&Member>) -> Result<bool, R::Error> {
        member.and_then(|member| member.intervals.last()?.to).map_or(Ok(false), |end| self.is_newer(room, end))
    }
}

pub fn refused(refusal: Refusal) -> Plan {
    Plan::Skip(format!("refused with {}", refusal.reason()))
}

/// Marks a text as recovered. A review does not carry over: today's content rules decide again.
fn marked(lost: &LostEntry, content: Content) -> Content {
    let Header { kind, time_us, .. } = lost.entry.header;
    if !kind.is_message() && kind != Kind::Edit {
        return Content { written: None, reviewer: None, ..content };
    }
    let recovered = content.recovered.clone().or(content.written.clone()).or(Some(time_us.to_string()));
    // A call has ended by now, and must not ring again.
    let content = if lost.deleted { Content::text(DELETED) } else { Content { call: None, ..content } };
    Content { recovered, written: None, reviewer: None, ..content }
}
