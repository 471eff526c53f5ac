//! The origin that the browser sees, and whether a request comes from it.

use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::{reason, refuse};
use hansard_runtime::net::PeerInfo;
use http::header::{COOKIE, HOST, ORIGIN};
use http::{HeaderMap, HeaderName, HeaderValue};
use tonic::Code;

/// An origin: scheme, host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Site {
    secure: bool,
    /// The host, with its port unless that is the scheme's default.
    authority: String,
}

impl Site {
    /// Returns the configured public origin, or else the origin from the request's `Host` header.
    pub(crate) fn of(public_url: Option<&str>, headers: &HeaderMap, peer: &PeerInfo) -> Result<Self, Status> {
        if let Some((scheme, authority)) = public_url.and_then(|url| url.split_once("://")) {
            return Ok(Self::new(scheme == "https", authority));
        }
        let authority = single_header(headers, &HOST).filter(|host| is_authority(host));
        let missing = || refuse::frame(reason::INVALID_ARGUMENT, "the request has no valid Host header");
        Ok(Self::new(peer.encrypted, authority.ok_or_else(missing)?))
    }

    fn new(secure: bool, authority: &str) -> Self {
        let own_port = if secure { ":443" } else { ":80" };
        let authority = authority.strip_suffix(own_port).unwrap_or(authority).to_ascii_lowercase();
        Self { secure, authority }
    }

    /// Formats the origin as browsers do in the `Origin` header.
    pub(crate) fn origin(&self) -> String {
        format!("http{}://{}", if self.secure { "s" } else { "" }, self.authority)
    }

    /// The host without its port.
    pub(crate) fn host(&self) -> &str {
        self.split().0
    }

    /// Returns whether the host is a domain name rather than an IP address.
    pub(crate) fn has_name(&self) -> bool {
        !self.host().starts_with('[') && self.host().parse::<std::net::IpAddr>().is_err()
    }

    fn split(&self) -> (&str, Option<&str>) {
        match self.authority.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => (host, Some(port)),
            _ => (&self.authority, None),
        }
    }

    /// Refuses cross-site requests, which could carry this site's cookies (CSRF).
    pub(crate) fn check_own(&self, headers: &HeaderMap) -> Result<(), Status> {
        let from = single_header(headers, &ORIGIN);
        let fetched = single_header(headers, &HeaderName::from_static("sec-fetch-site"));
        if from == Some(&self.origin()) && fetched.is_none_or(|site| site == "same-origin") {
            return Ok(());
        }
        let text = format!(
            "this request must come from a page at {}; if browsers use a different address, set `public_url` on the \
             router",
            self.origin()
        );
        Err(status::new(Code::PermissionDenied, reason::FOREIGN_ORIGIN, text))
    }

    /// Refuses a resource that another site's page embeds. Browsers send `Sec-Fetch-Site` only to secure origins.
    pub(crate) fn check_visit(&self, headers: &HeaderMap) -> Result<(), Status> {
        let from = single_header(headers, &HeaderName::from_static("sec-fetch-site"));
        if from.is_none_or(|site| site == "same-origin" || site == "none") {
            return Ok(());
        }
        let text = format!("only a page at {} may load this resource", self.origin());
        Err(status::new(Code::PermissionDenied, reason::FOREIGN_ORIGIN, text))
    }

    /// A cookie's full name. It includes the port, since browsers share cookies among a host's ports. Over TLS the
    /// prefix `__Host-` binds it to this exact host.
    fn cookie_name(&self, name: &str) -> String {
        let port = self.split().1.map(|port| format!("-{port}")).unwrap_or_default();
        format!("{}{name}{port}", self.prefix())
    }

    fn prefix(&self) -> &'static str {
        if self.secure { "__Host-" } else { "" }
    }

    pub(crate) fn cookie<'a>(&self, headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
        let wanted = self.cookie_name(name);
        let all = headers.get_all(COOKIE).into_iter().filter_map(|value| value.to_str().ok());
        let mut pairs = all.flat_map(|all| all.split(';')).filter_map(|pair| pair.trim().split_once('='));
        pairs.find_map(|(name, value)| (name == wanted).then_some(value))
    }

    /// Returns `Set-Cookie` headers that delete all of the request's cookies whose names have this prefix.
    pub(crate) fn clear_cookies(&self, headers: &HeaderMap, beginning: &str) -> Vec<HeaderValue> {
        let beginning = format!("{}{beginning}", self.prefix());
        let all = headers.get_all(COOKIE).into_iter().filter_map(|value| value.to_str().ok());
        let names = all.flat_map(|all| all.split(';')).filter_map(|pair| Some(pair.trim().split_once('=')?.0));
        names.filter(|name| name.starts_with(&beginning)).filter_map(|name| self.header(name, "", 0, true)).collect()
    }

    /// A header that sets a cookie for `seconds`; 0 deletes it. With `cross_site` the cookie is also sent on
    /// navigations from other sites.
    pub(crate) fn set_cookie(&self, name: &str, value: &str, seconds: i64, cross_site: bool) -> HeaderValue {
        let header = self.header(&self.cookie_name(name), value, seconds, cross_site);
        header.expect("cookie names and values are base64url")
    }

    fn header(&self, name: &str, value: &str, seconds: i64, cross_site: bool) -> Option<HeaderValue> {
        let same_site = if cross_site { "Lax" } else { "Strict" };
        let secure = if self.secure { "; Secure" } else { "" };
        let text = format!("{name}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite={same_site}{secure}");
        HeaderValue::try_from(text).ok()
    }
}

/// A header's value, if there is exactly one.
fn single_header<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    let mut all = headers.get_all(name).into_iter();
    all.next().filter(|_| all.next().is_none())?.to_str().ok()
}

fn is_authority(host: &str) -> bool {
    !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte))
}

#[cfg(test)]
mod tests {
    use hansard_runtime::net::Admittance;

    use super::*;

    fn peer(encrypted: bool) -> PeerInfo {
        PeerInfo {
            connection: Default::default(),
            role: None,
            office: None,
            encrypted,
            address: "10.0.0.1:5".to_owned(),
            admittance: Admittance::default(),
        }
    }

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        let pairs = pairs.iter().map(|(name, value)| (HeaderName::from_static(name), value.parse().unwrap()));
        pairs.collect()
    }

    #[test]
    fn only_same_origin_requests_are_accepted() {
        let is_accepted = |more: &[(&'static str, &str)]| {
            let headers = headers(&[&[("host", "localhost:20413")], more].concat());
            Site::of(None, &headers, &peer(false)).unwrap().check_own(&headers).is_ok()
        };
        assert!(is_accepted(&[("origin", "http://localhost:20413")]));
        assert!(is_accepted(&[("origin", "http://localhost:20413"), ("sec-fetch-site", "same-origin")]));
        for foreign in [
            &[][..],
            &[("origin", "null")],
            &[("origin", "http://localhost")],
            &[("origin", "http://localhost:20414")],
            &[("origin", "https://localhost:20413")],
            &[("origin", "http://localhost:20413.evil.example")],
            &[("origin", "http://localhost:20413"), ("sec-fetch-site", "same-site")],
            &[("origin", "http://localhost:20413"), ("sec-fetch-site", "cross-site")],
            &[("sec-fetch-site", "same-origin")],
        ] {
            assert!(!is_accepted(foreign), "{foreign:?}");
        }
    }

    #[test]
    fn public_url_sets_the_origin_behind_a_tls_proxy() {
        let headers = headers(&[("host", "10.0.0.9:7501"), ("origin", "https://chat.example.com")]);
        let site = Site::of(Some("https://chat.example.com"), &headers, &peer(false)).unwrap();
        site.check_own(&headers).unwrap();
        assert!(site.set_cookie("hansard", "x", 60, false).to_str().unwrap().starts_with("__Host-hansard=x; Path=/;"));
        assert!(Site::of(None, &headers, &peer(false)).unwrap().check_own(&headers).is_err());
    }

    #[test]
    fn cookies_are_http_only_and_bound_to_host_and_port() {
        let site = |host: &str, secure| Site::of(None, &headers(&[("host", host)]), &peer(secure)).unwrap();
        let set =
            |host: &str, secure| site(host, secure).set_cookie("hansard", "x", 60, false).to_str().unwrap().to_owned();
        assert_eq!(set("localhost:20413", false), "hansard-20413=x; Path=/; Max-Age=60; HttpOnly; SameSite=Strict");
        assert_eq!(
            set("Chat.Example:443", true),
            "__Host-hansard=x; Path=/; Max-Age=60; HttpOnly; SameSite=Strict; Secure"
        );
        assert!(
            set("[::1]:8443", true).starts_with("__Host-hansard-8443=")
                && set("[::1]", true).starts_with("__Host-hansard=")
        );
        let both = headers(&[("cookie", "hansard-1=a; hansard-2=b;hansard=c")]);
        assert_eq!(site("localhost:2", false).cookie(&both, "hansard"), Some("b"));
        assert_eq!(
            site("localhost:2", true).cookie(&both, "hansard"),
            None,
            "a cookie set over plaintext is ignored over TLS"
        );
        let forgotten = site("localhost:2", false).clear_cookies(&both, "hansard-");
        assert_eq!(forgotten.len(), 2);
        assert_eq!(forgotten[0], "hansard-1=; Path=/; Max-Age=0; HttpOnly; SameSite=Lax");
        for host in ["", "a b", "evil/", "a@b", "a\"b"] {
            let given = Site::of(None, &headers(&[("host", host)]), &peer(false));
            assert!(given.is_err(), "{host:?}");
        }
    }
}
