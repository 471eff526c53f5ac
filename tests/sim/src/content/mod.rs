//! Replies that are also shown in the room, link previews, drafts and statuses. They run beside the webhooks, whose
//! workers also fetch the previews. Each room has an author, and a second member who saves drafts and sets statuses.
//! An operator meanwhile runs [`imports`] into other rooms, and a sponsor runs [`admissions`].

mod admissions;
mod drafts;
mod imports;
mod invariants;
mod messages;
mod notes;
mod pages;
mod statuses;

use std::time::Duration;

use futures_util::future::try_join_all;
use hansard_client::{Client, ClientError, Config, Item, Start, v1::Visibility};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::time::sleep;

use self::notes::RoomNotes;
pub(crate) use self::{invariants::check, notes::Notes, pages::Site};
use crate::{features::call_with_retry, history::History, layout::router_url, net::connector, tokens::token};

/// The first seed with this workload.
pub(crate) const FIRST_SEED: u64 = 5_000_000_000;
/// The number of rooms.
const ROOMS: usize = 2;
const PAUSE: Duration = Duration::from_millis(500);

pub(crate) fn is_enabled(seed: u64) -> bool {
    (FIRST_SEED..crate::world::FIRST_SEED).contains(&seed) || crate::world::has_features(seed)
}

/// Returns the sections that the workload needs in the policy.
pub(crate) fn policy() -> String {
    pages::policy() + admissions::POLICY
}

/// A room and its users' clients.
struct Room {
    number: usize,
    id: String,
    /// The seq of the message that starts the room's only thread.
    root: u64,
    is_confined: bool,
    author: Client,
    /// The second member's devices.
    devices: [Client; 2],
    officer: Client,
    history: History,
}

/// Runs until the faults have ended and the users have read the final state.
pub(crate) async fn run(routers: usize, history: History, mut rng: StdRng) -> turmoil::Result {
    let rooms = Vec::from_iter((0..ROOMS).map(|number| {
        let (history, rng) = (history.clone(), StdRng::from_rng(&mut rng));
        Box::pin(async move { Box::pin(Room::enter(number, routers, history)).await?.run(rng).await })
    }));
    let admissions = Box::pin(admissions::run(routers, history.clone(), StdRng::from_rng(&mut rng)));
    tokio::try_join!(try_join_all(rooms), admissions, Box::pin(imports::run(routers, history, rng))).map(drop)
}

async fn retry<T>(client: &Client, call: impl AsyncFn(Client) -> Result<T, ClientError>) -> Result<T, ClientError> {
    Box::pin(call_with_retry(client, call)).await.1
}

async fn pause(rng: &mut StdRng, max_millis: u64) {
    sleep(Duration::from_millis(rng.random_range(0..max_millis))).await;
}

impl Room {
    /// The rooms' users start at the first and the last router, so that the rooms can have different homes.
    async fn enter(number: usize, routers: usize, history: History) -> Result<Self, ClientError> {
        let mut routers: Vec<String> = (0..routers).map(router_url).collect();
        routers.rotate_right(number);
        let connect = |name: &str, is_operator| {
            let config = Config::new(routers.clone(), token(&format!("{name}{number}"), is_operator));
            Box::pin(Client::connect(Config { connector: Some(connector()), ..config }))
        };
        let (author, officer) = (connect("linker", false).await?, connect("eraser", true).await?);
        let devices = [connect("drafter", false).await?, connect("drafter", false).await?];
        let name = format!("links{number}");
        let room = retry(&author, async |author| author.create_room(&name, "", Visibility::Public).await).await?;
        retry(&devices[0], async |member| member.join(&room.id).await).await?;
        let root = retry(&author, async |author| author.send(&room.id, "a thread").await).await?.seq;
        let (id, is_confined) = (room.id, !room.confined.is_empty());
        let users = [author.person(), devices[0].person()];
        let notes = RoomNotes { id: id.clone(), users, ..RoomNotes::default() };
        history.with(|inner| inner.content.rooms.insert(number, notes));
        Ok(Self { number, id, root, is_confined, author, devices, officer, history })
    }

    async fn run(self, mut rng: StdRng) -> turmoil::Result {
        let mut fork = || StdRng::from_rng(&mut rng);
        let messages = Box::pin(messages::run(&self, fork()));
        let drafts = Box::pin(drafts::run(&self, [fork(), fork()]));
        let statuses = Box::pin(statuses::run(&self, fork()));
        let writing = async {
            tokio::try_join!(messages, drafts, statuses)?;
            Box::pin(self.read_counts()).await
        };
        tokio::select! {
            biased;
            result = writing => result,
            result = self.follow() => result,
        }
    }

    /// Records the events that the author receives. It ends only with an error.
    async fn follow(&self) -> turmoil::Result {
        let mut follow = self.author.follow(&self.id, Start::After(0))?;
        loop {
            match follow.next().await {
                Some(Item::Event(event)) => self.note(|notes| notes.received.push(event)),
                Some(Item::Ended(error)) => return Err(error.into()),
                Some(_) => {}
                None => return Err("the author's subscription has ended".into()),
            }
        }
    }

    /// Records both members' unread counts, and the drafts that are listed for the author, who has saved none.
    async fn read_counts(&self) -> turmoil::Result {
        let rooms = std::slice::from_ref(&self.id);
        for client in [&self.author, &self.devices[0]] {
            let page = loop {
                let page = retry(client, async |client| client.unread(rooms, 1, "").await).await?;
                if !page.incomplete {
                    break page;
                }
                sleep(PAUSE).await;
            };
            let counts = page.unread.first().map_or((0, 0), |unread| (unread.messages, unread.thread_messages));
            self.note(|notes| notes.unread.push(counts));
        }
        let listed = retry(&self.author, async |author| author.drafts(10, "").await).await?.drafts;
        self.note(|notes| notes.drafts_of_author = listed.len());
        Ok(())
    }

    fn note<T>(&self, change: impl FnOnce(&mut RoomNotes) -> T) -> T {
        self.history.with(|inner| change(inner.content.rooms.entry(self.number).or_default()))
    }

    fn must_stop(&self) -> bool {
        self.history.with(|inner| inner.features.must_stop)
    }
}
