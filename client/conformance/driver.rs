//! Exposes the SDK to the conformance suite. `tests/conformance/README.md` describes the protocol.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use hansard_client::{
    Bot, Client, ClientError, Config, Draft, Follow, HandlerError, Incoming, Item, RequestId, Start, Token,
    v1::{Event, Visibility},
};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};

type Outcome = Result<Value, ClientError>;
type SharedFollow = Arc<tokio::sync::Mutex<Follow>>;

#[derive(Default)]
struct Driver {
    clients: Mutex<HashMap<String, Client>>,
    /// The follows, by client name and room.
    follows: Mutex<HashMap<(String, String), SharedFollow>>,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> std::io::Result<()> {
    let driver = Arc::new(Driver::default());
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        let request: Value = serde_json::from_str(&line)?;
        let driver = driver.clone();
        tokio::spawn(async move {
            let response = match driver.execute(&request).await {
                Ok(result) => json!({"id": request["id"], "ok": result}),
                Err(error) => json!({"id": request["id"], "error": error_json(&error)}),
            };
            println!("{response}");
        });
    }
    Ok(())
}

impl Driver {
    async fn execute(&self, request: &Value) -> Outcome {
        let room = string(request, "room");
        match string(request, "op") {
            "connect" => self.connect(request).await,
            "close" => {
                self.client(request)?.close();
                Ok(json!({}))
            }
            "send" => {
                let draft = Draft::new(string(request, "text")).in_reply_to(number(request, "thread_seq"));
                let receipt = self.client(request)?.send_draft(room, &draft).await?;
                Ok(json!({"seq": receipt.seq, "request_id": receipt.request_id.to_string()}))
            }
            "create_room" => {
                let created =
                    self.client(request)?.create_room(string(request, "name"), "", Visibility::Private).await?;
                Ok(json!({"room": created.id}))
            }
            "history" => history(&self.client(request)?, room, number(request, "after_seq")).await,
            "follow" => {
                self.follows.lock().unwrap().remove(&follow_key(request));
                let follow = self.client(request)?.follow(room, Start::After(number(request, "after_seq")))?;
                self.follows.lock().unwrap().insert(follow_key(request), Arc::new(tokio::sync::Mutex::new(follow)));
                Ok(json!({}))
            }
            "next" => self.next(request).await,
            "reply_id" => {
                let n = u32::try_from(number(request, "n")).map_err(invalid)?;
                Ok(json!({"request_id": RequestId::for_reply(room, number(request, "seq"), n).to_string()}))
            }
            "bot" => {
                let hang = request["hang"] == true;
                let bot = Bot::new(&self.client(request)?, move |message| handle(message, hang));
                bot.on_failure(|event, _| notice("failed", event)).run().await?;
                Ok(json!({}))
            }
            unknown => Err(invalid(format!("unknown operation {unknown:?}"))),
        }
    }

    async fn connect(&self, request: &Value) -> Outcome {
        let urls = request["urls"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let mut config = Config::new(urls, string(request, "token"));
        if let Some(path) = request["token_file"].as_str().map(str::to_owned) {
            config.token = Token::Provider(Arc::new(move || Box::pin(read_token(path.clone()))));
        }
        config.deadline = Duration::from_millis(request["deadline_ms"].as_u64().unwrap_or(30_000));
        config.connect_deadline = config.deadline;
        let client = Client::connect(config).await?;
        let person = client.person();
        self.clients.lock().unwrap().insert(string(request, "client").to_owned(), client);
        Ok(json!({"person": person}))
    }

    /// Returns the request's client, bound to the request id if there is one.
    fn client(&self, request: &Value) -> Result<Client, ClientError> {
        let client = self.clients.lock().unwrap().get(string(request, "client")).cloned();
        let client = client.ok_or_else(|| invalid("no such client"))?;
        match request["request_id"].as_str() {
            Some(id) => Ok(client.with_request_id(id.parse::<RequestId>().map_err(invalid)?)),
            None => Ok(client),
        }
    }

    async fn next(&self, request: &Value) -> Outcome {
        let follow = self.follows.lock().unwrap().get(&follow_key(request)).cloned();
        let follow = follow.ok_or_else(|| invalid("no such follow"))?;
        let mut follow = follow.lock().await;
        let mut items = Vec::new();
        while (items.len() as u64) < number(request, "count") {
            match follow.next().await.unwrap_or(Item::Ended(ClientError::Closed)) {
                Item::Followed { .. } => {}
                Item::Event(event) => items.push(event_json(&event)),
                Item::Gap(gap) => items.push(json!({"kind": "gap", "seq": gap.from_seq, "to_seq": gap.to_seq})),
                Item::Ended(error) => return Ok(json!({"items": items, "end": error_json(&error)})),
                other => return Err(ClientError::Protocol(format!("unexpected item {other:?}"))),
            }
        }
        Ok(json!({"items": items}))
    }
}

async fn read_token(path: String) -> Result<String, String> {
    let token = tokio::fs::read_to_string(path).await.map_err(|error| error.to_string())?;
    Ok(token.trim().to_owned())
}

async fn history(client: &Client, room: &str, mut after_seq: u64) -> Outcome {
    let mut events = Vec::new();
    loop {
        let page = client.history(room, after_seq, 0, 1_000).await?;
        events.extend(page.events.iter().map(event_json));
        if page.to_seq == 0 || page.to_seq >= page.head_seq {
            return Ok(json!({"events": events}));
        }
        after_seq = page.to_seq;
    }
}

async fn handle(message: Incoming, hang: bool) -> Result<(), HandlerError> {
    notice("handling", &message.event);
    match message.event.text.as_str() {
        "throw" => return Err("the message asked for a failure".into()),
        "twice" => {
            message.reply("first").await?;
            message.reply("second").await?;
        }
        "hang" => {
            message.reply(format!("hung {}", std::process::id())).await?;
            if hang {
                notice("hanging", &message.event);
                std::future::pending::<()>().await;
            }
        }
        text => message.reply(format!("re: {text}")).await?,
    }
    Ok(())
}

fn notice(name: &str, event: &Event) {
    let notice = json!({"notice": name, "room": event.room, "seq": event.seq});
    println!("{notice}");
}

fn event_json(event: &Event) -> Value {
    let Event { seq, kind, sender, text, thread_seq, .. } = event;
    json!({"seq": seq, "kind": kind, "sender": sender, "text": text, "thread_seq": thread_seq})
}

fn error_json(error: &ClientError) -> Value {
    let (kind, request_id) = match error {
        ClientError::Refused(_) => ("refused", None),
        ClientError::Unknown { request_id, .. } => ("unknown", request_id.as_deref()),
        ClientError::Unauthenticated(_) => ("unauthenticated", None),
        ClientError::Unreachable(_) => ("unreachable", None),
        ClientError::Invalid(_) => ("invalid", None),
        ClientError::Closed => ("closed", None),
        _ => ("protocol", None),
    };
    json!({"kind": kind, "reason": error.reason(), "request_id": request_id, "message": error.to_string()})
}

fn invalid(problem: impl std::fmt::Display) -> ClientError {
    ClientError::Invalid(problem.to_string())
}

fn follow_key(request: &Value) -> (String, String) {
    (string(request, "client").to_owned(), string(request, "room").to_owned())
}

fn string<'a>(request: &'a Value, field: &str) -> &'a str {
    request[field].as_str().unwrap_or_default()
}

fn number(request: &Value, field: &str) -> u64 {
    request[field].as_u64().unwrap_or_default()
}
