//! Abuses a router and the nodes as strangers, broken clients and malicious users would, while honest users chat.
//!
//! Each pattern repeats until the honest users have received [`MIN_ACKS`] acks, and for at least `ABUSE_SECONDS`
//! (default 0). `ABUSE_ONLY` selects the patterns whose names contain its value. No process may crash, memory must stay
//! bounded, and each honest message must arrive once, in order.
//! `scripts/cargo.sh test --test binary --test abuse -- --nocapture` prints the results.

#![allow(clippy::result_large_err)]

mod client_tls;
mod descriptors;
mod flood;
#[allow(dead_code, unreachable_pub, unused_imports)]
#[path = "../system/harness/mod.rs"]
mod harness;
mod held_connections;
mod honest;
mod http2;
mod people;
mod raw;
mod tls;
mod tokens;
mod watch;
mod websocket;

use std::{future::Future, path::PathBuf, pin::Pin, time::Duration};

use harness::{Cluster, TEST_TIMEOUT, TlsRouter};
use honest::Honest;
use watch::Watch;

/// The number of acks that the honest users must receive during each pattern.
const MIN_ACKS: usize = 25;
/// The maximum growth of a process's memory over the whole run, in bytes. It allows for full caches, full queues, and
/// memory that the allocator retains.
const MAX_GROWTH: u64 = 64 << 20;
/// Node settings for small caches. Committed messages fill the caches, which hold over 512 MiB by default. These sizes
/// fit within [`MAX_GROWTH`], so that the bound holds for a run of any length.
const SMALL_CACHES: &str = "block_cache_bytes = 8388608\nwrite_buffer_bytes = 12582912\nlog_cache_bytes = 1048576";
/// The maximum temporary growth of a process's memory, in bytes. The largest buffers that a pattern can fill are the
/// bodies of a router's unary calls: 4,096 of 64 KiB (docs/load-test/memory.md).
const MAX_PEAK_GROWTH: u64 = 256 << 20;
/// An honest user's ack that takes longer than this fails the test, however slow the machine is.
const MAX_ACK_LATENCY: Duration = Duration::from_secs(5);

struct Target<'a> {
    cluster: &'a Cluster,
    /// The users who must still be served during an attack.
    honest: &'a Honest,
    /// `host:port` of the router's gRPC, WebSocket and metrics listeners, and of a node's RPC port.
    grpc: String,
    ws: String,
    metrics: String,
    node: String,
    /// A second router, whose clients connect over TLS.
    tls: Listeners,
    /// The honest users' private room.
    room: String,
}

/// `host:port` of a router's gRPC and WebSocket listeners, and the PEM file of its certificate authority.
struct Listeners {
    grpc: String,
    ws: String,
    ca: PathBuf,
}

type Attempts<'a> = Pin<Box<dyn Future<Output = u64> + Send + 'a>>;

macro_rules! patterns {
    ($($name:literal => $run:path),* $(,)?) => {
        [$(($name, (|target| Box::pin($run(target))) as for<'a> fn(&'a Target<'a>) -> Attempts<'a>)),*]
    };
}

// Promise clients-are-isolated: 31 abuse patterns crash nothing and use bounded memory, and honest clients are served
// meanwhile.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn honest_clients_are_served_under_abuse_with_bounded_memory() {
    let patterns = patterns! {
        "rapid reset" => http2::rapid_reset,
        "CONTINUATION flood" => http2::continuation_flood,
        "SETTINGS flood" => http2::settings_flood,
        "PING flood, answers unread" => http2::ping_flood,
        "header bomb" => http2::header_bomb,
        "window overflow" => http2::window_overflow,
        "streams without end" => http2::streams_without_end,
        "oversized gRPC message" => http2::oversized_message,
        "truncated gRPC messages" => http2::truncated_messages,
        "garbage on every port" => raw::garbage,
        "connection storm" => raw::connection_storm,
        "connection storm, few descriptors" => descriptors::storm,
        "slow heads" => raw::slow_heads,
        "slow bodies" => raw::slow_bodies,
        "WebSocket: broken frames" => websocket::broken_frames,
        "WebSocket: message without end" => websocket::message_without_end,
        "WebSocket: no hello" => websocket::silent_sessions,
        "WebSocket: PING flood" => websocket::ping_flood,
        "forged tokens" => people::forged_tokens,
        "revoked and expired tokens" => tokens::replayed,
        "bodies without end, a good token" => people::bodies_without_end,
        "a stranger in a private room" => people::stranger_in_a_room,
        "a subscriber that never reads" => people::never_reading_subscriber,
        "permitted sends, 64 sessions" => flood::permitted_sends,
        "TLS: slow handshakes" => tls::slow_handshakes,
        "TLS: plaintext" => tls::plaintext,
        "TLS: no certificate, wrong authority" => tls::wrong_certificates,
        "TLS: downgrade" => tls::downgrade,
        "clients' TLS: slow handshakes" => client_tls::slow_handshakes,
        "clients' TLS: none, and old versions" => client_tls::downgrade,
        "clients' TLS: wrong names, garbage" => client_tls::malformed_handshakes,
    };
    // Search is off, because building the index would use additional memory.
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "1", "--no-search", "--node-setting", SMALL_CACHES]);
    let honest = Honest::start(&cluster).await;
    let tls = TlsRouter::start(&cluster);
    let target = Target::new(&cluster, &honest, &tls);
    honest.wait_for_acks(8 * MIN_ACKS).await;
    let baseline = honest.take_window();
    let watch = Watch::new(&cluster, &tls);
    let seconds = std::env::var("ABUSE_SECONDS").ok().and_then(|s| s.parse().ok()).unwrap_or(0);
    println!(
        "{:38} {:>9} {:>9} {:>9} {:>7} {:>9} {:>9}  process with the highest peak",
        "pattern", "attempts", "p99 ms", "without", "ratio", "beside it", "peak KiB"
    );
    let base = ms(baseline.p99);
    println!("{:38} {:>9} {base:>9.1} {base:>9.1} {:>7.1} {:>9} {:>9}", "(none)", "-", 1.0, baseline.acks, "-");
    let only = std::env::var("ABUSE_ONLY").unwrap_or_default();
    for (name, run) in patterns.into_iter().filter(|(name, _)| name.contains(&only)) {
        let until = tokio::time::Instant::now() + Duration::from_secs(seconds);
        let mut attempts = 0;
        honest.take_window();
        watch.reset_peaks();
        while honest.acks() < MIN_ACKS || tokio::time::Instant::now() < until {
            let outcome = tokio::time::timeout(TEST_TIMEOUT, run(&target)).await;
            attempts += outcome.unwrap_or_else(|_| panic!("{name} blocked the attacker for a minute"));
            watch.assert_alive(name);
        }
        let during = honest.take_window();
        let (p99, acks) = (ms(during.p99), during.acks);
        let (process, peak) = watch.highest_peak();
        println!(
            "{name:38} {attempts:>9} {p99:>9.1} {base:>9.1} {:>7.1} {acks:>9} {:>9}  {process}",
            p99 / base,
            peak >> 10
        );
        assert!(peak <= MAX_PEAK_GROWTH, "{name}: {process} took {peak} bytes more than at the beginning");
        assert!(attempts > 0, "{name} was tried");
        assert!(
            during.worst < hansard_patience::within(MAX_ACK_LATENCY),
            "{name}: an honest message waited {:?}",
            during.worst
        );
    }
    let sent = honest.stop().await;
    println!("{sent} honest messages, each received once and in order");
    for (process, grown) in watch.growth() {
        println!("{process} grew by {} KiB", grown >> 10);
        assert!(grown <= MAX_GROWTH, "{process} grew by {grown} bytes");
    }
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

impl<'a> Target<'a> {
    fn new(cluster: &'a Cluster, honest: &'a Honest, tls: &TlsRouter) -> Target<'a> {
        let tls_router = &tls.extra.router;
        let router = &cluster.ready.routers[0];
        Target {
            cluster,
            honest,
            grpc: host_of(&router.grpc),
            ws: host_of(&router.ws),
            metrics: host_of(&router.metrics),
            node: host_of(&cluster.ready.nodes[0].rpc),
            tls: Listeners { grpc: host_of(&tls_router.grpc), ws: host_of(&tls_router.ws), ca: tls.ca() },
            room: honest.room(),
        }
    }

    /// Waits until the honest users have received [`MIN_ACKS`] more acks.
    async fn wait_until_served(&self) {
        self.honest.wait_for_more_acks(MIN_ACKS).await;
    }
}

/// Returns the `host:port` of a URL. A plain `host:port` is returned unchanged.
fn host_of(url: &str) -> String {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    rest.split('/').next().unwrap_or(rest).to_owned()
}
