//! The allow-list of push services. Browsers supply the endpoints, so without the list any user could make the worker
//! post to any URL.

use crate::limits::MAX_PUSH_ENDPOINT_BYTES;
use crate::meta::model::push::PushTarget;

/// Returns the index of the first pattern in `hosts` that allows the endpoint. A pattern is a host, or `*.` and a
/// domain, followed by `:PORT` if the endpoints have a port.
pub fn service_of(endpoint: &str, hosts: &[String]) -> Option<usize> {
    let authority = authority(endpoint)?;
    hosts.iter().position(|pattern| match pattern.strip_prefix('*') {
        Some(domain) => authority.ends_with(domain),
        None => authority == pattern,
    })
}

pub fn is_host_pattern(pattern: &str) -> bool {
    is_authority(pattern.strip_prefix("*.").unwrap_or(pattern))
}

impl PushTarget {
    /// Returns the endpoint's host, and its port if it has one.
    pub fn authority(&self) -> &str {
        authority(&self.endpoint).unwrap_or_default()
    }
}

fn authority(endpoint: &str) -> Option<&str> {
    let (authority, path) = endpoint.strip_prefix("https://")?.split_once('/')?;
    let is_plain = endpoint.len() <= MAX_PUSH_ENDPOINT_BYTES && path.bytes().all(|byte| byte.is_ascii_graphic());
    (is_plain && is_authority(authority)).then_some(authority)
}

/// Accepts only a host and port that all URL parsers interpret the same way.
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
    fn only_https_endpoints_on_listed_hosts_are_allowed() {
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
