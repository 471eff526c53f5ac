//! Bangalore's behaviour while it is isolated, and the reconciliation when it rejoins.

use std::sync::Arc;

use hansard_client::{Client, ClientError, Config, Connector, Io, RequestId};
use hansard_proto::v1::{RoomFilter, Visibility, connect_response::Frame, revoke_token_request::Target};
use serde_json::Value;
use tokio::net::TcpStream;

use crate::{
    harness::{BANGALORE, BOSTON, Browser, Cluster, Conn, Over, Person, eventually, get, hansard, ready},
    record::{export, lines},
};

/// The number of rooms that one link is sent to, which is more than the spam throttle allows.
const TALKS: usize = 14;

/// Clients that were in Bangalore before the partition.
pub struct Visitors {
    /// Suspended in Bangalore during the partition.
    mallory: Client,
    /// Revoked in Boston during the partition.
    trent: Client,
    browser: Browser,
    cut_by: RequestId,
}

async fn session(cluster: &Cluster, router: usize, token: String) -> Client {
    let url = cluster.ready.routers[router].grpc.clone();
    let mut config = Config::new([url.clone()], token);
    // On a single machine, a client could otherwise bypass the partition through another office's router.
    config.connector = Some(Connector(Arc::new(move |address| {
        let is_own = url.ends_with(&address);
        Box::pin(async move {
            match is_own {
                true => Ok(Box::new(TcpStream::connect(address).await?) as Box<dyn Io>),
                false => Err(std::io::Error::other("that router is in another office")),
            }
        })
    })));
    (config.connect_deadline, config.deadline) = (crate::harness::PATIENCE, crate::harness::PATIENCE);
    Client::connect(config).await.expect("a session")
}

fn needs_the_line<T: std::fmt::Debug>(outcome: Result<T, ClientError>) {
    assert!(matches!(&outcome, Err(ClientError::Refused(why)) if why.reason == "OFFICE_ALONE"), "{outcome:?}");
}

/// Asserts that a router refuses a suspended user's new token. The reason depends on how soon the router is asked.
async fn is_locked_out(cluster: &Cluster, router: usize, subject: &str) {
    let conn = Conn::open(Over::Grpc, &cluster.ready.routers[router]).await;
    let said = Person::hello(conn, cluster.issue_ahead(subject, 4), &[]).await.err().expect("turned away");
    assert!(said.contains("TOKEN_REVOKED") || said.contains("PERSON_INACTIVE"), "{said}");
}

pub async fn visitors_come(cluster: &Cluster) -> Visitors {
    let come = |subject| session(cluster, BANGALORE, cluster.token(subject));
    let (mallory, trent) = tokio::join!(come("mallory"), come("trent"));
    Visitors { mallory, trent, browser: Browser::new(), cut_by: RequestId::fresh() }
}

// Promise offices-talk-on.
pub async fn people_come_in_and_work(cluster: &Cluster, visitors: &Visitors) {
    let router = &cluster.ready.routers[BANGALORE];
    let says_alone =
        || get(&router.metrics, "/readyz").is_some_and(|said| said.contains("this office has been isolated"));
    eventually("the router reports the isolation", says_alone).await;
    assert!(ready(&router.metrics));

    let signed_in = visitors.browser.post(&router.url, "/v1/sign-in/demo", r#"{"name":"dave"}"#);
    assert_eq!(signed_in.code, 204, "{signed_in:?}");
    let token = visitors.browser.token(&router.url).expect("a page's token");
    let mut bare = Person::hello(Conn::open(Over::Grpc, router).await, token.clone(), &[]).await.expect("a session");
    bare.conn.send(hansard_proto::v1::connect_request::Frame::Ping(Default::default())).await;
    let alone = bare.frame(|frame| if let Frame::Pong(pong) = frame { Some(pong.alone) } else { None }).await;
    assert!(alone.is_some_and(|alone| alone.since.unwrap().seconds < alone.until.unwrap().seconds), "{alone:?}");

    let dave = session(cluster, BANGALORE, token).await;
    assert!(dave.account().await.expect("the account").person.is_some());
    assert_eq!(dave.get_people(&[visitors.trent.person()]).await.expect("names").len(), 1);
    let listed = dave.list_rooms(RoomFilter::Joined, 100, "").await.expect("a list");
    assert!(listed.incomplete && listed.rooms.iter().any(|room| room.name == "bangalore"), "{listed:?}");
    assert!(dave.unread(&[], 100, "").await.expect("counts").incomplete);
    let alice = session(cluster, BOSTON, cluster.token("alice")).await;
    let listed = alice.list_rooms(RoomFilter::Joined, 100, "").await.expect("a list on the other side");
    assert!(listed.incomplete && listed.rooms.iter().any(|room| room.name == "general"), "{listed:?}");
    cluster.run("dave", BANGALORE, &["send", "bangalore", "found by its name"]);
    needs_the_line(dave.set_topic(cluster.room("general"), "elsewhere").await);

    let other = Browser::new();
    assert_eq!(other.post(&router.url, "/v1/sign-in/demo", r#"{"name":"dave"}"#).code, 204);
    let leaving = session(cluster, BANGALORE, other.token(&router.url).expect("a page's token")).await;
    assert_eq!(other.post(&router.url, "/v1/session/end", "").code, 204);
    eventually("the sign-out ends the session", || leaving.ended().is_some()).await;
}

pub fn a_backup_says_why_it_fails(cluster: &Cluster) {
    let (store, mut backup) = (tempfile::tempdir().unwrap(), hansard());
    backup.args(["backup", "create", "--patience-seconds", "1", "--store"]).arg(store.path());
    let failed = backup.arg("--config").arg(cluster.data().join("dev/worker.toml")).output().unwrap();
    let said = String::from_utf8_lossy(&failed.stderr);
    assert!(!failed.status.success() && said.contains("cannot reach the shards in bangalore"), "{said}");
}

// Promise brake-stops-spread.
pub async fn the_brake_counts_in_the_office(visitors: &Visitors) {
    let mut reached = 0;
    for number in 0..TALKS {
        let room = visitors.mallory.create_room(&format!("offer {number}"), "", Visibility::Private).await;
        match visitors.mallory.send(&room.expect("a room at home").id, "https://pictures.example/view").await {
            Ok(_) => reached += 1,
            Err(error) => assert_eq!(error.reason(), Some("SENDING_STOPPED"), "{error}"),
        }
    }
    assert!((5..TALKS).contains(&reached), "{reached} rooms received the link");
}

// Promise alone-gives-nothing.
pub async fn it_takes_away_and_gives_nothing(cluster: &Cluster, visitors: &Visitors) {
    let (mallory, trent) = (visitors.mallory.person(), visitors.trent.person());
    let operator = session(cluster, BANGALORE, cluster.token("operator1")).await;
    needs_the_line(operator.resolve_person("stranger").await);
    needs_the_line(operator.ask_operator(&trent, true).await);
    needs_the_line(operator.credentials(&trent).await);
    let stranger = Config::new([cluster.ready.routers[BANGALORE].grpc.clone()], cluster.token("stranger"));
    needs_the_line(Client::connect(stranger).await.map(drop));
    let repeated = operator.with_request_id(RequestId::fresh()).ask_operator(&trent, true).await;
    assert!(matches!(repeated, Err(ClientError::Unknown { .. })), "{repeated:?}");

    let cut = ["operator", "cut", "mallory", "--reason", "a worm", "--request-id", &visitors.cut_by.to_string()];
    for _ in 0..2 {
        cluster.run("operator1", BANGALORE, &cut);
    }
    eventually("the suspended user is disconnected", || visitors.mallory.ended().is_some()).await;
    is_locked_out(cluster, BANGALORE, "mallory").await;
    needs_the_line(operator.readmit_person(&mallory).await);

    let in_boston = session(cluster, BOSTON, cluster.token("operator2")).await;
    in_boston.revoke(Target::Person(trent)).await.expect("revoked");
    visitors.trent.join(cluster.room("bangalore")).await.expect("it is public");
    visitors.trent.send(cluster.room("bangalore"), "the revocation has not arrived").await.expect("sent");
}

// Promise alone-gives-nothing.
pub async fn the_rejoin_settles_both_sides(cluster: &Cluster, visitors: &Visitors) {
    eventually("the user revoked in Boston is disconnected", || visitors.trent.ended().is_some()).await;
    let (cut_by, trent) = (visitors.cut_by.to_string(), visitors.trent.person());
    let (folder, mut record) = (tempfile::tempdir().unwrap(), Vec::<Value>::new());
    let count = |record: &[Value], kind: &str| record.iter().filter(|line| line["kind"] == kind).count();
    eventually("all deferred changes are forwarded", || {
        export(cluster, folder.path(), &[]);
        record = lines(folder.path()).concat();
        // Mallory also sent messages, and may be recorded first.
        let is_noted = record.iter().any(|line| line["kind"] == "revoked_spoke" && line["person"] == *trent);
        // Two sign-ins, a sign-out and the suspension.
        count(&record, "passed_on") == 4 && is_noted
    })
    .await;
    let mut of_cut: Vec<_> =
        record.iter().filter(|line| line["request_id"] == *cut_by).map(|line| &line["kind"]).collect();
    of_cut.sort_by_key(|kind| kind.as_str());
    assert_eq!(of_cut, ["account_changed", "deferred"]);
    is_locked_out(cluster, BOSTON, "mallory").await;
    let token = visitors.browser.token(&cluster.ready.routers[BANGALORE].url).expect("the browser is signed in still");
    session(cluster, BOSTON, token).await;
}
