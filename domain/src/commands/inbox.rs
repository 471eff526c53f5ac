//! Delivers a reply to the inboxes of its thread's followers: the users who started the thread, replied to it, were
//! mentioned in it, or chose to follow it.

use super::mention::is_current_member;
use super::reply::root_of;
use super::{Allowed, Done, time_index};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::dedup::Fingerprint;
use crate::level::{INBOX, KEPT_FOLLOWERS};
use crate::limits::{MAX_FOLLOWED_THREADS, MAX_MENTIONS_KEPT, MAX_PARTICIPANTS, MAX_THREAD_FOLLOWERS};
use crate::model::content::Content;
use crate::model::mentions::{FollowedThread, InboxReply, decode_followers, encode_people};
use crate::model::row::Row;
use crate::proposal::command::Command;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// Adds the room's newest entry, a reply, to the inboxes of the thread's followers.
pub(super) fn deliver(stage: &mut Stage<'_>, command: &Command, room: RoomAt, root: u64) -> Result<(), ReadFailed> {
    if command.level < INBOX {
        return Ok(());
    }
    let (seq, author) = (stage.room_mut(room).head, command.actor);
    let reply = InboxReply { seq, root, time_us: stage.warm.head.last_us, is_read: false };
    // Replying implies that the author has read the earlier replies.
    change(stage, room, author, |all| read_up_to(all, root, seq))?;
    // Users mentioned by name start following. Members of a mentioned group do not, as they could fill the thread.
    if !command.mentioned.is_empty() {
        for person in Content::decode(&command.content.open()).unwrap_or_default().people() {
            if is_current_member(stage, room, person)? {
                add_follower(stage, room, root, person)?;
            }
        }
    }
    for person in add_follower(stage, room, root, author)? {
        if is_current_member(stage, room, person)? {
            list(stage, room, person, root, Some(reply.time_us))?;
            if person != author {
                change(stage, room, person, |all| all.push(reply))?;
            }
        }
    }
    Ok(())
}

/// Follows or unfollows the thread that the message at `seq` starts or belongs to.
pub(super) fn follow(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
    stop: bool,
) -> Result<Done, ReadFailed> {
    let person = allowed.command.actor;
    let root = stage.event(room, seq)?.and_then(|row| root_of(&row)).unwrap_or(seq);
    if stop {
        let mut people = followers(stage, room, root)?;
        if let Some(at) = people.iter().position(|other| *other == person) {
            people.remove(at);
            put_followers(stage, room, root, &people);
        }
        change(stage, room, person, |all| all.retain(|reply| reply.root != root))?;
    } else if !add_follower(stage, room, root, person)?.contains(&person) {
        return Ok(Done::Refused(Refusal::TooManyFollowers));
    }
    list(stage, room, person, root, (!stop).then_some(allowed.command.stamp_us))?;
    Ok(Done::New(allowed.committed(seq, false), Fingerprint::Nothing))
}

/// Makes a user the newest follower of a thread unless it is full, and returns all followers. Below feature level 5, the
/// oldest follower makes way instead, except for the very first.
fn add_follower(stage: &mut Stage<'_>, room: RoomAt, root: u64, person: PersonId) -> Result<Vec<PersonId>, ReadFailed> {
    let mut people = followers(stage, room, root)?;
    if people.len() == MAX_THREAD_FOLLOWERS && !people.contains(&person) {
        return Ok(people);
    }
    if people.first() != Some(&person) {
        people.retain(|other| *other != person);
        people.push(person);
    }
    if people.len() > 1 + MAX_PARTICIPANTS && stage.warm.head.level < KEPT_FOLLOWERS {
        list(stage, room, people.remove(1), root, None)?;
    }
    put_followers(stage, room, root, &people);
    Ok(people)
}

/// Moves a thread to the top of a user's followed threads, or removes it if `time_us` is `None`.
fn list(
    stage: &mut Stage<'_>,
    room: RoomAt,
    person: PersonId,
    root: u64,
    time_us: Option<i64>,
) -> Result<(), ReadFailed> {
    let key = keys::person_room(person, room.id());
    let mut all: Vec<FollowedThread> =
        Row::stored(Table::Followed, stage.get(Table::Followed, &key)?).unwrap_or_default();
    let times = |all: &[FollowedThread]| all.iter().map(|thread| thread.time_us).collect();
    let before = times(&all);
    all.retain(|thread| thread.root != root);
    let earliest_us = all.last().map_or(0, |newest| newest.time_us + 1);
    all.extend(time_us.map(|time_us| FollowedThread { root, time_us: time_us.max(earliest_us) }));
    all.drain(..all.len().saturating_sub(MAX_FOLLOWED_THREADS));
    time_index::update(stage, (Table::Followed, person, room.id()), before, times(&all));
    stage.put(Table::Followed, &key, (!all.is_empty()).then(|| all.encode()));
    Ok(())
}

pub(super) fn redact(stage: &mut Stage<'_>, room: RoomAt, root: u64, seq: u64) -> Result<(), ReadFailed> {
    for person in followers(stage, room, root)? {
        change(stage, room, person, |all| all.retain(|reply| reply.seq != seq))?;
    }
    Ok(())
}

/// Marks replies as read. This is never undone, so a retry needs no deduplication row.
pub(super) fn mark_read(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    root: u64,
    seq: u64,
) -> Result<Done, ReadFailed> {
    change(stage, room, allowed.command.actor, |all| read_up_to(all, root, seq))?;
    Ok(Done::Already(allowed.committed(seq, false)))
}

/// Marks the replies up to `seq` as read, in the thread `root`, or in all threads if `root` is 0.
fn read_up_to(all: &mut [InboxReply], root: u64, seq: u64) {
    for reply in all {
        reply.is_read |= reply.seq <= seq && (root == 0 || reply.root == root);
    }
}

/// Updates a user's inbox replies for a room, and keeps only the newest `MAX_MENTIONS_KEPT`.
fn change(
    stage: &mut Stage<'_>,
    room: RoomAt,
    person: PersonId,
    update: impl FnOnce(&mut Vec<InboxReply>),
) -> Result<(), ReadFailed> {
    let key = keys::person_room(person, room.id());
    let before: Vec<InboxReply> = Row::stored(Table::Replied, stage.get(Table::Replied, &key)?).unwrap_or_default();
    let mut all = before.clone();
    update(&mut all);
    all.drain(..all.len().saturating_sub(MAX_MENTIONS_KEPT));
    if all != before {
        let times = |all: &[InboxReply]| all.iter().map(|reply| reply.time_us).collect();
        time_index::update(stage, (Table::Replied, person, room.id()), times(&before), times(&all));
        stage.put(Table::Replied, &key, (!all.is_empty()).then(|| all.encode()));
    }
    Ok(())
}

/// Returns a thread's followers, newest last. Initially, the only follower is the author of the first message.
fn followers(stage: &mut Stage<'_>, room: RoomAt, root: u64) -> Result<Vec<PersonId>, ReadFailed> {
    Ok(match stage.get(Table::Participants, &keys::event(room.id(), root))? {
        Some(row) => expect_intact(decode_followers(&row), Table::Participants),
        None => stage.event(room, root)?.map(|row| row.actor).into_iter().collect(),
    })
}

fn put_followers(stage: &mut Stage<'_>, room: RoomAt, root: u64, people: &[PersonId]) {
    stage.put(Table::Participants, &keys::event(room.id(), root), Some(encode_people(people)));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read::{followed_threads, inbox, mentions, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};
    use crate::{Action, Role, Visibility};

    fn replies(world: &World, person: PersonId) -> Vec<u64> {
        inbox(&world.rows, person, None, 9, true).unwrap().items.iter().map(|reply| reply.entry.seq).collect()
    }

    #[test]
    fn reply_stays_in_participants_inboxes_until_redacted() {
        let mut world = World::with_bob(Role::Member);
        world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }).unwrap();
        let target = world.say(ANN, "when?").unwrap();
        for author in [BOB, CID] {
            world.run_at(3, author, Action::Reply { room: ROOM, target }, &Content::text("now")).unwrap();
        }
        assert_eq!([ANN, BOB, CID].map(|person| replies(&world, person)), [vec![6, 5], vec![6], vec![]]);
        assert_eq!(mentions(&world.rows, ANN, None, 9).unwrap().items, []);
        world.act_at_level_3(ANN, Action::MarkRead { room: ROOM, seq: 6 }).unwrap();
        world.act_at_level_3(ANN, Action::MarkRepliesRead { room: ROOM, root: target, seq: 5 }).unwrap();
        world.act_at_level_3(ANN, Action::MarkRepliesRead { room: ROOM, root: 3, seq: 6 }).unwrap();
        world.act_at_level_3(ANN, Action::MarkUnread { room: ROOM, seq: 4 }).unwrap();
        let counts = unread(&world.rows, ANN, &[ROOM]).unwrap().remove(0);
        assert_eq!((counts.replies, counts.read, counts.marked), (vec![6], 6, 4));
        world.act_at_level_3(CID, Action::RedactMessage { room: ROOM, target: 6 }).unwrap();
        assert_eq!([ANN, BOB].map(|person| replies(&world, person)), [vec![5], vec![]]);
    }

    #[test]
    fn unfollowed_thread_is_followed_again_after_replying() {
        let mut world = World::with_bob(Role::Member);
        world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }).unwrap();
        let [target, other] = ["when?", "where?"].map(|text| world.say(ANN, text).unwrap());
        let reply = |world: &mut World, author| {
            world.run_at(3, author, Action::Reply { room: ROOM, target }, &Content::text("now")).unwrap()
        };
        let listed = |world: &World, person| -> Vec<_> {
            let page = followed_threads(&world.rows, person, None, 9).unwrap();
            page.items.iter().map(|it| (it.thread.seq, it.thread.unread)).collect()
        };
        for (person, target, stop) in [(ANN, target, true), (CID, target, false), (CID, other, false)] {
            world.act_at_level_3(person, Action::FollowThread { room: ROOM, target, stop }).unwrap();
        }
        assert_eq!(listed(&world, CID), [(other, 0), (target, 0)]);
        let first = reply(&mut world, BOB);
        assert_eq!([ANN, CID].map(|person| replies(&world, person)), [vec![], vec![first]]);
        assert_eq!([ANN, CID].map(|person| listed(&world, person)), [vec![], vec![(target, 1), (other, 0)]]);

        world.act_at_level_3(CID, Action::FollowThread { room: ROOM, target: first, stop: true }).unwrap();
        let [_, last] = [ANN, BOB].map(|author| reply(&mut world, author));
        assert_eq!([ANN, CID].map(|person| replies(&world, person)), [vec![last], vec![]]);
        world.act_at_level_3(ANN, Action::Remove { room: ROOM, person: BOB }).unwrap();
        assert_eq!(listed(&world, BOB), []);
    }

    const FOLLOW: Action = Action::FollowThread { room: ROOM, target: 2, stop: false };

    /// Returns a public room in which Ann has started a thread at seq 2, and the other users who follow that thread.
    fn with_followers(level: u64, count: usize) -> (World, Vec<PersonId>) {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(ANN, "when?"), Ok(2));
        let users: Vec<_> = (1..=count as u128).map(|number| PersonId::from_bytes(number.to_be_bytes())).collect();
        for user in &users {
            for action in [Action::Join { room: ROOM }, FOLLOW] {
                world.run_at(level, *user, action, &Content::default()).unwrap();
            }
        }
        (world, users)
    }

    #[test]
    fn full_thread_keeps_its_followers_and_refuses_another() {
        let (mut world, users) = with_followers(KEPT_FOLLOWERS, MAX_THREAD_FOLLOWERS - 1);
        let act = |world: &mut World, user, action| world.run_at(KEPT_FOLLOWERS, user, action, &Content::default());
        act(&mut world, BOB, Action::Join { room: ROOM }).unwrap();
        assert_eq!([BOB, users[0]].map(|user| act(&mut world, user, FOLLOW)), [Err(Refusal::TooManyFollowers), Ok(2)]);
        world.reload();
        let reply = Action::Reply { room: ROOM, target: 2 };
        let seq = world.run_at(KEPT_FOLLOWERS, BOB, reply, &Content::text("now")).unwrap();
        assert!(users.iter().chain([&ANN]).all(|user| replies(&world, *user) == [seq]));
        assert!(followed_threads(&world.rows, BOB, None, 9).unwrap().items.is_empty());

        act(&mut world, ANN, Action::FollowThread { room: ROOM, target: 2, stop: true }).unwrap();
        assert_eq!(act(&mut world, BOB, FOLLOW), Ok(2));
    }

    // Promise rolling-upgrades.
    #[test]
    fn new_follower_replaces_the_oldest_below_level_5() {
        let (mut world, users) = with_followers(KEPT_FOLLOWERS - 1, MAX_PARTICIPANTS + 1);
        let reply = Action::Reply { room: ROOM, target: 2 };
        let seq = world.run_at(KEPT_FOLLOWERS - 1, ANN, reply, &Content::text("now")).unwrap();
        assert_eq!([users[0], users[1]].map(|user| replies(&world, user)), [vec![], vec![seq]]);
    }
}
