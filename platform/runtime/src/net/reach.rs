//! The `reach` setting, which maps the addresses that nodes advertise to the addresses that this process connects to.
//!
//! A caller sends the entry that it used in its `user-agent`, and the node compares it with its own advertised address.
//! So an entry that leads to the wrong node is refused for every caller and method, with an error that names the entry.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use tonic::Status;
use tonic::metadata::{MetadataMap, MetadataValue};

use super::{BoxFuture, BoxIo, Listener, Transport};

/// The text that precedes the entry in a `user-agent`.
const AGENT: &str = "hansard (reach ";
/// The response header that marks a refusal caused by a wrong entry.
const WRONG_REACH: &str = "hansard-wrong-reach";

#[derive(Debug, thiserror::Error)]
pub enum ReachError {
    #[error("invalid reach entry {0:?}: expected ADVERTISED=HOST:PORT, such as node3.example.com:7400=10.1.0.7:7400")]
    Malformed(String),
    #[error("reach has two entries for {0}; remove one")]
    Duplicate(String),
}

/// A transport that redirects advertised addresses according to the `reach` setting.
pub struct Reach {
    inner: Arc<dyn Transport>,
    redirects: BTreeMap<String, String>,
}

impl Reach {
    /// Wraps `inner`. Each entry is `ADVERTISED=HOST:PORT`.
    pub fn new(inner: Arc<dyn Transport>, entries: &[String]) -> Result<Self, ReachError> {
        let mut redirects = BTreeMap::new();
        for entry in entries {
            let sides = entry.split_once('=').map(|(advertised, target)| (advertised.trim(), target.trim()));
            let Some((advertised, target)) =
                sides.filter(|(advertised, target)| is_address(advertised) && is_address(target))
            else {
                return Err(ReachError::Malformed(entry.clone()));
            };
            if redirects.insert(advertised.to_owned(), target.to_owned()).is_some() {
                return Err(ReachError::Duplicate(advertised.to_owned()));
            }
        }
        Ok(Self { inner, redirects })
    }
}

impl Transport for Reach {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        self.inner.connect(self.redirect_for(address).unwrap_or(address))
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.inner.listen(address)
    }

    fn redirect_for(&self, address: &str) -> Option<&str> {
        self.redirects.get(address).map(String::as_str)
    }
}

fn is_address(text: &str) -> bool {
    let is_host = |host: &str| {
        let inside_brackets = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        let is_name = !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-._".contains(&b));
        inside_brackets.map_or(is_name, |ip| ip.parse::<std::net::Ipv6Addr>().is_ok())
    };
    text.rsplit_once(':').is_some_and(|(host, port)| is_host(host) && port.parse::<u16>().is_ok_and(|port| port != 0))
}

/// Returns the `user-agent` for calls to `advertised` that are redirected to `target`.
pub(super) fn user_agent(advertised: &str, target: &str) -> String {
    format!("{AGENT}{advertised}={target})")
}

/// Refuses a call whose `reach` entry is for an address other than `advertised`, the address of this node (`name`).
///
/// # Errors
/// Returns a `FAILED_PRECONDITION` status that names the entry.
pub fn check_reach(headers: &MetadataMap, name: &str, advertised: &str) -> Result<(), Status> {
    let entry = || headers.get("user-agent")?.to_str().ok()?.strip_prefix(AGENT)?.split_once(')')?.0.split_once('=');
    let Some((intended, target)) = entry().filter(|(intended, _)| *intended != advertised) else { return Ok(()) };
    let mut refusal = Status::failed_precondition(format!(
        "the entry \"{intended}={target}\" of the setting reach leads to {name}, which advertises {advertised}: correct \
         the entry, or the gateway at {target}"
    ));
    refusal.metadata_mut().insert(WRONG_REACH, MetadataValue::from_static("1"));
    Err(refusal)
}

/// Returns whether `status` is a refusal from [`check_reach`]. Retrying does not help until an operator corrects the
/// setting.
pub fn is_wrong_reach(status: &Status) -> bool {
    status.metadata().contains_key(WRONG_REACH)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::TcpTransport;

    fn reach(entries: &[&str]) -> Result<Reach, String> {
        let entries: Vec<String> = entries.iter().map(ToString::to_string).collect();
        Reach::new(Arc::new(TcpTransport), &entries).map_err(|error| error.to_string())
    }

    // Promise bad-input-is-refused.
    #[test]
    fn malformed_and_duplicate_entries_are_rejected() {
        let good = reach(&["n3.acme:7400 = 10.1.0.7:7400", "[fd00::1]:7400=[::1]:1"]).unwrap();
        assert_eq!(good.redirect_for("n3.acme:7400"), Some("10.1.0.7:7400"));
        assert_eq!(good.redirect_for("10.1.0.7:7400"), None);
        for bad in ["n3:7400", "n3=m:1", "n3:1=m", "n3:1=:1", "n3:1=m:0", "n3:1=http://m:1", "a:1=b:1=c:1", ""] {
            assert!(reach(&[bad]).err().unwrap().contains(&format!("{bad:?}")), "{bad}");
        }
        assert!(reach(&["a:1=b:1", "a:1=c:1"]).err().unwrap().contains("two entries for a:1"));
    }
}
