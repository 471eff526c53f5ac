//! `RoomService`.

use bytes::Bytes;
use hansard_domain::limits::MAX_PAGE;
use hansard_domain::{Action, ClusterId, Content, Kind, PersonId, Refusal, RequestId, Role, RoomId, Visibility};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{Claim, ReadPeople, ReadRoom, ScanMembers, ScanRooms};
use hansard_proto::convert::bytes;
use hansard_proto::{status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, field, wrong_answer};
use hansard_router_base::requests::fields;
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::{convert, reason};
use tonic::Code;

use super::page::{self, PageCursor};
use super::{Cx, people};

/// What a claimed request id is used for, besides kinds of entries: a direct room.
const CLAIM_DIRECT: u32 = 1_001;

pub(super) async fn create(cx: &Cx<'_>, asked: v1::CreateRoomRequest) -> Result<v1::CreateRoomResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let name = fields::name(&asked.name)?.to_owned();
    let topic = fields::topic(&asked.topic)?;
    let (visibility, said) = match v1::Visibility::try_from(asked.visibility) {
        Ok(v1::Visibility::Public) => (Visibility::Public, "public"),
        Ok(v1::Visibility::Private | v1::Visibility::Unspecified) => (Visibility::Private, "private"),
        _ => {
            let wanted =
                "`visibility` must be VISIBILITY_PUBLIC or VISIBILITY_PRIVATE; for two people there is OpenDirectRoom";
            return Err(field(reason::BAD_VISIBILITY, "visibility", wanted));
        }
    };
    let topic = (!topic.is_empty()).then(|| topic.to_owned());
    let confirmed = asked.confirmed.then(String::new);
    let content = Content { name: Some(name), topic, confirmed, ..Content::default() };
    let claimed = Content { text: Some(said.to_owned()), ..content.clone() };
    claim(cx, request, Kind::RoomCreated.number().into(), claimed).await?;
    let room = place(cx, |cluster| RoomId::derive_room(cluster, cx.who.person, request)).await?;
    let action = Action::CreateRoom { room, visibility, peer: None };
    cx.commit(Proposal { request, room, action, content: content.encode() }).await?;
    Ok(v1::CreateRoomResponse { room: view(cx, room).await? })
}

pub(super) async fn open_direct(
    cx: &Cx<'_>,
    asked: v1::OpenDirectRoomRequest,
) -> Result<v1::OpenDirectRoomResponse, Fault> {
    let request = fields::request(&asked.request_id)?;
    let peer = fields::person("person", &asked.person)?;
    if peer == cx.who.person {
        return Err(field(reason::DIRECT_WITH_SELF, "person", "a direct room is for two people; `person` is you"));
    }
    exists(cx, peer).await?;
    claim(cx, request, CLAIM_DIRECT, Content::text(peer.to_string())).await?;
    let room = place(cx, |cluster| RoomId::derive_direct(cluster, cx.who.person, peer)).await?;
    let action = Action::CreateRoom { room, visibility: Visibility::Direct, peer: Some(peer) };
    cx.commit(Proposal { request, room, action, content: Bytes::new() }).await?;
    cx.edge.added(peer, room);
    Ok(v1::OpenDirectRoomResponse { room: view(cx, room).await? })
}

pub(super) async fn get(cx: &Cx<'_>, asked: v1::GetRoomRequest) -> Result<v1::GetRoomResponse, Fault> {
    let room = fields::room(&asked.room)?;
    Ok(v1::GetRoomResponse { room: view(cx, room).await? })
}

pub(super) async fn list(cx: &Cx<'_>, asked: v1::ListRoomsRequest) -> Result<v1::ListRoomsResponse, Fault> {
    let limit = fields::page_size(asked.page_size)?;
    let start = PageCursor::read(&asked.page_token)?;
    let (public, invited) = match v1::RoomFilter::try_from(asked.filter) {
        Ok(filter) => (filter == v1::RoomFilter::Public, filter == v1::RoomFilter::Invited),
        Err(_) => return Err(field(reason::INVALID_ARGUMENT, "filter", "`filter` is none of the known ones")),
    };
    let ask = |place: PageCursor| async move {
        let (mut after, mut limit) = (place.after_bytes(), limit);
        loop {
            let call = Call::ScanRooms(ScanRooms { public, invited, after, limit });
            match cx.ask(Target::Ordinal(place.shard), call).await? {
                // A node of the first feature level, where nobody is invited, does not know this filter.
                Outcome::Rooms(page) if invited && page.rooms.iter().any(|room| room.invited == 0) => {
                    return Ok((Vec::new(), false));
                }
                // Every room on a page may be hidden from the caller.
                Outcome::Rooms(page) if page.rooms.is_empty() && page.more => {
                    // Use the largest page size, so that skipping hidden rooms takes few calls.
                    (after, limit) = (page.last, MAX_PAGE as u32);
                }
                Outcome::Rooms(page) => return Ok((page.rooms, page.more)),
                _ => return Err(wrong_answer()),
            }
        }
    };
    let id = |room: &hansard_proto::cluster::v1::RoomView| convert::room(&room.room).unwrap_or_default();
    let (rooms, next_page_token) = page::collect(start, cx.edge.directory.shards(), limit as usize, ask, id).await?;
    Ok(v1::ListRoomsResponse { rooms: rooms.iter().map(convert::room_view).collect(), next_page_token })
}

pub(super) async fn leave(cx: &Cx<'_>, asked: v1::LeaveRoomRequest) -> Result<v1::LeaveRoomResponse, Fault> {
    let commit = change(cx, &asked.request_id, &asked.room, |room| Action::Leave { room }, Bytes::new()).await?;
    // If the person keeps access to the room, no entry ends their follows, so end them explicitly.
    if let (Some(commit), Ok(Some(view))) = (&commit, view(cx, fields::room(&asked.room)?).await)
        && view.hidden
    {
        cx.edge.left(cx.who.person, fields::room(&asked.room)?, commit.seq);
    }
    Ok(v1::LeaveRoomResponse { commit })
}

pub(super) async fn invite(cx: &Cx<'_>, asked: v1::InviteMemberRequest) -> Result<v1::InviteMemberResponse, Fault> {
    let person = fields::person("person", &asked.person)?;
    let role = fields::role(asked.role, Some(Role::Member))?;
    exists(cx, person).await?;
    let action = |room| Action::Invite { room, person, role };
    let commit = change(cx, &asked.request_id, &asked.room, action, Bytes::new()).await?;
    cx.edge.added(person, fields::room(&asked.room)?);
    Ok(v1::InviteMemberResponse { commit })
}

pub(super) async fn set_notify(
    cx: &Cx<'_>,
    asked: v1::SetRoomNotifyRequest,
) -> Result<v1::SetRoomNotifyResponse, Fault> {
    cx.commit(super::changes::set_notify(&asked)?).await?;
    Ok(v1::SetRoomNotifyResponse {})
}

pub(super) async fn list_members(cx: &Cx<'_>, asked: v1::ListMembersRequest) -> Result<v1::ListMembersResponse, Fault> {
    let room = fields::room(&asked.room)?;
    let limit = fields::page_size(asked.page_size)?;
    let after = people::after(&asked.page_token)?;
    let call = Call::ScanMembers(ScanMembers { room: bytes(room), after, limit });
    let Outcome::Members(page) = cx.ask(Target::Room(room), call).await? else { return Err(wrong_answer()) };
    let members = page.members.iter().map(|member| v1::Member {
        person: convert::person_text(&member.person),
        role: i32::try_from(member.role).unwrap_or(0),
        since_seq: member.since_seq,
    });
    let members: Vec<v1::Member> = members.collect();
    let last = members.last().filter(|_| page.more).map(|member| member.person.clone());
    Ok(v1::ListMembersResponse { next_page_token: last.unwrap_or_default(), members })
}

async fn change(
    cx: &Cx<'_>,
    request: &str,
    room: &str,
    action: impl FnOnce(RoomId) -> Action,
    content: Bytes,
) -> Result<Option<v1::Commit>, Fault> {
    let (request, room) = (fields::request(request)?, fields::room(room)?);
    cx.commit(Proposal { request, room, action: action(room), content }).await
}

/// Claims the request id in the caller's own scope, which binds it to this request on every router.
async fn claim(cx: &Cx<'_>, request: RequestId, method: u32, content: Content) -> Result<(), Fault> {
    let call = Call::Claim(Claim { request_id: bytes(request), method, content: content.encode() });
    match cx.ask(Target::Home(cx.who.person), call).await? {
        Outcome::Proposed(_) => Ok(()),
        _ => Err(wrong_answer()),
    }
}

/// Returns the id of a room that may predate a restore of the cluster. A room lost in a restore is recreated under a
/// new id, because clients may still hold seqs of the old one.
async fn place(cx: &Cx<'_>, id: impl Fn(ClusterId) -> RoomId) -> Result<RoomId, Fault> {
    let (cluster, before) = cx.edge.directory.cluster().map_err(Fault::There)?;
    for room in before.into_iter().map(&id) {
        match view(cx, room).await {
            Err(fault) if fault.has_reason(Refusal::RoomUnknown.reason()) => {}
            found => return found.map(|_| room),
        }
    }
    Ok(id(cluster))
}

async fn exists(cx: &Cx<'_>, person: PersonId) -> Result<(), Fault> {
    let call = Call::ReadPeople(ReadPeople { people: vec![bytes(person)], ..ReadPeople::default() });
    match cx.ask(Target::Meta, call).await? {
        Outcome::People(page) if !page.people.is_empty() => Ok(()),
        Outcome::People(_) => {
            let text = "there is no such person; ResolvePerson gives an id to a subject";
            let metadata = [("field", "person".to_owned())];
            Err(Fault::Here(status::with_metadata(Code::NotFound, reason::PERSON_UNKNOWN, text, metadata)))
        }
        _ => Err(wrong_answer()),
    }
}

async fn view(cx: &Cx<'_>, room: RoomId) -> Result<Option<v1::Room>, Fault> {
    match cx.ask(Target::Room(room), Call::ReadRoom(ReadRoom { room: bytes(room) })).await? {
        Outcome::Room(view) => Ok(Some(convert::room_view(&view))),
        _ => Err(wrong_answer()),
    }
}
