//! Sends one HTTP request to a router over its own connection, which can be broken on purpose.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::rig::router_http;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Request<'a> {
    pub(super) method: &'a str,
    pub(super) path: &'a str,
    pub(super) headers: &'a [(&'a str, String)],
    pub(super) body: &'a [u8],
    /// Breaks the connection after this many bytes of the body.
    pub(super) breaks_after: Option<usize>,
}

#[derive(Debug)]
pub(super) struct Response {
    pub(super) code: u16,
    pub(super) headers: BTreeMap<String, String>,
    pub(super) body: Vec<u8>,
}

/// Sends a request to a router with a user's token. After an error, the outcome is unknown.
pub(super) async fn send_request(router: usize, token: &str, request: Request<'_>) -> Result<Response> {
    timeout(RESPONSE_TIMEOUT, send_without_timeout(router, token, request)).await.context("no response in time")?
}

async fn send_without_timeout(router: usize, token: &str, request: Request<'_>) -> Result<Response> {
    let site = router_http(router);
    let mut stream = TcpStream::connect(&site).await?;
    let Request { method, path, headers, body, breaks_after } = request;
    let mut head = format!(
        "{method} {path} HTTP/1.1\r\nhost: {site}\r\nauthorization: Bearer {token}\r\ntus-resumable: 1.0.0\r\n\
         connection: close\r\ncontent-length: {}\r\n",
        body.len()
    );
    headers.iter().for_each(|(name, value)| head += &format!("{name}: {value}\r\n"));
    stream.write_all(format!("{head}\r\n").as_bytes()).await?;
    stream.write_all(&body[..breaks_after.unwrap_or(body.len())]).await?;
    ensure!(breaks_after.is_none(), "the connection was broken on purpose");
    let mut response = vec![];
    stream.read_to_end(&mut response).await?;
    parse_response(&response, method == "HEAD")
}

/// Parses a response that ended with its connection. Fails if the response is incomplete.
fn parse_response(response: &[u8], is_head: bool) -> Result<Response> {
    let end = response.windows(4).position(|four| four == b"\r\n\r\n").context("the response has no headers")?;
    let head = std::str::from_utf8(&response[..end])?;
    let mut lines = head.lines();
    let code =
        lines.next().and_then(|line| line.split(' ').nth(1)).context("the response has no status code")?.parse()?;
    let header = |line: &str| line.split_once(':').map(|(name, value)| (name.to_lowercase(), value.trim().to_owned()));
    let headers: BTreeMap<String, String> = lines.filter_map(header).collect();
    let body = response[end + 4..].to_vec();
    if let Some(length) = headers.get("content-length").filter(|_| !is_head) {
        ensure!(body.len() == length.parse::<usize>()?, "the response is truncated");
    }
    Ok(Response { code, headers, body })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncated_response_is_rejected() {
        let complete = b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nUpload-Offset: 7\r\n\r\nabc";
        let response = parse_response(complete, false).unwrap();
        assert_eq!((response.code, &*response.body, &*response.headers["upload-offset"]), (200, &b"abc"[..], "7"));
        assert!(
            parse_response(&complete[..complete.len() - 1], false).is_err()
                && parse_response(&complete[..20], false).is_err()
        );
        assert!(parse_response(b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\n", true).is_ok());
    }
}
