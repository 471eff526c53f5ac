//! A user has sessions at two routers throughout the faults, and has closed those at the other routers. Afterwards the
//! user's read marks must reach the other session, and no other router.

use std::{error::Error, time::Duration};

use futures_util::future::try_join_all;
use hansard_client::{
    Client, RequestId,
    v1::{Visibility, connect_response::Frame},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::{sleep, timeout},
};
use turmoil::net::TcpStream;

use super::{
    notes::Shared,
    sessions::{Roamer, connect},
};
use crate::{
    layout::{ROUTER_METRICS_PORT, router_name},
    tokens::token,
};

/// The routers at which the user keeps a session. They survive every scenario.
const ROUTERS: [usize; 2] = [0, 1];
/// The number of read marks.
const MARKS: usize = 4;
/// The time allowed for a signal, or for the declaration of interest, to arrive.
const DELIVERY: Duration = Duration::from_secs(2);
/// The routers' counter of the signals about a user's own state that they receive.
const COUNTER: &str = "hansard_router_own_signals_total";

pub(super) async fn run(shared: Shared) -> turmoil::Result {
    shared.until(|notes| notes.is_prepared).await;
    let token = token("bookworm", false);
    let sessions = try_join_all(ROUTERS.map(|router| connect(&token, router))).await?;
    let mut user = Roamer::new(token.clone(), shared.rng("read marks", 0), &shared);
    let create = async |client: Client| client.create_room_at("*", "reading", "", Visibility::Private).await;
    let room = user.request(RequestId::fresh(), create).await?.id;
    shared.with(|notes| notes.read_room = Some(room.clone()));
    shared.until(|notes| notes.faults_ended).await;
    let mut seqs = Vec::new();
    for _ in 0..MARKS {
        let send = async |client: Client| client.send(&room, "unread").await;
        seqs.push(user.request(RequestId::fresh(), send).await?.seq);
    }
    // Every router has had a session of this user since it last started.
    drop(try_join_all(shared.story.surviving_routers().into_iter().map(|router| connect(&token, router))).await?);
    shared.finish();

    shared.until_settled().await;
    // A call waits until its session has reconnected.
    try_join_all(sessions.iter().map(|session| session.room(&room))).await?;
    sleep(DELIVERY).await;
    let routers = shared.story.surviving_routers();
    let before = try_join_all(routers.iter().copied().map(received_signals)).await?;
    for (number, seq) in seqs.into_iter().enumerate() {
        let (from, to) = (number % 2, (number + 1) % 2);
        if is_mark_delivered(&sessions[from], &sessions[to], &room, seq).await? {
            shared.count("marks_delivered");
        } else {
            let what = format!("the read mark {seq} did not reach the session at router{}", ROUTERS[to]);
            shared.findings.add("marks_agree", &what);
        }
    }
    let after = try_join_all(routers.iter().copied().map(received_signals)).await?;
    for (at, router) in routers.into_iter().enumerate() {
        let (signals, allowed) = (after[at] - before[at], if ROUTERS.contains(&router) { MARKS } else { 0 });
        shared.with(|notes| notes.counts.add("mark_signals", signals));
        if signals > allowed {
            let what = format!("router{router} received {signals} signals for {MARKS} read marks, and needs {allowed}");
            shared.findings.add("signals_needed", &what);
        }
    }
    Ok(())
}

async fn is_mark_delivered(from: &Client, to: &Client, room: &str, seq: u64) -> Result<bool, Box<dyn Error>> {
    let mut signals = to.signals();
    from.mark_read(room, seq).await?;
    let arrival = async {
        while !matches!(signals.recv().await?, Frame::ReadMark(mark) if mark.room == room && mark.seq == seq) {}
        Ok::<(), Box<dyn Error>>(())
    };
    timeout(DELIVERY, arrival).await.map_or(Ok(false), |arrived| arrived.map(|()| true))
}

/// Reads [`COUNTER`] from a router's metrics page.
async fn received_signals(router: usize) -> Result<usize, Box<dyn Error>> {
    let mut stream = TcpStream::connect(format!("{}:{ROUTER_METRICS_PORT}", router_name(router)).as_str()).await?;
    stream.write_all(b"GET /metrics HTTP/1.1\r\nhost: router\r\nconnection: close\r\n\r\n").await?;
    let mut page = String::new();
    stream.read_to_string(&mut page).await?;
    let value = page.lines().find_map(|line| line.strip_prefix(COUNTER));
    Ok(value.ok_or_else(|| format!("router{router} has no metric {COUNTER}"))?.trim().parse()?)
}
