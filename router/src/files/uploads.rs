//! Uploads using tus 1.0, with the creation, expiration and termination extensions.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use chrono::DateTime;
use data_encoding::BASE64;
use futures_util::StreamExt;
use hansard_domain::RoomId;
use hansard_domain::limits::MAX_FILE_NAME_BYTES;
use hansard_files::{Abandoned, FilesError, Upload, UploadMetadata};
use hansard_proto::{fields, status};
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault, invalid_argument, too_long, unexpected_response};
use hansard_router_identity::accounts::truncate;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION};
use http::request::Parts;
use http::{HeaderName, StatusCode};
use tokio::time::{Instant, timeout};
use tonic::Code;

use super::upload_id::UploadId;
use super::{PATH, TUS, fault};
use crate::edge::Edge;
use crate::file_store::{SLOT_TIMEOUT, Store, confinement};

/// An upload's lifetime in seconds. After that, it can no longer be attached to a message, and is soon deleted.
pub(super) const LIFETIME_S: i64 = 24 * 3_600;
/// How long an upload may go without receiving any bytes.
pub(super) const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum number of bytes that are read and discarded from a refused request's body.
const MAX_DISCARDED_BYTES: usize = 8 << 20;

const OFFSET: HeaderName = HeaderName::from_static("upload-offset");
const LENGTH: HeaderName = HeaderName::from_static("upload-length");
const METADATA: HeaderName = HeaderName::from_static("upload-metadata");
const EXPIRES: HeaderName = HeaderName::from_static("upload-expires");

/// Answers an `OPTIONS` request with the server's upload capabilities.
pub(super) fn options(max_bytes: Option<u64>) -> Response {
    let headers = [
        (HeaderName::from_static("tus-version"), "1.0.0".to_owned()),
        (HeaderName::from_static("tus-extension"), "creation,expiration,termination".to_owned()),
        (HeaderName::from_static("tus-max-size"), max_bytes.unwrap_or(0).to_string()),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}

pub(super) async fn begin(edge: &Edge, store: &Store, who: &Principal, head: &Parts) -> Result<Response, Fault> {
    check_version(head)?;
    let bytes = number(head, &LENGTH)?;
    let metadata = head.headers.get(&METADATA).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let room = value(metadata, &["room"]).map(|room| fields::room(&room)).transpose()?;
    let about = describe(edge, who, name(metadata), bytes);
    let id = create(edge, store, who, &about, room).await?;
    let headers = [(LOCATION, format!("{PATH}/{id}")), (EXPIRES, expires(&about))];
    Ok((StatusCode::CREATED, headers).into_response())
}

/// Returns the metadata of an upload that starts now.
pub(super) fn describe(edge: &Edge, who: &Principal, name: String, bytes: u64) -> UploadMetadata {
    let started_s = edge.clock().now_us().div_euclid(1_000_000);
    UploadMetadata { name, bytes, uploader: *who.person.as_bytes(), started_s }
}

/// Creates an empty upload in the store of `room`, or else in the default store.
pub(super) async fn create(
    edge: &Edge,
    store: &Store,
    who: &Principal,
    about: &UploadMetadata,
    room: Option<RoomId>,
) -> Result<UploadId, Fault> {
    if about.bytes > store.max_bytes {
        let limit = usize::try_from(store.max_bytes).unwrap_or(usize::MAX);
        return Err(too_long(reason::FILE_TOO_LARGE, "upload-length", about.bytes as usize, limit, "bytes"));
    }
    let confined = room.map_or(Ok(Vec::new()), |room| confinement(edge.directory(), room))?;
    let files = store.files(&confined)?;
    let id = UploadId::generate(edge, room.filter(|_| !confined.is_empty()));
    let turn = store.creation_locks.wait(who.person, Instant::now() + SLOT_TIMEOUT).await;
    let _turn = turn.ok_or_else(|| Fault::Router(refuse::overloaded("upload requests", 1)))?;
    files.begin(&id.resolve(edge).await?, about).await.map_err(fault)?;
    Ok(id)
}

pub(super) async fn progress(edge: &Edge, who: &Principal, upload: &str) -> Result<Response, Fault> {
    let upload = own_upload(edge, who, upload).await?;
    let headers = [
        (OFFSET, upload.offset().to_string()),
        (LENGTH, upload.metadata().bytes.to_string()),
        (EXPIRES, expires(upload.metadata())),
        (CACHE_CONTROL, "no-store".to_owned()),
    ];
    Ok((StatusCode::OK, headers).into_response())
}

/// Appends bytes to an upload. It finishes in its own task, so that received bytes are stored even if the client
/// disconnects.
pub(super) async fn append(
    edge: &Arc<Edge>,
    who: &Principal,
    head: &Parts,
    upload: &str,
    body: Body,
) -> Result<Response, Fault> {
    check_version(head)?;
    if head.headers.get(CONTENT_TYPE).is_none_or(|value| value != "application/offset+octet-stream") {
        let text = "`content-type` must be application/offset+octet-stream";
        return Err(invalid_argument("content-type", text));
    }
    let offset = number(head, &OFFSET)?;
    let (edge, who, upload) = (edge.clone(), who.clone(), upload.to_owned());
    #[expect(clippy::disallowed_methods, reason = "serves one request")]
    let stored = tokio::spawn(async move {
        let _slots = edge.store()?.uploads.wait(who.person).await?;
        let upload = match upload_at_offset(&edge, &who, &upload, offset).await {
            Ok(upload) => upload,
            Err(refused) => {
                discard(body).await;
                return Err(refused);
            }
        };
        let new_offset = store_body(upload, body).await?;
        edge.metrics.file_bytes_in.inc_by(new_offset - offset);
        Ok(new_offset)
    });
    let new_offset = stored.await.unwrap_or_else(|_| Err(unexpected_response()))?;
    Ok((StatusCode::NO_CONTENT, [(OFFSET, new_offset.to_string())]).into_response())
}

/// Returns the upload if its stored offset matches the one that the client gave.
async fn upload_at_offset(edge: &Edge, who: &Principal, upload: &str, offset: u64) -> Result<Upload, Fault> {
    let upload = own_upload(edge, who, upload).await?;
    if upload.offset() == offset {
        return Ok(upload);
    }
    let text = format!("the upload is at offset {}, not {offset}", upload.offset());
    Err(Fault::Router(status::new(Code::Aborted, reason::UPLOAD_OFFSET, text)))
}

/// Drains part of a refused request's body, so that the client sees the refusal instead of a broken connection.
async fn discard(body: Body) {
    let (mut chunks, mut left) = (body.into_data_stream(), MAX_DISCARDED_BYTES);
    while left > 0
        && let Ok(Some(Ok(chunk))) = timeout(IDLE_TIMEOUT / 10, chunks.next()).await
    {
        left = left.saturating_sub(chunk.len());
    }
}

/// Stores the request body and returns the upload's new offset.
async fn store_body(mut upload: Upload, body: Body) -> Result<u64, Fault> {
    let mut chunks = body.into_data_stream();
    let ended = loop {
        match timeout(IDLE_TIMEOUT, chunks.next()).await {
            Ok(Some(Ok(chunk))) => upload.write(&chunk).await.map_err(fault)?,
            Ok(Some(Err(error))) => {
                break Err(refuse::frame(reason::INVALID_ARGUMENT, format!("cannot read the request body: {error}")));
            }
            Ok(None) => break Ok(()),
            Err(_) => break Err(refuse::body_too_slow(IDLE_TIMEOUT)),
        }
    };
    upload.flush().await.map_err(fault)?;
    ended.map_err(Fault::Router)?;
    let new_offset = upload.offset();
    if upload.is_complete() {
        upload.finish().await.map_err(fault)?;
    }
    Ok(new_offset)
}

/// Deletes an upload that is not attached to a message.
pub(super) async fn cancel(edge: &Edge, who: &Principal, upload: &str) -> Result<Response, Fault> {
    let id = UploadId::parse(upload)?;
    own_upload(edge, who, upload).await?;
    let of = Abandoned { uploader: *who.person.as_bytes(), file: id.ticket.id };
    match id.files(edge)?.discard(&of, false).await.map_err(fault)? {
        true => Ok(StatusCode::NO_CONTENT.into_response()),
        false => {
            let text = "the file is attached to a message: delete the message instead";
            Err(Fault::Router(status::new(Code::AlreadyExists, reason::FILE_SENT, text)))
        }
    }
}

/// Returns the upload if it belongs to the caller. Nothing is revealed about other users' uploads.
async fn own_upload(edge: &Edge, who: &Principal, upload: &str) -> Result<Upload, Fault> {
    let id = UploadId::parse(upload)?;
    let upload = id.files(edge)?.upload(&id.resolve(edge).await?).await.map_err(fault)?;
    let is_own = upload.metadata().uploader == *who.person.as_bytes();
    if is_own { Ok(upload) } else { Err(fault(FilesError::Missing)) }
}

fn check_version(head: &Parts) -> Result<(), Fault> {
    let (name, version) = TUS;
    match head.headers.get(&name) == Some(&version) {
        true => Ok(()),
        false => Err(invalid_argument(name.as_str(), "`tus-resumable` must be 1.0.0")),
    }
}

fn number(head: &Parts, name: &HeaderName) -> Result<u64, Fault> {
    let value = head.headers.get(name).and_then(|value| value.to_str().ok()?.parse().ok());
    value.ok_or_else(|| invalid_argument(name.as_str(), format!("`{name}` must be a number of bytes")))
}

/// Unicode bidirectional control characters. With one of them, `fdp.exe` is displayed as `exe.pdf`.
const BIDI_CONTROLS: [RangeInclusive<char>; 4] =
    ['\u{61c}'..='\u{61c}', '\u{200e}'..='\u{200f}', '\u{202a}'..='\u{202e}', '\u{2066}'..='\u{2069}'];

/// Returns the first value with one of these keys in tus metadata, which is a list of keys with Base64 values. A value
/// that is not Base64 is returned as empty.
fn value(metadata: &str, keys: &[&str]) -> Option<String> {
    let mut pairs = metadata.split(',').filter_map(|pair| pair.trim().split_once(' '));
    let (_, value) = pairs.find(|(key, _)| keys.contains(key))?;
    Some(String::from_utf8_lossy(&BASE64.decode(value.trim().as_bytes()).unwrap_or_default()).into_owned())
}

/// Extracts the file name from tus metadata.
fn name(metadata: &str) -> String {
    safe_name(&value(metadata, &["filename", "name"]).unwrap_or_default())
}

/// Returns a file name that is safe to display.
pub(super) fn safe_name(named: &str) -> String {
    // Some clients send a full path.
    let last = named.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_bidi_control = |character: &char| BIDI_CONTROLS.iter().any(|marks| marks.contains(character));
    let line: String =
        last.chars().filter(|character| !character.is_control() && !is_bidi_control(character)).collect();
    match truncate(line.trim(), MAX_FILE_NAME_BYTES).trim() {
        "" => "file".to_owned(),
        name => name.to_owned(),
    }
}

fn expires(about: &UploadMetadata) -> String {
    let at = DateTime::from_timestamp(about.started_s.saturating_add(LIFETIME_S), 0).unwrap_or_default();
    at.format("%a, %d %b %Y %H:%M:%S GMT").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_lose_paths_and_control_characters() {
        let parse_name =
            |name: &str| super::name(&format!("filetype dGV4dA==, filename {}", BASE64.encode(name.as_bytes())));
        for (sent, kept) in [
            ("Grüße.txt", "Grüße.txt"),
            ("../../etc/passwd", "passwd"),
            ("C:\\temp\\a b.doc", "a b.doc"),
            ("a\r\nb\u{0}.txt", "ab.txt"),
            ("invoice\u{202e}fdp.exe", "invoicefdp.exe"),
            ("\u{2066}report\u{2069}.docx", "report.docx"),
            (" / ", "file"),
            ("", "file"),
        ] {
            assert_eq!(parse_name(sent), kept, "{sent:?}");
        }
        assert!(parse_name(&"ü".repeat(200)).len() <= MAX_FILE_NAME_BYTES);
        assert_eq!([super::name(""), super::name("filename"), super::name("filename ?")], ["file"; 3]);
    }

    #[test]
    fn expiry_is_formatted_as_http_date() {
        let about = UploadMetadata { name: String::new(), bytes: 0, uploader: [0; 16], started_s: 1_766_275_200 };
        assert_eq!(expires(&about), "Mon, 22 Dec 2025 00:00:00 GMT");
    }
}
