//! Replies to a message. A reply is an ordinary entry, and is also counted in the summary of its thread.

use super::{Allowed, Done, Draft, add_entry, inbox, mention};
use crate::audit_log::event::EventRow;
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::MAX_LATEST_REPLIES;
use crate::model::content::Content;
use crate::model::room::Role;
use crate::model::thread::{REDACTED, Reply, SHOWN, Thread};
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    if is_barred_from_room(stage, allowed, room)? {
        return Ok(Done::Refused(Refusal::OnlyOwnersPost));
    }
    let (done, root) = add(stage, allowed, room, target)?;
    mention::index_new_message(stage, allowed.command, room)?;
    inbox::deliver(stage, allowed.command, room, root)?;
    Ok(done)
}

/// Adds a reply to the room and to its thread, without notifying anyone. Also returns the seq of the thread's root.
#[inline]
pub(super) fn add(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<(Done, u64), ReadFailed> {
    check_root(stage, room, target)?;
    let replied_to = stage.event(room, target)?.expect("authorisation found the target");
    let root = root_of(&replied_to).unwrap_or(target);
    let done = add_entry(stage, allowed, Kind::Reply, room, Draft { target: Some(root), ..Draft::default() });
    let (seq, time_us, author) = (stage.room_mut(room).head, stage.warm.head.last_us, allowed.command.actor);
    stage.put(Table::Reply, &keys::reply(room.id(), root, seq), Some(SHOWN.to_vec()));
    change(stage, room, root, |thread| {
        thread.replies += 1;
        if thread.latest.len() == MAX_LATEST_REPLIES {
            thread.latest.remove(0);
        }
        thread.latest.push(Reply { seq, time_us, author });
    })?;
    Ok((done, root))
}

/// Fails if the message is a reply whose thread is archived. That costs less before the command has changed anything.
pub(super) fn check_root(stage: &Stage<'_>, room: RoomAt, seq: u64) -> Result<(), ReadFailed> {
    if stage.warm.has_pages
        && let Some(root) = stage.event(room, seq)?.as_ref().and_then(root_of)
    {
        stage.get(Table::Thread, &keys::event(room.id(), root))?;
    }
    Ok(())
}

/// Whether the reply would also be shown in a room in which its author may only reply. Authorisation cannot check this,
/// because it does not see the content.
pub(super) fn is_barred_from_room(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
) -> Result<bool, ReadFailed> {
    let is_restricted = stage.room(room).is_some_and(|room| room.settings.posting_restricted);
    if !is_restricted || Content::decode(&allowed.command.content.open()).unwrap_or_default().also_in_room.is_none() {
        return Ok(false);
    }
    let author = stage.load_member(room, allowed.command.actor)?;
    Ok(stage.member(author).is_none_or(|member| member.role != Role::Owner))
}

/// Removes a redacted reply from its thread's summary. Does nothing if the message is not a reply.
pub(crate) fn redact(stage: &mut Stage<'_>, room: RoomAt, seq: u64, row: &EventRow) -> Result<(), ReadFailed> {
    let Some(root) = root_of(row) else { return Ok(()) };
    stage.put(Table::Reply, &keys::reply(room.id(), root, seq), Some(REDACTED.to_vec()));
    inbox::redact(stage, room, root, seq)?;
    change(stage, room, root, |thread| {
        thread.replies -= 1;
        thread.latest.retain(|reply| reply.seq != seq);
    })
}

/// Returns the seq of the message that started a reply's thread, or `None` if the row is not a reply.
pub(super) fn root_of(row: &EventRow) -> Option<u64> {
    row.target.filter(|_| row.kind == Kind::Reply)
}

fn change(stage: &mut Stage<'_>, room: RoomAt, root: u64, update: impl FnOnce(&mut Thread)) -> Result<(), ReadFailed> {
    let key = keys::event(room.id(), root);
    let row = stage.get(Table::Thread, &key)?;
    let mut thread = row.map(|row| expect_intact(Thread::decode(&row), Table::Thread)).unwrap_or_default();
    update(&mut thread);
    stage.put(Table::Thread, &key, Some(thread.encode()));
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::limits::MAX_LATEST_REPLIES;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::read::{HistoryRequest, ThreadPage, ThreadView, thread, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn reply(world: &mut World, actor: PersonId, target: u64, text: &str) -> Result<u64, Refusal> {
        world.run_at(2, actor, Action::Reply { room: ROOM, target }, &Content::text(text))
    }

    fn threads(world: &World, person: PersonId) -> Vec<ThreadView> {
        world.page(person, 0).expect("a page").threads
    }

    fn page(world: &World, person: PersonId, (after, before): (u64, u64), limit: usize) -> Result<ThreadPage, Refusal> {
        let request = HistoryRequest { after, before, limit, limit_bytes: 1 << 20, from_now: false };
        let Ok(page) = thread(&world.rows, person, ROOM, 3, &request);
        page
    }

    fn seqs(page: &ThreadPage) -> Vec<u64> {
        page.entries.iter().map(|entry| entry.seq).collect()
    }

    #[test]
    fn replies_take_room_seqs_and_update_the_thread_summary() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "lunch?"), Ok(3));
        assert_eq!(world.say(ANN, "something else"), Ok(4));
        assert_eq!(reply(&mut world, BOB, 3, "yes"), Ok(5));
        assert_eq!(reply(&mut world, ANN, 5, "at one"), Ok(6), "a reply to a reply is in its thread");
        world.reload();
        assert_eq!((world.seqs(BOB), world.entry(BOB, 6).target), (vec![2, 3, 4, 5, 6], Some(3)));
        assert_eq!(
            world.events.last().map(|event| event.entry.target),
            Some(Some(3)),
            "the event also targets the root"
        );
        let seen = threads(&world, BOB);
        assert_eq!(seen.iter().map(|of| (of.seq, of.replies, of.last, of.unread)).collect::<Vec<_>>(), [(3, 2, 6, 1)]);
        assert_eq!(seen[0].people, [ANN, BOB]);
        let Ok(counts) = unread(&world.rows, BOB, &[ROOM]);
        assert_eq!((counts[0].messages, counts[0].thread_messages), (3, 1), "replies share the room's read mark");
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 6 }), Ok(6));
        assert_eq!(threads(&world, BOB)[0].unread, 0);
    }

    // Promise counts-are-right.
    #[test]
    fn a_redacted_reply_is_not_counted_and_a_redacted_root_keeps_its_thread() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "lunch?"), Ok(3));
        assert_eq!(reply(&mut world, BOB, 3, "yes"), Ok(4));
        assert_eq!(reply(&mut world, BOB, 3, "no"), Ok(5));
        assert_eq!(world.act(BOB, Action::RedactMessage { room: ROOM, target: 5 }), Ok(6));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(7));
        let seen = threads(&world, ANN);
        assert_eq!((seen[0].replies, seen[0].last), (1, 4));
        assert_eq!(reply(&mut world, ANN, 3, "still here"), Ok(8));
        let all = page(&world, ANN, (0, 0), 100).expect("a page");
        assert_eq!(seqs(&all), [3, 4, 5, 8]);
        assert_eq!(
            all.entries.iter().map(|entry| entry.content.is_empty()).collect::<Vec<_>>(),
            [true, false, true, false]
        );
        world.reload();
    }

    #[test]
    fn thread_is_paged_with_edits_applied() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "tpyo"), Ok(3));
        assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 3 }, &Content::text("typo")), Ok(4));
        for number in 0..2 * MAX_LATEST_REPLIES as u64 {
            assert_eq!(reply(&mut world, BOB, 3, "x"), Ok(5 + 2 * number));
            assert_eq!(world.say(ANN, "between"), Ok(6 + 2 * number));
        }
        let first = page(&world, ANN, (0, 0), 3).expect("a page");
        assert_eq!((seqs(&first), first.from, first.to), (vec![3, 5, 7], 1, 7));
        assert_eq!(Content::decode(&first.entries[0].content).expect("content").text.as_deref(), Some("typo"));
        let next = page(&world, ANN, (first.to, 0), 1_000).expect("a page");
        assert_eq!((next.entries.len(), next.to), (2 * MAX_LATEST_REPLIES - 2, next.head));
        let last = page(&world, ANN, (0, next.head), 2).expect("a page");
        assert_eq!((seqs(&last), last.from), (vec![81, 83], 81));
        let rest = page(&world, ANN, (0, 7), 1_000).expect("a page");
        assert_eq!((seqs(&rest), rest.from), (vec![3, 5], 3));
        assert_eq!(threads(&world, ANN)[0].replies, 2 * MAX_LATEST_REPLIES as u64);
    }

    // Promise members-only: A user who may not see a message sees no trace of it in threads, mentions, pins and counts.
    #[test]
    fn thread_summary_omits_replies_the_user_may_not_see() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "plans"), Ok(3));
        assert_eq!(reply(&mut world, ANN, 3, "for all"), Ok(4));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(5));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(6));
        assert_eq!(reply(&mut world, ANN, 3, "without Bob"), Ok(7));
        assert_eq!(reply(&mut world, CID, 3, "x"), Err(Refusal::TargetUnknown), "the root predates Cid's membership");
        assert_eq!(reply(&mut world, CID, 7, "x"), Ok(8), "a visible reply can be replied to");
        let seen = &threads(&world, BOB)[0];
        assert_eq!((seen.replies, seen.last, &seen.people[..]), (1, 4, &[ANN][..]));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(9));
        assert_eq!(reply(&mut world, ANN, 3, "with Bob"), Ok(10));
        let seen = &threads(&world, BOB)[0];
        assert_eq!((seen.replies, seen.last, &seen.people[..]), (2, 10, &[ANN][..]));
        assert_eq!(seqs(&page(&world, BOB, (0, 0), 100).expect("a page")), [3, 4, 10]);
        assert_eq!(seqs(&page(&world, CID, (0, 0), 100).expect("a page")), [7, 8, 10]);
    }
}
