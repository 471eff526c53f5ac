//! Cluster tests that run nodes in one process over loopback TCP: bootstrap, proposals, feeds, revocations, joining and
//! leaving.

#![allow(clippy::disallowed_methods, reason = "the tasks of a test end with it")]

mod full_disks;
mod harness;
mod hook_fixture;
mod link;
mod router;
mod wan_link;

mod accounts;
mod added_shards;
mod addresses;
mod audited_access;
mod bootstrap;
mod clocks;
mod drain_turns;
mod failover;
mod feeds;
mod homes;
mod hooks;
mod incarnations;
mod isolated_office;
mod keys;
mod lists;
mod mentions_and_absence;
mod people;
mod placement;
mod roles;
mod signals;
mod slow_disks;
mod slow_reads;
mod status;
