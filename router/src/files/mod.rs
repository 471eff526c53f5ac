//! Files over HTTP: uploads by tus 1.0, and downloads by range. The store keeps all that there is to keep, so that any router goes on with
//! what another one began.
//!
//! | request | does |
//! |---|---|
//! | `POST /v1/files` | begins an upload, whose URL it answers with |
//! | `HEAD`, `PATCH`, `DELETE /v1/files/UPLOAD` | tells how far it is, goes on with it, gives it up |
//! | `GET /v1/files/ROOM/SEQ/N` | the file at a place of a message; `?preview`: a small picture of it |

mod attachments;
mod downloads;
mod range;
mod uploads;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use hansard_domain::{PersonId, Refusal};
use hansard_files::{Files, FilesError, ObjectsError, Size};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_runtime::shares::{Share, Shares};
use http::request::Parts;
use http::{HeaderName, HeaderValue, Request, StatusCode};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};
use tonic::Code;

pub(crate) use self::downloads::copy_in_scope;
use crate::config::RouterConfig;
use crate::edge::Edge;
use crate::http_util::response;
use crate::principal::Principal;
use crate::refuse::{self, Fault};
use crate::{admission, reason, sign_in};

const PATH: &str = "/v1/files";
/// The version of tus that is spoken, and the header that says so.
const TUS: (HeaderName, HeaderValue) = (HeaderName::from_static("tus-resumable"), HeaderValue::from_static("1.0.0"));

/// Uploads that are received at a time: each needs 4 MiB.
const UPLOADS: usize = 32;
/// Files that are sent to clients at a time: each needs 2 MiB.
const DOWNLOADS: usize = 64;
/// Of either, those of one person; further ones wait.
const OF_PERSON: usize = 6;
/// For so long.
const WAIT: Duration = Duration::from_secs(10);
/// How long somebody waits for a store that does not answer.
const PATIENCE: Duration = Duration::from_secs(45);
/// For how long the store is listed to measure it: less than a call may take.
const MEASURING: Duration = Duration::from_secs(10);

/// The store, and what one router does with it at a time.
pub(crate) struct Store {
    files: Files,
    /// Bytes of a file.
    most_bytes: u64,
    uploads: Places,
    downloads: Places,
    /// Who begins an upload: one after the other, so that they are counted.
    begins: Shares<PersonId>,
}

struct Places {
    all: Arc<Semaphore>,
    of_people: Shares<PersonId>,
}

impl Places {
    fn new(most: usize) -> Self {
        Self { all: Arc::new(Semaphore::new(most)), of_people: Shares::new(OF_PERSON) }
    }

    async fn wait(&self, person: PersonId) -> Result<[Share; 2], Fault> {
        let (deadline, full) = (Instant::now() + WAIT, || Fault::Here(refuse::overloaded("files", OF_PERSON)));
        let of_person = self.of_people.wait(person, deadline).await.ok_or_else(full)?;
        let one = timeout_at(deadline, self.all.clone().acquire_owned()).await;
        Ok([one.ok().and_then(Result::ok).ok_or_else(full)?, of_person])
    }
}

impl Store {
    /// Opens the store of a router's settings, if they name one.
    pub(crate) fn open(place: Option<&str>, most_bytes: u64) -> Result<Option<Self>, ObjectsError> {
        let Some(place) = place.filter(|place| !place.is_empty()) else { return Ok(None) };
        let (uploads, downloads, begins) = (Places::new(UPLOADS), Places::new(DOWNLOADS), Shares::new(1));
        let files = Files::open(place)?;
        // Uploads ask for it, too; an operator should know at once.
        let tried = files.clone();
        tokio::spawn(async move {
            if let Err(error) = tried.prove().await {
                tracing::error!(%error, "the store of files can't be used");
            }
        });
        Ok(Some(Self { files, most_bytes, uploads, downloads, begins }))
    }

    /// See [`Files::troubles`].
    pub(crate) fn troubles(&self) -> u64 {
        self.files.troubles()
    }
}

/// Checks whether the store of a router's settings could be opened; nobody is asked for anything.
///
/// # Errors
/// When a router would not start with it.
pub fn check_files(config: &RouterConfig) -> Result<(), ObjectsError> {
    config.files.as_deref().filter(|place| !place.is_empty()).map_or(Ok(()), Files::check)
}

/// All that is served below [`PATH`].
pub(crate) fn routes() -> Router<Arc<Edge>> {
    Router::new().route(PATH, any(answer)).route("/v1/files/{*rest}", any(answer))
}

async fn answer(State(edge): State<Arc<Edge>>, request: Request<Body>) -> Response {
    let (head, body) = request.into_parts();
    let mut answer = if head.method == http::Method::OPTIONS {
        uploads::options(edge.store.as_ref().map(|store| store.most_bytes))
    } else {
        match admit(&edge, &head).await {
            Ok(who) => dispatch(&edge, &who, &head, body).await.unwrap_or_else(|fault| {
                if let Fault::Here(refused) = &fault {
                    edge.refusals.add(&who, refused);
                }
                response::refused(&fault.into_status())
            }),
            Err(refused) => response::refused(&refused),
        }
    };
    answer.headers_mut().extend([TUS]);
    answer
}

/// Who asks: by a token, or else by the browser's own session.
async fn admit(edge: &Edge, head: &Parts) -> Result<Principal, Status> {
    let visitor = match admission::bearer(&head.headers) {
        Some(_) => None,
        None => sign_in::visitor(edge, head).await?,
    };
    let who = match visitor {
        Some(who) => who,
        None => admission::admit(edge, &head.headers, head.extensions.get(), false).await?.0,
    };
    if !who.scopes.chat {
        let text = "this token may not be used for files: make one with the scope \"chat\"";
        return Err(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text));
    }
    edge.check_notice(&who).await?;
    Ok(who)
}

async fn dispatch(edge: &Arc<Edge>, who: &Principal, head: &Parts, body: Body) -> Result<Response, Fault> {
    let store = edge.store()?;
    let path: Vec<&str> = head.uri.path()[PATH.len()..].split('/').skip(1).collect();
    if let ("PATCH", [upload]) = (head.method.as_str(), &path[..]) {
        // It takes as long as its body needs to come.
        return uploads::go_on(edge, who, head, upload, body).await;
    }
    let done = async {
        match (head.method.as_str(), &path[..]) {
            ("POST", [] | [""]) => uploads::begin(edge, store, who, head).await,
            ("HEAD", [upload]) => uploads::tell(store, who, upload).await,
            ("DELETE", [upload]) => uploads::give_up(store, who, upload).await,
            ("GET" | "HEAD", [room, seq, place]) => downloads::read(edge, store, who, head, [room, seq, place]).await,
            _ => Ok((StatusCode::METHOD_NOT_ALLOWED, "docs/files.md says what is taken here.\n").into_response()),
        }
    };
    let silent = || refuse::unavailable(reason::STORE_FAILED, "the store of files does not answer: try again later");
    timeout(PATIENCE, done).await.unwrap_or_else(|_| Err(Fault::Here(silent())))
}

impl Edge {
    /// Where files are.
    fn store(&self) -> Result<&Store, Fault> {
        let off = || {
            let text = "there is no store for files: an operator names one by the setting `files` of routers and nodes";
            Fault::Here(status::new(Code::FailedPrecondition, reason::FILES_OFF, text))
        };
        self.store.as_ref().ok_or_else(off)
    }

    /// What the store holds, and how much of it came since a time.
    pub(crate) async fn measure_files(&self, since_s: i64) -> Result<Size, Fault> {
        let text = "there are too many files to be counted while somebody waits: `hansard cluster forecast --files` takes its time";
        let too_many = |_| Fault::Here(status::new(Code::InvalidArgument, reason::TOO_MANY_ITEMS, text));
        let size = timeout(MEASURING, self.store()?.files.size(since_s)).await.map_err(too_many)?;
        size.map_err(|error| fault(FilesError::Store(error)))
    }
}

/// What clients are told of an error.
fn fault(error: FilesError) -> Fault {
    let text = error.to_string();
    Fault::Here(match error {
        FilesError::Missing => status::from_refusal(Refusal::FileUnknown),
        FilesError::Incomplete => status::new(Code::FailedPrecondition, reason::UPLOAD_INCOMPLETE, text),
        FilesError::TooLong | FilesError::TooManyParts => {
            status::new(Code::InvalidArgument, reason::INVALID_ARGUMENT, text)
        }
        FilesError::Overtaken => status::new(Code::Aborted, reason::UPLOAD_OFFSET, text),
        FilesError::TooManyUploads => status::new(Code::ResourceExhausted, reason::TOO_MANY_UPLOADS, text),
        FilesError::NoPreview => status::new(Code::NotFound, reason::NO_PREVIEW, text),
        FilesError::Damaged | FilesError::Store(_) => {
            tracing::error!(error = text, "the store of files fails");
            // Where it is, and what it says, is for operators.
            let text = "the store of files fails: try again, and tell an operator if it goes on";
            refuse::unavailable(reason::STORE_FAILED, text)
        }
    })
}
