//! The controls that apply to users' messages also apply to webhooks. The steps share one cluster, to save time.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use data_encoding::{BASE64, BASE64URL_NOPAD, HEXLOWER};
use jsonwebtoken::{Algorithm, EncodingKey};
use serde_json::{Value, json};

use crate::{
    audit::run_and_approve,
    backup,
    caller::{Caller, text},
    collection_export::export_one,
    harness::{Cluster, Delivery, Hook, Receiver, eventually, hansard, post_json},
    policy::activate_policy,
    record::{export, lines},
};

const CONTENT_RULES: &str = r#"
content = [
  { name = "Refused", words = ["falcon"], answer = "refuse" },
  { name = "Asked", words = ["kestrel"], answer = "ask" },
  { name = "Held", words = ["merlin"], answer = "hold" },
  { name = "Staff only", words = ["heron"], and = ["outside"], answer = "refuse" },
]
"#;
const SMALL_CLUSTER: [&str; 6] = ["--nodes", "1", "--routers", "1", "--no-search", "--no-push"];
const DEBUG_LOG: &str = "log = 'info,hansard=debug'";
/// The end of the outgoing webhook's URL. Many receivers authenticate a request by such a path.
const PATH_SECRET: &str = "path-that-only-the-receiver-knows";
/// A restore revokes only the secrets that are older than the tolerated clock skew, which is 5 seconds.
const REVOKED_BY_RESTORE_AFTER: Duration = Duration::from_secs(7);

/// A room of Ann and Bob, with an incoming webhook and an outgoing one to an external target.
struct World {
    cluster: Cluster,
    receiver: Receiver,
    ann: Caller,
    bob: Caller,
    room: String,
    incoming: Hook,
    outgoing: Hook,
}

fn post(hook: &Hook, message: &str) -> u16 {
    hook.post(&json!({"text": message}).to_string()).0
}

fn rotate(cluster: &Cluster, room: &str, hook: &Hook) -> Hook {
    serde_json::from_str(&cluster.run("ann", 0, &["hook", "rotate", room, &hook.id, "--output", "json"])).unwrap()
}

/// Returns a webhook as `ListHooks` shows it to an owner.
fn listed(owner: &Caller, room: &str, hook: &Hook) -> Value {
    let list = owner.ok("HookService/ListHooks", json!({"room": room}));
    list["hooks"].as_array().unwrap().iter().find(|found| found["id"] == hook.id).expect("it is listed").clone()
}

fn seq_of(reader: &Caller, room: &str, message: &str) -> String {
    let history = reader.ok("MessageService/ListHistory", json!({"room": room}));
    text(&history["events"].as_array().unwrap().iter().find(|event| event["text"] == message).expect(message)["seq"])
}

fn signing_key(hook: &Hook) -> Vec<u8> {
    BASE64.decode(hook.signing_secret.strip_prefix("whsec_").unwrap().as_bytes()).unwrap()
}

fn is_signed_by(delivery: &Delivery, hook: &Hook) -> bool {
    let signed = [delivery.header("webhook-id"), delivery.header("webhook-timestamp"), &delivery.body].join(".");
    let key = EncodingKey::from_secret(&signing_key(hook)).unwrap();
    let mac = jsonwebtoken::crypto::sign(signed.as_bytes(), &key, Algorithm::HS256).unwrap();
    let mac = BASE64.encode(&BASE64URL_NOPAD.decode(mac.as_bytes()).unwrap());
    delivery.header("webhook-signature") == format!("v1,{mac}")
}

/// Returns the contents of all files below a folder.
fn contents(folder: &Path) -> String {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: &Path| String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    paths.map(|path| if path.is_dir() { contents(&path) } else { read(&path) }).collect()
}

impl World {
    fn start() -> World {
        let settings = ["--shards", "1", "--node-setting", DEBUG_LOG, "--router-setting", DEBUG_LOG];
        let (cluster, receiver) = (Cluster::start(&[&SMALL_CLUSTER[..], &settings[..]].concat()), Receiver::start());
        activate_policy(&cluster, &format!("{CONTENT_RULES}{}", receiver.target(false)));
        let [ann, bob] = ["ann", "bob"].map(|name| Caller::new(&cluster, name));
        let room = ann.room("alerts", "PRIVATE", &[&bob]);
        let incoming = Hook::create(&cluster, "ann", &room, "Monitor", &[]);
        let url = format!("{}/{PATH_SECRET}", receiver.url());
        let outgoing = Hook::create(&cluster, "ann", &room, "Vendor", &["--url", &url]);
        World { cluster, receiver, ann, bob, room, incoming, outgoing }
    }

    fn operate(&self, args: &[&str]) -> String {
        self.cluster.run("alice", 0, args)
    }

    /// Creates a room that Bob and `creator` own.
    fn shared_room(&self, creator: &Caller, name: &str) -> String {
        let room = creator.room(name, "PRIVATE", &[]);
        creator.ok("RoomService/InviteMember", json!({"room": room, "person": self.bob.id, "role": "ROLE_OWNER"}));
        room
    }

    fn content_rules_stop_incoming_messages(&self) {
        assert_eq!(post(&self.incoming, "the disk is full"), 200);
        assert!(self.bob.history_contains(&self.room, "the disk is full"));
        // A held message is stored, so its sender must not repeat it.
        for (word, status) in [("falcon", 403), ("kestrel", 403), ("merlin", 200)] {
            let in_attachment = json!({"attachments": [{"fields": [{"title": "Project", "value": word}]}]});
            for body in [json!({"text": word}), json!({"text": "hello", "username": word}), in_attachment] {
                assert_eq!(self.incoming.post(&body.to_string()).0, status, "{body}");
            }
            assert!(!self.bob.history_contains(&self.room, word), "{word}");
        }
    }

    /// Some senders repeat their own URL in a test event. The export is checked for it later.
    fn secret_in_a_body_is_not_posted(&self) {
        for body in [json!({"text": self.incoming.url}), json!({"settings": {"url": self.incoming.url}})] {
            assert_eq!(self.incoming.post(&body.to_string()).0, 200);
        }
        let history = self.bob.ok("MessageService/ListHistory", json!({"room": self.room})).to_string();
        assert!(history.contains("/hooks/"), "{history}");
        self.assert_no_secret("the history", &history);
    }

    /// Returns the seq of the withheld message.
    fn rules_for_external_readers_withhold_outgoing_messages(&self) -> String {
        let withheld = self.ann.say(&self.room, "the heron plan");
        self.ann.say(&self.room, "lunch at noon");
        assert!(self.bob.history_contains(&self.room, "the heron plan"));
        let deliveries = self.receiver.wait_for("lunch at noon");
        assert!(deliveries.iter().all(|delivery| !delivery.body.contains("heron")), "{deliveries:#?}");
        withheld
    }

    /// A webhook posts in one room, so its bot reaches the throttle's limit only with a token.
    async fn spam_throttle_stops_a_webhooks_bot(&self) {
        let hook = Hook::create(&self.cluster, "ann", &self.room, "Offers", &[]);
        let token = self.cluster.run("ann", 0, &["token", "create", "offers", "--for", &hook.id]).trim().to_owned();
        let bot = Caller { id: hook.id.clone(), router: self.ann.router.clone(), token };
        let api = format!("{}/api/chat.postMessage", bot.router.url.trim_end_matches('/'));
        let (authorization, link) = (format!("authorization: Bearer {}", bot.token), "https://pictures.example/view");
        let is_posted = |number: &u32| {
            let body = json!({"channel": self.ann.room(&format!("offers-{number}"), "PRIVATE", &[&bot]), "text": link});
            let response = post_json(&api, &[&authorization], &body.to_string()).1;
            serde_json::from_str::<Value>(&response).unwrap()["ok"] == true
        };
        let reached = (0..21).take_while(is_posted).count();
        assert!((2..=20).contains(&reached), "the link reached {reached} rooms");
        assert!(self.operate(&["operator", "stopped"]).contains("a link to pictures.example"));
        assert_eq!(post(&hook, link), 403);
        assert!(!self.bob.history_contains(&self.room, "pictures.example"));
        self.operate(&["operator", "release", &hook.id]);
        eventually("the released webhook posts", || post(&hook, link) == 200).await;
    }

    async fn suspension_stops_a_webhook_and_revokes_its_secret(&self) {
        let hook = Hook::create(&self.cluster, "ann", &self.room, "Leaked", &[]);
        assert_eq!(post(&hook, "posted by a thief"), 200);
        self.operate(&["operator", "cut", &hook.id, "--reason", "a leaked URL", "--redact"]);
        self.cluster.wait_applied();
        assert_eq!(post(&hook, "posted by a thief"), 404);
        self.operate(&["operator", "readmit", &hook.id]);
        self.cluster.wait_applied();
        assert_eq!(post(&hook, "posted by a thief"), 404);
        assert!(!self.bob.history_contains(&self.room, "thief"));
        // The revocation also covers the secrets that are issued in the same second.
        eventually("a new secret works", || post(&rotate(&self.cluster, &self.room, &hook), "back") == 200).await;
    }

    fn suspension_of_the_creator_stops_outgoing_messages(&self) {
        let carl = Caller::new(&self.cluster, "carl");
        let room = self.shared_room(&carl, "plans");
        let url = self.receiver.url();
        let stolen = Hook::create(&self.cluster, "carl", &room, "Stolen", &["--url", &url]);
        let control = Hook::create(&self.cluster, "bob", &room, "Control", &["--url", &url]);
        self.operate(&["operator", "cut", &carl.id, "--reason", "a stolen account"]);
        self.cluster.wait_applied();
        self.bob.say(&room, "after the suspension");
        let deliveries = self.receiver.wait_for("after the suspension");
        assert!(deliveries.iter().any(|delivery| is_signed_by(delivery, &control)));
        assert!(!deliveries.iter().any(|delivery| is_signed_by(delivery, &stolen)));
        assert_eq!(listed(&self.bob, &room, &stolen)["state"], "HOOK_STATE_NO_ACCESS");
    }

    async fn legal_hold_on_the_creator_overrides_erasure_and_retention(&self) {
        let dora = Caller::new(&self.cluster, "dora");
        let (held_room, free_room) = (self.shared_room(&dora, "ledger"), self.bob.room("builds", "PRIVATE", &[]));
        let held = Hook::create(&self.cluster, "dora", &held_room, "Ledger", &[]);
        let free = Hook::create(&self.cluster, "bob", &free_room, "Builds", &[]);
        // From now on, the hold reaches the room only through Dora's bot.
        dora.ok("RoomService/LeaveRoom", json!({"room": held_room}));
        self.operate(&["audit", "case", "open", "1", "A claim"]);
        let hold =
            ["audit", "hold", "place", "--case", "1", "--reason", "court", "--person", "dora", "--output", "json"];
        let hold: Value = serde_json::from_str(&self.operate(&hold)).unwrap();
        for hook in [&held, &free] {
            assert_eq!([post(hook, "to be erased"), post(hook, "to expire")], [200; 2]);
        }
        let erase = |room: &str| {
            let seq = seq_of(&self.bob, room, "to be erased");
            self.cluster.try_run("alice", 0, &["audit", "erase", room, &seq, "--ground", "GDPR 17"]).status.code()
        };
        assert_eq!([erase(&held_room), erase(&free_room)], [Some(3), Some(0)]);
        assert!(!self.bob.history_contains(&free_room, "to be erased"));
        for room in [&held_room, &free_room] {
            run_and_approve(&self.cluster, &["audit", "retention", "set", "1s", "--room", room]);
        }
        eventually("the message expires", || !self.bob.history_contains(&free_room, "to expire")).await;
        assert!(["to be erased", "to expire"].iter().all(|kept| self.bob.history_contains(&held_room, kept)));
        run_and_approve(&self.cluster, &["audit", "hold", "lift", &text(&hold["id"])]);
        eventually("the held message expires", || !self.bob.history_contains(&held_room, "to expire")).await;
        assert_eq!(post(&free, "a webhook does not expire"), 200);
    }

    /// Only auditors may see the target's path.
    fn assert_no_secret(&self, place: &str, found: &str) {
        assert!(!found.contains(PATH_SECRET), "{place} contains the target's path");
        Self::assert_absent(place, found, &[PATH_SECRET.into()]);
        self.assert_no_key(place, found);
    }

    fn assert_no_key(&self, place: &str, found: &str) {
        let incoming = HEXLOWER.decode(&self.incoming.url.as_bytes()[self.incoming.url.len() - 64..]).unwrap();
        Self::assert_absent(place, found, &[incoming, signing_key(&self.outgoing)]);
    }

    /// Fails if `found` contains a secret as a list of numbers, in hexadecimal, or in Base64 at any offset.
    fn assert_absent(place: &str, found: &str, secrets: &[Vec<u8>]) {
        let mut forms = Vec::new();
        for secret in secrets {
            let numbers = format!("{secret:?}");
            forms.extend([HEXLOWER.encode(secret), numbers.trim_matches(['[', ']']).to_owned()]);
            forms.extend((0..3).map(|offset| BASE64.encode(&secret[offset..offset + 24])));
        }
        for form in forms {
            assert!(!found.contains(&form), "{place} contains the secret {form}");
        }
    }

    fn export_has_messages_and_deliveries_but_no_secret(&self, folder: &Path, withheld: &str) {
        let exported = export(&self.cluster, folder, &["--format", "eml,html,rsmf"]);
        assert!(exported.status.success(), "{exported:?}");
        backup::run(hansard().args(["audit", "verify"]).arg(folder)).expect("the export verifies");
        let entries: Vec<Value> = lines(folder).into_iter().flatten().collect();
        let find = |kind: &str, words: &[&str]| {
            let has_words = |entry: &&Value| words.iter().all(|word| entry.to_string().contains(word));
            let found = entries.iter().filter(|entry| entry["kind"] == kind).find(has_words);
            found.unwrap_or_else(|| panic!("the export has no {kind} entry with {words:?}"))
        };
        let host = self.receiver.address.to_string();
        find("message", &["the disk is full", &self.incoming.id]);
        let added = find("hook_added", &[&self.outgoing.id, &host, PATH_SECRET]);
        assert!(entries.iter().all(|entry| entry == added || !entry.to_string().contains(PATH_SECRET)));
        find("hook_sent", &[&self.outgoing.id, &host, &format!("\"withheld\":\"{withheld}\"")]);
        let everything = contents(folder);
        assert!(!everything.contains("to be erased") && !everything.contains("to expire"));
        self.assert_no_key("the export", &everything);
    }

    fn collection_shows_a_delivery_and_masks_a_name(&self) {
        self.ann.ok("PersonService/SetProfile", json!({"name": "Ann Witness"}));
        let seq = self.ann.say(&self.room, "for the vendor");
        self.receiver.wait_for("for the vendor");
        let found = export_one(&self.cluster, (&self.room, &seq), &format!(",,{},third party", self.ann.id));
        for expected in ["\"kind\":\"hook_sent\"", "released for delivery", "[masked: third party]"] {
            assert!(found.contains(expected), "{expected}: {found}");
        }
        assert!(!found.contains("Ann Witness") && !found.contains("\"ann\""), "{found}");
    }

    /// Takes a backup while the outgoing webhook has one undelivered message. Returns the webhook's cursor.
    async fn back_up_with_a_backlog(&self, store: &Path) -> Value {
        // Status 410 pauses the webhook, so that the backup has no running lease.
        self.receiver.respond(410, "");
        self.ann.say(&self.room, "undelivered");
        let outgoing = || listed(&self.ann, &self.room, &self.outgoing);
        eventually("the webhook is paused", || outgoing()["state"] == "HOOK_STATE_PAUSED").await;
        backup::create(&self.cluster, store);
        self.receiver.respond(200, "");
        outgoing()["deliveredSeq"].clone()
    }

    fn logs_have_no_secret(&mut self) {
        self.cluster.stop();
        let logs = contents(&self.cluster.data().join("logs"));
        assert!(logs.contains("DEBUG"), "the servers write debug logs");
        self.assert_no_secret("a log", &logs);
    }

    fn restored_webhooks_continue_at_their_cursor(&self, store: &Path, cursor: &Value, keep_tokens: bool) {
        let options: &[&str] = if keep_tokens { &["--keep-tokens"] } else { &[] };
        let cluster = backup::start_from(&SMALL_CLUSTER, |node| {
            backup::restore(store, node, options).expect("restored");
        });
        let (ann, room) = (Caller::new(&cluster, "ann"), &self.room);
        let origins = [&self.ann, &ann].map(|caller| caller.router.url.trim_end_matches('/'));
        let url = self.incoming.url.replace(origins[0], origins[1]);
        let (mut incoming, mut outgoing) = (Hook { url, ..self.incoming.clone() }, self.outgoing.clone());
        assert_eq!(&listed(&ann, room, &outgoing)["deliveredSeq"], cursor);
        if !keep_tokens {
            // A secret may have been rotated after the backup, so a restore revokes it like any other token.
            assert_eq!(post(&incoming, "the disk is free"), 404);
            for hook in [&mut incoming, &mut outgoing] {
                assert_eq!(listed(&ann, room, hook)["state"], "HOOK_STATE_SECRET_REVOKED");
                *hook = rotate(&cluster, room, hook);
            }
        }
        assert_eq!(post(&incoming, "the disk is free"), 200);
        assert!(ann.history_contains(room, "the disk is free"));

        let earlier = self.receiver.wait_until(|_| true).len();
        let last = format!("written after a restore with {} options", options.len());
        ann.say(room, &last);
        cluster.run("ann", 0, &["hook", "resume", room, &outgoing.id]);
        let deliveries = self.receiver.wait_for(&last);
        let [backlog, new] = &deliveries[earlier..] else { panic!("expected two deliveries: {deliveries:#?}") };
        let refused = deliveries.iter().find(|delivery| delivery.status == 410).unwrap();
        assert!(backlog.body.contains("undelivered"), "{backlog:?}");
        assert_eq!(backlog.header("webhook-id"), refused.header("webhook-id"));
        assert!(is_signed_by(backlog, &outgoing) && is_signed_by(new, &outgoing));
    }
}

// Promise content-is-screened-first.
// Promise throttle-stops-spam.
// Promise holds-preserve.
// Promise secrets-stay-secret: No webhook's secret reaches an export or a server's log.
// Promise backups-restore: Webhooks survive a restore, and deliver what the backup had not delivered.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhooks_are_governed_and_survive_a_restore() {
    let folders = tempfile::tempdir().unwrap();
    let mut world = World::start();
    let issued = Instant::now();
    world.content_rules_stop_incoming_messages();
    world.secret_in_a_body_is_not_posted();
    let withheld = world.rules_for_external_readers_withhold_outgoing_messages();
    world.collection_shows_a_delivery_and_masks_a_name();
    world.spam_throttle_stops_a_webhooks_bot().await;
    world.suspension_stops_a_webhook_and_revokes_its_secret().await;
    world.suspension_of_the_creator_stops_outgoing_messages();
    world.legal_hold_on_the_creator_overrides_erasure_and_retention().await;
    world.export_has_messages_and_deliveries_but_no_secret(&folders.path().join("export"), &withheld);
    let store = folders.path().join("backup");
    let cursor = world.back_up_with_a_backlog(&store).await;
    world.logs_have_no_secret();
    world.restored_webhooks_continue_at_their_cursor(&store, &cursor, true);
    eventually("the secrets are old enough", || issued.elapsed() > REVOKED_BY_RESTORE_AFTER).await;
    world.restored_webhooks_continue_at_their_cursor(&store, &cursor, false);
}
