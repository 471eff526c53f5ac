//! An identity provider: `cli/tests/oidc`.

use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
};

use super::Browser;

/// A running one. It ends when this is dropped.
pub struct Provider {
    child: Child,
    /// Kept open, as it says more.
    _said: BufReader<ChildStdout>,
    pub issuer: String,
}

impl Provider {
    /// Its application's id.
    pub const CLIENT: &str = "hansard";
    /// Its application's secret.
    pub const SECRET: &str = "a secret+of/tests";

    /// Starts it.
    pub fn start() -> Provider {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/oidc/provider.sh");
        Provider::run(&mut Command::new(script)).0
    }

    /// Starts the stand-in for a vendor's, as `tests/oidc/vendors.mjs` names them; its application's id and secret.
    pub fn of_vendor(vendor: &str) -> (Provider, [String; 2]) {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/oidc/vendors.mjs");
        let (provider, client) = Provider::run(Command::new("node").arg(script).arg(vendor));
        (provider, client.try_into().expect("an id and a secret"))
    }

    /// Starts a program whose first line is its issuer, and the words that follow.
    fn run(command: &mut Command) -> (Provider, Vec<String>) {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut line = String::new();
        let mut said = BufReader::new(child.stdout.take().unwrap());
        said.read_line(&mut line).unwrap();
        assert!(line.starts_with("http://127.0.0.1:"), "the provider does not start: {line:?}");
        let mut words = line.split_whitespace().map(str::to_owned);
        (Provider { child, _said: said, issuer: words.next().unwrap() }, words.collect())
    }

    /// Who signs in there from now on.
    pub fn person(&self, subject: &str) {
        Browser::new().look(&format!("{}/person?sub={subject}", self.issuer));
    }

    /// A token by which it says that somebody has signed out there. `more`: other claims, JSON.
    pub fn logout_token(&self, subject: &str, audience: &str, more: &str) -> String {
        let (issuer, place) = (&self.issuer, format!("sub={subject}&aud={audience}"));
        let page = Browser::new().ask(&[
            "--get",
            "--data-urlencode",
            &format!("more={more}"),
            &format!("{issuer}/logout-token?{place}"),
        ]);
        page.body
    }
}

impl Drop for Provider {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        let _ = self.child.wait();
    }
}
