//! Room changes. Each has a row in the method table, and a function here that converts its request to a proposal.

use bytes::Bytes;
use hansard_domain::{Action, Content, RoomId};
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_router_base::reason;
use hansard_router_base::refuse::Fault;
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals::{self, reason_content};

type Change = Result<Proposal, Fault>;

/// Builds a change to a room. The room is the scope of its request id.
pub(super) fn change(request: &str, room: &str, action: impl FnOnce(RoomId) -> Action, content: Bytes) -> Change {
    let (request, room) = (fields::request(request)?, fields::room(room)?);
    Ok(Proposal { request, room, action: action(room), content })
}

pub(super) fn edit(req: v1::EditMessageRequest) -> Change {
    let target = fields::seq("target_seq", req.target_seq)?;
    let content = proposals::message_content(&req.text, &req.mentions, req.mention_all, &req.mention_groups)?;
    let content = Content { confirmed: req.confirmed.then(String::new), ..content }.encode();
    change(&req.request_id, &req.room, |room| Action::EditMessage { room, target }, content)
}

pub(super) fn redact(req: v1::RedactMessageRequest) -> Change {
    let target = fields::seq("target_seq", req.target_seq)?;
    let content = reason_content(&req.reason)?;
    change(&req.request_id, &req.room, |room| Action::RedactMessage { room, target }, content)
}

pub(super) fn react(req: v1::ReactRequest) -> Change {
    let target = fields::seq("target_seq", req.target_seq)?;
    let reaction = Some(fields::reaction(&req.reaction)?.to_owned());
    let content = Content { reaction, ..Content::default() }.encode();
    let action = |room| match req.take_away {
        true => Action::Unreact { room, target },
        false => Action::React { room, target },
    };
    change(&req.request_id, &req.room, action, content)
}

pub(super) fn pin(req: v1::PinMessageRequest) -> Change {
    let target = fields::seq("target_seq", req.target_seq)?;
    let action = |room| match req.take_away {
        true => Action::Unpin { room, target },
        false => Action::Pin { room, target },
    };
    change(&req.request_id, &req.room, action, Bytes::new())
}

pub(super) fn join(req: v1::JoinRoomRequest) -> Change {
    change(&req.request_id, &req.room, |room| Action::Join { room }, Bytes::new())
}

pub(super) fn remove(req: v1::RemoveMemberRequest) -> Change {
    let person = fields::person("person", &req.person)?;
    let content = reason_content(&req.reason)?;
    change(&req.request_id, &req.room, |room| Action::Remove { room, person }, content)
}

pub(super) fn set_role(req: v1::SetMemberRoleRequest) -> Change {
    let person = fields::person("person", &req.person)?;
    let role = fields::role(req.role, None)?;
    change(&req.request_id, &req.room, |room| Action::SetRole { room, person, role }, Bytes::new())
}

pub(super) fn set_topic(req: v1::SetRoomTopicRequest) -> Change {
    let (topic, confirmed) = (fields::topic(&req.topic)?.to_owned(), req.confirmed.then(String::new));
    let content = Content { topic: Some(topic), confirmed, ..Content::default() }.encode();
    change(&req.request_id, &req.room, |room| Action::SetTopic { room }, content)
}

pub(super) fn rename(req: v1::RenameRoomRequest) -> Change {
    let (name, confirmed) = (fields::name(&req.name)?.to_owned(), req.confirmed.then(String::new));
    let content = Content { name: Some(name), confirmed, ..Content::default() }.encode();
    change(&req.request_id, &req.room, |room| Action::Rename { room }, content)
}

pub(super) fn archive(req: v1::ArchiveRoomRequest) -> Change {
    let action = |room| if req.unarchive { Action::Unarchive { room } } else { Action::Archive { room } };
    change(&req.request_id, &req.room, action, Bytes::new())
}

pub(super) fn make_private(req: v1::MakeRoomPrivateRequest) -> Change {
    change(&req.request_id, &req.room, |room| Action::MakePrivate { room }, Bytes::new())
}

pub(super) fn share_history(req: v1::ShareRoomHistoryRequest) -> Change {
    let action = |room| if req.stop { Action::UnshareHistory { room } } else { Action::ShareHistory { room } };
    change(&req.request_id, &req.room, action, Bytes::new())
}

pub(super) fn restrict_posting(req: v1::RestrictPostingRequest) -> Change {
    let action = |room| if req.stop { Action::OpenPosting { room } } else { Action::RestrictPosting { room } };
    change(&req.request_id, &req.room, action, Bytes::new())
}

pub(super) fn close(req: v1::CloseRoomRequest) -> Change {
    let content = reason_content(&req.reason)?;
    change(&req.request_id, &req.room, |room| Action::Close { room }, content)
}

pub(super) fn name_owner(req: v1::NameRoomOwnerRequest) -> Change {
    let person = fields::person("person", &req.person)?;
    let content = reason_content(&req.reason)?;
    change(&req.request_id, &req.room, |room| Action::NameOwner { room, person }, content)
}

/// Sets the caller's notification level for a room. This creates no entry, so the response names none.
pub(super) fn set_notify(req: &v1::SetRoomNotifyRequest) -> Change {
    let notify = match u8::try_from(req.notify).ok().filter(|number| *number <= 3) {
        Some(number) => hansard_domain::Notify::from_number(number),
        None => {
            let wanted = "`notify` must be ROOM_NOTIFY_ALL, ROOM_NOTIFY_MENTIONS, ROOM_NOTIFY_NOTHING, or unset";
            return Err(hansard_router_base::refuse::field(reason::INVALID_ARGUMENT, "notify", wanted));
        }
    };
    change(&req.request_id, &req.room, |room| Action::SetNotify { room, notify }, Bytes::new())
}
