//! Runs the OIDC identity providers in `tests/system/oidc`.

use std::{
    io::{BufRead, BufReader},
    process::{Child, ChildStdout, Command, Stdio},
};

use super::{Browser, repository_root};

/// A running identity provider, which is stopped on drop.
pub struct Provider {
    child: Child,
    /// Kept open because the provider continues to write to it.
    _stdout: BufReader<ChildStdout>,
    pub issuer: String,
}

impl Provider {
    pub const CLIENT: &str = "hansard";
    pub const SECRET: &str = "a secret+of/tests";

    pub fn start() -> Provider {
        let script = repository_root().join("tests/system/oidc/provider.sh");
        Provider::run(&mut Command::new(script)).0
    }

    /// Starts a vendor's mock from `tests/system/oidc/vendors.mjs`, and returns it with its client id and secret.
    pub fn of_vendor(vendor: &str) -> (Provider, [String; 2]) {
        let script = repository_root().join("tests/system/oidc/vendors.mjs");
        let (provider, client) = Provider::run(Command::new("node").arg(script).arg(vendor));
        (provider, client.try_into().expect("an id and a secret"))
    }

    /// Starts a provider whose first line of output begins with its issuer. Also returns the other words of that line.
    fn run(command: &mut Command) -> (Provider, Vec<String>) {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut line = String::new();
        let mut stdout = BufReader::new(child.stdout.take().unwrap());
        stdout.read_line(&mut line).unwrap();
        assert!(line.starts_with("http://127.0.0.1:"), "the provider does not start: {line:?}");
        let mut words = line.split_whitespace().map(str::to_owned);
        (Provider { child, _stdout: stdout, issuer: words.next().unwrap() }, words.collect())
    }

    /// Sets the user that the provider signs in from now on.
    pub fn set_user(&self, subject: &str) {
        Browser::new().get(&format!("{}/person?sub={subject}", self.issuer));
    }

    /// Returns a back-channel logout token for `subject`. `more` is a JSON object that overrides claims.
    pub fn logout_token(&self, subject: &str, audience: &str, more: &str) -> String {
        let (issuer, query) = (&self.issuer, format!("sub={subject}&aud={audience}"));
        let page = Browser::new().request(&[
            "--get",
            "--data-urlencode",
            &format!("more={more}"),
            &format!("{issuer}/logout-token?{query}"),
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
