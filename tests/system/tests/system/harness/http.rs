//! Reads a process's health probes and metrics over plain HTTP.

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::Duration,
};

/// Sends a GET for `path` to the host of `url`, and returns the response's head and body. Returns `None` if the request
/// fails.
pub fn get(url: &str, path: &str) -> Option<String> {
    let address = url.trim_start_matches("http://").split('/').next()?;
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(10))).ok()?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    Some(response)
}

/// Returns whether a process reports that it is ready, which means caught up and not draining.
pub fn ready(url: &str) -> bool {
    get(url, "/readyz").is_some_and(|response| response.starts_with("HTTP/1.1 200"))
}

/// Returns the sum of a metric's samples. If `name` includes labels, they must be the sample's complete label set.
pub fn metric(url: &str, name: &str) -> u64 {
    let text = get(url, "/metrics").expect("metrics");
    let starts = |rest: &str| rest.starts_with(' ') || rest.starts_with('{');
    let samples = text.lines().filter(|line| line.strip_prefix(name).is_some_and(starts));
    samples.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum::<f64>() as u64
}
