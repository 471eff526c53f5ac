//! Finds the first outcome of a request whose command depends on state that can change between attempts.

use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Envelope;
use crate::dedup::requests;
use crate::model::content::Content;
use crate::proposal::command::{Action, Command};
use crate::proposal::outcome::Outcome;
use crate::store::keys;
use crate::store::rows::Rows;

/// The existing group DM that a request returns: the choice of its first attempt, or `found` if this is the first.
pub fn reused_room<R: Rows>(
    rows: &R,
    person: PersonId,
    request: RequestId,
    found: Option<RoomId>,
) -> Result<Option<RoomId>, R::Error> {
    let Some(row) = requests::find(rows, &keys::pair(person.as_bytes(), person.as_bytes()), request)? else {
        return Ok(found);
    };
    Ok(RoomId::from_slice(&row.fields).ok().filter(|&existing| row.action == Action::ReuseRoom { existing }.number()))
}

/// The stored outcome of the command's request id, whatever the action and content of its first attempt were.
pub fn stored_outcome<R: Rows>(rows: &R, command: &Command) -> Result<Option<Outcome>, R::Error> {
    Ok(requests::find(rows, &requests::owner(command), command.request)?.map(|row| row.outcome))
}

/// The first outcome of a request that starts a call with a generated link. The command's text is only the meeting's
/// name, because the rest of the link depends on router settings.
pub fn started_call<R: Rows>(rows: &R, command: &Command) -> Result<Option<Outcome>, R::Error> {
    let row = requests::find(rows, &requests::owner(command), command.request)?;
    let (Some(row), Some(room)) = (row, command.action.room()) else { return Ok(None) };
    let is_same = match row.outcome {
        Outcome::Committed { seq, .. } => super::event(rows, room, seq)?.is_some_and(|event| {
            let (first, retry) =
                (super::labels::content(&event), Content::decode(&command.content.open()).unwrap_or_default());
            // An erased message has no text to compare.
            first.text.is_none_or(|link| {
                first.call.is_some()
                    && first.confirmed == retry.confirmed
                    && retry.text.is_some_and(|name| link.contains(&name))
            })
        }),
        // This is the only refusal after which the call can still be posted.
        Outcome::Refused(refusal) => refusal == Refusal::HeldForReview,
    };
    Ok((is_same && row.action == command.action.number()).then_some(row.outcome))
}

/// The first outcome of a request, whose first attempt may have been stored without the mentions that were unknown
/// then.
pub fn outcome<R: Rows>(rows: &R, command: &Command) -> Result<Option<Outcome>, R::Error> {
    let Some(row) = requests::find(rows, &requests::owner(command), command.request)? else { return Ok(None) };
    let event = |seq| command.action.room().map_or(Ok(None), |room| super::event(rows, room, seq));
    let mut retry = command.clone();
    if let (Outcome::Committed { seq, .. }, Some(room)) = (row.outcome, command.action.room())
        && let Ok(content) = Content::decode(&command.content.open())
        && content.has_mentions()
        && let Some(first) = event(seq)?.as_ref().map(super::labels::content)
    {
        // The mention of a member is never dropped, so a request that adds one is not a retry.
        let was_kept = |id: &str| -> Result<bool, R::Error> {
            let member = id.parse::<PersonId>().ok().map(|person| super::member(rows, room, person)).transpose()?;
            Ok(member.flatten().is_some_and(|member| member.since < seq) || first.mentioned_ids().any(|it| it == id))
        };
        retry.content = Envelope::clear(content.retain_mentions(was_kept)?.encode());
    }
    row.resolve_retry(&retry, event).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::room::Visibility;
    use crate::testkit::{ANN, BOB, ROOM, World, command};

    // Promise retries-are-safe.
    #[test]
    fn the_first_attempt_decides_whether_a_group_dm_is_reused() {
        let (mut world, other) = (World::empty(), Some(RoomId::from_bytes([0x99; 16])));
        for (number, action, chosen) in
            [(1, Action::ReuseRoom { existing: ROOM }, Some(ROOM)), (2, Action::Claim { method: 1 }, None)]
        {
            let first = Command { level: 4, ..command(number, ANN, action, &Content::text("members")) };
            let request = first.request;
            world.apply(vec![first]);
            assert_eq!(reused_room(&world.rows, ANN, request, other), Ok(chosen));
            assert_eq!(reused_room(&world.rows, BOB, request, other), Ok(other));
        }
    }

    // Promise retries-are-safe.
    #[test]
    fn a_started_call_is_found_without_the_address_of_its_provider() {
        let mut world = World::with_room(Visibility::Private);
        let start = |text: &str| {
            let content = Content { call: Some(String::new()), ..Content::text(text) };
            Command { level: 3, ..command(90, ANN, Action::SendMessage { room: ROOM }, &content) }
        };
        assert_eq!(started_call(&world.rows, &start("abc")), Ok(None));
        world.apply(vec![start("https://meet.example/abc")]);
        assert!(matches!(started_call(&world.rows, &start("abc")), Ok(Some(Outcome::Committed { seq: 2, .. }))));
        assert_eq!(started_call(&world.rows, &start("other")), Ok(None));
    }

    // Promise retries-are-safe.
    #[test]
    fn a_retry_may_repeat_mentions_that_were_dropped() {
        let mut world = World::with_room(Visibility::Private);
        let send = |text: &str, mention: Option<PersonId>| {
            let content = Content { mentions: mention.map(|id| id.to_string()), ..Content::text(text) };
            Command { level: 4, ..command(90, ANN, Action::SendMessage { room: ROOM }, &content) }
        };
        world.apply(vec![send("hi", None)]);
        assert!(matches!(outcome(&world.rows, &send("hi", Some(BOB))), Ok(Some(Outcome::Committed { seq: 2, .. }))));
        for other in [send("other", Some(BOB)), send("hi", Some(ANN))] {
            assert_eq!(outcome(&world.rows, &other), Ok(Some(Outcome::Refused(Refusal::RequestReused))));
        }
    }
}
