//! Keeps a trunk and a way for sockets to each router, and passes on what they bring.

use std::{net::IpAddr, time::Duration};

use hansard_client::wire::{Event, Sessions, Sockets, Trunk};
use tokio::{sync::mpsc, task::JoinSet};

use crate::users::protocol::Job;

/// Batches that wait for the worker. Beyond them it reads no more, and the routers notice a slow client.
const WAITING_BATCHES: usize = 16;
/// The pause between two tries to reach a router.
const RETRY: Duration = Duration::from_millis(250);

pub(super) enum News {
    Up(Sessions),
    /// Events by the number of their session, which is that of the person.
    Events(Vec<(u32, Event)>),
    /// It has ended, or can't be opened, and why. Its sessions have been told to be closed.
    Down(String),
}

/// Each router has two carriers.
pub(super) fn number(router: u16, socket: bool) -> u16 {
    2 * router + u16::from(socket)
}

pub(super) fn start(job: &Job, sources: Vec<IpAddr>, tasks: &mut JoinSet<()>) -> mpsc::Receiver<(u16, News)> {
    let (sender, receiver) = mpsc::channel(WAITING_BATCHES);
    let trunk = Trunk::new(&job.access.trunk_token, job.access.ca_pem.clone());
    let sockets = Sockets::new(job.access.ca_pem.clone(), sources);
    for (index, router) in (0..).zip(&job.access.routers) {
        for (socket, address) in [(false, &router.grpc), (true, &router.ws)] {
            if !address.is_empty() {
                let way = if socket { Way::Sockets(sockets.clone()) } else { Way::Trunk(trunk.clone()) };
                let (address, sender) = (address.clone(), sender.clone());
                tasks.spawn(async move { drop(keep(number(index, socket), way, address, sender).await) });
            }
        }
    }
    receiver
}

enum Way {
    Trunk(Trunk),
    Sockets(Sockets),
}

/// Goes on until nobody listens.
async fn keep(carrier: u16, way: Way, address: String, sender: mpsc::Sender<(u16, News)>) -> Option<()> {
    loop {
        let connected = match &way {
            Way::Trunk(trunk) => trunk.connect(&address).await,
            Way::Sockets(sockets) => sockets.connect(&address).await,
        };
        let why = match connected {
            Ok((sessions, mut events)) => {
                sender.send((carrier, News::Up(sessions))).await.ok()?;
                loop {
                    let mut batch = Vec::new();
                    match events.next(&mut batch).await {
                        Ok(()) => sender.send((carrier, News::Events(batch))).await.ok()?,
                        Err(status) => break status.message,
                    }
                }
            }
            Err(error) => error.to_string(),
        };
        sender.send((carrier, News::Down(format!("{address}: {why}")))).await.ok()?;
        tokio::time::sleep(RETRY).await;
    }
}
