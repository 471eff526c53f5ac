//! `RoomService`.

use bytes::Bytes;
use hansard_domain::bug::{self, Bug};
use hansard_domain::meta::SiteName;
use hansard_domain::{Action, ClusterId, Content, Kind, PersonId, Refusal, RequestId, Role, RoomId, Visibility};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{Claim, ReadPeople};
use hansard_proto::convert::bytes;
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, invalid_argument, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;
use tonic::Code;

use super::changes::change;
use super::{Cx, Serve, room_ids};

/// The `method` number in the claim for opening a DM. Other claims use the number of their entry kind.
const CLAIM_DIRECT: u32 = 1_001;

impl Serve for v1::CreateRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let name = fields::name(&self.name)?.to_owned();
        let topic = fields::topic(&self.topic)?;
        let (visibility, visibility_name) = match v1::Visibility::try_from(self.visibility) {
            Ok(v1::Visibility::Public) => (Visibility::Public, "public"),
            Ok(v1::Visibility::Private | v1::Visibility::Unspecified) => (Visibility::Private, "private"),
            _ => {
                let wanted = "`visibility` must be VISIBILITY_PUBLIC or VISIBILITY_PRIVATE; use OpenDirectRoom for a direct message";
                return Err(field(reason::BAD_VISIBILITY, "visibility", wanted));
            }
        };
        let topic = (!topic.is_empty()).then(|| topic.to_owned());
        let confirmed = self.confirmed.then(String::new);
        let content = Content { name: Some(name), topic, confirmed, ..Content::default() };
        let claimed = Content { text: Some(visibility_name.to_owned()), ..content.clone() };
        let room = claim_and_create(cx, request, &self.home, visibility, claimed, &content).await?;
        Ok(v1::CreateRoomResponse { room: view(cx, room).await?, provisional: cx.is_provisional() })
    }
}

/// Creates the room for a request, or finds it again on a retry. A retry must have the same `claimed` content.
pub(super) async fn claim_and_create(
    cx: &Cx<'_>,
    request: RequestId,
    home: &str,
    visibility: Visibility,
    claimed: Content,
    content: &Content,
) -> Result<RoomId, Fault> {
    let derive = |cluster| RoomId::derive_room(cluster, cx.who.person, request);
    let wanted = wanted_slot(cx, home, derive(ClusterId::default()))?;
    let slot = claim(cx, request, Kind::RoomCreated.number().into(), claimed, site_of(cx, home), wanted).await?;
    let drawn = || wanted_slot(cx, home, RoomId::from_bytes(cx.edge.entropy().id()));
    let slot = if bug::is(Bug::RetryDrawsSlot) { drawn()? } else { slot };
    let slot = if bug::is(Bug::RetryDrawsNewShard) { wanted } else { slot };
    let in_slot = |cluster| slot.map_or_else(|| derive(cluster), |slot| derive(cluster).in_slot(slot));
    let creation = |room| {
        let action = Action::CreateRoom { room, visibility, peer: None };
        Proposal { request, room, action, content: content.encode() }
    };
    room_ids::create(cx, in_slot, creation).await
}

impl Serve for v1::OpenDirectRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let peer = fields::person("person", &self.person)?;
        if peer == cx.who.person {
            return Err(field(
                reason::DIRECT_WITH_SELF,
                "person",
                "you cannot open a direct message with yourself; `person` must be another user",
            ));
        }
        exists(cx, peer).await?;
        claim(cx, request, CLAIM_DIRECT, Content::text(peer.to_string()), "", None).await?;
        let creation = |room| {
            let action = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
            Proposal { request, room, action, content: Bytes::new() }
        };
        let room =
            room_ids::create(cx, |cluster| RoomId::derive_direct(cluster, cx.who.person, peer), creation).await?;
        cx.edge.notify_own_sessions(peer, None, OwnUpdate::Added { room });
        Ok(v1::OpenDirectRoomResponse { room: view(cx, room).await?, provisional: cx.is_provisional() })
    }
}

impl Serve for v1::LeaveRoomRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let commit =
            cx.commit(change(&self.request_id, &self.room, |room| Action::Leave { room }, Bytes::new())?).await?;
        // If the user keeps access to the room, no entry ends their follows, so end them explicitly.
        if let (Some(commit), Ok(Some(view))) = (&commit, view(cx, fields::room(&self.room)?).await)
            && view.hidden
        {
            cx.edge.notify_own_sessions(
                cx.who.person,
                None,
                OwnUpdate::Left { room: fields::room(&self.room)?, seq: commit.seq },
            );
        }
        Ok(v1::LeaveRoomResponse { commit })
    }
}

impl Serve for v1::InviteMemberRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let person = fields::person("person", &self.person)?;
        let role = fields::role(self.role, Some(Role::Member))?;
        exists(cx, person).await?;
        let action = |room| Action::Invite { room, person, role };
        let commit = cx.commit(change(&self.request_id, &self.room, action, Bytes::new())?).await?;
        cx.edge.notify_own_sessions(person, None, OwnUpdate::Added { room: fields::room(&self.room)? });
        Ok(v1::InviteMemberResponse { commit })
    }
}

impl Serve for v1::SetRoomGroupRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let proposal = if self.group.is_empty() {
            change(&self.request_id, &self.room, |room| Action::UnlinkGroup { room }, Bytes::new())?
        } else {
            let invalid = || invalid_argument("group", "`group` must be a group's id, `everyone`, or empty");
            let audience = hansard_domain::Audience::parse(&self.group).ok_or_else(invalid)?;
            cx.only_operators()?;
            if let hansard_domain::Audience::Group(group) = audience {
                let wanted =
                    hansard_proto::cluster::v1::ReadGroups { groups: vec![bytes(group)], ..Default::default() };
                if super::policy::groups_of(cx, wanted).await?.0.is_empty() {
                    return Err(Fault::Router(status::from_refusal(Refusal::GroupUnknown)));
                }
            }
            let content = Content { reason: Some(audience.to_string()), ..Content::default() };
            change(&self.request_id, &self.room, |room| Action::LinkGroup { room }, content.encode())?
        };
        Ok(v1::SetRoomGroupResponse { commit: cx.commit(proposal).await? })
    }
}

/// Sets the caller's notification level for a room. This creates no entry, so the response names none.
impl Serve for v1::SetRoomNotifyRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let wanted = "`notify` must be ROOM_NOTIFY_ALL, ROOM_NOTIFY_MENTIONS, ROOM_NOTIFY_NOTHING, or unset";
        let number = u8::try_from(self.notify).ok().filter(|number| *number <= 3);
        let notify = hansard_domain::Notify::from_number(number.ok_or_else(|| invalid_argument("notify", wanted))?);
        cx.commit(change(&self.request_id, &self.room, |room| Action::SetNotify { room, notify }, Bytes::new())?)
            .await?;
        cx.notify_changed(v1::OwnState::RoomNotify, Some(fields::room(&self.room)?));
        Ok(v1::SetRoomNotifyResponse { provisional: cx.is_provisional() })
    }
}

/// Picks the slot for a new room, based on a random id. Returns `None` if the id's own slot will do.
pub(super) fn wanted_slot(cx: &Cx<'_>, home: &str, random: RoomId) -> Result<Option<u16>, Fault> {
    let births = cx.edge.directory().home_slots();
    if !matches!(home, "" | SiteName::COMPANY) && !births.has_office(home) {
        return Err(Fault::Router(status::from_refusal(Refusal::OfficeUnknown)));
    }
    Ok(births.slot(site_of(cx, home), random.as_bytes()))
}

/// Returns the site that a new room belongs to: the requested one, or else this router's.
pub(super) fn site_of<'a>(cx: &'a Cx<'_>, home: &'a str) -> &'a str {
    if home.is_empty() { cx.edge.upstream.site() } else { home }
}

/// Claims the request id in the caller's own scope, which binds it to this request on every router. Returns the slot
/// that the request's first attempt chose, if any. The node checks `slot` against the confined shards of `site`.
pub(super) async fn claim(
    cx: &Cx<'_>,
    request: RequestId,
    method: u32,
    content: Content,
    site: &str,
    slot: Option<u16>,
) -> Result<Option<u16>, Fault> {
    let (request_id, content, slot) = (bytes(request), content.encode(), slot.map(u32::from));
    let call = Call::Claim(Claim { request_id, method, content, knows_slots: true, slot, site: site.to_owned() });
    match cx.call_node(Target::Home(cx.who.person), call).await? {
        Outcome::Proposed(claimed) => Ok(claimed.seq.checked_sub(1).and_then(|slot| u16::try_from(slot).ok())),
        _ => Err(unexpected_response()),
    }
}

pub(super) async fn exists(cx: &Cx<'_>, person: PersonId) -> Result<(), Fault> {
    let call = Call::ReadPeople(ReadPeople { people: vec![bytes(person)], ..ReadPeople::default() });
    match cx.call_node(Target::Meta, call).await? {
        Outcome::People(page) if !page.people.is_empty() => Ok(()),
        Outcome::People(_) => {
            let text = "no such user; use ResolvePerson to get the id for a subject";
            let metadata = [("field", "person".to_owned())];
            Err(Fault::Router(status::with_metadata(Code::NotFound, reason::PERSON_UNKNOWN, text, metadata)))
        }
        _ => Err(unexpected_response()),
    }
}

pub(super) async fn view(cx: &Cx<'_>, room: RoomId) -> Result<Option<v1::Room>, Fault> {
    Ok(cx.read(Target::Room(room), &v1::GetRoomRequest { room: room.to_string() }).await?.room)
}
