//! `hansard dev` as a child process.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Output, Stdio},
    sync::{Arc, OnceLock},
    thread,
    time::{Duration, Instant},
};

use data_encoding::BASE64URL_NOPAD;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde::Deserialize;
use serde_json::Value;

use super::{
    archiving::{self, Archiving},
    binary,
};

/// The contents of the `--ready-file`.
#[derive(Debug, Clone, Deserialize)]
pub struct Ready {
    pub routers: Vec<Router>,
    pub nodes: Vec<Node>,
    pub tokens: std::collections::BTreeMap<String, String>,
    pub ca: PathBuf,
    /// With `--offices`: the ids of the demo rooms, by name.
    #[serde(default)]
    pub rooms: std::collections::BTreeMap<String, String>,
    #[serde(flatten)]
    pub load_tests: Option<LoadTests>,
}

/// The additional ready file fields of a cluster that was started with `--for-load-tests`.
#[derive(Debug, Clone, Deserialize)]
pub struct LoadTests {
    pub trunk_token: String,
    pub issuer_key: PathBuf,
    pub issuer: String,
    pub audience: String,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Router {
    pub site: String,
    pub grpc: String,
    pub ws: String,
    /// Empty for the first release, which does not report a URL.
    #[serde(default)]
    pub url: String,
    pub metrics: String,
    pub pid: u32,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Node {
    #[serde(deserialize_with = "number_or_text")]
    pub id: u64,
    pub site: String,
    pub rpc: String,
    pub metrics: String,
    pub pid: u32,
    pub data: PathBuf,
}

fn number_or_text<'de, D: serde::Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Either {
        Number(u64),
        Text(String),
    }
    match Either::deserialize(from)? {
        Either::Number(n) => Ok(n),
        Either::Text(t) => t.parse().map_err(serde::de::Error::custom),
    }
}

/// A running `hansard dev`. Dropping it stops the whole cluster.
pub struct Cluster {
    child: Option<Child>,
    dir: tempfile::TempDir,
    pub ready: Ready,
    pub archiving: Archiving,
    args: Vec<String>,
}

/// The commands that read or change old messages.
const HISTORY_COMMANDS: [&str; 6] = ["audit", "edit", "history", "react", "redact", "search"];

/// Returns a command for the binary under test. Its nodes have short log segments, because preallocating those of
/// production takes almost half of the CPU time of a cluster's start.
pub fn hansard() -> Command {
    let mut command = Command::new(binary());
    command.stdin(Stdio::null()).env_remove("HANSARD_ROUTER").env_remove("HANSARD_TOKEN");
    command.env("TEST_SHORT_SEGMENTS", "1");
    archiving::pass_stores(&mut command);
    command
}

/// Returns the cluster of 3 nodes and 2 routers that is shared by tests that do not disrupt it. The cluster stops when
/// the test process exits.
pub fn shared() -> &'static Arc<Cluster> {
    static SHARED: OnceLock<(Arc<Cluster>, Child)> = OnceLock::new();
    &SHARED.get_or_init(|| start_shared(&["--nodes", "3", "--routers", "2"])).0
}

/// Like [`shared`], but the cluster has 1 node and 1 router, and is set up for load tests.
pub fn shared_for_load_tests() -> &'static Arc<Cluster> {
    static SHARED: OnceLock<(Arc<Cluster>, Child)> = OnceLock::new();
    let args = ["--nodes", "1", "--routers", "1", "--for-load-tests", "--no-search", "--no-files"];
    &SHARED.get_or_init(|| start_shared(&args)).0
}

fn start_shared(args: &[&str]) -> (Arc<Cluster>, Child) {
    let cluster = Cluster::start(args);
    let cleanup_process = cluster.cleanup_process();
    (Arc::new(cluster), cleanup_process)
}

impl Cluster {
    /// Starts `hansard dev` with these arguments in an empty directory, and waits until it serves.
    pub fn start(args: &[&str]) -> Cluster {
        Cluster::start_with_command(hansard(), args)
    }

    /// Like [`Cluster::start`], with a custom command that runs the binary, for example with another environment or
    /// through a wrapper. [`Cluster::restart`] does not reuse the command.
    pub fn start_with_command(command: Command, args: &[&str]) -> Cluster {
        Cluster::start_prepared(command, args, |_| {})
    }

    /// Like [`Cluster::start_with_command`], but calls `prepare` with the path of the data directory first.
    pub fn start_prepared(command: Command, args: &[&str], prepare: impl FnOnce(&Path)) -> Cluster {
        let dir = tempfile::Builder::new().prefix("hansard-system").tempdir().unwrap();
        prepare(&dir.path().join("data"));
        let args: Vec<String> = args.iter().map(|a| (*a).to_owned()).collect();
        let (child, ready, archiving) = launch(command, dir.path(), &args);
        Cluster { child: Some(child), dir, ready, archiving, args }
    }

    /// Spawns a process that removes the directory after the test process and the cluster have exited. This is needed
    /// because a static is never dropped.
    fn cleanup_process(&self) -> Child {
        let script = r#"cat; while kill -0 "$0"; do sleep 0.1; done; rm -rf "$1""#;
        let pid = self.child.as_ref().unwrap().id().to_string();
        let mut cleanup_process = Command::new("sh");
        cleanup_process.args(["-c", script, &pid]).arg(self.dir.path());
        cleanup_process.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
    }

    pub fn data(&self) -> PathBuf {
        self.dir.path().join("data")
    }

    /// Runs a client command as the user `who` against the router with this index, asserts success, and returns stdout.
    pub fn run(&self, who: &str, router: usize, args: &[&str]) -> String {
        let output = self.try_run(who, router, args);
        assert!(
            output.status.success(),
            "hansard {args:?} failed: {}\n{}",
            output.status,
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn try_run(&self, who: &str, router: usize, args: &[&str]) -> Output {
        self.command(who, router, args).output().unwrap()
    }

    pub fn command(&self, who: &str, router: usize, args: &[&str]) -> Command {
        if args.first().is_some_and(|name| HISTORY_COMMANDS.contains(name)) {
            self.archiving.catch_up();
        }
        let mut command = hansard();
        command
            .args(args)
            .env("HANSARD_ROUTER", &self.ready.routers[router].grpc)
            .env("HANSARD_URL", &self.ready.routers[router].url)
            .env("HANSARD_TOKEN", self.token(who));
        command
    }

    /// Returns the subject's token from the ready file, or issues one.
    pub fn token(&self, subject: &str) -> String {
        match self.ready.tokens.get(subject) {
            Some(token) => token.clone(),
            None => self.issue(&["--subject", subject]),
        }
    }

    /// Runs `hansard token issue` with the cluster's signing key.
    pub fn issue(&self, args: &[&str]) -> String {
        let output = hansard().args(["token", "issue", "--data"]).arg(self.data()).args(args).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Issues a token as if the issuer's clock were `seconds` ahead.
    pub fn issue_ahead(&self, subject: &str, seconds: u64) -> String {
        self.issue_changed(subject, |claims| claims["iat"] = (claims["iat"].as_u64().unwrap() + seconds).into())
    }

    /// Issues a token, lets `change` edit its claims, and signs it again with the cluster's signing key.
    pub fn issue_changed(&self, subject: &str, change: impl FnOnce(&mut Value)) -> String {
        let token = self.issue(&["--subject", subject]);
        let part = |at: usize| -> Value {
            let json = BASE64URL_NOPAD.decode(token.split('.').nth(at).unwrap().as_bytes()).unwrap();
            serde_json::from_slice(&json).unwrap()
        };
        let (header, mut claims) = (part(0), part(1));
        change(&mut claims);
        let key = std::fs::read_to_string(self.data().join("dev/signing.key")).unwrap();
        let key = EncodingKey::from_ed_der(&rcgen::KeyPair::from_pem(&key).unwrap().serialize_der());
        let kid = header["kid"].as_str().map(str::to_owned);
        jsonwebtoken::encode(&Header { kid, ..Header::new(Algorithm::EdDSA) }, &claims, &key).unwrap()
    }

    /// Kills one process with SIGKILL.
    pub fn kill(&self, pid: u32) {
        signal(pid, "KILL");
    }

    pub fn signal(&self, pid: u32, name: &str) {
        signal(pid, name);
    }

    /// Runs `hansard dev restart NAME`.
    pub fn restart_child(&self, name: &str) {
        let output = hansard().args(["dev", "restart", name, "--data"]).arg(self.data()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// Waits until all running nodes and routers have applied every acknowledged write.
    pub fn wait_applied(&self) {
        let output = hansard().args(["dev", "wait", "--data"]).arg(self.data()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// Stops the whole cluster gracefully, and starts it again with the same data.
    pub fn restart(&mut self) {
        self.stop();
        let (child, ready, archiving) = launch(hansard(), self.dir.path(), &self.args);
        self.child = Some(child);
        self.ready = ready;
        self.archiving = archiving;
    }

    /// Like [`Cluster::restart`], with new arguments that also apply to later restarts.
    pub fn restart_with(&mut self, args: &[&str]) {
        self.args = args.iter().map(|a| (*a).to_owned()).collect();
        self.restart();
    }

    /// Stops the whole cluster as Ctrl-C does.
    pub fn stop(&mut self) -> Option<ExitStatus> {
        let mut child = self.child.take()?;
        signal(child.id(), "INT");
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            if let Some(status) = child.try_wait().unwrap() {
                return Some(status);
            }
            if Instant::now() > deadline {
                child.kill().unwrap();
                child.wait().unwrap();
                panic!("hansard dev did not stop within a minute of SIGINT");
            }
            thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            // Stop the cluster gracefully. If the test process is killed instead, the closed stdin stops the cluster.
            drop(child.stdin.take());
            signal(child.id(), "TERM");
            let _ = child.wait();
        }
        if thread::panicking() {
            eprintln!("{}", log_tails(&self.data().join("logs")));
        }
    }
}

fn launch(mut command: Command, dir: &Path, args: &[String]) -> (Child, Ready, Archiving) {
    let ready_file = dir.join("ready.json");
    let _ = std::fs::remove_file(&ready_file);
    let log = std::fs::OpenOptions::new().create(true).append(true).open(dir.join("dev.log")).unwrap();
    let is_archiving = archiving::enable(command.arg("dev").args(args), &dir.join("data"));
    let mut child = command
        .arg("--exit-with-parent")
        .arg("--data")
        .arg(dir.join("data"))
        .arg("--ready-file")
        .arg(&ready_file)
        .stdin(Stdio::piped())
        .stdout(log.try_clone().unwrap())
        .stderr(log)
        .spawn()
        .unwrap();
    let deadline = Instant::now() + Duration::from_secs(180);
    loop {
        if let Ok(text) = std::fs::read(&ready_file) {
            let ready = serde_json::from_slice(&text).unwrap();
            let archiving = if is_archiving { Archiving::new(&dir.join("data"), &ready) } else { Archiving::default() };
            return (child, ready, archiving);
        }
        let exited = child.try_wait().unwrap();
        if exited.is_some() || Instant::now() > deadline {
            let _ = child.kill();
            let dev_log = std::fs::read_to_string(dir.join("dev.log")).unwrap_or_default();
            panic!("hansard dev is not ready ({exited:?}):\n{dev_log}\n{}", log_tails(&dir.join("data/logs")));
        }
        thread::sleep(Duration::from_millis(20));
    }
}

fn log_tails(dir: &Path) -> String {
    let mut all = String::new();
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let text = std::fs::read_to_string(entry.path()).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        let tail = lines[lines.len().saturating_sub(25)..].join("\n");
        all.push_str(&format!("--- {}\n{tail}\n", entry.path().display()));
    }
    all
}

fn signal(pid: u32, name: &str) {
    // A minimal system has only the shell's `kill`.
    let status = Command::new("sh").args(["-c", &format!("kill -{name} {pid}")]).status().unwrap();
    assert!(status.success() || name == "TERM", "kill -{name} {pid}");
}
