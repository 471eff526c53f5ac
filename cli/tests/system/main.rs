//! System tests: the real binary, with real sockets and processes.
//!
//! Every promise in `docs/contribute/promises.md` has tests, here or next to the code, that name it in a comment. A
//! test of the session protocol is written once against [`harness::Conn`], and `both!` runs it over gRPC and over
//! WebSocket.

// The harness uses `pub` for items that its sibling modules need.
#![allow(unreachable_pub)]
// An unwanted frame is returned by value as the error.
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
