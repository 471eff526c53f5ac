//! `POST /v1/collections/archive`: exports a collection as a ZIP archive, for browsers. It uses the same code and the
//! same calls as `hansard audit export`, each on behalf of the caller. The archive is built in memory, so no message
//! text reaches a router's disk.

use std::cell::Cell;
use std::sync::Arc;

use ::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use ::http::{HeaderName, Request};
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64;
use hansard_export::collection::{self, Cluster, Options, Written};
use hansard_export::formats::Format;
use hansard_export::production::{self, Numbers};
use hansard_export::{ExportError, Folder, Memory, Writer, attached};
use hansard_proto::fields;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::Look;
use hansard_router_base::http_util::{body, response};
use hansard_router_base::limits::{ARCHIVE_BYTES, ARCHIVE_TIMEOUT, UNARY_TIMEOUT};
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault, invalid_argument, unexpected_response};
use hansard_runtime::net::PeerInfo;
use hansard_runtime::text;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use prost::{Message, Name};
use serde::Deserialize;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};
use tonic::Code;

use super::permit_body::PermitBody;
use crate::edge::Edge;
use crate::{files, unary};

pub(super) const PATH: &str = "/v1/collections/archive";

/// Maximum size of a request, in bytes. Most of a large request is its table of passages to withhold.
const REQUEST_BYTES: usize = 1 << 20;

/// The maximum length of the archive's folder name, in characters.
const MAX_FOLDER_CHARS: usize = 100;

/// Response header with the number of files omitted because they may not be opened.
const LEFT_OUT: HeaderName = HeaderName::from_static("hansard-files-left-out");
/// Response header that lists where withheld passages also appear, one per line, percent-encoded.
const ELSEWHERE: HeaderName = HeaderName::from_static("hansard-shown-elsewhere");
/// Response header with the name of the archive's folder, percent-encoded.
const FOLDER: HeaderName = HeaderName::from_static("hansard-folder");

/// The request's body. Its fields are the options of `hansard audit export`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[serde(expecting = "struct Asked")] // Clients get this text in errors.
struct ArchiveRequest {
    case: String,
    reason: String,
    collection: String,
    formats: Vec<Format>,
    files: bool,
    numbers: String,
    first_number: Option<u32>,
    without_notes: bool,
    blacken: Option<String>,
    /// The mask table as it was saved, in Base64. An alternative to `blacken` that leaves decoding to the router.
    mask_file: Option<String>,
}

/// The exporter's access to the cluster from inside this router, on behalf of one auditor.
struct LocalCluster<'a> {
    edge: &'a Edge,
    who: &'a Principal,
    /// The total size of the exported messages received so far. The export holds them in memory until it ends.
    received_bytes: Cell<usize>,
}

pub(super) async fn handle(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    request: Request<Body>,
) -> Response {
    archive(edge, &peer, request).await.unwrap_or_else(|status| response::refused(&status))
}

async fn archive(edge: Arc<Edge>, peer: &PeerInfo, request: Request<Body>) -> Result<Response, Status> {
    let (who, [router_slot, _person_slot]) = edge.admission.admit(request.headers(), Some(peer), false).await?;
    let options = options(&body::read(request.into_body(), REQUEST_BYTES).await?).map_err(Fault::into_status)?;
    // Check access to the collection first, so that a caller without it cannot occupy the only archive slot.
    let (look, collection) = (Some(options.look.clone()), options.collection.clone());
    let first = hansard_proto::v1::ListCollectedRequest { look, collection, page_size: 1, ..Default::default() };
    let listed = unary::call_bytes(&edge, &who, "hansard.v1.AuditService/ListCollected", first.encode_to_vec().into());
    timeout(UNARY_TIMEOUT, listed).await.map_err(|_| refuse::timed_out())??;
    let (archive_slot, folder) = (edge.admission.take_archive()?, folder_of(&options.collection));
    let (mut done, made) = oneshot::channel();
    let (runtime, inside) = (Handle::current(), folder.clone());
    // Use a blocking thread: hashing and encoding megabytes would delay the sessions on a runtime thread.
    tokio::task::spawn_blocking(move || {
        let made = runtime.block_on(async {
            tokio::select! {
                biased;
                () = done.closed() => Err(Fault::Node(refuse::timed_out())),
                () = sleep(ARCHIVE_TIMEOUT) => Err(too_large()),
                made = build_archive(&edge, &who, &options, &inside) => made,
            }
        });
        // The send fails only if the request is no longer waiting for the result.
        let _ = done.send((made, archive_slot));
    });
    let (made, archive_slot) = made.await.map_err(|_| refuse::timed_out())?;
    let (archive, Written { omitted: left_out, unmasked_occurrences: elsewhere, .. }) =
        made.map_err(Fault::into_status)?;
    let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
    let head = [
        (CONTENT_TYPE, "application/zip".to_owned()),
        (CACHE_CONTROL, "no-store".to_owned()),
        (FOLDER, encoded(&folder)),
        (LEFT_OUT, left_out.len().to_string()),
        (ELSEWHERE, encoded(&elsewhere.unwrap_or_default())),
    ];
    Ok((head, Body::new(PermitBody::new(archive, [router_slot, archive_slot]))).into_response())
}

fn options(body: &[u8]) -> Result<Options, Fault> {
    let request: ArchiveRequest =
        serde_json::from_slice(body).map_err(|error| invalid_argument("body", error.to_string()))?;
    let prefix = (!request.numbers.is_empty()).then(|| production::prefix(&request.numbers)).transpose();
    let prefix = prefix.map_err(|why| invalid_argument("numbers", format!("`numbers`: {why}")))?;
    Ok(Options {
        look: Look { case: request.case, reason: request.reason },
        collection: request.collection,
        formats: request.formats,
        files: request.files,
        numbers: prefix.map(|prefix| Numbers { prefix, first: request.first_number.unwrap_or(1).into() }),
        notes: !request.without_notes,
        mask_table: mask_table(request.blacken, request.mask_file)?.map(|table| (table, "the mask table".to_owned())),
    })
}

/// Returns the text of the mask table, which a request gives either as text or as a file.
fn mask_table(table: Option<String>, file: Option<String>) -> Result<Option<String>, Fault> {
    let Some(file) = file else { return Ok(table) };
    let invalid = |why: &str| invalid_argument("maskFile", format!("cannot read the mask table: {why}"));
    if table.is_some() {
        return Err(invalid("set only one of `blacken` and `maskFile`"));
    }
    let bytes = BASE64.decode(file.as_bytes()).map_err(|_| invalid("`maskFile` must be Base64"))?;
    text::read_from(bytes.as_slice()).map(Some).map_err(|error| invalid(&error.to_string()))
}

async fn build_archive(
    edge: &Edge,
    who: &Principal,
    options: &Options,
    folder: &str,
) -> Result<(Vec<u8>, Written), Fault> {
    let (cluster, memory) = (LocalCluster { edge, who, received_bytes: Cell::new(0) }, Memory::new(ARCHIVE_BYTES));
    let written = collection::write(&cluster, Folder::Memory(&memory), options).await;
    if memory.is_full() {
        return Err(too_large());
    }
    let written = written.map_err(|ArchiveFault(fault)| fault)?;
    Ok((memory.into_archive(folder).map_err(files::export_fault)?, written))
}

/// Turns a collection's name into a folder name that is valid on any system.
fn folder_of(collection: &str) -> String {
    let name: String = collection.to_lowercase().chars().take(MAX_FOLDER_CHARS).collect();
    let words: Vec<&str> = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "collection".to_owned() } else { words.join("-") }
}

fn too_large() -> Fault {
    let text = "this collection is too large to download: exclude files or formats, or use `hansard audit export`";
    let limit = [("limit", ARCHIVE_BYTES.to_string())];
    Fault::Router(status::with_metadata(Code::InvalidArgument, reason::FILE_TOO_LARGE, text, limit))
}

/// Wraps a [`Fault`], so that the exporter can convert its own errors to it.
struct ArchiveFault(Fault);

impl From<Fault> for ArchiveFault {
    fn from(fault: Fault) -> Self {
        Self(fault)
    }
}

impl From<ExportError> for ArchiveFault {
    fn from(error: ExportError) -> Self {
        Self(files::export_fault(error))
    }
}

impl Cluster for LocalCluster<'_> {
    type Error = ArchiveFault;

    async fn call<Request: Message + Name, Response: Message + Name + Default>(
        &self,
        method: &str,
        request: &Request,
    ) -> Result<Response, ArchiveFault> {
        let called = unary::call_bytes(self.edge, self.who, method, request.encode_to_vec().into());
        let reply = timeout(UNARY_TIMEOUT, called).await.unwrap_or_else(|_| Err(refuse::timed_out()));
        let reply = reply.map_err(Fault::Node)?;
        if method.ends_with("/ExportMessages") {
            self.received_bytes.set(self.received_bytes.get() + reply.len());
        }
        if self.received_bytes.get() > ARCHIVE_BYTES as usize {
            return Err(too_large().into());
        }
        Response::decode(reply).map_err(|_| unexpected_response().into())
    }

    async fn download(
        &self,
        look: &Look,
        message: &attached::Message,
        place: usize,
        into: &mut Writer<'_>,
    ) -> Result<Option<String>, ArchiveFault> {
        let place = (fields::room(&message.room).map_err(Fault::from)?, message.seq, place as u32);
        let Err(fault) = files::copy_in_scope(self.edge, self.who, look, place, into).await else { return Ok(None) };
        let refused = fault.into_status();
        // The file may not be opened, either because of a scanner's verdict or because it has none yet.
        let is_closed = status::reason_of(&refused).is_some_and(|reason| reason.starts_with("FILE_"));
        if is_closed { Ok(Some(refused.message)) } else { Err(Fault::Node(refused).into()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uploaded_mask_table_is_decoded_like_a_local_file() {
        let read = |table: Option<String>, file: &[u8]| mask_table(table, Some(BASE64.encode(file))).ok();
        assert_eq!(read(None, b"\xff\xfeZ\0o\0\xeb\0"), Some(Some("Zo\u{eb}".to_owned())));
        assert_eq!(read(None, b"Zo\xeb"), None);
        assert_eq!(read(Some("one table".to_owned()), b"another"), None);
    }

    #[test]
    fn folder_name_is_portable_form_of_collection_name() {
        let names = ["The offer", "(Größe: 2 m)", "../../etc", "-rf", "?!"].map(folder_of);
        assert_eq!(names, ["the-offer", "größe-2-m", "etc", "rf", "collection"]);
    }
}
