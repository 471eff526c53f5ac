//! A minimal HTTP client over a raw TCP socket.

use std::collections::BTreeMap;

use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::client::TIMEOUT;

#[derive(Debug)]
pub(crate) struct HttpResponse {
    pub(crate) code: u16,
    /// The headers by lower-case name. Repeated headers are joined with newlines.
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: String,
}

impl HttpResponse {
    /// Parses the body as JSON. Returns null if it is not valid JSON.
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    pub(crate) fn reason(&self) -> String {
        self.json()["details"][0]["reason"].as_str().unwrap_or_default().to_owned()
    }
}

/// Sends a request and reads the whole response. `start` is the method and path, such as `GET /`.
pub(crate) async fn send_request(address: &str, start: &str, headers: &[(&str, &str)], body: &str) -> HttpResponse {
    let mut stream = begin(address, start, headers, body.len()).await;
    // Ignore write errors: a server may respond before it has read the whole body.
    let _ = stream.write_all(body.as_bytes()).await;
    let mut bytes = Vec::new();
    tokio::time::timeout(TIMEOUT, stream.read_to_end(&mut bytes))
        .await
        .expect("the response arrives in time")
        .expect("the response can be read");
    let text = String::from_utf8(bytes).unwrap();
    let (head, body) = text.split_once("\r\n\r\n").expect("the response has a head");
    let mut lines = head.lines();
    let code = lines.next().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
    let mut headers = BTreeMap::<String, String>::new();
    for (name, value) in lines.filter_map(|line| line.split_once(": ")) {
        let all = headers.entry(name.to_ascii_lowercase()).or_default();
        if !all.is_empty() {
            all.push('\n');
        }
        all.push_str(value);
    }
    HttpResponse { code, headers, body: body.to_owned() }
}

/// Sends only a request's head, with a `content-length` of `length`.
pub(crate) async fn begin(address: &str, start: &str, headers: &[(&str, &str)], length: usize) -> TcpStream {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let more: String = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    let host =
        if headers.iter().any(|(name, _)| *name == "host") { String::new() } else { format!("host: {address}\r\n") };
    let head = format!("{start} HTTP/1.1\r\n{host}connection: close\r\ncontent-length: {length}\r\n{more}\r\n");
    stream.write_all(head.as_bytes()).await.unwrap();
    stream
}
