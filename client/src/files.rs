//! Resumable file uploads and downloads.

use std::io::SeekFrom;

use data_encoding::BASE64;
use hansard_proto::v1::Look;
use hansard_proto::{json, rpc::Status};
use http_body_util::{BodyExt, Full};
use prost::bytes::Bytes;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncSeek, AsyncSeekExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response, StatusCode, header, request::Builder};
use tonic::transport::Channel;
use tower::{Service, ServiceExt};

use crate::backoff::Backoff;
use crate::dial::{DialError, connect};
use crate::error::{Detail, is_retryable};
use crate::{Client, ClientError, Config};

/// The size of an upload chunk in bytes, which is the most that a broken connection can lose.
const CHUNK_BYTES: usize = 4 << 20;
const PATH: &str = "/v1/files";

/// An uploaded file that can be attached to one message with [`crate::Draft::attaching`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment(pub(crate) String);

impl Attachment {
    /// Returns the value for the `files` field of a request.
    pub fn into_reference(self) -> String {
        self.0
    }
}

/// Identifies a file attached to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FilePlace<'a> {
    /// The room's id.
    pub room: &'a str,
    /// The message's seq.
    pub seq: u64,
    /// The file's position in the message, counted from 1.
    pub file: usize,
}

impl Client {
    /// Like [`Client::upload_to`], for any room that is not confined. The file goes to the cluster's default store.
    pub async fn upload<R>(&self, name: &str, file: &mut R) -> Result<Attachment, ClientError>
    where
        R: AsyncRead + AsyncSeek + Unpin + Send,
    {
        self.upload_with(None, name, file, |_| {}).await
    }

    /// Uploads a file for the room with this id. It must then be sent within a day.
    ///
    /// If the connection breaks, the upload resumes at any router. It fails after `config.deadline` without progress.
    pub async fn upload_to<R>(&self, room: &str, name: &str, file: &mut R) -> Result<Attachment, ClientError>
    where
        R: AsyncRead + AsyncSeek + Unpin + Send,
    {
        self.upload_with(Some(room), name, file, |_| {}).await
    }

    /// Like [`Client::upload_to`], and passes the upload's reference to `begun` before any content is sent. With it, a
    /// program that was killed can [cancel](Client::cancel_upload) what it left behind.
    pub async fn upload_tracked<R>(
        &self,
        room: &str,
        name: &str,
        file: &mut R,
        begun: impl FnOnce(&str) + Send,
    ) -> Result<Attachment, ClientError>
    where
        R: AsyncRead + AsyncSeek + Unpin + Send,
    {
        self.upload_with(Some(room), name, file, begun).await
    }

    /// Deletes an upload that is not attached to a message, so that it no longer counts towards the user's limit.
    pub async fn cancel_upload(&self, reference: &str) -> Result<(), ClientError> {
        let url = format!("{PATH}/{}", percent_encode(reference));
        let cancel = |request: Builder| request.method("DELETE").uri(&url);
        Transfer::new(self).request_with_retry(cancel, Bytes::new()).await.map(drop)
    }

    async fn upload_with<R>(
        &self,
        room: Option<&str>,
        name: &str,
        file: &mut R,
        begun: impl FnOnce(&str) + Send,
    ) -> Result<Attachment, ClientError>
    where
        R: AsyncRead + AsyncSeek + Unpin + Send,
    {
        let bytes = file.seek(SeekFrom::End(0)).await.map_err(io_error)?;
        let mut transfer = Transfer::new(self);
        let room = room.map(|room| format!(",room {}", BASE64.encode(room.as_bytes()))).unwrap_or_default();
        let metadata = format!("filename {}{room}", BASE64.encode(name.as_bytes()));
        let begin = |request: Builder| {
            request.method("POST").uri(PATH).header("upload-length", bytes).header("upload-metadata", &metadata)
        };
        let created = transfer.request_with_retry(begin, Bytes::new()).await?;
        let url = text(&created, "location")?;
        let reference = url.rsplit('/').next().unwrap_or_default();
        begun(reference);
        let (mut offset, mut chunk) = (0, Vec::new());
        while offset < bytes {
            file.seek(SeekFrom::Start(offset)).await.map_err(io_error)?;
            chunk.clear();
            (&mut *file).take(CHUNK_BYTES as u64).read_to_end(&mut chunk).await.map_err(io_error)?;
            if chunk.is_empty() {
                return Err(ClientError::Invalid(format!("{name} was truncated while it was being read")));
            }
            let patch = |request: Builder| {
                let kind = "application/offset+octet-stream";
                request.method("PATCH").uri(&url).header(header::CONTENT_TYPE, kind).header("upload-offset", offset)
            };
            // A failed chunk may have been stored in part, so ask the server for the current offset.
            let response = match transfer.try_once(patch, chunk.clone().into()).await {
                Ok(response) => response,
                Err(TransferError::Refused(error)) if error.reason() != Some("UPLOAD_OFFSET") => return Err(error),
                Err(failure) => {
                    transfer.back_off(failure).await?;
                    transfer.request_with_retry(|request| request.method("HEAD").uri(&url), Bytes::new()).await?
                }
            };
            let new_offset = text(&response, "upload-offset")?.parse();
            let new_offset = new_offset
                .map_err(|_| ClientError::Protocol("the upload offset in the response is not a number".into()))?;
            if new_offset > offset {
                transfer.record_progress();
            }
            offset = new_offset;
        }
        Ok(Attachment(reference.to_owned()))
    }

    /// Downloads a message's file to `into`, and returns the number of bytes written. If the connection breaks, the
    /// download resumes at any router.
    pub async fn download<W>(&self, place: FilePlace<'_>, into: &mut W) -> Result<u64, ClientError>
    where
        W: AsyncWrite + Unpin + Send,
    {
        let FilePlace { room, seq, file } = place;
        self.fetch(&format!("{PATH}/{room}/{seq}/{file}"), into).await
    }

    /// For auditors: like [`Client::download`], for a file within their scopes. The access is recorded in the audit log
    /// before any data is sent.
    pub async fn download_in_scope<W>(
        &self,
        look: &Look,
        place: FilePlace<'_>,
        into: &mut W,
    ) -> Result<u64, ClientError>
    where
        W: AsyncWrite + Unpin + Send,
    {
        let (FilePlace { room, seq, file }, case, reason) =
            (place, percent_encode(&look.case), percent_encode(&look.reason));
        self.fetch(&format!("{PATH}/{room}/{seq}/{file}?case={case}&reason={reason}"), into).await
    }

    async fn fetch<W>(&self, url: &str, into: &mut W) -> Result<u64, ClientError>
    where
        W: AsyncWrite + Unpin + Send,
    {
        let (mut transfer, mut written, mut tag) = (Transfer::new(self), 0, None);
        loop {
            let range_request = |request: Builder| {
                let request = request.method("GET").uri(url);
                match &tag {
                    Some(tag) if written > 0 => {
                        request.header(header::RANGE, format!("bytes={written}-")).header(header::IF_RANGE, tag)
                    }
                    _ => request,
                }
            };
            let response = transfer.request_with_retry(range_request, Bytes::new()).await?;
            if written > 0 && response.status() != StatusCode::PARTIAL_CONTENT {
                let why = "the download was interrupted, and the server or a proxy did not resume it; start it again";
                return Err(ClientError::Protocol(why.to_owned()));
            }
            tag = Some(text(&response, "etag")?);
            let mut body = response.into_body();
            let failure = loop {
                match body.frame().await {
                    None => return into.flush().await.map_err(io_error).map(|()| written),
                    Some(Err(error)) => break TransferError::Transient(error.to_string()),
                    Some(Ok(frame)) => {
                        let chunk = frame.into_data().unwrap_or_default();
                        into.write_all(&chunk).await.map_err(io_error)?;
                        written += chunk.len() as u64;
                        transfer.record_progress();
                    }
                }
            };
            transfer.back_off(failure).await?;
        }
    }
}

fn percent_encode(text: &str) -> String {
    let encode_byte = |byte: u8| {
        let plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
        if plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(encode_byte).collect()
}

fn io_error(error: std::io::Error) -> ClientError {
    ClientError::Invalid(format!("file I/O failed: {error}"))
}

fn text(response: &Response<Body>, name: &str) -> Result<String, ClientError> {
    let value = response.headers().get(name).and_then(|value| value.to_str().ok());
    value.map(str::to_owned).ok_or_else(|| ClientError::Protocol(format!("the response has no {name}")))
}

enum TransferError {
    /// A retry may succeed.
    Transient(String),
    /// A retry cannot succeed.
    Refused(ClientError),
}

/// An HTTP connection for one file transfer. It tries the routers in turn, until the deadline passes without progress.
struct Transfer<'a> {
    config: &'a Config,
    channel: Option<Channel>,
    /// The number of routers tried so far.
    tried: usize,
    backoff: Backoff,
    deadline: Instant,
}

impl<'a> Transfer<'a> {
    fn new(client: &'a Client) -> Self {
        let config = client.config();
        Self {
            config,
            channel: None,
            tried: 0,
            backoff: Backoff::default(),
            deadline: Instant::now() + config.deadline,
        }
    }

    fn record_progress(&mut self) {
        self.backoff.reset();
        self.deadline = Instant::now() + self.config.deadline;
    }

    /// Retries the request until it succeeds, is refused, or the deadline passes.
    async fn request_with_retry(
        &mut self,
        request: impl Fn(Builder) -> Builder,
        body: Bytes,
    ) -> Result<Response<Body>, ClientError> {
        loop {
            match self.try_once(&request, body.clone()).await {
                Ok(response) => return Ok(response),
                Err(failure) => self.back_off(failure).await?,
            }
        }
    }

    async fn back_off(&mut self, failure: TransferError) -> Result<(), ClientError> {
        let reason = match failure {
            TransferError::Refused(error) if error.reason() != Some("UPLOAD_OFFSET") => return Err(error),
            TransferError::Refused(error) => error.to_string(),
            TransferError::Transient(reason) => reason,
        };
        let wait = self.backoff.next();
        if Instant::now() + wait > self.deadline {
            return Err(ClientError::Unreachable(reason));
        }
        (self.channel, self.tried) = (None, self.tried + 1);
        sleep(wait).await;
        Ok(())
    }

    async fn try_once(
        &mut self,
        request: impl Fn(Builder) -> Builder,
        body: Bytes,
    ) -> Result<Response<Body>, TransferError> {
        let token = self.config.token.get().await;
        let token = token.map_err(|reason| {
            TransferError::Refused(ClientError::Unauthenticated(Box::new(Detail::local("TOKEN_MISSING", reason))))
        })?;
        let channel = match &mut self.channel {
            Some(channel) => channel,
            None => {
                let address = &self.config.routers[self.tried % self.config.routers.len()];
                let channel = connect(self.config, address).await.map_err(|error| match error {
                    DialError::Fatal(error) => TransferError::Refused(error),
                    DialError::Lost(reason) | DialError::Busy(reason, _) | DialError::Absent(reason) => {
                        TransferError::Transient(reason)
                    }
                    DialError::Unauthenticated(status) | DialError::OfficeIsolated(status) => {
                        TransferError::Refused(ClientError::from_status(&status, None))
                    }
                })?;
                self.channel.insert(channel)
            }
        };
        let request = request(Request::builder().header("tus-resumable", "1.0.0"));
        let request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        let request = request.body(Body::new(Full::new(body)));
        let request = request.map_err(|error| TransferError::Refused(ClientError::Invalid(error.to_string())))?;
        let failure = |error: tonic::transport::Error| TransferError::Transient(error.to_string());
        let response = channel.ready().await.map_err(failure)?.call(request).await.map_err(failure)?;
        if response.status().is_success() {
            return Ok(response);
        }
        let code = response.status();
        let body = response.into_body().collect().await.map(|body| body.to_bytes()).unwrap_or_default();
        let status: Option<Status> = std::str::from_utf8(&body).ok().and_then(|text| json::decode(text).ok());
        Err(match status.filter(|status| status.code != 0) {
            Some(status) if is_retryable(&status) => TransferError::Transient(status.message),
            Some(status) => TransferError::Refused(ClientError::from_status(&status, None)),
            // The error comes from a proxy, or has no details.
            None => TransferError::Transient(format!("unexpected HTTP status {code}")),
        })
    }
}
