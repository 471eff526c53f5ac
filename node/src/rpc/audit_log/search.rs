//! The `RecordService` handlers for search workers.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use hansard_domain::limits::{MAX_SEARCH_PAGE, MAX_STALENESS_MS};
use hansard_domain::meta::compliance::audit::Grant;
use hansard_domain::{ContentState, Entry, PersonId, RoomId, ShardId, read};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use hansard_storage::{ShardRows, StoreError};
use tokio::sync::mpsc;
use tonic::{Status, Streaming};

use crate::{
    rpc::{follower_reads, handshake, params::id, redirect::CallError, replicas, reply, scopes, views},
    shard::Replica,
    state::Node,
};

const HEARTBEAT: Duration = Duration::from_secs(1);

/// A worker that is silent for this long gets no more queries. A healthy worker reports every second.
const WORKER_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum number of rooms in one response. Each takes about 40 bytes.
const MAX_ROOMS: usize = 10_000;

/// Lists a user's rooms and their visible seq ranges from the local replica. Stale rows are safe here because
/// [`messages`] decides which hits are shown.
pub(super) async fn visible_rooms(
    node: &Arc<Node>,
    params: wire::ReadSightsRequest,
) -> Result<wire::ReadSightsResponse, Status> {
    let (shard, person): (ShardId, PersonId) = (id("shard", &params.shard)?, id("person", &params.person)?);
    let after: Option<RoomId> = if params.after.is_empty() { None } else { Some(id("after", &params.after)?) };
    let requested: Vec<RoomId> = params.rooms.iter().map(|room| id("rooms", room)).collect::<Result<_, _>>()?;
    if requested.len() > MAX_ROOMS {
        return Err(Status::invalid_argument(format!("a request can name at most {MAX_ROOMS} rooms")));
    }
    let replica = replicas::serving(node, shard)?;
    if let Some(access) = &params.looking {
        return in_scope(node, &replica, person, access, (requested, after)).await;
    }
    let listed = replica.read_applied(move |rows| {
        let requested = (!requested.is_empty()).then_some(&*requested);
        read::sights(rows, person, requested, after, MAX_ROOMS)
    });
    let listed = listed.await.map_err(reply::reading)?;
    let rooms = listed.items.into_iter().map(|of| wire::RoomSight {
        room: bytes(of.room),
        visible: of.sight.intervals().iter().map(views::range).collect(),
    });
    Ok(wire::ReadSightsResponse { rooms: rooms.collect(), more: listed.more, next: Bytes::new() })
}

/// Lists the rooms that an auditor's scopes cover at least in part. Each message is checked against the scopes when it
/// is read.
async fn in_scope(
    node: &Arc<Node>,
    replica: &Replica,
    auditor: PersonId,
    access: &wire::Looking,
    (requested, after): (Vec<RoomId>, Option<RoomId>),
) -> Result<wire::ReadSightsResponse, Status> {
    let reaches = scopes::reaches(node, auditor, &access.case, access.time_us, Grant::Reading).await?;
    let query = move |rows: &ShardRows| {
        if requested.is_empty() {
            let (found, next) = read::audit::rooms(rows, &reaches, after, MAX_ROOMS)?;
            return Ok((found.into_iter().map(|(view, _)| view.room).collect(), next));
        }
        let mut found: Vec<RoomId> = Vec::new();
        for room in requested {
            if read::audit::covers_room(rows, room, &reaches)? {
                found.push(room);
            }
        }
        Ok((found, None))
    };
    let (found, next) = replica.read_applied(query).await.map_err(reply::reading)?;
    let all_seqs = || vec![wire::SeqRange { from_seq: 1, to_seq: 0 }];
    let rooms = found.into_iter().map(|room| wire::RoomSight { room: bytes(room), visible: all_seqs() });
    Ok(wire::ReadSightsResponse {
        rooms: rooms.collect(),
        more: next.is_some(),
        next: next.map(bytes).unwrap_or_default(),
    })
}

/// Returns those of the requested messages that the user may see, or that the auditor's scopes cover.
pub(super) async fn messages(
    node: &Arc<Node>,
    params: wire::ReadMessagesRequest,
) -> Result<wire::ReadMessagesResponse, CallError> {
    let (shard, person): (ShardId, PersonId) = (id("shard", &params.shard)?, id("person", &params.person)?);
    if params.messages.len() > MAX_SEARCH_PAGE {
        return Err(Status::invalid_argument(format!("a request can name at most {MAX_SEARCH_PAGE} messages")).into());
    }
    let requested: Vec<(RoomId, u64)> =
        params.messages.iter().map(|place| Ok((id("room", &place.room)?, place.seq))).collect::<Result<_, Status>>()?;
    let replica = node.member.host.replica(shard).ok_or(CallError::NoReplica)?;
    let reaches = match &params.looking {
        Some(access) => Some(scopes::reaches(node, person, &access.case, access.time_us, Grant::Reading).await?),
        None => None,
    };
    let query = move |rows: &ShardRows| {
        let mut shown = Vec::new();
        for (room, seq) in requested {
            let message = |entry: Option<Entry>, state: ContentState| wire::ShownMessage {
                room: bytes(room),
                entry: entry.map(Into::into),
                state: state as u32,
            };
            if let Some(reaches) = &reaches {
                let found = read::audit::written(rows, room, reaches, &[seq])?;
                shown.extend(found.into_iter().map(|(entry, state)| message(Some(entry), state)));
                continue;
            }
            match read::messages(rows, person, &[(room, seq)]) {
                Err(StoreError::NeedsPage(_)) => shown.push(message(None, ContentState::Shown)),
                found => shown.extend(found?.into_iter().map(|(_, entry)| message(Some(entry), ContentState::Shown))),
            }
        }
        Ok(shown)
    };
    let max_staleness = Duration::from_millis(params.max_staleness_ms.min(MAX_STALENESS_MS).into());
    let shown = match max_staleness.is_zero() || params.looking.is_some() {
        true => replica.read(query).await?,
        false => match follower_reads::read(node, &replica, max_staleness, move |rows| query(rows).map(Ok)).await {
            Ok((shown, _)) => shown,
            Err(_) => return Err(CallError::NotLeader(None)),
        },
    };
    Ok(wire::ReadMessagesResponse { done: true, leader: 0, messages: shown })
}

/// Registers a search worker and forwards queries to it until either side closes the stream.
#[expect(clippy::disallowed_methods, reason = "ends with the worker's stream")]
pub(super) fn serve_worker(
    node: &Arc<Node>,
    peer: Option<hansard_runtime::net::PeerInfo>,
    mut incoming: Streaming<wire::AnswerSearchesRequest>,
) -> mpsc::Receiver<Result<wire::AnswerSearchesResponse, Status>> {
    let (sender, queries) = mpsc::channel(1);
    let node = node.clone();
    tokio::spawn(async move {
        let Ok(Ok(Some(hello))) = tokio::time::timeout(WORKER_TIMEOUT, incoming.message()).await else { return };
        if let Err(error) = handshake::site(peer.as_ref(), &hello.site) {
            tracing::warn!(worker = hello.worker, %error, "refused a search worker");
            return;
        }
        let Some((searcher, mut pending)) = node.search_workers.open(&hello) else {
            tracing::warn!(worker = hello.worker, "refused a search worker: too many are connected");
            return;
        };
        tracing::info!(worker = hello.worker, site = hello.site, "search worker connected");
        let listen = async {
            let mut next = Some(hello);
            while let Some(message) = next {
                node.search_workers.handle_message(&searcher, message);
                next =
                    tokio::time::timeout(WORKER_TIMEOUT, incoming.message()).await.ok().and_then(Result::ok).flatten();
            }
        };
        let forward = async {
            loop {
                // A query with id 0 is a heartbeat.
                let query = tokio::time::timeout(HEARTBEAT, pending.recv()).await;
                let query = query.unwrap_or_else(|_| Some(wire::AnswerSearchesResponse::default()));
                let Some(query) = query else { return };
                if sender.send(Ok(query)).await.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            () = listen => {}
            () = forward => {}
        }
        node.search_workers.close(&searcher);
    });
    queries
}
