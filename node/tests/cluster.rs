//! Cluster tests that run nodes in one process over loopback TCP: bootstrap, proposals, feeds, revocations, joining and
//! leaving.

#![allow(clippy::disallowed_methods, reason = "the tasks of a test end with it")]

#[path = "cluster/harness.rs"]
mod harness;
#[path = "cluster/line.rs"]
mod line;
#[path = "cluster/link.rs"]
mod link;
#[path = "cluster/router.rs"]
mod router;

#[path = "cluster/accounts.rs"]
mod accounts;
#[path = "cluster/addresses.rs"]
mod addresses;
#[path = "cluster/audited_access.rs"]
mod audited_access;
#[path = "cluster/bootstrap.rs"]
mod bootstrap;
#[path = "cluster/clocks.rs"]
mod clocks;
#[path = "cluster/drain_turns.rs"]
mod drain_turns;
#[path = "cluster/failover.rs"]
mod failover;
#[path = "cluster/feeds.rs"]
mod feeds;
#[path = "cluster/homes.rs"]
mod homes;
#[path = "cluster/incarnations.rs"]
mod incarnations;
#[path = "cluster/isolated_office.rs"]
mod isolated_office;
#[path = "cluster/keys.rs"]
mod keys;
#[path = "cluster/lists.rs"]
mod lists;
#[path = "cluster/mentions_and_absence.rs"]
mod mentions_and_absence;
#[path = "cluster/people.rs"]
mod people;
#[path = "cluster/placement.rs"]
mod placement;
#[path = "cluster/roles.rs"]
mod roles;
#[path = "cluster/status.rs"]
mod status;
