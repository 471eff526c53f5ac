//! Timeouts for clients that do not read, and for nodes and routers that do not respond.

use std::{
    sync::{
        OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::{StreamExt, stream};
use hansard_patience::within;
use hansard_proto::v1::{Ping, Send, Visibility, connect_request::Frame as Up, connect_response::Frame as Down};
use tokio::{
    io::{self, AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

use crate::{
    both,
    harness::{Cluster, Conn, Over, Person, TEST_TIMEOUT, eventually, metric, ready, reason, request_id, shared},
    traffic::client,
};

both! {
    // Promise clients-are-isolated.
    stalled_client_is_dropped_after_30_s_without_delaying_others,
}

/// The number of sends in flight at a time.
const BATCH: u64 = 32;

async fn stalled_client_is_dropped_after_30_s_without_delaying_others(over: Over) {
    let cluster = shared();
    // Each protocol uses its own router, so that the two tests have separate counters.
    let router = usize::from(over != Over::Grpc);
    let metrics = &cluster.ready.routers[router].metrics;
    let disconnects = || metric(metrics, "hansard_router_sessions_ended_total{reason=\"CLIENT_STALLED\"}");
    let before = disconnects();
    let mut alice = Person::connect(cluster, over, router, "alice").await;
    let room = alice.create_room("stalled", Visibility::Public).await.id;
    // A unique user, whose soft state no other test changes.
    let reader = format!("reader-{}", request_id());
    let mut stalled = Person::connect(cluster, over, router, &reader).await;
    let mut active_reader = Person::connect(cluster, over, router, &reader).await;
    stalled.join(&room).await;
    stalled.follow(&room, 0).await;
    active_reader.follow(&room, 0).await;
    active_reader.events(&room, 1, 2).await;
    // About 16 MB, far more than the socket, protocol and router buffers hold.
    let (text, mut last) = ("x".repeat(16_000), 2);
    while last < 1_000 {
        for _ in 0..BATCH {
            let send = Send { request_id: request_id(), room: room.clone(), text: text.clone(), ..Default::default() };
            alice.conn.send(Up::Send(send)).await;
        }
        for _ in 0..BATCH {
            alice.frame(|frame| matches!(frame, Down::Ack(_)).then_some(())).await;
        }
        active_reader.events(&room, last + 1, last + BATCH).await;
        last += BATCH;
    }
    // The buffers are now full, so the 30 s timeout has started.
    let began = Instant::now();
    while disconnects() == before {
        assert!(began.elapsed() < TEST_TIMEOUT, "the stalled client is never disconnected");
        let sent_at = Instant::now();
        last = alice.say(&room, "still talking").await.seq;
        assert_eq!(active_reader.next_event(&room).await.seq, last);
        assert!(sent_at.elapsed() < within(Duration::from_secs(5)), "the stalled client delays others");
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    // The buffered events still arrive, in order and without a hole, and then the session ends. Resuming from the
    // cursor delivers the rest.
    let mut received = 0;
    while let Ok(frame) = stalled.conn.recv().await {
        match frame {
            Down::Event(event) => {
                assert_eq!(event.seq, received + 1);
                received = event.seq;
            }
            Down::Reconnect(reconnect) => assert_eq!(reason(&reconnect.status.unwrap()), "CLIENT_STALLED"),
            other => assert!(matches!(other, Down::Followed(_)), "{other:?}"),
        }
    }
    assert!(received < last, "the stalled client missed some events");
    let mut back = Person::resume(cluster, over, router, &reader, &[(&room, received)]).await;
    back.events(&room, received + 1, last).await;
}

// Promise protocol-is-enough: A WebSocket stays open while the client responds to pings or sends its own. A client that
// was silent for too long is asked to reconnect.
/// Browsers and libraries respond to pings automatically, whereas a hidden page's own timers hardly run.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn websocket_that_only_answers_pings_stays_open() {
    let mut quiet = Person::connect(shared(), Over::WebSocketJson, 0, "quiet").await;
    assert!(quiet.conn.poll(Duration::from_secs(70)).await.is_none(), "the session is open and idle");
    quiet.conn.send(Up::Ping(Ping { nonce: 7 })).await;
    quiet.frame(|frame| matches!(frame, Down::Pong(pong) if pong.nonce == 7).then_some(())).await;
}

/// Sends a hello with this token. The error describes why the router refused it.
async fn admitted(cluster: &Cluster, token: &str) -> Result<(), String> {
    let conn = Conn::open(Over::WebSocketJson, &cluster.ready.routers[0]).await;
    Person::hello(conn, token.to_owned(), &[]).await.map(drop)
}

// Promise revoked-within-a-second.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn router_without_nodes_refuses_at_10_s_and_closes_at_30_s() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1"]);
    let token = cluster.token("alice");
    let grpc = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let websocket = Person::connect(&cluster, Over::WebSocketJson, 0, "alice").await;
    for node in &cluster.ready.nodes {
        cluster.signal(node.pid, "STOP");
    }
    let silent = Instant::now();
    let closed = [grpc, websocket].map(|mut session| {
        tokio::spawn(async move {
            let leave = |frame: &Down| match frame {
                Down::Reconnect(reconnect) => reconnect.status.as_ref().map(reason),
                _ => None,
            };
            assert_eq!(session.frame(leave).await, "DIRECTORY_STALE");
            session.conn.ended().await;
            silent.elapsed()
        })
    });
    // The router's last update was at most a second old, and known users are admitted on that basis for a while.
    let why = loop {
        match admitted(&cluster, &token).await {
            Ok(()) => assert!(silent.elapsed() < within(Duration::from_secs(15)), "admitted on stale data"),
            Err(why) => break why,
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    };
    assert!(why.contains("DIRECTORY_STALE"), "{why}");
    assert!(silent.elapsed() > Duration::from_secs(7), "refused after {:?} of silence", silent.elapsed());
    for session in closed {
        let after = session.await.unwrap();
        assert!(after.as_secs() >= 25 && after < within(Duration::from_secs(40)), "closed after {after:?} of silence");
    }
    for node in &cluster.ready.nodes {
        cluster.signal(node.pid, "CONT");
    }
    let deadline = Instant::now() + TEST_TIMEOUT;
    while admitted(&cluster, &token).await.is_err() {
        assert!(Instant::now() < deadline, "still refused although the nodes are back");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    eventually("the router is ready", || ready(&cluster.ready.routers[0].metrics)).await;
}

/// A proxy that holds back everything for the router for six seconds, from the second read of history.
#[derive(Default)]
struct Stall {
    reads: AtomicUsize,
    until: OnceLock<Instant>,
}

impl Stall {
    async fn forward(&self, client: TcpStream, router: &str) -> io::Result<()> {
        const METHOD: &[u8] = b"MessageService/ReadAsOf";
        let (mut from_client, mut to_client) = client.into_split();
        let (mut from_router, mut to_router) = TcpStream::connect(router).await?.into_split();
        tokio::spawn(async move { io::copy(&mut from_router, &mut to_client).await });
        let mut buffer = vec![0; 1 << 16];
        while let length @ 1.. = from_client.read(&mut buffer).await? {
            let is_read = buffer[..length].windows(METHOD.len()).any(|bytes| bytes == METHOD);
            if is_read && self.reads.fetch_add(1, Ordering::Relaxed) == 1 {
                self.until.get_or_init(|| Instant::now() + Duration::from_secs(6));
            }
            if let Some(&until) = self.until.get() {
                tokio::time::sleep_until(until.into()).await;
            }
            to_router.write_all(&buffer[..length]).await?;
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_table_waits_for_a_slow_page() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--for-load-tests"]);
    let alice = client(&cluster, "alice").await;
    let room = alice.create_room("long", "", Visibility::Private).await.expect("a room").id;
    let sends = stream::iter(0..1_100).map(|_| alice.send(&room, "quince")).buffered(16);
    sends.for_each(async |sent| assert!(sent.is_ok(), "{sent:?}")).await;

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut command = cluster.command("alice", 0, &["history", &room, "--limit", "2000"]);
    command.env("HANSARD_ROUTER", format!("http://{}", listener.local_addr().unwrap()));
    let (router, stall) = (cluster.ready.routers[0].grpc.trim_start_matches("http://"), Stall::default());
    let clients = stream::repeat(&listener).then(async |listener| listener.accept().await.unwrap().0);
    let table = tokio::select! {
        output = tokio::task::spawn_blocking(move || command.output().unwrap()) => output.unwrap(),
        () = clients.for_each_concurrent(None, async |client| drop(stall.forward(client, router).await)) => unreachable!(),
    };
    let (rows, notes) = (String::from_utf8_lossy(&table.stdout), String::from_utf8_lossy(&table.stderr));
    assert_eq!((table.status.code(), rows.matches("quince").count()), (Some(0), 1_100), "{notes}");
    assert!(stall.until.get().is_some(), "no page was delayed");
}
