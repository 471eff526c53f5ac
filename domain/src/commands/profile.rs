//! Creates the room that holds a user's profile history (ADR 39).

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::model::member::Member;
use crate::model::room::{Role, Room, RoomSettings, Visibility};
use crate::stage::{MemberAt, RoomAt, Stage};

/// The room is closed and unlisted, so that its one member cannot edit it or invite others.
pub(super) fn open(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, actor: MemberAt) -> Done {
    if stage.room(at).is_some() {
        return Done::Already(allowed.committed(1, true));
    }
    let (role, visibility) = (Role::Member, Visibility::Private);
    let room = Room {
        visibility,
        open: true,
        closed: true,
        head: 0,
        created_us: stage.warm.head.next_time(allowed.command.stamp_us),
        members: 1,
        owners: 0,
        messages: 0,
        topic_seq: 1,
        settings: RoomSettings::default(),
        pair: None,
        origin: None,
    };
    stage.put_room(at, room);
    stage.put_member(actor, Member::new(role, 1, 1));
    let draft = Draft { role: Some(role), visibility: Some(visibility), ..Draft::default() };
    add_entry(stage, allowed, Kind::RoomCreated, at, draft)
}
