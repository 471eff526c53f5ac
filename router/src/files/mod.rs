//! File transfer over HTTP: uploads with tus 1.0, and downloads with range support. All state is in the store, so any
//! router can resume an upload that another router started.
//!
//! | Request | Action |
//! |---|---|
//! | `POST /v1/files` | Creates an upload and returns its URL |
//! | `HEAD`, `PATCH`, `DELETE /v1/files/UPLOAD` | Returns the upload's offset, appends to it, or cancels it |
//! | `POST /v1/files/UPLOAD/USER/SIGNATURE` | Stores the content of an upload that the Slack API created |
//! | `GET /v1/files/ROOM/SEQ/N` | Downloads a message's Nth file, or its thumbnail with `?preview` |

mod attachments;
mod downloads;
mod posted_file;
mod range;
mod signed;
pub(crate) mod upload_id;
mod uploads;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use futures_util::future::try_join_all;
use hansard_domain::Refusal;
use hansard_export::ExportError;
use hansard_files::{FilesError, Size};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::http_util::{bearer, response};
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{self, Fault};
use hansard_router_identity::sign_in;
use http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ALLOW,
};
use http::request::Parts;
use http::{HeaderName, HeaderValue, Request, StatusCode};
use tokio::time::timeout;
use tonic::Code;

pub(crate) use self::attachments::{attach, claim_uploads, release_if_refused, text_or_placeholder};
pub(crate) use self::downloads::copy_in_scope;
pub(crate) use self::signed::begin_signed;
use crate::edge::Edge;
use crate::file_store::Store;
use crate::notice;

const PATH: &str = "/v1/files";
/// The header that states the supported tus version.
const TUS: (HeaderName, HeaderValue) = (HeaderName::from_static("tus-resumable"), HeaderValue::from_static("1.0.0"));

/// Lets the page of another router transfer files here with its token. With the origin `*`, browsers neither send
/// cookies with a preflighted request, nor reveal the response to a request that had any.
const CROSS_ORIGIN: [(HeaderName, HeaderValue); 5] = [
    (ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*")),
    (ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("*")),
    (ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static("authorization, *")),
    (ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*")),
    (ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600")),
];

/// How long a request waits for an unresponsive store.
const STORE_TIMEOUT: Duration = Duration::from_secs(45);
/// The time limit for listing the store to measure its size. It is shorter than the timeout of a call.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) fn routes() -> Router<Arc<Edge>> {
    Router::new().route(PATH, any(handle)).route("/v1/files/{*rest}", any(handle))
}

async fn handle(State(edge): State<Arc<Edge>>, request: Request<Body>) -> Response {
    let (head, body) = request.into_parts();
    let mut reply = if head.method == http::Method::OPTIONS {
        uploads::options(edge.store.as_ref().map(|store| store.max_bytes))
    } else if let Some(segments) = signed::segments(&head) {
        let stored = Box::pin(signed::store(&edge, &head, segments, body)).await;
        stored.unwrap_or_else(|fault| response::refused(&fault.into_status()))
    } else {
        match admit(&edge, &head).await {
            Ok(who) => match edge.refusals().dispatch(&who, Box::pin(dispatch(&edge, &who, &head, body))).await {
                Ok((response, _)) => response,
                Err(refused) => response::refused(&refused),
            },
            Err(refused) => response::refused(&refused),
        }
    };
    reply.headers_mut().extend([TUS]);
    reply.headers_mut().extend(CROSS_ORIGIN);
    reply
}

/// Authenticates the caller by a token, or else by the browser's session.
async fn admit(edge: &Edge, head: &Parts) -> Result<Principal, Status> {
    let visitor = match bearer(&head.headers) {
        Some(_) => None,
        None => sign_in::authenticate_cookie(&edge.sign_in, head).await?,
    };
    let who = match visitor {
        Some(who) => who,
        None => edge.admission.admit(&head.headers, head.extensions.get(), false).await?.0,
    };
    authorize(edge, &who).await?;
    Ok(who)
}

async fn authorize(edge: &Edge, who: &Principal) -> Result<(), Status> {
    if !who.scopes.chat {
        let text = "this token cannot access files: create one with the scope \"chat\"";
        return Err(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text));
    }
    notice::check(edge.directory(), &edge.upstream, who).await
}

async fn dispatch(edge: &Arc<Edge>, who: &Principal, head: &Parts, body: Body) -> Result<Response, Fault> {
    let store = edge.store()?;
    let path: Vec<&str> = head.uri.path()[PATH.len()..].split('/').skip(1).collect();
    if let ("PATCH", [upload]) = (head.method.as_str(), &path[..]) {
        // An upload may take as long as its body needs to arrive.
        return uploads::append(edge, who, head, upload, body).await;
    }
    let done = async {
        match (head.method.as_str(), &path[..]) {
            ("POST", [] | [""]) => uploads::begin(edge, store, who, head).await,
            ("HEAD", [upload]) => uploads::progress(edge, who, upload).await,
            ("DELETE", [upload]) => uploads::cancel(edge, who, upload).await,
            ("GET" | "HEAD", [room, seq, place]) => downloads::read(edge, store, who, head, [room, seq, place]).await,
            _ => Ok(method_not_allowed(&path)),
        }
    };
    timeout(STORE_TIMEOUT, done).await.unwrap_or_else(|_| Err(silent_store()))
}

fn silent_store() -> Fault {
    Fault::Router(refuse::unavailable(reason::STORE_FAILED, "the file store is not responding: try again later"))
}

/// Builds the 405 response for the path segments after [`PATH`].
fn method_not_allowed(path: &[&str]) -> Response {
    let allowed = match path {
        [] | [""] => "OPTIONS, POST",
        [_] => "DELETE, HEAD, OPTIONS, PATCH",
        [_, _, _] => "GET, HEAD, OPTIONS",
        _ => "OPTIONS",
    };
    let text = "Method not allowed. See docs/integrate/file-api.md for the supported requests.\n";
    (StatusCode::METHOD_NOT_ALLOWED, [(ALLOW, allowed)], text).into_response()
}

/// Returns the total size of the stores, and how much of it was added since `since_s`.
pub(crate) async fn measure(store: &Store, since_s: i64) -> Result<Size, Fault> {
    let text = "too many files to count within one request: use `hansard cluster forecast --files` instead";
    let too_many = |_| Fault::Router(status::new(Code::InvalidArgument, reason::TOO_MANY_ITEMS, text));
    let sizes: Vec<_> = store.stores.all().into_iter().map(|files| files.size(since_s)).collect();
    let sizes = timeout(MEASURE_TIMEOUT, try_join_all(sizes)).await.map_err(too_many)?;
    let sizes = sizes.map_err(|error| fault(FilesError::Store(error)))?;
    let (bytes, recent_bytes) = (sizes.iter().map(|size| size.bytes), sizes.iter().map(|size| size.recent_bytes));
    Ok(Size { bytes: bytes.sum(), recent_bytes: recent_bytes.sum() })
}

pub(crate) fn export_fault(error: ExportError) -> Fault {
    let text = error.to_string();
    Fault::Router(match error {
        ExportError::Refused(_) | ExportError::NotFound(_) => {
            status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, text)
        }
        ExportError::Unsigned => refuse::unavailable(reason::DEADLINE_EXCEEDED, text),
        _ => status::new(Code::Internal, reason::INTERNAL, text),
    })
}

fn fault(error: FilesError) -> Fault {
    let text = error.to_string();
    Fault::Router(match error {
        FilesError::Missing => status::from_refusal(Refusal::FileUnknown),
        FilesError::Incomplete => status::new(Code::FailedPrecondition, reason::UPLOAD_INCOMPLETE, text),
        FilesError::TooLong | FilesError::TooManyParts => {
            status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, text)
        }
        FilesError::ConcurrentWrite => status::new(Code::Aborted, reason::UPLOAD_OFFSET, text),
        FilesError::TooManyUploads => status::new(Code::ResourceExhausted, reason::TOO_MANY_UPLOADS, text),
        FilesError::NoPreview => status::new(Code::NotFound, reason::NO_PREVIEW, text),
        FilesError::Damaged | FilesError::Store(_) => {
            tracing::error!(error = text, "file store request failed");
            // The store's location and its error text are for operators, not for clients.
            let text = "the file store failed: try again, and contact an operator if the problem persists";
            refuse::unavailable(reason::STORE_FAILED, text)
        }
    })
}
