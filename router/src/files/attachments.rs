//! Attaches uploads to a message. Each must have been uploaded by the sender, and can be used in one message only.

use hansard_domain::file::{files_text, is_media_type};
use hansard_domain::limits::MAX_FILES;
use hansard_domain::{Content, File, FileId, FileKey, Refusal, RequestId, RoomId};
use hansard_files::{ClaimOutcome, Info};
use hansard_proto::status;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, too_long};
use hansard_router_base::requests::proposal::Proposal;
use tonic::Code;

use super::fault;
use super::upload_id::UploadId;
use super::uploads::LIFETIME_S;
use crate::edge::Edge;
use crate::file_store::confinement;

/// Returns the text with which to validate a message before [`attach`]. A message with attachments needs no text.
pub(crate) fn text_or_placeholder<'a>(text: &'a str, refs: &[String]) -> &'a str {
    if text.is_empty() && !refs.is_empty() { "-" } else { text }
}

/// Claims uploads for a validated message, and adds them to its content. If the sender wrote no text, the file names
/// become the text, so that clients without file support still show something.
pub(crate) async fn attach(
    edge: &Edge,
    who: &Principal,
    proposal: Proposal,
    has_text: bool,
    refs: &[String],
) -> Result<Proposal, Fault> {
    if refs.is_empty() {
        return Ok(proposal);
    }
    let found = claim_uploads(edge, who, proposal.room, proposal.request, refs).await?;
    let mut content = Content::decode(&proposal.content).unwrap_or_default();
    if !has_text {
        content.text = Some(found.iter().map(|file| file.name.as_str()).collect::<Vec<_>>().join("\n"));
    }
    content.files = Some(files_text(&found));
    Ok(Proposal { content: content.encode(), ..proposal })
}

/// Claims all of a message's uploads, or none of them.
pub(crate) async fn claim_uploads(
    edge: &Edge,
    who: &Principal,
    room: RoomId,
    request: RequestId,
    refs: &[String],
) -> Result<Vec<File>, Fault> {
    if refs.len() > MAX_FILES {
        return Err(too_long(reason::TOO_MANY_ITEMS, "files", refs.len(), MAX_FILES, "items"));
    }
    let confined = confinement(edge.directory(), room)?;
    edge.store()?.files(&confined)?;
    let message = [room.as_bytes(), request.as_bytes()];
    let (mut found, mut taken) = (Vec::<File>::with_capacity(refs.len()), Vec::new());
    for upload in refs {
        match claim_upload(edge, who, upload, &confined, &message).await {
            Ok((file, claimed)) => {
                taken.extend((claimed == ClaimOutcome::Acquired).then(|| upload.clone()));
                if !found.iter().any(|other| other.id == file.id) {
                    found.push(file);
                }
            }
            Err(fault) => {
                // Release the uploads claimed so far, so that they can be sent with another message.
                release_files(edge, room, request, &taken).await;
                return Err(fault);
            }
        }
    }
    Ok(found)
}

/// Releases a message's files if `fault` is a final refusal, so that they can be attached to another message.
pub(crate) async fn release_if_refused(edge: &Edge, fault: &Fault, room: RoomId, request: RequestId, refs: &[String]) {
    if let Fault::Node(refused) = fault
        && !status::is_unknown_outcome(refused)
        // A held message keeps its files, as it may be released. So does an earlier message with this request id.
        && ![Refusal::HeldForReview, Refusal::RequestReused].iter().any(|of| status::has_reason(refused, of.reason()))
    {
        release_files(edge, room, request, refs).await;
    }
}

async fn release_files(edge: &Edge, room: RoomId, request: RequestId, refs: &[String]) {
    for upload in refs {
        let Ok(id) = UploadId::parse(upload) else { continue };
        let Ok(files) = id.files(edge) else { continue };
        if let Err(error) = files.release(&id.ticket.id, &[room.as_bytes(), request.as_bytes()]).await {
            tracing::warn!(%error, "failed to release a refused message's file; it must be uploaded again");
        }
    }
}

/// Claims one upload for a message. Refuses an upload that is another user's, has expired, is attached to another
/// message, or is not in the store of the message's room, which is confined to the sites in `confined`.
async fn claim_upload(
    edge: &Edge,
    who: &Principal,
    upload: &str,
    confined: &[String],
    message: &[&[u8; 16]; 2],
) -> Result<(File, ClaimOutcome), Fault> {
    let id = UploadId::parse(upload)?;
    if id.confinement(edge)?.first() != confined.first() {
        let text = "this upload is not in the room's file store: upload the file again with the room's id as `room` in \
                    `upload-metadata`, or use a newer client";
        return Err(Fault::Router(status::new(Code::FailedPrecondition, Refusal::RoomConfined.reason(), text)));
    }
    let (ticket, files) = (id.resolve(edge).await?, id.files(edge)?);
    let Info { metadata: about, sha256, media_type, .. } = files.info(&ticket).await.map_err(fault)?;
    if about.uploader != *who.person.as_bytes() {
        return Err(Fault::Router(status::from_refusal(Refusal::FileUnknown)));
    }
    // An expired upload is being deleted, unless this message has already claimed it: a retry may come much later.
    let is_new = about.started_s.saturating_add(LIFETIME_S) > edge.clock().now_us().div_euclid(1_000_000);
    let claimed = files.claim(&ticket.id, message, is_new).await.map_err(fault)?;
    if claimed == ClaimOutcome::Unavailable {
        let text = "this upload has expired or is attached to another message: upload the file again";
        return Err(Fault::Router(status::new(Code::AlreadyExists, reason::FILE_SENT, text)));
    }
    let known = is_media_type(&media_type);
    let file = File {
        id: FileId::from_bytes(ticket.id),
        key: FileKey(ticket.key),
        sha256,
        bytes: about.bytes,
        media_type: if known { media_type } else { "application/octet-stream".to_owned() },
        name: about.name,
    };
    Ok((file, claimed))
}
