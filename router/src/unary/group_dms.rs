//! `OpenGroupTalk`: opens a group DM, which is an unnamed room with an invitation for each member. The policy therefore
//! checks each invitation as in any room, and a retry resumes where the first attempt stopped.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::limits::{MAX_GROUP_DM_MEMBERS, MAX_PAGE};
use hansard_domain::{Action, Content, PersonId, Refusal, RequestId, Role, RoomId, Visibility, stored_text};
use hansard_proto::cluster::v1::ReuseRoom;
use hansard_proto::cluster::v1::TakeTurn;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;
use tokio::time::Instant;

use super::{Cx, Serve, rooms};

/// The maximum number of pages of the caller's rooms that are searched for a group DM with the same members.
const MAX_SEARCHED_PAGES: usize = 10;

/// Longer than creating a group DM takes between distant offices.
const LEASE_PERIOD: Duration = Duration::from_secs(4);
const LEASE_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Longer than a round trip between distant offices.
const LEASE_TIMEOUT: Duration = Duration::from_millis(500);

impl Serve for v1::OpenGroupTalkRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let request = fields::request(&self.request_id)?;
        let mut people = BTreeSet::from_iter(fields::people("people", &self.people)?);
        let is_for_notes = people.remove(&cx.who.person) && people.is_empty();
        if !is_for_notes && !(2..MAX_GROUP_DM_MEMBERS).contains(&(people.len() as u64)) {
            let wanted = format!(
                "a group DM needs 2 to {} other users: use a direct message for one, or create a room for more",
                MAX_GROUP_DM_MEMBERS - 1
            );
            return Err(invalid_argument("people", wanted));
        }
        let lease = Lease::new(cx, request, &people);
        lease.acquire().await;
        let opened = match Box::pin(reuse_or_create(cx, request, &people)).await {
            // A concurrent attempt may have chosen another room. The second pass finds its choice.
            Err(fault) if fault.has_reason(Refusal::RequestReused.reason()) => {
                Box::pin(reuse_or_create(cx, request, &people)).await
            }
            opened => opened,
        };
        lease.take(Duration::ZERO).await;
        opened
    }
}

/// Lets members who open the same group DM at the same time take turns, so that the second finds the first one's room.
/// If the lease's shard is unreachable, a duplicate is better than a refusal.
struct Lease<'a> {
    cx: &'a Cx<'a>,
    request: RequestId,
    /// A hash of the members' ids, which also picks the shard.
    key: RoomId,
}

impl<'a> Lease<'a> {
    fn new(cx: &'a Cx<'a>, request: RequestId, others: &BTreeSet<PersonId>) -> Self {
        let members: BTreeSet<&[u8]> = others.iter().chain([&cx.who.person]).map(|id| &id.as_bytes()[..]).collect();
        let hash = RequestId::from_parts(&Vec::from_iter(members));
        Self { cx, request, key: RoomId::from_bytes(*hash.as_bytes()) }
    }

    async fn acquire(&self) {
        let deadline = Instant::now() + LEASE_PERIOD;
        while !self.take(LEASE_PERIOD).await && Instant::now() < deadline {
            tokio::time::sleep(LEASE_POLL_INTERVAL).await;
        }
    }

    /// Takes the lease for `period`. Returns false only if another request is known to hold it.
    async fn take(&self, period: Duration) -> bool {
        let (what, router, holds_s) = (self.key.to_string(), bytes(self.request), period.as_secs() as u32);
        let call = self.cx.call_node(Target::Room(self.key), Call::LeaseGroupDm(TakeTurn { what, router, holds_s }));
        !matches!(tokio::time::timeout(LEASE_TIMEOUT, Box::pin(call)).await, Ok(Ok(Outcome::Turn(turn))) if !turn.own)
    }
}

async fn reuse_or_create(
    cx: &Cx<'_>,
    request: RequestId,
    people: &BTreeSet<PersonId>,
) -> Result<v1::OpenGroupTalkResponse, Fault> {
    let ids: Vec<String> = people.iter().map(ToString::to_string).collect();
    let claimed = Content::text(ids.concat());
    let found = find(cx, &ids).await?.map(|room| fields::room(&room.id)).transpose()?;
    if let Some(room) = reused_room(cx, request, &claimed, found).await? {
        return Ok(v1::OpenGroupTalkResponse {
            room: view(cx, room).await?,
            left_out: Vec::new(),
            provisional: cx.is_provisional(),
        });
    }
    for person in people {
        rooms::exists(cx, *person).await?;
    }
    let room = rooms::claim_and_create(cx, request, "", Visibility::Group, claimed, &Content::default()).await?;
    let mut refused = Vec::new();
    for &person in people {
        refused.extend(invite(cx, request, room, person).await?.map(|why| (person, why)));
    }
    if !people.is_empty() && refused.len() == ids.len() {
        // All invitations were refused. Leave the room, so that an empty group DM does not stay in the caller's list.
        cx.commit(member_proposal(request, cx.who.person, room, Action::Leave { room })).await?;
        return Err(Fault::Node(refused.swap_remove(0).1));
    }
    let left_out = refused.into_iter().map(|(person, why)| v1::LeftOut {
        person: person.to_string(),
        reason: status::reason_of(&why).unwrap_or_default(),
        message: why.message,
    });
    Ok(v1::OpenGroupTalkResponse {
        room: view(cx, room).await?,
        left_out: left_out.collect(),
        provisional: cx.is_provisional(),
    })
}

/// The existing group DM to return, if any. The first attempt of a request decides, because members can change.
async fn reused_room(
    cx: &Cx<'_>,
    request: RequestId,
    claimed: &Content,
    found: Option<RoomId>,
) -> Result<Option<RoomId>, Fault> {
    let room = found.map(bytes).unwrap_or_default();
    let call = Call::ReuseRoom(ReuseRoom { request_id: bytes(request), content: claimed.encode(), room });
    match cx.call_node(Target::Home(cx.who.person), call).await {
        Ok(Outcome::ReusedRoom(room)) => Ok(RoomId::from_slice(&room).ok()),
        Ok(_) => Err(unexpected_response()),
        // Nodes before 0.4 do not know this call.
        Err(fault) if fault.has_reason(reason::INVALID_ARGUMENT) => Ok(found),
        Err(fault) => Err(fault),
    }
}

/// Reads the room. A caller who has left since the first attempt gets only the room's id.
async fn view(cx: &Cx<'_>, room: RoomId) -> Result<Option<v1::Room>, Fault> {
    match rooms::view(cx, room).await {
        Err(fault) if fault.has_reason(Refusal::RoomUnknown.reason()) => {
            Ok(Some(v1::Room { id: room.to_string(), ..Default::default() }))
        }
        view => view,
    }
}

/// Finds the caller's group DM with exactly these other members. `people` must be sorted.
async fn find(cx: &Cx<'_>, people: &[String]) -> Result<Option<v1::Room>, Fault> {
    let mut page_token = String::new();
    for _ in 0..MAX_SEARCHED_PAGES {
        let list = v1::ListRoomsRequest { page_size: MAX_PAGE as i32, page_token, ..Default::default() };
        let page = Box::pin(list.serve(cx)).await?;
        let found = page
            .rooms
            .into_iter()
            .find(|room| room.group_talk && room.peers == people && !room.closed && !room.abandoned);
        if found.is_some() || page.next_page_token.is_empty() {
            return Ok(found);
        }
        page_token = page.next_page_token;
    }
    Ok(None)
}

/// Invites a user. Returns the refusal if it is final, or `None` if the user is now a member.
async fn invite(cx: &Cx<'_>, request: RequestId, room: RoomId, person: PersonId) -> Result<Option<Status>, Fault> {
    let is_final =
        |refusal: Refusal| refusal.is_final() && refusal != Refusal::RateLimited || refusal == Refusal::TooManyToday;
    match cx.commit(member_proposal(request, person, room, Action::Invite { room, person, role: Role::Member })).await {
        Ok(_) => cx.edge.notify_own_sessions(person, None, OwnUpdate::Added { room }),
        Err(fault) if fault.has_reason(Refusal::AlreadyMember.reason()) => {}
        Err(Fault::Node(why)) if status::refusal_of(&why).is_some_and(is_final) => return Ok(Some(why)),
        Err(fault) => return Err(fault),
    }
    Ok(None)
}

/// Builds the proposal for one user's part of the request. Its id keeps the request id's timestamp, so that later
/// request ids sort after it.
fn member_proposal(request: RequestId, person: PersonId, room: RoomId, action: Action) -> Proposal {
    let mut id =
        *RequestId::from_parts(&[stored_text::GROUP_DM_DOMAIN, request.as_bytes(), person.as_bytes()]).as_bytes();
    id[..6].copy_from_slice(&request.as_bytes()[..6]);
    Proposal { request: RequestId::from_bytes(id), room, action, content: Bytes::new() }
}
