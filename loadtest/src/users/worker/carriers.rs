//! Maintains a worker's carriers and forwards their events. A carrier is a trunk or a pool of WebSockets to one router.

use std::{net::IpAddr, time::Duration};

use futures_util::FutureExt;
use hansard_client::wire::{Event, Sessions, Sockets, Trunk};
use tokio::{sync::mpsc, task::JoinSet};

use crate::users::{protocol::Job, scenario::Frames};

/// The number of event batches that can be queued for the worker. When the queue is full, reading stops and the routers
/// see a slow client.
const MAX_QUEUED_BATCHES: usize = 16;
/// The delay between attempts to reach a router.
const RETRY: Duration = Duration::from_millis(250);

pub(super) enum CarrierUpdate {
    Up(Sessions),
    /// Events with their session numbers, which equal the user numbers.
    Events(Vec<(u32, Event)>),
    /// The carrier ended or could not be opened, with the reason. All its sessions have already received `Closed`
    /// events.
    Down(String),
}

/// Returns a carrier's number. Each router has two carriers: its trunk and its sockets.
pub(super) fn number(router: u16, socket: bool) -> u16 {
    2 * router + u16::from(socket)
}

pub(super) fn start(
    job: &Job,
    frames: Frames,
    sources: Vec<IpAddr>,
    tasks: &mut JoinSet<()>,
) -> mpsc::Receiver<(u16, CarrierUpdate)> {
    let (sender, receiver) = mpsc::channel(MAX_QUEUED_BATCHES);
    let trunk = Trunk::new(&job.access.trunk_token, job.access.ca_pem.clone());
    let sockets = Sockets::new(job.access.ca_pem.clone(), sources);
    let sockets = if frames == Frames::Json { sockets.with_json() } else { sockets };
    for (index, router) in (0..).zip(&job.access.routers) {
        for (socket, address) in [(false, &router.grpc), (true, &router.ws)] {
            if !address.is_empty() {
                let transport =
                    if socket { Transport::Sockets(sockets.clone()) } else { Transport::Trunk(trunk.clone()) };
                tasks.spawn(run_carrier(number(index, socket), transport, address.clone(), sender.clone()).map(drop));
            }
        }
    }
    receiver
}

enum Transport {
    Trunk(Trunk),
    Sockets(Sockets),
}

/// Keeps a carrier connected and forwards its events, until the receiver is dropped.
async fn run_carrier(
    carrier: u16,
    transport: Transport,
    address: String,
    sender: mpsc::Sender<(u16, CarrierUpdate)>,
) -> Option<()> {
    loop {
        let connected = match &transport {
            Transport::Trunk(trunk) => trunk.connect(&address).await,
            Transport::Sockets(sockets) => sockets.connect(&address).await,
        };
        let reason = match connected {
            Ok((sessions, mut events)) => {
                sender.send((carrier, CarrierUpdate::Up(sessions))).await.ok()?;
                loop {
                    let mut batch = Vec::new();
                    match events.next(&mut batch).await {
                        Ok(()) => sender.send((carrier, CarrierUpdate::Events(batch))).await.ok()?,
                        Err(status) => break status.message,
                    }
                }
            }
            Err(error) => error.to_string(),
        };
        sender.send((carrier, CarrierUpdate::Down(format!("{address}: {reason}")))).await.ok()?;
        tokio::time::sleep(RETRY).await;
    }
}
