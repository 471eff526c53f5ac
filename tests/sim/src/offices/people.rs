//! The users on both sides send messages, create rooms, enter branches and follow rooms. Each activity has its own
//! session, so that an unreachable room blocks nothing else. A stranger tries to get in.

use std::time::Duration;

use futures_util::{
    FutureExt,
    future::{LocalBoxFuture, try_join_all},
};
use hansard_client::{
    Client, ClientError, Item, Receipt, RequestId, Start,
    v1::{
        BranchRoomRequest, BranchRoomResponse, ListHistoryRequest, ReadAsOfRequest, ReadAsOfResponse, Role, Visibility,
        read_as_of_request::Read,
    },
};
use rand::{RngExt, rngs::StdRng};
use tokio::time::{Instant, sleep, timeout};

use super::{
    diary::{Creation, Diary, MAIN_ROOMS, RoomKind},
    hosts::{BOSTON, DENVER, OFFICE, OWNERS, PATIENT, PEOPLE, REVOKED_IN_OFFICE, REVOKED_OUTSIDE, STRANGER, connect},
    story::{Ending, Story, Survivors},
};
use crate::{
    features,
    history::{History, Op, Operation, Outcome, Seen, now},
    layout::router_url,
    tokens::token,
    trace::note,
    workload::{
        judge,
        ops::{attempt, finish},
    },
};

/// The number of attempts per request, for users who give up.
const TRIES: usize = 3;

/// One of a user's concurrent activities.
struct Session {
    index: usize,
    story: Story,
    client: Option<Client>,
    rng: StdRng,
    history: History,
    diary: Diary,
}

/// Runs one user, from the first sign-in to the last event.
pub(super) async fn run(index: usize, story: Story, history: History, diary: Diary) -> turmoil::Result {
    let plan = story.plan();
    let session = |what: &str| {
        let (rng, history, diary) = (plan.rng(what, index), history.clone(), diary.clone());
        Session { index, story, client: None, rng, history, diary }
    };
    // A user's first sign-in assigns an id of the router's office, provided that the office is configured by then.
    diary.wait(|notes| notes.shard).await;
    session("enter").enter().await?;
    diary.with(|notes| notes.ready += 1);
    if index == STRANGER {
        return session("pry").intrude().await;
    }
    let mut activities: Vec<LocalBoxFuture<'_, turmoil::Result>> = Vec::new();
    let is_revoked = [REVOKED_IN_OFFICE, REVOKED_OUTSIDE].contains(&index);
    let places = if is_revoked { &MAIN_ROOMS[..1] } else { &MAIN_ROOMS[..] };
    for place in places.iter().copied().chain((index == 0).then_some(RoomKind::Brief)) {
        let room = diary.room(place).await;
        if index < OWNERS && place != RoomKind::Brief {
            activities.push(session(&format!("follow {room}")).follow(room.clone()).boxed_local());
        }
        activities.push(session(&room).chat(room).boxed_local());
    }
    if !is_revoked && PEOPLE[index] != DENVER {
        let origin = diary.room(if PEOPLE[index] == OFFICE { RoomKind::Boston } else { RoomKind::Office }).await;
        activities.push(session("branch").branch(origin).boxed_local());
        activities.push(session("create").create().boxed_local());
    }
    if index == 0 {
        activities
            .push(features::run(vec![router_url(OFFICE)], history.clone(), plan.rng("features", 0)).boxed_local());
        activities.push(session("kept direct").open_direct(STRANGER).boxed_local());
        activities.push(session("lost direct").open_direct(PATIENT).boxed_local());
    }
    try_join_all(activities).await.map(drop)
}

impl Session {
    /// Returns a connected client, or `None` if the user cannot connect now.
    async fn client(&mut self) -> Option<Client> {
        if self.client.as_ref().is_none_or(|client| client.ended().is_some()) {
            let token = token(&format!("person{}", self.index), false);
            let connected = connect(token, PEOPLE[self.index], &self.diary, &mut self.rng).await;
            self.client = connected.inspect_err(|error| note(&format!("cannot connect: {error}"))).ok();
        }
        self.client.clone()
    }

    /// Sleeps for a random time, and returns whether to continue. Occasionally drops the session, so that the user
    /// signs in again.
    async fn pause(&mut self, max_ms: u64) -> bool {
        sleep(Duration::from_millis(self.rng.random_range(max_ms / 8..max_ms))).await;
        if self.rng.random_ratio(1, 20) {
            self.client = None;
        }
        !self.diary.is_over()
    }

    /// Signs in, creates this user's rooms, and joins those of the others.
    async fn enter(mut self) -> turmoil::Result {
        let client = loop {
            if let Some(client) = self.client().await {
                break client;
            }
        };
        self.history.with(|inner| inner.people.insert(self.index, client.person()));
        let own = MAIN_ROOMS.get(self.index).copied().into_iter().chain((self.index == 0).then_some(RoomKind::Brief));
        for place in own {
            let visibility = if place == RoomKind::Boston { Visibility::Private } else { Visibility::Public };
            let room = client.create_room(&format!("{place:?}"), "", visibility).await?;
            note(&format!("created {place:?} as {}, at home in {:?}", room.id, room.home));
            self.diary.with(|notes| notes.rooms.insert(place, room.id));
        }
        if PEOPLE[self.index] == BOSTON {
            let room = self.diary.room(RoomKind::Boston).await;
            for guest in (0..=PATIENT).filter(|guest| *guest != self.index) {
                let person = self.diary.wait(|_| self.history.with(|inner| inner.people.get(&guest).cloned())).await;
                client.invite(&room, &person, Role::Member).await?;
            }
        }
        for (owner, place) in MAIN_ROOMS.into_iter().enumerate() {
            if ![owner, STRANGER].contains(&self.index) && place != RoomKind::Boston {
                client.join(&self.diary.room(place).await).await?;
            }
        }
        if self.index <= PATIENT {
            let room = self.diary.room(RoomKind::Boston).await;
            // The invitation may not have arrived yet.
            while client.history(&room, 0, 0, 1).await.is_err() {
                let _ = client.join(&room).await;
            }
        }
        Ok(())
    }

    /// Sends messages, which the SDK retries itself, and edits, which are plain calls.
    async fn chat(mut self, room: String) -> turmoil::Result {
        let mut last = None;
        while self.pause(900).await {
            let op = last.filter(|_| self.rng.random_ratio(1, 3)).map_or(Op::Send, Op::Edit);
            let outcome = self.perform(&room, op).await;
            if let (Op::Send, Some(Outcome::Acked(seq))) = (op, outcome) {
                last = Some(seq);
            }
        }
        Ok(())
    }

    /// Performs an operation with one request id, in attempts so short that some end before their response arrives.
    async fn perform(&mut self, room: &str, op: Op) -> Option<Outcome> {
        let mut client = self.client().await?;
        let id = RequestId::fresh();
        let (request, text) = (id.to_string(), format!("said as {id}"));
        note(&format!("{op:?} in {room} as {id}"));
        let (room, begun) = (room.to_owned(), now());
        let done = Operation { client: self.index, request, room, op, text, reuses: None, begun, ended: None };
        let at = self.history.begin(done.clone());
        let mut outcome = Outcome::Unknown;
        for _ in 0..if self.index == PATIENT { usize::MAX } else { TRIES } {
            let until = Instant::now() + Duration::from_millis(self.rng.random_range(100..900));
            if let Ok(Some(known)) = judge(attempt(&client, &done.room, op, &done.text, id, &self.history, until).await)
            {
                outcome = known;
                break;
            }
            if !self.pause(100).await {
                break;
            }
            client = self.client().await.unwrap_or(client);
        }
        if let Outcome::Acked(seq) = outcome
            && client.is_provisional(&Receipt { request_id: id, room: done.room, seq, time: None, attempts: 1 })
        {
            self.keep_running(client, done.request);
        }
        finish(&self.history, at, outcome.clone());
        Some(outcome)
    }

    /// Keeps a device running until its provisional acks are settled, unless it is lost with the office.
    fn keep_running(&self, device: Client, request: String) {
        let (diary, is_lost) =
            (self.diary.clone(), self.story.ending != Ending::Rejoin && self.story.survivors == Survivors::Disks);
        diary.with(|notes| {
            notes.provisional.insert(request);
            notes.unsettled += 1;
        });
        tokio::task::spawn_local(async move {
            tokio::select! {
                biased;
                _ = diary.wait(|notes| notes.partition_end), if is_lost => device.close(),
                _ = device.settled() => {}
            }
            diary.with(|notes| notes.unsettled -= 1);
        });
    }

    /// Creates rooms, and repeats each request several times whatever the response.
    async fn create(mut self) -> turmoil::Result {
        while self.pause(4_000).await {
            let id = RequestId::fresh();
            let mut creation = Creation { request: id.to_string(), begun: now(), rooms: Vec::new(), is_refused: false };
            for _ in 0..TRIES {
                let Some(client) = self.client().await else { continue };
                let wait = Duration::from_millis(self.rng.random_range(20..1_500));
                match timeout(wait, client.with_request_id(id).create_room("new", "", Visibility::Private)).await {
                    Ok(Ok(room)) => creation.rooms.push((now(), room.id)),
                    Ok(Err(ClientError::Refused(_))) => {
                        creation.is_refused = creation.rooms.is_empty();
                        break;
                    }
                    _ => {}
                }
            }
            note(&format!("{creation:?}"));
            self.diary.with(|notes| notes.creations.push(creation));
        }
        Ok(())
    }

    /// Opens a DM repeatedly. The DM with the stranger is opened from the start, and any other once the office is
    /// isolated, so that a forced failover loses it.
    async fn open_direct(mut self, peer: usize) -> turmoil::Result {
        let person = self.diary.wait(|_| self.history.with(|inner| inner.people.get(&peer).cloned())).await;
        if peer != STRANGER {
            self.diary.wait(|notes| notes.partition_start).await;
        }
        while self.pause(2_000).await {
            let Some(client) = self.client().await else { continue };
            match client.open_direct(&person).await {
                Ok(room) => self.diary.with(|notes| notes.direct_rooms.entry(peer).or_default().push((now(), room.id))),
                Err(error) => note(&format!("no direct room with person{peer}: {error}")),
            }
        }
        Ok(())
    }

    /// Once a room is unreachable, continues the conversation in its branch.
    async fn branch(mut self, origin: String) -> turmoil::Result {
        while self.diary.sleep_into_partition(Duration::ZERO).await && self.pause(900).await {
            let Some(client) = self.client().await else { continue };
            match enter_branch(&client, &origin, "").await {
                Ok(branch) => {
                    note(&format!("continues in {branch}, a branch of {origin}"));
                    self.diary.with(|notes| notes.branches.insert(branch.clone()));
                    return self.chat(branch).await;
                }
                Err(error) => note(&format!("no branch of {origin}: {error}")),
            }
        }
        Ok(())
    }

    /// Tries every way into the private room and its branches.
    async fn intrude(mut self) -> turmoil::Result {
        let private = self.diary.room(RoomKind::Boston).await;
        while self.pause(1_500).await {
            let Some(client) = self.client().await else { continue };
            let branches = self.diary.with(|notes| notes.branches.clone());
            let rooms = branches.into_iter().chain([private.clone()]);
            let tries = rooms.flat_map(|room| ["branch", "join", "read"].map(|way| (way, room.clone())));
            let tries = tries.map(async |(way, room)| {
                let branch = if room == private { "" } else { &room };
                let is_in = match way {
                    "branch" => enter_branch(&client, &private, branch).await.is_ok(),
                    "join" => client.join(&room).await.is_ok(),
                    _ => read_as_of(&client, &room).await.is_ok(),
                };
                if is_in {
                    self.diary.with(|notes| notes.stranger_accesses.insert(format!("{way} {room}")));
                }
            });
            futures_util::future::join_all(tries).await;
        }
        Ok(())
    }

    /// Follows a room to its end, across the partition and the office's destruction.
    async fn follow(mut self, room: String) -> turmoil::Result {
        loop {
            sleep(Duration::from_millis(200)).await;
            let Some(client) = self.client().await else { continue };
            let mut follow = client.follow(&room, Start::After(self.history.cursor(self.index, &room)))?;
            loop {
                let head = self.history.with(|inner| inner.heads.as_ref().and_then(|heads| heads.get(&room).copied()));
                if head.is_some_and(|head| self.history.cursor(self.index, &room) >= head) {
                    return Ok(());
                }
                let Ok(item) = timeout(Duration::from_millis(500), follow.next()).await else { continue };
                let seen = match item {
                    Some(Item::Event(event)) => Seen::Event(event.into()),
                    Some(Item::Gap(gap)) => Seen::Gap(gap.from_seq, gap.to_seq),
                    Some(Item::Hole { from_seq, to_seq, .. }) => Seen::Hole(from_seq, to_seq),
                    Some(Item::Followed { .. }) => continue,
                    ended => {
                        note(&format!("follows {room} no more: {ended:?}"));
                        break;
                    }
                };
                self.history
                    .with(|inner| inner.seen.entry((self.index, room.clone())).or_default().push((now(), seen)));
            }
            self.client = None;
        }
    }
}

async fn enter_branch(client: &Client, origin: &str, branch: &str) -> Result<String, ClientError> {
    let request_id = RequestId::fresh().to_string();
    let request = BranchRoomRequest { request_id, room: origin.to_owned(), branch: branch.to_owned() };
    let entered: BranchRoomResponse =
        client.call("hansard.v1.RoomService/BranchRoom", &request, Some(&request.request_id)).await?;
    Ok(entered.room.expect("the answer has the branch").id)
}

/// Reads a page of history, however stale.
async fn read_as_of(client: &Client, room: &str) -> Result<ReadAsOfResponse, ClientError> {
    let read = Some(Read::ListHistory(ListHistoryRequest { room: room.to_owned(), ..Default::default() }));
    client.call("hansard.v1.MessageService/ReadAsOf", &ReadAsOfRequest { read }, None).await
}
