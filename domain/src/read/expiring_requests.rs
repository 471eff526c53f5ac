//! Decides which request ids archiving may delete (ADR 67), and reads how far it has done so.

use crate::audit_log::event::EventRow;
use crate::base::ids::RoomId;
use crate::base::kind::Kind;
use crate::crypto::envelope::Body;
use crate::lookup::mark;
use crate::model::content::Content;
use crate::model::row::{Row, TimeRow};
use crate::store::rows::{Rows, Table};

/// The key in [`Table::Keeping`] of the time of the newest entry whose request id may have been deleted. Its first
/// byte is a row kind that no other row uses.
pub(crate) const EXPIRED_KEY: [u8; 17] = [40; 17];

/// Returns the time up to which entries may lack their request ids, or `None` if the shard has all of them.
pub(crate) fn expired_until_us<R: Rows>(rows: &R) -> Result<Option<i64>, R::Error> {
    Ok(TimeRow::stored(Table::Keeping, rows.get(Table::Keeping, &EXPIRED_KEY)?).map(|row| row.time_us))
}

/// Whether a program can repeat the request of this entry however old it is, so that its id must stay.
pub(crate) fn can_repeat<R: Rows>(rows: &R, room: RoomId, seq: u64, row: &EventRow) -> Result<bool, R::Error> {
    // An import can run again at any time, and a branch links itself with a fixed id.
    if row.is_imported() || row.kind == Kind::BranchLinked {
        return Ok(true);
    }
    let Body::Kept { content, .. } = &row.body else { return Ok(false) };
    let Ok(content) = Content::decode(&content.open()) else { return Ok(false) };
    // The author's device may still resend what a recovery has replayed.
    if content.recovered.is_some() {
        return Ok(true);
    }
    // A bot answers again only the messages above its read mark, and each of its answers follows its message. The mark
    // never moves back. An incoming webhook has no mark, but answers nothing.
    Ok(content.automatic.is_some()
        && seq > mark::of(rows, row.actor, room)?
        && super::hooks::hook(rows, room, row.actor)?.is_none_or(|hook| hook.kind.is_outbound()))
}
