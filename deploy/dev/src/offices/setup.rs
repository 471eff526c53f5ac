//! Creates the demo company's offices, users and rooms through the public API, as in a real deployment.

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

use crate::demo::{OFFICES, OPERATORS, PEOPLE, other_than, people_of};
use crate::plan::Plan;
use crate::ready::{self, ClusterInfo, POLL_INTERVAL};
use crate::screen;

/// The company-wide room, whose replicas are spread over all offices.
pub(super) const COMPANY_ROOM: &str = "general";
/// A room whose home office is Boston, and which also has members in Bangalore.
const SHARED_ROOM: &str = "launch";
/// The lease: how long an isolated office keeps accepting changes, in seconds.
const LEASE_S: i64 = 3_600;
/// The timeout for a call. It is generous, because nine processes are starting on one machine.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);
/// How long `hansard dev burn` waits for the cluster to notice that the office is unreachable.
const LOSS_DETECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// The interval between polls of the cluster's status. Each poll queries all nodes.
const STATUS_POLL_INTERVAL: Duration = Duration::from_millis(300);

pub(crate) struct DemoSetup {
    plan: Plan,
    tokens: BTreeMap<String, String>,
    rooms: OnceLock<BTreeMap<&'static str, String>>,
}

impl DemoSetup {
    pub(super) fn new(plan: Plan, tokens: BTreeMap<String, String>) -> Self {
        Self { plan, tokens, rooms: OnceLock::new() }
    }

    /// Returns the rooms' ids by name, or `None` until the rooms are set up.
    pub(super) fn rooms(&self) -> Option<&BTreeMap<&'static str, String>> {
        self.rooms.get()
    }

    /// Opens a session at the office's own router. Other routers are blocked, because on a single machine a client
    /// could otherwise bypass the simulated partition.
    pub(super) async fn connect(&self, person: &str, office: &str) -> Result<Client> {
        let router =
            self.plan.routers.iter().find(|router| router.site == office).context("an office has no router")?;
        let mut config = Config::new([router.grpc_url()], self.tokens.get(person).cloned().unwrap_or_default());
        (config.connect_deadline, config.deadline) = (CALL_TIMEOUT, CALL_TIMEOUT);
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

    /// Waits until the cluster is ready and each office leads its shards, and creates the users and rooms. Every step
    /// is idempotent, so it can run again at the next start.
    ///
    /// If an office was destroyed, returns as soon as an operator can read the cluster's status, because a forced
    /// failover may still be needed.
    pub(crate) async fn set_up(&self, destroyed: Option<&str>) -> Result<ClusterInfo> {
        let routers: Vec<_> = self.plan.routers.iter().filter(|router| Some(router.site) != destroyed).collect();
        for router in &routers {
            while !ready::is_ready(&router.address("metrics")).await {
                sleep(POLL_INTERVAL).await;
            }
        }
        let operator = self.connect(OPERATORS[0], routers[0].site).await?;
        let is_ready_for_setup = |status: &GetClusterStatusResponse| {
            let all_have_leader = !status.shards.is_empty() && status.shards.iter().all(|shard| shard.leader != 0);
            destroyed.is_some() || all_have_leader && status.nodes.len() >= self.plan.nodes.len()
        };
        let status = wait_for(&operator, is_ready_for_setup).await;
        if destroyed.is_none() {
            self.assign_home_shards(&operator, &status).await?;
            wait_for(&operator, |status| status.shards.iter().all(|shard| is_settled(shard, status))).await;
            let rooms = self.make_rooms().await?;
            self.rooms.get_or_init(|| rooms);
        }
        let ids = ready::node_ids(&status);
        Ok(ClusterInfo { ids, has_room: true, for_load_tests: status.for_load_tests, rooms: self.rooms().cloned() })
    }

    /// Waits until the cluster reports the office's nodes as unreachable. Until then, it refuses a forced failover.
    pub(crate) async fn await_loss(&self, lost: &str) {
        let waiting = async {
            let operator = self.connect(OPERATORS[0], other_than(lost)).await.ok()?;
            Some(
                wait_for(&operator, |status| !status.nodes.iter().any(|node| node.site == lost && node.reachable))
                    .await,
            )
        };
        // Ignore a timeout: while another office is partitioned, the cluster cannot detect the loss.
        let _ = timeout(LOSS_DETECTION_TIMEOUT, waiting).await;
    }

    /// Assigns an equal share of the shards to each unconfigured office. At least one shard stays spread over all
    /// offices.
    async fn assign_home_shards(&self, first: &Client, status: &GetClusterStatusResponse) -> Result<()> {
        let is_new = |site: &&str| status.offices.iter().all(|office| office.site != *site);
        let new: Vec<&str> = OFFICES.into_iter().filter(is_new).collect();
        if new.is_empty() {
            return Ok(());
        }
        screen::print_dim("Assigning shards to the offices …");
        let second = self.connect(OPERATORS[1], OFFICES[0]).await?;
        // Subtract `meta`, which the status lists as a shard, and the shard that stays spread.
        let shards = status.shards.len().saturating_sub(2) / OFFICES.len();
        for site in new {
            let office = Office {
                site: site.to_owned(),
                shards: shards.try_into()?,
                form: HomeForm::Near.into(),
                alone: Some(prost_types::Duration { seconds: LEASE_S, nanos: 0 }),
                ..Office::default()
            };
            let response = first.set_office(office).await.with_context(|| format!("cannot configure office {site}"))?;
            second
                .confirm_act(&response.act.unwrap_or_default().id)
                .await
                .with_context(|| format!("cannot configure office {site}"))?;
        }
        Ok(())
    }

    async fn make_rooms(&self) -> Result<BTreeMap<&'static str, String>> {
        let all_users = OFFICES.into_iter().flat_map(|office| people_of(office).map(|person| (person, office)));
        let sessions =
            all_users.map(async |(person, office)| anyhow::Ok((person, self.connect(person, office).await?)));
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

/// Creates a room as the first of `members`, and invites the others. The request ids are the same at each start, which
/// makes this idempotent.
async fn make_room(number: usize, name: &str, home: &str, members: Vec<Client>) -> Result<String> {
    let id = |step: usize| format!("de{number:014x}{step:016x}");
    let request = CreateRoomRequest {
        request_id: id(0),
        name: name.to_owned(),
        visibility: Visibility::Public.into(),
        home: home.to_owned(),
        ..CreateRoomRequest::default()
    };
    let response: CreateRoomResponse =
        members[0].call("hansard.v1.RoomService/CreateRoom", &request, Some(&request.request_id)).await?;
    let room = response.room.unwrap_or_default().id;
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
        sleep(STATUS_POLL_INTERVAL).await;
    }
}

/// Returns whether a shard has reached its target placement: a replica in each office that it allows and, if it has a
/// home office, its leader there.
fn is_settled(shard: &Shard, status: &GetClusterStatusResponse) -> bool {
    let at = |site: &str, id: &u64| status.nodes.iter().any(|node| node.id == *id && node.site == site);
    let voters_at = |site: &str| shard.voters.iter().filter(|id| at(site, id)).count();
    let mut offices =
        OFFICES.iter().filter(|office| shard.confined.is_empty() || shard.confined.iter().any(|site| site == **office));
    if shard.home.is_empty() {
        return shard.leader != 0 && offices.all(|office| voters_at(office) > 0);
    }
    let has_copy = |office: &&str| voters_at(office) > 0 || shard.observers.iter().any(|id| at(office, id));
    shard.voters.len() == 3 && voters_at(&shard.home) >= 2 && at(&shard.home, &shard.leader) && offices.all(has_copy)
}
