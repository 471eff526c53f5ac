//! A minimal HTTP client for the routers' endpoints.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::TcpStream;

use crate::layout::{ROUTER_HTTP_PORT, router_name};

/// Sends JSON with one more header. Returns the response's status, if it has one, and its body.
pub(crate) async fn request(
    router: usize,
    (method, path): (&str, &str),
    header: &str,
    body: &str,
) -> io::Result<(Option<u16>, String)> {
    let address = format!("{}:{ROUTER_HTTP_PORT}", router_name(router));
    let request = format!(
        "{method} {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\ncontent-type: application/json\r\n\
         {header}\r\ncontent-length: {}\r\n\r\n{body}",
        body.len(),
    );
    let mut stream = TcpStream::connect(address.as_str()).await?;
    stream.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    stream.read_to_string(&mut response).await?;
    let status = response.split(' ').nth(1).and_then(|status| status.parse().ok());
    Ok((status, response.split_once("\r\n\r\n").map_or("", |(_, body)| body).to_owned()))
}
