//! Collections of messages in a case, and their export. The messages are read room by room, like an auditor's other
//! reads.

use std::collections::BTreeMap;

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::limits::{
    MAX_CASE_BYTES, MAX_COLLECTED_AT_ONCE, MAX_NAME_BYTES, MAX_REASON_BYTES, MAX_TAG_BYTES, MAX_TAGS,
};
use hansard_domain::meta::compliance::audit::{AuditAction, Collected, ListKind, MessageAt};
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{CollectionId, Refusal, RequestId, RoomId};
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::{audit::collection, bytes, optional_timestamp};
use hansard_proto::{fields, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, invalid_argument, too_long, unexpected_response};

use super::audit::{read_row, scan};
use super::audit_reads::{access_request, audited_read, entry};
use super::{Cx, Serve};

const CONCURRENT_ROOMS: usize = 8;

/// The seqs of a page's messages, grouped by room.
type ByRoom = BTreeMap<RoomId, Vec<u64>>;

fn name(field_name: &str, text: &str) -> Result<String, Fault> {
    if text.is_empty() {
        return Err(invalid_argument(field_name, format!("`{field_name}` is missing: specify the collection's name")));
    }
    Ok(fields::line(field_name, text, MAX_NAME_BYTES)?.to_owned())
}

fn places(messages: &[v1::MessagePlace]) -> Result<Vec<MessageAt>, Fault> {
    if messages.len() > MAX_COLLECTED_AT_ONCE {
        let max_items = MAX_COLLECTED_AT_ONCE;
        return Err(too_long(reason::TOO_MANY_ITEMS, "messages", messages.len(), max_items, "items"));
    }
    let place = |place: &v1::MessagePlace| {
        Ok(MessageAt { room: fields::room(&place.room)?, seq: fields::seq("messages.seq", place.seq)? })
    };
    messages.iter().map(place).collect()
}

fn by_room(places: &[MessageAt]) -> ByRoom {
    let mut rooms = ByRoom::new();
    for MessageAt { room, seq } in places {
        rooms.entry(*room).or_default().push(*seq);
    }
    rooms
}

fn place(MessageAt { room, seq }: MessageAt) -> v1::MessagePlace {
    v1::MessagePlace { room: room.to_string(), seq }
}

/// Reads the entries at these positions, omitting those that the caller's scopes do not cover.
async fn in_scope(
    cx: &Cx<'_>,
    access: &wire::LookAtShard,
    places: &[MessageAt],
) -> Result<BTreeMap<(RoomId, u64), v1::TalkEntry>, Fault> {
    let reads = by_room(places).into_iter().map(|(room, seqs)| async move {
        let request_id = bytes(RequestId::from_bytes(cx.edge.entropy().id()));
        let wanted = wire::LookAtShard { request_id, room: bytes(room), seqs, ..access.clone() };
        let page = audited_read(cx, Target::Room(room), wanted).await?;
        page.entries
            .iter()
            .map(|of| Ok(((room, of.entry.as_ref().map_or(0, |it| it.seq)), entry(room, of)?)))
            .collect::<Result<Vec<_>, Fault>>()
    });
    let pages: Vec<Vec<_>> = stream::iter(reads).buffer_unordered(CONCURRENT_ROOMS).try_collect().await?;
    Ok(pages.into_iter().flatten().collect())
}

async fn read_collection(cx: &Cx<'_>, case: &str, name: &str) -> Result<Option<v1::Collection>, Fault> {
    read_row(cx, ListKind::Collections, CollectionId::derive(case, name).as_bytes(), collection).await.map(Some)
}

impl Serve for v1::SaveCollectionRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, name) = (fields::request(&self.request_id)?, name("name", &self.name)?);
        let case = fields::line("case", &self.case, MAX_CASE_BYTES)?.to_owned();
        let note = fields::paragraph("note", &self.note, MAX_REASON_BYTES)?.to_owned();
        let save = AuditAction::SaveCollection { case: case.clone(), name: name.clone(), note };
        cx.change(request, &AccountAction::Audit(save)).await?;
        Ok(v1::SaveCollectionResponse { collection: read_collection(cx, &case, &name).await? })
    }
}

impl Serve for v1::CollectMessagesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, name) = (fields::request(&self.request_id)?, name("collection", &self.collection)?);
        let (access, messages) = (access_request(cx, self.look)?, places(&self.messages)?);
        if messages.is_empty() {
            return Err(invalid_argument("messages", "`messages` is empty: specify at least one message"));
        }
        let note = fields::paragraph("note", &self.note, MAX_REASON_BYTES)?.to_owned();
        if self.tags.len() > MAX_TAGS {
            return Err(too_long(reason::TOO_MANY_ITEMS, "tags", self.tags.len(), MAX_TAGS, "items"));
        }
        for tag in &self.tags {
            if fields::line("tags", tag, MAX_TAG_BYTES)?.is_empty() {
                return Err(invalid_argument("tags", "`tags` contains an empty tag: remove it"));
            }
        }
        if !self.remove {
            let seen = in_scope(cx, &access, &messages).await?;
            if let Some(MessageAt { room, seq }) = messages.iter().find(|at| !seen.contains_key(&(at.room, at.seq))) {
                let text =
                    format!("seq {seq} of room {room} does not exist, or your scopes in this case do not cover it");
                return Err(Fault::Router(status::new(tonic::Code::NotFound, Refusal::TargetUnknown.reason(), text)));
            }
        }
        let (case, remove) = (access.case, self.remove);
        let collect =
            AuditAction::Collect { case: case.clone(), name: name.clone(), messages, remove, note, tags: self.tags };
        cx.change(request, &AccountAction::Audit(collect)).await?;
        Ok(v1::CollectMessagesResponse { collection: read_collection(cx, &case, &name).await? })
    }
}

/// Returns a page of a collection's items, and the token of the next page.
async fn collection_page(
    cx: &Cx<'_>,
    (case, name): (&str, &str),
    page_size: i32,
    token: &str,
) -> Result<(Vec<(MessageAt, Collected)>, String), Fault> {
    let max_items = MAX_COLLECTED_AT_ONCE as u32;
    let limit = match page_size {
        0 => max_items,
        _ => fields::page_size(page_size)?.min(max_items),
    };
    let id = CollectionId::derive(case, name).as_bytes().to_vec().into();
    let wanted = wire::ScanKeeping { id, limit, ..wire::ScanKeeping::default() };
    let message = |key: &[u8], row: &[u8]| MessageAt::from_key(key).zip(Collected::decode(row).ok());
    scan(cx, ListKind::Collected, wanted, token, message).await
}

impl Serve for v1::ListCollectedRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (access, name) = (access_request(cx, self.look)?, name("collection", &self.collection)?);
        let (page, next_page_token) =
            collection_page(cx, (&access.case, &name), self.page_size, &self.page_token).await?;
        let places: Vec<MessageAt> = page.iter().map(|(at, _)| at.clone()).collect();
        let mut entries = in_scope(cx, &access, &places).await?;
        let message = |(at, collected): (MessageAt, Collected)| v1::CollectedMessage {
            entry: entries.remove(&(at.room, at.seq)),
            place: Some(place(at)),
            note: collected.note,
            tags: collected.tags,
            collected_by: collected.by.to_string(),
            collected: optional_timestamp(collected.time_us),
        };
        Ok(v1::ListCollectedResponse { messages: page.into_iter().map(message).collect(), next_page_token })
    }
}

impl Serve for v1::ExportMessagesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (access, messages) = (access_request(cx, self.look)?, places(&self.messages)?);
        if messages.is_empty() == self.collection.is_empty() {
            return Err(invalid_argument("collection", "specify either `collection` or `messages`, but not both"));
        }
        let (messages, what, next_page_token) = match self.collection.is_empty() {
            true => (messages, "messages".to_owned(), String::new()),
            false => {
                let name = name("collection", &self.collection)?;
                let (page, next) = collection_page(cx, (&access.case, &name), 0, &self.page_token).await?;
                (page.into_iter().map(|(at, _)| at).collect(), format!("collection {name}: messages"), next)
            }
        };
        let (access, what) = (&access, &what);
        let exports = by_room(&messages).into_iter().map(|(room, seqs)| async move {
            let request_id = bytes(RequestId::from_bytes(cx.edge.entropy().id()));
            let named = seqs.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
            let (case, reason) = (access.case.clone(), access.reason.clone());
            let export = wire::ExportMessages {
                request_id,
                case,
                reason,
                what: format!("{what} {named}"),
                room: bytes(room),
                seqs,
            };
            match cx.call_node(Target::Room(room), Call::ExportMessages(export)).await? {
                Outcome::RecordEntries(fetched) => Ok(fetched.entries),
                _ => Err(unexpected_response()),
            }
        });
        let fetched: Vec<Vec<_>> = stream::iter(exports).buffered(CONCURRENT_ROOMS).try_collect().await?;
        let entries: Vec<bytes::Bytes> = fetched.into_iter().flatten().collect();
        let exported_positions: Vec<_> = entries.iter().filter_map(entry_position).collect();
        let missing =
            messages.into_iter().filter(|at| !exported_positions.contains(&(at.room, at.seq))).map(place).collect();
        Ok(v1::ExportMessagesResponse { entries, missing, next_page_token })
    }
}

/// Returns the room and seq of an encoded audit log entry.
fn entry_position(entry: &bytes::Bytes) -> Option<(RoomId, u64)> {
    let header = hansard_domain::read::RecordEntry::decode(entry).ok()?.header;
    header.room.zip(header.seq)
}
