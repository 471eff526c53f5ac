//! Methods that commit one change to a room and have no other effect.

use bytes::Bytes;
use hansard_domain::{Action, Content, RoomId};
use hansard_proto::{fields, v1};
use hansard_router_base::refuse::Fault;
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals::{self, reason_content};

use super::{Cx, Serve};

/// Builds a change to a room. The room is the scope of its request id.
pub(super) fn change(
    request: &str,
    room: &str,
    action: impl FnOnce(RoomId) -> Action,
    content: Bytes,
) -> Result<Proposal, Fault> {
    let (request, room) = (fields::request(request)?, fields::room(room)?);
    Ok(Proposal { request, room, action: action(room), content })
}

impl Serve for v1::EditMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("target_seq", self.target_seq)?;
        let content = proposals::message_content(&self.text, &self.mentions, self.mention_all, &self.mention_groups)?;
        let (confirmed, attachment_bytes) = (self.confirmed.then(String::new), cx.attachment_mark());
        let content = Content { confirmed, attachment_bytes, ..content }.encode();
        let proposal = change(&self.request_id, &self.room, |room| Action::EditMessage { room, target }, content)?;
        Ok(v1::EditMessageResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::RedactMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("target_seq", self.target_seq)?;
        let content = reason_content(&self.reason)?;
        let proposal = change(&self.request_id, &self.room, |room| Action::RedactMessage { room, target }, content)?;
        Ok(v1::RedactMessageResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::ReactRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("target_seq", self.target_seq)?;
        let reaction = Some(fields::reaction(&self.reaction)?.to_owned());
        let content = Content { reaction, ..Content::default() }.encode();
        let action = |room| match self.take_away {
            true => Action::Unreact { room, target },
            false => Action::React { room, target },
        };
        let proposal = change(&self.request_id, &self.room, action, content)?;
        Ok(v1::ReactResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::PinMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("target_seq", self.target_seq)?;
        let action = |room| match self.take_away {
            true => Action::Unpin { room, target },
            false => Action::Pin { room, target },
        };
        let proposal = change(&self.request_id, &self.room, action, Bytes::new())?;
        Ok(v1::PinMessageResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::RemoveLinkPreviewsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("target_seq", self.target_seq)?;
        let action = |room| Action::RemovePreviews { room, target };
        let proposal = change(&self.request_id, &self.room, action, Bytes::new())?;
        Ok(v1::RemoveLinkPreviewsResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::SaveDraftRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (thread, replaces) = (self.thread_seq, self.replaces_seq);
        let proposal = if self.text.is_empty() {
            change(&self.request_id, &self.room, |room| Action::ClearDraft { room, thread, replaces }, Bytes::new())?
        } else {
            let content = Content::text(fields::text(&self.text)?).encode();
            change(&self.request_id, &self.room, |room| Action::SaveDraft { room, target: thread, replaces }, content)?
        };
        Ok(v1::SaveDraftResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::JoinRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let proposal = change(&self.request_id, &self.room, |room| Action::Join { room }, Bytes::new())?;
        Ok(v1::JoinRoomResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::RemoveMemberRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("person", &self.person)?;
        let content = reason_content(&self.reason)?;
        let proposal = change(&self.request_id, &self.room, |room| Action::Remove { room, person }, content)?;
        Ok(v1::RemoveMemberResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::SetMemberRoleRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("person", &self.person)?;
        let role = fields::role(self.role, None)?;
        let proposal =
            change(&self.request_id, &self.room, |room| Action::SetRole { room, person, role }, Bytes::new())?;
        Ok(v1::SetMemberRoleResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::SetRoomTopicRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (topic, confirmed) = (fields::topic(&self.topic)?.to_owned(), self.confirmed.then(String::new));
        let content = Content { topic: Some(topic), confirmed, ..Content::default() }.encode();
        let proposal = change(&self.request_id, &self.room, |room| Action::SetTopic { room }, content)?;
        Ok(v1::SetRoomTopicResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::RenameRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (name, confirmed) = (fields::name(&self.name)?.to_owned(), self.confirmed.then(String::new));
        let content = Content { name: Some(name), confirmed, ..Content::default() }.encode();
        let proposal = change(&self.request_id, &self.room, |room| Action::Rename { room }, content)?;
        Ok(v1::RenameRoomResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::ArchiveRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = |room| if self.unarchive { Action::Unarchive { room } } else { Action::Archive { room } };
        let proposal = change(&self.request_id, &self.room, action, Bytes::new())?;
        Ok(v1::ArchiveRoomResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::MakeRoomPrivateRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let proposal = change(&self.request_id, &self.room, |room| Action::MakePrivate { room }, Bytes::new())?;
        Ok(v1::MakeRoomPrivateResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::ShareRoomHistoryRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = |room| if self.stop { Action::UnshareHistory { room } } else { Action::ShareHistory { room } };
        let proposal = change(&self.request_id, &self.room, action, Bytes::new())?;
        Ok(v1::ShareRoomHistoryResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::RestrictPostingRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = |room| if self.stop { Action::OpenPosting { room } } else { Action::RestrictPosting { room } };
        let proposal = change(&self.request_id, &self.room, action, Bytes::new())?;
        Ok(v1::RestrictPostingResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::CloseRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let content = reason_content(&self.reason)?;
        let proposal = change(&self.request_id, &self.room, |room| Action::Close { room }, content)?;
        Ok(v1::CloseRoomResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::NameRoomOwnerRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("person", &self.person)?;
        let content = reason_content(&self.reason)?;
        let proposal = change(&self.request_id, &self.room, |room| Action::NameOwner { room, person }, content)?;
        Ok(v1::NameRoomOwnerResponse { commit: cx.commit(proposal).await? })
    }
}
