//! A minimal browser for sign-in tests: curl with a cookie jar.

use std::{
    process::{Command, Stdio},
    sync::Mutex,
};

use serde_json::Value;

use super::Router;

pub struct Browser {
    jar: tempfile::NamedTempFile,
    /// Whether to accept any certificate. Certificate validation has its own tests.
    insecure: bool,
    /// A host name override, in the format of curl's `--connect-to`.
    route: Mutex<Option<String>>,
}

#[derive(Debug)]
pub struct Page {
    pub code: u16,
    /// The status line and headers of the last response, with header names in lower case.
    pub head: String,
    pub body: String,
    /// The final URL after redirects.
    pub url: String,
}

impl Page {
    /// Parses the body as JSON. Returns null if the body is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    /// Returns the refusal's reason, or an empty string.
    pub fn reason(&self) -> String {
        self.json()["details"][0]["reason"].as_str().unwrap_or_default().to_owned()
    }

    pub fn header(&self, name: &str) -> Vec<&str> {
        let of_name = |line: &'_ str| line.split_once(": ").is_some_and(|(found, _)| found.eq_ignore_ascii_case(name));
        self.head.lines().filter(|line| of_name(line)).map(|line| line.split_once(": ").unwrap().1).collect()
    }
}

impl Browser {
    pub fn new() -> Browser {
        Browser { jar: tempfile::NamedTempFile::new().unwrap(), insecure: false, route: Mutex::default() }
    }

    pub fn insecure() -> Browser {
        Browser { insecure: true, ..Browser::new() }
    }

    /// Sends later requests for `site` to `router`, as if DNS had changed.
    pub fn resolve(&self, site: &str, router: &Router) -> &Browser {
        *self.route.lock().unwrap() = Some(format!("{site}:{}", router.url).replace("http://", ""));
        self
    }

    /// Requests a page, following redirects.
    pub fn visit(&self, url: &str) -> Page {
        self.request(&["--location", "--max-redirs", "12", "-H", "accept: text/html", url])
    }

    /// Requests a page without following redirects.
    pub fn get(&self, url: &str) -> Page {
        self.request(&["-H", "accept: text/html", url])
    }

    /// Sends a same-origin POST to `site`.
    pub fn post(&self, site: &str, path: &str, body: &str) -> Page {
        self.post_from(site, site, path, body)
    }

    /// Sends a POST to `site` from a page with the origin `from`.
    pub fn post_from(&self, from: &str, site: &str, path: &str, body: &str) -> Page {
        let origin = format!("origin: {from}");
        self.request(&["-H", &origin, "-H", "content-type: application/json", "-d", body, &format!("{site}{path}")])
    }

    /// Runs curl with this browser's cookies and the given arguments.
    pub fn request(&self, args: &[&str]) -> Page {
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--max-time", "60", "-D", "-", "-w", "\n%{http_code} %{url_effective}", "-b"]);
        curl.arg(self.jar.path()).arg("-c").arg(self.jar.path());
        if let Some(route) = &*self.route.lock().unwrap() {
            curl.args(["--connect-to", route]);
        }
        if self.insecure {
            curl.arg("--insecure");
        }
        let output = curl.args(args).stdin(Stdio::null()).output().unwrap();
        let stdout = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "{args:?}: {}\n{stdout}", String::from_utf8_lossy(&output.stderr));
        let (responses, last) = stdout.rsplit_once('\n').unwrap();
        let (code, url) = last.split_once(' ').unwrap();
        let mut rest = responses;
        let mut head = "";
        while rest.starts_with("HTTP/") {
            (head, rest) = rest.split_once("\r\n\r\n").unwrap();
        }
        Page { code: code.parse().unwrap(), head: head.to_owned(), body: rest.to_owned(), url: url.to_owned() }
    }

    /// Fetches an access token for the user who is signed in at `site`.
    pub fn token(&self, site: &str) -> Result<String, Page> {
        let response = self.post(site, "/v1/session/token", "");
        match response.json()["token"].as_str() {
            Some(token) => Ok(token.to_owned()),
            None => Err(response),
        }
    }
}
