//! A full-duplex connection to a scanner, which may reply while the file is still being sent.

use std::io;
use std::pin::pin;
use std::time::Duration;

use bytes::{Buf, Bytes};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;

use crate::address::Address;

/// The timeout for connecting, for sending one chunk, and for the response to a short request.
const IO_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for the verdict after the whole file is sent. clamd gives up on a file after two minutes, but other
/// files may be queued ahead of it.
const SCAN_TIMEOUT: Duration = Duration::from_secs(600);

const MAX_LINE_BYTES: u64 = 16 << 10;

pub(crate) type Reader = Box<dyn AsyncBufRead + Send + Unpin>;
pub(crate) type Writer = Box<dyn AsyncWrite + Send + Unpin>;

/// The reason that a scan gave no verdict.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The scanner or the connection to it failed.
    Scanner(String),
    Content(io::Error),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Scanner(error.to_string())
    }
}

pub(crate) fn invalid_response(response: &[u8]) -> Failure {
    let shown: String = String::from_utf8_lossy(response).chars().take(100).collect();
    Failure::Scanner(format!("unexpected response {shown:?}; check the scanner's address and protocol"))
}

pub(crate) async fn connect(address: &Address) -> Result<(Reader, Writer), Failure> {
    let opening = async {
        Ok::<(Reader, Writer), io::Error>(match address {
            Address::Socket(path) => {
                let (reader, writer) = UnixStream::connect(path).await?.into_split();
                (Box::new(BufReader::new(reader)), Box::new(writer))
            }
            Address::Clamd(host) | Address::Icap { host, .. } => {
                let stream = TcpStream::connect(host).await?;
                stream.set_nodelay(true)?;
                let (reader, writer) = stream.into_split();
                (Box::new(BufReader::new(reader)), Box::new(writer))
            }
        })
    };
    Ok(with_timeout(IO_TIMEOUT, opening).await??)
}

pub(crate) async fn send(writer: &mut Writer, mut bytes: impl Buf) -> Result<(), Failure> {
    Ok(with_timeout(IO_TIMEOUT, writer.write_all_buf(&mut bytes)).await??)
}

/// Writes `chunk` between its framing bytes `head` and `end`.
pub(crate) async fn send_chunk(writer: &mut Writer, head: &[u8], chunk: Bytes, end: &[u8]) -> Result<(), Failure> {
    send(writer, Buf::chain(head, chunk).chain(end)).await
}

/// Reads up to the delimiter `end`, and returns the bytes before it.
pub(crate) async fn read_to(reader: &mut Reader, end: u8) -> Result<Vec<u8>, Failure> {
    let mut line = Vec::new();
    reader.take(MAX_LINE_BYTES).read_until(end, &mut line).await?;
    match line.pop() {
        Some(last) if last == end => Ok(line),
        Some(last) => {
            line.push(last);
            Err(invalid_response(&line))
        }
        None => Err(Failure::Scanner("connection closed without a response".to_owned())),
    }
}

/// Reads and discards exactly `bytes` bytes.
pub(crate) async fn skip(reader: &mut Reader, bytes: u64) -> Result<(), Failure> {
    let skipped = tokio::io::copy(&mut reader.take(bytes), &mut tokio::io::sink()).await?;
    if skipped == bytes {
        Ok(())
    } else {
        Err(Failure::Scanner("connection closed in the middle of the response".to_owned()))
    }
}

/// Sends a file and receives the response concurrently. A scanner may respond early and close the connection, or echo
/// the file while it is still being sent. Also returns whether the whole file was sent.
pub(crate) async fn exchange<T>(
    sending: impl Future<Output = Result<(), Failure>>,
    receiving: impl Future<Output = Result<T, Failure>>,
) -> Result<(T, bool), Failure> {
    let sending = pin!(sending);
    let mut receiving = pin!(receiving);
    let sent = tokio::select! {
        biased;
        sent = sending => sent,
        early = &mut receiving => return Ok((early?, false)),
    };
    if let Err(Failure::Content(error)) = sent {
        return Err(Failure::Content(error));
    }
    Ok((with_timeout(SCAN_TIMEOUT, receiving).await??, sent.is_ok()))
}

/// Waits for the response to a short request.
pub(crate) async fn await_response<T>(receiving: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    with_timeout(IO_TIMEOUT, receiving).await?
}

async fn with_timeout<T>(time: Duration, work: impl Future<Output = T>) -> Result<T, Failure> {
    timeout(time, work).await.map_err(|_| Failure::Scanner(format!("no response for {} s", time.as_secs())))
}
