//! Where the company holds its calls, and which links lead there.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{Hidden, is_loopback_host};

/// What a meeting's name replaces in `call_url`.
const PLACEHOLDER: &str = "{meeting}";
/// Jitsi folds case; and without digits and vowels no content rule finds a number or a word in a name.
const LETTERS: &[u8; 16] = b"bcdfghjkmnpqrstv";
/// Letters of a meeting's name, of four bits each.
const NAME_LETTERS: usize = 24;
/// Everybody who joins gets a token, on which they could try short secrets. RFC 7518 asks HS256 for as many bytes.
const SECRET_BYTES: usize = 32;

/// The settings of calls. Without `url` and `link_hosts` there are none.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct CallConfig {
    /// The link of a new meeting, with `{meeting}` in the place of its name.
    pub url: Option<String>,
    /// The hosts of meetings whose links people may bring. `*.` in front stands for all below a name.
    pub link_hosts: Vec<String>,
    /// Rooms with people from outside have calls, too.
    pub with_outsiders: bool,
    /// The `app_id` of the Jitsi at `url`, if it asks for tokens.
    pub jitsi_app_id: String,
    /// Its `app_secret`.
    pub jitsi_secret: Hidden,
}

/// What is wrong with the settings of calls.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallConfigError {
    /// No link can be made of it.
    #[error(
        "invalid call_url {0}: expected an https URL with {{meeting}} once after the host, such as \
         https://meet.example.com/{{meeting}}"
    )]
    Url(String),
    /// It is more or less than a host.
    #[error("invalid call_link_hosts entry {0:?}: expected a host name, such as teams.microsoft.com or *.zoom.us")]
    Host(String),
    /// No token can be made, or no safe one.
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
        if let Some(host) = self.link_hosts.iter().find(|host| !is_name(host.strip_prefix("*.").unwrap_or(host))) {
            return Err(CallConfigError::Host(host.clone()));
        }
        match (self.jitsi_app_id.len(), self.jitsi_secret.0.len(), &self.url) {
            (0, 0, _) | (1.., SECRET_BYTES.., Some(_)) => Ok(()),
            _ => Err(CallConfigError::Tokens),
        }
    }

    /// The host at which new meetings are made.
    pub fn provider(&self) -> Option<String> {
        host_of(&self.url.as_ref()?.replace(PLACEHOLDER, "a"))
    }

    /// The link of the meeting whose name these ids give.
    pub fn new_link(&self, ids: &[&[u8; 16]]) -> Option<String> {
        Some(self.url.as_ref()?.replace(PLACEHOLDER, &Self::meeting_name(ids)))
    }

    /// The meeting name that these ids give. It does not depend on the settings.
    pub fn meeting_name(ids: &[&[u8; 16]]) -> String {
        let hash = ids.iter().fold(Sha256::new_with_prefix("hansard meeting"), Digest::chain_update).finalize();
        hash[..NAME_LETTERS].iter().map(|byte| char::from(LETTERS[usize::from(byte & 15)])).collect()
    }

    /// What Jitsi calls the meeting, which is the last part of the path, if the link is one of [`Self::new_link`].
    pub fn meeting_of<'a>(&self, link: &'a str) -> Option<&'a str> {
        let (before, behind) = self.url.as_ref()?.split_once(PLACEHOLDER)?;
        let name = link.strip_prefix(before)?.strip_suffix(behind)?;
        let is_ours = name.len() == NAME_LETTERS && name.bytes().all(|letter| LETTERS.contains(&letter));
        link.split(['?', '#']).next()?.trim_end_matches('/').rsplit('/').next().filter(|_| is_ours)
    }

    /// Whether people may bring this link. One of [`Self::new_link`] would get them a token for another room's meeting.
    pub fn takes_own_link(&self, link: &str) -> bool {
        let Some(host) = host_of(link).filter(|_| self.meeting_of(link).is_none()) else { return false };
        self.link_hosts.iter().map(|allowed| allowed.to_ascii_lowercase()).any(|allowed| {
            match allowed.strip_prefix('*') {
                Some(suffix) => host.ends_with(suffix),
                None => host == allowed,
            }
        })
    }
}

/// The host of a link that is encrypted or local, and that no browser could read as that of another host.
fn host_of(link: &str) -> Option<String> {
    let (scheme, rest) = link.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, "0"));
    let is_safe = scheme == "https" || (scheme == "http" && is_loopback_host(host));
    let is_plain = is_name(host) && port.parse::<u16>().is_ok() && link.bytes().all(|byte| byte.is_ascii_graphic());
    (is_safe && is_plain).then(|| host.to_ascii_lowercase())
}

fn is_name(host: &str) -> bool {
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
    fn own_links_lead_to_the_named_hosts_alone() {
        let calls = config("https://meet.example/acme-{meeting}#config.a=1", &["*.Zoom.example", "meet.example"]);
        for link in [
            "https://us02web.zoom.example/j/1?pwd=a.1",
            "https://MEET.example/l/19%3am%40thread.v2/0?context={\"a\":1}",
        ] {
            assert!(calls.takes_own_link(link), "{link}");
        }
        let made = calls.new_link(&[&[1; 16]]).unwrap();
        assert_eq!(format!("https://meet.example/{}#config.a=1", calls.meeting_of(&made).unwrap()), made);
        for link in [
            &made,
            "http://a.zoom.example/",
            "https://notzoom.example/",
            "https://a.zoom.example.other.example/",
            "https://meet.example:1@other.example/",
            "https://other.example\\.zoom.example/",
            "https://other.example#.zoom.example",
            "https://meet.example/a and more",
            "javascript://meet.example/%0a1",
        ] {
            assert!(!calls.takes_own_link(link), "{link}");
        }
    }

    #[test]
    fn settings_that_cannot_work_are_refused() {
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
