//! Bangalore's behaviour while it is isolated, and the reconciliation when it rejoins.

use std::sync::Arc;

use hansard_client::{Client, ClientError, Config, Connector, Io, RequestId};
use hansard_proto::v1::{RoomFilter, Visibility, connect_response::Frame, revoke_token_request::Target};
use serde_json::Value;
use tokio::net::TcpStream;

use crate::{
    harness::{BANGALORE, BOSTON, Browser, Cluster, Conn, Over, Person, eventually, get, ready},
    record::{export, lines},
};

/// The number of rooms to which Mallory sends the same URL, which is more than the spam throttle allows.
const ROOMS: usize = 14;

/// Clients that were in Bangalore before the partition.
pub struct Visitors {
    /// Suspended in Bangalore during the partition.
    mallory: Client,
    /// Revoked in Boston during the partition.
    trent: Client,
    browser: Browser,
    suspension_id: RequestId,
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
    (config.connect_deadline, config.deadline) = (crate::harness::TEST_TIMEOUT, crate::harness::TEST_TIMEOUT);
    Client::connect(config).await.expect("a session")
}

fn assert_refused_as_isolated<T: std::fmt::Debug>(outcome: Result<T, ClientError>) {
    assert!(matches!(&outcome, Err(ClientError::Refused(why)) if why.reason == "OFFICE_ALONE"), "{outcome:?}");
}

/// Asserts that a router refuses a suspended user's new token. The reason depends on how soon the router is asked.
async fn assert_locked_out(cluster: &Cluster, router: usize, subject: &str) {
    let conn = Conn::open(Over::Grpc, &cluster.ready.routers[router]).await;
    let error = Person::hello(conn, cluster.issue_ahead(subject, 4), &[]).await.err().expect("turned away");
    assert!(error.contains("TOKEN_REVOKED") || error.contains("PERSON_INACTIVE"), "{error}");
}

pub async fn connect_visitors(cluster: &Cluster) -> Visitors {
    let connect = |subject| session(cluster, BANGALORE, cluster.token(subject));
    let (mallory, trent) = tokio::join!(connect("mallory"), connect("trent"));
    Visitors { mallory, trent, browser: Browser::new(), suspension_id: RequestId::fresh() }
}

// Promise offices-stay-available.
pub async fn users_sign_in_and_work(cluster: &Cluster, visitors: &Visitors) {
    let router = &cluster.ready.routers[BANGALORE];
    let reports_isolation =
        || get(&router.metrics, "/readyz").is_some_and(|response| response.contains("this office has been isolated"));
    eventually("the router reports the isolation", reports_isolation).await;
    assert!(ready(&router.metrics));

    let signed_in = visitors.browser.post(&router.url, "/v1/sign-in/demo", r#"{"name":"dave"}"#);
    assert_eq!(signed_in.code, 204, "{signed_in:?}");
    let token = visitors.browser.token(&router.url).expect("a page's token");
    let mut bare = Person::hello(Conn::open(Over::Grpc, router).await, token.clone(), &[]).await.expect("a session");
    bare.conn.send(hansard_proto::v1::connect_request::Frame::Ping(Default::default())).await;
    let isolation = bare.frame(|frame| if let Frame::Pong(pong) = frame { Some(pong.alone) } else { None }).await;
    assert!(
        isolation.is_some_and(|isolation| isolation.since.unwrap().seconds < isolation.until.unwrap().seconds),
        "{isolation:?}"
    );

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
    assert_refused_as_isolated(dave.set_topic(cluster.room("general"), "elsewhere").await);

    let other = Browser::new();
    assert_eq!(other.post(&router.url, "/v1/sign-in/demo", r#"{"name":"dave"}"#).code, 204);
    let leaving = session(cluster, BANGALORE, other.token(&router.url).expect("a page's token")).await;
    assert_eq!(other.post(&router.url, "/v1/session/end", "").code, 204);
    eventually("the sign-out ends the session", || leaving.ended().is_some()).await;
}

pub fn backup_reports_unreachable_shards(cluster: &Cluster) {
    let store = tempfile::tempdir().unwrap();
    let report = crate::lost_shards::take_partial_backup(cluster, store.path(), "worker-boston.toml");
    assert!(report.contains("is incomplete, because shard "), "{report}");
}

// Promise throttle-stops-spam.
pub async fn throttle_works_in_isolation(visitors: &Visitors) {
    let mut reached = 0;
    for number in 0..ROOMS {
        let room = visitors.mallory.create_room(&format!("offer {number}"), "", Visibility::Private).await;
        match visitors.mallory.send(&room.expect("a room at home").id, "https://pictures.example/view").await {
            Ok(_) => reached += 1,
            Err(error) => assert_eq!(error.reason(), Some("SENDING_STOPPED"), "{error}"),
        }
    }
    assert!((5..ROOMS).contains(&reached), "{reached} rooms received the link");
}

// Promise isolation-grants-nothing.
pub async fn access_can_be_revoked_but_not_granted(cluster: &Cluster, visitors: &Visitors) {
    let (mallory, trent) = (visitors.mallory.person(), visitors.trent.person());
    let operator = session(cluster, BANGALORE, cluster.token("operator1")).await;
    assert_refused_as_isolated(operator.resolve_person("stranger").await);
    assert_refused_as_isolated(operator.ask_operator(&trent, true).await);
    assert_refused_as_isolated(operator.credentials(&trent).await);
    let stranger = Config::new([cluster.ready.routers[BANGALORE].grpc.clone()], cluster.token("stranger"));
    assert_refused_as_isolated(Client::connect(stranger).await.map(drop));
    let repeated = operator.with_request_id(RequestId::fresh()).ask_operator(&trent, true).await;
    assert!(matches!(repeated, Err(ClientError::Unknown { .. })), "{repeated:?}");

    let suspend =
        ["operator", "cut", "mallory", "--reason", "a worm", "--request-id", &visitors.suspension_id.to_string()];
    for _ in 0..2 {
        cluster.run("operator1", BANGALORE, &suspend);
    }
    eventually("the suspended user is disconnected", || visitors.mallory.ended().is_some()).await;
    assert_locked_out(cluster, BANGALORE, "mallory").await;
    assert_refused_as_isolated(operator.readmit_person(&mallory).await);

    let in_boston = session(cluster, BOSTON, cluster.token("operator2")).await;
    in_boston.revoke(Target::Person(trent)).await.expect("revoked");
    visitors.trent.join(cluster.room("bangalore")).await.expect("it is public");
    visitors.trent.send(cluster.room("bangalore"), "the revocation has not arrived").await.expect("sent");
}

// Promise isolation-grants-nothing.
pub async fn rejoin_reconciles_both_sides(cluster: &Cluster, visitors: &Visitors) {
    eventually("the user revoked in Boston is disconnected", || visitors.trent.ended().is_some()).await;
    let (suspension_id, trent) = (visitors.suspension_id.to_string(), visitors.trent.person());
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
    let mut suspension_kinds: Vec<_> =
        record.iter().filter(|line| line["request_id"] == *suspension_id).map(|line| &line["kind"]).collect();
    suspension_kinds.sort_by_key(|kind| kind.as_str());
    assert_eq!(suspension_kinds, ["account_changed", "deferred"]);
    assert_locked_out(cluster, BOSTON, "mallory").await;
    let token = visitors.browser.token(&cluster.ready.routers[BANGALORE].url).expect("the browser is signed in still");
    session(cluster, BOSTON, token).await;
}
