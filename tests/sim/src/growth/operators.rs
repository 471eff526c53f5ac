//! The operators who add shards, change weights, place legal holds, configure offices and force the failover.

use std::time::Duration;

use hansard_client::{
    Client, ClientError, RequestId,
    v1::{HomeForm, Office},
};
use hansard_domain::{limits::DEFAULT_WEIGHT, meta::NodeState};
use rand::{RngExt, seq::IndexedRandom};
use tokio::time::{sleep, timeout};

use super::{
    notes::{Notes, Shared},
    sessions::Roamer,
    story::{CONFINED, OFFICE, OUTSIDE, SHARDS_PER_NODE, Scenario},
};
use crate::{
    operator::{hold, trace_result},
    tokens::token,
    trace::note,
};

const PAUSE: Duration = Duration::from_millis(500);
/// How long to wait for a legal hold, since the session's router may have stopped.
const HOLD_TIMEOUT: Duration = Duration::from_secs(3);
/// The offices' lease. It outlasts every run.
const LEASE: Duration = Duration::from_secs(3_600);
/// The refusals that end once the feature level has risen and enough nodes have joined.
const TEMPORARY: [&str; 3] = ["LEVEL_TOO_LOW", "TOO_FEW_NODES", "TOO_FEW_NODES_AT_SITES"];

/// The home office, if any, and the confinement of the shards in one request.
type ShardKind = (&'static str, &'static [&'static str]);

const SPREAD: ShardKind = ("", &[]);

struct Operator {
    roamer: Roamer,
    second: Roamer,
    shared: Shared,
}

/// Adds shards and changes weights. In the end, only added shards have a weight.
pub(super) async fn grow(shared: Shared) -> turmoil::Result {
    let (story, mut operator) = (shared.story, Operator::new("planner", &shared));
    // This puts some of the usual users and their rooms into an added shard. The earlier release cannot add any.
    if !story.plan().upgraded {
        operator.add(1, SPREAD).await?;
        shared.until(|notes| notes.view.shards.len() > story.size.shards).await;
        operator.set_weight(story.size.shards, 10 * DEFAULT_WEIGHT).await?;
    }
    shared.with(|notes| notes.is_prepared = true);
    shared.until_started().await;
    while !operator.hold().await? {
        sleep(PAUSE).await;
    }
    if story.has_offices {
        // After an upgrade, this operator has signed in before the feature level rose.
        operator.set_office(OUTSIDE).await?;
        operator.set_office(OFFICE).await?;
        let has_home = operator.roamer.rng.random();
        operator.grow_by(1, (if has_home { OFFICE } else { "" }, &CONFINED)).await?;
        operator.grow_by(1, (OFFICE, &[])).await?;
    }
    if story.scenario == Scenario::SiteOutage {
        operator.keep_up_with_nodes().await?;
    } else {
        for _ in 0..if story.has_offices { 2 } else { 4 } {
            let count = operator.roamer.rng.random_range(1..=2);
            operator.grow_by(count, SPREAD).await?;
        }
    }
    shared.until(|notes| notes.faults_ended && notes.view.shards.len() >= story.size.shards + notes.requested).await;
    let weights: Vec<u32> = shared.with(|notes| notes.view.shards.iter().map(|place| place.weight).collect());
    for (ordinal, _) in weights.iter().enumerate().skip(story.size.shards).filter(|(_, weight)| **weight == 0) {
        operator.set_weight(ordinal, DEFAULT_WEIGHT).await?;
    }
    for ordinal in 0..story.size.shards {
        operator.set_weight(ordinal, 0).await?;
    }
    shared.with(|notes| notes.is_grown = true);
    shared.finish();
    Ok(())
}

/// Fails the office over once it is destroyed.
pub(super) async fn force_failover(shared: Shared) -> turmoil::Result {
    if shared.story.scenario != Scenario::Failover {
        return Ok(());
    }
    shared.until(|notes| notes.is_office_destroyed).await;
    let mut operator = Operator::new("deputy", &shared);
    // An approval may have succeeded although its response was lost.
    while !shared.with(|notes| notes.view.failovers.contains_key(OFFICE)) {
        let requested = operator.roamer.sign_in().await?.ask_to_rescue(OFFICE, true).await;
        let approved = match requested {
            Ok(approval) => operator.approve(&approval.id).await,
            Err(error) => Err(error),
        };
        trace_result("forced failover", approved);
        sleep(PAUSE).await;
    }
    shared.until(|notes| notes.view.failovers[OFFICE].shards.is_empty()).await;
    shared.with(|notes| notes.is_failed_over = true);
    Ok(())
}

fn is_temporary(error: &ClientError) -> bool {
    error.reason().is_some_and(|reason| TEMPORARY.contains(&reason))
}

impl Operator {
    fn new(name: &str, shared: &Shared) -> Self {
        let roamer = |subject: &str, index| Roamer::new(token(subject, true), shared.rng(name, index), shared);
        Self { roamer: roamer(name, 0), second: roamer("second", 1), shared: shared.clone() }
    }

    /// Adds shards as nodes join, until every node of the layout has its share.
    async fn keep_up_with_nodes(&mut self) -> Result<(), ClientError> {
        let size = self.shared.story.size;
        while size.shards + self.shared.with(|notes| notes.requested) < size.nodes * SHARDS_PER_NODE {
            let missing = |notes: &Notes| {
                let active = notes.view.nodes.values().filter(|node| node.state == NodeState::Active).count();
                (active * SHARDS_PER_NODE).saturating_sub(size.shards + notes.requested)
            };
            self.shared.until(|notes| missing(notes) > 0).await;
            let count = self.shared.with(|notes| missing(notes));
            self.grow_by(count, SPREAD).await?;
        }
        Ok(())
    }

    /// Adds shards, sometimes places a hold while they form, and then changes a weight.
    async fn grow_by(&mut self, count: usize, kind: ShardKind) -> Result<(), ClientError> {
        self.add(count, kind).await?;
        if self.roamer.rng.random() {
            self.hold().await?;
        }
        sleep(Duration::from_millis(self.roamer.rng.random_range(0..3_000))).await;
        let ordinal = self.roamer.rng.random_range(0..self.shared.with(|notes| notes.view.shards.len()));
        let weight = *[0, 0, 1, 10 * DEFAULT_WEIGHT].choose(&mut self.roamer.rng).expect("there are weights");
        match self.set_weight(ordinal, weight).await {
            Err(error) if error.reason() == Some("LAST_OPEN_SHARD") => Ok(()),
            // The operator knows the newest view, and the node that answers may not.
            Err(error) if error.reason() == Some("SHARD_UNKNOWN") => Ok(()),
            other => other,
        }
    }

    /// Adds shards, and repeats the request after its acknowledgement.
    async fn add(&mut self, count: usize, (office, confined): ShardKind) -> Result<(), ClientError> {
        let sites: Vec<String> = confined.iter().map(|site| (*site).to_owned()).collect();
        let add = async |client: Client| client.add_shards(count as u32, office, &sites).await;
        let what = format!("add {count} shards with the office {office:?}, confined to {confined:?}");
        let id = loop {
            let id = RequestId::fresh();
            match self.roamer.request(id, &add).await {
                Ok(_) => break id,
                Err(error) if is_temporary(&error) => note(&format!("OPERATOR {what}: {error}")),
                Err(error) => return Err(error),
            }
            sleep(PAUSE).await;
        };
        note(&format!("OPERATOR {what} as {id}"));
        self.shared.with(|notes| notes.requested += count);
        if let Err(error) = self.roamer.request(id, &add).await {
            self.shared.findings.add("shards_open", &format!("the retry of the request to {what} failed: {error}"));
        }
        Ok(())
    }

    async fn set_weight(&mut self, ordinal: usize, weight: u32) -> Result<(), ClientError> {
        let set = async |client: Client| client.set_shard_weight(&ordinal.to_string(), weight).await;
        self.roamer.request(RequestId::fresh(), set).await?;
        note(&format!("OPERATOR give shard {ordinal} the weight {weight}"));
        self.shared.count("weights_set");
        Ok(())
    }

    /// Tries to place a legal hold, and returns whether that succeeded.
    async fn hold(&mut self) -> Result<bool, ClientError> {
        let room = self.shared.history.with(|inner| inner.rooms[&1].clone());
        let client = self.roamer.sign_in().await?;
        Ok(timeout(HOLD_TIMEOUT, hold(&client, &room)).await.unwrap_or(false))
    }

    /// Makes a site an office that has no home shard yet, wants a copy of every shard, and gives no provisional acks.
    async fn set_office(&mut self, site: &str) -> Result<(), ClientError> {
        let (form, alone) = (HomeForm::Near.into(), LEASE.try_into().ok());
        let office = Office { site: site.to_owned(), shards: 0, form, alone, ..Default::default() };
        loop {
            let set = async |client: Client| client.set_office_with(office.clone(), Some(true)).await;
            let result = match self.roamer.request(RequestId::fresh(), set).await {
                Ok(response) => self.approve(&response.act.expect("configuring an office needs approval").id).await,
                Err(error) => Err(error),
            };
            match result {
                Err(error) if is_temporary(&error) => note(&format!("OPERATOR set the office {site}: {error}")),
                other => return other,
            }
            sleep(PAUSE).await;
        }
    }

    async fn approve(&mut self, approval: &str) -> Result<(), ClientError> {
        let confirm = async |client: Client| client.confirm_act(approval).await;
        self.second.request(RequestId::fresh(), confirm).await.map(drop)
    }
}
