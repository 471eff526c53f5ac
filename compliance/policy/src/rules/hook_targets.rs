//! The `[[webhook_targets]]` and `[[link_preview_hosts]]` sections of a policy file: the servers to which webhooks may
//! send messages, and those from which link previews are fetched.

use hansard_domain::limits::{MAX_HOOK_TARGETS, MAX_TARGET_NETWORKS};
use hansard_domain::meta::compliance::policy::{HookTarget, HostPattern};
use hansard_domain::{Host, Network, UrlError};
use serde::Deserialize;
use toml::Spanned;

use super::format::{list, quoted};
use super::text::{Draft, Name, TextError};

const INVALID_HOST: &str = "expected a host such as ci.example.com, *.example.com, 192.0.2.1 or [2001:db8::1], without \
                            a scheme, port or path; set the port with `port`";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    host: Name,
    #[serde(default)]
    port: Option<Spanned<i64>>,
    #[serde(default)]
    networks: Vec<Name>,
    #[serde(default)]
    allow_http: bool,
    #[serde(default)]
    internal: bool,
}

/// Converts the sections named `key` into targets.
pub(super) fn targets(draft: &Draft, key: &str, entries: &[Entry]) -> Result<Vec<HookTarget>, TextError> {
    if let Some(excess) = entries.get(MAX_HOOK_TARGETS) {
        let what = key.replace('_', " ");
        let why = format!("a policy can have at most {MAX_HOOK_TARGETS} {what}; combine hosts with `*.`");
        return Err(draft.invalid_name(&excess.host, &why));
    }
    let mut targets: Vec<HookTarget> = Vec::new();
    for entry in entries {
        let target = target(draft, entry)?;
        if targets.iter().any(|earlier| earlier.duplicates(&target)) {
            return Err(draft.invalid_name(&entry.host, "an earlier target has the same host and port; merge the two"));
        }
        targets.push(target);
    }
    Ok(targets)
}

fn target(draft: &Draft, entry: &Entry) -> Result<HookTarget, TextError> {
    // The error omits the value, which may be a pasted URL with a secret.
    let host: HostPattern =
        entry.host.get_ref().parse().map_err(|_| draft.error_at(entry.host.span().start, INVALID_HOST))?;
    let port = entry.port.as_ref().map(|port| {
        let valid = u16::try_from(*port.get_ref()).ok().filter(|port| *port != 0);
        valid.ok_or_else(|| draft.error_at(port.span().start, &UrlError::Port.to_string()))
    });
    if let Some(excess) = entry.networks.get(MAX_TARGET_NETWORKS) {
        return Err(draft.invalid_name(excess, &format!("a target can have at most {MAX_TARGET_NETWORKS} networks")));
    }
    let network =
        |text: &Name| text.get_ref().parse::<Network>().map_err(|error| draft.invalid_name(text, &error.to_string()));
    let mut networks: Vec<Network> = entry.networks.iter().map(network).collect::<Result<_, _>>()?;
    // An operator who lists an address means it to be reachable, whether or not it is public.
    if let HostPattern::Exact(Host::Address(address)) = &host {
        if networks.is_empty() {
            networks.push(Network::single(*address));
        } else if !networks.iter().any(|network| network.contains(*address)) {
            return Err(draft.invalid_name(&entry.host, "this address is not in `networks`; omit that key"));
        }
    }
    Ok(HookTarget { host, port: port.transpose()?, networks, allow_http: entry.allow_http, internal: entry.internal })
}

/// Formats a target as a section named `key`. It includes the defaults, so that an approver sees them.
pub(super) fn section(key: &str, HookTarget { host, port, networks, allow_http, internal }: &HookTarget) -> String {
    let (host, networks) = (quoted(&host.to_string()), list(networks.iter().map(ToString::to_string)));
    let port = port.map_or_else(String::new, |port| format!("\nport = {port}"));
    format!(
        "\n[[{key}]]\nhost = {host}{port}\nnetworks = {networks}\nallow_http = {allow_http}\n\
         internal = {internal}"
    )
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::compliance::policy::Policy;

    use super::*;
    use crate::rules::write;

    const TEXT: &str = r#"[[webhook_targets]]
host = "*.Corp.example.com"
port = 8080
networks = ["10.0.0.0/8", "fd00::1"]
allow_http = true
internal = true

[[webhook_targets]]
host = "[2001:db8::1]"

[[webhook_targets]]
host = "example.org"
"#;

    fn read(text: &str) -> Result<Policy, TextError> {
        Draft::read(text).and_then(|draft| draft.resolve(|_| None, |_| None))
    }

    #[test]
    fn targets_round_trip_with_their_defaults() {
        let policy = read(TEXT).expect("a policy");
        let [corp, address, vendor] = &policy.spec().hook_targets[..] else { panic!("three targets") };
        assert_eq!((&corp.host, corp.port), (&HostPattern::Subdomains("corp.example.com".into()), Some(8080)));
        assert_eq!((corp.allow_http, corp.internal, corp.networks.len()), (true, true, 2));
        assert_eq!(address.networks, [Network::v6([0x2001, 0xdb8, 0, 0, 0, 0, 0, 1], 128)]);
        assert_eq!((vendor.port, vendor.allow_http, vendor.internal, vendor.networks.len()), (None, false, false, 0));
        let written = write(&policy, |_| String::new(), |_| String::new());
        assert_eq!(read(&written), Ok(policy), "{written}");
    }

    #[test]
    fn link_preview_hosts_round_trip_and_allow_no_webhooks() {
        let policy = read(&TEXT.replace("webhook_targets", "link_preview_hosts")).expect("a policy");
        assert_eq!((policy.spec().preview_hosts.len(), policy.spec().hook_targets.len()), (3, 0));
        let written = write(&policy, |_| String::new(), |_| String::new());
        assert_eq!(read(&written), Ok(policy), "{written}");
    }

    // Promise manual-works.
    #[test]
    fn target_errors_report_line_key_and_remedy() {
        for (from, to, line, key, expected) in [
            ("example.org", "https://example.org/secret", 12, "host", "without a scheme, port or path"),
            ("example.org", "*", 12, "host", "*.example.com"),
            ("example.org", "[2001:db8:0::1]", 12, "host", "the same host and port"),
            ("*.Corp.example.com", "192.0.2.1", 2, "host", "not in `networks`"),
            ("8080", "0", 3, "port", "1 to 65535"),
            ("8080", "65536", 3, "port", "1 to 65535"),
            ("10.0.0.0/8", "10.1.2.3/8", 4, "networks", "write 10.0.0.0/8"),
            ("10.0.0.0/8", "intranet", 4, "networks", "expected a network"),
            ("allow_http", "http", 5, "http", "`allow_http`"),
        ] {
            let error = read(&TEXT.replacen(from, to, 1)).expect_err(to);
            assert_eq!((error.line, &error.key[..]), (line, key), "{error}");
            assert!(error.why.contains(expected) && !error.why.contains("secret"), "{error}");
        }
        let many = "[[webhook_targets]]\nhost = \"example.org\"\n".repeat(MAX_HOOK_TARGETS + 1);
        assert!(read(&many).expect_err("too many").why.contains("webhook targets"));
    }
}
