//! Queries a node's metrics and health listener.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum size of a health probe's response, including headers.
const MAX_PROBE_RESPONSE: usize = 4_096;

fn connect(address: &str) -> Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&format!("{address}:7401").parse()?, RESPONSE_TIMEOUT)?;
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    Ok(stream)
}

pub(crate) fn metrics(address: &str) -> Result<String> {
    let mut stream = connect(address)?;
    stream.write_all(format!("GET /metrics HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").as_bytes())?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    ensure!(text.starts_with("HTTP/1.1 200"), "{address} returned an unexpected response");
    Ok(text)
}

/// A node's metric that has no labels.
pub(crate) fn metric(address: &str, name: &str) -> Result<f64> {
    let text = metrics(address)?;
    let mut lines = text.lines().filter(|line| !line.starts_with('#'));
    let value = lines.find_map(|line| line.split_once(name)?.1.strip_prefix(' '));
    Ok(value.with_context(|| format!("{address} has no metric {name}"))?.trim().parse()?)
}

/// A health probe whose connection stays open.
#[derive(Debug)]
pub(crate) struct HealthProbe(TcpStream);

impl HealthProbe {
    pub(crate) fn send(address: &str) -> Result<Self> {
        let mut stream = connect(address)?;
        stream.write_all(format!("GET /livez HTTP/1.1\r\nHost: {address}\r\n\r\n").as_bytes())?;
        Ok(Self(stream))
    }

    /// Whether a response arrives in time. A closed connection does not count.
    pub(crate) fn responds_within(&mut self, within: Duration) -> Result<bool> {
        self.0.set_read_timeout(Some(within))?;
        Ok(self.0.read(&mut [0; MAX_PROBE_RESPONSE]).is_ok_and(|bytes| bytes > 0))
    }
}
