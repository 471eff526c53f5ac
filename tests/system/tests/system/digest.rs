//! E-mail digests, reminders and password reset links, sent through an SMTP server.

use std::{
    io::{BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    process::{Child, Stdio},
    sync::{Arc, Mutex},
    thread,
};

use hansard_proto::v1::{OwnState, connect_response::Frame as Down};
use serde_json::{Value, json};

use crate::{
    harness::{Browser, Cluster, Over, Person, Port, eight_days_ago, eventually, hansard, metric},
    people::{http, scim_token},
};

/// An SMTP server that stores the e-mails it receives.
#[derive(Clone, Default)]
pub(crate) struct MailServer(Arc<Mutex<Vec<String>>>);

impl MailServer {
    pub(crate) fn listen(&self, listener: TcpListener) {
        let server = self.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = server.clone();
                thread::spawn(move || server.serve(stream));
            }
        });
    }

    /// Serves one connection with just enough SMTP to receive e-mails, until the client disconnects.
    fn serve(&self, mut stream: TcpStream) -> Option<()> {
        let mut lines = BufReader::new(stream.try_clone().ok()?).lines().map_while(Result::ok);
        stream.write_all(b"220 mail\r\n").ok()?;
        while let Some(line) = lines.next() {
            let response: &[u8] = match line.split(' ').next()?.to_ascii_uppercase().as_str() {
                // Google's relay also rejects a generic EHLO name.
                "EHLO" if line != "EHLO example.com" => return stream.write_all(b"421 say who you are\r\n").ok(),
                "EHLO" => b"250-mail\r\n250 8BITMIME\r\n",
                "DATA" => {
                    stream.write_all(b"354 send data\r\n").ok()?;
                    let email: Vec<String> = lines.by_ref().take_while(|line| line != ".").collect();
                    self.0.lock().unwrap().push(email.join("\n"));
                    b"250 kept\r\n"
                }
                "QUIT" => return stream.write_all(b"221 bye\r\n").ok(),
                _ => b"250 well\r\n",
            };
            stream.write_all(response).ok()?;
        }
        Some(())
    }

    pub(crate) fn to(&self, address: &str) -> Vec<String> {
        let to = |email: &&String| email.lines().any(|line| line.starts_with("To:") && line.contains(address));
        self.0.lock().unwrap().iter().filter(to).cloned().collect()
    }
}

/// A running `hansard worker digest`, which is killed with SIGKILL on drop.
pub(crate) struct DigestWorker(Child);

impl DigestWorker {
    /// Starts a mail server, and a worker that sends to it with links to `site`.
    pub(crate) fn start(cluster: &Cluster, site: &str) -> (DigestWorker, MailServer) {
        let (server, listener) = (MailServer::default(), TcpListener::bind("127.0.0.1:0").unwrap());
        let mail = format!("smtp://{}", listener.local_addr().unwrap());
        server.listen(listener);
        let mut command = hansard();
        command.args(["worker", "digest", "--config"]).arg(cluster.data().join("dev/worker.toml"));
        command.args(["--smtp-url", &mail, "--smtp-plaintext", "--mail-from", "chat@example.com"]);
        command.args(["--public-url", site, "--metrics-listen", "127.0.0.1:0"]).stdout(Stdio::null());
        (DigestWorker(command.spawn().unwrap()), server)
    }
}

impl Drop for DigestWorker {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

// Promise users-are-informed: A user who is away for long receives one e-mail, without message texts, even if the
// worker is killed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn absent_user_gets_one_digest_without_message_texts() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "2"]);
    let directory = scim_token(&cluster);
    for name in ["ann", "ben", "cid", "dan"] {
        let user = json!({
            "userName": name, "externalId": name, "displayName": format!("{name} <b>"), "locale": "de-DE",
            "emails": [{"value": format!("{name}@example.com")}],
        });
        assert_eq!(http(&cluster, "POST", "/scim/v2/Users", &directory, &user).0, 201);
    }
    let ports = [Port::reserve(), Port::reserve()];
    let [mail, metrics] = ports.each_ref().map(Port::address);
    let start_worker = || {
        let mut command = hansard();
        command.args(["worker", "digest", "--config"]).arg(cluster.data().join("dev/worker.toml"));
        command.args([
            "--smtp-url",
            &format!("smtp://{mail}"),
            "--smtp-plaintext",
            "--away-minutes",
            "0",
            "--look-seconds",
            "1",
        ]);
        command.args(["--mail-from", "Chat <chat@example.com>", "--public-url", "https://chat.example.com"]);
        command.args(["--metrics-listen", &metrics.to_string()]).stdout(Stdio::null());
        DigestWorker(command.spawn().unwrap())
    };
    let invite = |room: &str, person: &str| {
        cluster.run("alice", 0, &["room", "create", room]);
        cluster.run("alice", 0, &["room", "invite", room, person, "--known"]);
        cluster.run("alice", 0, &["send", room, "a confidential text"]);
    };
    cluster.run("ben", 0, &["people", "digest", "--off"]);
    invite("Bridges", "ann");
    invite("Tunnels", "ben");

    // The worker retries while the mail server is unreachable.
    let digest_worker = start_worker();
    let failed = || metric(&format!("http://{metrics}/metrics"), "hansard_digests_failed_total");
    eventually("a delivery fails", || std::net::TcpStream::connect(metrics).is_ok() && failed() > 0).await;
    let server = MailServer::default();
    server.listen(TcpListener::bind(mail).unwrap());
    eventually("Ann gets an e-mail", || server.to("ann@example.com").len() == 1).await;
    let email = server.to("ann@example.com").remove(0);
    for expected in
        ["Guten Tag ann <b>,", "- Bridges: 1 Nachricht", "<b>Bridges</b>", "ann &lt;b&gt;", "https://chat.example.com"]
    {
        assert!(email.contains(expected), "{expected}: {email}");
    }
    assert!(!email.contains("confidential text"), "{email}");

    // Neither a new message nor a killed worker causes a second e-mail. Once Cid and then Dan have theirs, the worker
    // has checked every user.
    drop(digest_worker);
    cluster.run("alice", 0, &["send", "Bridges", "more"]);
    let _worker = start_worker();
    for (room, person) in [("Roads", "cid"), ("Rails", "dan")] {
        invite(room, person);
        eventually("the other users get an e-mail", || server.to(&format!("{person}@example.com")).len() == 1).await;
    }
    assert_eq!((server.to("ann@example.com").len(), server.to("ben@example.com").len()), (1, 0));

    // Ann returns, reads the room, and leaves again.
    cluster.run("ann", 0, &["read", "Bridges", "4"]);
    cluster.run("alice", 0, &["send", "Bridges", "and more"]);
    eventually("Ann gets an e-mail for her second absence", || server.to("ann@example.com").len() == 2).await;

    // The e-mail shows a room's latest name, and names a group DM after its other members.
    cluster.run("alice", 0, &["room", "rename", "Tunnels", "Subways"]);
    cluster.run("alice", 0, &["dm", "ben", "cid"]);
    cluster.run("alice", 0, &["send", "ben,cid", "lunch?"]);
    cluster.run("ben", 0, &["people", "digest"]);
    eventually("Ben gets an e-mail", || server.to("ben@example.com").len() == 1).await;
    let email = server.to("ben@example.com").remove(0);
    assert!(email.contains("- Subways: 1") && email.contains("cid <b>"), "{email}");
}

// Promise users-are-informed: A reminder is e-mailed once, even if the user's devices are all off, the cluster has
// restarted, and two workers run.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saved_message_reminder_is_emailed_once_while_offline() {
    let mut cluster = Cluster::start(&["--nodes", "1", "--routers", "2", "--shards", "2", "--no-search"]);
    let directory = scim_token(&cluster);
    for name in ["ann", "ben", "cid"] {
        let user = json!({"userName": name, "externalId": name, "emails": [{"value": format!("{name}@example.com")}]});
        assert_eq!(http(&cluster, "POST", "/scim/v2/Users", &directory, &user).0, 201);
    }
    cluster.run("alice", 0, &["room", "create", "Bridges"]);
    for person in ["ann", "ben", "cid"] {
        cluster.run("alice", 0, &["room", "invite", "Bridges", person, "--known"]);
    }
    cluster.run("alice", 0, &["send", "Bridges", "a confidential text"]);
    cluster.run("alice", 0, &["send", "Bridges", "a slip"]);
    let saved = |cluster: &Cluster, who| -> Vec<Value> {
        let lines = cluster.try_run(who, 1, &["saved", "--output", "json"]).stdout;
        String::from_utf8(lines).unwrap().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };

    let mut phone = Person::connect(&cluster, Over::Grpc, 1, "ann").await;
    cluster.run("ann", 0, &["save", "Bridges", "5", "--remind", "1s"]);
    let change = phone.frame(|frame| if let Down::OwnChange(change) = frame { Some(change.state()) } else { None });
    assert_eq!(change.await, OwnState::Saved);
    drop(phone);
    cluster.run("ann", 0, &["save", "Bridges", "6", "--remind", "30d"]);
    cluster.run("alice", 0, &["redact", "Bridges", "6"]);
    let texts: Vec<_> = saved(&cluster, "ann").iter().map(|saved| saved["event"]["text"].clone()).collect();
    assert_eq!(texts, [json!(""), json!("a confidential text")]);
    assert_eq!(saved(&cluster, "alice"), [Value::Null; 0]);
    cluster.run("ben", 0, &["save", "Bridges", "5", "--remind", "1s"]);
    cluster.run("ben", 0, &["save", "Bridges", "5", "--remove"]);

    cluster.restart();
    let (server, listener) = (MailServer::default(), TcpListener::bind("127.0.0.1:0").unwrap());
    let mail = format!("smtp://{}", listener.local_addr().unwrap());
    server.listen(listener);
    let _workers = ["one", "other"].map(|name| {
        let mut digest_worker = hansard();
        digest_worker
            .args(["worker", "digest", "--name", name, "--config"])
            .arg(cluster.data().join("dev/worker.toml"));
        digest_worker.args([
            "--smtp-url",
            &mail,
            "--smtp-plaintext",
            "--mail-from",
            "chat@example.com",
            "--look-seconds",
            "1",
        ]);
        digest_worker.args(["--public-url", "https://chat.example.com", "--metrics-listen", "127.0.0.1:0"]);
        DigestWorker(digest_worker.stdout(Stdio::null()).spawn().unwrap())
    });
    eventually("Ann is reminded", || !server.to("ann@example.com").is_empty()).await;
    // Once a later reminder has arrived, the workers have checked the earlier reminders again.
    cluster.run("cid", 0, &["save", "Bridges", "5", "--remind", "2s"]);
    eventually("Cid is reminded", || !server.to("cid@example.com").is_empty()).await;
    let emails = server.to("ann@example.com");
    assert_eq!((emails.len(), server.to("ben@example.com").len()), (1, 0));
    assert!(emails[0].contains("Subject: Reminder: 1 message needs your attention"), "{}", emails[0]);
    assert!(emails[0].contains("https://chat.example.com/saved"), "{}", emails[0]);
    assert!(!emails[0].contains("confidential text") && !emails[0].contains("Bridges"), "{}", emails[0]);
    assert!(saved(&cluster, "ann")[1]["remindAt"].is_string(), "it stays due until she changes it");

    cluster.run("alice", 0, &["confirmations", "ask", "Bridges", "5", "--until", "2s"]);
    eventually("Ben is reminded to confirm", || !server.to("ben@example.com").is_empty()).await;
}

/// Sets a password through a reset link, signs in with it in a second browser, and changes it. Returns the second
/// browser.
fn reset_password_via(site: &str, link: &str) -> Browser {
    let secret = link.split_once("/join#").unwrap_or_else(|| panic!("no link: {link}")).1;
    let (browser, url) = (Browser::new(), format!("{site}/v1/invitation"));
    let (bearer, origin) = (format!("authorization: Bearer {secret}"), format!("origin: {site}"));
    let invited = browser.request(&["-H", &bearer, &url]).json();
    assert_eq!(invited["name"], "Display Name");
    let (name, password) = (invited["email"].as_str().expect("the sign-in name"), "a sentence to remember");
    let body = json!({"user_name": name, "name": invited["name"], "password": password}).to_string();
    let redeem = || browser.request(&["-H", &bearer, "-H", &origin, "-d", &body, &url]);
    assert_eq!(redeem().code, 204);
    assert_eq!(redeem().code, 401, "the link works only once");
    let body = json!({"name": name, "password": password}).to_string();
    let other = Browser::new();
    let signed_in = other.post(site, "/v1/sign-in/password", &body);
    assert_eq!(signed_in.code, 204, "{signed_in:?}");
    let body = json!({"current": password, "password": "another sentence"}).to_string();
    let changed = other.post(site, "/v1/account/password", &body);
    assert!(changed.code == 204 && other.token(site).is_ok() && browser.token(site).is_err(), "{changed:?}");
    other
}

// Promise sign-in-is-safe: Setting a password through a link signs out the sessions that used an earlier password.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn password_reset_link_is_emailed_or_needs_second_operator() {
    let mut cluster = Cluster::start_with_command(
        eight_days_ago(),
        &["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search"],
    );
    let directory = scim_token(&cluster);
    for (name, emails) in [("ann", json!([{"value": "ann@example.com"}])), ("ben", json!([]))] {
        let user = json!({"userName": name, "externalId": name, "displayName": "Display Name", "emails": emails});
        assert_eq!(http(&cluster, "POST", "/scim/v2/Users", &directory, &user).0, 201);
    }
    cluster.restart();
    let site = cluster.ready.routers[0].url.clone();
    let (_worker, server) = DigestWorker::start(&cluster, &site);

    // Alice's SCIM token set the address, so only another operator can have a link sent to it.
    let otto = crate::caller::Caller::operator(&cluster, "otto");
    let reset = |name: &str| {
        let mut command = hansard();
        command.env("HANSARD_ROUTER", &otto.router.grpc).env("HANSARD_TOKEN", &otto.token);
        command.args(["people", "reset", name, "--url", &site]).output().unwrap()
    };
    let refused = |name: &str| {
        let output = reset(name);
        assert!(!output.status.success() && output.stdout.is_empty(), "the operator gets no link: {output:?}");
        let why = String::from_utf8(output.stderr).unwrap();
        assert!(why.contains("SECOND_PERSON"), "{why}");
    };
    let mut before: Option<Browser> = None;
    for count in 1..=2 {
        refused("ann");
        eventually("Ann has the link", || server.to("ann@example.com").len() == count).await;
        // Undo the soft line breaks of quoted-printable (RFC 2045, 6.7).
        let email = server.to("ann@example.com").remove(count - 1).replace("=\n", "");
        let now =
            reset_password_via(&site, email.lines().find(|line| line.starts_with(&site)).expect("a line of its own"));
        let is_signed_in = before.replace(now).is_some_and(|browser| browser.token(&site).is_ok());
        assert!(!is_signed_in, "the session of the old password has ended");
    }

    // Ben has no e-mail address.
    refused("ben");
    let approvals = cluster.run("alice", 0, &["operator", "acts", "--open", "--output", "json"]);
    let approval =
        approvals.lines().find_map(|line| serde_json::from_str::<Value>(line).ok()?["id"].as_str().map(str::to_owned));
    let mut confirm = hansard();
    confirm
        .args(["operator", "confirm", &approval.expect("an open approval request")])
        .env("HANSARD_ROUTER", &cluster.ready.routers[0].grpc);
    let olga = cluster.issue(&["--subject", "olga", "--role", "operator"]);
    let confirmed = confirm.env("HANSARD_TOKEN", olga).output().unwrap();
    assert!(confirmed.status.success(), "{}", String::from_utf8_lossy(&confirmed.stderr));
    let link = String::from_utf8(reset("ben").stdout).unwrap();
    let links = otto.ok("AccountService/ListCredentials", json!({})).to_string();
    assert!(links.contains("ben") && !links.contains("Display Name"), "the link copies the name: {links}");
    reset_password_via(&site, link.trim());
    refused("ben");
}
