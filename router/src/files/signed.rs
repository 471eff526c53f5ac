//! Uploads in one request to a signed URL, for Slack's SDKs, which send no token with a file.
//!
//! The URL lets its holder only fill one upload. Attaching the file still needs the uploader's token.

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use data_encoding::HEXLOWER;
use futures_util::StreamExt;
use hansard_domain::level::UPLOAD_SECRET;
use hansard_domain::{PersonId, Refusal, Salt};
use hansard_files::{FilesError, Ticket, Upload};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault};
use hansard_runtime::net::PeerInfo;
use http::header::CONTENT_TYPE;
use http::request::Parts;
use tokio::time::timeout;

use super::posted_file::PostedFile;
use super::upload_id::UploadId;
use super::uploads::{IDLE_TIMEOUT, create, describe, safe_name};
use super::{PATH, STORE_TIMEOUT, authorize, fault, silent_store};
use crate::edge::Edge;

/// Creates an upload, and returns its id and the path that accepts its content.
pub(crate) async fn begin_signed(
    edge: &Edge,
    who: &Principal,
    name: &str,
    bytes: u64,
) -> Result<(String, String), Status> {
    authorize(edge, who).await?;
    let begin = async {
        check_level(edge)?;
        let about = describe(edge, who, safe_name(name), bytes);
        let id = create(edge, edge.store()?, who, &about, None).await?;
        let signature = signature(&id.resolve(edge).await?, who.person);
        Ok::<_, Fault>((id.to_string(), format!("{PATH}/{id}/{}/{signature}", who.person)))
    };
    Ok(edge.refusals().dispatch(who, Box::pin(begin)).await?.0)
}

/// Returns the upload, its uploader and the signature if a request is for a signed URL. A room's id has no dot.
pub(super) fn segments(head: &Parts) -> Option<[&str; 3]> {
    let segments: Vec<&str> = head.uri.path()[PATH.len()..].split('/').skip(1).collect();
    <[&str; 3]>::try_from(segments)
        .ok()
        .filter(|[upload, ..]| head.method == http::Method::POST && upload.contains('.'))
}

/// Stores a file. A wrong URL is refused before the store or the body is read.
pub(super) async fn store(
    edge: &Edge,
    head: &Parts,
    [upload, uploader, given]: [&str; 3],
    body: Body,
) -> Result<Response, Fault> {
    check_level(edge)?;
    let (id, unknown) = (UploadId::parse(upload)?, || fault(FilesError::Missing));
    let (ticket, uploader) = (id.resolve(edge).await?, uploader.parse::<PersonId>().map_err(|_| unknown())?);
    // Comparing the MACs of both texts takes a time that reveals nothing about the signature.
    let blinded = |text: &str| Salt(ticket.key).commit(text.as_bytes()).0;
    // An id from below that feature level contains the key, so it would let any reader of a log sign.
    if ticket == id.ticket || blinded(given) != blinded(&signature(&ticket, uploader)) {
        return Err(unknown());
    }
    if let Some(peer) = head.extensions.get::<PeerInfo>() {
        peer.admittance.admit();
    }
    let _slots = edge.store()?.uploads.wait(uploader).await?;
    let opened = timeout(STORE_TIMEOUT, id.files(edge)?.upload(&ticket)).await;
    let upload = opened.map_err(|_| silent_store())?.map_err(fault)?;
    let (offset, bytes) = (upload.offset(), upload.metadata().bytes);
    let content_type = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    store_body(upload, PostedFile::new(content_type, bytes, offset), body).await?;
    edge.metrics.file_bytes_in.inc_by(bytes - offset);
    Ok(format!("OK - {bytes}").into_response())
}

async fn store_body(mut upload: Upload, mut file: PostedFile, body: Body) -> Result<(), Fault> {
    let invalid = |text: &str| Fault::Router(refuse::frame(reason::INVALID_ARGUMENT, text));
    let (mut chunks, too_slow) = (body.into_data_stream(), |_| Fault::Router(refuse::body_too_slow(IDLE_TIMEOUT)));
    while let Some(chunk) = timeout(IDLE_TIMEOUT, chunks.next()).await.map_err(too_slow)? {
        let chunk = chunk.map_err(|_| invalid("cannot read the request body"))?;
        upload.write(&file.push(&chunk).map_err(invalid)?).await.map_err(fault)?;
    }
    upload.write(&file.finish().map_err(invalid)?).await.map_err(fault)?;
    upload.flush().await.map_err(fault)?;
    upload.finish().await.map(drop).map_err(fault)
}

fn check_level(edge: &Edge) -> Result<(), Fault> {
    let has_level = edge.directory().feature_level() >= UPLOAD_SECRET;
    if has_level { Ok(()) } else { Err(Fault::Router(status::from_refusal(Refusal::LevelTooLow))) }
}

fn signature(ticket: &Ticket, uploader: PersonId) -> String {
    HEXLOWER.encode(&Salt(ticket.key).commit(&[b"hansard signed upload".as_slice(), uploader.as_bytes()].concat()).0)
}
