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
#[path = "cluster/clocks.rs"]
mod clocks;
#[path = "cluster/cut_off.rs"]
mod cut_off;
#[path = "cluster/drain_turns.rs"]
mod drain_turns;
#[path = "cluster/feeds.rs"]
mod feeds;
#[path = "cluster/founding.rs"]
mod founding;
#[path = "cluster/homes.rs"]
mod homes;
#[path = "cluster/keys.rs"]
mod keys;
#[path = "cluster/lists.rs"]
mod lists;
#[path = "cluster/lives.rs"]
mod lives;
#[path = "cluster/looks.rs"]
mod looks;
#[path = "cluster/people.rs"]
mod people;
#[path = "cluster/placement.rs"]
mod placement;
#[path = "cluster/rescue.rs"]
mod rescue;
#[path = "cluster/roles.rs"]
mod roles;
#[path = "cluster/status.rs"]
mod status;
#[path = "cluster/talk.rs"]
mod talk;
