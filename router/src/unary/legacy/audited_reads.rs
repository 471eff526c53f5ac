//! Legacy reads that are recorded as audited accesses.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use hansard_domain::{ReviewItem, RoomId};
use hansard_proto::audit_fields::{self, index_of_token, key_of_token, time_us, token_of_index, token_of_key};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::convert::audit::{self as shown, QueuedReview};
use hansard_proto::convert::bytes;
use hansard_proto::{fields, v1};
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, unexpected_response};

use crate::unary::audit_reads::{audited_read, entry};
use crate::unary::{Cx, quarantine, reviews};

fn access_request(request_id: Bytes, look: Option<v1::Look>) -> Result<wire::LookAtShard, Fault> {
    let v1::Look { case, reason } = audit_fields::audited_access(look)?;
    Ok(wire::LookAtShard { request_id, case, reason, ..wire::LookAtShard::default() })
}

pub(super) async fn conversation(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListTalkRequest,
    request_id: Bytes,
) -> Result<v1::ListTalkResponse, Fault> {
    let (room, limit) = (fields::room(&req.room)?, fields::page_size(req.page_size)?);
    fields::single_direction(req.after_seq, req.before_seq)?;
    let wanted = wire::LookAtShard {
        room: bytes(room),
        after_seq: req.after_seq,
        before_seq: req.before_seq,
        limit,
        at_us: time_us("at", req.at)?,
        as_written: req.as_written,
        with_people: req.with_people,
        ..access_request(request_id, req.look)?
    };
    let page = audited_read(cx, target, wanted).await?;
    let participant = |member: &wire::MemberView| v1::Participant {
        person: convert::person_text(&member.person),
        role: i32::try_from(member.role).unwrap_or(0),
    };
    Ok(v1::ListTalkResponse {
        entries: page.entries.iter().map(|of| entry(room, of)).collect::<Result<_, _>>()?,
        gaps: page.gaps.iter().map(|gap| convert::gap(&req.room, gap)).collect(),
        from_seq: page.from_seq,
        to_seq: page.to_seq,
        head_seq: page.head_seq,
        people: page.people.iter().map(participant).collect(),
        people_count: page.people_count,
        later_readers: Vec::new(),
    })
}

pub(super) async fn versions(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListVersionsRequest,
    request_id: Bytes,
) -> Result<v1::ListVersionsResponse, Fault> {
    let (room, version_of) = (fields::room(&req.room)?, fields::seq("seq", req.seq)?);
    let wanted = wire::LookAtShard { room: bytes(room), version_of, ..access_request(request_id, req.look)? };
    let page = audited_read(cx, target, wanted).await?;
    let entries = page.entries.iter().map(|of| entry(room, of)).collect::<Result<_, _>>()?;
    Ok(v1::ListVersionsResponse { entries })
}

pub(super) async fn rooms(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListScopedRoomsRequest,
    request_id: Bytes,
) -> Result<v1::ListScopedRoomsResponse, Fault> {
    let after_room = fields::page_token::<RoomId>(&req.page_token)?.map(bytes).unwrap_or_default();
    let limit = fields::page_size(req.page_size)?;
    let page =
        audited_read(cx, target, wire::LookAtShard { after_room, limit, ..access_request(request_id, req.look)? })
            .await?;
    let rooms = page.rooms.iter().map(scoped).collect();
    Ok(v1::ListScopedRoomsResponse { rooms, next_page_token: convert::room_text(&page.next_room) })
}

fn scoped(of: &wire::LookRoom) -> v1::ScopedRoom {
    let room = of.room.as_ref().map(convert::room_view).unwrap_or_default();
    v1::ScopedRoom {
        room: room.id,
        name: room.name,
        visibility: room.visibility,
        pair: of.pair.iter().map(convert::person_text).collect(),
        members: room.members,
        created: room.created,
        head_seq: room.head_seq,
    }
}

pub(super) async fn reviews(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListReviewsRequest,
    request_id: Bytes,
) -> Result<v1::ListReviewsResponse, Fault> {
    let (limit, after) = (fields::page_size(req.page_size)?, index_of_token(&req.page_token)?);
    let v1::Look { case, reason } = audit_fields::audited_access(req.look)?;
    let wanted = wire::AskReview { request_id, case, reason, decided: req.decided, after, limit, decide: None };
    let page = reviews::call_review(cx, target, wanted).await?;
    let item = |wire::ReviewView { item: number, row, content, room_name, peer }| {
        let (item, peer) = (ReviewItem::decode(&row).ok()?, convert::person(&peer));
        shown::review(QueuedReview { number, item, content, room_name, peer })
    };
    let items = page.items.into_iter().map(item).collect::<Option<_>>().ok_or_else(unexpected_response)?;
    Ok(v1::ListReviewsResponse { items, next_page_token: token_of_index(page.next) })
}

pub(super) async fn quarantine(
    cx: &Cx<'_>,
    target: Target,
    req: v1::ListQuarantineRequest,
) -> Result<v1::ListQuarantineResponse, Fault> {
    let (limit, after) = (fields::page_size(req.page_size)?, key_of_token(&req.page_token)?.into());
    let page = quarantine::call_quarantine(cx, target, wire::Quarantine { after, limit, release: None }).await?;
    let file = |wire::QuarantinedFile { room, place, message, verdict, name, bytes, media_type, sha256 }| {
        let file = v1::File { name, bytes, media_type, sha256: HEXLOWER.encode(&sha256), ..v1::File::default() };
        let room = convert::room(&room)?;
        Some(shown::quarantined(place, file, convert::event(room, &message?), convert::event(room, &verdict?)))
    };
    let files = page.files.into_iter().map(file).collect::<Option<_>>().ok_or_else(unexpected_response)?;
    Ok(v1::ListQuarantineResponse { files, next_page_token: token_of_key(&page.next) })
}
