//! Finds the unread messages that users want to be notified of. [`newest`] decides both which users the push worker
//! wakes and what their browsers then show.

use std::collections::{BTreeMap, BTreeSet};

use super::saved::{Reminder, reminder};
use super::{RecordEntry, acknowledgements, current, mentions, newest_first};
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::lookup::listing::Listing;
use crate::lookup::{events, mark};
use crate::model::acknowledgement::Acknowledgement;
use crate::model::content::{Content, seqs};
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::room::{Notify, Room, Visibility};
use crate::model::row::Row;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of entries that are scanned for a room's newest message, skipping reactions and the like.
const MAX_SCANNED: usize = 200;
/// A draft counts as this fraction of a scanned entry, so that a day's drafts of one user hide no message.
const DRAFTS_PER_ENTRY: usize = 20;
/// The maximum number of reminders in one result. All members of a large room may be reminded at the same moment.
const MAX_REMINDERS: usize = 50_000;

/// Returns the newest unread message that notifies a user, for each of their rooms in this shard. Lists up to `limit`,
/// newest first, starting after the cursor `before`.
pub fn notifications<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<(RoomId, Entry)>, R::Error> {
    let of_room = |id| {
        let Ok((room, member)) = super::require_member(rows, id, person)? else { return Ok(Vec::new()) };
        let found = newest(rows, (id, &room), (person, &member), (1, room.head))?;
        Ok(found.map(|(seq, time_us)| (time_us, (seq, member))).into_iter().collect())
    };
    // A notification has the time of its message, which precedes any edit or confirmation request.
    let sources = newest_first::Sources {
        rooms: Table::PersonRoom,
        personal: &[Table::PersonRoom, Table::Mentioned, Table::Replied],
        room_wide: &[Table::Mentioned, Table::AckRequest],
        exact_times: false,
    };
    newest_first::page(rows, (sources, person), (before, limit), of_room, |room, (seq, member)| {
        Ok(current::message(rows, room, &VisibleRanges::from(&member), seq)?.map(|entry| {
            let bytes = entry.content.len();
            ((room, entry), bytes)
        }))
    })
}

/// Returns the users whom these entries notify, or whose notification they withdraw. `subscribed_us` returns the time
/// at which a user subscribed to push notifications, if they did.
pub fn notified<R: Rows>(
    rows: &R,
    entries: &[RecordEntry],
    subscribed_us: impl Fn(PersonId) -> Result<Option<i64>, R::Error>,
) -> Result<BTreeSet<PersonId>, R::Error> {
    let mut rooms = BTreeMap::new();
    let mut removals: BTreeMap<RoomId, Removals> = BTreeMap::new();
    for entry in entries.iter().filter(|entry| !entry.header.is_imported()) {
        let header = &entry.header;
        let (Some(room), Some(seq)) = (header.room, header.seq) else { continue };
        if let Some(newest) = newest_erased(entry) {
            let erased = &mut removals.entry(room).or_default().erased;
            *erased = newest.max(*erased);
        }
        if let (Kind::Redaction, Some(target)) = (header.kind, header.target) {
            removals.entry(room).or_default().deleted.push((target, header.actor));
        }
        if !header.kind.is_message() && header.kind != Kind::AcknowledgementAsked {
            continue;
        }
        let (_, last, is_addressed) = rooms.entry(room).or_insert((seq, seq, false));
        *last = seq;
        *is_addressed |= header.kind != Kind::Message || rows.get(Table::Mentions, &keys::event(room, seq))?.is_some();
    }
    let mut people = BTreeSet::new();
    for (id, removals) in removals {
        people.extend(removals.members_to_wake(rows, id, &subscribed_us)?);
    }
    for (id, (first, last, is_addressed)) in rooms {
        let Some(room) = super::room(rows, id)? else { continue };
        let mut candidates = Vec::new();
        rows.scan(Table::Member, id.as_bytes(), &keys::end_of(id.as_bytes()), false, &mut |key, row| {
            let member = expect_intact(Member::decode(row), Table::Member);
            // Most messages in a large room mention no one, so this check avoids further reads for most members.
            if member.is_current() && (is_addressed || preference(&room, &member) == Notify::All) {
                candidates.extend(key.last_chunk().map(|person| (PersonId::from_bytes(*person), member)));
            }
            true
        })?;
        for (person, member) in candidates {
            if let Some(since_us) = subscribed_us(person)?
                && newest(rows, (id, &room), (person, &member), (first, last))?
                    .is_some_and(|(_, at_us)| at_us > since_us)
            {
                people.insert(person);
            }
        }
    }
    Ok(people)
}

/// Returns the users whom one of these entries notifies urgently, which is a DM with a room-wide mention.
pub fn urgently_notified<R: Rows>(rows: &R, entries: &[RecordEntry]) -> Result<BTreeSet<PersonId>, R::Error> {
    let mut people = BTreeSet::new();
    for entry in entries.iter().filter(|entry| entry.header.kind.is_message()) {
        let (Some(id), Some(seq)) = (entry.header.room, entry.header.seq) else { continue };
        if entry.content().and_then(|content| Content::decode(&content).ok()?.all).is_some()
            && let Some(peer) = super::room(rows, id)?.and_then(|room| room.peer(entry.header.actor))
            && let Ok((room, member)) = super::require_member(rows, id, peer)?
            && newest(rows, (id, &room), (peer, &member), (seq, seq))?.is_some()
        {
            people.insert(peer);
        }
    }
    Ok(people)
}

/// Returns the other user of a DM, or `None` for other rooms. Refuses non-members.
pub fn peer_in<R: Rows>(rows: &R, id: RoomId, person: PersonId) -> Result<Result<Option<PersonId>, Refusal>, R::Error> {
    Ok(super::require_member(rows, id, person)?.map(|(room, _)| room.peer(person)))
}

/// Returns the reminders that become due in `from_us..until_us`, and that have not been claimed for an e-mail yet.
pub fn reminders_between<R: Rows>(rows: &R, from_us: i64, until_us: i64) -> Result<Vec<Reminder>, R::Error> {
    let mut found = Vec::new();
    if (0..until_us).contains(&from_us) {
        rows.scan(Table::Reminder, &from_us.to_be_bytes(), &until_us.to_be_bytes(), false, &mut |key, row| {
            found.extend(reminder(key, row).filter(|it| it.remind_us >= from_us));
            found.len() < MAX_REMINDERS
        })?;
    }
    Ok(found)
}

/// Returns whether a reminder's time was set by another user's confirmation request.
pub fn is_imposed<R: Rows>(rows: &R, reminder: &Reminder) -> Result<bool, R::Error> {
    let row = rows.get(Table::Acknowledgement, &keys::acknowledgement(reminder.room, reminder.seq, reminder.person))?;
    Ok(Acknowledgement::stored(Table::Acknowledgement, row).is_some_and(|it| it.time_us == reminder.remind_us))
}

/// Returns the highest seq that an entry has erased on a legal ground.
fn newest_erased(entry: &RecordEntry) -> Option<u64> {
    let content = (entry.header.kind == Kind::Erased).then(|| entry.content())??;
    seqs(&Content::decode(&content).ok()?.gone?)?.into_iter().max()
}

/// The messages that were removed from a room.
#[derive(Default)]
struct Removals {
    /// The highest seq that was erased, or 0.
    erased: u64,
    /// The deleted seqs, each with the user who deleted it.
    deleted: Vec<(u64, PersonId)>,
}

impl Removals {
    /// Returns the subscribed members who may still have a notification for one of the messages. A removed message no
    /// longer says whom it mentioned. Only an erasure is rare enough to wake everyone who is notified of mentions.
    fn members_to_wake<R: Rows>(
        &self,
        rows: &R,
        id: RoomId,
        subscribed_us: impl Fn(PersonId) -> Result<Option<i64>, R::Error>,
    ) -> Result<Vec<PersonId>, R::Error> {
        let Some(room) = super::room(rows, id)? else { return Ok(Vec::new()) };
        let newest = |person: PersonId, member: &Member| match preference(&room, member) {
            Notify::Nothing => 0,
            Notify::Mentions => self.erased,
            Notify::All => {
                self.deleted.iter().filter(|(_, by)| *by != person).fold(self.erased, |max, (seq, _)| max.max(*seq))
            }
        };
        let mut candidates = Vec::new();
        rows.scan(Table::Member, id.as_bytes(), &keys::end_of(id.as_bytes()), false, &mut |key, row| {
            let member = expect_intact(Member::decode(row), Table::Member);
            let person = PersonId::from_bytes(*key.last_chunk().expect("member keys end with the person"));
            let seq = newest(person, &member);
            candidates.extend((member.is_current() && seq >= member.since.max(1)).then_some((person, seq)));
            true
        })?;
        let mut people = Vec::new();
        for (person, seq) in candidates {
            if subscribed_us(person)?.is_some() && mark::of(rows, person, id)? < seq {
                people.push(person);
            }
        }
        Ok(people)
    }
}

fn is_dm_or_group_dm(room: &Room) -> bool {
    matches!(room.visibility, Visibility::Direct | Visibility::Group)
}

pub(crate) fn preference(room: &Room, member: &Member) -> Notify {
    member.notify.unwrap_or(if is_dm_or_group_dm(room) { Notify::All } else { Notify::Mentions })
}

/// Returns the seq and time of the newest unread message in `first..=last` that notifies a member.
fn newest<R: Rows>(
    rows: &R,
    (id, room): (RoomId, &Room),
    (person, member): (PersonId, &Member),
    (first, last): (u64, u64),
) -> Result<Option<(u64, i64)>, R::Error> {
    let preference = preference(room, member);
    if preference == Notify::Nothing || member.hidden {
        return Ok(None);
    }
    let unread_from = first.max(member.since).max(mark::of(rows, person, id)?.saturating_add(1));
    let is_notifiable =
        |row: &EventRow| row.kind.is_message() && row.actor != person && !row.state.is_hidden() && !row.is_imported();
    // Replies are marked as read per thread, so the room's read mark does not apply to them.
    let mut seqs: BTreeSet<u64> =
        mentions::replies_in_room(rows, person, id, member, true)?.iter().map(|reply| reply.seq).collect();
    if unread_from <= last && preference == Notify::All {
        let mut left = MAX_SCANNED * DRAFTS_PER_ENTRY;
        events::visit(rows, id, (unread_from, last), true, &mut |seq, row| {
            left = left.saturating_sub(if row.kind == Kind::Draft { 1 } else { DRAFTS_PER_ENTRY });
            seqs.extend(is_notifiable(&row).then_some(seq));
            left > 0 && !is_notifiable(&row)
        })?;
    } else if unread_from <= last {
        let mentions = mentions::in_room(rows, person, id, member)?;
        seqs.extend(mentions::unread_among(rows, (person, id), &mentions, unread_from - 1)?);
    }
    seqs.retain(|seq| (first..=last).contains(seq));
    if unread_from <= last {
        seqs.extend(acknowledgements::unconfirmed_in_range(rows, id, (person, member), (unread_from, last))?);
    }
    for seq in seqs.into_iter().rev() {
        if let Some(row) = super::event(rows, id, seq)?.filter(is_notifiable) {
            return Ok(Some((seq, row.time_us)));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::level::IMPORTS;
    use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
    use crate::model::import::Claim;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{link_preview, record, unread_summary};
    use crate::rules::rule_id::RuleId;
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    /// Counts the pushes, notifications, rooms in Bob's digest, and messages that are due for a link preview.
    fn effects(world: &World) -> [usize; 4] {
        let Ok(entries) = record(&world.rows, SHARD, 0, MAX_PAGE, MAX_PAGE_BYTES);
        let Ok(pushed) = notified(&world.rows, &entries, |_| Ok(Some(0)));
        let Ok(listed) = notifications(&world.rows, BOB, None, 10);
        let Ok(digest) = unread_summary(&world.rows, BOB);
        let Ok((links, _)) = link_preview::new_links(&world.rows, SHARD, 0, 0, 10);
        [pushed.len(), listed.items.len(), digest.rooms.len(), links.len()]
    }

    #[test]
    fn imported_message_causes_no_push_digest_or_link_preview() {
        let (mut world, text) = (World::empty(), Content::text("see https://example.com/"));
        let claim = Claim { source: "slack".into(), import: 1, ..Claim::default() };
        let create =
            Action::ImportRoom { room: ROOM, visibility: Visibility::Group, peer: None, role: Some(Role::Member) };
        for (number, actor, action, content) in [
            (101, BOB, create, Content::default()),
            (102, ANN, Action::BeginImport { room: ROOM }, Content::default()),
            (103, ANN, Action::ImportMember { room: ROOM, role: Some(Role::Member) }, Content::default()),
            (104, ANN, Action::ImportMessage { room: ROOM, parent: None }, text.clone()),
        ] {
            let import = command(number, actor, action, &action.imported_content(content, &claim, Some(1)));
            let rule = RuleId::of_import(&action).number();
            let outcome = world.apply(vec![Command { level: IMPORTS, rule, ..import }])[0];
            assert!(matches!(outcome, Outcome::Committed { repeated: false, .. }), "{action:?}: {outcome:?}");
        }
        assert_eq!(effects(&world), [0; 4]);
        assert_eq!(world.run_at(IMPORTS, ANN, Action::SendMessage { room: ROOM }, &text), Ok(5));
        assert_eq!(effects(&world), [1; 4]);
    }

    // Promise erased-is-gone.
    #[test]
    fn erasure_wakes_the_members_who_have_not_read_the_message() {
        for (visibility, peer) in [(Visibility::Direct, Some(BOB)), (Visibility::Public, None)] {
            let mut world = World::empty();
            let create = Action::CreateRoom { room: ROOM, visibility, peer };
            assert_eq!(world.run(ANN, create, &Content::default()), Ok(1));
            if peer.is_none() {
                assert_eq!(world.run(BOB, Action::Join { room: ROOM }, &Content::default()), Ok(2));
            }
            let seq = world.say(ANN, "a diagnosis").unwrap();
            let from = world.shard.record_size();
            let gone = Content { gone: Some(seq.to_string()), reason: Some("GDPR 17".into()), ..Content::default() };
            let erase = Action::Erase { room: ROOM, holds: 0, changed: u64::MAX };
            assert_eq!(world.run_at(2, ANN, erase, &gone), Ok(seq + 1));
            let Ok(entries) = record(&world.rows, SHARD, from, MAX_PAGE, MAX_PAGE_BYTES);
            let woken = |since_us| notified(&world.rows, &entries, |_| Ok(since_us)).is_ok_and(|it| it.contains(&BOB));
            assert!(woken(Some(0)) && !woken(None), "{visibility:?}");
        }
    }
}
