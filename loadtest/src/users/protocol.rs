//! The messages between the controller and a worker. All times use the controller's [`super::clock::Clock`].
//!
//! A worker queries the time, reports that it is ready, and receives its job. It then runs the steps in order, each
//! after all workers have finished the previous one, and reports its figures every second.

use std::time::Duration;

use anyhow::Result;
use hansard_client::{Config, wire::Issuer};
use serde::{Deserialize, Serialize};

use super::{
    checker::{Receipt, RoomState},
    clock::Offset,
    scenario::Source,
};
use crate::{AGENT, results::Interval};

/// The maximum number of rooms or receipts in one message.
pub(super) const LIST_ITEMS: usize = 8_192;
/// The lifetime of tokens. In a longer run, users reconnect with a new token, as real users do.
pub(super) const TOKEN_LIFE: Duration = Duration::from_secs(12 * 3_600);

/// A command from the controller to a worker.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    Time(u64),
    Job(Box<Job>),
    /// Updates the states of the rooms, starting at room number `first`.
    Rooms {
        first: u32,
        states: Vec<RoomState>,
    },
    Step(Step),
    Exit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    /// All users sign in and join their rooms. They do not follow yet, because every follower would receive every join.
    Join,
    /// The users who are online when the run begins follow their rooms from the current heads.
    Follow,
    /// Plays the scenario from this start time. The step is done when the scenario has ended and every request has a
    /// response.
    Run(u64),
    /// The users who are online read up to the last acked message.
    CatchUp,
    /// All users reconnect and read their rooms to the end. Their received events are then compared with the stored
    /// ones.
    Check,
}

/// A message from a worker to the controller.
#[derive(Serialize, Deserialize)]
pub(super) enum Report {
    WhatTime,
    Ready(Offset),
    Interval(Box<Interval>),
    Receipts(Vec<Receipt>),
    /// This many more users have completed the step.
    Progress(u64),
    Done(Tally),
    Failed(String),
}

/// A worker's counters that are not timed operations.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Tally {
    /// The number of refused attempts by non-members to read a private room.
    pub(super) refused_probes: u64,
    /// The number of requests that were abandoned at the end of the run.
    pub(super) unanswered: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) source: Source,
    pub(super) seed: u64,
    /// A random number that distinguishes this run's request ids from those of other runs.
    pub(super) run: u64,
    /// The time from which report intervals are counted: each ends a whole number of seconds after it.
    pub(super) epoch: u64,
    /// This worker's index, out of `workers`.
    pub(super) worker: u32,
    pub(super) workers: u32,
    pub(super) access: Access,
    /// The indices of each office's routers.
    pub(super) office_routers: Vec<Vec<u16>>,
}

/// The addresses and credentials for the cluster.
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
    /// `None` if unknown.
    pub(super) in_dmz: Option<bool>,
    pub(super) grpc: String,
    /// Empty if unknown.
    pub(super) ws: String,
}

impl Access {
    pub(super) fn issuer(&self) -> Result<Issuer> {
        Ok(Issuer::from_pem(&self.issuer_pem, &self.issuer, &self.audience)?)
    }

    /// Returns the configuration for a full SDK client that uses these routers.
    pub(super) fn config(&self, routers: impl Iterator<Item = usize>, token: String, timeout: Duration) -> Config {
        Config {
            agent: AGENT.to_owned(),
            ca_pem: self.ca_pem.clone(),
            connect_deadline: timeout,
            deadline: timeout,
            ..Config::new(routers.map(|index| &self.routers[index].grpc), token)
        }
    }
}
