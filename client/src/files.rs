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
use tonic::codegen::http::{Request, Response, header, request::Builder};
use tonic::transport::Channel;
use tower::{Service, ServiceExt};

use crate::backoff::Backoff;
use crate::dial::{DialError, connect};
use crate::error::{Detail, is_retryable};
use crate::{Client, ClientError, Config};

/// The size of an upload chunk in bytes, which is the most that a broken connection can lose.
const PIECE: usize = 4 << 20;
/// The path of the routers' file endpoint.
const PATH: &str = "/v1/files";

/// An uploaded file that can be attached to one message with [`crate::Draft::attaching`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment(pub(crate) String);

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
    /// Uploads a file, which must then be sent within a day.
    ///
    /// If the connection breaks, the upload resumes at any router. It fails after `config.deadline` without progress.
    pub async fn upload<R>(&self, name: &str, file: &mut R) -> Result<Attachment, ClientError>
    where
        R: AsyncRead + AsyncSeek + Unpin + Send,
    {
        let bytes = file.seek(SeekFrom::End(0)).await.map_err(unreadable)?;
        let mut line = Line::new(self);
        let named = format!("filename {}", BASE64.encode(name.as_bytes()));
        let begin = |request: Builder| {
            request.method("POST").uri(PATH).header("upload-length", bytes).header("upload-metadata", &named)
        };
        let begun = line.ask(begin, Bytes::new()).await?;
        let url = text(&begun, "location")?;
        let (mut offset, mut piece) = (0, Vec::new());
        while offset < bytes {
            file.seek(SeekFrom::Start(offset)).await.map_err(unreadable)?;
            piece.clear();
            (&mut *file).take(PIECE as u64).read_to_end(&mut piece).await.map_err(unreadable)?;
            if piece.is_empty() {
                return Err(ClientError::Invalid(format!("{name} was truncated while it was being read")));
            }
            let go_on = |request: Builder| {
                let kind = "application/offset+octet-stream";
                request.method("PATCH").uri(&url).header(header::CONTENT_TYPE, kind).header("upload-offset", offset)
            };
            // A failed chunk may have been stored in part, so ask the server for the current offset.
            let told = match line.try_once(go_on, piece.clone().into()).await {
                Ok(told) => told,
                Err(Lost::Refused(error)) if error.reason() != Some("UPLOAD_OFFSET") => return Err(error),
                Err(lost) => {
                    line.pause(lost).await?;
                    line.ask(|request| request.method("HEAD").uri(&url), Bytes::new()).await?
                }
            };
            let now = text(&told, "upload-offset")?.parse();
            let now =
                now.map_err(|_| ClientError::Protocol("the upload offset in the response is not a number".into()))?;
            if now > offset {
                line.got_through();
            }
            offset = now;
        }
        Ok(Attachment(url.rsplit('/').next().unwrap_or_default().to_owned()))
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
        let (FilePlace { room, seq, file }, case, reason) = (place, encoded(&look.case), encoded(&look.reason));
        self.fetch(&format!("{PATH}/{room}/{seq}/{file}?case={case}&reason={reason}"), into).await
    }

    async fn fetch<W>(&self, url: &str, into: &mut W) -> Result<u64, ClientError>
    where
        W: AsyncWrite + Unpin + Send,
    {
        let (mut line, mut written, mut tag) = (Line::new(self), 0, None);
        loop {
            let ask = |request: Builder| {
                let request = request.method("GET").uri(url);
                match &tag {
                    Some(tag) if written > 0 => {
                        request.header(header::RANGE, format!("bytes={written}-")).header(header::IF_RANGE, tag)
                    }
                    _ => request,
                }
            };
            let answer = line.ask(ask, Bytes::new()).await?;
            tag = Some(text(&answer, "etag")?);
            let mut body = answer.into_body();
            let lost = loop {
                match body.frame().await {
                    None => return into.flush().await.map_err(unreadable).map(|()| written),
                    Some(Err(error)) => break Lost::Line(error.to_string()),
                    Some(Ok(frame)) => {
                        let piece = frame.into_data().unwrap_or_default();
                        into.write_all(&piece).await.map_err(unreadable)?;
                        written += piece.len() as u64;
                        line.got_through();
                    }
                }
            };
            line.pause(lost).await?;
        }
    }
}

/// Percent-encodes text for use as a URL query value.
fn encoded(text: &str) -> String {
    let letter = |byte: u8| {
        let plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
        if plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(letter).collect()
}

fn unreadable(error: std::io::Error) -> ClientError {
    ClientError::Invalid(format!("file I/O failed: {error}"))
}

fn text(answer: &Response<Body>, name: &str) -> Result<String, ClientError> {
    let value = answer.headers().get(name).and_then(|value| value.to_str().ok());
    value.map(str::to_owned).ok_or_else(|| ClientError::Protocol(format!("the response has no {name}")))
}

/// The reason why an HTTP request failed.
enum Lost {
    /// A retry may succeed.
    Line(String),
    /// A retry cannot succeed.
    Refused(ClientError),
}

/// An HTTP connection for one file transfer. It tries the routers in turn, until the deadline passes without progress.
struct Line<'a> {
    config: &'a Config,
    channel: Option<Channel>,
    /// The number of routers tried so far.
    tried: usize,
    backoff: Backoff,
    until: Instant,
}

impl<'a> Line<'a> {
    fn new(client: &'a Client) -> Self {
        let config = client.config();
        Self { config, channel: None, tried: 0, backoff: Backoff::default(), until: Instant::now() + config.deadline }
    }

    fn got_through(&mut self) {
        self.backoff.reset();
        self.until = Instant::now() + self.config.deadline;
    }

    /// Retries the request until it succeeds, is refused, or the deadline passes.
    async fn ask(&mut self, request: impl Fn(Builder) -> Builder, body: Bytes) -> Result<Response<Body>, ClientError> {
        loop {
            match self.try_once(&request, body.clone()).await {
                Ok(answer) => return Ok(answer),
                Err(lost) => self.pause(lost).await?,
            }
        }
    }

    async fn pause(&mut self, lost: Lost) -> Result<(), ClientError> {
        let why = match lost {
            Lost::Refused(error) if error.reason() != Some("UPLOAD_OFFSET") => return Err(error),
            Lost::Refused(error) => error.to_string(),
            Lost::Line(why) => why,
        };
        let wait = self.backoff.next();
        if Instant::now() + wait > self.until {
            return Err(ClientError::Unreachable(why));
        }
        (self.channel, self.tried) = (None, self.tried + 1);
        sleep(wait).await;
        Ok(())
    }

    async fn try_once(&mut self, request: impl Fn(Builder) -> Builder, body: Bytes) -> Result<Response<Body>, Lost> {
        let token = self.config.token.get().await;
        let token = token.map_err(|why| {
            Lost::Refused(ClientError::Unauthenticated(Box::new(Detail::local("TOKEN_MISSING", why))))
        })?;
        let channel = match &mut self.channel {
            Some(channel) => channel,
            None => {
                let address = &self.config.routers[self.tried % self.config.routers.len()];
                let channel = connect(self.config, address).await.map_err(|error| match error {
                    DialError::Fatal(error) => Lost::Refused(error),
                    DialError::Lost(why) | DialError::Busy(why, _) | DialError::Absent(why) => Lost::Line(why),
                    DialError::Unauthenticated(status) | DialError::OfficeAlone(status) => {
                        Lost::Refused(ClientError::from_status(&status, None))
                    }
                })?;
                self.channel.insert(channel)
            }
        };
        let request = request(Request::builder().header("tus-resumable", "1.0.0"));
        let request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        let request = request.body(Body::new(Full::new(body)));
        let request = request.map_err(|error| Lost::Refused(ClientError::Invalid(error.to_string())))?;
        let lost = |error: tonic::transport::Error| Lost::Line(error.to_string());
        let answer = channel.ready().await.map_err(lost)?.call(request).await.map_err(lost)?;
        if answer.status().is_success() {
            return Ok(answer);
        }
        let code = answer.status();
        let body = answer.into_body().collect().await.map(|body| body.to_bytes()).unwrap_or_default();
        let status: Option<Status> = std::str::from_utf8(&body).ok().and_then(|text| json::decode(text).ok());
        Err(match status.filter(|status| status.code != 0) {
            Some(status) if is_retryable(&status) => Lost::Line(status.message),
            Some(status) => Lost::Refused(ClientError::from_status(&status, None)),
            // The error comes from a proxy, or has no details.
            None => Lost::Line(format!("unexpected HTTP status {code}")),
        })
    }
}
