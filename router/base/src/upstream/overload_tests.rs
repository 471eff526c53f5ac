//! Tests of a link that is offered more reads than its node can serve. Time is paused, and the tests play the node.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{FutureExt, StreamExt};
use hansard_domain::{PersonId, ShardId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{
    Committed, Done, LinkHello, LinkRequest, NodeCall, NodeReply, Principal, Propose, ReadHistory, ResolvePerson,
};
use hansard_proto::convert::bytes;
use hansard_proto::methods::BATCHED_READS;
use prost::Message;
use tokio::time::{Instant, advance, sleep};

use super::conn::{Conn, Outgoing, Writer};
use crate::conn_id::ConnId;
use crate::inbox::{CallResult, Lost};
use crate::limits::{
    BACKLOG_READERS, CALL_TIMEOUT, SHARD_STALLED_AFTER, WINDOW_CALLS_PER_SHARD, WINDOW_LOOKUPS_PER_SHARD, WINDOW_READS,
    WINDOW_READS_PER_SHARD,
};

const MS: Duration = Duration::from_millis(1);

type Pending<'a> = Pin<Box<dyn Future<Output = CallResult> + 'a>>;

fn link() -> (Conn, Writer) {
    let outgoing = Arc::<Outgoing>::default();
    let conn = Conn::new(ConnId { node: 1, generation: 1 }, BATCHED_READS, outgoing.clone());
    (conn, Writer::new(LinkHello::default(), outgoing))
}

fn shard(number: usize) -> ShardId {
    ShardId::from_bytes((number as u128 + 1).to_be_bytes())
}

fn person(number: usize) -> PersonId {
    PersonId::from_bytes((number as u128 + 1).to_be_bytes())
}

/// Starts a user's call. Dropping the result abandons the call.
fn start(conn: &Conn, on_shard: usize, user: usize, call: Call) -> Pending<'_> {
    let principal = Some(Principal { person: bytes(person(user)), ..Principal::default() });
    let deadline_ms = CALL_TIMEOUT.as_millis() as u32;
    let call =
        NodeCall { shard: bytes(shard(on_shard)), principal, deadline_ms, call: Some(call), ..NodeCall::default() };
    let mut call = Box::pin(conn.call(shard(on_shard), call, Instant::now() + CALL_TIMEOUT));
    assert!(call.as_mut().now_or_never().is_none());
    call
}

fn read(conn: &Conn, on_shard: usize, user: usize) -> Pending<'_> {
    start(conn, on_shard, user, Call::ReadHistory(ReadHistory::default()))
}

/// Starts one read each for `users` users.
fn reads(conn: &Conn, on_shard: usize, users: usize) -> Vec<Pending<'_>> {
    (0..users).map(|user| read(conn, on_shard, user)).collect()
}

/// Returns the calls that have reached the node since the last time.
fn arrived(writer: &mut Writer) -> Vec<NodeCall> {
    // A busy writer yields once before it writes.
    let mut next = || writer.next().now_or_never().or_else(|| writer.next().now_or_never()).flatten();
    std::iter::from_fn(&mut next).flat_map(|batch| LinkRequest::decode(batch).unwrap().calls).collect()
}

fn respond(conn: &Conn, calls: &[NodeCall]) {
    let reply = |call: &NodeCall| NodeReply {
        id: call.id,
        outcome: Some(Outcome::Done(Done::default())),
        ..NodeReply::default()
    };
    conn.deliver_responses(Committed::default(), calls.iter().map(reply).collect());
}

/// Runs the link until `work` completes. Every millisecond, `latency` decides when each new call gets its response.
async fn serve<T>(
    conn: &Conn,
    writer: &mut Writer,
    work: impl Future<Output = T>,
    mut latency: impl FnMut(&NodeCall) -> Duration,
) -> T {
    let node = async {
        let mut running = Vec::new();
        for tick in 1..=u64::MAX {
            let now = Instant::now();
            running.extend(arrived(writer).into_iter().map(|call| (now + latency(&call), call)));
            let due: Vec<_> = running.extract_if(.., |(at, _)| *at <= now).map(|(_, call)| call).collect();
            respond(conn, &due);
            if tick.is_multiple_of(250) {
                conn.expire(now);
            }
            sleep(MS).await;
        }
    };
    tokio::select! {
        biased;
        output = work => output,
        () = conn.regulate_reads() => unreachable!(),
        () = node => unreachable!(),
    }
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn proposal_is_sent_ahead_of_waiting_reads_and_lookups() {
    let (conn, mut writer) = link();
    let _reads = reads(&conn, 0, WINDOW_CALLS_PER_SHARD);
    let lookup = |user| start(&conn, 0, user, Call::ResolvePerson(ResolvePerson::default()));
    let _lookups: Vec<_> = (0..WINDOW_CALLS_PER_SHARD).map(lookup).collect();
    assert_eq!(arrived(&mut writer).len(), WINDOW_READS.0 + WINDOW_LOOKUPS_PER_SHARD);
    let _send = start(&conn, 0, 0, Call::Propose(Propose::default()));
    assert!(matches!(arrived(&mut writer)[..], [NodeCall { call: Some(Call::Propose(_)), .. }]));
}

#[tokio::test(start_paused = true)]
async fn held_read_is_not_sent_after_its_deadline_or_without_its_caller() {
    let (conn, mut writer) = link();
    let _running = reads(&conn, 0, WINDOW_READS.0);
    let (running, expired) = (arrived(&mut writer), read(&conn, 0, 1));
    advance(CALL_TIMEOUT / 5).await;
    drop(read(&conn, 0, 2));
    let _wanted = read(&conn, 0, 3);
    advance(CALL_TIMEOUT * 4 / 5).await;
    respond(&conn, &running);
    let sent = arrived(&mut writer);
    assert_eq!(sent.iter().map(|call| call.deadline_ms).collect::<Vec<_>>(), [1_000], "only the time that remains");
    assert_eq!(sent[0].principal.as_ref().unwrap().person, bytes(person(3)));
    conn.expire(Instant::now());
    assert_eq!(expired.await, Err(Lost::Late));
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn abandoned_reads_occupy_window_until_node_responds() {
    let (conn, mut writer) = link();
    (0..10).for_each(|_| drop(reads(&conn, 0, WINDOW_READS.0)));
    let (running, _next) = (arrived(&mut writer), read(&conn, 0, 0));
    assert_eq!((running.len(), arrived(&mut writer).len()), (WINDOW_READS.0, 0));
    respond(&conn, &running);
    assert_eq!(arrived(&mut writer).len(), 1);
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn flooding_reader_takes_turns_with_others_and_makes_no_backlog() {
    let (conn, mut writer) = link();
    let _flood: Vec<_> = (0..1_000).map(|_| read(&conn, 0, 0)).collect();
    let (running, _other) = (arrived(&mut writer), read(&conn, 0, 1));
    assert!(!conn.has_read_backlog(Instant::now()));
    respond(&conn, &running[..2]);
    let readers: Vec<_> = arrived(&mut writer).into_iter().map(|call| call.principal.unwrap().person).collect();
    assert_eq!(readers, [0, 1].map(|user| bytes(person(user))));
}

#[tokio::test(start_paused = true)]
async fn backlog_counts_only_while_shard_serves_reads() {
    let (conn, mut writer) = link();
    let _reads = reads(&conn, 0, WINDOW_READS.0 + 2 * BACKLOG_READERS);
    assert!(conn.has_read_backlog(Instant::now()));
    advance(SHARD_STALLED_AFTER).await;
    assert!(!conn.has_read_backlog(Instant::now()));
    respond(&conn, &arrived(&mut writer)[..1]);
    assert!(conn.has_read_backlog(Instant::now()));
}

#[tokio::test(start_paused = true)]
async fn stalled_shards_do_not_starve_reads_of_other_shards() {
    let (conn, mut writer) = link();
    let _stalled = [0, 1].map(|on_shard| reads(&conn, on_shard, 1_000));
    let (_first, started) = (reads(&conn, 2, WINDOW_READS_PER_SHARD.0), Instant::now());
    assert_eq!(arrived(&mut writer).len(), WINDOW_READS.0 + 2 * WINDOW_READS_PER_SHARD.0, "reserved for each shard");
    let latency = |call: &NodeCall| match &call.call {
        Some(Call::Ping(_)) => Duration::ZERO,
        _ if call.shard == bytes(shard(3)) => 20 * MS,
        _ => CALL_TIMEOUT,
    };
    let results = serve(&conn, &mut writer, join_all(reads(&conn, 3, 1_000)), latency).await;
    assert!(results.iter().all(Result::is_ok));
    assert!(started.elapsed() < 1_000 * MS, "{:?}", started.elapsed());
}

#[tokio::test(start_paused = true)]
async fn distant_node_or_quorum_does_not_cap_read_throughput() {
    for ping_ms in [200, 0] {
        let ((conn, mut writer), started) = (link(), Instant::now());
        let all = join_all((0..8).flat_map(|on_shard| reads(&conn, on_shard, 1_000)));
        let latency = |call: &NodeCall| MS * if matches!(call.call, Some(Call::Ping(_))) { ping_ms } else { 200 };
        let results = serve(&conn, &mut writer, all, latency).await;
        assert!(results.iter().all(Result::is_ok));
        // The minimum window would need 50 s.
        assert!(started.elapsed() < 2_500 * MS, "{:?} with pings of {ping_ms} ms", started.elapsed());
    }
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn queue_at_busy_node_stays_short_whatever_the_backlog() {
    let (conn, mut writer) = link();
    // The node has one queue, and needs half a millisecond for each read.
    let (mut free_at, mut longest) = (Instant::now(), Duration::ZERO);
    let latency = |_: &NodeCall| {
        free_at = free_at.max(Instant::now()) + MS / 2;
        longest = longest.max(free_at - Instant::now());
        free_at - Instant::now()
    };
    let all = join_all((0..4).flat_map(|on_shard| reads(&conn, on_shard, 2_000)));
    assert!(serve(&conn, &mut writer, all, latency).await.iter().all(Result::is_ok));
    assert!(longest < 50 * MS, "{longest:?}, of a backlog of 4 s");
}
