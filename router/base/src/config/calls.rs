//! Settings for video calls: the meeting provider, and the meeting links that are allowed.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{Hidden, is_loopback_host};

/// The part of `call_url` that is replaced with a meeting's name.
const PLACEHOLDER: &str = "{meeting}";
/// The alphabet of meeting names. It is lower case because Jitsi folds case, and has no digits or vowels so that no
/// content rule finds a number or a word in a name.
const LETTERS: &[u8; 16] = b"bcdfghjkmnpqrstv";
/// The length of a meeting name. Each letter encodes four bits.
const NAME_LETTERS: usize = 24;
/// The minimum length of the Jitsi secret, as RFC 7518 requires for HS256. Every participant receives a token, which
/// they could use to brute-force a short secret.
const SECRET_BYTES: usize = 32;

/// The call settings. Calls are disabled if neither `url` nor `link_hosts` is set.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct CallConfig {
    /// The URL template for new meetings, in which `{meeting}` stands for the meeting's name.
    pub url: Option<String>,
    /// The hosts for which users may supply their own meeting links. A leading `*.` matches all subdomains.
    pub link_hosts: Vec<String>,
    /// Whether calls are also allowed in rooms with external users.
    pub with_outsiders: bool,
    /// The `app_id` of the Jitsi server at `url`, if that server requires tokens.
    pub jitsi_app_id: String,
    /// The Jitsi server's `app_secret`.
    pub jitsi_secret: Hidden,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallConfigError {
    #[error(
        "invalid call_url {0}: expected an https URL with {{meeting}} once after the host, such as \
         https://meet.example.com/{{meeting}}"
    )]
    Url(String),
    #[error("invalid call_link_hosts entry {0:?}: expected a host name, such as teams.microsoft.com or *.zoom.us")]
    Host(String),
    #[error(
        "Jitsi tokens require call_url, call_jitsi_app_id, and a call_jitsi_secret of at least {SECRET_BYTES} bytes"
    )]
    Tokens,
}

impl CallConfig {
    pub(super) fn check(&self) -> Result<(), CallConfigError> {
        if let Some(url) = &self.url {
            let has_one_host = self.provider().is_some() && self.provider() == host_of(&url.replace(PLACEHOLDER, "b"));
            if url.matches(PLACEHOLDER).count() != 1 || !has_one_host {
                return Err(CallConfigError::Url(url.clone()));
            }
        }
        if let Some(host) = self.link_hosts.iter().find(|host| !is_host_name(host.strip_prefix("*.").unwrap_or(host))) {
            return Err(CallConfigError::Host(host.clone()));
        }
        match (self.jitsi_app_id.len(), self.jitsi_secret.0.len(), &self.url) {
            (0, 0, _) | (1.., SECRET_BYTES.., Some(_)) => Ok(()),
            _ => Err(CallConfigError::Tokens),
        }
    }

    /// Returns the host on which new meetings are created.
    pub fn provider(&self) -> Option<String> {
        host_of(&self.url.as_ref()?.replace(PLACEHOLDER, "a"))
    }

    /// Returns the link of the meeting whose name is derived from `ids`.
    pub fn new_link(&self, ids: &[&[u8; 16]]) -> Option<String> {
        Some(self.url.as_ref()?.replace(PLACEHOLDER, &Self::meeting_name(ids)))
    }

    /// Derives a meeting name from `ids`. The result does not depend on the settings.
    pub fn meeting_name(ids: &[&[u8; 16]]) -> String {
        let hash = ids.iter().fold(Sha256::new_with_prefix("hansard meeting"), Digest::chain_update).finalize();
        hash[..NAME_LETTERS].iter().map(|byte| char::from(LETTERS[usize::from(byte & 15)])).collect()
    }

    /// Returns Jitsi's name for the meeting (the last path segment), if the link was built by [`Self::new_link`].
    pub fn meeting_of<'a>(&self, link: &'a str) -> Option<&'a str> {
        let (prefix, suffix) = self.url.as_ref()?.split_once(PLACEHOLDER)?;
        let name = link.strip_prefix(prefix)?.strip_suffix(suffix)?;
        let is_ours = name.len() == NAME_LETTERS && name.bytes().all(|letter| LETTERS.contains(&letter));
        link.split(['?', '#']).next()?.trim_end_matches('/').rsplit('/').next().filter(|_| is_ours)
    }

    /// Returns whether users may supply this link. Links built by [`Self::new_link`] are refused, since they would give
    /// the user a token for another room's meeting.
    pub fn allows_custom_link(&self, link: &str) -> bool {
        let Some(host) = host_of(link).filter(|_| self.meeting_of(link).is_none()) else { return false };
        self.link_hosts.iter().map(|allowed| allowed.to_ascii_lowercase()).any(|allowed| {
            match allowed.strip_prefix('*') {
                Some(suffix) => host.ends_with(suffix),
                None => host == allowed,
            }
        })
    }
}

/// Returns a link's host, provided that the link is https or loopback, and that no browser could parse it as another
/// host.
fn host_of(link: &str) -> Option<String> {
    let (scheme, rest) = link.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, "0"));
    let is_safe = scheme == "https" || (scheme == "http" && is_loopback_host(host));
    let is_plain =
        is_host_name(host) && port.parse::<u16>().is_ok() && link.bytes().all(|byte| byte.is_ascii_graphic());
    (is_safe && is_plain).then(|| host.to_ascii_lowercase())
}

fn is_host_name(host: &str) -> bool {
    host.split('.')
        .all(|label| !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(url: &str, hosts: &[&str]) -> CallConfig {
        CallConfig {
            url: Some(url.to_owned()),
            link_hosts: hosts.iter().map(ToString::to_string).collect(),
            ..CallConfig::default()
        }
    }

    #[test]
    fn custom_links_are_limited_to_allowed_hosts() {
        let calls = config("https://meet.example/acme-{meeting}#config.a=1", &["*.Zoom.example", "meet.example"]);
        for link in [
            "https://us02web.zoom.example/j/1?pwd=a.1",
            "https://MEET.example/l/19%3am%40thread.v2/0?context={\"a\":1}",
        ] {
            assert!(calls.allows_custom_link(link), "{link}");
        }
        let generated = calls.new_link(&[&[1; 16]]).unwrap();
        assert_eq!(format!("https://meet.example/{}#config.a=1", calls.meeting_of(&generated).unwrap()), generated);
        for link in [
            &generated,
            "http://a.zoom.example/",
            "https://notzoom.example/",
            "https://a.zoom.example.other.example/",
            "https://meet.example:1@other.example/",
            "https://other.example\\.zoom.example/",
            "https://other.example#.zoom.example",
            "https://meet.example/a and more",
            "javascript://meet.example/%0a1",
        ] {
            assert!(!calls.allows_custom_link(link), "{link}");
        }
    }

    #[test]
    fn hosts_in_the_manual_allow_ordinary_meeting_links() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/administer/calls.md");
        let page = std::fs::read_to_string(page).unwrap();
        let setting = page.lines().find(|line| line.starts_with("call_link_hosts = ")).unwrap();
        let hosts: Vec<&str> = setting.split('"').skip(1).step_by(2).collect();
        let calls = config("https://meet.example/{meeting}", &hosts);
        assert_eq!(calls.check(), Ok(()));
        for link in [
            "https://zoom.us/j/123456789",
            "https://us02web.zoom.us/j/123456789",
            "https://teams.microsoft.com/meet/123",
            "https://teams.cloud.microsoft/meet/123",
            "https://meet.google.com/abc-defg-hij",
            "https://example.webex.com/meet/ann",
        ] {
            assert!(calls.allows_custom_link(link), "{link}");
        }
    }

    #[test]
    fn invalid_call_settings_are_refused() {
        for url in ["https://meet.example/", "http://meet.example/{meeting}", "https://{meeting}.example", "{meeting}"]
        {
            assert_eq!(config(url, &[]).check(), Err(CallConfigError::Url(url.to_owned())));
        }
        let url = "https://meet.example:8443/{meeting}";
        for host in ["*", "*zoom.example", "https://zoom.example"] {
            assert_eq!(config(url, &[host]).check(), Err(CallConfigError::Host(host.to_owned())));
        }
        let signed = |bytes| CallConfig {
            jitsi_app_id: "chat".into(),
            jitsi_secret: Hidden("s".repeat(bytes)),
            ..config(url, &[])
        };
        assert_eq!([31, 32].map(|bytes| signed(bytes).check()), [Err(CallConfigError::Tokens), Ok(())]);
    }
}
