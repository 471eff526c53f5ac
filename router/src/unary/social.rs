//! The methods that change avatars, custom groups and custom emoji.

use bytes::Bytes;
use hansard_domain::limits::MAX_PICTURE_BYTES;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::meta::identity::social::{Picture, SocialAction, is_handle};
use hansard_domain::{GroupId, Refusal, RequestId};
use hansard_files::Icon;
use hansard_proto::cluster::v1::MetaChanged;
use hansard_proto::convert::people;
use hansard_proto::{fields, status, v1};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, invalid_argument};

use super::{Cx, Serve, views};

impl Serve for v1::SetFaceRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action =
            SocialAction::SetAvatar { person: cx.who.person, picture: picture(self.picture, Icon::Avatar).await? };
        Ok(v1::SetFaceResponse { person: commit(cx, &self.request_id, action).await? })
    }
}

impl Serve for v1::RemoveFaceRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = SocialAction::RemoveAvatar { person: fields::person_or(cx.who.person, "person", &self.person)? };
        Ok(v1::RemoveFaceResponse { person: commit(cx, &self.request_id, action).await? })
    }
}

impl Serve for v1::CreateCustomGroupRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let group = GroupId::derive_custom(cx.who.person, fields::request(&self.request_id)?);
        let (name, members) = (handle(self.name)?, fields::people("members", &self.members)?);
        commit(cx, &self.request_id, SocialAction::CreateGroup { group, name, members }).await?;
        Ok(v1::CreateCustomGroupResponse { group: group.to_string() })
    }
}

impl Serve for v1::RenameCustomGroupRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let action = SocialAction::RenameGroup { group: group(&self.group)?, name: handle(self.name)? };
        commit(cx, &self.request_id, action).await?;
        Ok(v1::RenameCustomGroupResponse {})
    }
}

impl Serve for v1::ChangeCustomGroupMembersRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (add, remove) = (fields::people("add", &self.add)?, fields::people("remove", &self.remove)?);
        commit(cx, &self.request_id, SocialAction::ChangeMembers { group: group(&self.group)?, add, remove }).await?;
        Ok(v1::ChangeCustomGroupMembersResponse {})
    }
}

impl Serve for v1::EndCustomGroupRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        commit(cx, &self.request_id, SocialAction::EndGroup { group: group(&self.group)? }).await?;
        Ok(v1::EndCustomGroupResponse {})
    }
}

impl Serve for v1::AddEmojiRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (name, picture) = (handle(self.name)?, picture(self.picture, Icon::Emoji).await?);
        commit(cx, &self.request_id, SocialAction::AddEmoji { name, picture }).await?;
        Ok(v1::AddEmojiResponse {})
    }
}

impl Serve for v1::RemoveEmojiRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        commit(cx, &self.request_id, SocialAction::RemoveEmoji { name: handle(self.name)? }).await?;
        Ok(v1::RemoveEmojiResponse {})
    }
}

/// Commits an action, and returns the user that it affects, if any.
async fn commit(cx: &Cx<'_>, request_id: &str, action: SocialAction) -> Result<Option<v1::Person>, Fault> {
    let done = change(cx, fields::request(request_id)?, action).await?;
    Ok(done.person.map(|person| people::seen_by(cx.who.person, &views::person(&person), cx.edge.clock().now_us())))
}

pub(super) async fn change(cx: &Cx<'_>, request: RequestId, action: SocialAction) -> Result<MetaChanged, Fault> {
    cx.change(request, &AccountAction::Social(action)).await.map_err(level_too_low)
}

/// Converts an older node's "no such kind" error to `LevelTooLow`: such a node means that the feature level is too low.
pub(super) fn level_too_low(fault: Fault) -> Fault {
    match fault {
        Fault::Node(refused) if refused.message == "no such kind" => {
            Fault::Node(status::from_refusal(Refusal::LevelTooLow))
        }
        other => other,
    }
}

async fn picture(uploaded: Bytes, kind: Icon) -> Result<Picture, Fault> {
    let text = "`picture` must be a PNG, JPEG, GIF or WebP of at most 40 million pixels";
    let small = hansard_files::icon(uploaded, kind, MAX_PICTURE_BYTES).await;
    small.map(|small| Picture::new(small.into())).ok_or_else(|| invalid_argument("picture", text))
}

fn handle(name: String) -> Result<String, Fault> {
    let text = "`name` must be 2 to 32 characters from a-z, 0-9, - and _, including at least one letter";
    if is_handle(&name) { Ok(name) } else { Err(field(reason::BAD_NAME, "name", text)) }
}

fn group(id: &str) -> Result<GroupId, Fault> {
    Ok(GroupId::from_bytes(*fields::person("group", id)?.as_bytes()))
}
