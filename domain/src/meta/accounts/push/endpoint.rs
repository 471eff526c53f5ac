//! The allow-list of push services. Endpoints come from browsers: without it anybody could have the worker post anywhere.

use super::PushTarget;
use crate::limits::MAX_PUSH_ENDPOINT_BYTES;

/// The place in `hosts` of the first pattern that allows an endpoint. A pattern is a host, or `*.` and a domain, with
/// `:PORT` if endpoints name one.
pub fn service_of(endpoint: &str, hosts: &[String]) -> Option<usize> {
    let authority = authority(endpoint)?;
    hosts.iter().position(|pattern| match pattern.strip_prefix('*') {
        Some(domain) => authority.ends_with(domain),
        None => authority == pattern,
    })
}

/// Whether this can stand in the allow-list.
pub fn is_host_pattern(pattern: &str) -> bool {
    is_authority(pattern.strip_prefix("*.").unwrap_or(pattern))
}

impl PushTarget {
    /// The host of its endpoint, with the port if it names one.
    pub fn authority(&self) -> &str {
        authority(&self.endpoint).unwrap_or_default()
    }
}

fn authority(endpoint: &str) -> Option<&str> {
    let (authority, path) = endpoint.strip_prefix("https://")?.split_once('/')?;
    let is_plain = endpoint.len() <= MAX_PUSH_ENDPOINT_BYTES && path.bytes().all(|byte| byte.is_ascii_graphic());
    (is_plain && is_authority(authority)).then_some(authority)
}

/// Only what every parser of URLs reads in the same way passes.
fn is_authority(authority: &str) -> bool {
    let (host, port) = authority.split_once(':').unwrap_or((authority, "443"));
    let is_label =
        |label: &str| !label.is_empty() && label.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    host.split('.').all(is_label) && port.parse::<u16>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_https_at_a_listed_host_passes() {
        let hosts = ["one.example", "*.two.example", "three.example:8443"].map(String::from);
        for (at, endpoint) in ["one.example/a:b", "a.b.two.example/w/?t=%2b", "three.example:8443/"].iter().enumerate()
        {
            assert_eq!(service_of(&format!("https://{endpoint}"), &hosts), Some(at));
        }
        for endpoint in [
            "http://one.example/a",
            "https://one.example",
            "https://one.example:8443/a",
            "https://one.example.other.example/a",
            "https://one.example@other.example/a",
            "https://other.example/.two.example/a",
            "https://other.example?.two.example/a",
            "https://other.example#.two.example/a",
            "https://other.example\\.two.example/a",
            "https://other.example:1.two.example/a",
            "https://nottwo.example/a",
            "https://.two.example/a",
            "https://three.example/a",
            "https://one.example/a\r\nb",
            &format!("https://one.example/{}", "a".repeat(MAX_PUSH_ENDPOINT_BYTES)),
        ] {
            assert_eq!(service_of(endpoint, &hosts), None, "{endpoint}");
        }
        assert!(hosts.iter().all(|pattern| is_host_pattern(pattern)));
        assert!(!["", "*", "*.", "*two.example", "https://one.example"].into_iter().any(is_host_pattern));
    }
}
