//! The message workload: senders and subscribers, each of which writes a history.

mod follower;
mod probe;
mod recorder;
mod seat;
mod sender;
pub(crate) mod steady;
mod tally;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_checker::Writer;
use hansard_checker::format::Kind;
use hansard_client::v1::Visibility;
use hansard_client::{Client, ClientError, Config, Item, Start};
use tokio::task::JoinHandle;

use crate::rig::{Rig, router_urls};
pub(crate) use probe::Probe;
pub(crate) use recorder::{Outcome, Recorder};
pub(crate) use seat::Seat;
use sender::Sender;
use tally::Tally;

/// The number of rooms, several per shard.
const ROOMS: usize = 16;
/// The number of senders. Every second sender waits for each ack before its next send.
const SENDERS: usize = 8;
/// The share of the total rate for one sender that waits for acks, and for one that does not.
const SHARES: [f64; 2] = [1.0 / 32.0, 7.0 / 32.0];
/// The number of subscribers, each following all rooms. Every second subscriber keeps reconnecting.
const FOLLOWERS: usize = 4;

/// The time allowed for the cluster to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(120);
/// The time allowed for sends in flight to finish. It is longer than any sender's retries.
const FINISH_TIMEOUT: Duration = Duration::from_secs(90);
/// The time allowed for subscribers to reach the end of a room.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(120);

/// The running senders and subscribers.
pub(crate) struct Load {
    rooms: Arc<Vec<String>>,
    tally: Arc<Tally>,
    stopping: Arc<AtomicBool>,
    /// For each sender, whether its client keeps no provisional message.
    settled: [Arc<AtomicBool>; SENDERS],
    senders: Vec<JoinHandle<Result<()>>>,
    followers: Vec<JoinHandle<Result<()>>>,
    heads: tokio::sync::watch::Sender<Option<Vec<u64>>>,
}

/// Connects with a user's token, trying the router `first` first. Keeps retrying for as long as the cluster may be
/// down.
pub(crate) async fn connect(token: &str, first: usize) -> Result<Client, ClientError> {
    let mut routers = router_urls();
    let count = routers.len();
    routers.rotate_left(first % count);
    Client::connect(settings(routers, token)).await
}

fn settings(routers: Vec<String>, token: &str) -> Config {
    Config {
        connect_deadline: CONNECT_TIMEOUT,
        // Long enough to get an outcome during all but the longest faults.
        deadline: Duration::from_secs(45),
        ..Config::new(routers, token)
    }
}

impl Load {
    /// Creates the rooms, adds all users and starts them. Users and rooms are assigned to `seats` in rotation.
    pub(crate) fn start(rig: &Rig, rate: u64, seats: &[Seat]) -> Result<Self> {
        let owner = rig.issuer.token("owner", &[])?;
        let senders = (0..SENDERS).map(|n| rig.issuer.token(&format!("sender{n}"), &[])).collect::<Result<Vec<_>>>()?;
        let followers =
            (0..FOLLOWERS).map(|n| rig.issuer.token(&format!("follower{n}"), &[])).collect::<Result<Vec<_>>>()?;
        let members: Vec<String> = senders.iter().chain(&followers).cloned().collect();
        let runtime = &rig.operator.runtime;
        let rooms = Arc::new(rig.block_on(make_rooms(&owner, &members, seats)).context("making rooms")?);
        let tally = Arc::new(Tally::new(ROOMS));
        let stopping = Arc::new(AtomicBool::new(false));
        let (heads, known) = tokio::sync::watch::channel(None);
        let (clock, histories) = (rig.journal.clock(), &rig.paths.histories);
        let mut load = Self {
            rooms: rooms.clone(),
            tally: tally.clone(),
            stopping: stopping.clone(),
            settled: Default::default(),
            senders: vec![],
            followers: vec![],
            heads,
        };
        for (number, token) in senders.into_iter().enumerate() {
            let sender = Sender {
                number,
                seat: seats[number % seats.len()],
                token,
                rooms: rooms.clone(),
                tally: tally.clone(),
                ledger: rig.ledger.clone(),
                stopping: stopping.clone(),
                is_settled: load.settled[number].clone(),
                clock,
                rate: rate as f64 * SHARES[number % 2],
                waits: number.is_multiple_of(2),
                busy: vec![0; ROOMS],
                history: Writer::create(histories, Kind::Client, &format!("sender{number}"))?,
            };
            load.senders.push(runtime.spawn(sender.run()));
        }
        for (number, token) in followers.into_iter().enumerate() {
            let history = Writer::create(histories, Kind::Follower, &format!("follower{number}"))?;
            let seat = seats[number % seats.len()];
            let connect = move |first| {
                let token = token.clone();
                async move { seat.connect(&token, first).await }
            };
            load.followers.push(runtime.spawn(follower::run(number, connect, rooms.clone(), known.clone(), history)));
        }
        Ok(load)
    }

    pub(crate) fn rooms(&self) -> &Arc<Vec<String>> {
        &self.rooms
    }

    pub(crate) fn acked(&self) -> u64 {
        self.tally.acked()
    }

    /// Whether every provisional message has become final or was resent.
    pub(crate) fn is_settled(&self) -> bool {
        self.settled.iter().all(|sender| sender.load(Ordering::SeqCst))
    }

    /// Starts watching for each room's first ack of a message sent at or after `time`.
    pub(crate) fn watch_from(&self, time: u64) {
        self.tally.watch_from(time);
    }

    /// Returns when the last room gave its first ack since [`Self::watch_from`], or `None` if a room has not yet.
    pub(crate) fn all_rooms_acked(&self) -> Option<u64> {
        self.tally.all_acked()
    }

    /// Stops the senders, and waits for all outstanding outcomes.
    pub(crate) fn finish_sending(&mut self, rig: &Rig) -> Result<()> {
        self.stopping.store(true, Ordering::SeqCst);
        rig.block_on(async {
            for sender in self.senders.drain(..) {
                tokio::time::timeout(FINISH_TIMEOUT, sender).await.context("a sender does not end")???;
            }
            Ok(())
        })
    }

    /// Waits until all subscribers have reached the end of every room.
    pub(crate) fn finish_following(self, rig: &Rig) -> Result<()> {
        let token = rig.issuer.token("owner", &[])?;
        rig.block_on(async {
            let client = connect(&token, 0).await?;
            let mut heads = vec![];
            for room in self.rooms.iter() {
                heads.push(head(&client, room).await?);
            }
            self.heads.send_replace(Some(heads));
            for follower in self.followers {
                tokio::time::timeout(CATCH_UP_TIMEOUT, follower)
                    .await
                    .context("a subscriber does not see the end of its rooms")???;
            }
            Ok(())
        })
    }
}

/// Returns the last seq of a room.
async fn head(client: &Client, room: &str) -> Result<u64> {
    let mut follow = client.follow(room, Start::Now)?;
    loop {
        match tokio::time::timeout(CATCH_UP_TIMEOUT, follow.next()).await.context("a room does not answer")? {
            Some(Item::Followed { head_seq, .. }) => return Ok(head_seq),
            Some(Item::Ended(error)) => return Err(error.into()),
            Some(_) => {}
            None => anyhow::bail!("a follow ended"),
        }
    }
}

async fn make_rooms(owner: &str, members: &[String], seats: &[Seat]) -> Result<Vec<String>> {
    let owners = futures_util::future::try_join_all(seats.iter().map(|seat| seat.connect(owner, 0))).await?;
    let mut rooms = vec![];
    for (number, owner) in (0..ROOMS).zip(owners.iter().cycle()) {
        rooms.push(owner.create_room(&format!("room {number}"), "", Visibility::Public).await?.id);
    }
    let entering = members.iter().map(async |token| {
        let client = connect(token, 0).await?;
        for room in &rooms {
            client.join(room).await?;
        }
        Ok::<(), ClientError>(())
    });
    futures_util::future::try_join_all(entering).await?;
    Ok(rooms)
}
