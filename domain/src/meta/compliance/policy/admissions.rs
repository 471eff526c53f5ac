//! Approved requests to add a user to a room. The leader of the room's shard carries each out as an invitation from the
//! requester.

use crate::base::ids::{PersonId, RequestId, RoomId};
use crate::base::wire::{CodecError, Reader};
use crate::meta::context::Cx;
use crate::meta::model::encoding::{decode, encode};
use crate::meta::rows::audit_keys::{key, row_kind};
use crate::model::field::{Field, coded};
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

coded! {
    #[derive(Copy)]
    struct Admission {
        /// When the request was approved, in microseconds UTC.
        time_us: i64,
        /// The request's number.
        number: u64,
        room: RoomId,
        person: PersonId,
        requester: PersonId,
    }
}

impl Admission {
    /// The request id of the invitation, so that it takes effect once.
    pub fn request(&self) -> RequestId {
        RequestId::from_parts(&[b"room admission", &self.time_us.to_be_bytes(), &self.number.to_be_bytes()])
    }
}

fn key_at(time_us: i64, number: u64) -> [u8; 17] {
    key(row_kind::ADMISSION, &((u128::from(time_us.max(0).unsigned_abs()) << 64) | u128::from(number)).to_be_bytes())
}

pub(super) fn add(cx: &mut Cx<'_, '_>, admission: &Admission) {
    cx.stage.put(Table::Keeping, &key_at(admission.time_us, admission.number), Some(encode(admission)));
}

/// Returns up to `limit` admissions that were approved after a time, oldest first.
pub fn admissions<R: Rows>(rows: &R, after_us: i64, limit: usize) -> Result<Vec<Admission>, R::Error> {
    let (from, mut found) = (key_at(after_us.saturating_add(1), 0), Vec::new());
    rows.scan(Table::Keeping, &from, &keys::end_of(&[row_kind::ADMISSION]), false, &mut |_, row| {
        found.push(expect_intact(decode(row), Table::Keeping));
        found.len() < limit
    })?;
    Ok(found)
}
