//! Room changes. Each has a row in the method table, and a function here that converts its request to a proposal.

use bytes::Bytes;
use hansard_domain::{Action, Content, RoomId};
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::reason;
use hansard_router_base::refuse::Fault;
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals::{self, because};

type Change = Result<Proposal, Fault>;

/// Builds a change to a room. The room is the scope of its request id.
pub(super) fn change(request: &str, room: &str, action: impl FnOnce(RoomId) -> Action, content: Bytes) -> Change {
    let (request, room) = (fields::request(request)?, fields::room(room)?);
    Ok(Proposal { request, room, action: action(room), content })
}

pub(super) fn edit(asked: v1::EditMessageRequest) -> Change {
    let target = fields::seq("target_seq", asked.target_seq)?;
    let content = proposals::said(&asked.text, &asked.mentions, asked.mention_all, &asked.mention_groups)?;
    let content = Content { confirmed: asked.confirmed.then(String::new), ..content }.encode();
    change(&asked.request_id, &asked.room, |room| Action::EditMessage { room, target }, content)
}

pub(super) fn redact(asked: v1::RedactMessageRequest) -> Change {
    let target = fields::seq("target_seq", asked.target_seq)?;
    let content = because(&asked.reason)?;
    change(&asked.request_id, &asked.room, |room| Action::RedactMessage { room, target }, content)
}

pub(super) fn react(asked: v1::ReactRequest) -> Change {
    let target = fields::seq("target_seq", asked.target_seq)?;
    let reaction = Some(fields::reaction(&asked.reaction)?.to_owned());
    let content = Content { reaction, ..Content::default() }.encode();
    let action = |room| match asked.take_away {
        true => Action::Unreact { room, target },
        false => Action::React { room, target },
    };
    change(&asked.request_id, &asked.room, action, content)
}

pub(super) fn pin(asked: v1::PinMessageRequest) -> Change {
    let target = fields::seq("target_seq", asked.target_seq)?;
    let action = |room| match asked.take_away {
        true => Action::Unpin { room, target },
        false => Action::Pin { room, target },
    };
    change(&asked.request_id, &asked.room, action, Bytes::new())
}

pub(super) fn join(asked: v1::JoinRoomRequest) -> Change {
    change(&asked.request_id, &asked.room, |room| Action::Join { room }, Bytes::new())
}

pub(super) fn remove(asked: v1::RemoveMemberRequest) -> Change {
    let person = fields::person("person", &asked.person)?;
    let content = because(&asked.reason)?;
    change(&asked.request_id, &asked.room, |room| Action::Remove { room, person }, content)
}

pub(super) fn set_role(asked: v1::SetMemberRoleRequest) -> Change {
    let person = fields::person("person", &asked.person)?;
    let role = fields::role(asked.role, None)?;
    change(&asked.request_id, &asked.room, |room| Action::SetRole { room, person, role }, Bytes::new())
}

pub(super) fn set_topic(asked: v1::SetRoomTopicRequest) -> Change {
    let (topic, confirmed) = (fields::topic(&asked.topic)?.to_owned(), asked.confirmed.then(String::new));
    let content = Content { topic: Some(topic), confirmed, ..Content::default() }.encode();
    change(&asked.request_id, &asked.room, |room| Action::SetTopic { room }, content)
}

pub(super) fn rename(asked: v1::RenameRoomRequest) -> Change {
    let (name, confirmed) = (fields::name(&asked.name)?.to_owned(), asked.confirmed.then(String::new));
    let content = Content { name: Some(name), confirmed, ..Content::default() }.encode();
    change(&asked.request_id, &asked.room, |room| Action::Rename { room }, content)
}

pub(super) fn archive(asked: v1::ArchiveRoomRequest) -> Change {
    let action = |room| if asked.unarchive { Action::Unarchive { room } } else { Action::Archive { room } };
    change(&asked.request_id, &asked.room, action, Bytes::new())
}

pub(super) fn make_private(asked: v1::MakeRoomPrivateRequest) -> Change {
    change(&asked.request_id, &asked.room, |room| Action::MakePrivate { room }, Bytes::new())
}

pub(super) fn share_history(asked: v1::ShareRoomHistoryRequest) -> Change {
    let action = |room| if asked.stop { Action::UnshareHistory { room } } else { Action::ShareHistory { room } };
    change(&asked.request_id, &asked.room, action, Bytes::new())
}

pub(super) fn restrict_posting(asked: v1::RestrictPostingRequest) -> Change {
    let action = |room| if asked.stop { Action::OpenPosting { room } } else { Action::RestrictPosting { room } };
    change(&asked.request_id, &asked.room, action, Bytes::new())
}

pub(super) fn close(asked: v1::CloseRoomRequest) -> Change {
    let content = because(&asked.reason)?;
    change(&asked.request_id, &asked.room, |room| Action::Close { room }, content)
}

pub(super) fn name_owner(asked: v1::NameRoomOwnerRequest) -> Change {
    let person = fields::person("person", &asked.person)?;
    let content = because(&asked.reason)?;
    change(&asked.request_id, &asked.room, |room| Action::NameOwner { room, person }, content)
}

/// Sets the caller's notification level for a room. This creates no entry, so the response names none.
pub(super) fn set_notify(asked: &v1::SetRoomNotifyRequest) -> Change {
    let notify = match u8::try_from(asked.notify).ok().filter(|number| *number <= 3) {
        Some(number) => hansard_domain::Notify::from_number(number),
        None => {
            let wanted = "`notify` must be ROOM_NOTIFY_ALL, ROOM_NOTIFY_MENTIONS, ROOM_NOTIFY_NOTHING, or unset";
            return Err(hansard_router_base::refuse::field(reason::INVALID_ARGUMENT, "notify", wanted));
        }
    };
    change(&asked.request_id, &asked.room, |room| Action::SetNotify { room, notify }, Bytes::new())
}
