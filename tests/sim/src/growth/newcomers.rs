//! New users sign in, create rooms and open DMs, each request several times and through different routers. They then
//! write in these rooms and follow them, so that the usual invariants apply to them.

use std::time::Duration;

use hansard_client::{Client, ClientError, RequestId, v1::Visibility};
use hansard_domain::{RoomId, limits::SLOTS};
use rand::{RngExt, rngs::StdRng, seq::IteratorRandom};
use tokio::{
    task::{JoinHandle, spawn_local},
    time::sleep,
};

use super::{
    notes::{Creation, MARKER, Shared},
    sessions::Roamer,
    story::CONFINED_ROUTER,
};
use crate::{
    history::Op,
    layout::CLIENTS,
    tokens::token,
    trace::note,
    workload::{self, Person, following::follow},
};

/// The `home` of a company-wide room.
const COMPANY: &str = "*";
/// The number of last rounds in which a router may not yet know the final weights.
const LAST_ROUNDS: usize = 4;

/// A user's membership of a new room.
struct Membership {
    user: usize,
    room: String,
    marker: String,
}

/// Brings in one new user after another.
struct Newcomers {
    shared: Shared,
    rng: StdRng,
    memberships: Vec<Membership>,
    follows: Vec<JoinHandle<turmoil::Result>>,
    sent: usize,
}

/// Runs rounds until the cluster has grown. A last round then reaches an added shard: in lane 1 a confined one, if
/// there is any.
pub(super) async fn run(lane: usize, shared: Shared) -> turmoil::Result {
    shared.until_started().await;
    let rng = shared.rng("newcomers", lane);
    let mut users = Newcomers { shared: shared.clone(), rng, memberships: Vec::new(), follows: Vec::new(), sent: 0 };
    while !shared.with(|notes| notes.is_grown) {
        let home = if users.rng.random_ratio(1, 3) { COMPANY } else { "" };
        users.round(home, None).await?;
        sleep(Duration::from_millis(users.rng.random_range(200..3_000))).await;
    }
    let is_confined = lane == 1 && shared.story.has_offices;
    for _ in 0..LAST_ROUNDS {
        let room = users.round(if is_confined { "" } else { COMPANY }, is_confined.then_some(CONFINED_ROUTER)).await?;
        let is_added = usize::from(room.parse::<RoomId>()?.slot()) >= SLOTS;
        if is_added && shared.with(|notes| notes.is_confined(&room)) == is_confined {
            break;
        }
    }
    shared.finish();
    for follow in users.follows {
        follow.await??;
    }
    Ok(())
}

impl Newcomers {
    /// Signs a new user in, creates a room and a DM, and writes. Returns the room. `router` restricts the routers.
    async fn round(&mut self, home: &str, router: Option<usize>) -> Result<String, ClientError> {
        let user = self.sign_up().await?;
        // The first user predates the confined shards, so the claims of their requests are stored outside.
        let first = self.memberships.first().map(|membership| membership.user);
        let creator = first.filter(|_| router.is_some() || self.rng.random()).unwrap_or(user);
        let room = self.create_room(creator, home, router).await?;
        self.open_direct(user).await?;
        // The new room, both sides of the new DM, and an older room.
        let (count, older) = (self.memberships.len(), self.rng.random_range(0..self.memberships.len()));
        for at in (count - 3..count).chain([older]) {
            self.write(at).await?;
        }
        Ok(room)
    }

    fn roamer(&mut self, user: usize) -> Roamer {
        let rng = self.shared.rng("roamer", self.rng.random::<u32>() as usize);
        Roamer::new(token(&format!("person{user}"), false), rng, &self.shared)
    }

    /// Signs a new user in at two routers at once, and returns their client index.
    async fn sign_up(&mut self) -> Result<usize, ClientError> {
        let user = self.shared.with(|notes| {
            let user = notes.user_ids.keys().next_back().map_or(CLIENTS, |last| last + 1);
            notes.user_ids.entry(user).or_default();
            user
        });
        let (mut one, mut other) = (self.roamer(user), self.roamer(user));
        let (client, _) = tokio::try_join!(one.sign_in(), other.sign_in())?;
        note(&format!("person{user} is {}", client.person()));
        self.shared.history.with(|inner| inner.people.insert(user, client.person()));
        self.record_ids(user, one);
        self.record_ids(user, other);
        Ok(user)
    }

    fn record_ids(&self, user: usize, roamer: Roamer) {
        self.shared.with(|notes| notes.user_ids.entry(user).or_default().extend(roamer.ids));
    }

    async fn create_room(&mut self, user: usize, home: &str, router: Option<usize>) -> Result<String, ClientError> {
        let (id, mut roamer) = (RequestId::fresh(), self.roamer(user));
        if let Some(router) = router {
            roamer.routers = vec![router];
        }
        let marker = format!("{MARKER}{id}");
        let create = async |client: Client| client.create_room_at(home, &marker, &marker, Visibility::Private).await;
        let room = roamer.request(id, &create).await?.id;
        // Shards open and weights change between the two requests.
        sleep(Duration::from_millis(self.rng.random_range(0..1_500))).await;
        let rooms = [room.clone(), roamer.request(id, &create).await?.id].into();
        self.record_ids(user, roamer);
        self.enter(&[user], &room, marker, Creation { requests: vec![id.to_string()], rooms, is_direct: false });
        Ok(room)
    }

    /// A new user and another user open their DM at the same time, and the new user then opens it again.
    async fn open_direct(&mut self, user: usize) -> Result<(), ClientError> {
        let people = self.shared.history.with(|inner| inner.people.clone());
        // Each pair opens one DM, because only the later user chooses.
        let peer = *people.keys().filter(|peer| **peer < user).choose(&mut self.rng).expect("there are users");
        let pair = [people[&user].clone(), people[&peer].clone()];
        let (mut one, mut other) = (self.roamer(user), self.roamer(peer));
        let ids = [(); 3].map(|()| RequestId::fresh());
        let to_peer = async |client: Client| client.open_direct(&pair[1]).await;
        let to_user = async |client: Client| client.open_direct(&pair[0]).await;
        let (first, second) = tokio::try_join!(one.request(ids[0], &to_peer), other.request(ids[1], &to_user))?;
        let third = one.request(ids[2], &to_peer).await?;
        self.record_ids(user, one);
        let (requests, rooms) = (ids.map(|id| id.to_string()).into(), [first.id.clone(), second.id, third.id].into());
        let creation = Creation { requests, rooms, is_direct: true };
        self.enter(&[user, peer], &first.id, format!("{MARKER}{}", ids[0]), creation);
        Ok(())
    }

    /// Records a creation, and makes its members follow the room.
    fn enter(&mut self, users: &[usize], room: &str, marker: String, creation: Creation) {
        note(&format!("{creation:?}"));
        self.shared.with(|notes| notes.creations.insert(marker.clone(), creation));
        for &user in users {
            let (rng, history) = (self.shared.rng(room, user), self.shared.history.clone());
            self.follows.push(spawn_local(follow(user, room.to_owned(), rng, history)));
            self.memberships.push(Membership { user, room: room.to_owned(), marker: marker.clone() });
        }
    }

    /// Sends a message with the room's marker, and then sometimes reads a page or reuses a request id.
    async fn write(&mut self, at: usize) -> Result<(), ClientError> {
        self.sent += 1;
        let Membership { user, room, marker } = &self.memberships[at];
        let text = format!("{marker} {}", self.sent);
        let (client, rng) = (workload::connect(*user, &mut self.rng).await?, self.shared.rng(&text, 0));
        let mut person = Person::new(*user, client, rng, self.shared.history.clone());
        person.perform(room, Op::Send, text.clone()).await?;
        match self.rng.random_range(0..4) {
            0 => person.read(room).await,
            1 => person.reuse_request_id(room, format!("{text} again")).await,
            _ => Ok(()),
        }
    }
}
