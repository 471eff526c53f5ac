//! Adds or removes a reaction. Each change is an entry, and updates the counts that are stored for the message.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::crypto::envelope::Envelope;
use crate::limits::MAX_REACTION_KINDS;
use crate::model::reactions::{ReactionKind, decode_kinds, decode_own, encode_kinds, encode_own};
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// The reactions to a message, including which of them are the actor's.
struct Reactions {
    kinds: Vec<ReactionKind>,
    own: Vec<u64>,
    keys: ([u8; 24], [u8; 40]),
}

impl Reactions {
    fn load(stage: &Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, target: u64) -> Result<Self, ReadFailed> {
        let keys = (keys::event(room.id(), target), keys::reacted(room.id(), allowed.command.actor, target));
        let kinds = stage.get(Table::Reaction, &keys.0)?;
        let own = stage.get(Table::Reacted, &keys.1)?;
        Ok(Self {
            kinds: kinds.map(|row| expect_intact(decode_kinds(&row), Table::Reaction)).unwrap_or_default(),
            own: own.map(|row| expect_intact(decode_own(&row), Table::Reacted)).unwrap_or_default(),
            keys,
        })
    }

    fn find(&self, reaction: &Envelope) -> Option<usize> {
        self.kinds.iter().position(|kind| kind.content == *reaction)
    }

    fn save(self, stage: &mut Stage<'_>) {
        let Self { kinds, own, keys } = self;
        stage.put(Table::Reaction, &keys.0, (!kinds.is_empty()).then(|| encode_kinds(&kinds)));
        stage.put(Table::Reacted, &keys.1, (!own.is_empty()).then(|| encode_own(&own)));
    }
}

pub(super) fn add(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, target: u64) -> Result<Done, ReadFailed> {
    add_as(stage, allowed, room, target, &allowed.command.content)
}

/// Like [`add`], but counts the entry under `reaction`, which may be only a part of the command's content.
pub(super) fn add_as(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
    reaction: &Envelope,
) -> Result<Done, ReadFailed> {
    let mut reactions = Reactions::load(stage, allowed, room, target)?;
    let found = reactions.find(reaction);
    match found {
        Some(at) if reactions.own.contains(&reactions.kinds[at].first) => {
            return Ok(Done::Refused(Refusal::HasReacted));
        }
        None if reactions.kinds.len() >= MAX_REACTION_KINDS => return Ok(Done::Refused(Refusal::TooManyReactions)),
        _ => {}
    }
    let draft = Draft { target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Reaction, room, draft);
    let first = match found {
        Some(at) => {
            reactions.kinds[at].count += 1;
            reactions.kinds[at].first
        }
        None => {
            let first = stage.room_mut(room).head;
            reactions.kinds.push(ReactionKind { first, count: 1, content: reaction.clone() });
            first
        }
    };
    reactions.own.push(first);
    reactions.save(stage);
    Ok(done)
}

/// Removes a reaction kind from a message's totals, after the entry that introduced it (`first`) is erased.
pub(crate) fn forget(stage: &mut Stage<'_>, room: RoomAt, target: u64, first: u64) -> Result<(), ReadFailed> {
    let key = keys::event(room.id(), target);
    let Some(row) = stage.get(Table::Reaction, &key)? else { return Ok(()) };
    let mut kinds = expect_intact(decode_kinds(&row), Table::Reaction);
    let before = kinds.len();
    kinds.retain(|kind| kind.first != first);
    if kinds.len() < before {
        stage.put(Table::Reaction, &key, (!kinds.is_empty()).then(|| encode_kinds(&kinds)));
        stage.erased(Table::Reaction, &key);
    }
    Ok(())
}

pub(super) fn remove(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    let mut reactions = Reactions::load(stage, allowed, room, target)?;
    let found = reactions.find(&allowed.command.content);
    let Some(at) = found.filter(|at| reactions.own.contains(&reactions.kinds[*at].first)) else {
        return Ok(Done::Refused(Refusal::HasNotReacted));
    };
    let draft = Draft { target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::ReactionEnded, room, draft);
    let kind = &mut reactions.kinds[at];
    kind.count -= 1;
    let (first, unused) = (kind.first, kind.count == 0);
    reactions.own.retain(|own| *own != first);
    if unused {
        reactions.kinds.remove(at);
    }
    reactions.save(stage);
    Ok(done)
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::limits::MAX_REACTION_KINDS;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::read::{HistoryRequest, thread, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn react(world: &mut World, actor: PersonId, with: &str) -> Result<u64, Refusal> {
        let content = Content { reaction: Some(with.into()), ..Content::default() };
        world.run_at(2, actor, Action::React { room: ROOM, target: 3 }, &content)
    }

    fn unreact(world: &mut World, actor: PersonId, with: &str) -> Result<u64, Refusal> {
        let content = Content { reaction: Some(with.into()), ..Content::default() };
        world.run_at(2, actor, Action::Unreact { room: ROOM, target: 3 }, &content)
    }

    /// Returns the reactions to message 3 that a user sees, as `(reaction, count, is_own)`.
    fn seen(world: &World, person: PersonId) -> Vec<(String, u64, bool)> {
        let page = world.page(person, 0).expect("a page");
        let kinds = page.reactions.into_iter().flat_map(|of| {
            assert_eq!(of.seq, 3);
            of.kinds
        });
        kinds.map(|kind| (kind.reaction, kind.count, kind.own)).collect()
    }

    // Promise counts-are-right: A message's reactions are counted and limited, never count as unread, and are shown
    // only to users who may see the message.
    #[test]
    fn reactions_add_entries_and_update_message_totals() {
        let mut world = World::with_bob(Role::Guest);
        assert_eq!(world.say(ANN, "shipped"), Ok(3));
        assert_eq!(react(&mut world, BOB, "🎉"), Ok(4));
        assert_eq!(react(&mut world, ANN, "🎉"), Ok(5));
        assert_eq!(react(&mut world, ANN, "👀"), Ok(6));
        assert_eq!(react(&mut world, ANN, "👀"), Err(Refusal::HasReacted));
        world.reload();
        assert_eq!(seen(&world, BOB), [("🎉".into(), 2, true), ("👀".into(), 1, false)]);
        assert_eq!(unreact(&mut world, BOB, "🎉"), Ok(7));
        assert_eq!(unreact(&mut world, BOB, "👀"), Err(Refusal::HasNotReacted));
        assert_eq!(unreact(&mut world, ANN, "👀"), Ok(8));
        assert_eq!(seen(&world, BOB), [("🎉".into(), 1, false)]);
        let Ok(counts) = unread(&world.rows, BOB, &[ROOM]);
        assert_eq!((counts[0].head, counts[0].messages), (8, 1), "reactions do not count as unread");
    }

    #[test]
    fn reacting_requires_access_to_the_message() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(react(&mut world, BOB, "x"), Err(Refusal::TargetUnknown));
        assert_eq!(world.say(ANN, "before"), Ok(3));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(4));
        assert_eq!(react(&mut world, CID, "x"), Err(Refusal::TargetUnknown), "the message predates Cid's membership");
        assert_eq!(react(&mut world, PersonId::from_bytes([9; 16]), "x"), Err(Refusal::RoomUnknown));
        assert_eq!(react(&mut world, BOB, "x"), Ok(5));
        assert_eq!(
            (world.seqs(BOB), world.seqs(CID)),
            (vec![2, 3, 4, 5], vec![4]),
            "Cid does not receive others' reactions"
        );
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(6));
        assert_eq!(react(&mut world, ANN, "y"), Err(Refusal::TargetRedacted));
        assert_eq!(seen(&world, BOB), [], "a redaction hides them too");
    }

    // Promise counts-are-right.
    #[test]
    fn removed_member_does_not_see_later_reactions() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "shall we?"), Ok(3));
        assert_eq!(react(&mut world, ANN, "ok"), Ok(4));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(5));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(6));
        assert_eq!(react(&mut world, ANN, "sell all on friday"), Ok(7));
        assert_eq!(unreact(&mut world, ANN, "ok"), Ok(8));
        assert_eq!(seen(&world, BOB), [("ok".into(), 1, false)], "Bob sees the state at his removal");
        let request = HistoryRequest { after: 0, before: 0, limit: 10, limit_bytes: 1 << 20, from_now: false };
        let Ok(Ok(page)) = thread(&world.rows, BOB, ROOM, 3, &request) else { panic!("he saw the message") };
        assert_eq!((page.reactions.len(), page.reactions[0].kinds.len()), (1, 1));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(9));
        assert_eq!(react(&mut world, ANN, "back"), Ok(10));
        let kinds: Vec<_> = seen(&world, BOB).into_iter().map(|(kind, ..)| kind).collect();
        assert_eq!(kinds, ["ok", "back"], "reactions added during his absence stay hidden");
    }

    // Promise counts-are-right.
    #[test]
    fn reaction_kinds_per_message_are_limited() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "popular"), Ok(3));
        for kind in 0..MAX_REACTION_KINDS {
            assert!(react(&mut world, ANN, &kind.to_string()).is_ok());
        }
        assert_eq!(react(&mut world, BOB, "one more"), Err(Refusal::TooManyReactions));
        assert!(react(&mut world, BOB, "7").is_ok());
    }
}
