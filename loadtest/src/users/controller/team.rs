//! The controller's view of the workers. It starts or awaits them, sends them commands, and receives their reports.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, Result, bail};
use tokio::{
    net::{TcpListener, TcpStream},
    process::Command,
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until, timeout},
};

use crate::users::{
    args::{SECRET_VARIABLE, UsersArgs},
    checker::RoomState,
    clock::{Clock, Offset},
    link::{self, Receiver, Secret, Sender, Side},
    protocol::{Job, LIST_ITEMS, Order, Report},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(600);
/// The maximum number of connections that have not completed the handshake yet.
const MAX_HANDSHAKES: usize = 64;
/// A worker reports every second, and counts as lost if it is silent for this long.
const REPORT_TIMEOUT: Duration = Duration::from_secs(120);
/// How long workers get to exit gracefully.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Member {
    pub(super) name: String,
    pub(super) offset: Offset,
    sender: Sender,
    receiver: Option<Receiver>,
}

/// The connected workers. Dropping this kills the local workers and disconnects the remote ones.
pub(super) struct Team {
    pub(super) members: Vec<Member>,
    /// One task per local worker, which waits for its process to exit.
    processes: JoinSet<std::io::Result<std::process::Output>>,
    listeners: JoinSet<()>,
}

impl Team {
    /// Starts `local` workers whose sockets use the addresses in `sources`. Waits for them and for the remote workers
    /// to connect.
    pub(super) async fn connect(args: &UsersArgs, local: u32, sources: &[IpAddr], clock: Clock) -> Result<Self> {
        let secret = args.secret.clone().map_or_else(Secret::random, Ok)?;
        let address = args.listen.unwrap_or((Ipv4Addr::LOCALHOST, 0).into());
        let listener = TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
        let mut team = Self { members: Vec::new(), processes: JoinSet::new(), listeners: JoinSet::new() };
        for _ in 0..local {
            team.start_worker(listener.local_addr()?, &secret, sources)?;
        }
        if let Some(remote) = args.remote_workers {
            eprintln!(
                "hansard: waiting for {remote} remote workers; start each with `hansard load worker --controller {}`",
                listener.local_addr()?
            );
        }
        let (count, deadline) = ((local + args.remote_workers.unwrap_or(0)) as usize, Instant::now() + CONNECT_TIMEOUT);
        let mut handshakes = JoinSet::new();
        while team.members.len() < count {
            tokio::select! {
                accepted = listener.accept(), if handshakes.len() < MAX_HANDSHAKES => {
                    let ((stream, from), secret) = (accepted?, secret.clone());
                    handshakes.spawn(async move { (from, handshake(stream, &secret, clock).await) });
                }
                Some(greeted) = handshakes.join_next() => match greeted? {
                    (from, Ok((offset, sender, receiver))) => {
                        let ip = from.ip();
                        let machine = if ip.is_loopback() { String::new() } else { format!(" at {ip}") };
                        let name = format!("worker{}{machine}", team.members.len() + 1);
                        team.members.push(Member { name, offset, sender, receiver: Some(receiver) });
                    }
                    (from, Err(error)) => eprintln!("hansard: rejected a worker connection from {from}: {error:#}"),
                },
                Some(ended) = team.processes.join_next() => {
                    let output = ended??;
                    bail!("a worker exited ({}): {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
                }
                () = sleep_until(deadline) => {
                    bail!("only {} of {count} workers connected within {CONNECT_TIMEOUT:?}", team.members.len());
                }
            }
        }
        Ok(team)
    }

    fn start_worker(&mut self, mut controller: SocketAddr, secret: &Secret, sources: &[IpAddr]) -> Result<()> {
        if controller.ip().is_unspecified() {
            controller.set_ip(if controller.is_ipv4() {
                Ipv4Addr::LOCALHOST.into()
            } else {
                Ipv6Addr::LOCALHOST.into()
            });
        }
        let child = Command::new(std::env::current_exe()?)
            .args(["load", "worker", "--controller", &controller.to_string()])
            .args(sources.iter().map(|source| format!("--source={source}")))
            .env(SECRET_VARIABLE, &secret.0)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            // A separate process group, so that Ctrl-C reaches only the controller.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .context("cannot start a worker")?;
        self.processes.spawn(child.wait_with_output());
        Ok(())
    }

    /// Sends each worker its part of the job. Returns a channel of their reports, each with the worker's name.
    pub(super) async fn assign_job(&mut self, job: &Job) -> Result<mpsc::Receiver<(String, Result<Report>)>> {
        let (forward, reports) = mpsc::channel(self.members.len());
        for (worker, member) in (0..).zip(&mut self.members) {
            member.send(&Order::Job(Box::new(Job { worker, ..job.clone() }))).await?;
            let (name, forward) = (member.name.clone(), forward.clone());
            let mut receiver = member.receiver.take().context("the worker already has a job")?;
            self.listeners.spawn(async move {
                loop {
                    let report = timeout(REPORT_TIMEOUT, receiver.receive())
                        .await
                        .context("the worker stopped responding")
                        .flatten();
                    let is_last = report.is_err();
                    if forward.send((name.clone(), report)).await.is_err() || is_last {
                        return;
                    }
                }
            });
        }
        Ok(reports)
    }

    pub(super) async fn command(&mut self, command: Order) -> Result<()> {
        for member in &mut self.members {
            member.send(&command).await?;
        }
        Ok(())
    }

    pub(super) async fn send_rooms(&mut self, rooms: &[RoomState]) -> Result<()> {
        for (first, states) in (0..).step_by(LIST_ITEMS).zip(rooms.chunks(LIST_ITEMS)) {
            self.command(Order::Rooms { first, states: states.to_vec() }).await?;
        }
        Ok(())
    }

    /// Asks the workers to exit. Errors are ignored, because dropping `self` stops the workers anyway.
    pub(super) async fn shut_down(mut self) {
        let leave = async {
            for member in &mut self.members {
                let _ = member.send(&Order::Exit).await;
            }
            while self.processes.join_next().await.is_some() {}
        };
        let _ = timeout(EXIT_TIMEOUT, leave).await;
    }
}

impl Member {
    async fn send(&mut self, command: &Order) -> Result<()> {
        self.sender.send(command).await.with_context(|| format!("lost the connection to {}", self.name))
    }
}

/// Performs the handshake, and answers the worker's clock queries until it is ready.
async fn handshake(stream: TcpStream, secret: &Secret, clock: Clock) -> Result<(Offset, Sender, Receiver)> {
    let (mut sender, mut receiver) = link::establish(stream, secret, Side::Controller).await?;
    loop {
        match timeout(REPORT_TIMEOUT, receiver.receive()).await?? {
            Report::WhatTime => sender.send(&Order::Time(clock.now())).await?,
            Report::Ready(offset) => return Ok((offset, sender, receiver)),
            _ => bail!("the worker sent a report before it had a job"),
        }
    }
}
