//! Records that a user joins a call. The call itself is a message whose content has the `call` field set.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::model::content::Content;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

pub(super) fn join(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, seq: u64) -> Result<Done, ReadFailed> {
    if !is_call(stage, room, seq)? {
        return Ok(Done::Refused(Refusal::NoCall));
    }
    Ok(add_entry(stage, allowed, Kind::CallJoined, room, Draft { target: Some(seq), ..Draft::default() }))
}

pub(super) fn is_call(stage: &mut Stage<'_>, room: RoomAt, seq: u64) -> Result<bool, ReadFailed> {
    let content = stage.event(room, seq)?.and_then(|row| Content::decode(&row.entry(seq, false).content).ok());
    Ok(content.is_some_and(|content| content.call.is_some()))
}
