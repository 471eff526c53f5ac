//! What the controller and a worker say to each other. Times are those of the controller's [`super::clock::Clock`].
//!
//! A worker asks for the time, says that it is ready, and gets its job. Then it takes one step after the other, each
//! when all workers have done the one before, and reports its figures every second.

use std::time::Duration;

use anyhow::Result;
use hansard_client::{Config, wire::Issuer};
use serde::{Deserialize, Serialize};

use super::{
    checker::{Receipt, RoomState},
    clock::Offset,
    scenario::Source,
};
use crate::results::Interval;

/// Rooms or receipts in one message.
pub(super) const LIST_ITEMS: usize = 8_192;
/// The name that sessions give for their client.
pub(super) const AGENT: &str = concat!("hansard-load/", env!("CARGO_PKG_VERSION"));
/// How long tokens are good. In a longer run people come back with a new one, as real ones do.
pub(super) const TOKEN_LIFE: Duration = Duration::from_secs(12 * 3_600);

/// From the controller.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    Time(u64),
    Job(Box<Job>),
    /// News of the rooms from the number `first` on.
    Rooms {
        first: u32,
        states: Vec<RoomState>,
    },
    Step(Step),
    /// The run is over.
    Exit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    /// Everybody signs in and joins their rooms. Nobody follows yet, as every follower would get every join.
    Join,
    /// Those who are there when the run begins follow their rooms from the heads.
    Follow,
    /// The scenario plays from this time on. It is done when it has ended, and every request has its answer.
    Run(u64),
    /// Those who are there read up to the last message that was acked.
    CatchUp,
    /// Everybody comes back and reads up to the rooms' ends, and what they got is compared with what is stored.
    Check,
}

/// From a worker.
#[derive(Serialize, Deserialize)]
pub(super) enum Report {
    WhatTime,
    Ready(Offset),
    Interval(Box<Interval>),
    Receipts(Vec<Receipt>),
    /// This many more users have completed the step.
    Progress(u64),
    /// The step is done.
    Done(Tally),
    /// The worker can't go on.
    Failed(String),
}

/// What a worker has counted that is no operation.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Tally {
    /// Tries to read a private room of others that were refused.
    pub(super) refused_probes: u64,
    /// Requests that were given up at the end of the run.
    pub(super) unanswered: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) source: Source,
    pub(super) seed: u64,
    /// Tells the requests of this run from those of all others.
    pub(super) run: u64,
    /// Intervals end at whole seconds from this time.
    pub(super) epoch: u64,
    /// Which of how many workers this is.
    pub(super) worker: u32,
    pub(super) workers: u32,
    pub(super) access: Access,
    /// For each office, the indexes of its routers.
    pub(super) office_routers: Vec<Vec<u16>>,
}

/// How to get into the cluster.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Access {
    pub(super) routers: Vec<Router>,
    pub(super) ca_pem: Option<Vec<u8>>,
    pub(super) trunk_token: String,
    pub(super) issuer_pem: Vec<u8>,
    pub(super) issuer: String,
    pub(super) audience: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Router {
    pub(super) name: String,
    pub(super) site: String,
    /// `None` if it is not known.
    pub(super) in_dmz: Option<bool>,
    pub(super) grpc: String,
    /// Empty if it is not known.
    pub(super) ws: String,
}

impl Access {
    pub(super) fn issuer(&self) -> Result<Issuer> {
        Ok(Issuer::from_pem(&self.issuer_pem, &self.issuer, &self.audience)?)
    }

    /// For a full client of the SDK, at these routers.
    pub(super) fn config(&self, routers: impl Iterator<Item = usize>, token: String, patience: Duration) -> Config {
        Config {
            agent: AGENT.to_owned(),
            ca_pem: self.ca_pem.clone(),
            connect_deadline: patience,
            deadline: patience,
            ..Config::new(routers.map(|index| &self.routers[index].grpc), token)
        }
    }
}
