//! The pinned messages of a room.

use super::current;
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::pins::decode;
use crate::model::visible_ranges::VisibleRanges;
use crate::rules::authorize::non_member_refusal;
use crate::store::rows::{Rows, Table, expect_intact};

/// Returns the pinned messages that a member may see, with their latest edits applied, most recently pinned first.
pub fn pins<R: Rows>(rows: &R, person: PersonId, id: RoomId) -> Result<Result<Vec<Entry>, Refusal>, R::Error> {
    let Some(room) = super::room(rows, id)? else { return Ok(Err(Refusal::RoomUnknown)) };
    let member = super::member(rows, id, person)?;
    let Some(member) = member.as_ref().filter(|member| Member::is_current(member)) else {
        return Ok(Err(non_member_refusal(&room, member.as_ref())));
    };
    let (sight, mut shown) = (VisibleRanges::from(member), Vec::new());
    let row = rows.get(Table::Pins, id.as_bytes())?;
    let pins = row.map(|row| expect_intact(decode(&row), Table::Pins)).unwrap_or_default();
    for seq in pins.into_iter().rev() {
        shown.extend(current::message(rows, id, &sight, seq)?);
    }
    Ok(Ok(shown))
}
