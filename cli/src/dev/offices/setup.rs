//! The company of the demonstration: its offices, people and rooms, set up by the public API as any company would.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use hansard_client::v1::{GetClusterStatusResponse, HomeForm, Office, Role, Shard, Visibility};
use hansard_client::{Client, Config, Connector, Io, RequestId};
use hansard_proto::v1::{CreateRoomRequest, CreateRoomResponse};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::dev::plan::Plan;
use crate::dev::ready::{self, ClusterInfo, POLL};
use crate::dev::screen;
use crate::exit::Failure;

pub(in crate::dev) const OFFICES: [&str; 3] = ["boston", "denver", "bangalore"];
pub(in crate::dev) const ROUND_TRIPS_MS: [(&str, &str, u64); 3] =
    [("boston", "denver", 40), ("boston", "bangalore", 220), ("denver", "bangalore", 240)];
/// Who works in each of the offices.
pub(in crate::dev) const PEOPLE: [[&str; 2]; 3] = [["alice", "erin"], ["bob", "frank"], ["carol", "dave"]];
/// Who sets the offices up. They are not among the people, since somebody belongs to an office only if it is there
/// when they first sign in.
pub(in crate::dev) const OPERATORS: [&str; 2] = ["operator1", "operator2"];
/// Everybody's room, which is spread over the offices.
pub(super) const COMPANY_ROOM: &str = "general";
/// A room of Boston's that has members in Bangalore.
const SHARED_ROOM: &str = "launch";
/// For how long an office goes on alone, seconds.
const LEASE_S: i64 = 3_600;
/// How long a call may take while nine processes start on one machine.
const PATIENCE: Duration = Duration::from_secs(60);
/// How long a fire waits for the cluster to notice it.
const LOSS_BOUND: Duration = Duration::from_secs(30);
/// The pause between two looks at the cluster, each of which asks all nodes.
const LOOK_PAUSE: Duration = Duration::from_millis(300);

/// The office of this name.
pub(in crate::dev) fn office(name: &str) -> Result<&'static str> {
    let unknown = || Failure::not_found(format!("unknown office {name:?}; the offices are {}", OFFICES.join(", ")));
    Ok(OFFICES.into_iter().find(|office| *office == name).ok_or_else(unknown)?)
}

/// Who works in an office.
pub(in crate::dev) fn people_of(office: &str) -> [&'static str; 2] {
    PEOPLE[OFFICES.iter().position(|one| *one == office).unwrap_or(0)]
}

/// The first of the other offices.
pub(super) fn other_than(office: &str) -> &'static str {
    OFFICES[usize::from(office == OFFICES[0])]
}

/// The way to the company's cluster.
pub(in crate::dev) struct DemoSetup {
    plan: Plan,
    tokens: BTreeMap<String, String>,
    rooms: OnceLock<BTreeMap<&'static str, String>>,
}

impl DemoSetup {
    pub(super) fn new(plan: Plan, tokens: BTreeMap<String, String>) -> Self {
        Self { plan, tokens, rooms: OnceLock::new() }
    }

    /// The rooms' ids by name, once they are set up.
    pub(super) fn rooms(&self) -> Option<&BTreeMap<&'static str, String>> {
        self.rooms.get()
    }

    /// A session at an office's router and at no other: on one machine a client could walk round a cut.
    pub(super) async fn connect(&self, person: &str, office: &str) -> Result<Client> {
        let router =
            self.plan.routers.iter().find(|router| router.site == office).context("an office has no router")?;
        let mut config = Config::new([router.grpc_url()], self.tokens.get(person).cloned().unwrap_or_default());
        (config.connect_deadline, config.deadline) = (PATIENCE, PATIENCE);
        let own = router.address("grpc");
        config.connector = Some(Connector(Arc::new(move |address| {
            let is_own = address == own;
            Box::pin(async move {
                if !is_own {
                    return Err(std::io::Error::other("that router is in another office"));
                }
                let stream = TcpStream::connect(address).await?;
                stream.set_nodelay(true)?;
                Ok(Box::new(stream) as Box<dyn Io>)
            })
        })));
        Client::connect(config).await.with_context(|| format!("cannot connect as {person} in {office}"))
    }

    /// Returns once the cluster serves, each office leads its shards, and people and rooms are there. Each step may be
    /// repeated at the next start. After a fire it returns as soon as an operator is heard, who may have to rescue.
    pub(in crate::dev) async fn set_up(&self, burnt: Option<&str>) -> Result<ClusterInfo> {
        let routers: Vec<_> = self.plan.routers.iter().filter(|router| Some(router.site) != burnt).collect();
        for router in &routers {
            while !ready::is_ready(&router.address("metrics")).await {
                sleep(POLL).await;
            }
        }
        let operator = self.connect(OPERATORS[0], routers[0].site).await?;
        let is_whole = |status: &GetClusterStatusResponse| {
            let led = !status.shards.is_empty() && status.shards.iter().all(|shard| shard.leader != 0);
            burnt.is_some() || led && status.nodes.len() >= self.plan.nodes.len()
        };
        let status = wait_for(&operator, is_whole).await;
        if burnt.is_none() {
            self.give_homes(&operator, &status).await?;
            wait_for(&operator, |status| status.shards.iter().all(|shard| is_settled(shard, status))).await;
            let rooms = self.make_rooms().await?;
            self.rooms.get_or_init(|| rooms);
        }
        let ids = status.nodes.into_iter().map(|node| (node.name, node.id)).collect();
        Ok(ClusterInfo { ids, has_room: true, for_load_tests: status.for_load_tests, rooms: self.rooms().cloned() })
    }

    /// Waits until the cluster misses an office's nodes: before that it refuses their rescue.
    pub(in crate::dev) async fn await_loss(&self, lost: &str) {
        let waiting = async {
            let operator = self.connect(OPERATORS[0], other_than(lost)).await.ok()?;
            Some(
                wait_for(&operator, |status| !status.nodes.iter().any(|node| node.site == lost && node.reachable))
                    .await,
            )
        };
        // While another office is cut off, nobody can tell.
        let _ = timeout(LOSS_BOUND, waiting).await;
    }

    /// Gives each office that has no settings yet an equal share of the shards; at least one shard stays spread.
    async fn give_homes(&self, first: &Client, status: &GetClusterStatusResponse) -> Result<()> {
        let is_new = |site: &&str| status.offices.iter().all(|office| office.site != *site);
        let new: Vec<&str> = OFFICES.into_iter().filter(is_new).collect();
        if new.is_empty() {
            return Ok(());
        }
        screen::quote("Assigning shards to the offices …");
        let second = self.connect(OPERATORS[1], OFFICES[0]).await?;
        // `meta` is among the shards of a status.
        let shards = status.shards.len().saturating_sub(2) / OFFICES.len();
        for site in new {
            let office = Office {
                site: site.to_owned(),
                shards: shards.try_into()?,
                form: HomeForm::Near.into(),
                alone: Some(prost_types::Duration { seconds: LEASE_S, nanos: 0 }),
                ..Office::default()
            };
            let asked = first.set_office(office).await.with_context(|| format!("cannot configure office {site}"))?;
            second
                .confirm_act(&asked.act.unwrap_or_default().id)
                .await
                .with_context(|| format!("cannot configure office {site}"))?;
        }
        Ok(())
    }

    async fn make_rooms(&self) -> Result<BTreeMap<&'static str, String>> {
        let everybody = OFFICES.into_iter().flat_map(|office| people_of(office).map(|person| (person, office)));
        let sessions =
            everybody.map(async |(person, office)| anyhow::Ok((person, self.connect(person, office).await?)));
        let sessions: BTreeMap<&str, Client> = try_join_all(sessions).await?.into_iter().collect();
        let mut rooms = vec![
            (COMPANY_ROOM, "*", PEOPLE.concat()),
            (SHARED_ROOM, "boston", [people_of("boston"), people_of("bangalore")].concat()),
        ];
        rooms.extend(OFFICES.map(|office| (office, office, people_of(office).to_vec())));
        let mut making = Vec::new();
        for (number, (name, home, members)) in rooms.into_iter().enumerate() {
            let members = members.iter().map(|person| sessions[person].clone()).collect();
            making.push(async move { anyhow::Ok((name, make_room(number, name, home, members).await?)) });
        }
        Ok(try_join_all(making).await.context("cannot create the demo rooms")?.into_iter().collect())
    }
}

/// The first of `members` makes a room and puts the others into it. The request ids are the same at each start, so
/// that nothing is done twice.
async fn make_room(number: usize, name: &str, home: &str, members: Vec<Client>) -> Result<String> {
    let id = |step: usize| format!("de{number:014x}{step:016x}");
    let request = CreateRoomRequest {
        request_id: id(0),
        name: name.to_owned(),
        visibility: Visibility::Public.into(),
        home: home.to_owned(),
        ..CreateRoomRequest::default()
    };
    let made: CreateRoomResponse =
        members[0].call("hansard.v1.RoomService/CreateRoom", &request, Some(&request.request_id)).await?;
    let room = made.room.unwrap_or_default().id;
    let mut inviting = Vec::new();
    for (step, member) in members.iter().enumerate().skip(1) {
        let (owner, room) = (members[0].with_request_id(id(step).parse::<RequestId>()?), &room);
        inviting.push(async move { owner.invite(room, &member.person(), Role::Member).await });
    }
    try_join_all(inviting).await?;
    Ok(room)
}

async fn wait_for(operator: &Client, done: impl Fn(&GetClusterStatusResponse) -> bool) -> GetClusterStatusResponse {
    loop {
        match operator.cluster_status().await {
            Ok(status) if done(&status) => return status,
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "cluster status not available yet"),
        }
        sleep(LOOK_PAUSE).await;
    }
}

/// Whether a shard is where placement wants it: with a replica in each office, and a home shard led at home.
fn is_settled(shard: &Shard, status: &GetClusterStatusResponse) -> bool {
    let at = |site: &str, id: &u64| status.nodes.iter().any(|node| node.id == *id && node.site == site);
    let voters_at = |site: &str| shard.voters.iter().filter(|id| at(site, id)).count();
    if shard.home.is_empty() {
        return shard.leader != 0 && OFFICES.iter().all(|office| voters_at(office) > 0);
    }
    let has_copy = |office: &&str| voters_at(office) > 0 || shard.observers.iter().any(|id| at(office, id));
    shard.voters.len() == 3
        && voters_at(&shard.home) >= 2
        && at(&shard.home, &shard.leader)
        && OFFICES.iter().all(has_copy)
}
