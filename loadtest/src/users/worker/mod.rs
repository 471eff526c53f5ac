//! `hansard load worker`: simulates a share of the users on one thread, without a task per user.

mod attendance;
mod behaviour;
mod carriers;
mod crowd;
mod deliveries;
mod files;
mod requests;
mod responses;
mod sessions;
mod threads;
mod web;

use std::{net::IpAddr, time::Duration};

use anyhow::{Context, Result, bail};
use crowd::Crowd;
use tokio::{
    net::TcpStream,
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};

use super::{
    args::WorkerArgs,
    clock::{Clock, Offset},
    link::{self, Receiver, Sender, Side},
    protocol::{Job, LIST_ITEMS, Order, Report},
    scenario::SECOND,
};

/// How long a worker waits for its controller to listen.
const CONTROLLER_WAIT: Duration = Duration::from_secs(300);
/// The limit for one attempt, because a stale DNS record can lead to an address that drops packets.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of clock queries. The one with the shortest round trip is used.
const CLOCK_SAMPLES: usize = 16;

pub(crate) async fn run(args: WorkerArgs) -> Result<()> {
    let controller = format!("the controller at {}", args.controller);
    let stream = connect(&args.controller).await.with_context(|| format!("cannot reach {controller}"))?;
    let work = async {
        let (mut sender, mut receiver) = link::establish(stream, &args.secret, Side::Worker).await?;
        let clock = synchronise(&mut sender, &mut receiver).await?;
        let Order::Job(job) = receiver.receive().await? else { bail!("the controller sent no job") };
        let outcome = work(*job, args.source, clock, &mut sender, receiver).await;
        if let Err(error) = &outcome {
            // Ignore a send error: if the link itself has failed, the controller notices that.
            let _ = sender.send(&Report::Failed(format!("{error:#}"))).await;
        }
        outcome
    };
    work.await.with_context(|| format!("cannot run the job from {controller}"))
}

/// Connects to the controller, whose machine may not be running or have a DNS record yet.
async fn connect(address: &str) -> std::io::Result<TcpStream> {
    let (deadline, mut is_first) = (Instant::now() + CONTROLLER_WAIT, true);
    loop {
        let attempt = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await;
        match attempt.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            Err(error) if error.kind() != std::io::ErrorKind::InvalidInput && Instant::now() < deadline => {
                if std::mem::take(&mut is_first) {
                    eprintln!("hansard: waiting for the controller at {address}: {error}");
                }
                sleep(Duration::from_millis(500)).await;
            }
            outcome => return outcome,
        }
    }
}

async fn synchronise(sender: &mut Sender, receiver: &mut Receiver) -> Result<Clock> {
    let clock = Clock::new();
    let mut best = Offset { behind: 0, uncertainty: u64::MAX };
    for _ in 0..CLOCK_SAMPLES {
        let sent = clock.now();
        sender.send(&Report::WhatTime).await?;
        let Order::Time(time) = receiver.receive().await? else {
            bail!("the controller did not answer the clock synchronisation request")
        };
        best = std::cmp::min_by_key(best, Offset::measure(sent, time, clock.now()), |offset| offset.uncertainty);
    }
    sender.send(&Report::Ready(best)).await?;
    Ok(clock.corrected(best))
}

async fn work(job: Job, sources: Vec<IpAddr>, clock: Clock, sender: &mut Sender, mut receiver: Receiver) -> Result<()> {
    let epoch = job.epoch;
    let next_second = |now: u64| now + SECOND - now.saturating_sub(epoch) % SECOND;
    let mut tasks = JoinSet::new();
    let (forward, mut orders) = mpsc::channel(1);
    tasks.spawn(async move { while forward.send(receiver.receive().await).await.is_ok() {} });
    let mut crowd = Crowd::new(job, clock)?;
    let mut updates = carriers::start(&crowd.job, crowd.plan.scenario.frames, sources, &mut tasks);
    let mut report_at = next_second(clock.now());
    loop {
        let wake = crowd.next_due().map_or(report_at, |due| due.min(report_at));
        tokio::select! {
            Some(order) = orders.recv() => match order? {
                Order::Rooms { first, states } => crowd.follows.update_rooms(first, states),
                Order::Step(step) => crowd.begin(step),
                Order::Exit => return Ok(()),
                Order::Time(_) | Order::Job(_) => bail!("the controller sent a second job"),
            },
            Some((carrier, update)) = updates.recv() => crowd.on_carrier_update(carrier, update)?,
            Some(transfer) = crowd.transfers.join_next() => crowd.on_transfer(transfer?),
            () = sleep_until(clock.instant(wake)) => {}
        }
        if crowd.work() {
            // The connections' tasks share this thread.
            tokio::task::yield_now().await;
        }
        // Steps end on a full second, so that no interval mixes two phases. Only the catch-up step starts immediately.
        let second_is_over = clock.now() >= report_at;
        if second_is_over || crowd.is_scenario_finished() {
            if let Some(users) = crowd.take_progress() {
                sender.send(&Report::Progress(users)).await?;
            }
            let done = crowd.finish_step()?;
            for receipts in std::mem::take(&mut crowd.receipts).chunks(LIST_ITEMS) {
                sender.send(&Report::Receipts(receipts.to_vec())).await?;
            }
            if second_is_over {
                report_at = next_second(clock.now());
                sender.send(&Report::Interval(Box::new(crowd.recorder.take(crowd.online)))).await?;
            }
            if done {
                sender.send(&Report::Done(crowd.tally)).await?;
            }
        }
    }
}
