//! The product as its users meet it: the real binary, real sockets, real processes.
//!
//! Every promise of `docs/contribute/promises.md` has tests, here or beside the code, that name it in a comment. A test that
//! speaks to a router is written once, over [`harness::Conn`], and runs over gRPC and over WebSocket: `both!` makes
//! the two.

// What the harness offers is public to the modules beside it.
#![allow(unreachable_pub)]
// A frame that was not wanted is handed back whole.
#![allow(clippy::result_large_err)]

mod access;
mod alone;
mod antivirus;
mod audit;
mod backup;
mod bad_input;
mod brake;
mod caller;
mod client_tls;
mod commands;
mod comply_tutorial;
mod content;
mod delivery;
mod dev;
mod digest;
mod evidence;
mod examples;
mod failover;
mod faults;
mod files;
mod full_disk;
mod harness;
mod http;
mod identity;
mod kept_back;
mod keys;
mod ldap;
mod load;
mod looks;
mod manager;
mod manual;
mod messaging;
mod metrics;
mod office_alone;
mod offices;
mod operations;
mod own_wish;
mod passkeys;
mod patience;
mod people;
mod policy;
mod production;
mod program_of_60b0943;
mod public_name;
mod purpose;
mod record;
mod releases;
mod requests;
mod retention;
mod room_sync;
mod rooms;
mod sealed;
mod search;
mod sign_in;
mod talk;
mod terminal;
mod threads;
mod traces;
mod trunks;
mod tutorials;
mod watched;
