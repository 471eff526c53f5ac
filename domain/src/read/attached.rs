//! Checks whether files are attached to messages. The file store does this before it deletes a file that seems unused.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::audit_log::record_block::Recorded;
use crate::audit_log::selector::Selector;
use crate::base::bug::{self, Bug};
use crate::base::ids::{FileId, PersonId, RoomId};
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::dedup::DedupRow;
use crate::dedup::request_block::items;
use crate::lookup::{entry_index, events, leaf};
use crate::model::content::Content;
use crate::proposal::outcome::Outcome;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The number of a user's requests after which a scan stops, at the end of the current block.
const MAX_SCANNED_REQUESTS: usize = 2_000;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Attached {
    pub room: RoomId,
    pub seq: u64,
    /// All files of the message, not only those that were searched for.
    pub files: Vec<FileId>,
    /// Whether the message waited before it was sent: for review, or for its scheduled time.
    pub was_held: bool,
}

/// Returns a page of the messages that a user sent with any of `files`, and the next cursor if there may be more.
/// Redacted messages are included, since their files are kept. Erased messages are not. The first page also has the
/// imported messages with these files, whose author is not the user who uploaded them.
pub fn attached<R: Rows>(
    rows: &R,
    person: PersonId,
    files: &BTreeSet<FileId>,
    after: Option<&[u8]>,
) -> Result<(Vec<Attached>, Option<Bytes>), R::Error> {
    let (sent, next) = match entry_index::is_entry_index_complete(rows)? && !bug::is(Bug::SweepTrustsDedup) {
        true => (indexed(rows, files)?, None),
        false => requested(rows, person, files, after)?,
    };
    let mut found = Vec::new();
    for (room, seq) in sent {
        let Some(row) = events::event(rows, room, seq)? else { continue };
        let Body::Kept { content, .. } = &row.body else { continue };
        let content = Content::decode(&content.open()).unwrap_or_default();
        let attached: Vec<FileId> = content.attached().iter().map(|file| file.id).collect();
        if attached.iter().any(|file| files.contains(file)) {
            let was_held = content.is_released() || row.request.scheduled_seq().is_some();
            found.push(Attached { room, seq, files: attached, was_held });
        }
    }
    Ok((found, next))
}

/// Messages by room and seq.
type Candidates = Vec<(RoomId, u64)>;

fn indexed<R: Rows>(rows: &R, files: &BTreeSet<FileId>) -> Result<Candidates, R::Error> {
    let mut found = BTreeSet::new();
    for file in files {
        for index in entry_index::numbers(rows, &Selector::File(*file).encode(), (0, u64::MAX), false, usize::MAX)? {
            if let Some(Recorded::InRoom { room, seq }) = leaf::recorded(rows, index)? {
                found.insert((room, seq));
            }
        }
    }
    Ok(found.into_iter().collect())
}

/// Returns a page of all the user's messages, for a shard whose entry index is incomplete.
fn requested<R: Rows>(
    rows: &R,
    person: PersonId,
    files: &BTreeSet<FileId>,
    after: Option<&[u8]>,
) -> Result<(Candidates, Option<Bytes>), R::Error> {
    let from = after.map_or_else(|| person.as_bytes().to_vec(), keys::after);
    let (mut sent, mut visited, mut next) = (Vec::new(), 0, None);
    for file in files.iter().filter(|_| after.is_none()) {
        sent.extend(super::imported::messages_with(rows, *file)?);
    }
    sent.sort_unstable();
    sent.dedup();
    // Each other message has a deduplication row under its sender's id, which is kept as long as the room.
    rows.scan(Table::Dedup, &from, &keys::end_of(person.as_bytes()), false, &mut |key, value| {
        let Ok(room) = RoomId::from_slice(&key[16..32]) else { return true };
        for (_, encoded) in expect_intact(items(value), Table::Dedup) {
            visited += 1;
            let row = expect_intact(DedupRow::decode(&Bytes::copy_from_slice(encoded)), Table::Dedup);
            if let Outcome::Committed { seq, .. } = row.outcome
                && Kind::from_number(row.action).is_some_and(Kind::is_message)
            {
                sent.push((room, seq));
            }
        }
        next = (visited >= MAX_SCANNED_REQUESTS).then(|| Bytes::copy_from_slice(key));
        next.is_none()
    })?;
    Ok((sent, next))
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::testkit::{ANN, BOB, ROOM, World, command, with_file};

    #[test]
    fn attachments_are_found_unless_their_message_was_erased() {
        let mut world = World::with_bob(Role::Member);
        let id = |id: u8| FileId::from_bytes([id; 16]);
        // Enough requests for several pages. The third file is then sent with a lower request id than all of them.
        for n in 0..2_500 {
            let say = command(1_000 + n, ANN, Action::SendMessage { room: ROOM }, &Content::text("x"));
            world.apply(vec![Command { level: 2, ..say }]);
        }
        let mut sent = |request_number, id| {
            let send = command(request_number, ANN, Action::SendMessage { room: ROOM }, &with_file(id));
            let Outcome::Committed { seq, .. } = world.apply(vec![Command { level: 2, ..send }])[0] else { panic!() };
            seq
        };
        let (first, second, third) = (sent(9_000, 7), sent(9_001, 8), sent(900, 9));
        assert!(world.act(ANN, Action::RedactMessage { room: ROOM, target: first }).is_ok());
        let gone = Content { gone: Some(second.to_string()), reason: Some("law".into()), ..Content::default() };
        let erase = Action::Erase { room: ROOM, holds: 0, changed: u64::MAX };
        assert!(world.run_at(2, PersonId::SYSTEM, erase, &gone).is_ok());

        let search = |person, wanted: &[u8]| {
            let wanted = wanted.iter().copied().map(id).collect();
            let (mut found, mut after, mut pages) = (Vec::new(), None::<Bytes>, 0);
            loop {
                let Ok((page, next)) = attached(&world.rows, person, &wanted, after.as_deref());
                found.extend(page.into_iter().map(|message| (message.seq, message.files)));
                (after, pages) = (next, pages + 1);
                if after.is_none() {
                    return (found, pages > 1);
                }
            }
        };
        let all = [7, 8, 9, 10];
        assert_eq!(search(ANN, &all), (vec![(third, vec![id(9)]), (first, vec![id(7)])], true));
        assert_eq!(search(ANN, &[10]).0, []);
        assert_eq!(search(BOB, &all), (vec![], false), "they belong to another user");
    }
}
