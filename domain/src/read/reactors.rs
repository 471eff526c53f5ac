//! Lists the users who reacted to a message.

use super::{Scan, current};
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::MAX_PAGE;
use crate::model::content::Content;
use crate::model::reactions::{decode_kinds, decode_own};
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// A page of users, each with their reactions.
pub type Reactors = Scan<(PersonId, Vec<String>), PersonId>;

/// Returns up to `limit` users above `after` who reacted to a message. The list is empty for a member who cannot see
/// everything after the message.
pub fn reactors<R: Rows>(
    rows: &R,
    person: PersonId,
    (room, seq): (RoomId, u64),
    mut after: Option<PersonId>,
    limit: usize,
) -> Result<Result<Reactors, Refusal>, R::Error> {
    let (_, member) = match super::require_member(rows, room, person)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let (sight, mut page) = (VisibleRanges::from(&member), Scan::default());
    if current::readable(rows, room, &sight, seq)?.is_none() {
        return Ok(Err(Refusal::TargetUnknown));
    }
    let kinds = rows.get(Table::Reaction, &keys::event(room, seq))?.filter(|_| sight.covers_all(seq, u64::MAX));
    let Some(kinds) = kinds.map(|row| expect_intact(decode_kinds(&row), Table::Reaction)) else { return Ok(Ok(page)) };
    // The rows are ordered by user, so every user who ever reacted in the room costs a seek and a read.
    for _ in 0..MAX_PAGE {
        after = next_person(rows, room, after)?;
        let Some(other) = after else { break };
        let Some(own) = rows.get(Table::Reacted, &keys::reacted(room, other, seq))? else { continue };
        let own = expect_intact(decode_own(&own), Table::Reacted);
        let theirs = kinds.iter().filter(|kind| own.contains(&kind.first));
        let reactions: Vec<_> =
            theirs.filter_map(|kind| Content::decode(&kind.content.open()).ok()?.reaction).collect();
        page.items.extend((!reactions.is_empty()).then_some((other, reactions)));
        if page.items.len() >= limit {
            break;
        }
    }
    Ok(Ok(Scan { next: after, ..page }))
}

fn next_person<R: Rows>(rows: &R, room: RoomId, after: Option<PersonId>) -> Result<Option<PersonId>, R::Error> {
    let from = after.map_or_else(|| room.as_bytes().to_vec(), |after| keys::end_of(&keys::member(room, after)));
    let mut found = None;
    rows.scan(Table::Reacted, &from, &keys::end_of(room.as_bytes()), false, &mut |key, _| {
        found = key[16..].first_chunk().copied().map(PersonId::from_bytes);
        false
    })?;
    Ok(found)
}
