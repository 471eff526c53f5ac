//! Link previews from a web server on the loopback interface, and the controls that apply to them. The steps share one
//! cluster, to save time.

use std::path::Path;

use serde_json::{Value, json};

use crate::{
    audit::run_and_approve,
    backup,
    caller::{Caller, text},
    collection_export::export_one,
    harness::{Cluster, Delivery, ExtraRouter, Receiver, eventually, hansard},
    policy::{activate_policy, provision_groups},
    record::{export, lines},
};

const CONTENT_RULES: &str = r#"
content = [
  { name = "Held", words = ["merlin"], answer = "hold" },
  { name = "Staff only", words = ["heron"], and = ["outside"], answer = "refuse" },
]
"#;

/// A room of Ann and Bob. The policy lists `site`, but not `unlisted`.
struct World {
    cluster: Cluster,
    site: Receiver,
    unlisted: Receiver,
    ann: Caller,
    bob: Caller,
    room: String,
}

fn path(request: &Delivery) -> &str {
    request.head.split(' ').nth(1).unwrap_or_default()
}

/// Serves a page whose title has the path, except for a few special paths.
fn serve(request: &Delivery, unlisted: &str) -> (u16, String) {
    match path(request) {
        "/missing" => (404, "<title>Not found</title>".to_owned()),
        "/moved" => (302, "/new".to_owned()),
        "/away" => (302, unlisted.to_owned()),
        "/bird" => (200, "<title>Sighting</title><meta name=description content='A merlin'>".to_owned()),
        "/large" => (200, format!("<title>Large page</title>{}", "x".repeat(600_000))),
        path => (200, format!("<title>Page {}</title>", &path[1..])),
    }
}

fn contents(folder: &Path) -> String {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: &Path| String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    paths.map(|path| if path.is_dir() { contents(&path) } else { read(&path) }).collect()
}

impl World {
    fn start() -> World {
        let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-push"]);
        let (site, unlisted) = (Receiver::start(), Receiver::start());
        let unlisted_url = unlisted.url();
        site.respond_with(move |request| serve(request, &unlisted_url));
        let [ann, bob] = ["ann", "bob"].map(|name| Caller::new(&cluster, name));
        let room = ann.room("links", "PRIVATE", &[&bob]);
        let world = World { cluster, site, unlisted, ann, bob, room };
        world.say(&["before-the-policy"]);
        let host = world.site.target(false).replace("webhook_targets", "link_preview_hosts");
        activate_policy(&world.cluster, &format!("{CONTENT_RULES}{host}"));
        world
    }

    fn link(&self, page: &str) -> String {
        format!("http://{}/{page}", self.site.address)
    }

    fn say(&self, pages: &[&str]) -> String {
        self.ann.say(&self.room, &pages.iter().map(|page| self.link(page)).collect::<Vec<_>>().join(" "))
    }

    fn events(&self) -> Vec<Value> {
        self.bob.ok("MessageService/ListHistory", json!({"room": self.room}))["events"].as_array().unwrap().clone()
    }

    /// Returns the titles that history shows with a message.
    fn titles(&self, seq: &str) -> Vec<String> {
        let message = self.events().into_iter().find(|event| event["seq"] == seq).expect("the message");
        message["linkPreviews"].as_array().into_iter().flatten().map(|preview| text(&preview["title"])).collect()
    }

    /// Sends links, waits until their fetch is recorded, and returns the message's seq.
    async fn preview(&self, pages: &[&str]) -> String {
        let seq = self.say(pages);
        let is_recorded = |event: &Value| event["kind"] == "link_preview" && event["targetSeq"] == seq.as_str();
        eventually("the fetch is recorded", || self.events().iter().any(is_recorded)).await;
        seq
    }

    async fn only_allowed_links_are_fetched(&self) {
        self.ann.say(&self.room, &format!("`{}` {} {}", self.link("code"), self.unlisted.url(), self.link("heron")));
        let held = json!({"room": self.room, "text": format!("merlin {}", self.link("held"))});
        assert_ne!(self.ann.refusal("MessageService/SendMessage", held), "");
        let shown = self.preview(&["report#top", "moved", "large", "fourth"]).await;
        assert_eq!(self.titles(&shown), ["Page report", "Page new", "Large page"]);
        let blank = self.preview(&["missing", "away", "bird"]).await;
        assert!(self.titles(&blank).is_empty() && !self.bob.history_contains(&self.room, "Sighting"));
        let requests = self.site.wait_until(|all| all.len() >= 7);
        let mut paths: Vec<&str> = requests.iter().map(path).collect();
        paths.sort_unstable();
        assert_eq!(paths, ["/away", "/bird", "/large", "/missing", "/moved", "/new", "/report"]);
        assert!(self.unlisted.wait_until(|_| true).is_empty());
    }

    async fn author_changes_and_removes_previews(&self) {
        let seq = self.preview(&["first"]).await;
        let edit = json!({"room": self.room, "targetSeq": seq, "text": self.link("second")});
        self.ann.ok("MessageService/EditMessage", edit);
        eventually("the edit gets a preview", || self.titles(&seq) == ["Page second"]).await;
        let removal = json!({"room": self.room, "targetSeq": seq});
        assert_eq!(self.bob.refusal("MessageService/RemoveLinkPreviews", removal.clone()), "NOT_ALLOWED");
        self.ann.ok("MessageService/RemoveLinkPreviews", removal);
        assert!(self.titles(&seq).is_empty());
    }

    async fn deletion_hides_and_erasure_removes_previews(&self, folder: &Path) {
        let (deleted, erased) = (self.preview(&["deleted"]).await, self.preview(&["erased"]).await);
        self.ann.ok("MessageService/RedactMessage", json!({"room": self.room, "targetSeq": deleted}));
        self.cluster.run("alice", 0, &["audit", "erase", &self.room, &erased, "--ground", "GDPR 17"]);
        assert!(!["Page deleted", "Page erased"].iter().any(|title| self.bob.history_contains(&self.room, title)));
        let exported = export(&self.cluster, folder, &["--format", "eml,html,rsmf"]);
        assert!(exported.status.success(), "{exported:?}");
        backup::run(hansard().args(["audit", "verify"]).arg(folder)).expect("the export verifies");
        let entries: Vec<Value> = lines(folder).into_iter().flatten().collect();
        for words in ["Page report", "Page deleted", "/missing"] {
            let has_words = |entry: &Value| entry["kind"] == "link_preview" && entry.to_string().contains(words);
            assert!(entries.iter().any(has_words), "the export has no preview with {words:?}");
        }
        for result in entries.iter().filter(|entry| entry["kind"] == "link_preview") {
            let mut earlier = entries.iter().take_while(|entry| *entry != result);
            assert!(earlier.any(|entry| entry["kind"] == "links_sent" && entry["target_seq"] == result["target_seq"]));
        }
        let everything = contents(folder);
        assert!(everything.contains("fetched the links of message") && !everything.contains("Page erased"));
        let collection =
            export_one(&self.cluster, (&self.room, &deleted), &format!("{},{deleted},,privilege", self.room));
        assert!(collection.contains("fetched the links of message") && !collection.contains("Page deleted"));
    }
}

// Promise content-is-screened-first: Fetched text passes the content rules before any member sees it.
// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_previews_follow_the_policy_and_their_message() {
    let (folder, world) = (tempfile::tempdir().unwrap(), World::start());
    world.only_allowed_links_are_fetched().await;
    world.author_changes_and_removes_previews().await;
    world.deletion_hides_and_erasure_removes_previews(&folder.path().join("export")).await;
    run_and_approve(&world.cluster, &["audit", "retention", "set", "1s", "--room", &world.room]);
    eventually("the previews expire", || !world.bob.history_contains(&world.room, "Page ")).await;
}

// Promise barriers-hold.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn external_user_who_joins_later_sees_no_previews_of_internal_pages() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1"]);
    let [wiki, news] = [(); 2].map(|()| Receiver::start());
    wiki.respond(200, "<title>Layoff plan</title>");
    news.respond(200, "<title>Weather</title>");
    provision_groups(&cluster, &[("Sales", &["ann"])]);
    let [alice, ann, gil] = ["alice", "ann", "gil"].map(|name| Caller::new(&cluster, name));
    let room = ann.room("plans", "PUBLIC", &[]);
    let hosts = (wiki.target(true) + &news.target(false)).replace("webhook_targets", "link_preview_hosts");
    activate_policy(&cluster, &format!("outside_talks_to = ['sales']\nsegments.sales.groups = ['Sales']\n{hosts}"));
    let root = ann.say(&room, "a thread");
    let links = format!("http://{}/ http://{}/", wiki.address, news.address);
    ann.ok("MessageService/SendMessage", json!({"room": room, "text": links, "threadSeq": root}));
    eventually("the previews are recorded", || ann.history_contains(&room, "Layoff plan")).await;

    alice.ok("AccountService/SetPersonZone", json!({"person": gil.id, "zone": "ZONE_OUTSIDE"}));
    let request = json!({"room": room, "person": gil.id, "withHistory": true});
    eventually("the request is accepted", || ann.refusal("PolicyService/AskRoomAccess", request.clone()).is_empty())
        .await;
    let ask: Value =
        serde_json::from_str(&cluster.run("alice", 0, &["contact", "list", "--all", "--output", "json"])).unwrap();
    cluster.run("alice", 0, &["contact", "allow", &gil.id, "--room", &room, "--ask", &text(&ask["id"]), "--history"]);
    let dmz = ExtraRouter::start(&cluster, &["--zone", "dmz"]);
    let gil = Caller { router: dmz.router.clone(), ..gil };
    let history = || gil.call("MessageService/ListHistory", json!({"room": room})).1.to_string();
    eventually("the external user reads the history", || history().contains("Weather")).await;
    let thread = |who: &Caller| who.ok("MessageService/ListThread", json!({"room": room, "rootSeq": root})).to_string();
    assert!(!gil.history_contains(&room, "Layoff") && ann.history_contains(&room, "Layoff"));
    assert!(thread(&gil).contains("Weather") && !thread(&gil).contains("Layoff") && thread(&ann).contains("Layoff"));
}
