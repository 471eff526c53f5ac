//! Legacy reads for auditors, records officers and operators. Access checks and audit events come from the same
//! functions that serve the public requests.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::compliance::throttle::SendBlock;
use hansard_domain::read::Quarantined;
use hansard_domain::read::audit::{ConversationRequest, RoomInScope};
use hansard_domain::{PersonId, ReviewItem, ShardId};
use hansard_proto::{
    audit_fields::{index_of_token, token_of_index},
    cluster::v1 as wire,
    convert::{audit::QueuedReview, bytes, id_of_bytes, micros, optional_id_of_bytes},
    rpc::Status,
    v1,
};

use crate::{
    error::invalid,
    rpc::{
        edge::{
            compliance::{
                abuse,
                audited_access::{PendingAccess, page_of},
                quarantine, reviews,
            },
            reads::{Read, ReadContext},
        },
        params::limit,
        views,
    },
};

fn shard_text(id: &[u8]) -> Result<String, Status> {
    Ok(id_of_bytes::<ShardId>("shard", id)?.to_string())
}

pub(super) async fn stopped(cx: &ReadContext<'_>, params: &wire::ScanStopped) -> Result<wire::StoppedPage, Status> {
    let after = optional_id_of_bytes("after", &params.after);
    let (found, more) = abuse::list_blocked_senders(cx.node, cx.caller, after, limit(params.limit)).await?;
    let view =
        |(person, stop): (PersonId, SendBlock)| wire::StoppedView { person: bytes(person), row: stop.encode().into() };
    Ok(wire::StoppedPage { stopped: found.into_iter().map(view).collect(), more })
}

pub(super) async fn signers(cx: &ReadContext<'_>, params: &wire::ReadSigners) -> Result<wire::RecordEntries, Status> {
    let page = v1::ListSignersRequest { page_token: token_of_index(params.from) }.read(cx).await?;
    Ok(wire::RecordEntries { entries: page.entries, next: index_of_token(&page.next_page_token)? })
}

pub(super) async fn hashes(cx: &ReadContext<'_>, params: &wire::ReadHashes) -> Result<wire::Hashes, Status> {
    if params.heights.len() != params.indexes.len() {
        return Err(invalid("each subtree needs a height and an index"));
    }
    let subtrees =
        params.heights.iter().zip(&params.indexes).map(|(&height, &index)| v1::RecordSubtree { height, index });
    let request = v1::ListRecordHashesRequest { shard: shard_text(&cx.call.shard)?, subtrees: subtrees.collect() };
    Ok(wire::Hashes { hashes: request.read(cx).await?.hashes })
}

pub(super) async fn checkpoint(
    cx: &ReadContext<'_>,
    params: &wire::ReadRecordCheckpoint,
) -> Result<wire::RecordCheckpoint, Status> {
    let known =
        params.known.iter().map(|known| Ok(v1::KnownCheckpoint { shard: shard_text(&known.shard)?, size: known.size }));
    let mut found = v1::GetCheckpointsRequest { known: known.collect::<Result<_, Status>>()? }.read(cx).await?;
    let v1::RecordCheckpoint { note, consistency, voters, made, .. } = found.checkpoints.pop().unwrap_or_default();
    let made_us = made.map_or(Ok(0), |made| micros("made", &made))?;
    Ok(wire::RecordCheckpoint { note, consistency, voters, shard: cx.call.shard.clone(), made_us })
}

pub(super) async fn access(cx: &ReadContext<'_>, params: &wire::LookAtShard) -> Result<wire::LookPage, Status> {
    let access = PendingAccess::of_call(cx.node, cx.shard()?, cx.caller, params)?;
    let Some(room) = optional_id_of_bytes("room", &params.room)? else { return rooms(access, params).await };
    if params.version_of > 0 {
        return access.versions(room, params.version_of).await.map(page_of);
    }
    let wire::LookAtShard { after_seq: after, before_seq: before, at_us, as_written, .. } = *params;
    let request = ConversationRequest { after, before, limit: limit(params.limit), at_us, as_written };
    let (page, presence, _) = access.conversation(room, request, params.with_people).await?;
    let people = presence.members().map(|(person, role)| wire::MemberView {
        person: bytes(person),
        role: role.number().into(),
        since_seq: 0,
    });
    Ok(wire::LookPage {
        gaps: page.gaps.into_iter().map(Into::into).collect(),
        from_seq: page.from,
        to_seq: page.to,
        head_seq: page.head,
        people: people.take(MAX_PAGE).collect(),
        people_count: presence.members().count() as u64,
        ..page_of(page.entries)
    })
}

async fn rooms(access: PendingAccess<'_>, params: &wire::LookAtShard) -> Result<wire::LookPage, Status> {
    let (found, next) =
        access.rooms(optional_id_of_bytes("after_room", &params.after_room)?, limit(params.limit)).await?;
    let room = |(room, pair): RoomInScope| wire::LookRoom {
        room: Some(views::room(room)),
        pair: pair.into_iter().flatten().map(bytes).collect(),
    };
    let (rooms, next_room) = (found.into_iter().map(room).collect(), next.map(bytes).unwrap_or_default());
    Ok(wire::LookPage { rooms, next_room, ..wire::LookPage::default() })
}

pub(super) async fn reviews(cx: &ReadContext<'_>, params: &wire::AskReview) -> Result<wire::ReviewPage, Status> {
    let (request, case, reason) =
        (id_of_bytes("request_id", &params.request_id)?, params.case.clone(), params.reason.clone());
    let access = PendingAccess { node: cx.node, shard: cx.shard()?, caller: cx.caller, request, case, reason };
    let (found, next) = reviews::list(access, params.decided, params.after, limit(params.limit)).await?;
    let view = |QueuedReview { number, item, content, room_name, peer }| {
        // The held text is already in `content`, so the row omits it.
        let row = ReviewItem { held: "".into(), ..item }.encode().into();
        wire::ReviewView { item: number, row, content, room_name, peer: peer.map(bytes).unwrap_or_default() }
    };
    Ok(wire::ReviewPage { items: found.into_iter().map(view).collect(), next, ..wire::ReviewPage::default() })
}

pub(super) async fn quarantine(
    cx: &ReadContext<'_>,
    params: &wire::Quarantine,
) -> Result<wire::QuarantinePage, Status> {
    let (found, next) =
        quarantine::list(cx.node, &cx.shard()?, cx.caller, params.after.to_vec(), limit(params.limit)).await?;
    Ok(wire::QuarantinePage { files: found.into_iter().map(quarantined).collect(), next: next.into() })
}

fn quarantined(of: Quarantined) -> wire::QuarantinedFile {
    let Quarantined { room, position: place, file, message, verdict } = of;
    wire::QuarantinedFile {
        room: bytes(room),
        place: place as u32,
        message: Some(message.into()),
        verdict: Some(verdict.into()),
        name: file.name,
        bytes: file.bytes,
        media_type: file.media_type,
        sha256: file.sha256.to_vec().into(),
    }
}
