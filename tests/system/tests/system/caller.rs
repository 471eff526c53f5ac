//! A test client that calls API methods by name, with JSON over HTTP.

use std::{
    collections::BTreeMap,
    sync::LazyLock,
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use crate::{
    harness::{Cluster, Router, TEST_TIMEOUT, repository_root, request_id},
    people::http_at,
};

/// Every unary method of every service, with the field definitions of its request, read from the .proto files.
pub static METHODS: LazyLock<BTreeMap<String, String>> = LazyLock::new(methods);

fn methods() -> BTreeMap<String, String> {
    let folder = repository_root().join("proto/proto/hansard/v1");
    let files = std::fs::read_dir(folder).unwrap().map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
    let text: String = files.collect();
    let mut found = BTreeMap::new();
    for service in text.split("\nservice ").skip(1) {
        let (name, rest) = service.split_once(" {").unwrap();
        for method in rest.split("\n}").next().unwrap().split("  rpc ").skip(1) {
            let (method, request) = method.split_once('(').unwrap();
            let request = request.split(')').next().unwrap();
            // Skip streaming methods.
            if let Some(fields) = text.split_once(&format!("\nmessage {request} {{")).filter(|_| !request.contains(' '))
            {
                let fields = fields.1.split("\n}").next().unwrap().to_owned();
                found.insert(format!("{name}/{method}"), fields);
            }
        }
    }
    found
}

pub struct Caller {
    pub id: String,
    pub router: Router,
    pub token: String,
}

impl Caller {
    /// Signs in a user at the first router.
    pub fn new(cluster: &Cluster, subject: &str) -> Caller {
        Caller::with_token(cluster, cluster.token(subject))
    }

    pub fn operator(cluster: &Cluster, subject: &str) -> Caller {
        Caller::with_token(cluster, cluster.issue(&["--subject", subject, "--role", "operator"]))
    }

    pub fn bot(cluster: &Cluster, owner: &str) -> Caller {
        let made = Caller::new(cluster, owner).ok("AccountService/CreateBot", json!({"name": "Notes"}));
        let token = cluster.run(owner, 0, &["token", "create", "notes", "--for", &text(&made["person"]["id"])]);
        Caller::with_token(cluster, token.trim().to_owned())
    }

    fn with_token(cluster: &Cluster, token: String) -> Caller {
        let mut caller = Caller { id: String::new(), router: cluster.ready.routers[0].clone(), token };
        caller.id = text(&caller.ok("AccountService/GetAccount", json!({}))["person"]["id"]);
        caller
    }

    /// Calls a method, and returns the HTTP status and the response. Retries while the call is rate limited.
    pub fn call(&self, method: &str, mut request: Value) -> (u16, Value) {
        if METHODS[method].contains(" request_id = ") {
            request["requestId"] = request_id().into();
        }
        let deadline = Instant::now() + TEST_TIMEOUT;
        loop {
            let response = http_at(&self.router, "POST", &format!("/v1/call/{method}"), &self.token, &request);
            if response.0 != 429 || Instant::now() > deadline {
                return response;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    #[track_caller]
    pub fn ok(&self, method: &str, request: Value) -> Value {
        let (status, response) = self.call(method, request);
        assert_eq!(status, 200, "{method}: {response}");
        response
    }

    /// Calls a method, and returns the refusal's reason, or an empty string on success.
    pub fn refusal(&self, method: &str, request: Value) -> String {
        match self.call(method, request) {
            (200, _) => String::new(),
            (_, refused) => text(&refused["details"][0]["reason"]),
        }
    }

    /// Creates a room and invites `members`. `visibility` is `PUBLIC` or `PRIVATE`.
    pub fn room(&self, name: &str, visibility: &str, members: &[&Caller]) -> String {
        let request = json!({"name": name, "visibility": format!("VISIBILITY_{visibility}")});
        let room = text(&self.ok("RoomService/CreateRoom", request)["room"]["id"]);
        for member in members {
            self.ok("RoomService/InviteMember", json!({"room": room, "person": member.id}));
        }
        room
    }

    /// Sends a message, and returns its seq.
    #[track_caller]
    pub fn say(&self, room: &str, message: &str) -> String {
        text(&self.ok("MessageService/SendMessage", json!({"room": room, "text": message}))["commit"]["seq"])
    }

    #[track_caller]
    pub fn history_contains(&self, room: &str, words: &str) -> bool {
        self.ok("MessageService/ListHistory", json!({"room": room})).to_string().contains(words)
    }
}

#[track_caller]
pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string")).to_owned()
}

/// Returns the time `days` from now, in RFC 3339 format.
pub fn in_days(days: i64) -> String {
    (chrono::Utc::now() + chrono::Duration::days(days)).to_rfc3339_opts(chrono::SecondsFormat::Secs, true)
}
