//! Renames and archives a room, makes it private, and shares its history.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::model::room::{Role, Visibility};
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::rows::Table;

pub(super) fn rename(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, actor: MemberAt) -> Done {
    let mut draft = Draft::default();
    if stage.room_mut(at).visibility == Visibility::Group {
        let before = std::mem::replace(&mut stage.member_mut(actor).role, Role::Owner);
        let room = stage.room_mut(at);
        room.owners += u64::from(before != Role::Owner);
        room.visibility = Visibility::Private;
        (draft.role, draft.visibility) = (Some(Role::Owner), Some(Visibility::Private));
    }
    let done = add_entry(stage, allowed, Kind::Renamed, at, draft);
    let room = stage.room_mut(at);
    room.settings.name_seq = Some(room.head);
    done
}

pub(super) fn archive(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, archived: bool) -> Done {
    stage.room_mut(at).settings.archived = archived;
    add_entry(stage, allowed, if archived { Kind::Archived } else { Kind::Unarchived }, at, Draft::default())
}

pub(super) fn make_private(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    stage.room_mut(at).visibility = Visibility::Private;
    stage.put(Table::PublicRoom, at.id().as_bytes(), None);
    let draft = Draft { visibility: Some(Visibility::Private), ..Draft::default() };
    add_entry(stage, allowed, Kind::MadePrivate, at, draft)
}

/// An owner shares no more than they see, or one who came late could have the past read out to them.
pub(super) fn share_history(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, actor: MemberAt) -> Done {
    let from = stage.member(actor).and_then(|member| member.intervals.last()).map(|seen| seen.from);
    stage.room_mut(at).settings.shared_from = from;
    add_entry(stage, allowed, Kind::HistoryShared, at, Draft { target: from, ..Draft::default() })
}

pub(super) fn unshare_history(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    stage.room_mut(at).settings.shared_from = None;
    add_entry(stage, allowed, Kind::HistoryUnshared, at, Draft::default())
}
