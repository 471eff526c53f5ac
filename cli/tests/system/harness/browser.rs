//! A browser, as far as signing in goes: curl, with a jar of cookies.

use std::{
    process::{Command, Stdio},
    sync::Mutex,
};

use serde_json::Value;

use super::Router;

/// One browser.
pub struct Browser {
    jar: tempfile::NamedTempFile,
    /// Believes every certificate: what that is about has tests of its own.
    credulous: bool,
    /// Where a name leads, as curl's `--connect-to` takes it.
    route: Mutex<Option<String>>,
}

/// What came back.
#[derive(Debug)]
pub struct Page {
    pub code: u16,
    /// The last answer's head, names in lower case.
    pub head: String,
    pub body: String,
    /// Where redirects have led.
    pub url: String,
}

impl Page {
    /// The body as JSON; null if it is none.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    /// Why it was refused.
    pub fn reason(&self) -> String {
        self.json()["details"][0]["reason"].as_str().unwrap_or_default().to_owned()
    }

    /// A header's values.
    pub fn header(&self, name: &str) -> Vec<&str> {
        let of_name = |line: &'_ str| line.split_once(": ").is_some_and(|(found, _)| found.eq_ignore_ascii_case(name));
        self.head.lines().filter(|line| of_name(line)).map(|line| line.split_once(": ").unwrap().1).collect()
    }
}

impl Browser {
    /// One that nobody has used.
    pub fn new() -> Browser {
        Browser { jar: tempfile::NamedTempFile::new().unwrap(), credulous: false, route: Mutex::default() }
    }

    /// One that believes every certificate.
    pub fn credulous() -> Browser {
        Browser { credulous: true, ..Browser::new() }
    }

    /// From now on the name of `site` leads to this router, as by another answer of DNS.
    pub fn resolve(&self, site: &str, router: &Router) -> &Browser {
        *self.route.lock().unwrap() = Some(format!("{site}:{}", router.url).replace("http://", ""));
        self
    }

    /// Goes to a place, and wherever that leads.
    pub fn visit(&self, url: &str) -> Page {
        self.ask(&["--location", "--max-redirs", "12", "-H", "accept: text/html", url])
    }

    /// Goes to a place, and no further.
    pub fn look(&self, url: &str) -> Page {
        self.ask(&["-H", "accept: text/html", url])
    }

    /// What a page at `site` asks for by POST there.
    pub fn post(&self, site: &str, path: &str, body: &str) -> Page {
        self.post_from(site, site, path, body)
    }

    /// What a page at `from` asks for by POST at another site.
    pub fn post_from(&self, from: &str, site: &str, path: &str, body: &str) -> Page {
        let origin = format!("origin: {from}");
        self.ask(&["-H", &origin, "-H", "content-type: application/json", "-d", body, &format!("{site}{path}")])
    }

    /// The same with whatever else curl takes.
    pub fn ask(&self, args: &[&str]) -> Page {
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--max-time", "60", "-D", "-", "-w", "\n%{http_code} %{url_effective}", "-b"]);
        curl.arg(self.jar.path()).arg("-c").arg(self.jar.path());
        if let Some(route) = &*self.route.lock().unwrap() {
            curl.args(["--connect-to", route]);
        }
        if self.credulous {
            curl.arg("--insecure");
        }
        let output = curl.args(args).stdin(Stdio::null()).output().unwrap();
        let said = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "{args:?}: {}\n{said}", String::from_utf8_lossy(&output.stderr));
        let (answers, last) = said.rsplit_once('\n').unwrap();
        let (code, url) = last.split_once(' ').unwrap();
        let mut rest = answers;
        let mut head = "";
        while rest.starts_with("HTTP/") {
            (head, rest) = rest.split_once("\r\n\r\n").unwrap();
        }
        Page { code: code.parse().unwrap(), head: head.to_owned(), body: rest.to_owned(), url: url.to_owned() }
    }

    /// A token for the page at `site`, where somebody is signed in.
    pub fn token(&self, site: &str) -> Result<String, Page> {
        let answer = self.post(site, "/v1/session/token", "");
        match answer.json()["token"].as_str() {
            Some(token) => Ok(token.to_owned()),
            None => Err(answer),
        }
    }
}
