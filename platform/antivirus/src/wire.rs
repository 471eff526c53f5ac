//! A full-duplex connection to a scanner, which may reply while the file is still being sent.

use std::io;
use std::pin::pin;
use std::time::Duration;

use bytes::{Buf, Bytes};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;

use crate::address::Address;

/// How long a scanner may take to be there, and to take a piece of a file.
const PATIENCE: Duration = Duration::from_secs(60);

/// How long it may look at a file once it has all of it. clamd gives up after two minutes; others are in its queue, too.
const LOOKING: Duration = Duration::from_secs(600);

/// Bytes of an answer's longest line, and of all its lines.
const ANSWER: u64 = 16 << 10;

pub(crate) type Reader = Box<dyn AsyncBufRead + Send + Unpin>;
pub(crate) type Writer = Box<dyn AsyncWrite + Send + Unpin>;

/// Why a scan reached no verdict.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The scanner's side, in words.
    Scanner(String),
    /// The file's.
    Content(io::Error),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Scanner(error.to_string())
    }
}

/// What came is no answer of such a scanner.
pub(crate) fn garbage(answer: &[u8]) -> Failure {
    let shown: String = String::from_utf8_lossy(answer).chars().take(100).collect();
    Failure::Scanner(format!("unexpected response {shown:?}; check the scanner's address and protocol"))
}

/// Connects.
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
    Ok(within(PATIENCE, opening).await??)
}

/// Sends something whole.
pub(crate) async fn send(writer: &mut Writer, mut bytes: impl Buf) -> Result<(), Failure> {
    Ok(within(PATIENCE, writer.write_all_buf(&mut bytes)).await??)
}

/// Sends a piece between what goes before and after it.
pub(crate) async fn send_piece(writer: &mut Writer, head: &[u8], piece: Bytes, end: &[u8]) -> Result<(), Failure> {
    send(writer, Buf::chain(head, piece).chain(end)).await
}

/// Reads up to this byte, which is left out.
pub(crate) async fn read_to(reader: &mut Reader, end: u8) -> Result<Vec<u8>, Failure> {
    let mut found = Vec::new();
    reader.take(ANSWER).read_until(end, &mut found).await?;
    match found.pop() {
        Some(last) if last == end => Ok(found),
        Some(last) => {
            found.push(last);
            Err(garbage(&found))
        }
        None => Err(Failure::Scanner("connection closed without a response".to_owned())),
    }
}

/// Reads so many bytes, and forgets them.
pub(crate) async fn skip(reader: &mut Reader, bytes: u64) -> Result<(), Failure> {
    let came = tokio::io::copy(&mut reader.take(bytes), &mut tokio::io::sink()).await?;
    if came == bytes {
        Ok(())
    } else {
        Err(Failure::Scanner("connection closed in the middle of the response".to_owned()))
    }
}

/// Sends a file and hears what is said of it, at the same time: who has seen enough says so and hangs up, and who sends it back does so while it
/// comes. Also says whether all of it was taken.
pub(crate) async fn exchange<T>(
    sending: impl Future<Output = Result<(), Failure>>,
    hearing: impl Future<Output = Result<T, Failure>>,
) -> Result<(T, bool), Failure> {
    let sending = pin!(sending);
    let mut hearing = pin!(hearing);
    let sent = tokio::select! {
        biased;
        sent = sending => sent,
        early = &mut hearing => return Ok((early?, false)),
    };
    if let Err(Failure::Content(error)) = sent {
        return Err(Failure::Content(error));
    }
    Ok((within(LOOKING, hearing).await??, sent.is_ok()))
}

/// Waits for an answer to something short.
pub(crate) async fn answer<T>(hearing: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    within(PATIENCE, hearing).await?
}

async fn within<T>(time: Duration, work: impl Future<Output = T>) -> Result<T, Failure> {
    timeout(time, work).await.map_err(|_| Failure::Scanner(format!("no response for {} s", time.as_secs())))
}
