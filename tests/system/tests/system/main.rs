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
mod antivirus;
mod archive;
mod archive_operations;
mod archive_recovery;
mod archive_residency;
mod audit;
mod audit_events;
mod backup;
mod backup_parts;
mod bad_input;
mod bot_names;
mod caller;
mod client_tls;
mod collection_export;
mod commands;
mod comply_tutorial;
mod content;
mod delivery;
mod dev;
mod diagnostics;
mod digest;
mod encryption;
mod evidence;
mod evidence_growth;
mod examples;
mod failover;
mod faults;
mod files;
mod full_disk;
mod growth;
mod harness;
mod hook_delivery;
mod hook_governance;
mod hook_http;
mod hooks;
mod http;
mod identity;
mod import;
mod import_api;
mod import_compliance;
mod indirect_leaks;
mod invitations;
mod isolated_office;
mod keys;
mod layout;
mod ldap;
mod leaving_rooms;
mod link_previews;
mod load;
mod load_test_clusters;
mod lost_shards;
mod manual;
mod messaging;
mod metrics;
mod node_maintenance;
mod offices;
mod operations;
mod oversight;
mod partial_outages;
mod passkeys;
mod people;
mod policy;
mod profile_changes;
mod program_of_60b0943;
mod public_name;
mod record;
mod releases;
mod requests;
mod residency;
mod restore_evidence;
mod restore_precautions;
mod retention;
mod room_sync;
mod rooms;
mod search;
mod sign_in;
mod slack_api;
mod spam_throttle;
mod telemetry;
mod terminal;
mod threads;
mod timeouts;
mod traces;
mod traffic;
mod trunks;
mod tutorials;
mod two_person_rule;
mod worker_parts;
