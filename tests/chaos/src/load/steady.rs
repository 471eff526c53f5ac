//! A steady load for a cluster that another test runs, such as on Kubernetes.
//!
//! Each line on standard input ends an interval. Once all sends of that interval have an outcome, its totals are
//! printed as JSON. The end of the input stops the load.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use hansard_checker::Writer;
use hansard_checker::format::Kind;
use hansard_client::v1::Visibility;
use hansard_client::{Client, Config};
use serde_json::json;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use super::{CATCH_UP_TIMEOUT, Outcome, Recorder, SENDERS, follower, head, settings};
use crate::args;
use crate::journal::Journal;

/// Enough rooms to use nearly all of 12 shards. The number is odd, so that every sender writes to every room.
const ROOMS: usize = 31;
/// One subscriber stays connected, and the other keeps reconnecting.
const SUBSCRIBERS: usize = 2;
/// How long a send is retried before it counts as failed.
const DEADLINE: Duration = Duration::from_secs(60);

/// The sends of one interval, each with its latency.
type Sends = JoinSet<Result<(Outcome, Duration)>>;

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn run(args: &args::Load) -> Result<()> {
    let config = Config { ca_pem: Some(std::fs::read(&args.ca)?), ..settings(vec![args.router.clone()], &args.token) };
    let connect = move |_| Client::connect(config.clone());
    let clients = try_join_all((0..SENDERS).map(&connect)).await?;
    let mut rooms = vec![];
    for number in 0..ROOMS {
        rooms.push(clients[0].create_room(&format!("{} {number}", args.name), "", Visibility::Public).await?.id);
    }
    let rooms = Arc::new(rooms);
    let heads = watch::Sender::new(None);
    let mut subscribers = JoinSet::new();
    for number in 0..SUBSCRIBERS {
        let history = Writer::create(&args.out, Kind::Follower, &format!("{}{number}", args.name))?;
        subscribers.spawn(follower::run(number, connect.clone(), rooms.clone(), heads.subscribe(), history));
    }

    send(args, &clients, &rooms).await?;

    heads.send_replace(Some(try_join_all(rooms.iter().map(|room| head(&clients[0], room))).await?));
    let results = tokio::time::timeout(CATCH_UP_TIMEOUT, subscribers.join_all()).await;
    results.context("a subscriber did not receive the last messages")?.into_iter().collect()
}

/// Sends until standard input ends. A slow ack does not delay later sends.
async fn send(args: &args::Load, clients: &[Client], rooms: &[String]) -> Result<()> {
    let history = Arc::new(Recorder::new(Writer::create(&args.out, Kind::Client, &args.name)?, Journal::new().clock()));
    let (notify, mut lines) = mpsc::channel(1);
    std::thread::spawn(move || std::io::stdin().lines().try_for_each(|_| notify.blocking_send(())));
    let mut schedule = tokio::time::interval(Duration::from_secs(1) / args.rate.get());
    let (mut sends, mut reports) = (Sends::new(), JoinSet::new());
    for count in 0.. {
        tokio::select! {
            due = schedule.tick() => {
                let (client, room) = (clients[count % clients.len()].clone(), rooms[count % rooms.len()].clone());
                let (history, text) = (history.clone(), format!("{} message {count}", args.name));
                sends.spawn(async move { Ok((history.send(&client, &room, &text, DEADLINE).await?, due.elapsed())) });
            }
            line = lines.recv() => {
                reports.spawn(report(std::mem::take(&mut sends)));
                if line.is_none() {
                    break;
                }
            }
        }
    }
    for result in reports.join_all().await {
        ensure!(result? == 0, "some sends failed");
    }
    Arc::into_inner(history).context("a send is still running")?.finish()
}

/// Prints the totals of an interval, and returns the number of failed sends.
async fn report(sends: Sends) -> Result<usize> {
    let (mut latencies, mut failures) = (vec![], vec![]);
    for result in sends.join_all().await {
        match result? {
            (Outcome::Acked(_), latency) => latencies.push(latency),
            (outcome, _) => failures.push(format!("{outcome:?}")),
        }
    }
    let (acked, failed) = (latencies.len(), failures.len());
    let slowest = latencies.into_iter().max().unwrap_or_default().as_secs_f64();
    println!("{}", json!({"acked": acked, "failed": failed, "first_failure": failures.first(), "slowest": slowest}));
    Ok(failed)
}
