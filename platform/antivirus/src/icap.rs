//! The ICAP client (RFC 3507). A file is presented as an HTTP response on its way to a browser, which the scanner
//! passes or blocks.

use bytes::{Bytes, BytesMut};

use crate::content::Content;
use crate::scanner::{Verdict, threat_verdict};
use crate::wire::{self, Failure, Reader, Writer, invalid_response};

const MAX_HEADER_LINES: usize = 200;

/// An ICAP service's response to `OPTIONS`.
#[derive(Clone, Debug, Default)]
pub(crate) struct ServiceOptions {
    /// The name of the scanner software.
    pub(crate) name: String,
    /// The `ISTag` header, which changes when the virus signatures change.
    pub(crate) tag: String,
    /// The preview size in bytes, or `None` if the service does not support previews.
    pub(crate) preview: Option<usize>,
}

#[derive(Clone, Copy)]
pub(crate) struct ServiceAddress<'a> {
    pub(crate) host: &'a str,
    pub(crate) service: &'a str,
}

impl ServiceAddress<'_> {
    /// Returns the request line and the headers that all requests have.
    fn head(&self, method: &str) -> String {
        let Self { host, service } = self;
        format!("{method} icap://{host}/{service} ICAP/1.0\r\nHost: {host}\r\nConnection: close\r\n")
    }
}

/// Sends an `OPTIONS` request. Fails if the service does not support `RESPMOD`.
pub(crate) async fn options(
    address: ServiceAddress<'_>,
    (mut reader, mut writer): (Reader, Writer),
) -> Result<ServiceOptions, Failure> {
    wire::send(&mut writer, format!("{}\r\n", address.head("OPTIONS")).as_bytes()).await?;
    let head = wire::await_response(ResponseHead::read(&mut reader, "ICAP/")).await?;
    if head.status != 200 || !head.field("methods").is_some_and(|methods| methods.contains("RESPMOD")) {
        return Err(Failure::Scanner(format!(
            "the ICAP service does not accept files (RESPMOD): it responded with {:?}",
            head.status_line
        )));
    }
    let text = |name| head.field(name).unwrap_or_default().trim_matches('"').to_owned();
    // Limit the preview to 64 KiB, however much the service requests.
    let preview = head.field("preview").and_then(|bytes| bytes.parse().ok()).map(|bytes: usize| bytes.min(64 << 10));
    Ok(ServiceOptions { name: text("service"), tag: text("istag"), preview })
}

/// Streams a file of `size` bytes to the service and returns the verdict.
pub(crate) async fn scan(
    address: ServiceAddress<'_>,
    (mut reader, mut writer): (Reader, Writer),
    preview: Option<usize>,
    size: u64,
    mut content: impl Content,
) -> Result<Verdict, Failure> {
    // The file name is not sent, so that the scanner detects the type from the content.
    let http_request = "GET /file HTTP/1.1\r\nHost: hansard\r\n\r\n";
    let http_response =
        format!("HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\nContent-Length: {size}\r\n\r\n");
    let mut head = address.head("RESPMOD") + "Allow: 204\r\n";
    // Keep at least one byte out of the preview. A scanner that then passes the file without requesting the rest cannot
    // have scanned all of it.
    let preview = preview.map(|bytes| usize::try_from(size - 1).map_or(bytes, |rest| bytes.min(rest)));
    if let Some(bytes) = preview {
        head += &format!("Preview: {bytes}\r\n");
    }
    let (at, body) = (http_request.len(), http_request.len() + http_response.len());
    head += &format!("Encapsulated: req-hdr=0, res-hdr={at}, res-body={body}\r\n\r\n{http_request}{http_response}");
    wire::send(&mut writer, head.as_bytes()).await?;
    let mut rest = Bytes::new();
    if let Some(bytes) = preview {
        let first;
        (first, rest) = read_prefix(&mut content, bytes).await?;
        chunk(&mut writer, first).await?;
        wire::send(&mut writer, &b"0\r\n\r\n"[..]).await?;
        let head = wire::await_response(ResponseHead::read(&mut reader, "ICAP/")).await?;
        if head.status != 100 {
            return Ok(verdict(&mut reader, &head, size).await?.downgrade_if_partial(false));
        }
    }
    let sending = async {
        chunk(&mut writer, rest).await?;
        while let Some(piece) = content.next_chunk().await.map_err(Failure::Content)? {
            chunk(&mut writer, piece).await?;
        }
        wire::send(&mut writer, &b"0\r\n\r\n"[..]).await
    };
    let receiving = async {
        let head = ResponseHead::read(&mut reader, "ICAP/").await?;
        verdict(&mut reader, &head, size).await
    };
    let (verdict, sent_all) = wire::exchange(sending, receiving).await?;
    Ok(verdict.downgrade_if_partial(sent_all))
}

/// Reads the first `bytes` bytes of the file. Also returns the remainder of the last chunk that was read.
async fn read_prefix(content: &mut impl Content, bytes: usize) -> Result<(Bytes, Bytes), Failure> {
    let mut first = BytesMut::with_capacity(bytes);
    loop {
        let wanted = bytes - first.len();
        if wanted == 0 {
            return Ok((first.freeze(), Bytes::new()));
        }
        let Some(mut piece) = content.next_chunk().await.map_err(Failure::Content)? else {
            return Err(Failure::Content(std::io::ErrorKind::UnexpectedEof.into()));
        };
        first.extend_from_slice(&piece.split_to(wanted.min(piece.len())));
        if !piece.is_empty() {
            return Ok((first.freeze(), piece));
        }
    }
}

async fn chunk(writer: &mut Writer, piece: Bytes) -> Result<(), Failure> {
    match piece.len() {
        // An empty chunk would end the body.
        0 => Ok(()),
        length => wire::send_chunk(writer, format!("{length:x}\r\n").as_bytes(), piece, b"\r\n").await,
    }
}

/// Converts a response into a verdict. Status 200 is ambiguous: the body may be the unmodified file, or a page that
/// describes the threat.
async fn verdict(reader: &mut Reader, head: &ResponseHead, size: u64) -> Result<Verdict, Failure> {
    if let Some(header) = head.field("x-infection-found") {
        let part = |name: &str| header.split(';').find_map(|part| part.trim().strip_prefix(name));
        let name = part("Threat=").unwrap_or(header);
        // In the ICAP extensions, type 2 means that the scanner could not unpack the file.
        return Ok(if part("Type=") == Some("2") { Verdict::unscannable(name) } else { threat_verdict(name) });
    }
    if let Some(name) = ["x-virus-id", "x-violations-found", "x-blocked"].iter().find_map(|name| head.field(name)) {
        return Ok(threat_verdict(name));
    }
    match head.status {
        204 => Ok(Verdict::Clean),
        200 => {
            let inner = ResponseHead::read(reader, "HTTP/").await?;
            let is_unmodified = inner.status == 200 && body_has_size(reader, head, size).await?;
            Ok(if is_unmodified { Verdict::Clean } else { Verdict::blocked(&inner.status_line) })
        }
        _ => Err(Failure::Scanner(format!("unexpected response {:?}", head.status_line))),
    }
}

/// Reads the response body, and returns whether it has the same length as the file.
async fn body_has_size(reader: &mut Reader, head: &ResponseHead, size: u64) -> Result<bool, Failure> {
    if !head.field("encapsulated").is_some_and(|parts| parts.contains("res-body")) {
        return Ok(size == 0);
    }
    let mut received = 0;
    loop {
        let line = wire::read_to(reader, b'\n').await?;
        let text = String::from_utf8_lossy(&line);
        let length = text.split(';').next().unwrap_or_default().trim();
        let length = u64::from_str_radix(length, 16).map_err(|_| invalid_response(&line))?;
        if length == 0 || received > size {
            return Ok(received == size);
        }
        wire::skip(reader, length).await?;
        received += length;
        wire::read_to(reader, b'\n').await?;
    }
}

#[derive(Debug, Default)]
struct ResponseHead {
    status_line: String,
    status: u16,
    fields: Vec<(String, String)>,
}

impl ResponseHead {
    async fn read(reader: &mut Reader, protocol: &str) -> Result<Self, Failure> {
        let line = wire::read_to(reader, b'\n').await?;
        let status_line = String::from_utf8_lossy(&line).trim_end().to_owned();
        let status = status_line.split(' ').nth(1).and_then(|status| status.parse().ok());
        let status = status.filter(|_| status_line.starts_with(protocol)).ok_or_else(|| invalid_response(&line))?;
        let mut fields = Vec::new();
        for _ in 0..MAX_HEADER_LINES {
            let line = wire::read_to(reader, b'\n').await?;
            let text = String::from_utf8_lossy(&line);
            match text.trim_end() {
                "" => return Ok(Self { status_line, status, fields }),
                // Skip continuation lines: the first line of a header's value is enough.
                text if text.starts_with([' ', '\t']) => {}
                text => {
                    let (name, value) = text.split_once(':').ok_or_else(|| invalid_response(&line))?;
                    fields.push((name.to_ascii_lowercase(), value.trim().to_owned()));
                }
            }
        }
        Err(Failure::Scanner("the response is too long".to_owned()))
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|(found, _)| found == name).map(|(_, value)| &**value)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::BufReader;

    use super::*;

    /// Returns the verdict that `response` gives for a file of five bytes.
    async fn verdict_of(response: &'static str) -> Option<Verdict> {
        let mut reader: Reader = Box::new(BufReader::new(response.as_bytes()));
        let head = ResponseHead::read(&mut reader, "ICAP/").await.ok()?;
        verdict(&mut reader, &head, 5).await.ok()
    }

    #[tokio::test]
    async fn file_is_clean_only_if_scanner_passes_it_unmodified() {
        const RESPONSE_HEAD: &str =
            "ICAP/1.0 200 OK\r\nEncapsulated: res-hdr=0, res-body=19\r\n\r\nHTTP/1.1 200 OK\r\n\r\n";
        let with_body = |body: &str| -> &'static str { format!("{RESPONSE_HEAD}{body}").leak() };
        assert_eq!(verdict_of("ICAP/1.0 204 Unmodified\r\n\r\n").await, Some(Verdict::Clean));
        assert_eq!(verdict_of(with_body("2\r\nhe\r\n3;x\r\nllo\r\n0\r\n\r\n")).await, Some(Verdict::Clean));
        for wrong_body in ["0\r\n\r\n", "2\r\nhe\r\n0\r\n\r\n", "6\r\nhello!\r\n0\r\n\r\n"] {
            assert_eq!(
                verdict_of(with_body(wrong_body)).await,
                Some(Verdict::blocked("HTTP/1.1 200 OK")),
                "{wrong_body}"
            );
        }
        let found = "ICAP/1.0 200 OK\r\nX-Infection-Found: Type=0; Resolution=2; Threat=Some.Virus;\r\n\t-\r\n\r\n";
        assert_eq!(verdict_of(found).await, Some(Verdict::Infected("Some.Virus".to_owned())));
        let deep = "ICAP/1.0 200 OK\r\nX-Infection-Found: Type=2; Resolution=0; Threat=Too deep;\r\n\r\n";
        assert_eq!(verdict_of(deep).await, Some(Verdict::Unscannable("Too deep".to_owned())));
        for invalid in
            ["", "ICAP/1.0 500 Server error\r\n\r\n", "HTTP/1.1 204 x\r\n\r\n", "ICAP/1.0 204 x\r\nX", "x\r\n\r\n"]
        {
            assert_eq!(verdict_of(invalid).await, None, "{invalid:?}");
        }
        assert_eq!(verdict_of(with_body("x\r\n")).await, None);
    }
}
