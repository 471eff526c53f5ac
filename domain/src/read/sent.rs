//! Finds what a user has sent since a given time, for operators who need to redact it: the rooms and the number of
//! recipients, but no text. Rooms that the user has left are included, since their deduplication rows remain.

use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::limits::MAX_PAGE;
use crate::lookup::{events, pages};
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// The maximum number of entries that are scanned per room, newest first.
const MAX_VISITED_ENTRIES: usize = 100_000;
/// The maximum number of messages that are returned per room. The newest are chosen.
const MAX_LISTED_MESSAGES: usize = 10_000;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SentIn {
    pub room: RoomId,
    /// The number of members other than the sender.
    pub people: u64,
    /// In a DM: the other user.
    pub peer: Option<PersonId>,
    /// The seqs of the messages that are not redacted, ascending.
    pub seqs: Vec<u64>,
}

/// A page of the rooms in which a user has sent messages, and the next cursor, which is `None` at the end.
pub type Sent = (Vec<SentIn>, Option<RoomId>);

/// Returns the messages that a user has sent since `since_us`, scanning up to `limit` rooms above `after`.
pub fn sent<R: Rows>(
    rows: &R,
    person: PersonId,
    since_us: i64,
    mut after: Option<RoomId>,
    limit: usize,
) -> Result<Sent, R::Error> {
    let mut found = Vec::new();
    for _ in 0..limit.clamp(1, MAX_PAGE) {
        let Some(scope) = next_scope(rows, person, after)? else { return Ok((found, None)) };
        after = Some(scope);
        if scope == RoomId::of_profile(person) {
            // A profile history has no recipients, and must not be redacted.
            continue;
        }
        // A request scope that is not a room is the user's own.
        if let Some(room) = super::room(rows, scope)? {
            let seqs = messages(rows, scope, person, since_us)?;
            if !seqs.is_empty() {
                let inside = super::member(rows, scope, person)?.is_some_and(|member| member.is_current());
                let people = room.members.saturating_sub(u64::from(inside));
                found.push(SentIn { room: scope, people, peer: room.peer(person), seqs });
            }
        }
    }
    Ok((found, after))
}

/// Returns the next room above `after` in which the user has ever made a request.
pub fn next_room<R: Rows>(rows: &R, person: PersonId, mut after: Option<RoomId>) -> Result<Option<RoomId>, R::Error> {
    while let Some(scope) = next_scope(rows, person, after)? {
        if super::room(rows, scope)?.is_some() {
            return Ok(Some(scope));
        }
        after = Some(scope);
    }
    Ok(None)
}

/// Returns whether the user sent a message in this shard in `from_us..=until_us`, even if it was redacted later.
pub fn has_sent_between<R: Rows>(rows: &R, person: PersonId, from_us: i64, until_us: i64) -> Result<bool, R::Error> {
    let (mut after, mut has_sent) = (None, false);
    while !has_sent && let Some(room) = next_room(rows, person, after)? {
        events::visit(rows, room, (pages::start_since(rows, room, from_us)?, u64::MAX), true, &mut |_, row| {
            has_sent = row.actor == person && is_sent(&row) && (from_us..=until_us).contains(&row.time_us);
            !has_sent && row.time_us >= from_us
        })?;
        after = Some(room);
    }
    Ok(has_sent)
}

/// Whether the entry is a message that its author sent at the entry's time.
fn is_sent(row: &EventRow) -> bool {
    row.kind.is_message() && !row.is_imported()
}

/// Returns the next request scope above `after` in which the user has made a request.
fn next_scope<R: Rows>(rows: &R, person: PersonId, after: Option<RoomId>) -> Result<Option<RoomId>, R::Error> {
    let from = match after {
        Some(after) => keys::end_of(&keys::person_room(person, after)),
        None => person.as_bytes().to_vec(),
    };
    let mut next = None;
    rows.scan(Table::Dedup, &from, &keys::end_of(person.as_bytes()), false, &mut |key, _| {
        next = RoomId::from_slice(&key[16..32]).ok();
        false
    })?;
    Ok(next)
}

fn messages<R: Rows>(rows: &R, room: RoomId, person: PersonId, since_us: i64) -> Result<Vec<u64>, R::Error> {
    let (mut seqs, mut left) = (Vec::new(), MAX_VISITED_ENTRIES);
    events::visit(rows, room, (pages::start_since(rows, room, since_us)?, u64::MAX), true, &mut |seq, row| {
        if row.time_us < since_us {
            return false;
        }
        left -= 1;
        let theirs = row.actor == person && is_sent(&row) && !row.state.is_hidden();
        seqs.extend(theirs.then_some(seq));
        left > 0 && seqs.len() < MAX_LISTED_MESSAGES
    })?;
    seqs.reverse();
    Ok(seqs)
}

/// Returns whether a message from `person` would be a response: the room's newest message is another user's, and is no
/// older than `since_us`.
pub fn is_responding<R: Rows>(rows: &R, room: RoomId, person: PersonId, since_us: i64) -> Result<bool, R::Error> {
    let (mut found, mut left) = (false, MAX_PAGE);
    events::visit(rows, room, (pages::start_since(rows, room, since_us)?, u64::MAX), true, &mut |_, row| {
        left -= 1;
        let is_message = row.kind.is_message();
        found = is_sent(&row) && row.actor != person && row.time_us >= since_us;
        !is_message && row.time_us >= since_us && left > 0
    })?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::rules::rule_id::RuleId;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    // Promise throttle-stops-spam.
    #[test]
    fn operator_can_find_and_redact_messages_of_a_former_member() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "before"), Ok(3));
        let since_us = world.shard.last_us() + 1;
        assert_eq!((world.say(BOB, "evil.example"), world.say(ANN, "what is this?")), (Ok(4), Ok(5)));
        let dm = RoomId::from_bytes([0x77; 16]);
        let open = Action::CreateRoom { room: dm, visibility: Visibility::Direct, peer: Some(CID) };
        assert_eq!(world.act(BOB, open), Ok(1));
        let send = Action::SendMessage { room: dm };
        assert_eq!(world.run(BOB, send, &Content::text("evil.example")), Ok(2));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(6));
        let all = |world: &World| {
            let (mut found, mut after) = (Vec::new(), None);
            loop {
                let Ok((page, next)) = sent(&world.rows, BOB, since_us, after, 1);
                found.extend(page);
                after = next;
                if after.is_none() {
                    return found;
                }
            }
        };
        let in_room = SentIn { room: ROOM, people: 1, peer: None, seqs: vec![4] };
        assert_eq!(all(&world), [in_room, SentIn { room: dm, people: 1, peer: Some(CID), seqs: vec![2] }]);

        let reason = Content { reason: Some("stolen account".into()), ..Content::default() };
        let redact = |request_number, rule: u16, target| {
            let action = Action::RedactMessage { room: ROOM, target };
            Command { level: 2, rule, ..command(request_number, CID, action, &reason) }
        };
        let operators = RuleId::OperatorsRedact.number();
        assert_eq!(world.apply(vec![redact(90, 0, 4)]), [Outcome::Refused(Refusal::RoomUnknown)]);
        assert!(matches!(world.apply(vec![redact(91, operators, 4)])[0], Outcome::Committed { seq: 7, .. }));
        assert_eq!(world.apply(vec![redact(92, operators, 4)]), [Outcome::Refused(Refusal::TargetRedacted)]);
        assert_eq!(world.entry(ANN, 4).content.len(), 0);
        assert_eq!(all(&world).len(), 1);
        world.reload();
    }

    #[test]
    fn a_profile_history_is_not_listed_as_sent() {
        let (mut world, room) = (World::with_bob(Role::Member), RoomId::of_profile(BOB));
        let name = Content { name: Some("Profile history".into()), ..Content::default() };
        assert_eq!(world.run_at(4, BOB, Action::OpenProfile { room }, &name), Ok(1));
        assert_eq!(world.run_at(4, BOB, Action::LogProfile { room }, &Content::text("Title: Analyst")), Ok(2));
        assert_eq!(messages(&world.rows, room, BOB, 0), Ok(vec![2]));
        assert_eq!(sent(&world.rows, BOB, 0, None, MAX_PAGE), Ok((vec![], None)));
    }

    #[test]
    fn message_after_another_users_recent_message_is_a_response() {
        let mut world = World::with_bob(Role::Member);
        let is_responding = |world: &World, since_us| is_responding(&world.rows, ROOM, BOB, since_us);
        assert_eq!(is_responding(&world, 0), Ok(false), "no messages were sent");
        assert_eq!(world.say(ANN, "how are you?"), Ok(3));
        assert_eq!((is_responding(&world, 0), is_responding(&world, world.shard.last_us() + 1)), (Ok(true), Ok(false)));
        assert_eq!(world.say(BOB, "fine"), Ok(4));
        assert_eq!(is_responding(&world, 0), Ok(false));
    }

    // Promise throttle-stops-spam.
    // Promise barriers-hold.
    #[test]
    fn throttle_refusal_is_final_and_applies_only_to_members() {
        // The same applies to files that the policy forbids.
        let mut world = World::with_bob(Role::Member);
        let send = |request_number, actor, rule: RuleId| {
            let text = Content::text("evil.example");
            Command {
                level: 2,
                rule: rule.number(),
                ..command(request_number, actor, Action::SendMessage { room: ROOM }, &text)
            }
        };
        let outcomes = world.apply(vec![
            send(90, BOB, RuleId::ThrottleBlocks),
            send(91, BOB, RuleId::ThrottleLimits),
            send(90, BOB, RuleId::MembersSpeak),
            send(92, CID, RuleId::ThrottleBlocks),
            send(93, BOB, RuleId::FilesAreBarred),
            send(93, BOB, RuleId::MembersSpeak),
        ]);
        let refusals = [
            Refusal::SendingStopped,
            Refusal::SendingSlowed,
            Refusal::SendingStopped,
            Refusal::RoomUnknown,
            Refusal::FileBarred,
            Refusal::FileBarred,
        ];
        assert_eq!(outcomes, refusals.map(Outcome::Refused));
        assert_eq!(world.seqs(ANN), [1, 2]);
        // If an attempt in flight commits first, its outcome stands even if the retry was marked for refusal.
        for (request_number, rule) in
            [(94, RuleId::ThrottleBlocks), (95, RuleId::FilesAreBarred), (96, RuleId::ContentIsRefused)]
        {
            let outcomes =
                world.apply(vec![send(request_number, BOB, RuleId::MembersSpeak), send(request_number, BOB, rule)]);
            let seq = request_number - 91;
            let is_committed = |outcome: &Outcome| matches!(outcome, Outcome::Committed { seq: at, .. } if *at == seq);
            assert!(outcomes.iter().all(is_committed), "{outcomes:?}");
        }
    }
}
